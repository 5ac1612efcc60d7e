/**
 * A list of strings as adjacent UTF-8. Strings pass in this form from a request to the WAL and to a
 * tile's dictionary, so that they are never decoded.
 */
import { copyBytes, dataViewOf } from '../../base/bytes/byte-ranges.ts';

/** Shorter ASCII strings are encoded faster by a loop than by a call into Node.js. */
const LOOP_CHARS_MAX = 40;
/** A list that has grown beyond this gives up its memory when it is cleared. */
const KEPT_BYTES_MAX = 512 * 1024;
const NO_BYTES = Buffer.alloc(0);
const NO_VIEW = dataViewOf(NO_BYTES);

export class TextList {
  /** It may be lowered, which removes the last strings. */
  count = 0;
  bytes: Buffer = NO_BYTES;
  view = NO_VIEW;
  /** String i has the bytes from `offsets[i]` to before `offsets[i + 1]`. */
  readonly offsets = [0];

  /** Returns a list of the strings that `bytes` has from the offset `at` on, without copying. */
  static over(bytes: Buffer, at: number, lengths: Int32Array): TextList {
    const list = new TextList();
    if (lengths.length > 0) list.#use(bytes);
    list.offsets[0] = at;
    for (let text = 0; text < lengths.length; text++) list.commit(lengths[text]!);
    return list;
  }

  /** The offset after the last string. */
  get end(): number {
    return this.offsets[this.count]!;
  }

  lengthOf(text: number): number {
    return this.offsets[text + 1]! - this.offsets[text]!;
  }

  text(text: number): string {
    return this.bytes.toString('utf8', this.offsets[text], this.offsets[text + 1]);
  }

  /** This and the other methods that add a string return its index. */
  add(text: string): number {
    const start = this.reserve(3 * text.length);
    const { bytes } = this;
    const looped = text.length > LOOP_CHARS_MAX ? 0 : text.length;
    let ascii = 0;
    for (; ascii < looped && text.charCodeAt(ascii) < 0x80; ascii++)
      bytes[start + ascii] = text.charCodeAt(ascii);
    return this.commit(ascii === text.length ? ascii : bytes.write(text, start));
  }

  /** The bytes must be valid UTF-8. */
  addBytes(view: DataView, from: number, length: number): number {
    const start = this.reserve(length);
    copyBytes(view, from, this.view, start, length);
    return this.commit(length);
  }

  addListed(list: TextList, text: number): number {
    return this.addBytes(list.view, list.offsets[text]!, list.lengthOf(text));
  }

  /** Makes room for this many bytes, and returns the offset to which the caller writes them. */
  reserve(length: number): number {
    const { end, bytes } = this;
    if (end + length <= bytes.length) return end;
    this.#use(Buffer.allocUnsafeSlow(1024 + 2 * (end + length)));
    bytes.copy(this.bytes, 0, 0, end);
    return end;
  }

  /** Adds the string that the caller has written. */
  commit(length: number): number {
    this.offsets[this.count + 1] = this.end + length;
    return this.count++;
  }

  clear(): void {
    this.count = 0;
    if (this.bytes.length > KEPT_BYTES_MAX) this.#use(NO_BYTES);
  }

  #use(bytes: Buffer): void {
    this.bytes = bytes;
    this.view = dataViewOf(bytes);
  }
}
