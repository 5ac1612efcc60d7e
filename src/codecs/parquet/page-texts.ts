/** Locates the strings of a column chunk in its pages, and decodes only those that are requested. */
import { assert } from '../../base/assert.ts';
import type { Utf8Span } from '../../base/bytes/utf8-span.ts';
import type { EncodedTexts } from '../../base/rows/vector-view.ts';

/** The number of a string's page, its offset and its length. */
const SPAN_INTS = 3;
const NEIGHBOURS = 256;
const DECODED_MAX = 16_384;

export class PageTexts implements EncodedTexts {
  readonly indexes: Int32Array;
  count = 0;
  readonly #pages: Buffer[] = [];
  #spans: Int32Array = new Int32Array(0);
  /** The first strings stay decoded. In a chunk with more, few are requested twice. */
  #decoded: (string | undefined)[] | undefined;
  readonly #allocate: (bytes: number) => ArrayBuffer;
  readonly #span = { bytes: new Uint8Array(0) as Uint8Array, from: 0, length: 0 };

  constructor(indexes: Int32Array, allocate: (bytes: number) => ArrayBuffer) {
    this.#allocate = allocate;
    this.indexes = indexes;
  }

  get size(): number {
    return this.count;
  }

  /**
   * Appends the strings of a page from offset `from` on, and fills `into` with their indexes. Each
   * follows its length, unless the lengths are given as the halves of 64-bit integers.
   */
  add(page: Uint8Array, from: number, into: Int32Array, lengths?: Int32Array): void {
    const number = this.#pages.push(Buffer.from(page.buffer, page.byteOffset, page.length)) - 1;
    const spans = this.#reserve(this.count + into.length);
    const view = new DataView(page.buffer, page.byteOffset, page.length);
    const [first, end] = [this.count, page.length];
    for (let row = 0, at = from, span = first * SPAN_INTS; row < into.length; row++) {
      const length = lengths === undefined ? view.getInt32(at, true) : lengths[2 * row]!;
      if (lengths === undefined) at += 4;
      if (length < 0 || at + length > end)
        assert(false, 'a string of an object is inside its page');
      spans[span++] = number;
      spans[span++] = at;
      spans[span++] = length;
      into[row] = first + row;
      at += length;
    }
    this.count += into.length;
  }

  #reserve(count: number): Int32Array {
    const old = this.#spans;
    if (count * SPAN_INTS <= old.length) return old;
    const length = Math.max(count * SPAN_INTS, 2 * old.length);
    this.#spans = new Int32Array(this.#allocate(4 * length), 0, length);
    this.#spans.set(old);
    return this.#spans;
  }

  utf8(index: number): Utf8Span {
    assert(index >= 0 && index < this.count, 'a row of an object refers to one of its strings');
    const span = this.#span;
    span.bytes = this.#pages[this.#spans[index * SPAN_INTS]!]!;
    span.from = this.#spans[index * SPAN_INTS + 1]!;
    span.length = this.#spans[index * SPAN_INTS + 2]!;
    return span;
  }

  /** Returns the indexes of some neighbouring strings, which are worth testing together. */
  pageOf(index: number): { readonly from: number; readonly until: number } {
    const from = index - (index % NEIGHBOURS);
    return { from, until: Math.min(this.count, from + NEIGHBOURS) };
  }

  /** Call it only after the last add(). */
  text(index: number): string {
    this.#decoded ??= new Array<string | undefined>(Math.min(this.count, DECODED_MAX)).fill(
      undefined,
    );
    let text = this.#decoded[index];
    if (text === undefined) {
      const { bytes, from, length } = this.utf8(index);
      text = (bytes as Buffer).toString('utf8', from, from + length);
      if (index < DECODED_MAX) this.#decoded[index] = text;
    }
    return text;
  }
}
