/**
 * Compares, copies and hashes short ranges of bytes, a word at a time and without creating views.
 * Decoding writes spends most of its time here.
 */

/** Whether the `length` bytes at `aAt` and at `bAt` are the same. Both ranges must exist. */
export function isSameBytes(
  a: DataView,
  aAt: number,
  b: DataView,
  bAt: number,
  length: number,
): boolean {
  const last = length - 8;
  if (last < 0) return isSameShort(a, aAt, b, bAt, length);
  // The end is compared first, because different values usually differ there. It may overlap other
  // words.
  if (!isSameWord(a, aAt + last, b, bAt + last)) return false;
  for (let i = 0; i < last; i += 8) {
    const word = a.getFloat64(aAt + i, true);
    // Equal doubles have equal bits, except for zeros. Equal bits are equal doubles, except for
    // NaN.
    if (word !== b.getFloat64(bAt + i, true) || word === 0) {
      if (!isSameWord(a, aAt + i, b, bAt + i)) return false;
    }
  }
  return true;
}

function isSameWord(a: DataView, aAt: number, b: DataView, bAt: number): boolean {
  return (
    a.getInt32(aAt, true) === b.getInt32(bAt, true) &&
    a.getInt32(aAt + 4, true) === b.getInt32(bAt + 4, true)
  );
}

function isSameShort(a: DataView, aAt: number, b: DataView, bAt: number, length: number): boolean {
  for (let i = 0; i < length; i++) {
    if (a.getUint8(aAt + i) !== b.getUint8(bAt + i)) return false;
  }
  return true;
}

/** No field has this length. One that stands for NULL has -1. */
const NO_LENGTH = -2;

/** Recognizes a field that has the same bytes as the one before it, as the times of a fleet do. */
export class RepeatedField {
  #start = 0;
  #length = NO_LENGTH;

  /** The earlier field must be in the same array, and unchanged. */
  repeats(bytes: Uint8Array, start: number, end: number): boolean {
    const earlier = this.#start;
    const isAsLong = end - start === this.#length;
    this.#start = start;
    this.#length = end - start;
    let at = end - start - 1;
    while (isAsLong && at >= 0 && bytes[start + at] === bytes[earlier + at]) at--;
    return isAsLong && at < 0;
  }

  forget(): void {
    this.#length = NO_LENGTH;
  }
}

/** Bytes that are kept for comparison. */
export interface KeptBytes {
  readonly view: DataView;
  readonly offset: number;
  readonly length: number;
}

/** Whether the view has the same bytes at `at`. */
export function isSame(kept: KeptBytes, view: DataView, at: number): boolean {
  const { view: known, offset, length } = kept;
  return at + length <= view.byteLength && isSameBytes(known, offset, view, at, length);
}

/** Longer ranges are copied faster by the runtime, despite the views that it needs. */
const LOOP_BYTES_MAX = 256;

/**
 * The ranges must not overlap. Hot callers keep them away from the end of the target. V8 13 can
 * mistake a write there for one out of bounds, and then never optimizes it again for any caller.
 */
export function copyBytes(
  source: DataView,
  from: number,
  target: DataView,
  to: number,
  length: number,
): void {
  const last = length - 4;
  if (length > LOOP_BYTES_MAX) {
    const bytes = new Uint8Array(source.buffer, source.byteOffset + from, length);
    new Uint8Array(target.buffer, target.byteOffset + to, length).set(bytes);
  } else if (last < 0) {
    for (let i = 0; i < length; i++) target.setUint8(to + i, source.getUint8(from + i));
  } else {
    for (let i = 0; i < last; i += 4)
      target.setInt32(to + i, source.getInt32(from + i, true), true);
    target.setInt32(to + last, source.getInt32(from + last, true), true);
  }
}

/** Returns a signed 32-bit hash for tables in memory. It may change, so it must not be stored. */
export function hashBytes(view: DataView, at: number, length: number): number {
  const words = at + (length & ~3);
  let hash = length;
  let i = at;
  for (; i < words; i += 4) {
    hash = Math.imul(hash ^ view.getInt32(i, true), 0x9e37_79b1);
    hash ^= hash >>> 15;
  }
  for (; i < at + length; i++) hash = Math.imul(hash ^ view.getUint8(i), 0x0100_0193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85eb_ca6b);
  return hash ^ (hash >>> 15);
}

export function dataViewOf({ buffer, byteOffset, length }: Uint8Array): DataView {
  return new DataView(buffer, byteOffset, length);
}
