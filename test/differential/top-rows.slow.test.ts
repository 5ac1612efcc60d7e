/** Tests ORDER BY a measure or the time with LIMIT against the reference mode, on every layout. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { inTurns } from '../harness/scale.ts';
import { Database, EXECUTORS } from './database.ts';
import { datasetOf } from './dataset.ts';
import { LAYOUTS, loadLayouts } from './layouts.ts';

let database: Database;

beforeAll(async () => {
  database = await Database.open();
  await loadLayouts(database, datasetOf(0));
});
afterAll(() => database.close());

const DIRECTIONS = ['', 'DESC', 'NULLS FIRST', 'DESC NULLS FIRST'];
const CONDITIONS = ['true', "host <> 'a' AND n > 2", "s LIKE '%a%'", 'time > ago(90m)', 'b'];
const LIMITS = [
  'LIMIT 1',
  'LIMIT 20',
  'OFFSET 7 LIMIT 3',
  'LIMIT 400',
  'LIMIT 5000',
  'LIMIT 0',
  'LIMIT 2',
];

const nextLayouts = inTurns(LAYOUTS, DIRECTIONS.length);

/** `huge` has NaN and infinities, and `big` has integers that a double cannot tell apart. */
test.each(['d', 'huge', 'n', 'big', 'ts', 'time'].map((key, at) => [key, at] as const))(
  'the first rows by %s are those of the reference',
  async (key, first) => {
    let turn = first * DIRECTIONS.length;
    for (const direction of DIRECTIONS) {
      turn += 1;
      const sqlOf = (layout: string) => `SELECT time, host, s, b, ${key} AS k FROM iot.${layout}
        WHERE ${CONDITIONS[turn % CONDITIONS.length]}
        ORDER BY ${key} ${direction}, time ${LIMITS[turn % LIMITS.length]}`;
      const expected = await database.query(`/*+ NO_FAST_PATHS */ ${sqlOf('hot')}`);
      expect(expected).toHaveProperty('rows');
      for (const [at, layout] of nextLayouts().entries()) {
        const executor = EXECUTORS[(turn + at) % EXECUTORS.length];
        const actual = await database.query(sqlOf(layout), executor);
        expect(actual, `${sqlOf(layout)}, ${executor}`).toEqual(expected);
      }
    }
  },
);

test.each([
  ['SELECT s FROM iot.hot WHERE b ORDER BY d DESC LIMIT 5', true],
  ["SELECT s FROM iot.hot WHERE regexp_like(s, 'a') ORDER BY d DESC LIMIT 5", true],
  // JavaScript could backtrack for hours on these patterns, whereas RE2 does not.
  ["SELECT s FROM iot.hot WHERE regexp_like(s, '^([a-z]{1,20}-?)+!') ORDER BY d LIMIT 5", false],
  ["SELECT s FROM iot.hot WHERE regexp_like(s, '.*.*.*.*x{20}') ORDER BY d LIMIT 5", false],
  ['SELECT s FROM iot.hot WHERE length(s) > 1 ORDER BY d DESC LIMIT 5', false],
  ['SELECT DISTINCT d FROM iot.hot ORDER BY d DESC LIMIT 5', false],
  ['SELECT d FROM iot.hot ORDER BY s DESC LIMIT 5', false],
  ['/*+ NO_FAST_PATHS(top_in_memory) */ SELECT s FROM iot.hot ORDER BY d DESC LIMIT 5', false],
])('%s searches the first rows: %s', async (sql, isSearched) => {
  const plan = JSON.stringify(await database.query(`EXPLAIN ${sql}`));
  expect(plan).toContain('"rows"');
  expect(/Fast paths: [^"]*top_rows/.test(plan)).toBe(isSearched);
});
