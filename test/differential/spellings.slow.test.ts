/**
 * Tests that the plan of a query does not depend on how it is spelled. The spellings of one group
 * must get the same operators and fast paths, and the result that the reference mode has for each.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TableSchema } from '../../src/catalog/api.ts';
import { Random } from '../fuzz/random.ts';
import { inTurns } from '../harness/scale.ts';
import { testSeed } from '../support/test-seed.ts';
import { expectReferenceResult } from './compare.ts';
import { Database } from './database.ts';
import { datasetOf } from './dataset.ts';
import { loadLayouts, someLayouts } from './layouts.ts';
import { operatorsOf } from './plans/golden-plans.ts';

let database: Database;
const dataset = datasetOf(0);
const layouts = someLayouts(new Random(testSeed));
const nextLayouts = inTurns(layouts, layouts.length);
const SECONDS = Math.ceil(dataset.spanMs / 20_000);
const MIDDLE = `from_milliseconds(${dataset.startMs + dataset.spanMs})`;

beforeAll(async () => {
  database = await Database.open();
  await loadLayouts(database, dataset, layouts);
  for (const type of ['varchar', 'bigint'] as const) await loadKeyed(type);
});
afterAll(() => database.close());

/** Creates the table `by_varchar` or `by_bigint`. Both have the same rows. */
async function loadKeyed(type: 'varchar' | 'bigint'): Promise<void> {
  const { own } = database.world.catalog;
  const plain = TableSchema.empty.extended({ dimensions: ['id'], measures: [], attributes: [] });
  const schema = type === 'varchar' ? plain : plain.withTraits({ keyTypes: [[0, type]] });
  const table = `by_${type}`;
  const staged = await own.stageTable({
    database: 'iot',
    table,
    definition: { createdMs: 0, updatedMs: 0, schema: schema.toJson(), cuts: [null], isNew: true },
    retention: { memoryHours: 2000, magneticDays: 365 },
  });
  await own.publishTable(staged.id);
  const records = Array.from({ length: 100 }, (_, at) => ({
    Dimensions: [{ Name: 'id', Value: `${at % 12}` }],
    Time: `${dataset.endMs - 1000 * at}`,
    MeasureName: 'm',
    MeasureValueType: 'MULTI',
    MeasureValues: [{ Name: 'v', Value: `${at % 7}`, Type: 'BIGINT' }],
  }));
  await database.write(table, records);
}

/** Returns the operators and the fast paths, without what the spelling may change. */
async function planOf(sql: string): Promise<readonly string[]> {
  const operators = await operatorsOf(database, `EXPLAIN ${sql}`, 'default');
  const { fastPaths } = await database.trace(sql);
  const paths = fastPaths.filter((path) => !/normalization|cache|thread|in_place/.test(path));
  return [...operators.map((line) => line.replace(/scan \d+/, 'scan')), ...paths.toSorted()];
}

/** `$` is the table. `expected` is a part of the plan that all spellings get. */
async function expectAlike(expected: string, spellings: readonly string[]): Promise<void> {
  const plans = [];
  for (const spelling of spellings) {
    for (const layout of nextLayouts())
      await expectReferenceResult(database, spelling.replaceAll('$', `iot.${layout}`));
    plans.push(await planOf(spelling.replaceAll('$', 'iot.hot')));
  }
  expect(plans[0]!.join('\n')).toContain(expected);
  for (const [at, plan] of plans.entries()) expect(plan, spellings[at]).toEqual(plans[0]);
}

/** Returns a query over a sub-query, written in FROM, in WITH, and through a second name. */
function nested(outer: string, inner: string): readonly string[] {
  return [
    outer.replace('#', `(${inner}) w`),
    `WITH w AS (${inner}) ${outer.replace('#', 'w')}`,
    `WITH v AS (${inner}), w AS (SELECT * FROM v) ${outer.replace('#', 'w')}`,
    outer.replace('#', `(WITH v AS (${inner}) SELECT * FROM v) w`),
  ];
}

const BY_HOST = 'OVER (PARTITION BY host ORDER BY time)';
const CURVES = 'SELECT region, create_time_series(time, d) AS curve FROM $ GROUP BY 1';

test.each([
  ['kernels', 'SELECT host, avg(x) FROM # GROUP BY 1', 'SELECT host, d * 2 AS x FROM $ WHERE b'],
  ['kernels', 'SELECT max(x) FROM #', 'SELECT host, count(*) AS x FROM $ GROUP BY 1'],
  [
    'series_windows',
    'SELECT host, sum(greatest(x, 0)) FROM # GROUP BY 1',
    `SELECT host, d - lag(d) ${BY_HOST} AS x FROM $`,
  ],
  [
    'series_joins',
    'SELECT count(*), sum(x) FROM $ l ASOF JOIN # ON l.host = w.host AND l.time > w.time',
    'SELECT host, time, d AS x FROM $ WHERE b',
  ],
  [
    'point_interpolation',
    'SELECT time, interpolate_linear(curve, time + 1s) FROM #',
    `SELECT time, curve FROM $ JOIN (${CURVES}) USING (region)`,
  ],
])('%s are used with or without WITH: %s', (expected, outer, inner) =>
  expectAlike(expected, nested(outer, inner)),
);

