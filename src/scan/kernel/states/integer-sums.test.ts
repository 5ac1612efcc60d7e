import { expect, test } from 'vitest';
import { FilledColumn } from '../results/filled-column.ts';
import { ColumnView } from '../rows/column-view.ts';
import { Runs } from './accumulator.ts';
import { IntegerSums } from './integer-sums.ts';

test('a sum stays exact over millions of rows, although it exceeds 64 bits on the way', () => {
  const [rows, rounds] = [999, 9001];
  const view = new ColumnView({ kind: 'measure', columnId: 1, type: 'bigint' });
  view.isAbsent = false;
  const sums = new IntegerSums(view);
  sums.reserve(1);
  const runs = new Runs();
  runs.push(0, 0, rows);
  for (const value of [2n ** 63n - 1n, -(2n ** 63n)]) {
    view.ints = new Int32Array(new BigInt64Array(rows).fill(value).buffer);
    for (let round = 0; round < rounds; round++) sums.add(runs);
  }
  const column = new FilledColumn('bigint', 1);
  sums.write(column, 0, 1);
  expect(column.bigints[0]).toBe(BigInt(-rows * rounds));
});
