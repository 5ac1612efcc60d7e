/** Tests percentiles and numbers of different values where there are too many to count exactly. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../../test/harness/scale.ts';
import { FilledColumn } from '../results/filled-column.ts';
import { ColumnView } from '../rows/column-view.ts';
import { Runs } from './accumulator.ts';
import { DistinctValues } from './distinct-values.ts';
import { type CountedValues, ValueCounts } from './value-counts.ts';

type Type = 'double' | 'integer';

function countsOf(type: Type, values: readonly number[]): ValueCounts {
  const counted = new ValueCounts(type);
  counted.reserve(1);
  for (let from = 0; from < values.length; from += 1000) {
    const some = values.slice(from, from + 1000);
    const doubles = Float64Array.from(some);
    const cells = type === 'double' ? doubles : BigInt64Array.from(some, (each) => BigInt(each));
    const column = { doubles, ints: new Int32Array(cells.buffer), base: 0, valid: undefined };
    counted.addRows(0, column, 0, some.length);
  }
  return counted;
}

/** Whole numbers of many sizes, in an order that the seed decides. */
function numbers(count: number, seed: number, spread: number): readonly number[] {
  let state = seed;
  const random = (): number => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) | 0;
    return (state >>> 0) / 2 ** 32;
  };
  return Array.from({ length: count }, () => Math.round(1e6 * Math.exp(spread * (random() - 0.5))));
}

const data = fc.record({
  type: fc.constantFrom<Type>('double', 'integer'),
  sign: fc.constantFrom(1, -1),
  // From values that are all near to each other to some that are a million times as large.
  spread: fc.constantFrom(1e-3, 0.5, 14),
  count: fc.constantFrom(500, 1500, 6000),
  seed: fc.integer(),
});

test('values are counted alike in any order, and however they are divided', async () => {
  await fc.assert(
    fc.property(data, fc.double({ min: 0, max: 1, noNaN: true }), (each, share) => {
      const values = numbers(each.count, each.seed, each.spread).map((value) => each.sign * value);
      const cut = Math.floor(share * values.length);
      const whole = countsOf(each.type, values).values(0, 1, 'ascending');
      const backwards = countsOf(each.type, values.toReversed()).values(0, 1, 'ascending');
      const merged = countsOf(each.type, values.slice(cut));
      merged.merge(countsOf(each.type, values.slice(0, cut)).values(0, 1, 'any'), Int32Array.of(0));
      expect(backwards).toEqual(whole);
      expect(merged.values(0, 1, 'ascending')).toEqual(whole);
    }),
    { numRuns: scaled(40) },
  );
});

test('a value that stands for others differs from them by less than 0.8 %', async () => {
  await fc.assert(
    fc.property(data, ({ type, sign, spread, count, seed }) => {
      const values = numbers(count, seed, spread).map((value) => sign * value);
      const sorted = Float64Array.from(values).sort();
      const counted = countsOf(type, values).values(0, 1, 'ascending');
      expect(counted.counts.reduce((sum, each) => sum + each, 0)).toBe(count);
      let [rank, error] = [0, 0];
      for (const [place, own] of counted.counts.entries()) {
        const value = valueAt(counted, place, type);
        for (const end = rank + own; rank < end; rank++) {
          error = Math.max(error, Math.abs(value / sorted[rank]! - 1));
        }
      }
      const isExact = new Set(values).size <= 1024;
      expect(error).toBeLessThan(isExact ? Number.MIN_VALUE : 0.008);
    }),
    { numRuns: scaled(30) },
  );
});

function valueAt({ cells, dropped }: CountedValues, place: number, type: Type): number {
  const isInteger = type === 'integer' && dropped[0] === -1;
  return Number(
    (isInteger ? new BigInt64Array(cells.buffer) : new Float64Array(cells.buffer))[place],
  );
}

function distinctOf(values: readonly number[]): DistinctValues {
  const doubles = Float64Array.from(values);
  const view = new ColumnView({ kind: 'measure', columnId: 1, type: 'double' });
  view.ints = new Int32Array(doubles.buffer);
  view.isAbsent = false;
  const distinct = new DistinctValues(view, 'double');
  distinct.reserve(1);
  const runs = new Runs();
  runs.push(0, 0, values.length);
  distinct.add(runs);
  return distinct;
}

function countIn(distinct: DistinctValues): number {
  const column = new FilledColumn('bigint', 1);
  distinct.column.write(column, 0, 1);
  return column.cells32[0]!;
}

test('different values are counted alike however they are divided, and nearly right', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(100, 4096, 30_000), fc.integer(), (count, seed) => {
      const once = Array.from({ length: count }, (_, at) => (at + (seed % 1e6)) / 8);
      const values = [...once, ...once.slice(0, 50)];
      const half = values.length >> 1;
      const merged = distinctOf(values.slice(half));
      merged.merge(distinctOf(values.slice(0, half)).shared(1), Int32Array.of(0));
      const found = countIn(distinctOf(values));
      expect(countIn(merged)).toBe(found);
      // Five times the standard error.
      expect(Math.abs(found / count - 1)).toBeLessThanOrEqual(count <= 4096 ? 0 : 0.11);
    }),
    { numRuns: scaled(40) },
  );
});
