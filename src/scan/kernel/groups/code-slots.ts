/**
 * Groups rows by the codes that their own source has for a string key. Each distinct code is
 * translated once, and a row then costs one lookup, in one array. With many groups, the number of
 * such arrays decides the speed, because they compete for the processor's caches.
 */
import { grownInts } from '../../../base/collections/group-table.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { Operand, Share } from '../../../operators/api.ts';
import { ColumnView } from '../rows/column-view.ts';
import type { VectorRows } from '../rows/open-tile.ts';
import { NO_DICTIONARY, NO_INTS } from '../rows/vector.ts';
import type { TextOrdinals } from '../texts/text-ordinals.ts';
import { NULL_NUMBER } from './key-values.ts';

/** An entry is 0 if its code is new, this if another thread has its string, or its slot plus 2. */
const FOREIGN = 1;
const FIRST_SLOT = 2;
/** Translating one code by itself takes as long as translating this many in a row. */
const CODES_PER_MISS = 32;

export class CodeSlots {
  /** The result of narrow(), by position. */
  readonly slots = new Int32Array(CHUNK_ROWS_MAX);
  readonly #order = new Int32Array(CHUNK_ROWS_MAX);
  readonly #view: ColumnView;
  readonly #ordinals: TextOrdinals;
  readonly #share: Share;
  readonly #slotOf: (ordinal: number) => number;
  #dictionary = NO_DICTIONARY;
  #entries = NO_INTS;
  /** The entries of earlier sources, by ordinal plus 1. */
  #known = NO_INTS;
  /** After this many further new codes, all those with known strings are translated at once. */
  #missesLeft = 0;

  constructor(
    column: Operand,
    ordinals: TextOrdinals,
    share: Share,
    slotOf: (ordinal: number) => number,
  ) {
    this.#view = new ColumnView(column);
    this.#ordinals = ordinals;
    this.#share = share;
    this.#slotOf = slotOf;
  }

  /** Keeps the rows of this thread's share. All rows of a source must come one after another. */
  narrow(rows: VectorRows): boolean {
    const view = this.#view;
    view.bind(rows);
    if (!view.isAbsent) this.#enter(rows);
    if (view.isAbsent || view.valid !== undefined) this.#lookUpWithNulls(rows);
    else if (!this.#lookUp(rows)) this.#translateNew(rows);
    if (this.#share.of > 1) this.#dropForeign(rows);
    return rows.from < rows.until;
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
  #lookUp({ order, from, until }: VectorRows): boolean {
    const { ints, base } = this.#view;
    const { slots } = this;
    const entries = this.#entries;
    let signs = 0;
    for (let at = from; at < until; at++) {
      const entry = entries[ints[(base + order[at]!) | 0]!]!;
      slots[at] = entry - FIRST_SLOT;
      signs |= entry - FOREIGN;
    }
    return signs >= 0;
  }

  #translateNew({ order, from, until }: VectorRows): void {
    const { ints, base } = this.#view;
    const { slots } = this;
    const positions = this.#order;
    let count = 0;
    for (let at = from; at < until; at++) {
      positions[count] = at;
      count = (count + ((slots[at]! + FOREIGN) >>> 31)) | 0;
    }
    for (let nth = 0; nth < count; nth++)
      slots[positions[nth]!] = this.#slotOfCode(ints[base + order[positions[nth]!]!]!);
  }

  #lookUpWithNulls({ order, from, until }: VectorRows): void {
    const { ints, base, valid, isAbsent } = this.#view;
    let ofNull: number | undefined;
    for (let at = from; at < until; at++) {
      if (isAbsent || valid![at] === 0) {
        ofNull ??= this.#entryOf(NULL_NUMBER) - FIRST_SLOT;
        this.slots[at] = ofNull;
      } else this.slots[at] = this.#slotOfCode(ints[base + order[at]!]!);
    }
  }

  #slotOfCode(code: number): number {
    this.#entries[code] ||= this.#translate(code);
    return this.#entries[code] - FIRST_SLOT;
  }

  #translate(code: number): number {
    const ordinal = this.#ordinals.ordinalOf(code);
    const length = this.#ordinals.table.count + 2;
    if (this.#known.length < length) this.#known = grownInts(this.#known, 2 * length);
    if (--this.#missesLeft === 0) this.#translateKnown();
    this.#known[ordinal + 1] ||= this.#entryOf(ordinal);
    return this.#known[ordinal + 1]!;
  }

  #translateKnown(): void {
    const { mapping } = this.#ordinals;
    const entries = this.#entries;
    const known = this.#known;
    for (let code = Math.min(mapping.length, entries.length) - 1; code >= 0; code--)
      entries[code] = known[mapping[code]!]!;
  }

  #entryOf(ordinal: number): number {
    const { nth, of } = this.#share;
    if (of > 1 && (this.#ordinals.table.hashByteOf(ordinal) * of) >> 8 !== nth) return FOREIGN;
    return FIRST_SLOT + this.#slotOf(ordinal);
  }

  #dropForeign(rows: VectorRows): void {
    const { order, from, until } = rows;
    const { slots } = this;
    const kept = this.#order;
    let count = 0;
    for (let at = from; at < until; at++) {
      const slot = slots[at]!;
      slots[count] = slot;
      kept[count] = order[at]!;
      count = (count + 1 + (slot >> 31)) | 0;
    }
    rows.select(kept, 0, count);
  }
}
