/**
 * Presents a string measure as a column of 64-bit hashes, so that approx_distinct() can count
 * strings like integers (states/aggregate-states.ts). Rows store codes that are valid only in the
 * dictionary of their own tile or row group, whereas a hash is the same in all of them and in every
 * process.
 *
 * Dictionaries of the column cache have the hashes stored. For others, they are computed on demand
 * and cached by code.
 */

import { hash32Range } from '../../../base/bytes/hash.ts';
import type { Operand } from '../../../operators/api.ts';
import { ByDictionary } from './by-dictionary.ts';
import { ColumnView, type ComputedValues, RowCells } from './column-view.ts';
import type { VectorRows } from './open-tile.ts';

/**
 * An entry of the direct-mapped cache has the code, a tag that identifies its dictionary, and the
 * two halves of the hash.
 */
const ENTRY_INTS = 4;
/** The cache has at most this many entries; a power of two. */
const ENTRIES_MAX = 2 ** 17;

export class TextHashes extends RowCells implements ComputedValues {
  readonly #codes: ColumnView;
  #lastTag = 0;
  readonly #tags = new ByDictionary(() => ++this.#lastTag);
  #cache = new Int32Array(ENTRY_INTS);

  constructor(column: Operand) {
    super();
    this.#codes = new ColumnView(column);
  }

  bind(rows: VectorRows): void {
    this.#codes.bind(rows);
    const { isAbsent, valid, stored } = this.#codes;
    this.isAbsent = isAbsent;
    this.valid = valid;
    if (isAbsent) return;
    if (stored.dictionary.copyHash) this.#copy(rows);
    else this.#compute(rows);
  }

  #copy({ order, from, until }: VectorRows): void {
    const { valid, ints: codes, base, stored } = this.#codes;
    const { dictionary } = stored;
    for (let at = from; at < until; at++) {
      if (valid?.[at] !== 0) dictionary.copyHash!(codes[base + order[at]!]!, this.ints, 2 * at);
    }
  }

  #compute({ source, order, from, until }: VectorRows): void {
    const { valid, ints: codes, base } = this.#codes;
    const { dictionary } = this.#codes.stored;
    const cache = this.#cacheFor(dictionary.size);
    const mask = cache.length / ENTRY_INTS - 1;
    const tag = this.#tags.of(source.index, dictionary);
    const { ints } = this;
    for (let at = from; at < until; at++) {
      if (valid !== undefined && valid[at] === 0) continue;
      const code = codes[base + order[at]!]!;
      const entry = ((code + Math.imul(tag, 0x9e3779b1)) & mask) * ENTRY_INTS;
      if (cache[entry] !== code || cache[entry + 1] !== tag) {
        const { bytes, from: first, length } = dictionary.utf8(code);
        cache[entry] = code;
        cache[entry + 1] = tag;
        cache[entry + 2] = hash32Range(bytes, first, first + length);
        cache[entry + 3] = hash32Range(bytes, first, first + length, 1);
      }
      ints[2 * at] = cache[entry + 2]!;
      ints[2 * at + 1] = cache[entry + 3]!;
    }
  }

  /** The cache grows with the dictionaries, so that a small query allocates little. */
  #cacheFor(strings: number): Int32Array {
    const entries = Math.min(ENTRIES_MAX, 2 ** (32 - Math.clz32(strings)));
    if (this.#cache.length < entries * ENTRY_INTS)
      this.#cache = new Int32Array(entries * ENTRY_INTS);
    return this.#cache;
  }
}
