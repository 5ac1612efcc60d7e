import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import { floorTo } from '../../../base/numbers/arithmetic.ts';
import { VectorRows } from './open-tile.ts';
import { vectorLoops } from './vector-loops.ts';

const loops = vectorLoops();
const time = fc.oneof(fc.bigInt({ min: -(2n ** 62n), max: 2n ** 62n }), fc.bigInt(-9n, 9n));
const times = fc.array(time, { minLength: 1, maxLength: 100, size: 'max' });

function vectorOf(values: readonly bigint[], from = 0) {
  const rows = new VectorRows(undefined as never);
  rows.moveTo(0, from, values.length);
  const cells = { ints: new Int32Array(BigInt64Array.of(0n, ...values).buffer), base: 1 };
  return { rows, cells };
}

test('times in any order are rounded down to their bins, also before 1970', async () => {
  await fc.assert(
    fc.property(times, fc.oneof(fc.bigInt(1n, 2n ** 52n), fc.bigInt(1n, 4n)), (values, size) => {
      const { rows, cells } = vectorOf(values);
      loops.floorTo(rows, cells, size);
      const floors = new BigInt64Array(loops.floors.slice(0, 2 * values.length).buffer);
      expect([...floors]).toEqual(values.map((value) => floorTo(value, size)));
    }),
  );
});

test('a range keeps the rows inside or outside of it, and includes both ends', async () => {
  await fc.assert(
    fc.property(times, time, time, fc.boolean(), (values, a, b, isInside) => {
      const [first, last] = a < b ? [a, b] : [b, a];
      const { rows, cells } = vectorOf(values);
      loops.selectBetween(rows, cells, { first, last, isInside }, new Int32Array(CHUNK_ROWS_MAX));
      const passes = (row: number) => (first <= values[row]! && values[row]! <= last) === isInside;
      expect([...rows.order.subarray(rows.from, rows.until)]).toEqual(
        [...values.keys()].filter(passes),
      );
    }),
  );
});

test('runs end exactly where one of the columns changes', async () => {
  const length = fc.oneof(fc.integer({ min: 8, max: 70 }), fc.constant(CHUNK_ROWS_MAX));
  const step = fc.integer({ min: 1, max: 100 });
  await fc.assert(
    fc.property(length, fc.nat(7), fc.tuple(step, step, step), (until, from, steps) => {
      const [wide, codes, bytes] = steps.map((each) =>
        Array.from({ length: until }, (_, row) => Math.floor(row / each)),
      );
      const { rows, cells } = vectorOf(
        wide!.map((value) => BigInt(value) << 32n),
        from,
      );
      loops.beginRuns(rows);
      loops.splitByNumbers(rows, cells);
      loops.splitByCodes(rows, { ints: Int32Array.from(codes!), base: 0 });
      loops.splitByBytes(rows, Uint8Array.from(bytes!), 0, rows.order);
      const cuts = [...wide!.keys()].filter(
        (row) => row > from && steps.some((n) => row % n === 0),
      );
      expect(loops.listRuns(rows, cuts.length)).toBe(0);
      expect(loops.listRuns(rows, cuts.length + 1)).toBe(cuts.length + 1);
      expect([...loops.runStarts.subarray(0, cuts.length + 2)]).toEqual([from, ...cuts, until]);
    }),
  );
});
