/** Tests the files of UNLOAD: what readers of CSV and Parquet find in them, and when files end. */

import { readFile } from 'node:fs/promises';
import { gunzipSync } from 'node:zlib';
import { parquetReadObjects } from 'hyparquet';
import { compressors } from 'hyparquet-compressors';
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import { SPILL_FOLDER } from '../../../../test/support/servers/spill-folder.ts';
import { assert } from '../../../base/assert.ts';
import { UNLOAD_DISK_BYTES_MAX } from '../../../base/limits/unload.ts';
import { type Engine, openEngine } from '../../../engine/api.ts';
import { nodeDisk } from '../../../host/files/node-disk.ts';
import { newTemporaryDirectory, removeDirectory } from '../../../host/files/scratch-directory.ts';
import { Slabs } from '../../../memory/api.ts';
import { TileDictionaries } from '../../../scan/api.ts';
import type { SqlType, Unload } from '../../analyse/api.ts';
import { ThreadRun } from '../../execute/run/thread-run.ts';

const DEFAULTS: Unload = {
  bucket: 'bucket',
  prefix: '',
  format: 'CSV',
  isCompressed: false,
  partitionColumns: 0,
  delimiter: ',',
  escapedBy: '\\',
  hasHeader: false,
  fileBytesMax: Number.POSITIVE_INFINITY,
};

interface Column {
  readonly name: string;
  readonly type: SqlType;
  /** The value in SQL of DuckDB, in physical form. */
  readonly sql: string;
}

interface Written {
  readonly directory: string;
  readonly rows: number;
  readonly bytes: Buffer;
  readonly path: string;
}

let engine: Engine;
let directory: string;
let bytesMax: number;

beforeAll(async () => {
  directory = await newTemporaryDirectory();
  engine = await openEngine({
    memoryLimitBytes: 256 * 1024 * 1024,
    threads: 1,
    tempDirectory: SPILL_FOLDER,
    allowedDirectories: [],
  });
});
beforeEach(() => {
  bytesMax = UNLOAD_DISK_BYTES_MAX;
});
afterAll(async () => {
  await engine.close();
  await removeDirectory(directory);
});

function textColumn(name: string, ...texts: readonly (string | null)[]): Column {
  const values = texts.map((text) => (text === null ? 'NULL' : `'${text.replaceAll("'", "''")}'`));
  return { name, type: { kind: 'varchar' }, sql: `unnest([${values.join()}]::VARCHAR[])` };
}

/** Returns the files as they are when they are handed out. */
async function unload(
  columns: readonly Column[],
  options: Partial<Unload>,
  after = '',
): Promise<readonly Written[]> {
  const items = columns.map(({ sql }, at) => `${sql} AS c${at}`);
  const place = { disk: nodeDisk, directory, bytesMax: () => bytesMax, takenBytes: 0 };
  const run = new ThreadRun(
    {
      engine,
      slabs: new Slabs(),
      dictionaries: new TileDictionaries(),
      files: place,
    },
    {
      root: { kind: 'sql', text: `SELECT ${items.join(', ')} ${after}`, inputs: [] },
      types: columns.map(({ type }) => type),
      files: { unload: { ...DEFAULTS, ...options }, names: columns.map(({ name }) => name) },
    },
  );
  const written: Written[] = [];
  try {
    for (;;) {
      const answer = await run.page({ rowsMax: 1000, bytesMax: 1000 });
      if (answer.kind === 'failed') throw new Error(answer.text);
      assert(answer.kind === 'page', 'SQL does not give up');
      if (answer.page.last) return written;
      for (const file of answer.page.files?.finished ?? []) {
        const bytes = await readFile(file.path);
        expect(file.bytes).toBe(bytes.length);
        written.push({ ...file, bytes });
      }
    }
  } finally {
    await run.close();
    expect(await nodeDisk.list(directory)).toEqual([]);
    expect(place.takenBytes).toBe(0);
  }
}

async function csv(columns: readonly Column[], options: Partial<Unload> = {}): Promise<string> {
  const [file] = await unload(columns, options);
  const bytes = file?.bytes ?? Buffer.alloc(0);
  return (options.isCompressed ? gunzipSync(bytes) : bytes).toString();
}

test('texts with delimiters, quotes, escapes and line breaks are quoted and escaped', async () => {
  const texts = ['plain', 'Time,stream', 'Time"stream', 'Time\\stream', 'a\nb', 'ümlaut 🎉', ''];
  expect(await csv([textColumn('t', ...texts), textColumn('u', ...texts.map(() => null))])).toBe(
    'plain,\n"Time,stream",\n"Time\\"stream",\n"Time\\\\stream",\n"a\nb",\nümlaut 🎉,\n"",\n',
  );
});

