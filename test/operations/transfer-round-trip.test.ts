/**
 * Exporting a random table in any format and importing the export yields an identical table. The
 * tables are filled through WriteRecords, line protocol and import, because each of them can store
 * values that the others cannot.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateDatabaseCommand,
  CreateTableCommand,
  type MeasureValueType,
  WriteRecordsCommand,
  type _Record as WrittenRecord,
} from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { seededRandom } from '../support/seeded-random.ts';
import { runCommand, startTessera, type Tessera } from '../support/servers/tessera.ts';
import { rowsOf } from '../support/sql/rows.ts';
import { testSeed } from '../support/test-seed.ts';

const DATABASE = 'plant';
const RECORDS = 100;
const SECOND = 1_000_000_000n;
const YEAR = 365n * 86_400n * SECOND;

/** Strings that line protocol can hold anywhere, and those that it cannot hold in a tag. */
const STRINGS = [
  ...['null', 'NULL', '\\N', 'NaN', '-', ' x ', ' ', '\t', '=1+1', '007', '1.10', 'true', '#c'],
  ...['a,b', 'a;b', '"', '""', 'a="b', "'", 'a\\,b', '\\"', '\\n', '{"a":1}', '2026-01-01'],
  ...['\ufeffa', 'e\u0301', 'a\u00a0b', '\u2028', '\ufffd', '\u{1f600}', 'a\0b', '\u001a'],
];
const NO_TAGS = ['\n', 'a\nb', 'a\r\nb', 'a\r', '\n\n#x\n', 'a\\', '"\n"'];
const VALUES = {
  DOUBLE: ['0', '1', '-0.1', '1e21', '1e-7', '5e-324', '-1.7976931348623157e308', '-999', '1.234'],
  BIGINT: ['0', '-999', '9007199254740993', '9223372036854775807', '-9223372036854775808'],
  BOOLEAN: ['true', 'false'],
  VARCHAR: [...STRINGS, ...NO_TAGS],
  TIMESTAMP: ['0', '1', '1797580800123456789', '9223372036854775806', '9223372036854775807'],
} as const;
const TYPES = Object.keys(VALUES) as (keyof typeof VALUES)[];
const NAMES = ['a b', 'a.b', 'a,b', 'a=b', "it's", 'select', 'Größe', 'null', '#n', 'x*', '[0]'];

let server: Tessera;
let directory: string;

beforeAll(async () => {
  server = await startTessera();
  directory = mkdtempSync(join(tmpdir(), 'tessera-round-trip-'));
  await server.write.send(new CreateDatabaseCommand({ DatabaseName: DATABASE }));
});

afterAll(async () => {
  await server.dispose();
  rmSync(directory, { recursive: true, force: true });
});

const query = (sql: string) => rowsOf(server.query, sql);
const run = (...args: readonly string[]) => runCommand([...args, '--data', server.dataDir]);

async function importInto(table: string, path: string): Promise<void> {
  const { code, stderr } = await run(
    ...['import', path, '--table', `${DATABASE}.${table}`],
    ...['--progress', join(directory, `${table}.progress`)],
    ...['--rejected', join(directory, `${table}.rejected`)],
  );
  expect(code, stderr).toBe(0);
}

async function createTable(TableName: string): Promise<void> {
  await server.write.send(
    new CreateTableCommand({
      DatabaseName: DATABASE,
      TableName,
      RetentionProperties: {
        MemoryStoreRetentionPeriodInHours: 24,
        MagneticStoreRetentionPeriodInDays: 73_000,
      },
      MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
    }),
  );
}

async function write(TableName: string, Records: WrittenRecord[]): Promise<void> {
  await server.write.send(new WriteRecordsCommand({ DatabaseName: DATABASE, TableName, Records }));
}

/** Returns the columns, the measures and the rows of a table. */
async function contentOf(name: string) {
  const table = `${DATABASE}.${name}`;
  const measures = await query(`SHOW MEASURES FROM ${table}`);
  return {
    columns: await query(`DESCRIBE ${table}`),
    measures: measures.map(([measure, type]) => [measure, type]),
    rows: (await query(`SELECT * FROM ${table}`)).map((row) => JSON.stringify(row)).sort(),
  };
}

