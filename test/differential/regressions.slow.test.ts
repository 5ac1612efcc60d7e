/** Runs queries that have had wrong results on every layout and executor. */

import { afterAll, beforeAll, expect, test } from 'vitest';
import { FAST_PATHS } from '../../src/base/fast-paths.ts';
import { inTurns, scaled } from '../harness/scale.ts';
import { expectReferenceResult } from './compare.ts';
import { Database, EXECUTORS } from './database.ts';
import { datasetOf, HOUR_MS } from './dataset.ts';
import { Evaluator } from './evaluator/evaluate.ts';
import { LAYOUTS, loadLayouts } from './layouts.ts';
import { difference, type Result } from './results.ts';

const dataset = datasetOf(0);
const LAG = 'lag(counter) OVER (PARTITION BY host, region, measure_name ORDER BY time)';
const layouts = LAYOUTS.slice(0, scaled(LAYOUTS.length, 4));
const nextExecutors = inTurns(EXECUTORS, layouts.length);
let database: Database;

beforeAll(async () => {
  database = await Database.open();
  await loadLayouts(database, dataset, layouts);
});
afterAll(() => database.close());

async function expectSameEverywhere(sql: string): Promise<void> {
  const reference = sql.replaceAll('$table', 'iot.hot');
  for (const layout of layouts) {
    const how = { reference, executors: nextExecutors(), approximate: [true, true] };
    await expectReferenceResult(database, sql.replaceAll('$table', `iot.${layout}`), how);
  }
}

test.each([
  'SELECT count(*) FROM (SELECT time > ago(30m) AS recent FROM $table) WHERE recent',
  'SELECT * FROM (SELECT bin(time, 7m) AS b, count(*) FROM $table GROUP BY 1) WHERE b > ago(100m) AND b <= ago(50m)',
  'SELECT count(*), max(time) FROM (SELECT bin(time, 1h) AS b, time FROM $table) WHERE b = ago(2h)',
  'SELECT sum(d) FROM $table WHERE (time > ago(90m)) = true',
  `SELECT count(*), max(time) FROM (SELECT *, ${LAG} AS before FROM $table) WHERE counter < before`,
  'SELECT corr(n, d) FILTER (WHERE b), regr_slope(counter, n) FILTER (WHERE b) FROM $table',
  'SELECT max(host, 3), min(s, 3) FROM $table GROUP BY hour(time)',
  'SELECT n FROM (SELECT *, row_number() OVER (PARTITION BY host, region ORDER BY time) AS r FROM $table WHERE n % 70 BETWEEN 1 AND 50) WHERE r = 1',
  'SELECT time, r FROM (SELECT *, row_number() OVER (PARTITION BY host ORDER BY time DESC) AS r FROM $table WHERE n + counter >= 1 AND n + counter < 500) WHERE r <= 3',
  'SELECT count(*) FROM $table GROUP BY GROUPING SETS ((), ())',
  "SELECT sum(CAST(s AS bigint)) FROM $table JOIN (VALUES ('9', 'x'), ('10', 'y')) o (k, g) ON s = k GROUP BY g",
  "SELECT sum(v) FROM (SELECT CAST(s AS bigint) AS v FROM $table GROUP BY s HAVING reverse(max(s)) = '01') WHERE v > 0",
])('%s', expectSameEverywhere);

test.each([
  'SELECT n FROM w a WHERE EXISTS (SELECT 1 FROM w b WHERE b.host = a.host AND b.time < a.time AND b.s <> a.s)',
  'SELECT n FROM w a WHERE NOT EXISTS (SELECT 1 FROM w b WHERE b.host = a.host AND b.time < a.time AND b.s <> a.s)',
  'SELECT n, EXISTS (SELECT 1 FROM w b WHERE b.host = a.host AND a.n <> b.n) FROM w a',
  'SELECT array_sort(map_values(histogram(odd))) FROM w',
  'SELECT approx_distinct(CASE WHEN b THEN odd ELSE -odd END) FROM w WHERE odd <> odd',
])('the engine agrees with the evaluator: %s', async (select) => {
  const sql = `WITH w AS (SELECT * FROM iot.hot WHERE lot % 20 = 1) ${select}`;
  const expected = new Evaluator(dataset).query(sql, dataset.endMs) as Result;
  const how = { isOrdered: false, approximate: [] };
  expect(expected).toHaveProperty('rows.0');
  expect(difference(expected, await database.query(sql), how)).toBeUndefined();
});

