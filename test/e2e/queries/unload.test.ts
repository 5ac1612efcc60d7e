/**
 * UNLOAD as an SDK sees it: the files are read with other libraries than those that write them, and
 * have the same rows as the query alone.
 */

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CreateBucketCommand, GetObjectCommand, S3Client } from '@aws-sdk/client-s3';
import {
  type ColumnInfo,
  CreateScheduledQueryCommand,
  type Datum,
  PrepareQueryCommand,
  QueryCommand,
  type QueryCommandOutput,
  type Type,
} from '@aws-sdk/client-timestream-query';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  WriteRecordsCommand,
} from '@aws-sdk/client-timestream-write';
import { parquetReadObjects } from 'hyparquet';
import { compressors } from 'hyparquet-compressors';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type Engine, openEngine, readRows } from '../../../src/engine/api.ts';
import { formatTimestamp } from '../../../src/query/functions/format-time.ts';
import { sharedTessera } from '../../support/servers/shared-tessera.ts';
import { SPILL_FOLDER } from '../../support/servers/spill-folder.ts';

const server = sharedTessera();
/** The files are read as users read them. */
let s3: S3Client;
/** DuckDB reads the CSV files. */
let engine: Engine;
/** The files that were downloaded. */
let directory: string;
let directories = 0;

beforeAll(async () => {
  const { url: endpoint, accessKeyId, secretAccessKey } = server;
  const credentials = { accessKeyId, secretAccessKey };
  s3 = new S3Client({ endpoint, region: 'us-east-1', credentials, forcePathStyle: true });
  await s3.send(new CreateBucketCommand({ Bucket: 'exports' }));
  directory = await mkdtemp(join(tmpdir(), 'tessera-unload-'));
  engine = await openEngine({
    memoryLimitBytes: 256 * 1024 * 1024,
    threads: 1,
    tempDirectory: SPILL_FOLDER,
    allowedDirectories: [directory],
  });
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: 'lab' }));
  await server.write.send(new CreateTableCommand({ DatabaseName: 'lab', TableName: 'climate' }));
  const Time = String(Date.now());
  const rooms = ['north', 'south/east', 'west'];
  await server.write.send(
    new WriteRecordsCommand({
      DatabaseName: 'lab',
      TableName: 'climate',
      CommonAttributes: { MeasureName: 'climate', MeasureValueType: 'MULTI', Time },
      Records: Array.from({ length: 60 }, (_, i) => ({
        Dimensions: [
          { Name: 'room', Value: rooms[i % 3] ?? '' },
          { Name: 'sensor', Value: `s${i}` },
        ],
        MeasureValues: [
          { Name: 'celsius', Value: String(20 + i / 7), Type: 'DOUBLE' as const },
          ...(i % 2 === 0 ? [{ Name: 'note', Value: `"${i}", ok`, Type: 'VARCHAR' as const }] : []),
        ],
      })),
    }),
  );
});
afterAll(async () => {
  s3?.destroy();
  await engine?.close();
  await rm(directory, { recursive: true, force: true });
});

async function query(sql: string): Promise<QueryCommandOutput> {
  return await server.query.send(new QueryCommand({ QueryString: sql }));
}

interface Unloaded {
  readonly columns: readonly ColumnInfo[];
  readonly files: readonly {
    readonly path: string;
    /** The values of the partition columns. */
    readonly partition: readonly string[];
    readonly rows: number;
  }[];
}

const BUCKET = 's3://exports/';

async function download(url = ''): Promise<Buffer> {
  expect(url.startsWith(BUCKET)).toBe(true);
  const Key = url.slice(BUCKET.length);
  const { Body } = await s3.send(new GetObjectCommand({ Bucket: 'exports', Key }));
  return Buffer.from((await Body?.transformToByteArray()) ?? []);
}

const jsonAt = async (url?: string) => JSON.parse((await download(url)).toString());

