/**
 * Checks that the comparison of a migration finds every difference between a table and its copy,
 * and what a run does about each kind. The two sides are real servers.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CreateScheduledQueryCommand } from '@aws-sdk/client-timestream-query';
import { type _Record, WriteRecordsCommand } from '@aws-sdk/client-timestream-write';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { findServer } from '../../../src/cli/client.ts';
import type { CopyOptions } from '../../../src/cli/migrate/copy-rows.ts';
import { copyTable } from '../../../src/cli/migrate/copy-table.ts';
import { Fingerprint } from '../../../src/cli/migrate/fingerprint.ts';
import { Side } from '../../../src/cli/migrate/sides.ts';
import { ALL_TIME, LOAD_PREFIX } from '../../../src/cli/migrate/table-pair.ts';
import { Remarks } from '../../../src/cli/transfer/verdict.ts';
import { scaled, someOf } from '../../harness/scale.ts';
import { promqlClient } from '../../promql/client.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { runCommand, startTessera, type Tessera } from '../../support/servers/tessera.ts';
import { rowsOf } from '../../support/sql/rows.ts';
import { testSeed } from '../../support/test-seed.ts';

const random = seededRandom(testSeed);
const nowMs = Date.now();
let [source, target] = [] as unknown as [Tessera, Tessera];
let workDir: string;
let runs = 0;

beforeAll(async () => {
  workDir = mkdtempSync(join(tmpdir(), 'tessera-differences-'));
  const open = { args: ['--auth', 'none'], key: { accessKeyId: 'any', secretAccessKey: 'any' } };
  [source, target] = await Promise.all([startTessera(open), startTessera(open)]);
  for (const server of [source, target]) await sql(server, 'CREATE SCHEMA lab');
});

afterAll(async () => {
  await Promise.all([source, target].map((server) => server?.dispose()));
  rmSync(workDir, { recursive: true, force: true });
});

const sql = ({ query }: Tessera, text: string) => rowsOf(query, text);
const oneOf = <Item>(items: readonly Item[]): Item => items[random.integer(items.length)]!;

async function migrate(
  table: string,
  options: Partial<CopyOptions> = {},
  prepare = (_: Side) => {},
) {
  const sideOf = ({ url, accessKeyId, secretAccessKey }: Tessera) => {
    const address = {
      ...findServer({ endpoint: url }, 'QUERY'),
      key: { accessKeyId, secretAccessKey },
    };
    return new Side(address, address);
  };
  const sides = { source: sideOf(source), target: sideOf(target) };
  prepare(sides.source);
  const load = `${LOAD_PREFIX}${testSeed}_${++runs}`;
  const {
    evidence: [evidence],
  } = await copyTable({ database: 'lab', table }, sides, {
    span: ALL_TIME,
    load,
    fingerprint: new Fingerprint(load),
    workDir,
    connections: 2,
    unloader: undefined,
    conflicts: undefined,
    isDryRun: false,
    remarks: new Remarks(),
    ...options,
  });
  for (const { query, write } of Object.values(sides))
    for (const client of [query, write]) client.destroy();
  const {
    table: _table,
    sourceRows: _there,
    targetRows: _here,
    periods = [],
    ...counts
  } = evidence!.outcome;
  const isByRows = periods.some((period) => 'comparedBy' in period && period.comparedBy === 'rows');
  return {
    ...Object.fromEntries(Object.entries(counts).filter(([, value]) => value)),
    ...(isByRows && { isByRows }),
  };
}

function flagsFor(table: string): readonly string[] {
  const sides = ['--source', source.url, '--endpoint', target.url];
  return ['import', 'timestream', ...sides, '--only', `lab.${table}`, '--work', workDir];
}

async function expectEqualRows(table: string, order = '1, 2, 3'): Promise<void> {
  const [there, here] = await Promise.all(
    [source, target].map((side) => sql(side, `SELECT * FROM lab.${table} ORDER BY ${order}`)),
  );
  expect(here).toEqual(there);
}

/**
 * The neighbours in each list are as close as two values can be, or are alike in some other way.
 */
