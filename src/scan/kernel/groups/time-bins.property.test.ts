import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { floorTo } from '../../../base/numbers/arithmetic.ts';
import { toBigInt } from '../../../base/numbers/int64.ts';
import type { ChunkTimes } from '../../../memory/api.ts';
import { BIN_NANOS_MAX, BIN_NANOS_MIN } from '../../../operators/api.ts';
import { IN_PLACE, type SliceRows } from '../rows/open-tile.ts';
import { TimeBins } from './time-bins.ts';

const TIME_MAX = 2n ** 63n - 1n;

function sliceOf(times: readonly bigint[]): SliceRows {
  const ints = new Int32Array(BigInt64Array.from(times).buffer);
  const reader = { timesOf: (_: number, into: ChunkTimes) => into.bind(ints, 0, 0) };
  const rows = { tile: { reader }, slice: 0, order: IN_PLACE, from: 0, until: times.length };
  return rows as unknown as SliceRows;
}

test('each row is in the bin that exact division gives', async () => {
  const size = fc.bigInt({ min: BIN_NANOS_MIN, max: BIN_NANOS_MAX });
  const step = fc.tuple(fc.constantFrom(0n, 0n, 1n, 1n, 2n, 1000n), fc.constantFrom(-1n, 0n, 1n));
  const slice = fc.tuple(fc.bigInt({ min: -TIME_MAX, max: TIME_MAX }), fc.array(step));
  await fc.assert(
    fc.property(size, fc.array(slice), (nanos, slices) => {
      const key = new Int32Array(3);
      const bins = new TimeBins(nanos, key);
      for (const [first, steps] of slices) {
        let edge = floorTo(first, nanos);
        const nearEdges = steps.map(([skipped, offset]) => {
          edge += skipped * nanos;
          return edge + offset;
        });
        const times = [first, ...nearEdges]
          .filter((time) => time >= first && time <= TIME_MAX)
          .sort((a, b) => Number(a - b));
        const starts: bigint[] = [];
        bins.cut(sliceOf(times), (from, until) => {
          for (let row = from; row < until; row++) starts.push(toBigInt(key[1]!, key[2]!));
        });
        expect(starts).toEqual(times.map((time) => BigInt.asIntN(64, floorTo(time, nanos))));
      }
    }),
  );
});
