/** Compares the loops in WebAssembly with the definitions of the encodings, at every bit width. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { scaled } from '../../../test/harness/scale.ts';
import { uniteBytes, unpackDeltas, unpackNumbered, unpackRuns } from './packed-integers.ts';

function packed(values: readonly bigint[], width: number): number[] {
  const all = values.reduceRight((bits, value) => (bits << BigInt(width)) | value, 0n);
  const length = Math.ceil((values.length * width) / 8);
  return Array.from({ length }, (_, at) => Number((all >> BigInt(8 * at)) & 0xffn));
}

function valuesOf(width: number, maxLength: number) {
  const max = 2n ** BigInt(width) - 1n;
  const value = fc.oneof(fc.bigInt({ min: 0n, max }), fc.constant(max));
  return fc.array(value, { minLength: 1, maxLength, size: 'max' });
}

test('deltas of any width are added modulo 2^64', async () => {
  for (let width = 0; width <= 64; width++) {
    const property = fc.property(valuesOf(width, 32), (deltas) => {
      // A block has 32 values in one miniblock. The first value is 5, and the minimum delta is -2.
      const page = [32, 1, deltas.length + 1, 10, 3, width, ...packed(deltas, width)];
      const expected = new BigInt64Array(deltas.length + 1).fill(5n);
      for (const [at, delta] of deltas.entries()) expected[at + 1] = expected[at]! - 2n + delta;
      const into = new Int32Array(2 * expected.length);
      unpackDeltas(Uint8Array.from(page), 0, into);
      expect(new BigInt64Array(into.buffer)).toEqual(expected);
    });
    await fc.assert(property, { numRuns: scaled(10) });
  }
});

test('indexes of any width select their entries, from any row on', async () => {
  const dictionary = Int32Array.from({ length: 2 ** 18 }, (_, at) => at);
  for (let bits = 0; bits <= 17; bits++) {
    const property = fc.property(valuesOf(bits, 40), fc.nat(3), (values, first) => {
      // The first value is repeated three times, and then all are packed.
      const page = Uint8Array.from([6, ...packed([values[0]!], bits), 11, ...packed(values, bits)]);
      const indexes = [values[0], values[0], values[0], ...values].map(Number);
      const codes = new Int32Array(indexes.length);
      unpackRuns(page, { from: 0, bits }, codes);
      expect([...codes]).toEqual(indexes);
      const into = new Int32Array(2 * indexes.length);
      unpackNumbered(page, { from: 0, bits }, { dictionary, into }, first);
      const entries = indexes.slice(first).flatMap((index) => [2 * index, 2 * index + 1]);
      expect([...into.subarray(2 * first)]).toEqual(entries);
    });
    await fc.assert(property, { numRuns: scaled(10) });
  }
});

test.each([4, 8] as const)(
  'a range of %i planes is united, and nothing else is written',
  async (width) => {
    await fc.assert(
      fc.property(fc.nat(10), fc.nat(30), fc.nat(10), (from, length, after) => {
        const count = from + length + after;
        const planes = Uint8Array.from({ length: count * width }, (_, at) => 1 + (at % 251));
        const expected = planes.map((_, at) => {
          const row = Math.floor(at / width);
          return row >= from && row < from + length ? planes[(at % width) * count + row]! : 0;
        });
        const into = new Int32Array(planes.length / 4);
        uniteBytes(planes, width, into, { from, until: from + length });
        expect(new Uint8Array(into.buffer)).toEqual(expected);
      }),
    );
  },
);

test('a page cannot reach the bytes or the dictionary entries of an earlier one', () => {
  const runs = { from: 0, bits: 8 };
  const cells = { dictionary: new Int32Array(2), into: new Int32Array(4) };
  expect(() => unpackRuns(Uint8Array.of(3, 0), runs, cells.into)).toThrow('do not end');
  expect(() => unpackDeltas(Uint8Array.of(32, 1, 2, 0, 0, 8), 0, cells.into)).toThrow('do not end');
  expect(() => uniteBytes(new Uint8Array(15), 8, cells.into)).toThrow('planes');
  expect(() => unpackNumbered(Uint8Array.of(3, 0, 1), runs, cells)).toThrow('dictionary');
  expect(() => unpackNumbered(Uint8Array.of(4, 1), runs, cells)).toThrow('dictionary');
});
