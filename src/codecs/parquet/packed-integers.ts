/**
 * Decodes Parquet's integer encodings:
 *
 *     runs     RLE/bit-packed hybrid: 2n, value            the value n times
 *                                     2n + 1, 8n values    each with the same bit width
 *     deltas   DELTA_BINARY_PACKED: the first value, then blocks of bit-packed differences
 *     planes   BYTE_STREAM_SPLIT: the first bytes of all values, then the second bytes, and so on
 *
 * Numbers are little-endian, and 64-bit cells are given as their halves. This file parses the
 * headers and checks all bounds; the loops over values are in unpack-loops.wat. Pure.
 */
import { assert } from '../../base/assert.ts';
import { INDEX_BITS_MAX, INPUT, workspaceFor } from './unpack-loops.ts';

/** Bounds on the size of packed values with their headers. Strings may follow them in a page. */
const VALUE_BYTES_MAX = 16;
const HEADER_BYTES_MAX = 1024;

function packedPart(bytes: Uint8Array, from: number, values: number): Uint8Array {
  return bytes.subarray(0, from + HEADER_BYTES_MAX + values * VALUE_BYTES_MAX);
}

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
export function unpackRuns(page: Uint8Array, packed: PackedRuns, into: Int32Array): void {
  const bytes = packedPart(page, packed.from, into.length);
  const workspace = workspaceFor(bytes, into.byteLength);
  const { loops, output } = workspace;
  for (const runs = new Runs(bytes, packed, into.length); runs.next();) {
    const { row, until, from, value } = runs;
    if (value !== PACKED) loops.fill(value, value, output + row * 4, output + until * 4);
    else loops.unpack((INPUT + from) * 8, packed.bits, output + row * 4, output + until * 4);
  }
  workspace.store(into);
}

/** Fills `into` with one bit each, which is the PLAIN encoding of booleans. */
export function unpackBits(page: Uint8Array, into: Int32Array): void {
  assert(page.length * 8 >= into.length, 'packed booleans do not end');
  const workspace = workspaceFor(packedPart(page, 0, into.length), into.byteLength);
  workspace.loops.unpack(INPUT * 8, 1, workspace.output, workspace.output + into.byteLength);
  workspace.store(into);
}

/** Fills `into`, from the row `first` on, with the 64-bit entries whose indexes are in the runs. */
export function unpackNumbered(
  page: Uint8Array,
  packed: PackedRuns,
  { dictionary, into }: { readonly dictionary: Int32Array; readonly into: Int32Array },
  first = 0,
): void {
  const { bits } = packed;
  const entries = dictionary.length / 2;
  const bytes = packedPart(page, packed.from, into.length / 2);
  const workspace = workspaceFor(bytes, into.byteLength);
  const { loops, output } = workspace;
  workspace.useDictionary(dictionary);
  for (const runs = new Runs(bytes, packed, into.length / 2); runs.next();) {
    const { until, from, value } = runs;
    if (until <= first) continue;
    const row = Math.max(runs.row, first);
    const to = output + row * 8;
    const end = output + until * 8;
    const bit = (INPUT + from) * 8 + (row - runs.row) * bits;
    const isKnown =
      value === PACKED ? loops.lookUp(bit, bits, entries, to, end) === 1 : value < entries;
    assert(isKnown, 'a page of an object refers to entries of its dictionary');
    if (value !== PACKED) loops.fill(dictionary[value * 2]!, dictionary[value * 2 + 1]!, to, end);
  }
  workspace.store(into, first * 2);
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
    assert(bits <= INDEX_BITS_MAX, `runs of ${bits} bits`);
    this.#rows = rows;
    this.#bits = bits;
    this.#reader = new VarintReader(bytes, from);
  }

  next(): boolean {
    if (this.until === this.#rows) return false;
    const reader = this.#reader;
    let header = reader.next();
    // Empty runs are skipped. One of a single value still has that value.
    for (; header < 2; header = reader.next()) if (header === 0) reader.at += (this.#bits + 7) >> 3;
    const count = header >>> 1;
    this.row = this.until;
    if ((header & 1) === 0) {
      this.value = reader.littleEndian((this.#bits + 7) >> 3);
      this.until = Math.min(this.#rows, this.row + count);
    } else {
      this.value = PACKED;
      this.until = Math.min(this.#rows, this.row + count * 8);
      this.from = reader.at;
      reader.requireBits((this.until - this.row) * this.#bits);
      reader.at += count * this.#bits;
    }
    return true;
  }
}

/**
 * Fills `into`, the halves of integers of 64 bits, with deltas that begin at byte `from`. Returns
 * where they end.
 */
export function unpackDeltas(page: Uint8Array, from: number, into: Int32Array): number {
  const count = into.length / 2;
  const bytes = packedPart(page, from, count);
  const reader = new VarintReader(bytes, from);
  const blockValues = reader.next();
  const miniblocks = reader.next();
  const stored = reader.next();
  const [firstLow, firstHigh] = reader.signed();
  const miniblockValues = blockValues / miniblocks;
  assert(miniblockValues >= 8 && miniblockValues % 8 === 0, 'deltas come in blocks');
  assert(stored >= count, 'a page has a delta for each value');
  const workspace = workspaceFor(bytes, into.byteLength);
  const { loops, output } = workspace;
  loops.fill(firstLow, firstHigh, output, output + 8);
  for (let row = 1; row < count;) {
    const [minLow, minHigh] = reader.signed();
    const widthsAt = reader.at;
    reader.at += miniblocks;
    for (let miniblock = 0; miniblock < miniblocks && row < count;) {
      const width = bytes[widthsAt + miniblock]!;
      // Miniblocks of one width take one call.
      let values = 0;
      do values += miniblockValues;
      while (
        ++miniblock < miniblocks &&
        row + values < count &&
        bytes[widthsAt + miniblock] === width
      );
      const until = Math.min(count, row + values);
      assert(width <= 64, 'deltas have at most 64 bits');
      reader.requireBits((until - row) * width);
      const bit = (INPUT + reader.at) * 8;
      loops.addDeltas(bit, width, minLow, minHigh, output + row * 8, output + until * 8);
      reader.at += (values * width) / 8;
      row = until;
    }
  }
  workspace.store(into);
  return reader.at;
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

  requireBits(bits: number): void {
    assert(this.at + bits / 8 <= this.#bytes.length, 'packed integers do not end');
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
  assert(planes.length >= into.byteLength, 'packed planes have all bytes of their values');
  if (from >= until) return;
  const workspace = workspaceFor(planes.subarray(0, into.byteLength), into.byteLength);
  const { loops, output } = workspace;
  const unite = width === 8 ? loops.unite8 : loops.unite4;
  unite(INPUT + from, into.byteLength / width, output + from * width, output + until * width);
  workspace.store(into, (from * width) / 4, (until * width) / 4);
}