test('options change the delimiter and the escape character, for the header, too', async () => {
  const columns = [textColumn('a|b', 'x|y', 'x,y'), textColumn('c"', 'q"', 'r$')];
  const options = { delimiter: '|', escapedBy: '$', hasHeader: true, isCompressed: true };
  expect(await csv(columns, options)).toBe('"a|b"|"c$""\n"x|y"|"q$""\nx,y|"r$$"\n');
});

test('times and numbers have the texts that a query answers, quoted if need be', async () => {
  const columns: readonly Column[] = [
    { name: 'time', type: { kind: 'time' }, sql: '43200000000001::BIGINT' },
    { name: 'large', type: { kind: 'bigint' }, sql: '9223372036854775807::BIGINT' },
  ];
  const time = '12:00:00.000000001';
  expect(await csv(columns)).toBe(`${time},9223372036854775807\n`);
  expect(await csv(columns, { delimiter: ':' })).toBe(`"${time}":9223372036854775807\n`);
});

test('a row of one column that is NULL is no empty line', async () => {
  expect(await csv([textColumn('t', 'a', null, 'b')])).toBe('a\n""\nb\n');
});

test('numbers are quoted if the delimiter can occur in them', async () => {
  const columns = [
    { name: 'd', type: { kind: 'double' }, sql: '1.5::DOUBLE' },
    { name: 'i', type: { kind: 'integer' }, sql: '7::INTEGER' },
  ] as const;
  expect(await csv(columns, { delimiter: '.' })).toBe('"1.5".7\n');
});

const TIME = 1_700_000_000_123_456_789n;

/** One column of each type, whose value is NULL in the second row. */
const ALL_TYPES: readonly (Column & { readonly value: unknown })[] = [
  { name: 'truth', type: { kind: 'boolean' }, sql: 'true', value: true },
  { name: 'small', type: { kind: 'integer' }, sql: '-7::INTEGER', value: -7 },
  {
    name: 'große',
    type: { kind: 'bigint' },
    sql: '-(2::BIGINT ** 40)::BIGINT',
    value: -(2n ** 40n),
  },
  { name: 'double', type: { kind: 'double' }, sql: '0.1::DOUBLE', value: 0.1 },
  { name: 'text', type: { kind: 'varchar' }, sql: "'ü 🎉'", value: 'ü 🎉' },
  { name: 'day', type: { kind: 'date' }, sql: '-1::INTEGER', value: new Date('1969-12-31') },
  { name: 'time', type: { kind: 'timestamp' }, sql: `${TIME}`, value: TIME },
  {
    name: 'span',
    type: { kind: 'interval-day-second' },
    sql: '-86400000000001::BIGINT',
    value: '-1 00:00:00.000000001',
  },
  { name: 'months', type: { kind: 'interval-year-month' }, sql: '14::INTEGER', value: '1-2' },
  {
    name: 'list',
    type: { kind: 'array', element: { kind: 'array', element: { kind: 'integer' } } },
    sql: '[[1, NULL], [], NULL, [2]]::INTEGER[][]',
    value: [[1, null], [], null, [2]],
  },
  {
    name: 'row',
    type: {
      kind: 'row',
      fields: [{ name: 'x', type: { kind: 'double' } }, { type: { kind: 'varchar' } }],
    },
    sql: "{'x': 23::DOUBLE, 'f1': 'hello'}",
    value: { x: 23, field1: 'hello' },
  },
  {
    name: 'series',
    type: { kind: 'timeseries', value: { kind: 'double' } },
    sql: `[{'time': 10::BIGINT, 'value': 100::DOUBLE}, {'time': ${TIME}::BIGINT, 'value': NULL}]`,
    value: [
      { time: 10n, value: 100 },
      { time: TIME, value: null },
    ],
  },
];

/** Without this, hyparquet returns times as dates, which have milliseconds. */
const EXACT = { timestampFromNanoseconds: (nanos: bigint) => nanos };

/** Reads a Parquet file with a library that shares no code with the writer. */
async function parquetRows({ bytes }: Written): Promise<Record<string, unknown>[]> {
  const { buffer } = Uint8Array.from(bytes);
  return await parquetReadObjects({ file: buffer, compressors, parsers: EXACT });
}

