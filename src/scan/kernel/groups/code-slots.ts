/**
 * Finds the group of each row when the only GROUP BY key is a string with many distinct values.
 * vector-run.ts uses it instead of value-groups.ts after expectMany().
 *
 * A row stores a string as a code in the dictionary of its source, a tile or row group. The general
 * path takes two lookups for each row:
 *
 *     code ─► ordinal (the string's number in the whole scan) ─► slot (the index of its group)
 *
 * This class caches the slot of each code, so that a row takes one lookup in one array. With many
 * groups that matters, because the arrays compete for the processor's caches.
 */
import { grownInts } from '../../../base/collections/group-table.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { Operand } from '../../../operators/api.ts';
import { ColumnView } from '../rows/column-view.ts';
import type { VectorRows } from '../rows/open-tile.ts';
import { NO_DICTIONARY, NO_INTS } from '../rows/vector.ts';
import type { TextOrdinals } from '../texts/text-ordinals.ts';
import { NULL_NUMBER } from './key-values.ts';

/** Translating one code on demand takes as long as translating this many in a sequential pass. */
const CODES_PER_MISS = 32;

export class CodeSlots {
  /** The result of lookUp(): the slot of each selected row, by its position in the selection. */
  readonly slots = new Int32Array(CHUNK_ROWS_MAX);
  readonly #missed = new Int32Array(CHUNK_ROWS_MAX);
  readonly #view: ColumnView;
  readonly #ordinals: TextOrdinals;
  readonly #slotOf: (ordinal: number) => number;
  #dictionary = NO_DICTIONARY;
  /** For each code of the dictionary, one more than its slot, or 0 if that is not known yet. */
  #entries = NO_INTS;
  /**
   * Like #entries, but indexed by ordinal plus 1, so it stays valid from one source to the next.
   */
  #known = NO_INTS;
  /** After this many further codes have been translated singly, #translateKnown() runs. */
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

  /** Starts with empty entries if the rows have another dictionary than the previous ones. */
  #enter({ source }: VectorRows): void {
    const { dictionary } = this.#view.stored;
    this.#ordinals.bind(source, dictionary);
    if (dictionary === this.#dictionary) return;
    this.#dictionary = dictionary;
    this.#entries = new Int32Array(dictionary.size);
    this.#missesLeft = Math.ceil(dictionary.size / CODES_PER_MISS);
  }

  /**
   * Looks up the slots of all rows, and writes -1 for a code that has not been translated. Returns
   * false if there is such a code. The loop has no branch, so several cache misses can overlap.
   */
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

  /** Completes #lookUpKnown() by translating the codes at the positions that have -1. */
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

  /** Fills the entries of all codes whose strings already have an ordinal and a slot. */
  #translateKnown(): void {
    const { mapping } = this.#ordinals;
    const entries = this.#entries;
    const known = this.#known;
    for (let code = Math.min(mapping.length, entries.length) - 1; code >= 0; code--)
      entries[code] = known[mapping[code]!]!;
  }
}
