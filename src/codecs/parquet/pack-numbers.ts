/**
 * Encodes the 8-byte values of one page; packed-integers.ts describes the encodings and decodes
 * them. Values are given as halves, the low one first. Pure.
 */
import type { ByteWriter } from 'hyparquet-writer';

/** The smallest sizes that the format allows, which confine the jump between two series best. */
const BLOCK_VALUES = 128;
const MINIBLOCK_VALUES = 32;
const MINIBLOCKS = BLOCK_VALUES / MINIBLOCK_VALUES;
/** The smallest delta as a varint, the widths, and deltas of 64 bits. */
const BLOCK_BYTES_MAX = 10 + MINIBLOCKS + BLOCK_VALUES * 8;

const GROUP_VALUES = 8;

const deltas = new Int32Array(BLOCK_VALUES * 2);

export function packPlain(out: ByteWriter, values: Int32Array): void {
  out.appendBytes(new Uint8Array(values.buffer, values.byteOffset, values.byteLength));
}

/** Writes BYTE_STREAM_SPLIT, and returns the offsets at which its planes meet. */
export function packPlanes(out: ByteWriter, values: Int32Array): number[] {
  const count = values.length / 2;
  out.ensure(count * 8);
  const planes = new Uint8Array(out.buffer, out.offset, count * 8);
  for (let half = 0; half < 2; half++) {
    for (let value = 0, at = half * 4 * count; value < count; value++, at++) {
      const word = values[value * 2 + half]!;
      planes[at] = word;
      planes[at + count] = word >> 8;
      planes[at + 2 * count] = word >> 16;
      planes[at + 3 * count] = word >> 24;
    }
  }
  const breaks = Array.from({ length: 7 }, (_, plane) => out.offset + (plane + 1) * count);
  advance(out, count * 8);
  return breaks;
}

/**
 * Writes dictionary indexes in the hybrid of runs and packed bits. Values are packed in groups of
 * eight, so a run can only begin after a whole group.
 */
export function packIndexes(out: ByteWriter, indexes: Uint16Array, width: number): void {
  let packedFrom = 0;
  for (let at = 0; at < indexes.length;) {
    const index = indexes[at]!;
    let end = at + 1;
    while (end < indexes.length && indexes[end] === index) end++;
    if (end - at < GROUP_VALUES) {
      at += GROUP_VALUES;
      continue;
    }
    packGroups(out, indexes.subarray(packedFrom, at), width);
    out.appendVarInt(2 * (end - at));
    for (let shift = 0; shift < width; shift += 8) out.appendUint8((index >> shift) & 0xff);
    at = packedFrom = end;
  }
  packGroups(out, indexes.subarray(packedFrom), width);
}

/** The last group is filled with zeros. */
function packGroups(out: ByteWriter, indexes: Uint16Array, width: number): void {
  const groups = Math.ceil(indexes.length / GROUP_VALUES);
  if (groups === 0) return;
  out.appendVarInt(2 * groups + 1);
  out.ensure(groups * width);
  const bytes = new Uint8Array(out.buffer, out.offset, groups * width);
  let [to, word, filled] = [0, 0, 0];
  for (let at = 0; at < indexes.length; at++) {
    word |= indexes[at]! << filled;
    filled += width;
    if (filled < 16) continue;
    bytes[to++] = word;
    bytes[to++] = word >> 8;
    word >>>= 16;
    filled -= 16;
  }
  for (; to < bytes.length; word >>>= 8) bytes[to++] = word;
  advance(out, bytes.length);
}

/**
 * Writes DELTA_BINARY_PACKED with widths that are multiples of `unitBits`. Whole bytes take more
 * space at first, but let the compressor see repeated and frequent deltas.
 */