async function unload(sql: string, options: string): Promise<Unloaded> {
  const target = `s3://exports/${++directories}/`;
  const answer = await query(`UNLOAD (${sql}) TO '${target}' WITH (${options})`);
  const cells = new Map(
    answer.ColumnInfo?.map(({ Name }, at) => [Name, answer.Rows?.[0]?.Data?.[at]?.ScalarValue]),
  );
  expect([...cells.keys()]).toEqual(['rows', 'metadataFile', 'manifestFile']);
  const manifest = await jsonAt(cells.get('manifestFile'));
  const { ColumnInfo } = await jsonAt(cells.get('metadataFile'));
  expect(String(manifest.query_metadata.total_row_count)).toBe(cells.get('rows'));
  const files = [];
  for (const { url, file_metadata: size } of manifest.result_files) {
    expect(url.startsWith(`${target}results/`)).toBe(true);
    const bytes = await download(url);
    expect(bytes.length).toBe(size.content_length_in_bytes);
    const path = join(directory, url.slice(url.lastIndexOf('/') + 1));
    await writeFile(path, bytes);
    const names = url.slice(`${target}results/`.length).split('/').slice(0, -1);
    const partition = names.map((name: string) => decodeURIComponent(name.replace(/^.*?=/, '')));
    files.push({ path, partition, rows: size.row_count });
  }
  return { columns: ColumnInfo, files };
}

// --- values in one form, wherever they come from ---

type Value = null | string | number | readonly Value[] | { readonly [name: string]: Value };

const NUMBERS = ['INTEGER', 'BIGINT', 'DOUBLE'];
const NESTED = ['ArrayColumnInfo', 'RowColumnInfo', 'TimeSeriesMeasureValueColumnInfo'] as const;
const POINT = (value: Type | undefined): ColumnInfo[] => [
  { Name: 'time', Type: { ScalarType: 'TIMESTAMP' } },
  { Name: 'value', Type: value },
];

function scalar(text: string, { ScalarType }: Type): Value {
  return NUMBERS.includes(ScalarType ?? '') ? Number(text) : text;
}

function ofDatum(datum: Datum, type: Type): Value {
  if (datum.NullValue) return null;
  if (datum.ArrayValue) {
    return datum.ArrayValue.map((each) => ofDatum(each, type.ArrayColumnInfo?.Type ?? {}));
  }
  if (datum.TimeSeriesValue) {
    const value = type.TimeSeriesMeasureValueColumnInfo?.Type ?? {};
    return datum.TimeSeriesValue.map(({ Time = '', Value: own }) => ({
      time: Time,
      value: ofDatum(own ?? {}, value),
    }));
  }
  if (datum.RowValue) {
    const values = datum.RowValue.Data?.map((each, at) => {
      const field = type.RowColumnInfo?.[at];
      return [field?.Name ?? '', ofDatum(each, field?.Type ?? {})];
    });
    return Object.fromEntries(values ?? []);
  }
  return scalar(datum.ScalarValue ?? '', type);
}

/** A value of a Parquet file, or of the JSON in a CSV file. */
function ofObject(value: unknown, type: Type): Value {
  if (value === null) return null;
  const series = type.TimeSeriesMeasureValueColumnInfo;
  const fields = type.RowColumnInfo;
  const element = series ? { RowColumnInfo: POINT(series.Type) } : type.ArrayColumnInfo?.Type;
  if (element) return (value as unknown[]).map((each) => ofObject(each, element));
  if (fields) {
    const own = value as Record<string, unknown>;
    return Object.fromEntries(
      fields.map(({ Name = '', Type: of = {} }) => [Name, ofObject(own[Name], of)]),
    );
  }
  if (value instanceof Date) return value.toISOString().slice(0, 10);
  const isTime = type.ScalarType === 'TIMESTAMP';
  if (isTime)
    return typeof value === 'bigint' ? formatTimestamp(value) : String(value).slice(0, -1);
  return scalar(String(value), type);
}

async function selected(sql: string): Promise<readonly Value[][]> {
  const { Rows = [], ColumnInfo = [] } = await query(sql);
  return Rows.map(({ Data = [] }) =>
    Data.map((datum, at) => ofDatum(datum, ColumnInfo[at]?.Type ?? {})),
  );
}

