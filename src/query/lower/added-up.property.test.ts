/**
 * reduce() as a sum against reduce() by list_reduce. The two calls have the same step, but a
 * condition that always holds keeps the second from being recognised as a sum.
 */

import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { lowered, openTestEngine, runLowered } from '../../../test/support/sql/test-run.ts';
import type { Engine } from '../../engine/api.ts';
import { queryErrorText } from '../analyse/api.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

async function answer(expression: string): Promise<unknown> {
  const query = lowered(`SELECT ${expression} FROM (VALUES (2)) AS t(c)`);
  try {
    const [row] = await runLowered(engine, query, () => []);
    return row?.[0];
  } catch (error) {
    const { message } = error as Error;
    return queryErrorText(message) ?? message;
  }
}

async function expectSameAnswer(list: string, start: string, step: string): Promise<void> {
  const added = `reduce(${list}, ${start}, (s, x) -> ${step}, s -> s)`;
  const reduced = `reduce(${list}, ${start}, (s, x) -> IF(c = 2, ${step}), s -> s)`;
  expect(lowered(`SELECT ${added} FROM (VALUES (2)) AS t(c)`).sql).toContain('fn_add_up');
  expect(await answer(added), added).toEqual(await answer(reduced));
}

const VALUES: Readonly<Record<string, readonly string[]>> = {
  INTEGER: ['0', '1', '-7', '2147483647', '-2147483648', 'NULL'],
  BIGINT: ['0', '-3', '9007199254740993', '9223372036854775807', '-9223372036854775808', 'NULL'],
  DOUBLE: ['0.0', '-0.0', '0.1', '1e300', 'nan()', '-infinity()', 'NULL'],
};
/** None of these fails, because a sum and list_reduce may come to different failures first. */
const ADDENDS = ['x', 'IF(x > 1, x, c)', 'coalesce(x, c)', 'c'];

test.each(Object.entries(VALUES))('sums of %s', async (type, values) => {
  const value = fc.constantFrom(...values).map((text) => `CAST(${text} AS ${type})`);
  const lists = fc.array(value, { maxLength: 5 });
  await fc.assert(
    fc.property(lists, value, fc.constantFrom(...ADDENDS), async (list, start, addend) => {
      const array = `CAST(ARRAY[${list.join(', ')}] AS ARRAY(${type}))`;
      await expectSameAnswer(array, start, `s + CAST(${addend} AS ${type})`);
    }),
    { numRuns: scaled(100) },
  );
});

test.each([
  ['ARRAY[5, 2, 50.0]', 'ROW(x + s.sum, s.n + 1)'],
  ['ARRAY[5, NULL, 50.0]', 'ROW(x + s.sum, s.n + c)'],
  ['CAST(ARRAY[] AS ARRAY(DOUBLE))', 'ROW(s.sum + 1, s.n + 1)'],
  ['CAST(NULL AS ARRAY(DOUBLE))', 'ROW(s.sum + 1, s.n + 1)'],
])('a row whose fields are sums, of %s', async (list, step) => {
  const type = 'ROW(sum DOUBLE, n INTEGER)';
  await expectSameAnswer(list, `CAST(ROW(0.5, 0) AS ${type})`, `CAST(${step} AS ${type})`);
});

test('what depends on the state otherwise is not added up', () => {
  for (const step of ['s + s', 's + x * s', 's - x', 's + IF(s > 1, x, 0)']) {
    expect(lowered(`SELECT reduce(ARRAY[1, 2], 0, (s, x) -> ${step}, s -> s)`).sql).not.toContain(
      'fn_add_up',
    );
  }
});

test('an overflow is worded as that of the operator', async () => {
  expect(await answer('reduce(ARRAY[1], 2147483647, (s, x) -> s + x, s -> s)')).toContain(
    'integer addition overflow: 2147483647 + 1',
  );
});
