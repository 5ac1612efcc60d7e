/**
 * Decodes Parquet's integer encodings:
 *
 *     runs     RLE/bit-packed hybrid: 2n, value            the value n times
 *                                     2n + 1, 8n values    each with the same bit width
 *     deltas   DELTA_BINARY_PACKED: the first value, then blocks of bit-packed differences
 *     planes   BYTE_STREAM_SPLIT: the first bytes of all values, then the second bytes, and so on
 *
 * Numbers are little-endian. Corruption is detected by the file's checksum, so on invalid input the
 * loops only need to terminate. Pure.
 */
import { assert } from '../../base/assert.ts';

/**
 * Up to this bit width, a value spans at most three bytes. Row groups have fewer than 2^17 distinct
 * values.
 */
const RUN_BITS_MAX = 17;
/**
 * Padding required after packed integers, because whole words are read. An out-of-bounds read slows
 * down the whole loop.
 */
export const BYTES_BEHIND = 4;

/** Whether the data at byte `from` starts with one run of at least `count` times `value`. */
export function isOneRun(
  bytes: Uint8Array,
  run: { readonly from: number; readonly value: number; readonly count: number },
): boolean {
  const reader = new VarintReader(bytes, run.from);
  const header = reader.next();
  return (header & 1) === 0 && header >>> 1 >= run.count && bytes[reader.at] === run.value;
}

interface PackedRuns {
  readonly from: number;
  readonly bits: number;
}

/** Fills `into` with the values of runs. */
export function unpackRuns(bytes: Uint8Array, packed: PackedRuns, into: Int32Array): void {
  const { bits } = packed;
  const mask = (1 << bits) - 1;
  const runs = new Runs(bytes, packed, into.length);
  while (runs.next()) {
    const { row, until, from, value } = runs;
    if (value !== PACKED) {
      into.fill(value, row, until);
      continue;
    }
    for (let i = row, bit = 0; i < until; i++, bit += bits) {
      const at = from + (bit >>> 3);
      const word = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16);
      into[i] = (word >>> (bit & 7)) & mask;
    }
  }
}

/**
 * Fills `into` with values of a dictionary whose numbers are in the runs. All cells of 8 bytes are
 * copied as integers, which takes half as long as copying their halves. Runs that end before the
 * row `first` are skipped.
 */
export function unpackNumbered(
  bytes: Uint8Array,
  packed: PackedRuns,
  { dictionary, into }: { readonly dictionary: BigInt64Array; readonly into: BigInt64Array },
  first = 0,
): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const runs = new Runs(bytes, packed, into.length);
  while (runs.next()) {
    const { row, until, from, value } = runs;
    if (until <= first) continue;
    if (value === PACKED) {
      unpackEights(view, { from, bits: packed.bits }, dictionary, into.subarray(row, until));
    } else into.fill(dictionary[value] ?? 0n, row, until);
  }
}

/**
 * Unpacks eight values at a time. Eight values fill whole bytes, so their offsets are the same in
 * every group. This takes a third of the time of computing each value's offset.
 */
function unpackEights(
  view: DataView,
  { from, bits }: PackedRuns,
  dictionary: BigInt64Array,
  into: BigInt64Array,
): void {
  const mask = (1 << bits) - 1;
  const [byte1, shift1] = [bits >>> 3, bits & 7];
  const [byte2, shift2] = [(bits * 2) >>> 3, (bits * 2) & 7];
  const [byte3, shift3] = [(bits * 3) >>> 3, (bits * 3) & 7];
  const [byte4, shift4] = [(bits * 4) >>> 3, (bits * 4) & 7];
  const [byte5, shift5] = [(bits * 5) >>> 3, (bits * 5) & 7];
  const [byte6, shift6] = [(bits * 6) >>> 3, (bits * 6) & 7];
  const [byte7, shift7] = [(bits * 7) >>> 3, (bits * 7) & 7];
  let row = 0;
  let at = from;
  for (; row + 8 <= into.length; row += 8, at += bits) {
    into[row] = dictionary[view.getInt32(at, true) & mask]!;
    into[row + 1] = dictionary[(view.getInt32(at + byte1, true) >>> shift1) & mask]!;
    into[row + 2] = dictionary[(view.getInt32(at + byte2, true) >>> shift2) & mask]!;
    into[row + 3] = dictionary[(view.getInt32(at + byte3, true) >>> shift3) & mask]!;
    into[row + 4] = dictionary[(view.getInt32(at + byte4, true) >>> shift4) & mask]!;
    into[row + 5] = dictionary[(view.getInt32(at + byte5, true) >>> shift5) & mask]!;
    into[row + 6] = dictionary[(view.getInt32(at + byte6, true) >>> shift6) & mask]!;
    into[row + 7] = dictionary[(view.getInt32(at + byte7, true) >>> shift7) & mask]!;
  }
  for (let bit = 0; row < into.length; row++, bit += bits) {
    into[row] = dictionary[(view.getInt32(at + (bit >>> 3), true) >>> (bit & 7)) & mask]!;
  }
}

/** Marks a bit-packed run, which has no single value. */
const PACKED = -1;

/** Walks through runs until `rows` values are read. */
class Runs {
  /** The rows of the current run. */
  row = 0;
  until = 0;
  /** Where the values of the run begin if they are packed. */
  from = 0;
  /** The one value of the run, or PACKED. */
  value = 0;
  readonly #rows: number;
  readonly #bits: number;
  readonly #reader: VarintReader;

