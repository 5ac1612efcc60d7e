import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { ABSENT } from '../samples.ts';
import { mean, sum } from './statistics.ts';
import { Sums } from './window-loops.ts';

/** Compensated sums of these are exact in any order, whereas plain ones are not. */
const VALUE = fc.oneof(
  { weight: 9, arbitrary: fc.integer({ min: -1000, max: 1000 }) },
  { weight: 1, arbitrary: fc.constantFrom(2 ** 70, -(2 ** 70), Infinity, -Infinity, Number.NaN) },
);
const MOVES = fc.array(fc.tuple(fc.nat(3), fc.nat(4)), { minLength: 20 });

test.each([
  ['sum', sum],
  ['mean', mean],
] as const)('the %s of overlapping windows is that of each by itself', async (kind, single) => {
  const loop = new Sums(kind);
  const property = fc.property(
    fc.array(VALUE, { minLength: 50 }),
    MOVES,
    fc.nat(5),
    (all, moves, firstStep) => {
      const values = Float64Array.from(all);
      const endStep = moves.length;
      const [froms, untils] = [new Int32Array(endStep), new Int32Array(endStep)];
      const expected = Float64Array.from(moves, ([left, added], step) => {
        const until = Math.min(values.length, (untils[step - 1] ?? 0) + added);
        const from = Math.min(until, (froms[step - 1] ?? 0) + left);
        [froms[step], untils[step]] = [from, until];
        return from === until ? ABSENT : single({ values, from, until });
      });
      const results = new Float64Array(endStep);
      const times = { times: values, ends: { startMs: 0, stepMs: 1 }, rangeMs: 1 };
      loop.fill({ ...times, values, froms, untils, firstStep, endStep }, results);
      expect(results).toEqual(expected.fill(0, 0, firstStep));
    },
  );
  await fc.assert(property);
});
