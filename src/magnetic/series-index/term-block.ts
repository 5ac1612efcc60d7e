/** A decoded term block (index-format.ts). A lookup needs few of its strings, so they are cut late. */
import { sumUp, unpackBlock } from './index-format.ts';
import { IntegerLists } from './integer-lists.ts';

const [LENGTHS, COUNTS, POSTINGS] = [0, 1, 2];
/** A string in the heap, its place in an array, and the ends of its text and its postings. */
const TERM_BYTES = 52;
/** The objects of a block, however few its terms are. */
const BLOCK_BYTES = 1600;

export class TermBlock {
  /** An upper bound on its memory. */
  readonly bytes: number;
  readonly #lists: IntegerLists;
  readonly #text: string;
  /** Where each term ends in the text. */
  readonly #ends: Int32Array;
  #terms: readonly string[] | undefined;
  #postings: { readonly ends: Int32Array; readonly series: Int32Array } | undefined;

  constructor(packed: Uint8Array) {
    // zlib returns a part of a larger buffer, all of which would stay in the cache with this block.
    const lists = new IntegerLists(Buffer.from(new Uint8Array(unpackBlock(packed)).buffer));
    this.#lists = lists;
    this.#text = lists.text();
    this.#ends = sumUp(lists.list(LENGTHS));
    const termBytes = 3 * this.#text.length + TERM_BYTES * this.#ends.length;
    this.bytes = BLOCK_BYTES + termBytes + 6 * lists.lengthOf(POSTINGS);
  }

  /** All terms, in ascending order. */
  get terms(): readonly string[] {
    this.#terms ??= Array.from(this.#ends, (_, at) => this.term(at));
    return this.#terms;
  }

  term(at: number): string {
    return this.#text.slice(at === 0 ? 0 : this.#ends[at - 1], this.#ends[at]);
  }

  /** Returns the position of the first term that is not less than this one. */
  lowerBound(term: string): number {
    let [low, high] = [0, this.#ends.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.term(middle) < term) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  get size(): number {
    return this.#ends.length;
  }

  /** Returns the series that have a term, in ascending order. */
  postings(at: number): Int32Array {
    this.#postings ??= {
      ends: sumUp(this.#lists.list(COUNTS)),
      series: sumUp(this.#lists.list(POSTINGS)),
    };
    const { ends, series } = this.#postings;
    return series.subarray(at === 0 ? 0 : ends[at - 1], ends[at]);
  }
}