test.each([false, true])('Parquet has all types, compressed: %s', async (isCompressed) => {
  const columns = ALL_TYPES.map((column) => ({
    ...column,
    sql: `CASE i WHEN 1 THEN NULL ELSE ${column.sql} END`,
  }));
  const options = { format: 'PARQUET', isCompressed } as const;
  const files = await unload(columns, options, 'FROM range(3) r(i)');
  expect(files).toHaveLength(1);
  const row = Object.fromEntries(ALL_TYPES.map(({ name, value }) => [name, value]));
  const nothing = Object.fromEntries(ALL_TYPES.map(({ name }) => [name, null]));
  expect(await parquetRows(files[0]!)).toEqual([row, nothing, row]);
});

test('CSV has arrays, rows and time series as JSON', async () => {
  const columns = ALL_TYPES.filter(({ name }) => ['list', 'row', 'series'].includes(name));
  expect(await csv(columns, { delimiter: '|' })).toBe(
    '[[1,null],[],null,[2]]|"{\\"x\\":23.0,\\"field1\\":\\"hello\\"}"|' +
      '"[{\\"time\\":\\"1970-01-01 00:00:00.000000010Z\\",\\"value\\":100.0},' +
      '{\\"time\\":\\"2023-11-14 22:13:20.123456789Z\\",\\"value\\":null}]"\n',
  );
});

test('texts are stored completely, whether they repeat or not', async () => {
  const column: Column = {
    name: 't',
    type: { kind: 'varchar' },
    sql: "CASE WHEN i % 3 = 0 THEN 'host' || (i // 900) ELSE repeat(i::VARCHAR, 20) END",
  };
  const options = { format: 'PARQUET', isCompressed: true } as const;
  const [file] = await unload([column], options, 'FROM range(60000) r(i)');
  const rows = await parquetRows(file!);
  expect(rows).toHaveLength(60_000);
  const expected = (i: number) =>
    i % 3 === 0 ? `host${Math.floor(i / 900)}` : String(i).repeat(20);
  expect(rows.findIndex(({ t }, i) => t !== expected(i))).toBe(-1);
});

test('each partition has files of its own, without its columns', async () => {
  const columns: readonly Column[] = [
    { name: 'n', type: { kind: 'integer' }, sql: 'i::INTEGER' },
    { name: 'd', type: { kind: 'date' }, sql: '(i // 4)::INTEGER' },
    { name: 'r', type: { kind: 'varchar' }, sql: "[NULL, 'a/b', '', 'a b'][1 + i % 4]" },
  ];
  const files = await unload(columns, { partitionColumns: 2 }, 'FROM range(8) r(i)');
  expect(files.map((file) => [file.directory, file.bytes.toString()])).toEqual([
    ['d=1970-01-01/r=__HIVE_DEFAULT_PARTITION__/', '0\n2\n'],
    ['d=1970-01-01/r=a%2Fb/', '1\n'],
    ['d=1970-01-01/r=a b/', '3\n'],
    ['d=1970-01-02/r=__HIVE_DEFAULT_PARTITION__/', '4\n6\n'],
    ['d=1970-01-02/r=a%2Fb/', '5\n'],
    ['d=1970-01-02/r=a b/', '7\n'],
  ]);
});

test('partitions that S3 could not name, and too many of them, are refused', async () => {
  const parts = { partitionColumns: 1 };
  const other: Column = { name: 'n', type: { kind: 'integer' }, sql: '1::INTEGER' };
  await expect(unload([other, textColumn('t', 'ü')], parts)).rejects.toThrow('only contain ASCII');
  const many = textColumn('t', ...Array.from({ length: 101 }, (_, i) => String(i)));
  await expect(unload([other, many], parts)).rejects.toThrow('limit of 100 open writers');
});

test('files end at their largest size, and earlier if the disk has less room', async () => {
  const column: Column = { name: 't', type: { kind: 'varchar' }, sql: "repeat('x', 1023)" };
  const megabytes = async (options: Partial<Unload>) => {
    const files = await unload([column], options, 'FROM range(20 * 1024)');
    expect(files.reduce((sum, { rows }) => sum + rows, 0)).toBe(20 * 1024);
    return files.map(({ bytes }) => Math.round(bytes.length / 1024 ** 2));
  };
  expect(await megabytes({ fileBytesMax: 8 * 1024 ** 2 })).toEqual([8, 8, 4]);
  bytesMax = 16 * 1024 ** 2;
  expect(await megabytes({})).toEqual([10, 10]);
  bytesMax = 1024 ** 2;
  await expect(megabytes({})).rejects.toThrow('no room');
});

test('an empty result has a file that tells its columns', async () => {
  const columns = [textColumn('a'), textColumn('b')];
  expect(await csv(columns, { hasHeader: true })).toBe('a,b\n');
  const [file] = await unload(columns, { format: 'PARQUET' });
  expect(await parquetRows(file!)).toEqual([]);
  expect(await unload(columns, { partitionColumns: 1 })).toEqual([]);
});
