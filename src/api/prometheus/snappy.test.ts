import * as fc from 'fast-check';
import { snappyCompress } from 'hyparquet-writer/src/snappy.js';
import { describe, expect, test } from 'vitest';
import { compressed, varint } from '../../../test/support/clients/messages.ts';
import { ServiceError } from '../../base/errors.ts';
import { decompressSnappy } from './snappy.ts';

const MAX = 100_000;
const decompress = (...bytes: number[]): string =>
  decompressSnappy(Uint8Array.from(bytes), MAX).toString('latin1');
const chars = (text: string): number[] => [...Buffer.from(text)];

describe('a Snappy block', () => {
  test('can have literals with every length encoding', () => {
    for (const size of [1, 60, 61, 256, 257, 65_536, 65_537]) {
      const body = Buffer.alloc(size, 'x');
      const length = size - 1;
      const bytes = size <= 60 ? 0 : Math.ceil(Math.log2(length + 1) / 8) || 1;
      const tag = bytes === 0 ? [length * 4] : [(59 + bytes) * 4];
      const lengthBytes = Array.from({ length: bytes }, (_, i) => (length >>> (8 * i)) & 0xff);
      const block = Buffer.from([...varint(size), ...tag, ...lengthBytes, ...body]);
      expect(decompressSnappy(block, MAX).equals(body)).toBe(true);
    }
  });

  test('can have copies with 1-, 2- and 4-byte offsets, which may overlap their output', () => {
    expect(decompress(10, 1 * 4, ...chars('ab'), 1 | (4 << 2), 2)).toBe('ababababab');
    expect(decompress(6, 2 * 4, ...chars('abc'), 2 | (2 << 2), 3, 0)).toBe('abcabc');
    expect(decompress(6, 2 * 4, ...chars('abc'), 3 | (2 << 2), 3, 0, 0, 0)).toBe('abcabc');
    // The offset is 257: 1 stands in the upper bits of the tag, and 1 in the next byte.
    const literal = [60 * 4, 255, ...Buffer.alloc(256, 'y'), 0, ...chars('z')];
    const copied = decompress(...varint(261), ...literal, 1 | (1 << 5), 1);
    expect(copied).toBe(`${'y'.repeat(256)}zyyyy`);
  });

  test.each([
    ['empty input', []],
    ['an unterminated length', [0x80, 0x80, 0x80, 0x80, 0x80, 0x01]],
    ['a truncated literal', [5, 4 * 4, 1, 2]],
    ['a literal length with the sign bit set', [1, 63 * 4, 0xfa, 0xff, 0xff, 0xff, 0]],
    ['a literal beyond the length', [1, 1 * 4, 1, 2]],
    ['less output than the length', [5, 0, 1]],
    ['a copy from before the start of the output', [9, 0, 1, 1 | (4 << 2), 2]],
    ['a copy with offset 0', [9, 0, 1, 1 | (4 << 2), 0]],
    ['a copy beyond the length', [2, 0, 1, 1 | (4 << 2), 1]],
    ['a truncated copy', [9, 0, 1, 2 | (4 << 2), 1]],
  ])('is rejected for %s', (_, bytes) => {
    expect(() => decompress(...bytes)).toThrow(/not in the block format/);
  });

  test('is rejected before allocation if its output would be too large', () => {
    expect(() => decompress(...varint(MAX + 1))).toThrow(/larger than 100000 bytes/);
  });

  test('of arbitrary bytes is decompressed or rejected', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        try {
          decompressSnappy(bytes, 1000);
        } catch (error) {
          expect(error).toBeInstanceOf(ServiceError);
        }
      }),
      { numRuns: 3000 },
    );
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 500 }), (bytes) => {
        expect([...decompressSnappy(compressed(bytes), MAX)]).toEqual([...bytes]);
        const repeated = Buffer.concat([bytes, bytes, bytes]);
        expect(decompressSnappy(snappyCompress(repeated), MAX)).toEqual(repeated);
      }),
    );
  });
});
