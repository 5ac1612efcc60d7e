/**
 * The buffers of column chunks. A thread reuses them, because touching fresh memory takes as long
 * as decoding.
 */

const spareBuffers: ArrayBuffer[] = [];
const SPARE_BYTES_MAX = 24 * 1024 * 1024;
const BUFFER_BYTES_MIN = 64 * 1024;
let spareBytes = 0;

/** Sizes are rounded up to a power of two. The surplus takes no memory until it is used. */
export function takeBuffer(bytes: number): ArrayBuffer {
  if (bytes < BUFFER_BYTES_MIN) return new ArrayBuffer(bytes);
  const size = 2 ** Math.ceil(Math.log2(bytes));
  const at = spareBuffers.findLastIndex(({ byteLength }) => byteLength === size);
  if (at < 0) return new ArrayBuffer(size);
  spareBytes -= size;
  return spareBuffers.splice(at, 1)[0]!;
}

export function returnBuffer(buffer: ArrayBuffer): void {
  if (buffer.byteLength < BUFFER_BYTES_MIN) return;
  spareBuffers.push(buffer);
  spareBytes += buffer.byteLength;
  while (spareBytes > SPARE_BYTES_MAX) spareBytes -= spareBuffers.shift()!.byteLength;
}
