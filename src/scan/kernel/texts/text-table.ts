/**
 * Interns strings: assigns each distinct string an integer, its ordinal, from 1 on in order of
 * first appearance. Ordinal 0 stands for NULL. Grouping and distinct counts use it to work on
 * integers instead of strings (text-ordinals.ts), and the column cache to build its dictionaries.
 *
 * It is an open-addressing hash table over one buffer of UTF-8 bytes, so a string is decoded only
 * when text() is called for it. To look a string up, it is first written after the last one in the
 * buffer, as a candidate. It stays there only if it is new.
 */

import { hash32Range } from '../../../base/bytes/hash.ts';
import type { Utf8Span } from '../../../base/bytes/utf8-span.ts';
import { grownInts } from '../../../base/collections/group-table.ts';
import type { ScanDictionary } from '../../../engine/api.ts';

/**
 * Decoded strings are cached if they start below this offset in the buffer. Frequent strings tend
 * to appear early, so they are among them.
 */
const DECODED_BYTES_MAX = 64 * 1024;
/** Up to this many bytes, a loop copies faster than a call. */
const LOOP_BYTES_MAX = 32;
const BUCKETS_MIN = 8;
const NO_TEXTS = Buffer.alloc(0);

export class TextTable implements ScanDictionary {
  /** The highest ordinal. */
  count = 0;
  /** The UTF-8 of all strings, one after the other. */
  #heap: Buffer = NO_TEXTS;
  /** The offset at which each string ends and the next one begins, as an unsigned integer. */
  #ends: Int32Array = new Int32Array(BUCKETS_MIN / 2 + 1);
  /** Pairs of a hash and an ordinal, which is 0 in an empty bucket. At most half are in use. */
  #buckets = new Int32Array(2 * BUCKETS_MIN);
  #hashBytes = new Uint8Array(BUCKETS_MIN / 2 + 1);
  readonly #decoded: (string | undefined)[] = [''];
  readonly #span = { bytes: this.#heap, from: 0, length: 0 };

  get bytes(): number {
    return (
      this.textBytes + this.#ends.byteLength + this.#buckets.byteLength + this.#hashBytes.length
    );
  }

  get textBytes(): number {
    return this.#end(this.count);
  }

  /**
   * Returns the ordinal of a string, which is added if it is new. The bytes must be valid UTF-8.
   */
  ofUtf8({ bytes, from, length }: Utf8Span): number {
    const start = this.#reserve(length);
    const heap = this.#heap;
    if (length > LOOP_BYTES_MAX) heap.set(bytes.subarray(from, from + length), start);
    else for (let at = 0; at < length; at++) heap[start + at] = bytes[from + at]!;
    return this.#intern(start, length);
  }

  /** Like ofUtf8(), for a decoded string. */
  ofText(text: string): number {
    // A UTF-16 code unit takes at most three bytes in UTF-8.
    const start = this.#reserve(3 * text.length);
    const heap = this.#heap;
    const looped = text.length > LOOP_BYTES_MAX ? 0 : text.length;
    let ascii = 0;
    for (; ascii < looped && text.charCodeAt(ascii) < 0x80; ascii++)
      heap[start + ascii] = text.charCodeAt(ascii);
    const length = ascii === text.length ? ascii : heap.write(text, start, 3 * text.length);
    return this.#intern(start, length);
  }

  text(ordinal: number): string {
    if (ordinal >= this.#decoded.length) return this.#decode(ordinal);
    this.#decoded[ordinal] ??= this.#decode(ordinal);
    return this.#decoded[ordinal];
  }

  /** Returns the bytes of a string. The next call reuses the returned object. */
  utf8(ordinal: number): Utf8Span {
    const span = this.#span;
    span.from = this.#end(ordinal - 1);
    span.length = this.#end(ordinal) - span.from;
    return span;
  }

  /** Unlike its ordinal, this byte of a string's hash is the same in every thread. */
  hashByteOf(ordinal: number): number {
    return this.#hashBytes[ordinal]!;
  }

  #decode(ordinal: number): string {
    return this.#heap.toString('utf8', this.#end(ordinal - 1), this.#end(ordinal));
  }

  #end(ordinal: number): number {
    return this.#ends[ordinal]! >>> 0;
  }

  /** Makes room for a candidate after the last string, and returns its offset. */
  #reserve(bytes: number): number {
    const start = this.textBytes;
    if (start + bytes <= this.#heap.length) return start;
    const larger = Buffer.allocUnsafe(64 + Math.ceil(1.5 * (start + bytes)));
    this.#heap.copy(larger, 0, 0, start);
    this.#heap = larger;
    this.#span.bytes = larger;
    return start;
  }

  /** Looks up the candidate, and keeps it if it is new. */
  #intern(start: number, length: number): number {
    const buckets = this.#buckets;
    const mask = buckets.length - 2;
    const hash = hash32Range(this.#heap, start, start + length) | 0;
    let bucket = hash & mask;
    for (let ordinal = buckets[bucket + 1]!; ordinal > 0; ordinal = buckets[bucket + 1]!) {
      if (buckets[bucket] === hash && this.#equals(ordinal, start, length)) return ordinal;
      bucket = (bucket + 2) & mask;
    }
    buckets[bucket] = hash;
    buckets[bucket + 1] = ++this.count;
    this.#ends[this.count] = start + length;
    this.#hashBytes[this.count] = hash >>> 24;
    if (start < DECODED_BYTES_MAX) this.#decoded.push(undefined);
    if (4 * this.count === buckets.length) this.#grow();
    return this.count;
  }

  #equals(ordinal: number, start: number, length: number): boolean {
    const heap = this.#heap;
    const from = this.#end(ordinal - 1);
    if (this.#end(ordinal) - from !== length) return false;
    for (let at = 0; at < length; at++) if (heap[from + at] !== heap[start + at]) return false;
    return true;
  }

  #grow(): void {
    const old = this.#buckets;
    const buckets = new Int32Array(2 * old.length);
    const mask = buckets.length - 2;
    for (let at = 0; at < old.length; at += 2) {
      if (old[at + 1] === 0) continue;
      let bucket = old[at]! & mask;
      while (buckets[bucket + 1] !== 0) bucket = (bucket + 2) & mask;
      buckets[bucket] = old[at]!;
      buckets[bucket + 1] = old[at + 1]!;
    }
    this.#buckets = buckets;
    this.#ends = grownInts(this.#ends, 2 * this.count + 1);
    const hashBytes = new Uint8Array(this.#ends.length);
    hashBytes.set(this.#hashBytes);
    this.#hashBytes = hashBytes;
  }
}
