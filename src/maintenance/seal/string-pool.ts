/**
 * Holds strings as UTF-8 outside the JavaScript heap, in memory that is reused after clear(). A
 * string that was added recently is not stored again, so a column with few distinct values stays
 * small.
 */
import { dataViewOf, hashBytes, isSameBytes } from '../../base/bytes/byte-ranges.ts';
import type { Utf8Span } from '../../base/bytes/utf8-span.ts';
import { grownInts } from '../../base/collections/group-table.ts';

const RECENT_STRINGS_MAX = 4096;
const RECENT_CHARACTERS_MAX = 1024 * 1024;
/** The size of the direct-mapped table of strings that were added as bytes; a power of two. */
const RECENT_SLOTS = 16_384;
/** Shorter strings are copied faster by a loop than through a view. */
const LOOP_BYTES_MAX = 48;

/** A range of the bytes of a string. */
export interface ByteWindow {
  readonly from: number;
  readonly length: number;
}

export class StringPool {
  /** The number of strings. Their codes are 0, 1, 2 … */
  size = 0;
  #bytes = Buffer.allocUnsafeSlow(4096);
  /** String i has the bytes from `#ends[i]` to before `#ends[i + 1]`. */
  #ends: Int32Array = new Int32Array(256);
  readonly #recent = new Map<string, number>();
  #recentCharacters = 0;
  readonly #recentCodes = new Int32Array(RECENT_SLOTS);
  #firstRecent = 0;
  #view = dataViewOf(this.#bytes);

  /** The memory that the strings take. */
  get usedBytes(): number {
    return this.#ends[this.size]! + 4 * this.size;
  }

  clear(): void {
    this.size = 0;
    this.forgetRecent();
  }

  /** Makes all further strings get new codes. */
  forgetRecent(): void {
    this.#firstRecent = this.size;
    this.#recent.clear();
    this.#recentCharacters = 0;
  }

  /**
   * Returns the code of the string, or of its bytes in a window. The window must stay the same
   * until forgetRecent() is called. Equal strings may get different codes.
   */
  add(text: string, window?: ByteWindow): number {
    const recent = this.#recent.get(text);
    if (recent !== undefined) return recent;
    const start = this.#ends[this.size]!;
    this.#reserve(start + 3 * text.length);
    let end = start + this.#bytes.write(text, start);
    if (window !== undefined) {
      const from = Math.min(end, start + window.from);
      const until = Math.min(end, from + window.length);
      if (from > start) this.#bytes.copyWithin(start, from, until);
      end = start + until - from;
    }
    this.#ends[++this.size] = end;
    this.#recentCharacters += text.length;
    const isFull =
      this.#recent.size === RECENT_STRINGS_MAX || this.#recentCharacters > RECENT_CHARACTERS_MAX;
    if (isFull) this.forgetRecent();
    this.#recent.set(text, this.size - 1);
    return this.size - 1;
  }

  /** Like add(), for a string that need not be decoded. */
  addUtf8({ bytes, from, length }: Utf8Span): number {
    const start = this.#ends[this.size]!;
    this.#reserve(start + length);
    const own = this.#bytes;
    if (length > LOOP_BYTES_MAX)
      own.set(new Uint8Array(bytes.buffer, bytes.byteOffset + from, length), start);
    else for (let at = 0; at < length; at++) own[start + at] = bytes[from + at]!;
    const view = this.#view;
    const slot = hashBytes(view, start, length) & (RECENT_SLOTS - 1);
    const code = this.#recentCodes[slot]!;
    const mayBeSame =
      code >= this.#firstRecent && code < this.size && this.byteLength(code) === length;
    if (mayBeSame && isSameBytes(view, this.#ends[code]!, view, start, length)) return code;
    this.#recentCodes[slot] = this.size;
    this.#ends[++this.size] = start + length;
    return this.size - 1;
  }

  text(code: number): string {
    return this.#bytes.toString('utf8', this.#ends[code], this.#ends[code + 1]);
  }

  /** Returns the bytes of all strings. The view is valid until the next string is added. */
  view(): DataView {
    return this.#view;
  }

  /** Returns where a string starts in view(), which is also where the previous one ends. */
  offsetOf(code: number): number {
    return this.#ends[code]!;
  }

  byteLength(code: number): number {
    return this.#ends[code + 1]! - this.#ends[code]!;
  }

  utf8(code: number): Utf8Span {
    return { bytes: this.#bytes, from: this.#ends[code]!, length: this.byteLength(code) };
  }

  /** Compares two strings byte by byte. */
  compare(a: number, b: number): number {
    const bytes = this.#bytes;
    const startA = this.#ends[a]!;
    const startB = this.#ends[b]!;
    const lengthA = this.#ends[a + 1]! - startA;
    const lengthB = this.#ends[b + 1]! - startB;
    const common = Math.min(lengthA, lengthB);
    for (let at = 0; at < common; at++) {
      const difference = bytes[startA + at]! - bytes[startB + at]!;
      if (difference !== 0) return difference;
    }
    return lengthA - lengthB;
  }

  #reserve(bytes: number): void {
    if (this.size + 2 > this.#ends.length)
      this.#ends = grownInts(this.#ends, 2 * this.#ends.length);
    if (bytes <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.max(bytes, 2 * this.#bytes.length));
    this.#bytes.copy(larger, 0, 0, this.#ends[this.size]);
    this.#bytes = larger;
    this.#view = dataViewOf(larger);
  }
}
