/** Random values inside TRY, where DuckDB accepts none. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { lowered, openTestEngine, runLowered } from '../../../test/support/sql/test-run.ts';
import type { Engine } from '../../engine/api.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

const run = (sql: string) => runLowered(engine, lowered(sql), () => []);

test.each([
  ['shuffle(ARRAY[1 / x])', [1]],
  ['shuffle(shuffle(transform(ARRAY[1], y -> y / x)))', [1]],
  ['rand(cardinality(transform(ARRAY[1], y -> y / x)))', 0n],
  ['rand(cardinality(filter(ARRAY[1], y -> y = x)))', 0n],
])('TRY catches a failure of %s', async (value, expected) => {
  const sql = `SELECT TRY(${value}) FROM (VALUES 0, 1) t (x) ORDER BY x`;
  expect(await run(sql)).toEqual([[null], [expected]]);
});

test.each([
  'TRY(transform(ARRAY[1, 2], x -> rand()))',
  'TRY(transform(ARRAY[1, 2], x -> TRY(rand(5))))',
  'TRY(transform(ARRAY[ARRAY[1, 2]], x -> shuffle(x)))',
  'TRY(array_sort(ARRAY[1, 2], (x, y) -> rand(2)))',
  'TRY_CAST(transform(ARRAY[1, 2], x -> rand()) AS array(integer))',
])('%s is refused', (value) => {
  expect(() => lowered(`SELECT ${value}`)).toThrow(/cannot contain a lambda that calls rand/);
});

test.each([
  'transform(sequence(1, 9), x -> TRY(rand()))',
  'TRY(shuffle(transform(sequence(1, 9), x -> rand())))',
  "TRY(transform(sequence(1, 9), x -> 'random()' || CAST(x AS varchar)))",
])('the elements of %s differ', async (value) => {
  expect(await run(`SELECT cardinality(array_distinct(${value}))`)).toEqual([[9n]]);
});

test.each(['shuffle(ARRAY[1, 2, 3, 4])', 'TRY(shuffle(ARRAY[1, 2, 3, 4]))'])(
  '%s gives every order about equally often',
  async (value) => {
    // Each order is expected 400 times, with a standard deviation below 20.
    const sql = `SELECT count(*), bool_and(n BETWEEN 260 AND 540) FROM (
      SELECT count(*) AS n FROM (SELECT ${value} AS a FROM UNNEST(sequence(1, 9600)) t (x)) GROUP BY a)`;
    expect(await run(sql)).toEqual([[24n, true]]);
  },
);