export function packDeltas(out: ByteWriter, values: Int32Array, unitBits: number): void {
  const count = values.length / 2;
  out.appendVarInt(BLOCK_VALUES);
  out.appendVarInt(MINIBLOCKS);
  out.appendVarInt(count);
  appendSigned(out, values[0] ?? 0, values[1] ?? 0);
  for (let from = 1; from < count; from += BLOCK_VALUES) {
    const length = Math.min(BLOCK_VALUES, count - from);
    out.ensure(BLOCK_BYTES_MAX);
    subtractSmallest(out, takeDeltas(values, from, length), length);
    const widthsAt = out.offset;
    out.appendUint32(0);
    for (let first = 0; first < length; first += MINIBLOCK_VALUES) {
      const width = Math.ceil(widthOf(first) / unitBits) * unitBits;
      out.view.setUint8(widthsAt + first / MINIBLOCK_VALUES, width);
      if (width > 0) packMiniblock(out, first, width);
    }
  }
}

/** Computes the deltas of a block, which wrap around, and returns the index of the smallest. */
function takeDeltas(values: Int32Array, from: number, length: number): number {
  let smallest = 0;
  for (let at = 0, source = from * 2; at < length * 2; at += 2, source += 2) {
    const borrow = values[source]! >>> 0 < values[source - 2]! >>> 0 ? 1 : 0;
    const low = (values[source]! - values[source - 2]!) | 0;
    const high = (values[source + 1]! - values[source - 1]! - borrow) | 0;
    deltas[at] = low;
    deltas[at + 1] = high;
    const minHigh = deltas[smallest + 1]!;
    if (high < minHigh || (high === minHigh && low >>> 0 < deltas[smallest]! >>> 0)) smallest = at;
  }
  return smallest;
}

/** Writes the smallest delta, and makes all deltas relative to it. */
function subtractSmallest(out: ByteWriter, smallest: number, length: number): void {
  const minLow = deltas[smallest]!;
  const minHigh = deltas[smallest + 1]!;
  appendSigned(out, minLow, minHigh);
  for (let at = 0; at < length * 2; at += 2) {
    deltas[at + 1]! -= minHigh + (deltas[at]! >>> 0 < minLow >>> 0 ? 1 : 0);
    deltas[at]! -= minLow;
  }
  deltas.fill(0, length * 2);
}

function widthOf(first: number): number {
  let low = 0;
  let high = 0;
  for (let at = first * 2; at < (first + MINIBLOCK_VALUES) * 2; at += 2) {
    low |= deltas[at]!;
    high |= deltas[at + 1]!;
  }
  return high === 0 ? 32 - Math.clz32(low) : 64 - Math.clz32(high);
}

/** A miniblock fills whole words of 32 bits. */
function packMiniblock(out: ByteWriter, first: number, width: number): void {
  const { view } = out;
  const step = width > 32 ? 1 : 2;
  let to = out.offset;
  let word = 0;
  let filled = 0;
  for (let at = first * 2; at < (first + MINIBLOCK_VALUES) * 2; at += step) {
    const half = deltas[at]!;
    const bits = at & 1 ? width - 32 : Math.min(width, 32);
    word |= half << filled;
    if (filled + bits >= 32) {
      view.setInt32(to, word, true);
      to += 4;
      word = filled === 0 ? 0 : half >>> (32 - filled);
    }
    filled = (filled + bits) & 31;
  }
  advance(out, to - out.offset);
}

/** Appends a zigzag varint of 64 bits. */
function appendSigned(out: ByteWriter, signedLow: number, signedHigh: number): void {
  const sign = signedHigh >> 31;
  let low = (signedLow << 1) ^ sign;
  let high = ((signedHigh << 1) | (signedLow >>> 31)) ^ sign;
  while (high !== 0 || low >>> 7 !== 0) {
    out.appendUint8((low & 0x7f) | 0x80);
    low = (low >>> 7) | (high << 25);
    high >>>= 7;
  }
  out.appendUint8(low);
}

function advance(out: ByteWriter, bytes: number): void {
  out.offset += bytes;
  out.index += bytes;
}