/** Ways to say that the time `b` is at most some seconds before the time `a`. */
const near = (a: string, b: string) => [
  `${b} >= ${a} - ${SECONDS}s`,
  `${a} <= ${b} + ${SECONDS}s`,
  `${a} - ${b} <= ${SECONDS}s`,
  `${b} - ${a} >= -${SECONDS}s`,
  `${b} >= date_add('second', -${SECONDS}, ${a})`,
  `date_diff('second', ${b}, ${a}) <= ${SECONDS}`,
  `${SECONDS * 1000} > date_diff('millisecond', ${b}, ${a})`,
  `to_milliseconds(${a} - ${b}) < ${SECONDS * 1000}`,
  `to_milliseconds(${a}) - to_milliseconds(${b}) < ${SECONDS * 1000}`,
  `to_unixtime(${a}) - to_unixtime(${b}) <= ${SECONDS}`,
];

test('a range of time prunes however it is written', () =>
  expectAlike(
    'kernels',
    near(MIDDLE, 'time')
      .slice(0, 8)
      .map((condition) => `SELECT host, avg(d) FROM $ WHERE ${condition} GROUP BY 1`),
  ));

const BANDS = [
  ...near('l.time', 'r.time').map((condition) => `r.time <= l.time AND ${condition}`),
  `r.time BETWEEN l.time - ${SECONDS}s AND l.time`,
  `date_diff('second', r.time, l.time) BETWEEN 0 AND ${SECONDS}`,
  `abs(date_diff('second', r.time, l.time)) < ${SECONDS}`,
];
const nextBands = inTurns(BANDS, 3);

test.each([
  'SELECT count(*), sum(r.d) FROM $ l JOIN $ r ON #',
  'SELECT l.time, r.time FROM $ l LEFT JOIN $ r ON #',
  'SELECT count(*) FROM $ l WHERE EXISTS (SELECT 1 FROM $ r WHERE #)',
])('a window of time is joined by buckets however it is written: %s', (query) => {
  return expectAlike(
    'band_joins',
    nextBands().map((band) => query.replace('#', `l.host = r.host AND ${band}`)),
  );
});

test.each([
  ['<', 'DESC', 'max'],
  ['<=', 'DESC', 'max'],
  ['>', 'ASC', 'min'],
  ['>=', 'ASC', 'min'],
])('the nearest row with a time %s is found by an ASOF join', (operator, direction, edge) => {
  const left = '(SELECT * FROM $ WHERE n > 3) l';
  const on = `r.host = l.host AND r.time ${operator} l.time`;
  const first = `SELECT d FROM $ r WHERE ${on} ORDER BY r.time ${direction} LIMIT 1`;
  const grouped = `SELECT ${edge}_by(d, r.time) AS d FROM $ r WHERE ${on}`;
  return expectAlike('series_joins', [
    `SELECT l.time, r.d FROM ${left} ASOF LEFT JOIN $ r ON ${on}`,
    `SELECT l.time, (${first}) FROM ${left}`,
    `SELECT l.time, (${grouped}) FROM ${left}`,
    `SELECT l.time, x.d FROM ${left} LEFT JOIN LATERAL (${first}) x ON true`,
    `SELECT l.time, x.d FROM ${left} CROSS JOIN LATERAL (${grouped}) x`,
  ]);
});

test('the nearest row may have to be within a distance, and to exist', () => {
  const rows = (limit: string) => `SELECT r.time, s FROM $ r WHERE r.host = l.host AND r.b
    AND r.time < l.time AND ${limit} ORDER BY r.time DESC LIMIT 1`;
  return expectAlike(
    'series_joins',
    near('l.time', 'r.time')
      .slice(0, 8)
      .map((limit) => `SELECT l.time, x.time, x.s FROM $ l, LATERAL (${rows(limit)}) x`),
  );
});

test.each([
  'SELECT id, max_by(v, time) FROM # GROUP BY id',
  'SELECT id, bin(time, 1m), avg(v) FROM # GROUP BY 1, 2',
  'SELECT count(DISTINCT id) FROM #',
  'SELECT DISTINCT id FROM #',
  'SELECT * FROM # QUALIFY row_number() OVER (PARTITION BY id ORDER BY time DESC) = 1',
  'SELECT id, sum(x) FROM (SELECT id, lag(v) OVER (PARTITION BY id ORDER BY time) AS x FROM #) GROUP BY 1',
  'SELECT l.id, r.v FROM # l ASOF JOIN # r ON l.id = r.id AND l.time > r.time',
])('an integer key is read like a string: %s', async (query) => {
  const [ofTexts, ofIntegers] = ['varchar', 'bigint'].map((type) =>
    query.replaceAll('#', `iot.by_${type}`),
  );
  await expectReferenceResult(database, ofIntegers!);
  // The integers are cast from their texts by SQL, above the operators that read the rows.
  const below = (plan: readonly string[]) =>
    plan.filter((line) => !/^(sql|project|direct_\w+)$/.test(line)).map((line) => line.trim());
  expect(below(await planOf(ofIntegers!))).toEqual(below(await planOf(ofTexts!)));
});
