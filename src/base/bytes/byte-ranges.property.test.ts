import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { isSameBytes } from './byte-ranges.ts';

/**
 * Zeros of both signs and NaN, for which equality of doubles differs from equality of their bits.
 */
const odd = fc.constantFrom(
  [0, 0, 0, 0, 0, 0, 0, 0],
  [0, 0, 0, 0, 0, 0, 0, 0x80],
  [1, 0, 0, 0, 0, 0, 0xf8, 0x7f],
  [2, 0, 0, 0, 0, 0, 0xf8, 0x7f],
);
const bytes = fc
  .array(fc.oneof(odd, fc.array(fc.nat(255), { maxLength: 9 })), { maxLength: 6 })
  .map((parts) => Uint8Array.from(parts.flat()));

const viewOf = (content: Uint8Array, offset: number): DataView => {
  const padded = new Uint8Array(offset + content.length);
  padded.set(content, offset);
  return new DataView(padded.buffer);
};

describe('isSameBytes()', () => {
  test('is true exactly for equal bytes, at any offset', async () => {
    const change = fc.record({ at: fc.nat(), by: fc.integer({ min: 1, max: 255 }) });
    await fc.assert(
      fc.property(bytes, fc.nat(9), fc.nat(9), change, (content, aAt, bAt, { at, by }) => {
        const a = viewOf(content, aAt);
        expect(isSameBytes(a, aAt, viewOf(content, bAt), bAt, content.length)).toBe(true);
        if (content.length === 0) return;
        const other = content.slice();
        other[at % other.length]! ^= by;
        expect(isSameBytes(a, aAt, viewOf(other, bAt), bAt, content.length)).toBe(false);
      }),
      { numRuns: scaled(3000) },
    );
  });

  test('distinguishes positive from negative zero', () => {
    const zeros = viewOf(new Uint8Array(24), 0);
    const negative = viewOf(
      Uint8Array.from({ length: 24 }, (_, i) => (i === 7 ? 0x80 : 0)),
      0,
    );
    expect(isSameBytes(zeros, 0, negative, 0, 24)).toBe(false);
    expect(isSameBytes(negative, 0, negative, 0, 24)).toBe(true);
  });
});
