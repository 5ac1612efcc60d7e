/**
 * Groups rows by the codes that their own source has for a string key. Each distinct code is
 * translated once, and a row then costs one lookup, in one array. With many groups, the number of
 * such arrays decides the speed, because they compete for the processor's caches.
 */
import { grownInts } from '../../../base/collections/group-table.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { Operand } from '../../../operators/api.ts';
import { ColumnView } from '../rows/column-view.ts';
import type { VectorRows } from '../rows/open-tile.ts';
import { NO_DICTIONARY, NO_INTS } from '../rows/vector.ts';
import type { TextOrdinals } from '../texts/text-ordinals.ts';
import { NULL_NUMBER } from './key-values.ts';

/** Translating one code by itself takes as long as translating this many in a row. */
const CODES_PER_MISS = 32;

export class CodeSlots {
  /** The result of lookUp(), by position. */
  readonly slots = new Int32Array(CHUNK_ROWS_MAX);
  readonly #missed = new Int32Array(CHUNK_ROWS_MAX);
  readonly #view: ColumnView;
  readonly #ordinals: TextOrdinals;
  readonly #slotOf: (ordinal: number) => number;
  #dictionary = NO_DICTIONARY;
  /** For each code of the dictionary, one more than its slot, or 0 if that is not known yet. */
  #entries = NO_INTS;
  /** The entries of earlier sources, by ordinal plus 1. */
  #known = NO_INTS;
  /** After this many further new codes, all those with known strings are translated at once. */
  #missesLeft = 0;

  constructor(column: Operand, ordinals: TextOrdinals, slotOf: (ordinal: number) => number) {
    this.#view = new ColumnView(column);
    this.#ordinals = ordinals;
    this.#slotOf = slotOf;
  }

  /** Finds the slot of each row. All rows of a source must come one after another. */
  lookUp(rows: VectorRows): void {
    const view = this.#view;
    view.bind(rows);
    if (!view.isAbsent) this.#enter(rows);
    if (view.isAbsent || view.valid !== undefined) this.#lookUpWithNulls(rows);
    else if (!this.#lookUpKnown(rows)) this.#translateNew(rows);
  }

  #enter({ source }: VectorRows): void {
    const { dictionary } = this.#view.stored;
    this.#ordinals.bind(source, dictionary);
    if (dictionary === this.#dictionary) return;
    this.#dictionary = dictionary;
    this.#entries = new Int32Array(dictionary.size);
    this.#missesLeft = Math.ceil(dictionary.size / CODES_PER_MISS);
  }

  /** Returns false if a code is new. Without a branch, several cache misses can overlap. */
  #lookUpKnown({ order, from, until }: VectorRows): boolean {
    const { ints, base } = this.#view;
    const { slots } = this;
    const entries = this.#entries;
    let signs = 0;
    for (let at = from; at < until; at++) {
      const slot = entries[ints[(base + order[at]!) | 0]!]! - 1;
      slots[at] = slot;
      signs |= slot;
    }
    return signs >= 0;
  }

  #translateNew({ order, from, until }: VectorRows): void {
    const { ints, base } = this.#view;
    const { slots } = this;
    const positions = this.#missed;
    let count = 0;
    for (let at = from; at < until; at++) {
      positions[count] = at;
      count = (count + (slots[at]! >>> 31)) | 0;
    }
    for (let nth = 0; nth < count; nth++)
      slots[positions[nth]!] = this.#slotOfCode(ints[base + order[positions[nth]!]!]!);
  }

  #lookUpWithNulls({ order, from, until }: VectorRows): void {
    const { ints, base, valid, isAbsent } = this.#view;
    let ofNull: number | undefined;
    for (let at = from; at < until; at++) {
      if (isAbsent || valid![at] === 0) {
        ofNull ??= this.#slotOf(NULL_NUMBER);
        this.slots[at] = ofNull;
      } else this.slots[at] = this.#slotOfCode(ints[base + order[at]!]!);
    }
  }

  #slotOfCode(code: number): number {
    this.#entries[code] ||= this.#translate(code);
    return this.#entries[code] - 1;
  }

  #translate(code: number): number {
    const ordinal = this.#ordinals.ordinalOf(code);
    const length = this.#ordinals.table.count + 2;
    if (this.#known.length < length) this.#known = grownInts(this.#known, 2 * length);
    if (--this.#missesLeft === 0) this.#translateKnown();
    this.#known[ordinal + 1] ||= 1 + this.#slotOf(ordinal);
    return this.#known[ordinal + 1]!;
  }

  #translateKnown(): void {
    const { mapping } = this.#ordinals;
    const entries = this.#entries;
    const known = this.#known;
    for (let code = Math.min(mapping.length, entries.length) - 1; code >= 0; code--)
      entries[code] = known[mapping[code]!]!;
  }
}