async function parquetRows({ files, columns }: Unloaded): Promise<readonly Value[][]> {
  const parsers = { timestampFromNanoseconds: (nanos: bigint) => nanos };
  const rows: Value[][] = [];
  for (const { path, partition } of files) {
    const { buffer: file } = Uint8Array.from(await readFile(path));
    const stored = columns.slice(0, columns.length - partition.length);
    for (const row of await parquetReadObjects({ file, compressors, parsers })) {
      expect(Object.keys(row)).toEqual(stored.map(({ Name }) => Name));
      const values = stored.map(({ Name = '', Type: type = {} }) => ofObject(row[Name], type));
      rows.push([...values, ...partition]);
    }
  }
  return rows;
}

async function csvRows(
  { files, columns }: Unloaded,
  { delimiter = ',', escapedBy = '\\', hasHeader = false } = {},
): Promise<readonly Value[][]> {
  const rows: Value[][] = [];
  for (const { path, partition, rows: count } of files) {
    const sql = `SELECT * FROM read_csv('${path}', delim = '${delimiter}', escape = '${escapedBy}',
      quote = '"', header = ${hasHeader}, all_varchar = true, auto_detect = false,
      compression = '${path.endsWith('.gz') ? 'gzip' : 'none'}', allow_quoted_nulls = false, hive_partitioning = false,
      columns = {${columns.slice(0, columns.length - partition.length).map((_, at) => `c${at}: 'VARCHAR'`)}})`;
    const read = await readRows(engine, sql);
    expect(read).toHaveLength(count);
    for (const row of read) {
      const values = row.map((text, at) => {
        const type = columns[at]?.Type ?? {};
        if (text === null) return null;
        const isNested = NESTED.some((kind) => type[kind] !== undefined);
        return isNested ? ofObject(JSON.parse(String(text)), type) : scalar(String(text), type);
      });
      rows.push([...values, ...partition]);
    }
  }
  return rows;
}

const TEXTS = [
  'plain',
  'Time,stream',
  'Time"stream',
  'Time\\stream',
  'a|b\tc$d',
  ' blanks ',
  'NULL',
  'line\nbreak',
  'carriage\r\nreturn',
  'ümlaut, 漢字 🎉',
  '',
  '\\',
  '"',
  '""',
  ',',
  "'",
];

