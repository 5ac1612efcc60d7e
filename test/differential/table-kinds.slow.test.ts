/** Compares queries on tables with traits, and on calendar views, with the reference mode. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TableSchema, type TableTraits } from '../../src/catalog/api.ts';
import { inTurns } from '../harness/scale.ts';
import { expectReferenceResult } from './compare.ts';
import { Database, EXECUTORS } from './database.ts';

let database: Database;
const NOW_MS = Date.UTC(2026, 10, 3);
const HOUR_MS = 3_600_000;

/** Every table has the integer key `id`. Two thirds of its rows are sealed. */
async function load(
  table: string,
  traits: TableTraits,
  rows: number,
  keyOf: (at: number) => [id: number, hours: number],
) {
  const { own } = database.world.catalog;
  const schema = TableSchema.empty
    .extended({ dimensions: ['id'], measures: [], attributes: [] })
    .withTraits({ ...traits, keyTypes: [[0, 'bigint']] });
  const definition = {
    createdMs: 0,
    updatedMs: 0,
    schema: schema.toJson(),
    cuts: [null],
    isNew: true,
  };
  const retention = { memoryHours: 2000, magneticDays: 365 };
  await own.publishTable(
    (await own.stageTable({ database: 'iot', table, definition, retention })).id,
  );
  const records = Array.from({ length: rows }, (_, at) => ({
    Dimensions: [{ Name: 'id', Value: `${keyOf(at)[0]}` }],
    Time: `${NOW_MS + keyOf(at)[1] * HOUR_MS}`,
    MeasureName: 'm',
    MeasureValueType: 'MULTI',
    MeasureValues: [{ Name: 'v', Value: `${at % 7}`, Type: 'BIGINT' }],
  }));
  for (const part of [0, 1, 2]) {
    await database.write(table, records.slice((part * rows) / 3, ((part + 1) * rows) / 3));
    if (part < 2) await database.seal(table, { cut: true });
  }
}

beforeAll(async () => {
  database = await Database.open();
  database.world.clock.set(NOW_MS);
  await load('log', { isAppendOnly: true }, 300, (at) => [at % 12, -(at % 5)]);
  await load('ahead', { hasKey: true, timeName: 'at', futureHours: 999 }, 300, (at) => [
    at % 12,
    5 * at - 1000,
  ]);
  await load('small', { isLookup: true, hasKey: true }, 9, (at) => [at - 1, 0]);
  await database.settle();
});
afterAll(() => database.close());

const nextExecutors = inTurns(EXECUTORS, 5);

async function expectSame(sql: string, reference = sql): Promise<void> {
  const executors = nextExecutors();
  await expectReferenceResult(database, sql, { reference, executors, isOrdered: true });
}

const JOINS = ['', 'LEFT', 'RIGHT', 'FULL'].flatMap((type) =>
  ['AND s.v > 3', 'WHERE s.v > 3', 'WHERE s.v IS NULL', 'WHERE s.v > 99'].map(
    (filter) =>
      `SELECT count(*), sum(t.v), sum(s.v) FROM $ t ${type} JOIN iot.small s ON t.id = s.id ${filter}`,
  ),
);

test.each([
  'SELECT id, measure_name, count(*), count(DISTINCT time), max(time) FROM $ GROUP BY 1, 2 ORDER BY 1',
  'SELECT bin(time, 1h), sum(v) FROM $ WHERE id IN (1, 10) OR NOT id = 3 GROUP BY 1 ORDER BY 1',
  'SELECT time, id, v FROM $ WHERE id BETWEEN 2 AND 10 ORDER BY 1 DESC, 2, 3 LIMIT 30',
  'SELECT time FROM $ WHERE id = 2 ORDER BY time DESC LIMIT 7',
  'SELECT v FROM $ WHERE id = 2 ORDER BY time DESC LIMIT 7',
  'SELECT id, v FROM $ ORDER BY id, time',
  'SELECT id, array_agg(v ORDER BY time) FROM $ GROUP BY 1 ORDER BY 1',
  'SELECT lag(v) OVER (PARTITION BY id, measure_name ORDER BY time) FROM $ ORDER BY id, time',
  'SELECT min(id), max(id), count(DISTINCT id) FROM $',
  'SELECT id, v FROM $ QUALIFY rank() OVER (PARTITION BY id ORDER BY time DESC) = 1 ORDER BY 1, 2',
  'SELECT count(p) FROM (SELECT lag(v) OVER (PARTITION BY id, measure_name ORDER BY time) AS p FROM $)',
  'SELECT count(*) FROM $ WHERE id IN (SELECT id FROM iot.small WHERE v = 2)',
  'SELECT count(*) FROM $ WHERE id NOT IN (SELECT id FROM iot.small WHERE v = 2)',
  'SELECT count(*) FROM $ t WHERE NOT EXISTS (SELECT 1 FROM iot.small s WHERE s.id = t.id AND s.v = 2)',
  'WITH s AS (SELECT id FROM iot.small WHERE v < 3) SELECT count(*) FROM $ t, s WHERE t.id = s.id',
  "SELECT count(*), sum(v) FROM (VALUES BIGINT '1', NULL, 99) k(id) LEFT JOIN $ USING (id)",
  ...JOINS,
])('%s', async (sql) => {
  for (const table of ['iot.log', 'iot.ahead']) await expectSame(sql.replace('$', table));
});

test.each(
  [
    "bin(at, 1d, 'Europe/Berlin')",
    "bin(at, INTERVAL '1' MONTH, 'America/New_York')",
    "bin(at, 7d, 'Australia/Lord_Howe', TIMESTAMP '2024-01-01 06:00:00')",
    "date_trunc('week', at)",
    "date_trunc('month', at AT TIME ZONE 'Asia/Kolkata')",
    "date_trunc('week', at AT TIME ZONE 'Europe/Berlin')",
  ].map((bin, at) => [bin, `view${at}`]),
)('a view by %s equals its query', async (bin, view) => {
  const query = `SELECT ${bin} AS b, id, sum(v) AS v FROM iot.ahead GROUP BY ${bin}, id`;
  await database.execute(`CREATE MATERIALIZED VIEW iot.${view} AS ${query}`);
  await database.refresh(view!);
  for (const rest of ['ORDER BY 1, 2', 'WHERE b BETWEEN ago(20d) AND now() + 1d ORDER BY 1, 2'])
    await expectSame(`SELECT * FROM iot.${view} ${rest}`, `SELECT * FROM (${query}) ${rest}`);
});

test('a filtered lookup table prunes a join', async () => {
  const plan = await database.query(`EXPLAIN ${JOINS[1]!.replace('$', 'iot.log')}`);
  expect(JSON.stringify(plan)).toContain('join_pruning');
});

test('integer literals in VALUES prune a join on an integer key', async () => {
  const sql = 'SELECT sum(v) FROM iot.log t JOIN (VALUES 7, 8) k(id) ON t.id = k.id';
  await expectSame(sql);
  expect(JSON.stringify(await database.query(`EXPLAIN ${sql}`))).toContain('id in [7, 8]');
});