  constructor(bytes: Uint8Array, { from, bits }: PackedRuns, rows: number) {
    assert(bits <= RUN_BITS_MAX, `runs of ${bits} bits`);
    this.#rows = rows;
    this.#bits = bits;
    this.#reader = new VarintReader(bytes, from);
  }

  next(): boolean {
    if (this.until === this.#rows) return false;
    const reader = this.#reader;
    const header = reader.next();
    const count = header >>> 1;
    this.row = this.until;
    if ((header & 1) === 0) {
      this.value = reader.littleEndian((this.#bits + 7) >> 3);
      this.until = Math.min(this.#rows, this.row + count);
    } else {
      this.value = PACKED;
      this.until = Math.min(this.#rows, this.row + count * 8);
      this.from = reader.at;
      reader.at += count * this.#bits;
    }
    return true;
  }
}

/**
 * Fills `into`, the halves of integers of 64 bits, with deltas that begin at byte `from`. Returns
 * where they end.
 */
export function unpackDeltas(bytes: Uint8Array, from: number, into: Int32Array): number {
  const reader = new VarintReader(bytes, from);
  const blockValues = reader.next();
  const miniblocks = reader.next();
  const count = Math.min(reader.next(), into.length / 2);
  const [firstLow, firstHigh] = reader.signed();
  const miniblockValues = blockValues / miniblocks;
  assert(miniblocks > 0 && miniblockValues >= 1, 'deltas come in blocks');
  into[0] = firstLow;
  into[1] = firstHigh;
  for (let row = 1; row < count; ) {
    const [minLow, minHigh] = reader.signed();
    const widthsAt = reader.at;
    reader.at += miniblocks;
    for (let miniblock = 0; miniblock < miniblocks && row < count; miniblock++) {
      const width = bytes[widthsAt + miniblock]!;
      const until = Math.min(count, row + miniblockValues);
      let low = into[row * 2 - 2]!;
      let high = into[row * 2 - 1]!;
      for (let bit = reader.at * 8; row < until; row++, bit += width) {
        high = (high + minHigh + carryOf(low, minLow)) | 0;
        low = (low + minLow) | 0;
        if (width > 0) {
          const bits = bitsAt(bytes, bit, Math.min(width, 32));
          const rest = width > 32 ? bitsAt(bytes, bit + 32, width - 32) : 0;
          high = (high + rest + carryOf(low, bits)) | 0;
          low = (low + bits) | 0;
        }
        into[row * 2] = low;
        into[row * 2 + 1] = high;
      }
      reader.at += (miniblockValues * width) / 8;
    }
  }
  return reader.at;
}

/** Returns 1 if the sum of two halves, taken as unsigned, overflows. */
function carryOf(a: number, b: number): number {
  return ((a & b) | ((a | b) & ~(a + b))) >>> 31;
}

/** Returns up to 32 bits. */
function bitsAt(bytes: Uint8Array, bit: number, width: number): number {
  const at = bit >>> 3;
  const shift = bit & 7;
  const first =
    bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
  const word = shift === 0 ? first : (first >>> shift) | (bytes[at + 4]! << (32 - shift));
  return width === 32 ? word : word & ((1 << width) - 1);
}

class VarintReader {
  at: number;
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array, at: number) {
    this.#bytes = bytes;
    this.at = at;
  }

  next(): number {
    assert(this.at < this.#bytes.length, 'packed integers do not end');
    let value = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.#bytes[this.at++]!;
      value |= (byte & 0x7f) << shift;
      if (!(byte & 0x80)) return value >>> 0;
    }
  }

  littleEndian(length: number): number {
    let value = 0;
    for (let i = 0; i < length; i++) value |= this.#bytes[this.at++]! << (8 * i);
    return value;
  }

  /** Returns the halves of a signed integer. */
  signed(): [low: number, high: number] {
    let low = 0;
    let high = 0;
    for (let shift = 0; ; shift += 7) {
      const byte = this.#bytes[this.at++]!;
      assert(shift < 70, 'packed integers have a varint of more than 64 bits');
      if (shift < 32) low |= (byte & 0x7f) << shift;
      if (shift === 28) high = (byte & 0x7f) >>> 4;
      else if (shift > 32) high |= (byte & 0x7f) << (shift - 32);
      if (!(byte & 0x80)) break;
    }
    const sign = -(low & 1);
    return [((low >>> 1) | (high << 31)) ^ sign, (high >>> 1) ^ sign];
  }
}

/** Reassembles 4- or 8-byte values from byte planes (BYTE_STREAM_SPLIT). */
export function uniteBytes(
  planes: Uint8Array,
  width: 4 | 8,
  into: Int32Array,
  { from, until } = { from: 0, until: (into.length * 4) / width },
): void {
  const words = width / 4;
  const count = into.length / words;
  for (let word = 0; word < words; word++) {
    const at = word * 4 * count;
    for (let value = from; value < until; value++) {
      into[value * words + word] =
        planes[at + value]! |
        (planes[at + count + value]! << 8) |
        (planes[at + 2 * count + value]! << 16) |
        (planes[at + 3 * count + value]! << 24);
    }
  }
}
