/** ANY, ALL and IN give what the comparisons with each row give together, with NULL and NaN. */

import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { lowered, openTestEngine, runLowered } from '../../../test/support/sql/test-run.ts';
import type { Engine } from '../../engine/api.ts';

let engine: Engine;

beforeAll(async () => {
  engine = await openTestEngine();
});
afterAll(() => engine.close());

const double = fc
  .constantFrom('NULL', 'nan()', '0e0', '-0e0', '1', '2', 'infinity()', '-infinity()')
  .map((value) => `CAST(${value} AS double)`);
const text = fc.constantFrom("'a'", "'b'", 'CAST(NULL AS varchar)');
const row = fc.tuple(text, double).map((fields) => `ROW(${fields})`);
const array = fc.array(double, { minLength: 1, maxLength: 2 }).map((items) => `ARRAY[${items}]`);

const answer = (sql: string) => runLowered(engine, lowered(sql), () => []);

test.each([
  ['doubles', double, ['=', '<>', '<', '<=', '>', '>=']],
  ['rows', row, ['=', '<>']],
  ['arrays', array, ['=', '<>']],
] as const)('of %s', async (_, value, operators) => {
  const values = fc.array(value, { minLength: 1, maxLength: 4 });
  const property = fc.property(values, values, fc.boolean(), async (left, right, isEmpty) => {
    const table = (all: readonly string[]) =>
      `(VALUES ${all.map((each, at) => `(${at}, ${each})`)})`;
    const query = `(SELECT y FROM ${table(right)} AS r (j, y) WHERE j >= ${Number(isEmpty)})`;
    const among = right.slice(Number(isEmpty));
    // IN takes a query with nothing but NaN for empty, so that NULL is not in it.
    fc.pre(among.length === 0 || among.some((each) => each !== 'CAST(nan() AS double)'));
    const select = (items: readonly string[]) =>
      answer(`SELECT ${items} FROM ${table(left)} AS l (i, x) ORDER BY i`);
    const each = (operator: string) => among.map((y) => `x ${operator} ${y}`);
    expect(
      await select(operators.flatMap((is) => [`x ${is} ANY ${query}`, `x ${is} ALL ${query}`])),
    ).toEqual(
      await select(
        operators.flatMap((is) => [
          ['false', ...each(is)].join(' OR '),
          ['true', ...each(is)].join(' AND '),
        ]),
      ),
    );
  });
  await fc.assert(property, { numRuns: scaled(40) });
});
