/**
 * Counts the distinct strings of a column in each slot, exactly. Each slot has a sparse bitmap of
 * their ordinals, whose words are found through a hash table.
 *
 *     slot 0  ordinals 1, 2, 1, 33  ─►  word (0, 0): 110   word (0, 1): 10  ─►  3
 */

import { grownInts } from '../../../base/group-table.ts';
import { NULL_NUMBER } from '../groups/key-values.ts';
import { PairTable } from '../groups/pair-table.ts';
import { ValueKey } from '../groups/value-keys.ts';
import { countColumn } from '../results/results.ts';
import { ColumnView } from '../rows/column-view.ts';
import { SliceRows, type VectorRows } from '../rows/open-tile.ts';
import { seriesCode } from '../rows/series-filter.ts';
import { vectorLoops } from '../rows/vector-loops.ts';
import type { KernelColumn } from '../scan-kernel.ts';
import type { TextOrdinals } from '../texts/text-ordinals.ts';
import type { MergingAccumulator, Runs } from './accumulator.ts';

/** With more pairs, of up to 36 bytes each, a block of results is complete. */
const PAIRS_MAX = 2 ** 20;
/** The memory of a word with its entry in the hash table, just after that has grown. */
const WORD_BYTES = 72;

/** Pairs of a slot and the number of a string. */
export type DistinctTextState = {
  readonly slots: Int32Array;
  readonly numbers: Int32Array;
  readonly texts: readonly string[];
};

export class DistinctTexts implements MergingAccumulator {
  readonly #column: KernelColumn;
  readonly #key: ValueKey;
  /** Numbers the words by their slot and their position in its bitmap. */
  #places = new PairTable();
  #words: Int32Array = new Int32Array(0);
  /** The number of bits that are set. */
  #pairs = 0;
  #counts: Int32Array = new Int32Array(0);
  /** The number of the string that all bound rows have, if it belongs to their series. */
  #number: number | undefined;

  constructor(column: KernelColumn, ordinals: TextOrdinals) {
    this.#column = column;
    this.#key = new ValueKey(new ColumnView(column), 'varchar', ordinals);
  }

  get isLarge(): boolean {
    return this.#pairs > PAIRS_MAX;
  }

  get bytes(): number {
    return this.#places.count * WORD_BYTES;
  }

  reserve(slots: number): void {
    this.#counts = grownInts(this.#counts, slots);
  }

  clear(slots: number): void {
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
      const loops = vectorLoops();
      loops.beginRuns(rows);
      this.#key.bind(rows);
      this.#key.splitRuns(rows);
      const until = loops.listRuns(rows, rows.until - rows.from);
      this.#key.number(rows, { positions: loops.runStarts, from: 0, until });
    }
  }

  add({ count, slots, until }: Runs): void {
    if (this.#number !== undefined) {
      for (let i = 0; i < count; i++) this.#add(slots[i]!, this.#number);
      return;
    }
    const { numbers } = this.#key;
    const { runStarts } = vectorLoops();
    // The runs of slots and those of strings both cover the rows in order.
    for (let i = 0, run = 0; i < count; ) {
      this.#add(slots[i]!, numbers[run]!);
      const ahead = until[i]! - runStarts[run + 1]!;
      if (ahead <= 0) i++;
      if (ahead >= 0) run++;
    }
  }

  #add(slot: number, number: number): void {
    if (number === NULL_NUMBER) return;
    const place = this.#places.numberOf(slot, number >>> 5);
    if (place === this.#words.length) this.#words = grownInts(this.#words, 2 * place + 16);
    const word = this.#words[place]!;
    const added = ~(word >>> (number & 31)) & 1;
    this.#words[place] = word | (1 << (number & 31));
    this.#counts[slot]! += added;
    this.#pairs += added;
  }

  /** The pairs are those of all slots. Their strings are renumbered, as the table may have more. */
  shared(): DistinctTextState {
    const { lefts, rights, count } = this.#places;
    const table = this.#key.values.texts;
    const [slots, numbers] = [new Int32Array(this.#pairs), new Int32Array(this.#pairs)];
    const renumbered = new Int32Array(table.count + 1);
    const texts: string[] = [];
    for (let place = 0, pair = 0; place < count; place++) {
      for (let word = this.#words[place]!; word !== 0; word &= word - 1) {
        const ordinal = 32 * rights[place]! + 31 - Math.clz32(word & -word);
        renumbered[ordinal] ||= texts.push(table.text(ordinal));
        slots[pair] = lefts[place]!;
        numbers[pair++] = renumbered[ordinal] - 1;
      }
    }
    return { slots, numbers, texts };
  }

  merge({ slots, numbers, texts }: DistinctTextState, slotOf: Int32Array): void {
    const own = texts.map((text) => this.#key.values.texts.ofText(text));
    for (let at = 0; at < slots.length; at++) this.#add(slotOf[slots[at]!]!, own[numbers[at]!]!);
  }

  readonly column = countColumn((slot) => this.#counts[slot]!);
}
