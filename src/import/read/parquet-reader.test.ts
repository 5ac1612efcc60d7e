/** The texts of a Parquet file are those that DuckDB gives its values. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parquetWriteBuffer } from 'hyparquet-writer';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { withEngine } from '../../cli/transfer/local-engine.ts';
import { readRows } from '../../engine/api.ts';
import { type ColumnGroup, rowsOfGroups } from './column-groups.ts';
import { openParquet } from './parquet-reader.ts';
import type { SourceRow } from './rows.ts';

const VALUES = `SELECT
  TIMESTAMP '2026-12-18 08:00:00.25' + i * INTERVAL 1 SECOND AS micros,
  make_timestamp_ns(1766044800000000001 + i) AS nanos,
  TIMESTAMP_MS '1969-12-31 23:59:59.5' AS before,
  DATE '2026-12-18' + i::INTEGER AS day,
  TIME '08:30:00.5' AS clock,
  i::BIGINT * 1000000000000000003 AS whole,
  i::UTINYINT AS small,
  i / 4 AS double,
  (i * 21.1)::FLOAT AS float,
  (i + 0.5)::DECIMAL(9, 2) AS decimal,
  (i - 4)::DECIMAL(18, 4) AS negative,
  (-123456789012345678901234.5 * (i + 1))::DECIMAL(38, 3) AS wide,
  9007199254740993::DECIMAL(20, 0) AS unscaled,
  18446744073709551615::UBIGINT AS unsigned,
  4294967295::UINTEGER AS unsigned32,
  i % 2 = 0 AS truth,
  CASE i % 3 WHEN 0 THEN 'Köln "K"' WHEN 1 THEN '' END AS place
FROM range(9) AS t(i)`;

let directory: string;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tessera-parquet-'));
});
afterAll(() => rm(directory, { recursive: true, force: true }));

async function write(name: string, sql: string, options: string): Promise<string> {
  const path = join(directory, name);
  await withEngine(directory, async (engine) => {
    const stream = await engine.run(`COPY (${sql}) TO '${path}' (FORMAT parquet, ${options})`);
    while ((await stream.next()) !== null);
  });
  return path;
}

async function fileAt(path: string): Promise<File> {
  return new File([await readFile(path)], 'rows.parquet');
}

async function all(rows: AsyncIterable<readonly SourceRow[]>): Promise<readonly SourceRow[]> {
  const found: SourceRow[] = [];
  for await (const some of rows) found.push(...some);
  return found;
}

function rowsIn(groups: readonly ColumnGroup[]) {
  return all(rowsOfGroups(groups));
}

test.each(['UNCOMPRESSED', 'SNAPPY', 'GZIP', 'ZSTD', 'BROTLI', 'LZ4_RAW'])(
  'values are formatted as DuckDB formats them: %s',
  async (compression) => {
    const path = await write(`${compression}.parquet`, VALUES, `COMPRESSION ${compression}`);
    const { groups: read } = await openParquet(await fileAt(path));
    const rows = await rowsIn(read);
    const found = rows.map(({ cells }) => cells);
    const sql = `SELECT COLUMNS(*)::VARCHAR FROM read_parquet('${path}')`;
    expect(found).toEqual(await withEngine(directory, (engine) => readRows(engine, sql)));
    expect(rows.map(({ line }) => line)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
  },
);

test('the schema is reported as declarations', async () => {
  const path = await write('types', VALUES, 'COMPRESSION SNAPPY');
  const { declared } = await openParquet(await fileAt(path));
  const having = (wanted: string) =>
    [...declared].filter(([, { type }]) => type === wanted).map(([name]) => name);
  expect(having('timestamp')).toEqual(['micros', 'nanos', 'before', 'day']);
  expect(having('bigint')).toEqual(['whole', 'small', 'unscaled', 'unsigned', 'unsigned32']);
  expect(having('double')).toEqual(['double', 'float', 'decimal', 'negative', 'wide']);
  expect(having('boolean')).toEqual(['truth']);
  expect(having('varchar')).toEqual(['clock', 'place']);
});

test('UTC timestamps are marked as UTC, regardless of the zone of other times', async () => {
  const sql = `SELECT TIMESTAMPTZ '2026-12-18 09:00:00+01' AS t`;
  const path = await write('utc', sql, 'COMPRESSION SNAPPY');
  const rows = await rowsIn((await openParquet(await fileAt(path))).groups);
  expect(rows[0]?.cells).toEqual(['2026-12-18 08:00:00Z']);
});

test('rows are numbered across row groups', async () => {
  const path = await write('groups', 'SELECT i FROM range(25000) t(i)', 'ROW_GROUP_SIZE 12000');
  const rows = await rowsIn((await openParquet(await fileAt(path))).groups);
  expect(rows).toHaveLength(25_000);
  expect(rows.every(({ line, cells }) => cells[0] === String(line - 1))).toBe(true);
});

test.each(['V1', 'V2'])('doubles are read in every encoding of %s', async (version) => {
  const sql = `SELECT i / 8, i % 300 / 8, 2.5::DOUBLE, nullif(i % 300, 7) / 8, nullif(i, 4500) / 8
    FROM range(5000) t(i)`;
  const path = await write(version, sql, `ROW_GROUP_SIZE 4096, PARQUET_VERSION ${version}`);
  const rows = await rowsIn((await openParquet(await fileAt(path))).groups);
  const expected = await withEngine(directory, (engine) => readRows(engine, sql));
  expect(rows.map(({ values }) => values)).toEqual(expected);
});

test('a corrupt file is rejected with its name', async () => {
  const bytes = await readFile(await write('cut', VALUES, 'COMPRESSION ZSTD'));
  const file = new File([bytes.subarray(0, -40)], 'cut.parquet');
  await expect(openParquet(file)).rejects.toThrow(/^cut\.parquet cannot be read: /);
});

test('a column with bytes that are not UTF-8 is hexadecimal as a whole', async () => {
  const sql = `SELECT unhex(if(i = 14999, 'ff01', '61')) AS payload, unhex('c3b6') AS text
    FROM range(15000) t(i)`;
  const path = await write('binary', sql, 'ROW_GROUP_SIZE 12000');
  const { groups: read, declared } = await openParquet(await fileAt(path));
  const rows = await rowsIn(read);
  expect([rows[0]?.cells, rows.at(-1)?.cells]).toEqual([
    ['61', 'ö'],
    ['ff01', 'ö'],
  ]);
  expect([...declared.values()].map(({ isBinary }) => isBinary)).toEqual([true, undefined]);
});

/** The doubles 21.5 and 22.5, uncompressed, as pyarrow writes them with `write_page_checksum`. */
const WITH_CHECKSUM =
  'UEFSMRUGFSQVJBXt4bTbBUwVBBUAFQQVABUEFQASHAAAAAQBAAAAAACANUAAAAAAAIA2QBUEGSw1ABgGc2NoZW1hFQIA' +
  'FQolAhgBdgAWBBkcGRwmABwVChklBgAZGAF2FQAWBBZgFmAmCEkcFQAVABUCADwpBhkmAAQAAAAWYBYEJggWYAAoIHBh' +
  'cnF1ZXQtY3BwLWFycm93IHZlcnNpb24gMjcuMC4wGRwcAAAAegAAAFBBUjE=';

test('a page that does not match its checksum is refused', async () => {
  const bytes = Buffer.from(WITH_CHECKSUM, 'base64');
  const read = async () => await rowsIn((await openParquet(new File([bytes], 'a.parquet'))).groups);
  expect((await read()).map(({ values }) => values)).toEqual([[21.5], [22.5]]);
  bytes[bytes.indexOf(new Uint8Array(Float64Array.of(21.5).buffer)) + 7]! ^= 1;
  await expect(read()).rejects.toThrow('column v: a page is damaged, as its checksum shows');
});

test('a column may have only a logical type', async () => {
  const path = join(directory, 'logical.parquet');
  const column = { type: 'INT32', repetition_type: 'REQUIRED' } as const;
  const bytes = parquetWriteBuffer({
    columnData: [{ name: 'day', data: [20_000] }],
    schema: [
      { name: 'root', num_children: 1 },
      { ...column, name: 'day', logical_type: { type: 'DATE' } },
    ],
  });
  await writeFile(path, new Uint8Array(bytes));
  const rows = await rowsIn((await openParquet(await fileAt(path))).groups);
  expect(rows.map(({ cells }) => cells)).toEqual([['2024-10-04']]);
});