/** Fills a table with random records whose dimensions have the given values. */
async function fill(table: string, seed: number, dimensionValues: readonly string[]) {
  const { integer } = seededRandom(seed);
  const pick = <T>(from: readonly T[]): T => from[integer(from.length)]!;
  const some = <T>(from: readonly T[]): T[] => {
    const required = pick(from);
    return from.filter((each) => each === required || integer(3) > 0);
  };
  const dimensions = ['site', `${pick(NAMES)}1`, `${pick(NAMES)}2`];
  const attributes = [...TYPES, ...TYPES].map((Type, at) => ({
    Name: at === 0 ? 'load' : `${pick(NAMES)}_${at}`,
    Type,
  }));
  const now = BigInt(Date.now()) * 1_000_000n;
  const starts = [now - 60n * SECOND, -50n, -SECOND - 50n, -70n * YEAR, now - 199n * YEAR];
  const records = Array.from({ length: RECORDS }, (_, at): WrittenRecord => {
    const type = pick<MeasureValueType>(['DOUBLE', 'BIGINT', 'BOOLEAN', 'VARCHAR', 'MULTI']);
    const record: WrittenRecord = {
      Dimensions: some(dimensions).map((Name) => ({ Name, Value: pick(dimensionValues) })),
      Time: String(pick(starts) + BigInt(at)),
      TimeUnit: 'NANOSECONDS',
    };
    if (type === 'MULTI' || integer(2) === 0) {
      record.MeasureName = pick(['metrics', 'null', 'a b,c=d']);
      record.MeasureValueType = 'MULTI';
      record.MeasureValues = some(attributes).map(({ Name, Type }) => {
        return { Name, Type, Value: pick<string>(VALUES[Type]) };
      });
    } else {
      record.MeasureName = `one ${type}`;
      record.MeasureValueType = type;
      record.MeasureValue = pick<string>(VALUES[type]);
    }
    return record;
  });
  await write(table, records);
  await query(`ALTER TABLE ${DATABASE}.${table} RENAME COLUMN site TO "Site, renamed"`);
  await query(`ALTER TABLE ${DATABASE}.${table} RENAME COLUMN load TO site_load`);
}

/** Only a load can store timestamp measures before 1970. */
async function addEarlyTimestamps(table: string): Promise<void> {
  const times = ['1969-12-31 23:59:59.999999999', '1901-02-03 04:05:06.7', '1677-09-21 00:12:44'];
  const rows = times.map((time, at) => `a,early,195${at}-07-01 00:00:00.5,${time}\n`);
  const path = join(directory, `${table}.csv`);
  writeFileSync(path, `pier,measure_name,time,built\n${rows.join('')}`);
  await importInto(table, path);
  expect(
    await query(`SELECT built FROM ${DATABASE}.${table} WHERE pier = 'a' ORDER BY time`),
  ).toEqual([
    ['1969-12-31 23:59:59.999999999'],
    ['1901-02-03 04:05:06.700000000'],
    ['1677-09-21 00:12:44.000000000'],
  ]);
}

/** Only line protocol can store empty string measures. */
async function addEmptyStrings(table: string): Promise<void> {
  const response = await fetch(`${server.url}/api/v2/write?bucket=${DATABASE}/${table}`, {
    method: 'POST',
    headers: { Authorization: `Token ${server.accessKeyId}:${server.secretAccessKey}` },
    body: 'log,host=a note="",n=1i -5\nlog,host=b note="" 5\nlog,host=c note="",code="" 7',
  });
  expect(response.status, await response.text()).toBe(204);
}

const TABLES = {
  extremes: async (table: string) => {
    await fill(table, testSeed, STRINGS);
    await addEarlyTimestamps(table);
  },
  dimensions: (table: string) => fill(table, testSeed + 1, ['', '', '', 'a', ...NO_TAGS]),
  empty_strings: addEmptyStrings,
};

describe.each(Object.entries(TABLES))('the table %s', (table, fillTable) => {
  beforeAll(async () => {
    await createTable(table);
    await fillTable(table);
  });

  test.each(['csv', 'json', 'parquet', 'lines'])('survives an export as %s', async (format) => {
    const copy = `${table}_${format}`;
    const to = join(directory, copy);
    const source = `${DATABASE}.${table}`;
    const { code, stderr } = await run('export', '--table', source, '--to', to, '--format', format);
    if (table === 'dimensions' && format === 'lines') {
      expect([code, stderr]).toEqual([1, expect.stringContaining('line protocol cannot hold')]);
      return;
    }
    expect(code, stderr).toBe(0);
    await importInto(copy, to);
    expect(await contentOf(copy)).toEqual(await contentOf(table));
  });
});

test('WriteRecords rejects a timestamp measure before 1970', async () => {
  await createTable('strict');
  const record: WrittenRecord = {
    Dimensions: [{ Name: 'site', Value: 'a' }],
    Time: String(Date.now()),
    MeasureName: 'metrics',
    MeasureValueType: 'MULTI',
    MeasureValues: [{ Name: 'built', Type: 'TIMESTAMP', Value: '-1' }],
  };
  await expect(write('strict', [record])).rejects.toThrow('for timestamp measure value type.');
});

test('rows with timestamp measures before 1970 can be unloaded and imported', async () => {
  await createTable('early');
  await addEarlyTimestamps('early');
  mkdirSync(join(server.dataDir, 'buckets', 'unloaded'), { recursive: true });
  for (const format of ['CSV', 'PARQUET']) {
    await query(
      `UNLOAD (SELECT * FROM ${DATABASE}.early) TO 's3://unloaded/${format}' WITH (format = '${format}')`,
    );
    await createTable(`early_${format}`);
    await importInto(`early_${format}`, join(server.dataDir, 'buckets', 'unloaded', format));
    expect(await contentOf(`early_${format}`)).toEqual(await contentOf('early'));
  }
});
