/**
 * Tests that a statement is planned once, whatever its rows turn out to be. A source that cannot be
 * read in the planned way falls back to another way locally.
 */
import { afterAll, beforeAll, expect, test } from 'vitest';
import {
  type ClockedServer,
  point,
  retention,
  startClockedServer,
} from '../../support/servers/clocked-server.ts';

const MINUTE = 60_000;
const VALUE = 'measure_value::bigint';
const DEVICES = 3;
const POINTS = 400;

let clocked: ClockedServer;

/** Old rows are in uncached objects, some were written late, and new ones are hot. */
beforeAll(async () => {
  clocked = await startClockedServer({ tileRows: 500, args: ['--object-cache-limit', '1K'] });
  await clocked.createTable('cars', {
    ...retention(1, 30),
    MagneticStoreWriteProperties: { EnableMagneticStoreWrites: true },
  });
  const rows = async (at: (index: number) => number, count: number) => {
    const now = await clocked.now();
    for (let device = 0; device < DEVICES; device++) {
      const of = Array.from({ length: count }, (_, index) =>
        point(`car-${device}`, now - at(index), index),
      );
      await clocked.write('cars', of.flat());
    }
  };
  await rows((index) => index * 5000, POINTS);
  await clocked.advance('3h');
  await rows((index) => 3 * 60 * MINUTE + index * 5000 + 7, 10);
  await rows((index) => index * 1000, 20);
});
afterAll(() => clocked.server.dispose());

const ALL = String(DEVICES * (POINTS + 30));

test.each([
  [`SELECT count(*), sum(${VALUE}) > 0 FROM labs.cars`, [[ALL, 'true']]],
  [`SELECT sum(n) FROM (SELECT bin(time, 1m), count(*) AS n FROM labs.cars GROUP BY 1)`, [[ALL]]],
  [`SELECT sum(n) FROM (SELECT bin(time, 1h), count(*) AS n FROM labs.cars GROUP BY 1)`, [[ALL]]],
  [`SELECT sum(n) FROM (SELECT hour(time), count(*) AS n FROM labs.cars GROUP BY 1)`, [[ALL]]],
  [`SELECT count(*) FROM labs.cars WHERE ${VALUE} % 2 = 0 OR ${VALUE} % 2 = 1`, [[ALL]]],
  [
    `SELECT approx_percentile(${VALUE}, 0.5) > 100, stddev(${VALUE}) > 1 FROM labs.cars`,
    [['true', 'true']],
  ],
  [`SELECT count(*) FROM (SELECT time, ${VALUE} FROM labs.cars)`, [[ALL]]],
  [
    `SELECT a.n, b.n FROM (SELECT count(*) AS n FROM labs.cars) a,
     (SELECT count(DISTINCT time) > 0 AS n FROM labs.cars) b`,
    [[ALL, 'true']],
  ],
])('%s is planned once', async (sql, expected) => {
  const before = await clocked.metric('tessera_query_plans_total');
  expect(await clocked.rows(sql)).toEqual(expected);
  expect(await clocked.metric('tessera_query_plans_total')).toBe(before + 1);
});

test('a hint runs one query in reference mode, and a metric counts the fast paths of others', async () => {
  const sql = `SELECT count(*), sum(${VALUE}) FROM labs.cars`;
  const kernels = () => clocked.metric('tessera_query_fast_paths_total{path="kernels"}');
  const fast = await clocked.rows(sql);
  const before = await kernels();
  expect(before).toBeGreaterThan(0);
  expect(await clocked.rows(`/*+ NO_FAST_PATHS */ ${sql}`)).toEqual(fast);
  expect(await kernels()).toBe(before);
});
