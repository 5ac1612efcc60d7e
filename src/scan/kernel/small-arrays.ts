/**
 * Allocates the zeroed typed arrays in which a statement keeps its groups, states and results.
 * Allocating and freeing memory outside the heap costs a small query more than reading its rows.
 * Small arrays are therefore views of a larger buffer, the slab, as in Node's pool of buffers. No
 * part of a slab is ever used twice.
 *
 * An array keeps its whole slab alive, so it must not be cached beyond its statement. Code that
 * uses its `buffer` must respect its `byteOffset` and its length.
 */
const SLAB_BYTES = 64 * 1024;
const SMALL_BYTES_MAX = 8 * 1024;

let slab = new ArrayBuffer(0);
let usedBytes = 0;

/** The array is aligned to eight bytes, so its memory can also be viewed as 64-bit cells. */
export function newInts(length: number): Int32Array {
  if (length * 4 > SMALL_BYTES_MAX) return new Int32Array(length);
  const offset = reserve(length * 4);
  return new Int32Array(slab, offset, length);
}

export function newDoubles(length: number): Float64Array {
  if (length * 8 > SMALL_BYTES_MAX) return new Float64Array(length);
  const offset = reserve(length * 8);
  return new Float64Array(slab, offset, length);
}

/** Returns a copy that is padded with zeros. */
export function extendedInts(old: Int32Array, length: number): Int32Array {
  const ints = newInts(length);
  if (old.length > 0) ints.set(old);
  return ints;
}

/** Returns a copy that is padded with zeros. */
export function extendedDoubles(old: Float64Array, length: number): Float64Array {
  const doubles = newDoubles(length);
  if (old.length > 0) doubles.set(old);
  return doubles;
}

/** Reserves bytes, and returns their offset in `slab`. A full slab is replaced first. */
function reserve(bytes: number): number {
  if (usedBytes + bytes > slab.byteLength) {
    slab = new ArrayBuffer(SLAB_BYTES);
    usedBytes = 0;
  }
  const offset = usedBytes;
  usedBytes += (bytes + 7) & ~7;
  return offset;
}
