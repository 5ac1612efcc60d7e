/**
 * Computes count(DISTINCT x) of a string column exactly, as an accumulator (accumulator.ts) that
 * aggregate-states.ts creates. Each string is translated to its ordinal, a small integer
 * (texts/text-ordinals.ts). Each group, identified by its slot, has a bitmap of the ordinals that
 * it has seen, in words of 32 bits:
 *
 *     slot 0  ordinals 1, 2, 1, 33  ─►  word (0, 0): 110   word (0, 1): 10  ─►  3
 *
 * The first slots have dense bitmaps, which are plain arrays. That would take too much memory for
 * many groups, so the other slots keep only their non-zero words, in a hash table. A dense bitmap
 * grows with the number of strings. If the memory for dense bitmaps is used up, it keeps its size,
 * and its further words go into the hash table too.
 */

import { grownInts } from '../../../base/collections/group-table.ts';
import type { KernelColumn } from '../../../operators/api.ts';
import { NULL_NUMBER } from '../groups/key-values.ts';
import { PairTable } from '../groups/pair-table.ts';
import { ValueKey } from '../groups/value-keys.ts';
import { countColumn } from '../results/results.ts';
import { ColumnView } from '../rows/column-view.ts';
import { IN_PLACE, SliceRows, type VectorRows } from '../rows/open-tile.ts';
import { seriesCode } from '../rows/series-filter.ts';
import { NO_INTS } from '../rows/vector.ts';
import { extendedInts } from '../small-arrays.ts';
import type { TextOrdinals } from '../texts/text-ordinals.ts';
import type { MergingAccumulator, Runs } from './accumulator.ts';

/** With more pairs of a slot and a string, of up to 36 bytes each, the state counts as large. */
const PAIRS_MAX = 2 ** 20;
/** The memory of a word with its entry in the hash table, just after that has grown. */
const WORD_BYTES = 72;

/** The limits on the total size of the dense bitmaps, and on their number. */
const DENSE_BYTES_MAX = 64 * 1024 * 1024;
const DENSE_SLOTS_MAX = 1024;

/** The state that is sent for merging: pairs of a slot and an index into `texts`. */
export type DistinctTextState = {
  readonly slots: Int32Array;
  readonly numbers: Int32Array;
  readonly texts: readonly string[];
};

/** The state that is sent if no other thread has the same strings, so that counts can be added. */
type DisjointCounts = { readonly counts: Int32Array };

const ONE = new Int32Array(1);

export class DistinctTexts implements MergingAccumulator {
  readonly #column: KernelColumn;
  readonly #key: ValueKey;
  readonly #isDisjoint: boolean;
  /** The bitmaps of the first slots. */
  #dense: Int32Array[] = [];
  #denseBytes = 0;
  /** Set once a dense bitmap could not grow. None grows afterwards, so a word has only one place. */
  #isDenseFull = false;
  /** Maps a slot and the index of a word in its sparse bitmap to an index into #words. */
  #places = new PairTable();
  #words: Int32Array = new Int32Array(0);
  /** The number of bits that are set. */
  #pairs = 0;
  #counts: Int32Array = new Int32Array(0);
  /**
   * The ordinal that all current rows have, if they are of one series and the column is a dimension
   * or the measure name. Otherwise each row has its own, in `#key.numbers`.
   */
  #number: number | undefined;

  constructor(column: KernelColumn, ordinals: TextOrdinals, isDisjoint = false) {
    this.#isDisjoint = isDisjoint;
    this.#column = column;
    this.#key = new ValueKey(new ColumnView(column), 'varchar', ordinals);
  }

  get isLarge(): boolean {
    return this.#pairs > PAIRS_MAX;
  }

  get bytes(): number {
    return this.#places.count * WORD_BYTES + this.#denseBytes;
  }

  reserve(slots: number): void {
    this.#counts = grownInts(this.#counts, slots);
  }

  clear(slots: number): void {
    this.#dense = [];
    this.#denseBytes = 0;
    this.#isDenseFull = false;
    this.#places = new PairTable();
    this.#words = new Int32Array(0);
    this.#pairs = 0;
    this.#counts.fill(0, 0, slots);
  }