const DOUBLES = [
  0,
  1,
  0.1,
  21.5,
  2 ** -10,
  2 ** -500,
  2 ** 53,
  2 ** 62,
  1e300,
  5e-324,
  1e-310,
].flatMap((value) => {
  const bits = new BigInt64Array(Float64Array.of(value).buffer)[0]!;
  const near = [bits - 1n, bits, bits + 1n].filter((each) => each >= 0n);
  return [...new Float64Array(BigInt64Array.from(near).buffer)].flatMap((each) =>
    each === 0 ? 0 : [each, -each],
  );
});
const VALUES: Readonly<Record<string, readonly string[]>> = {
  d: [...new Set(DOUBLES)]
    .map((value) => value.toExponential())
    .concat('nan()', 'infinity()', '-infinity()'),
  n: [
    '0',
    '1',
    '-1',
    '2147483647',
    '4294967296',
    '9007199254740992',
    '9007199254740993',
    '9223372036854775807',
  ],
  s: [
    "''",
    "' '",
    "'a'",
    "'A'",
    "'a '",
    "'ab'",
    "'ba'",
    "'é'",
    "'e\u0301'",
    "'NULL'",
    "'0'",
    "'0.0'",
  ],
  b: ['true', 'false'],
  t: [
    'from_nanoseconds(0)',
    'from_nanoseconds(1)',
    'from_nanoseconds(1700000000000000000)',
    'from_nanoseconds(1700000000000000001)',
  ],
};

test('one changed cell, swapped dimension or dropped row is found, on either side', {
  timeout: 900_000,
}, async () => {
  type Row = Record<string, string>;
  const rows = Array.from({ length: 40 }, (_, id): Row => {
    const time = `from_milliseconds(${nowMs - (id >> 1) * 20_000_000})`;
    const cells = Object.entries(VALUES).map(([name, all]) => [name, oneOf([...all, 'NULL'])]);
    return {
      site: `'s${id}'`,
      line: `'l${id}'`,
      measure_name: "'m'",
      time,
      id: `${id}`,
      ...Object.fromEntries(cells),
    };
  });
  const insert = (side: Tessera, some: readonly Row[]) =>
    sql(
      side,
      `INSERT INTO lab.cells (${Object.keys(rows[0]!)}) VALUES ${some.map((row) => `(${Object.values(row)})`)}`,
    );
  const remove = (side: Tessera, some: readonly Row[]) =>
    sql(side, `DELETE FROM lab.cells WHERE id IN (${some.map(({ id }) => id)})`);
  await sql(
    source,
    `CREATE TABLE lab.cells (site varchar, line varchar, measure_name varchar, time timestamp,
    id bigint, d double, n bigint, s varchar, b boolean, t timestamp)`,
  );
  await insert(source, rows);
  expect(await migrate('cells')).toEqual({ copied: rows.length });
  await expectEqualRows('cells');

  for (let round = 0; round < scaled(150); round++) {
    const at = random.integer(rows.length);
    const [row, sameTime] = [rows[at]!, rows[at ^ 1]!];
    const [name, all] = oneOf(Object.entries(VALUES));
    const position = all.indexOf(row[name]!);
    const other = oneOf(
      [...all.slice(Math.max(0, position - 2), position + 3), oneOf(all), 'NULL'].filter(
        (each) => each !== row[name],
      ),
    );
    const [before, after] = oneOf<readonly (readonly Row[])[]>([
      [[row], [{ ...row, [name]: other }]],
      [[row], [{ ...row, [name]: other }]],
      [
        [row],
        [
          {
            ...row,
            ...oneOf([
              { site: "'other'" },
              { line: 'NULL' },
              { measure_name: "'k'" },
              { time: `${row['time']} + 1ns` },
            ]),
          },
        ],
      ],
      [[row], [{ ...row, site: row['line']!, line: row['site']! }]],
      [
        [row, sameTime],
        [
          { ...row, site: sameTime['site']! },
          { ...sameTime, site: row['site']! },
        ],
      ],
      [[row], []],
    ]) as [Row[], Row[]];
    const side = oneOf([source, target]);
    await remove(side, before);
    if (after.length > 0) await insert(side, after);
    const found = await migrate('cells', { isDryRun: true });
    const counts = ['copied', 'corrected', 'conflicts', 'onlyHere'].filter(
      (count) => count in found,
    );
    expect(counts, JSON.stringify({ before, after })).not.toEqual([]);
    if (after.length > 0) await remove(side, before);
    await insert(side, before);
    if (round % 10 === 0) expect(await migrate('cells')).toEqual({});
  }
});

