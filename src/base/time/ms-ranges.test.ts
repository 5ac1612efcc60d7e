import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { covers, unionOf, without } from '../numbers/intervals.ts';
import { type MsRange, msRangeOf, wholeBins } from './ms-ranges.ts';

const time = fc.integer({ min: -20, max: 20 });
const range = fc.tuple(time, time);
const ranges = fc.array(range, { maxLength: 8 });
const TIMES = Array.from({ length: 41 }, (_, at) => at - 20);

const timesIn = (set: readonly MsRange[]) =>
  TIMES.filter((each) => set.some(([from, until]) => from <= each && each < until));

test('union, difference and inclusion agree with sets of times', async () => {
  await fc.assert(
    fc.property(ranges, ranges, range, (first, second, removed) => {
      const [a, b] = [unionOf(first), unionOf(second)];
      expect(timesIn(a)).toEqual(timesIn(first));
      expect(a.every(([from], at) => at === 0 || a[at - 1]![1] < from)).toBe(true);
      expect(covers(a, b)).toBe(timesIn(b).every((each) => timesIn(a).includes(each)));
      const left = timesIn(a).filter((each) => !timesIn([removed]).includes(each));
      expect(timesIn(without(a, removed))).toEqual(left);
    }),
  );
});

test('a limit fills the smallest gaps, and never loses a time', async () => {
  expect(
    unionOf(
      [
        [0, 1],
        [9, 10],
        [3, 4],
      ],
      2,
    ),
  ).toEqual([
    [0, 4],
    [9, 10],
  ]);
  await fc.assert(
    fc.property(ranges, fc.integer({ min: 1, max: 3 }), (all, countMax) => {
      const limited = unionOf(all, countMax);
      expect(limited.length).toBeLessThanOrEqual(countMax);
      expect(covers(limited, unionOf(all))).toBe(true);
    }),
  );
});

test('times before 1970 are rounded down like all others', () => {
  expect(msRangeOf(-1n, 1_000_000n)).toEqual([-1, 2]);
  expect(wholeBins([-1, 2], 1000)).toEqual([-1000, 1000]);
});