  bind(rows: VectorRows): void {
    if (rows instanceof SliceRows && this.#column.kind !== 'measure') {
      const { tile, series } = rows;
      const code = seriesCode(tile, series, this.#column);
      const { texts } = this.#key.values;
      this.#number = code < 0 ? NULL_NUMBER : texts.ofUtf8(tile.reader.dictionary.utf8(code));
    } else {
      this.#number = undefined;
      this.#key.bind(rows);
      this.#key.number(rows, { positions: IN_PLACE, from: rows.from, until: rows.until });
    }
  }

  add({ count, slots, from, until }: Runs): void {
    const { numbers } = this.#key;
    for (let i = 0; i < count; i++) {
      if (this.#number === undefined) this.#addAll(slots[i]!, numbers, from[i]!, until[i]!);
      else this.#add(slots[i]!, this.#number);
    }
  }

  #add(slot: number, number: number): void {
    ONE[0] = number;
    this.#addAll(slot, ONE, 0, 1);
  }

  #addAll(slot: number, numbers: Int32Array, from: number, until: number): void {
    const bitmap = this.#bitmapOf(slot);
    let added = 0;
    for (let at = from, last = NULL_NUMBER; at < until; at++) {
      const number = numbers[at]!;
      if (number === last || number === NULL_NUMBER) continue;
      last = number;
      const word = number >>> 5;
      added += word < bitmap.length ? setBit(bitmap, word, number) : this.#addSparse(slot, number);
    }
    this.#counts[slot]! += added;
    this.#pairs += added;
  }

  /**
   * Returns the dense part of a slot's bitmap, which may be empty. As far as the limits allow, it has
   * room for all known strings.
   */
  #bitmapOf(slot: number): Int32Array {
    const dense = this.#dense;
    const words = (this.#key.values.texts.count >>> 5) + 1;
    if (slot >= dense.length) {
      if (slot >= DENSE_SLOTS_MAX || 4 * words * slot > DENSE_BYTES_MAX) return NO_INTS;
      while (dense.length <= slot) dense.push(NO_INTS);
    }
    const old = dense[slot]!;
    if (old.length >= words || this.#isDenseFull) return old;
    const length = Math.max(words, old.length * 2);
    const bytes = this.#denseBytes + 4 * (length - old.length);
    this.#isDenseFull = bytes > DENSE_BYTES_MAX;
    if (this.#isDenseFull) return old;
    this.#denseBytes = bytes;
    dense[slot] = extendedInts(old, length);
    return dense[slot];
  }

  #addSparse(slot: number, number: number): number {
    const place = this.#places.numberOf(slot, number >>> 5);
    if (place === this.#words.length) this.#words = grownInts(this.#words, 2 * place + 16);
    return setBit(this.#words, place, number);
  }

  shared(slots: number): DistinctTextState | DisjointCounts {
    return this.#isDisjoint ? { counts: this.#counts.subarray(0, slots) } : this.#allPairs();
  }

  /**
   * Lists the bits that are set. The strings are renumbered so that only those in use are sent,
   * because the table of ordinals may have others too.
   */
  #allPairs(): DistinctTextState {
    const { lefts, rights, count } = this.#places;
    const table = this.#key.values.texts;
    const [slots, numbers] = [new Int32Array(this.#pairs), new Int32Array(this.#pairs)];
    const renumbered = new Int32Array(table.count + 1);
    const texts: string[] = [];
    let pair = 0;
    const list = (slot: number, position: number, bits: number): void => {
      for (let word = bits; word !== 0; word &= word - 1) {
        const ordinal = 32 * position + 31 - Math.clz32(word & -word);
        renumbered[ordinal] ||= texts.push(table.text(ordinal));
        slots[pair] = slot;
        numbers[pair++] = renumbered[ordinal] - 1;
      }
    };
    for (const [slot, bitmap] of this.#dense.entries())
      for (let at = 0; at < bitmap.length; at++) list(slot, at, bitmap[at]!);
    for (let place = 0; place < count; place++)
      list(lefts[place]!, rights[place]!, this.#words[place]!);
    return { slots, numbers, texts };
  }

  merge(state: DistinctTextState | DisjointCounts, slotOf: Int32Array): void {
    if ('counts' in state) {
      for (const [at, count] of state.counts.entries()) this.#counts[slotOf[at]!]! += count;
      return;
    }
    const { slots, numbers, texts } = state;
    const own = texts.map((text) => this.#key.values.texts.ofText(text));
    for (let at = 0; at < slots.length; at++) this.#add(slotOf[slots[at]!]!, own[numbers[at]!]!);
  }

  readonly column = countColumn((slot) => this.#counts[slot]!);
}

/** Sets bit `number % 32` of a word. Returns 1 if it was not set before, and otherwise 0. */
function setBit(words: Int32Array, at: number, number: number): number {
  const word = words[at]!;
  words[at] = word | (1 << number);
  return ~(word >>> number) & 1;
}
