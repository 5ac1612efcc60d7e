import { expect, test } from 'vitest';
import { needs } from '../../../test/harness/needs.ts';
import { zstdDecoder, zstdEncoder } from './zstd.ts';

test('a damaged page is rejected, and does not affect the next one', needs('zstd'), async () => {
  const decompress = await zstdDecoder();
  const page = Buffer.from(Array.from({ length: 3000 }, (_, at) => (at * at) >> 5));
  const packed = zstdEncoder()!(page, 3, [1000, 1000, 2000]);
  const damaged: [Uint8Array, number][] = [
    [packed.subarray(0, -5), page.length],
    [packed.subarray(1), page.length],
    [packed, page.length - 1],
    [packed, page.length + 1],
    [packed, 2 ** 31],
  ];
  for (const [bytes, length] of damaged) {
    expect(() => decompress(bytes, length)).toThrow(/cannot be decompressed/);
    expect(decompress(packed, page.length)).toEqual(page);
  }
});
