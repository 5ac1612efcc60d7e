import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { floorDiv } from '../../base/numbers/arithmetic.ts';
import { copyTimes } from './milliseconds.ts';

const nearBorder = fc
  .tuple(fc.bigInt(-9_000_000_000_000n, 9_000_000_000_000n), fc.bigInt(-1n, 1n))
  .map(([ms, offset]) => ms * 1_000_000n + offset);
const nanos = fc.oneof(nearBorder, fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n));

test('times are rounded down exactly, in short and in long ranges', async () => {
  const lengths = fc.constantFrom(0, 1, 31, 32, 33, 8191, 8193, 8300);
  await fc.assert(
    fc.property(fc.array(nanos, { minLength: 1 }), lengths, (some, rows) => {
      const all = BigInt64Array.from({ length: rows + 3 }, (_, at) => some[at % some.length]!);
      const times = new Float64Array(rows + 2).fill(0.5);
      copyTimes(new Int32Array(all.buffer), 3, rows + 3, { times, count: 1 });
      const expected = [...all.subarray(3)].map((each) => Number(floorDiv(each, 1_000_000n)));
      expect(times.join()).toBe([0.5, ...expected, 0.5].join());
    }),
    { numRuns: 50 },
  );
});