function write(
  { write: client }: Tessera,
  TableName: string,
  host: string,
  value: number,
  Version = 1,
) {
  const record: _Record = {
    Dimensions: [{ Name: 'host', Value: host }],
    MeasureName: 'v',
    MeasureValue: `${value}`,
    Time: `${nowMs}`,
    Version,
  };
  return client.send(
    new WriteRecordsCommand({ DatabaseName: 'lab', TableName, Records: [record] }),
  );
}

test('a copy follows corrections, and what a client has written is replaced only on request', async () => {
  const values = async () =>
    (await sql(target, 'SELECT measure_value::double FROM lab.fixed ORDER BY host')).flat();
  await sql(source, 'CREATE TABLE lab.fixed (time timestamp, host varchar)');
  for (const host of ['a', 'b', 'c']) await write(source, 'fixed', host, 1);
  await migrate('fixed');
  for (const version of [2, 3, 4, 5]) {
    await write(source, 'fixed', 'a', version, version);
    expect(await migrate('fixed')).toEqual({ corrected: 1, isByRows: true });
  }
  await write(target, 'fixed', 'a', 6, 6);
  await sql(target, "UPDATE lab.fixed SET measure_value::double = 9 WHERE host = 'b'");
  await sql(target, "DELETE FROM lab.fixed WHERE host = 'c'");
  await sql(
    target,
    `INSERT INTO lab.fixed (host, measure_name, time, "measure_value::double") VALUES ('c', 'v', from_milliseconds(${nowMs}), 8)`,
  );
  const file = join(workDir, 'lab.fixed', 'rejected.csv');
  const flags = flagsFor('fixed');
  expect(await runCommand(flags)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/differs; 3 changed here.*--conflicts keep/s),
  });
  expect(readFileSync(file, 'utf8')).toMatch(/""host"":""a"".*""5.0""/);
  expect(await runCommand([...flags, '--conflicts', 'keep'])).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('3 changed here and kept'),
  });
  expect(await values()).toEqual(['6.0', '9.0', '8.0']);
  expect(await migrate('fixed', { conflicts: 'replace' })).toEqual({
    corrected: 3,
    isByRows: true,
  });
  expect(await values()).toEqual(['5.0', '1.0', '1.0']);
});

test("the rows of switched applications do not make a run read the source's rows", async () => {
  await sql(source, 'CREATE TABLE lab.mixed (time timestamp, host varchar)');
  await write(source, 'mixed', 'a', 1);
  await migrate('mixed');
  await write(target, 'mixed', 'b', 1);
  expect(await migrate('mixed')).toEqual({ onlyHere: 1 });
});

test('rows that the target refuses are missing, with the reason', async () => {
  await sql(source, "CREATE TABLE lab.old AS SELECT now() - 9d AS time, 'a' AS host, 1 AS v");
  await sql(target, 'CREATE TABLE lab.old (time timestamp, host varchar) WITH (retention = 2d)');
  expect(await migrate('old')).toMatchObject({
    missing: 1,
    reason: expect.stringContaining('time'),
  });
});

test('a difference among many rows is narrowed down, also within one instant', async () => {
  await sql(
    source,
    `CREATE TABLE lab.fleet AS SELECT from_milliseconds(${nowMs} - if(a < 9, 0, b * 60000)) AS time,
    rpad(CAST(a * 1000 + b AS varchar), 1000, 'x') AS host, b AS v FROM UNNEST(sequence(0, 10)) AS x (a), UNNEST(sequence(0, 999)) AS y (b)`,
  );
  // Files of this size are parsed by threads, which only the built program has.
  expect((await runCommand(flagsFor('fleet'))).stderr).toContain('Copied 11,000 rows.');
  await sql(target, 'DELETE FROM lab.fleet WHERE v = 7');
  expect(await migrate('fleet')).toEqual({ copied: 11, isByRows: true });
  expect(await migrate('fleet')).toEqual({});
});

test('a change in the last column of a wide table is found', async () => {
  const columns = Array.from({ length: 200 }, (_, at) => `${at}.5e0 AS m${at}`);
  await sql(source, `CREATE TABLE lab.wide AS SELECT now() AS time, 'a' AS host, ${columns}`);
  expect(await migrate('wide')).toEqual({ copied: 1 });
  await sql(source, 'UPDATE lab.wide SET m199 = 0 WHERE true');
  expect(await migrate('wide')).toEqual({ corrected: 1, isByRows: true });
  await expectEqualRows('wide');
});

