import { afterAll, beforeAll, expect, test } from 'vitest';
import { openTestEngine } from '../../../test/support/sql/test-run.ts';
import { type Engine, readRows } from '../../engine/api.ts';
import { perDistinctRow } from './memoize.ts';

let engine: Engine;
let calls = 0;

beforeAll(async () => {
  engine = await openTestEngine();
  engine.registerFunction(
    perDistinctRow({
      name: 'joined',
      parameters: ['varchar', 'bigint'],
      result: 'varchar',
      nulls: 'propagate',
      apply(text, number) {
        calls++;
        return text === '0' ? null : `${text}:${number}`;
      },
    }),
  );
});
afterAll(() => engine.close());

test.each([
  ['i % 10', '7', 10],
  ['i % 10', 'i // 1000', 20],
  ['i % 2', 'i % 3', 2000],
  ['i', '7', 2000],
])('a function of %s and %s is called %i times for 2,000 rows', async (first, second, expected) => {
  calls = 0;
  const text = `CAST(${first} AS VARCHAR)`;
  const differs = `joined(${text}, ${second}) IS DISTINCT FROM nullif(${text}, '0') || ':' || (${second})`;
  expect(await readRows(engine, `SELECT i FROM range(2000) AS t(i) WHERE ${differs}`)).toEqual([]);
  expect(calls).toBe(expected);
});
