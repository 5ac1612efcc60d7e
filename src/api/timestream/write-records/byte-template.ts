/**
 * A previously parsed byte sequence, for comparison with a new request.
 *
 * A match can be trusted because JSON tokens are self-delimiting: from the same parser state, the
 * same bytes yield the same tokens, regardless of what follows.
 */
import { isSameBytes } from '../../../base/bytes/byte-ranges.ts';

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
