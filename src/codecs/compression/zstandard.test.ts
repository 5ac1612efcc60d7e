/** The decoder reads what the reference encoder writes, and refuses malformed blocks at once. */
import * as zlib from 'node:zlib';
import { expect, test } from 'vitest';
import { damagedCopies } from '../../../test/support/inputs/damaged-files.ts';
import { seededRandom } from '../../../test/support/seeded-random.ts';
import { testSeed } from '../../../test/support/test-seed.ts';
import { ZstandardDecoder } from './zstandard.ts';

function decoded(bytes: Uint8Array): Buffer {
  const decoder = new ZstandardDecoder();
  const blocks = [...decoder.add(bytes)];
  decoder.end();
  return Buffer.concat(blocks);
}

/** Returns a frame without a checksum, whose last block is compressed and has this content. */
function frameOf(hex: string, { windowLog = 17 } = {}): Buffer {
  const content = Buffer.from(hex.replaceAll(' ', ''), 'hex');
  const header = Buffer.alloc(3);
  header.writeUIntLE((content.length << 3) | 0b101, 0, 3);
  const start = Buffer.from(`28b52ffd00${((windowLog - 10) << 3).toString(16)}`, 'hex');
  return Buffer.concat([start, header, content]);
}

test('a block with one literal and one match is read', () => {
  expect(decoded(frameOf('0861 01 54 010002 01')).toString()).toBe('aaaaaa');
});

test.each([
  ['Huffman weights that take no bits', '828001 04 f003 ffff 01 00'],
  ['the same after a symbol that does not occur', '82c001 05 10f801 ffff 01 00'],
  ['matches that are longer than a block', '0861 ffffff 54 000034 01'],
  ['one such match', '0861 01 54 010034 ffff01'],
  ['more literals than it has', '0861 01 54 020002 01'],
  ['sequences beyond its bits', '0861 01 54 010020 01'],
  ['bits beyond its sequences', '0861 01 54 010002 02'],
  ['a table of an earlier block that it does not have', '0861 01 fc 01'],
])('a block with %s is damaged', (_, hex) => {
  expect(() => decoded(frameOf(hex))).toThrow('the Zstandard data is damaged');
});

test('a match that is too distant for the library is refused, and not misread', () => {
  // The 26 bits of the offset follow the 7 of the match length, so the highest is in a fifth byte.
  const frame = frameOf('00 01 54 001a2b 0000000003', { windowLog: 27 });
  expect(() => decoded(frame)).toThrow(/more than 64 MB apart/);
});

/** Returns lines that repeat to different degrees, so that every kind of table is used. */
function sampleOf(lines: number): Buffer {
  const random = seededRandom(testSeed * 1000 + lines);
  const line = (at: number) =>
    at % 500 === 499
      ? 'x'.repeat(random.integer(70_000))
      : `${1_790_000_000 + at},host-${random.integer(1 + (at >> 4))},${random.integer(1000)}`;
  return Buffer.from(Array.from({ length: lines }, (_, at) => line(at)).join('\n'));
}

const compressed = (bytes: Buffer, level: number) =>
  zlib.zstdCompressSync(bytes, { params: { [zlib.constants.ZSTD_c_compressionLevel]: level } });

test.each([-5, 1, 3, 9, 17])('the frames of level %i are read', (level) => {
  for (const sample of [0, 1, 5, 100, 8000].map(sampleOf))
    expect(decoded(compressed(sample, level)).equals(sample)).toBe(true);
});

test('a damaged frame that this and the reference decoder both accept has the same content', () => {
  const attempt = (decode: () => Buffer) => {
    try {
      return decode().toString('hex');
    } catch {
      return undefined;
    }
  };
  let compared = 0;
  for (const bytes of damagedCopies(compressed(sampleOf(100), 3))) {
    const own = attempt(() => decoded(bytes));
    const reference = attempt(() => zlib.zstdDecompressSync(bytes));
    if (!own || !reference) continue;
    expect(own, bytes.toString('hex')).toBe(reference);
    compared++;
  }
  expect(compared).toBeGreaterThan(0);
});
