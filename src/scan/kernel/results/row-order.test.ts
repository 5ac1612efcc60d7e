import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scanDictionary } from '../../../engine/api.ts';
import { FilledColumn } from './filled-column.ts';
import { compareValues, firstRows, type RowOrder, sortedRows } from './row-order.ts';

type Value = string | number | bigint | null;

function filled(type: 'varchar' | 'double' | 'bigint', values: readonly Value[]) {
  const column = new FilledColumn(type, 4);
  for (let from = 0; from < values.length; from += 4) {
    const part = values.slice(from, from + 4);
    for (const [row, value] of part.entries()) {
      if (value === null) column.setNull(row);
      else if (typeof value === 'string') {
        column.fillText(scanDictionary([value]), 0, row, row + 1);
      } else if (typeof value === 'number') column.doubles[row] = value;
      else column.bigints[row] = value;
    }
    column.keep(part.length);
  }
  return column.view();
}

/** Compares pair by pair, as the definition of ORDER BY does. */
function expected(rows: number, order: readonly RowOrder[]): number[] {
  return Array.from({ length: rows }, (_, row) => row).sort((a, b) => {
    for (const { column, descending, nullsFirst } of order) {
      const [left, right] = [column.isNull(a), column.isNull(b)];
      if (left !== right) return left === nullsFirst ? -1 : 1;
      const sign = left ? 0 : compareValues(column, a, b) * (descending ? -1 : 1);
      if (sign !== 0) return sign;
    }
    return a - b;
  });
}

const VALUES = {
  varchar: fc.constantFrom('a', 'b', '', 'ä', '\u{1f600}', '\uffff'),
  double: fc.constantFrom(0, -0, 1.5, Number.NaN, Number.NEGATIVE_INFINITY, 1e300),
  bigint: fc.constantFrom(0n, -1n, 1n, 2n ** 62n, 2n ** 62n + 1n, -(2n ** 63n)),
} as const;

test('rows are in the order that comparing them pair by pair gives', async () => {
  const columns = fc.array(
    fc.record({
      type: fc.constantFrom('varchar', 'double', 'bigint'),
      descending: fc.boolean(),
      nullsFirst: fc.boolean(),
    }),
    { maxLength: 3 },
  );
  const cases = fc.tuple(columns, fc.nat({ max: 100 })).chain(([all, rows]) =>
    fc
      .tuple(
        ...all.map(({ type }) =>
          fc.array(fc.option(VALUES[type] as fc.Arbitrary<Value>, { freq: 5 }), {
            minLength: rows,
            maxLength: rows,
          }),
        ),
      )
      .map((values) => ({ all, rows, values })),
  );
  await fc.assert(
    fc.property(cases, ({ all, rows, values }) => {
      const order = all.map(({ type, ...direction }, at) => ({
        column: filled(type, values[at] ?? []),
        ...direction,
      }));
      const sorted = expected(rows, order);
      expect([...sortedRows(rows, order)]).toEqual(sorted);
      for (const count of [0, 1, 2, 5, Number.POSITIVE_INFINITY])
        expect([...firstRows(rows, order, count)]).toEqual(sorted.slice(0, count));
    }),
    { numRuns: 500 },
  );
});