test.each(
  someOf(
    [
      [
        'events',
        'host varchar, time timestamp, v bigint) WITH (append_only = true',
        "('a', now(), 1), ('a', now(), 1)",
      ],
      ['keyless', 'host varchar, time timestamp, v bigint', '(NULL, now(), 1), (NULL, now(), 2)'],
      [
        'devices',
        'id bigint PRIMARY KEY, name varchar, v bigint',
        "(1000 + N, 'a', 1), (2000 + N, '', NULL)",
      ],
    ],
    1,
  ),
)('the table %s of another Tessera gets each of its rows once', async (table, columns, values) => {
  const names = columns
    .split(')')[0]!
    .split(', ')
    .map((column) => column.split(' ')[0]);
  await sql(source, `CREATE TABLE lab.${table} (${columns})`);
  for (const round of [1, 2]) {
    await sql(
      source,
      `INSERT INTO lab.${table} (${names}) VALUES ${values.replaceAll('+ N', `+ ${round}`)}`,
    );
    expect(await migrate(table)).toMatchObject({ copied: 2 });
    expect(await migrate(table)).toEqual({});
  }
  await expectEqualRows(table, names.join());
});

test('a table that is append-only only on the target gets no rows', async () => {
  await sql(source, "CREATE TABLE lab.kinds AS SELECT now() AS time, 'a' AS host, 1 AS v");
  await sql(
    target,
    'CREATE TABLE lab.kinds (time timestamp, host varchar) WITH (append_only = true)',
  );
  await expect(migrate('kinds')).rejects.toThrow('on only one side');
});

test('a table of metrics keeps the samples that are not finite', async () => {
  const samples = [1, Number.NaN, Infinity].map(
    (value, at) => [value, BigInt(nowMs - 9000 + at)] as const,
  );
  await promqlClient(source, 'lab').write([{ labels: { __name__: 'x', job: 'a' }, samples }]);
  await migrate('prometheus');
  const [there, here] = await Promise.all(
    [source, target].map((side) =>
      promqlClient(side, 'lab').call('query', { query: 'x[1h]', time: `${nowMs / 1000}` }),
    ),
  );
  expect(here).toEqual(there);
  expect(JSON.stringify(here)).toContain('NaN');
});

test('a row is not copied without a dimension that the source has got meanwhile', async () => {
  await sql(source, "CREATE TABLE lab.growing AS SELECT now() AS time, 'a' AS host, 1 AS v");
  let isAdded = false;
  const addAfterCounting = (side: Side) => {
    const rows = side.rows.bind(side);
    side.rows = async (text) => {
      if (text.includes('count(*)') && !isAdded) {
        isAdded = true;
        await sql(source, 'ALTER TABLE lab.growing ADD COLUMN rack varchar');
        await sql(
          source,
          "INSERT INTO lab.growing (time, host, rack, v) VALUES (now(), 'b', 'r', 2)",
        );
      }
      return await rows(text);
    };
  };
  expect(await migrate('growing', {}, addAfterCounting)).toEqual({ copied: 2 });
  await expectEqualRows('growing');
});

test('a cut-over does not repeat a query whose results are appended', async () => {
  await sql(source, 'CREATE TABLE lab.ticks (time timestamp, n varchar) WITH (append_only = true)');
  await source.query.send(
    new CreateScheduledQueryCommand({
      Name: 'ticks',
      QueryString: "SELECT 'a' AS n, @scheduled_runtime AS tick, 1e0 AS v",
      ScheduleConfiguration: { ScheduleExpression: 'rate(1 hour)' },
      TargetConfiguration: {
        TimestreamConfiguration: {
          DatabaseName: 'lab',
          TableName: 'ticks',
          TimeColumn: 'tick',
          DimensionMappings: [{ Name: 'n', DimensionValueType: 'VARCHAR' }],
          MixedMeasureMappings: [{ SourceColumn: 'v', MeasureValueType: 'DOUBLE' }],
        },
      },
      NotificationConfiguration: { SnsConfiguration: { TopicArn: 'none' } },
      ErrorReportConfiguration: { S3Configuration: { BucketName: 'reports' } },
      ScheduledQueryExecutionRoleArn: 'none',
    }),
  );
  const { code, stderr } = await runCommand([...flagsFor('ticks'), '--cut-over']);
  expect(stderr).toContain('Runs of ticks are not repeated, because its table is append-only.');
  expect(code).toBe(1);
});
