/**
 * Counts the distinct values of a dimension, or of the measure name, in each slot.
 *
 *     slot 0  host a, b, a  ─►  pairs (0, a), (0, b)  ─►  2
 *
 * All rows of a slice have the same value, so each of its runs is visited once.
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
import type { MergingAccumulator, Runs } from './accumulator.ts';

/** With more pairs, of some 30 bytes each, a block of results is complete. */
const PAIRS_MAX = 2 ** 20;

/** Pairs of a slot and the number of a string. */
export type DistinctTextState = {
  readonly slots: Int32Array;
  readonly numbers: Int32Array;
  readonly texts: readonly string[];
};

export class DistinctTexts implements MergingAccumulator {
  readonly #column: KernelColumn;
  readonly #key: ValueKey;
  #pairs = new PairTable();
  #counts: Int32Array = new Int32Array(0);
  /** The number of the string that all bound rows have, if they are a slice. */
  #number: number | undefined;

  constructor(column: KernelColumn) {
    this.#column = column;
    this.#key = new ValueKey(new ColumnView(column), 'varchar');
  }

  get isLarge(): boolean {
    return this.#pairs.count > PAIRS_MAX;
  }

  reserve(slots: number): void {
    this.#counts = grownInts(this.#counts, slots);
  }

  clear(slots: number): void {
    this.#pairs = new PairTable();
    this.#counts.fill(0, 0, slots);
  }

  bind(rows: VectorRows): void {
    if (rows instanceof SliceRows) {
      const { tile, series } = rows;
      const code = seriesCode(tile, series, this.#column);
      this.#number = code < 0 ? NULL_NUMBER : this.#key.values.ofText(tile.dictionary.text(code));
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
    const known = this.#pairs.count;
    if (number !== NULL_NUMBER && this.#pairs.numberOf(slot, number) === known)
      this.#counts[slot]!++;
  }

  /** The pairs are those of all slots that are in use. */
  shared(): DistinctTextState {
    const { lefts, rights, count } = this.#pairs;
    const { texts } = this.#key.values;
    return { slots: lefts.slice(0, count), numbers: rights.slice(0, count), texts };
  }

  merge({ slots, numbers, texts }: DistinctTextState, slotOf: Int32Array): void {
    const own = texts.map((text) => this.#key.values.ofText(text));
    for (let at = 0; at < slots.length; at++) this.#add(slotOf[slots[at]!]!, own[numbers[at]!]!);
  }

  readonly column = countColumn((slot) => this.#counts[slot]!);
}
