/** Compares queries that workers run as subplans with the reference mode, also while workers fail. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { queryRequest } from '../../src/promql/api.ts';
import { Random } from '../fuzz/random.ts';
import { scaled } from '../harness/scale.ts';
import { testSeed } from '../support/test-seed.ts';
import { expectReferenceResult } from './compare.ts';
import { Database, WORKER_DIED } from './database.ts';
import { datasetOf } from './dataset.ts';
import { loadLayouts, someLayouts } from './layouts.ts';

let database: Database;
const dataset = datasetOf(0);
const random = new Random(testSeed);
const layouts = someLayouts(random);

/** Too many to be listed. UTF-8 and UTF-16 order some differently, and some differ very late. */
function deviceOf(at: number): string {
  return `${['a', 'b', '\ufffd', '😀', 'c'.repeat(70), 'd'][at % 6]}${at}`;
}

async function writeFleet(from: number, until: number, version: number): Promise<void> {
  for (let first = from; first < until; first += 100) {
    const records = Array.from({ length: 100 }, (_, at) => first + at).map((row) => ({
      Dimensions: [
        ...(row % 97 ? [{ Name: 'host', Value: deviceOf(row % 300) }] : []),
        { Name: 'region', Value: `r${row % 4}` },
      ],
      Time: `${dataset.endMs - 100_000 + row}`,
      MeasureName: 'm',
      MeasureValueType: 'MULTI',
      MeasureValues: [
        { Name: 'n', Value: `${(row * version) % 11}`, Type: 'BIGINT' },
        { Name: 'd', Value: `${(row * 7) % 23}`, Type: 'DOUBLE' },
      ],
    }));
    await database.write('fleet', records, version);
  }
}

beforeAll(async () => {
  database = await Database.open();
  await loadLayouts(database, dataset, layouts);
  const retention = { memoryHours: 720, magneticDays: 365 };
  await database.world.catalog.own.createTable({ database: 'iot', table: 'fleet', retention });
  for (let from = 0; from < 3600; from += 1200) {
    await writeFleet(from, from + 1200, 1);
    await database.seal('fleet', { cut: true });
  }
  await writeFleet(3400, 3900, 2);
});
afterAll(() => database.close());

const BY_HOST = 'OVER (PARTITION BY host ORDER BY time)';
const STEPS = `SELECT *, n - lag(n) ${BY_HOST} AS step FROM $`;
const QUERIES = [
  `SELECT count(*), max(step), sum(step), max_by(step, time) FROM (${STEPS})`,
  `WITH s AS (${STEPS}) SELECT region, count(step), avg(step) FROM s GROUP BY ROLLUP (region)`,
  `SELECT host, time, step > 5, CAST(step AS integer), date(time) FROM (${STEPS}) WHERE step > 2`,
  `SELECT time, ntile(3) ${BY_HOST} FROM $ ORDER BY 2 DESC, 1 OFFSET 3 LIMIT 9`,
  `SELECT DISTINCT step FROM (${STEPS})`,
  'SELECT count(*), sum(a.d - b.d) FROM $ a ASOF LEFT JOIN $ b ON a.host = b.host AND a.time > b.time',
  'SELECT b.host, count(*), sum(a.n * b.n) FROM $ a FULL JOIN $ b ON a.host = b.host AND a.time = b.time AND a.n > 3 GROUP BY 1',
  'SELECT count(*), max(a) FROM (SELECT host, bin(time, 1s), avg(d) AS a FROM $ GROUP BY 1, 2)',
  `SELECT count(*), sum(p.value) FROM (SELECT host, interpolate_locf(create_time_series(time, d),
     ARRAY[min(time) + 1s, max(time)]) AS curve FROM $ GROUP BY host) CROSS JOIN UNNEST(curve) AS p (time, value)`,
  'SELECT k, sum(d * k) FROM $ t LEFT JOIN (SELECT DISTINCT n AS k FROM iot.hot WHERE n > 3) ON n = k GROUP BY 1',
  `SELECT max(step) FROM (${STEPS}) GROUP BY region, n % 2`,
  `SELECT cardinality(array_agg(step)) FROM (${STEPS}) WHERE step > 2 GROUP BY region`,
  `SELECT grouping(region), count(step) FROM (${STEPS}) GROUP BY CUBE (region, n)`,
  `WITH s AS (SELECT * FROM (${STEPS}) WHERE step > 2) SELECT count(*) FROM s a, s b WHERE a.time = b.time`,
  `WITH s AS (SELECT region FROM (${STEPS}) WHERE step > 2 GROUP BY 1) SELECT count(*) FROM s a, s b`,
  `SELECT region FROM (${STEPS}) WHERE step > 2 UNION SELECT 'other'`,
  `SELECT time, rank() OVER (PARTITION BY region ORDER BY d), (SELECT max(d) FROM iot.hot h WHERE h.n = s.step)
     FROM (${STEPS}) s WHERE step > 2`,
  'SELECT host, cardinality(array_agg(n)) FROM $ GROUP BY 1',
  'SELECT time, host FROM $ WHERE sin(d) > 0.9',
];

