/**
 * Implements `GROUP BY bin(time, …)` for kernel-run.ts. The input is a slice: up to 1,024 rows of
 * one series, in order of time. The rows of each bin are therefore adjacent, and it is enough to
 * find where each such run ends. Most runs are in the bin after that of the previous run, whose
 * start is found by one addition. Only other bins need a division.
 *
 * Times are nanoseconds since 1970, which a double cannot hold exactly, and BigInts are slow. They
 * are therefore handled as their low and high 32 bits. For the division, a time is converted to its
 * distance from the base, the start of some nearby bin. If that distance exceeds 2^52, the row's
 * own bin becomes the new base, so that the arithmetic stays exact.
 */

import { assert } from '../../../base/assert.ts';
import { ChunkTimes } from '../../../memory/api.ts';
import { BIN_NANOS_MAX, BIN_NANOS_MIN } from '../../../operators/api.ts';
import { IN_PLACE, type SliceRows } from '../rows/open-tile.ts';

const LIMB = 2 ** 32;
const EXACT_MAX = 2 ** 52;
/** After a run with fewer rows than this, the end of the next is found by a linear search. */
const WALKED_ROWS_MAX = 32;

/** Receives the rows at the positions [from, until). */
type AddRun = (from: number, until: number) => void;

export class TimeBins {
  readonly #nanos: bigint;
  readonly #size: number;
  readonly #sizeLow: number;
  readonly #sizeHigh: number;
  readonly #group: Int32Array;
  readonly #times = new ChunkTimes();
  #order: Int32Array = IN_PLACE;
  #baseLow = 0;
  #baseHigh = 0;
  #hasBase = false;
  /** The halves of the time at which the current bin ends. The high one may exceed 32 bits. */
  #endLow = 0;
  #endHigh = 0;
  /** The length of the previous run, which usually predicts the next. */
  #guess = 1;

  /**
   * `nanos` is the width of a bin. `group` is the caller's grouping key, into whose elements 1 and
   * 2 the low and high halves of each bin's start are written.
   */
  constructor(nanos: bigint, group: Int32Array) {
    assert(nanos >= BIN_NANOS_MIN && nanos <= BIN_NANOS_MAX, 'bins are of a size that is exact');
    this.#nanos = nanos;
    this.#size = Number(nanos);
    this.#sizeLow = this.#size | 0;
    this.#sizeHigh = Math.floor(this.#size / LIMB);
    this.#group = group;
  }

  /**
   * Calls `add` with the positions of each run of selected rows, after writing its bin to `group`.
   */
  cut({ tile, slice, order, from, until }: SliceRows, add: AddRun): void {
    const { reader } = tile;
    this.#order = order;
    reader.timesOf(slice, this.#times);
    for (let row = from; row < until;) {
      if (row > from) this.#nextBin();
      if (row === from || !this.#isInBin(row)) this.#findBin(row);
      const end = this.#end(row, until);
      this.#guess = end - row;
      add(row, end);
      row = end;
    }
  }

  /** Moves to the bin that starts where the current one ends. */
  #nextBin(): void {
    const start = this.#endLow;
    this.#group[1] = start;
    this.#group[2] = this.#endHigh;
    this.#endLow = (start + this.#sizeLow) | 0;
    this.#endHigh += this.#sizeHigh + (this.#endLow >>> 0 < start >>> 0 ? 1 : 0);
  }

  /** Moves to the bin of the row. */
  #findBin(row: number): void {
    // The times of a table's slices are mostly near each other, so the base seldom changes.
    if (!this.#hasBase || Math.abs(this.#since(row)) > EXACT_MAX) this.#rebase(row);
    const since = Math.floor(this.#since(row) / this.#size) * this.#size;
    const sinceHigh = Math.floor(since / LIMB);
    const low = this.#baseLow + (since - sinceHigh * LIMB);
    this.#endLow = low | 0;
    // The start of the row's bin is stored as the current end, so that #nextBin() moves to that
    // bin.
    this.#endHigh = this.#baseHigh + sinceHigh + (low >= LIMB ? 1 : 0);
    this.#nextBin();
  }

  /** Whether the row is before the end of the current bin. */
  #isInBin(row: number): boolean {
    return this.#times.isBefore(this.#order[row]!, this.#endLow, this.#endHigh);
  }

  /**
   * Returns the nanoseconds since the base. They are exact up to 2^53, and have the right order
   * beyond.
   */
  #since(row: number): number {
    const { lo, hi } = this.#times.seek(this.#order[row]!);
    return (hi - this.#baseHigh) * LIMB + ((lo >>> 0) - this.#baseLow);
  }

  /** Makes the start of the row's bin the base. */
  #rebase(row: number): void {
    const time = this.#times.nanosAt(this.#order[row]!);
    const rest = time % this.#nanos;
    const start = time - (rest < 0n ? rest + this.#nanos : rest);
    this.#baseLow = Number(BigInt.asUintN(32, start));
    this.#baseHigh = Number(start >> 32n);
    this.#hasBase = true;
  }

  /**
   * Does the work of #end() by a linear search, for short runs of times that are stored plainly.
   * Such times are often irregular, so the guess fails and a binary search mispredicts its
   * branches. The first loop compares only the high halves.
   */
  #walk(row: number, until: number): number {
    const { ints, at } = this.#times;
    const order = this.#order;
    const high = this.#endHigh;
    let end = row + 1;
    while (end < until && ints[(at + (order[end]! << 1) + 1) | 0]! < high) end++;
    while (end < until && this.#isInBin(end)) end++;
    return end;
  }

  /**
   * Returns the position of the first row after the current bin, which contains `row`. It first
   * tries the length of the previous run, and then an exponential and a binary search.
   */
  #end(row: number, until: number): number {
    if (this.#times.isPlain && this.#guess < WALKED_ROWS_MAX) return this.#walk(row, until);
    const guess = Math.min(row + this.#guess, until);
    if (this.#isInBin(guess - 1) && (guess === until || !this.#isInBin(guess))) {
      return guess;
    }
    let low = row + 1;
    let high = low;
    for (let step = 1; high < until && this.#isInBin(high); step *= 2) {
      low = high + 1;
      high = Math.min(high + step, until);
    }
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#isInBin(middle)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
