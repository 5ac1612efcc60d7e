/**
 * Bytes that have been seen before, to be compared with those of a request.
 *
 * Equal bytes may be trusted because JSON tells by itself where a token ends: bytes that were once
 * parsed as some tokens are the same tokens again when the reader is in the same state, whatever
 * comes after them.
 */
import { isSameBytes } from '../../../base/same-bytes.ts';

export class ByteTemplate {
  readonly length: number;
  readonly #bytes: DataView;

  constructor(bytes: Uint8Array) {
    this.length = bytes.length;
    this.#bytes = new DataView(Uint8Array.from(bytes).buffer);
  }

  /** Whether `view`, which has `size` bytes, has these bytes at position `at`. */
  matches(view: DataView, size: number, at: number): boolean {
    const { length } = this;
    return at + length <= size && isSameBytes(this.#bytes, 0, view, at, length);
  }
}
