/**
 * Memory for request bodies that come in pieces. It is pooled because fresh buffers keep the
 * garbage collector busy: memory outside the heap makes it collect everything.
 *
 * Sizes are powers of two with a free list each. Buffers still hold the bytes of their last body.
 */
import { BODY_BUFFERS_BYTES_MAX, REQUEST_BODY_BYTES_MAX } from '../base/limits/requests.ts';

/** The smallest size, as a power of two: smaller bodies nearly always arrive in one piece. */
const CLASS_MIN = 16;
const CLASS_MAX = Math.ceil(Math.log2(REQUEST_BODY_BYTES_MAX));

export class BodyBuffers {
  /** Buffers that nobody uses, by the logarithm of their size. */
  readonly #free: Buffer[][] = Array.from({ length: CLASS_MAX + 1 }, () => []);
  #freeBytes = 0;

  /** A buffer of at least so many bytes. */
  take(bytes: number): Buffer {
    const sizeClass = Math.max(CLASS_MIN, Math.ceil(Math.log2(bytes)));
    const free = this.#free[sizeClass]?.pop();
    if (free === undefined) return Buffer.allocUnsafeSlow(2 ** sizeClass);
    this.#freeBytes -= free.length;
    return free;
  }

  /** Takes back a buffer that nobody reads any more. The largest ones are not kept. */
  giveBack(buffer: Buffer): void {
    const free = this.#free[Math.log2(buffer.length)];
    if (free === undefined || this.#freeBytes + buffer.length > BODY_BUFFERS_BYTES_MAX) return;
    this.#freeBytes += buffer.length;
    free.push(buffer);
  }
}

/**
 * Frees the memory of a piece that nobody reads any more. Pieces of many requests that wait at once
 * would otherwise have the garbage collector look through everything, again and again.
 */
export function freePiece({ buffer, byteLength }: Buffer): void {
  // Node.js before version 21 leaves it to the collector. Small pieces share their memory.
  const { transfer } = buffer as { readonly transfer?: (bytes: number) => ArrayBuffer };
  if (buffer.byteLength === byteLength) transfer?.call(buffer, 0);
}