const ALL_TYPES = `
  SELECT text, k % 2 = 0 AS truth, k AS small, k * 10000000000 AS large, sqrt(k) AS root,
    from_nanoseconds(k * 10000000000000123) AS time,
    date(from_milliseconds(CAST(k AS bigint) * 86400000)) AS day,
    k * INTERVAL '1' HOUR AS span, INTERVAL '14' MONTH AS months,
    ARRAY[text, NULL, '"'] AS list, CAST(ROW(k, text) AS ROW(x double, y varchar)) AS pair,
    create_time_series(from_nanoseconds(k + 10), sqrt(k)) AS series
  FROM (VALUES ${TEXTS.map((text, at) => `(${at}, '${text.replaceAll("'", "''")}')`)}, (99, NULL))
    AS t (k, text)
  GROUP BY k, text ORDER BY k`;

test('Parquet has the rows of the query, for all types and unusual strings', async () => {
  const expected = await selected(ALL_TYPES);
  expect(expected).toHaveLength(TEXTS.length + 1);
  for (const compression of ['GZIP', 'NONE']) {
    const unloaded = await unload(ALL_TYPES, `format = 'PARQUET', compression = '${compression}'`);
    expect(unloaded.files.map(({ path }) => path.endsWith('.parquet'))).toEqual([true]);
    expect(await parquetRows(unloaded)).toEqual(expected);
  }
});

test('Parquet keeps the instants of times with a zone when summer time ends', async () => {
  const sql = `SELECT (TIMESTAMP '2025-10-26 00:30' + n * 1h) AT TIME ZONE 'Europe/Berlin' AS t
    FROM UNNEST(ARRAY[0, 1]) AS hours (n) ORDER BY n`;
  const { files } = await unload(sql, "format = 'PARQUET'");
  const file = Uint8Array.from(await readFile(files[0]?.path ?? '')).buffer;
  expect(await parquetReadObjects({ file, compressors })).toEqual([
    { t: new Date('2025-10-26T00:30Z') },
    { t: new Date('2025-10-26T01:30Z') },
  ]);
});

test.each([
  ["format = 'CSV'", {}, '.gz'],
  ["compression = 'none', include_header = 'true'", { hasHeader: true }, '.csv'],
  ["field_delimiter = '|', escaped_by = '\"'", { delimiter: '|', escapedBy: '"' }, '.gz'],
  ["field_delimiter = '\t', escaped_by = '$'", { delimiter: '\t', escapedBy: '$' }, '.gz'],
  ["max_file_size = '16MB', encryption = 'SSE_KMS', kms_key = 'k'", {}, '.gz'],
])('CSV has the rows of the query with %s', async (options, form, extension) => {
  const unloaded = await unload(ALL_TYPES, options);
  expect(unloaded.files.map(({ path }) => path.endsWith(extension))).toEqual([true]);
  expect(await csvRows(unloaded, form)).toEqual(await selected(ALL_TYPES));
});

test('partitions are directories, in both formats', async () => {
  const sql = 'SELECT time, celsius, note, sensor, measure_name, room FROM lab.climate';
  const expected = await selected(`${sql} ORDER BY room, sensor`);
  expect(expected).toHaveLength(60);
  const inOrder = (rows: readonly Value[][]) =>
    rows.toSorted((a, b) => (`${a[5]} ${a[3]}` < `${b[5]} ${b[3]}` ? -1 : 1));
  const parts = "partitioned_by = ARRAY['measure_name', 'room']";
  const parquet = await unload(sql, `${parts}, format = 'PARQUET'`);
  expect(parquet.files.map(({ partition }) => partition).toSorted()).toEqual([
    ['climate', 'north'],
    ['climate', 'south/east'],
    ['climate', 'west'],
  ]);
  expect(inOrder(await parquetRows(parquet))).toEqual(inOrder(expected));
  const csv = await unload(sql, "partitioned_by = ARRAY['room']");
  expect(csv.files).toHaveLength(3);
  expect(inOrder(await csvRows(csv))).toEqual(inOrder(expected));
});

test('insights report what was written', async () => {
  const { QueryInsightsResponse: insights } = await server.query.send(
    new QueryCommand({
      QueryString: `UNLOAD (SELECT time, room FROM lab.climate) TO 's3://exports/insights'
        WITH (partitioned_by = ARRAY['room'])`,
      QueryInsights: { Mode: 'ENABLED_WITH_RATE_CONTROL' },
    }),
  );
  expect(insights).toMatchObject({ UnloadPartitionCount: 3, UnloadWrittenRows: 60 });
  expect(insights?.UnloadWrittenBytes).toBeGreaterThan(0);
});

test('the statement can be prepared and explained, but not scheduled', async () => {
  const QueryString = "UNLOAD (SELECT time, room FROM lab.climate) TO 's3://exports/none'";
  const { Columns } = await server.query.send(
    new PrepareQueryCommand({ QueryString, ValidateOnly: true }),
  );
  expect(Columns?.map(({ Name }) => Name)).toEqual(['rows', 'metadataFile', 'manifestFile']);
  const { Rows } = await query(`EXPLAIN ${QueryString}`);
  expect(Rows?.[0]?.Data?.[0]?.ScalarValue).toBe('unload to s3://exports/none/ as CSV, GZIP');
  const scheduled = server.query.send(
    new CreateScheduledQueryCommand({
      Name: 'unload',
      QueryString,
      ScheduledQueryExecutionRoleArn: 'arn:aws:iam::1:role/r',
      ScheduleConfiguration: { ScheduleExpression: 'rate(1 hour)' },
      NotificationConfiguration: { SnsConfiguration: { TopicArn: 'arn:aws:sns:us-east-1:1:t' } },
      ErrorReportConfiguration: { S3Configuration: { BucketName: 'exports' } },
      TargetConfiguration: {
        TimestreamConfiguration: {
          DatabaseName: 'lab',
          TableName: 'climate',
          TimeColumn: 'time',
          DimensionMappings: [{ Name: 'room', DimensionValueType: 'VARCHAR' }],
        },
      },
    }),
  );
  await expect(scheduled).rejects.toThrow('A scheduled query cannot contain UNLOAD.');
});

test('a missing bucket is reported immediately', async () => {
  const missing = query("UNLOAD (SELECT 1 AS one) TO 's3://no-such-bucket/x'");
  await expect(missing).rejects.toThrow('no-such-bucket');
});