test.each(['NOT IN', '= ALL'])(
  'a correlated %s may read a volatile sub-query',
  async (operator) => {
    const sql = (
      condition: string,
    ) => `SELECT time FROM iot.hot a WHERE lot % 5 = 0 AND ts ${operator}
    (SELECT ts FROM (SELECT * FROM iot.hot WHERE lot % 20 = 0 AND ${condition}) b WHERE b.s = a.s)`;
    const expected = new Evaluator(dataset).query(sql('true'), dataset.endMs) as Result;
    expect(expected).toHaveProperty('rows.0');
    const how = { isOrdered: false, approximate: [] };
    expect(difference(expected, await database.query(sql('random() < 2')), how)).toBeUndefined();
  },
);

test('a predicate above lag() follows the clock when the query is repeated', async () => {
  const sql = `SELECT sum(counter - before) FROM (SELECT *, ${LAG} AS before FROM $table) WHERE time > ago(2h)`;
  await expectSameEverywhere(sql);
  database.world.clock.advance(HOUR_MS);
  await expectSameEverywhere(sql);
});

test('a disabled fast path is not taken, and EXPLAIN says so', async () => {
  const explain = async (hint: string) => {
    const result = await database.query(`EXPLAIN ${hint} SELECT count(*) FROM iot.sealed`, 'large');
    return 'rows' in result
      ? result.rows.flat().filter((line) => /fast path/i.test(String(line)))
      : result;
  };
  expect(await explain('')).toEqual([expect.stringContaining('tile_index')]);
  expect(await explain('/*+ NO_FAST_PATHS(tile_index, object_cache) */')).toEqual([
    'Fast paths: kernels, direct_groups, summaries',
    'Disabled fast paths: tile_index, object_cache',
  ]);
  expect(await explain('/*+ NO_FAST_PATHS */')).toEqual([
    'Reference mode: all fast paths are disabled',
  ]);
  expect(await explain(`/*+ NO_FAST_PATHS(${FAST_PATHS.join(',')}) */`)).toEqual(
    await explain('/*+ NO_FAST_PATHS */'),
  );
});

test.each(['0.0', '-0.0'])('a stored %s equals both zeros', async (zero) => {
  const table = zero === '0.0' ? 'positive_zeros' : 'negative_zeros';
  await database.world.catalog.own.createTable({ database: 'iot', table });
  const Records = Array.from({ length: 90 }, (_, at) => ({
    Dimensions: [{ Name: 'host', Value: 'a' }],
    MeasureName: 'm',
    MeasureValue: [zero, '5', '-7'][at % 3],
    Time: String(database.world.clock.nowMs() - at),
  }));
  await database.world.post(JSON.stringify({ DatabaseName: 'iot', TableName: table, Records }));
  await database.seal(table, { cut: true });
  const zeros = ['0', '-0.0e0', '1e0 - 1e0', '-1e0 * 0'];
  const tests = zeros.flatMap((z) => [`= ${z}`, `IN (${z})`, `IS NOT DISTINCT FROM ${z}`]);
  for (const test of tests) {
    const sql = `SELECT count(*) FROM iot.${table} WHERE measure_value::double ${test}`;
    for (const hint of ['', '/*+ NO_FAST_PATHS */']) {
      expect(await database.query(`${hint} ${sql}`), `${hint} ${test}`).toEqual({ rows: [['30']] });
    }
  }
});

test('max_by() and min_by() prefer an infinite key to NaN', async () => {
  const sql = `SELECT max_by(v, -k), min_by(v, k), max_by(v, -k, 1)
    FROM (VALUES ('a', nan()), ('b', infinity()), ('c', nan())) t(v, k)`;
  expect(await database.query(sql)).toEqual({ rows: [['b', 'b', ['b']]] });
});