/** Their groups are merged in partitions. */
const MERGED = [
  'SELECT count(DISTINCT n * 100 + d) FROM $',
  'SELECT region, count(DISTINCT d * (n - 5)), sum(DISTINCT d * (n - 5)), avg(n), count(*) FROM $ GROUP BY 1',
  'SELECT count(DISTINCT concat(host, region)), max_by(time, time) FROM $ WHERE sin(d) > 0',
  'SELECT count(DISTINCT n), count(*) FROM $ WHERE sin(d) > 2',
  'SELECT n * d, sin(d) > 0, count(*) FROM $ GROUP BY 1, 2 ORDER BY 3 DESC, 1, 2 LIMIT 7',
  'SELECT reverse(host), max(sin(d)) FROM $ GROUP BY 1 HAVING count(*) > 12',
  'SELECT count(*), max(k) FROM (SELECT DISTINCT CAST(sin(d) * 9 AS integer) AS k, n FROM $)',
  'SELECT max(c) FROM (SELECT n, cardinality(array_agg(d)) AS c FROM $ WHERE sin(d) > 0 GROUP BY 1)',
  `SELECT max(c) FROM (SELECT count(*) AS c FROM (${STEPS}) GROUP BY step)`,
  'SELECT max(c * k) FROM (SELECT sin(d), count(*) AS c FROM $ GROUP BY 1 HAVING sum(n) > 9), (SELECT max(n) AS k FROM iot.hot)',
];
QUERIES.push(...MERGED);

const on = (query: string, table: string) => query.replaceAll('$', `iot.${table}`);

test.each(QUERIES)('%s', async (query) => {
  await expectReferenceResult(database, on(query, 'fleet'), {
    executors: ['workers'],
    takes: ['subplans'],
  });
  for (let round = 0; round < scaled(10); round++) {
    const executors = ['workers', 'workers-forced'] as const;
    await expectReferenceResult(database, on(query, random.pick(layouts)), { executors });
  }
});

test('workers without caches filter their files in SQL, with the same results', async () => {
  database.fleet.cacheBytes = 1;
  onTestFinished(() => {
    database.fleet.cacheBytes = undefined;
  });
  const query =
    'SELECT region, count(*), sum(n), avg(d), max_by(time, time) FROM $ WHERE d > 11 GROUP BY 1';
  for (const layout of ['fleet', ...layouts])
    await expectReferenceResult(database, on(query, layout), { executors: ['workers-forced'] });
});

test.each(MERGED)('partitions merge %s', async (query) => {
  const plan = await database.explain(`ANALYZE ${on(query, 'fleet')}`, 'workers');
  expect(plan).toContain('exchange of 2 partitions by hash');
});

test.each([
  STEPS,
  'SELECT time FROM $ WHERE sin(d) > 0.9 LIMIT 5',
  'SELECT max(step) FROM (SELECT n - lag(n) OVER (ORDER BY time) AS step FROM $)',
  'SELECT sum(d * k) FROM $, (SELECT random() AS k)',
  'SELECT sum(d * k) FROM $, (SELECT n AS k FROM iot.hot LIMIT 1)',
  'SELECT count(*), sum(d * k) FROM $ RIGHT JOIN (VALUES 1, 99) v(k) ON n = k',
])('one process runs %s', async (query) => {
  const { fastPaths } = await database.trace(on(query, 'fleet'), 'workers');
  expect(fastPaths).not.toContain('subplans');
});

test.each([
  ['sum by (region) (sum_over_time(m_n[1s]))', true],
  ['avg(changes(m_d{region!="r1"}[2s]) * 2) / on () count(m_n > 3)', true],
  ['topk(2, max without (host) (-abs(m_d offset 500ms))) or group(m_n) or min(m_d)', true],
  ['sum(max_over_time(resets(m_n[1s])[2s:500ms])) + count(quantile_over_time(2, m_n[1s]))', true],
  ['sum(m_n + scalar(m_d{host="a6"}))', false],
  ['sum(m_n or vector(1))', false],
  ['sum(absent_over_time(m_n[1ms]))', false],
  ['max_over_time(sum(m_n)[2s:300ms])', false],
])('the PromQL %s is divided: %s', async (text, isDivided) => {
  const steps = { startMs: dataset.endMs - 101_000, endMs: dataset.endMs - 94_000, stepMs: 700 };
  const request = { table: { database: 'iot', table: 'fleet' }, ...queryRequest(text, steps) };
  const divided = async () => (await database.fastPathCounts()).get('subplans') ?? 0;
  const expected = await database.promql(request, 'cold-default');
  expect(expected).toHaveProperty('data.result.0');
  // The first has no other processes, and divides the query among its threads.
  for (const executor of ['files', 'workers'] as const) {
    const before = await divided();
    expect(await database.promql(request, executor), executor).toEqual(expected);
    expect((await divided()) > before, executor).toBe(isDivided);
  }
});

test('64 workers that die, hang and lag return the same results', async () => {
  const { fleet } = database;
  const workers = Array.from({ length: 64 }, (_, at) => `worker ${at}`);
  const { reach } = fleet;
  const earlier = fleet.readers.splice(0, Infinity, ...workers);
  onTestFinished(() => {
    fleet.readers.splice(0, Infinity, ...earlier);
    fleet.reach = reach;
  });
  const asked = new Set<string>();
  for (let round = 0; round < scaled(QUERIES.length, 2); round++) {
    const fates = new Map(workers.map((name) => [name, random.below(12)]));
    fleet.reach = async (name, signal) => {
      asked.add(name);
      const fate = fates.get(name);
      if (fate === 0) throw WORKER_DIED;
      if (fate === 1) await once(signal, 'abort');
      if (fate === 2) await sleep(1200, undefined, { signal });
    };
    const sql = on(QUERIES[round % QUERIES.length]!, 'fleet');
    await expectReferenceResult(database, sql, { executors: ['workers'], takes: ['subplans'] });
  }
  // Without a sample of the key, there would be one interval.
  expect(asked.size).toBeGreaterThan(32);
});
