import { expect, test } from 'vitest';
import { SERIES_KEYS } from '../../tiles/api.ts';
import { largeColumnsOf } from './large-columns.ts';
import type { ColumnContent } from './object-layout.ts';

const MB = 2 ** 20;

/** An object of a million rows with one dimension, and string measures with the ids 4, 5 and so on. */
function largeIn(series: number, dimensionBytes: number, ...measureBytes: number[]) {
  const sizes = new Map<ColumnContent, number>([
    [{ kind: 'dimension', dimensionId: 0 }, dimensionBytes],
    [{ kind: 'measure', columnId: 0, type: 'double' }, 8 * MB],
    ...measureBytes.map(
      (bytes, at) => [{ kind: 'measure', columnId: 4 + at, type: 'varchar' }, bytes] as const,
    ),
  ]);
  const layout = [...sizes.keys()].map((holds) => ({ holds }));
  const file = {
    rows: 1_000_000,
    uncompressedBytes: (column: ColumnContent) => sizes.get(column)!,
  };
  return largeColumnsOf(file, layout, series);
}

test('numbers and repeated strings are not large', () => {
  expect(largeIn(10_000, MB, 1.5 * MB, 1.5 * MB, 1.5 * MB)).toEqual([]);
});

test('unique strings are listed with their size, and leave the other columns unaffected', () => {
  expect(largeIn(100, MB, 40 * MB, MB)).toEqual([{ id: 4, textMib: 39 }]);
});

test('of many columns with some distinct strings, the smallest are not large', () => {
  expect(largeIn(100, MB, 4 * MB, 3 * MB, 3.5 * MB)).toEqual([
    { id: 4, textMib: 3 },
    { id: 6, textMib: 2 },
  ]);
});

test('series count by their number and by their length', () => {
  expect(largeIn(500_000, 5 * MB)).toEqual([{ id: SERIES_KEYS }]);
  expect(largeIn(20_000, 40 * MB)).toEqual([{ id: SERIES_KEYS }]);
});
