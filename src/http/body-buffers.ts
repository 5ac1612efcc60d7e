/**
 * A buffer pool for request bodies that arrive in several chunks. Allocating fresh off-heap buffers
 * would trigger full garbage collections.
 *
 * Sizes are powers of two, with one free list each. Buffers are not zeroed between uses.
 */
import { BODY_BUFFERS_BYTES_MAX, REQUEST_BODY_BYTES_MAX } from '../base/limits/requests.ts';

/** log2 of the smallest size. Smaller bodies nearly always arrive in one chunk. */
const CLASS_MIN = 16;
const CLASS_MAX = Math.ceil(Math.log2(REQUEST_BODY_BYTES_MAX));

let allocatedBytes = 0;

/** Bytes of the buffers of all pools, whether they hold a body or are free. */
export function bodyBufferBytes(): number {
  return allocatedBytes;
}

export class BodyBuffers {
  /** Free lists, indexed by log2 of the buffer size. */
  readonly #free: Buffer[][] = Array.from({ length: CLASS_MAX + 1 }, () => []);
  #freeBytes = 0;

  /** Returns a buffer of at least `bytes` bytes. */
  take(bytes: number): Buffer {
    const sizeClass = Math.max(CLASS_MIN, Math.ceil(Math.log2(bytes)));
    const free = this.#free[sizeClass]?.pop();
    if (free === undefined) {
      allocatedBytes += 2 ** sizeClass;
      return Buffer.allocUnsafeSlow(2 ** sizeClass);
    }
    this.#freeBytes -= free.length;
    return free;
  }

  /** Returns a buffer to the pool. The largest ones are not kept. */
  giveBack(buffer: Buffer): void {
    const free = this.#free[Math.log2(buffer.length)];
    if (free === undefined || this.#freeBytes + buffer.length > BODY_BUFFERS_BYTES_MAX) {
      allocatedBytes -= buffer.length;
      return;
    }
    this.#freeBytes += buffer.length;
    free.push(buffer);
  }
}
