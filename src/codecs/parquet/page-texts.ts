/** Locates the strings of a column chunk in its pages, and decodes only those that are requested. */
import { assert } from '../../base/assert.ts';
import { grownInts } from '../../base/group-table.ts';
import type { Utf8Span } from '../../base/utf8-span.ts';
import type { EncodedTexts } from '../../base/vector-view.ts';

/** The number of a string's page, its offset and its length. */
const SPAN_INTS = 3;
const NEIGHBOURS = 256;

export class PageTexts implements EncodedTexts {
  readonly indexes: Int32Array;
  count = 0;
  readonly #pages: Buffer[] = [];
  #lastPage: Uint8Array | undefined;
  #spans: Int32Array = new Int32Array(16 * SPAN_INTS);
  #decoded: (string | undefined)[] | undefined;
  readonly #span = { bytes: new Uint8Array(0) as Uint8Array, from: 0, length: 0 };

  constructor(indexes: Int32Array) {
    this.indexes = indexes;
  }

  get size(): number {
    return this.count;
  }

  /** Appends a string to the list, and returns its index. */
  add(page: Uint8Array, from: number, length: number): number {
    assert(length >= 0 && from + length <= page.length, 'a string of an object is inside its page');
    if (page !== this.#lastPage) {
      this.#lastPage = page;
      this.#pages.push(Buffer.from(page.buffer, page.byteOffset, page.length));
    }
    const at = this.count * SPAN_INTS;
    if (at === this.#spans.length) this.#spans = grownInts(this.#spans, 2 * at);
    this.#spans[at] = this.#pages.length - 1;
    this.#spans[at + 1] = from;
    this.#spans[at + 2] = length;
    return this.count++;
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
    this.#decoded ??= new Array<string | undefined>(this.count).fill(undefined);
    let text = this.#decoded[index];
    if (text === undefined) {
      const { bytes, from, length } = this.utf8(index);
      text = (bytes as Buffer).toString('utf8', from, from + length);
      this.#decoded[index] = text;
    }
    return text;
  }
}
