/**
 * Computes approx_distinct() of 64-bit values (numbers, times, or hashes of strings), as an
 * accumulator (accumulator.ts) that aggregate-states.ts creates. Each group, identified by its
 * slot, is counted exactly up to VALUES_MAX values. Beyond that it keeps a sample, whose rate is
 * given by its level (adaptive sampling):
 *
 *     level 0   all values                               1,000 found   about 1,000
 *     level 3   values whose hash begins with 3 zeros    3,000 found   about 3,000 · 2³
 *
 * A slot with more than VALUES_MAX values moves to the next level, which keeps half of them. The
 * result therefore depends only on the values, not on their order or on how they were divided among
 * threads and processes. The standard error is at most 2.2 %.
 */

import { GroupTable, grownInts } from '../../../base/collections/group-table.ts';
import { normalizeDouble } from '../groups/key-values.ts';
import { countColumn } from '../results/results.ts';
import type { ColumnView, RowRange } from '../rows/column-view.ts';
import type { MergingAccumulator, Runs } from './accumulator.ts';

const VALUES_MAX = 4096;
/** Size of the cache of recent values; a power of two. */
const RECENT = 1024;
/** A hash begins with 0 to 32 zeros. */
const LEVELS = 33;
/** With more values in all slots, of some 30 bytes each, the state counts as large. */
const HELD_MAX = 2 ** 20;

const CELL = new Int32Array(2);

type DistinctState = {
  readonly levels: Int32Array;
  /** For each sampled value, its slot and its low and high 32 bits. */
  readonly slots: Int32Array;
  readonly low: Int32Array;
  readonly high: Int32Array;
};

export class DistinctValues implements MergingAccumulator {
  readonly #view: ColumnView;
  readonly #isDouble: boolean;
  /** All pairs of a slot and a value that were ever sampled. They stay when the level rises. */
  #values = new GroupTable(3);
  readonly #value = new Int32Array(3);
  /** A cache of recent (slot, value) pairs, which is faster to probe. */
  readonly #recent = new Int32Array(3 * RECENT).fill(-1);
  #levels: Int32Array = new Int32Array(0);
  /** The size of each slot's sample: its values whose hash has at least `level` leading zeros. */
  #found: Int32Array = new Int32Array(0);
  /**
   * For each slot and level, the number of values whose hash has exactly that many leading zeros.
   */
  #byLevel: Int32Array = new Int32Array(0);

  constructor(view: ColumnView, type: 'double' | 'integer') {
    this.#view = view;
    this.#isDouble = type === 'double';
  }

  get isLarge(): boolean {
    return this.#values.count > HELD_MAX;
  }

  reserve(slots: number): void {
    this.#levels = grownInts(this.#levels, slots);
    this.#found = grownInts(this.#found, slots);
    this.#byLevel = grownInts(this.#byLevel, slots * LEVELS);
  }

  clear(slots: number): void {
    this.#values = new GroupTable(3);
    this.#recent.fill(-1);
    this.#levels.fill(0, 0, slots);
    this.#found.fill(0, 0, slots);
    this.#byLevel.fill(0, 0, slots * LEVELS);
  }

  add({ count, slots, from, until }: Runs): void {
    const { ints, base, valid, isAbsent } = this.#view;
    if (isAbsent) return;
    for (let i = 0; i < count; i++) {
      const slot = slots[i]!;
      for (let row = from[i]!; row < until[i]!; row++) {
        if (valid !== undefined && valid[row] === 0) continue;
        this.#add(slot, ints[(base + row) * 2]!, ints[(base + row) * 2 + 1]!);
      }
    }
  }

  addRows(slots: Int32Array, { from, until }: RowRange): void {
    const { ints, base, valid, isAbsent } = this.#view;
    if (isAbsent) return;
    for (let at = from; at < until; at++) {
      if (valid?.[at] !== 0)
        this.#add(slots[at]!, ints[(base + at) * 2]!, ints[(base + at) * 2 + 1]!);
    }
  }

  #add(slot: number, lowBits: number, highBits: number): void {
    CELL[0] = lowBits;
    CELL[1] = highBits;
    if (this.#isDouble) normalizeDouble(CELL);
    const low = CELL[0];
    const cell = CELL[1];
    const hash = hashOf(low, cell);
    const level = Math.clz32(hash);
    if (level < this.#levels[slot]!) return;
    const recent = (hash & (RECENT - 1)) * 3;
    const seen = this.#recent;
    if (seen[recent] === slot && seen[recent + 1] === low && seen[recent + 2] === cell) return;
    seen[recent] = slot;
    seen[recent + 1] = low;
    seen[recent + 2] = cell;
    this.#value[0] = slot;
    this.#value[1] = low;
    this.#value[2] = cell;
    const known = this.#values.count;
    if (this.#values.slotOf(this.#value) < known) return;
    this.#byLevel[slot * LEVELS + level]!++;
    this.#found[slot]!++;
    while (this.#found[slot]! > VALUES_MAX) this.#rise(slot);
  }

  /** Moves a slot to the next level, and stops counting the values that leave its sample. */
  #rise(slot: number): void {
    const level = this.#levels[slot]!++;
    this.#found[slot]! -= this.#byLevel[slot * LEVELS + level]!;
  }

  shared(slots: number): DistinctState {
    const [ofSlot, low, high] = this.#values.cells as [Int32Array, Int32Array, Int32Array];
    const sampled = Int32Array.from({ length: this.#values.count }, (_, at) => at).filter(
      (at) => Math.clz32(hashOf(low[at]!, high[at]!)) >= this.#levels[ofSlot[at]!]!,
    );
    return {
      levels: this.#levels.slice(0, slots),
      slots: sampled.map((at) => ofSlot[at]!),
      low: sampled.map((at) => low[at]!),
      high: sampled.map((at) => high[at]!),
    };
  }

  merge({ levels, slots, low, high }: DistinctState, slotOf: Int32Array): void {
    for (let other = 0; other < levels.length; other++) {
      const slot = slotOf[other]!;
      while (this.#levels[slot]! < levels[other]!) this.#rise(slot);
    }
    for (let at = 0; at < slots.length; at++) this.#add(slotOf[slots[at]!]!, low[at]!, high[at]!);
  }

  readonly column = countColumn((slot) => this.#found[slot]! * 2 ** this.#levels[slot]!);
}

/** Hashes a 64-bit value so that every bit of the result depends on all bits of the value. */
function hashOf(low: number, high: number): number {
  let hash = Math.imul(low ^ (low >>> 16), 0x85ebca6b) ^ high;
  hash = Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d);
  hash = Math.imul(hash ^ (hash >>> 12), 0x297a2d39);
  return hash ^ (hash >>> 15);
}
