/**
 * Builds and probes the split-block Bloom filter of a Parquet column chunk. The upper half of a
 * value's hash selects a block of eight 32-bit words, and the lower half sets one bit in each word.
 * The number of blocks is a power of two, which some readers require.
 *
 * The number of distinct values need not be known. A filter starts large enough for all values to
 * differ, and is then halved for as long as it stays selective, by merging neighbouring blocks.
 */
import { ByteWriter } from 'hyparquet-writer';
import { xxHash64 } from '../../base/bytes/xxhash64.ts';

const SALTS = Int32Array.of(
  0x47b6137b,
  0x44974d91,
  0x8824ad5b,
  0xa2b7289d,
  0x705495c7,
  0x2df1424b,
  0x9efc4947,
  0x5c6bfb31,
);
const BLOCK_WORDS = 8;
const WORD_BITS = 32;
/** This gives at most 0.5 % false positives, and 0.1 % for a full row group of unique values. */
const BITS_PER_VALUE_MIN = 12;
/** The share of bits that are set at that density. */
const FILL_MAX = 1 - Math.exp(-BLOCK_WORDS / BITS_PER_VALUE_MIN);

/** The Thrift tag of the header's first field, `numBytes`. */
const SIZE_TAG = 0x15;
/** The header's other fields and its end: algorithm BLOCK, hash XXHASH, and no compression. */
const HEADER_END = Buffer.from('1c1c00001c1c00001c1c000000', 'hex');

export class BloomFilter {
  readonly #words: Int32Array;
  readonly #blockBits: number;
  readonly #hash = new Int32Array(2);

  constructor(valuesMax: number) {
    const blocks = (valuesMax * BITS_PER_VALUE_MIN) / (BLOCK_WORDS * WORD_BITS);
    this.#blockBits = Math.max(1, Math.ceil(Math.log2(blocks)));
    this.#words = new Int32Array(BLOCK_WORDS << this.#blockBits);
  }

  /** Adds a value, given as UTF-8 or as a little-endian integer. */
  add(bytes: DataView, from: number, until: number): void {
    const words = this.#words;
    const hash = this.#hash;
    xxHash64(bytes, from, until, hash);
    const block = (hash[1]! >>> (WORD_BITS - this.#blockBits)) * BLOCK_WORDS;
    for (let at = 0; at < BLOCK_WORDS; at++) {
      words[block + at]! |= 1 << (Math.imul(hash[0]!, SALTS[at]!) >>> 27);
    }
  }

  /** Returns the header and the bits, as they are stored in a file. */
  encode(): Uint8Array {
    let words = this.#words;
    while (words.length > BLOCK_WORDS) {
      const half = halved(words);
      if (fillOf(half) > FILL_MAX) break;
      words = half;
    }
    const header = new ByteWriter();
    header.appendUint8(SIZE_TAG);
    header.appendZigZag(words.byteLength);
    const parts = [new Uint8Array(header.getBuffer()), HEADER_END, new Uint8Array(words.buffer)];
    return Buffer.concat(parts);
  }
}

/**
 * Returns false if a stored filter proves that a value is absent. `length` includes the header,
 * which is shorter than a block. `read` is called once, for the block of the value.
 */
export function mayContain(
  { offset, length }: { readonly offset: number; readonly length: number },
  value: Uint8Array,
  read: (into: Uint8Array, position: number) => void,
): boolean {
  const hash = new Int32Array(2);
  xxHash64(new DataView(value.buffer, value.byteOffset, value.length), 0, value.length, hash);
  const words = new Int32Array(BLOCK_WORDS);
  const blocks = Math.floor(length / words.byteLength);
  const block = Math.floor(((hash[1]! >>> 0) * blocks) / 2 ** WORD_BITS);
  read(new Uint8Array(words.buffer), offset + length - (blocks - block) * words.byteLength);
  return words.every((word, at) => (word >>> (Math.imul(hash[0]!, SALTS[at]!) >>> 27)) & 1);
}

function halved(words: Int32Array): Int32Array {
  const half = new Int32Array(words.length / 2);
  for (let at = 0; at < half.length; at++) {
    const source = 2 * at - (at % BLOCK_WORDS);
    half[at] = words[source]! | words[source + BLOCK_WORDS]!;
  }
  return half;
}

/** Returns the share of bits that are set. */
function fillOf(words: Int32Array): number {
  let bits = 0;
  for (const word of words) {
    for (let rest = word; rest !== 0; rest &= rest - 1) bits++;
  }
  return bits / (words.length * WORD_BITS);
}
