/**
 * Counts the distinct values of a dimension, or of the measure name, in each slot.
 *
 *     slot 0  host a, b, a  ─►  pairs (0, a), (0, b)  ─►  2
 *
 * All rows of a series have the same value, so each run of rows is visited once.
 */

import { GroupTable, grownInts } from '../../../base/group-table.ts';
import { countColumn } from '../results/results.ts';
import type { SliceRows } from '../rows/open-tile.ts';
import { seriesCode } from '../rows/series-filter.ts';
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
  readonly #numbers = new Map<string, number>();
  #pairs = new GroupTable(2);
  readonly #pair = new Int32Array(2);
  #counts: Int32Array = new Int32Array(0);
  /** The number of the current series' string, or -1 if it has none. */
  #number = -1;

  constructor(column: KernelColumn) {
    this.#column = column;
  }

  get isLarge(): boolean {
    return this.#pairs.count > PAIRS_MAX;
  }

  reserve(slots: number): void {
    this.#counts = grownInts(this.#counts, slots);
  }

  clear(slots: number): void {
    this.#pairs = new GroupTable(2);
    this.#counts.fill(0, 0, slots);
  }

  bind({ tile, series }: SliceRows): void {
    const code = seriesCode(tile, series, this.#column);
    this.#number = code < 0 ? -1 : this.#numberOf(tile.dictionary.text(code));
  }

  add({ count, slots }: Runs): void {
    if (this.#number < 0) return;
    for (let i = 0; i < count; i++) this.#add(slots[i]!, this.#number);
  }

  #add(slot: number, number: number): void {
    const known = this.#pairs.count;
    this.#pair[0] = slot;
    this.#pair[1] = number;
    if (this.#pairs.slotOf(this.#pair) === known) this.#counts[slot]!++;
  }

  #numberOf(text: string): number {
    const known = this.#numbers.get(text);
    if (known !== undefined) return known;
    this.#numbers.set(text, this.#numbers.size);
    return this.#numbers.size - 1;
  }

  /** The pairs are those of all slots that are in use. */
  shared(): DistinctTextState {
    const [slots, numbers] = this.#pairs.cells as [Int32Array, Int32Array];
    const { count } = this.#pairs;
    const texts = [...this.#numbers.keys()];
    return { slots: slots.slice(0, count), numbers: numbers.slice(0, count), texts };
  }

  merge({ slots, numbers, texts }: DistinctTextState, slotOf: Int32Array): void {
    const own = texts.map((text) => this.#numberOf(text));
    for (let at = 0; at < slots.length; at++) this.#add(slotOf[slots[at]!]!, own[numbers[at]!]!);
  }

  readonly column = countColumn((slot) => this.#counts[slot]!);
}
