import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { fromBigInt } from '../../base/numbers/int64.ts';
import { NANOS_PER_DAY } from '../../base/time/calendar.ts';
import { formatTimestamp } from '../functions/format-time.ts';
import { PageBuffer, putTimestamp } from './page-buffer.ts';

test('consecutive timestamps near the same midnight are written as CAST writes them', async () => {
  const offset = fc.oneof(
    fc.constantFrom(-1n, 0n, 1n, 999_999_999n, NANOS_PER_DAY - 1n, NANOS_PER_DAY),
    fc.bigInt({ min: -NANOS_PER_DAY, max: NANOS_PER_DAY }),
  );
  const out = new PageBuffer({ bytesMax: 100, bytesExpected: 100 });
  await fc.assert(
    fc.property(fc.bigInt({ min: -106_750n, max: 106_750n }), fc.array(offset), (day, offsets) => {
      for (const time of offsets.map((nanos) => day * NANOS_PER_DAY + nanos)) {
        const { lo, hi } = fromBigInt(time);
        out.at = 0;
        putTimestamp(out, lo, hi);
        expect(out.bytes.toString('latin1', 0, out.at)).toBe(formatTimestamp(time));
      }
    }),
  );
});
