/**
 * Cuts the rows of a slice, which are in order of time, into runs of one bin each.
 *
 * Nanoseconds since 1970 do not fit a double. So times are counted from the start of a bin near by,
 * the base, which is exact up to 2^52. The bin of a row that is further away becomes the new base.
 * Bins are numbered from 1970 on. As they last a millisecond or more, their numbers are exact.
 */
import { assert } from '../../../base/assert.ts';
import { NO_INTS } from '../rows/column-view.ts';
import { IN_PLACE, type SliceRows } from '../rows/open-tile.ts';

export const BIN_NANOS_MIN = 1_000_000n;
export const BIN_NANOS_MAX = 1n << 52n;

const LIMB = 2 ** 32;
const EXACT_MAX = 2 ** 52;

/** Receives the rows at the positions [from, until). */
type AddRun = (from: number, until: number) => void;

export class TimeBins {
  readonly #nanos: bigint;
  readonly #size: number;
  readonly #group: Int32Array;
  #ints: Int32Array = NO_INTS;
  #order: Int32Array = IN_PLACE;
  #at = 0;
  #baseLow = 0;
  #baseHigh = 0;
  #hasBase = false;
  /** The length of the previous run, which usually predicts the next. */
  #guess = 1;

  /** `group` holds the index of a series group; the start of each bin is written after it. */
  constructor(nanos: bigint, group: Int32Array) {
    assert(nanos >= BIN_NANOS_MIN && nanos <= BIN_NANOS_MAX, 'bins are of a size that is exact');
    this.#nanos = nanos;
    this.#size = Number(nanos);
    this.#group = group;
  }

  /**
   * Calls `add` with the positions of each run of selected rows, after writing its bin to `group`.
   */
  cut({ tile, slice, order, from, until }: SliceRows, add: AddRun): void {
    const { reader } = tile;
    this.#order = order;
    this.#ints = reader.slabs.i32[reader.slabOf(slice)]!;
    this.#at = reader.timeByte(slice) >>> 2;
    // The times of a table's slices are mostly near each other, so the base seldom changes.
    if (!this.#hasBase || Math.abs(this.#since(from)) > EXACT_MAX) this.#rebase(from);
    for (let row = from; row < until; ) {
      let since = this.#since(row);
      if (since > EXACT_MAX) {
        this.#rebase(row);
        since = this.#since(row);
      }
      const bin = Math.floor(since / this.#size);
      const end = this.#end(row, until, (bin + 1) * this.#size);
      this.#guess = end - row;
      this.#setBin(bin);
      add(row, end);
      row = end;
    }
  }

  #setBin(bin: number): void {
    const since = bin * this.#size;
    const sinceHigh = Math.floor(since / LIMB);
    const low = this.#baseLow + (since - sinceHigh * LIMB);
    const carry = low >= LIMB ? 1 : 0;
    this.#group[1] = low - carry * LIMB;
    this.#group[2] = this.#baseHigh + sinceHigh + carry;
  }

  /**
   * Returns the nanoseconds since the base. They are exact up to 2^53, and have the right order
   * beyond.
   */
  #since(row: number): number {
    const at = this.#at + this.#order[row]! * 2;
    return (
      (this.#ints[at + 1]! - this.#baseHigh) * LIMB + ((this.#ints[at]! >>> 0) - this.#baseLow)
    );
  }

  #rebase(row: number): void {
    const at = this.#at + this.#order[row]! * 2;
    const time = (BigInt(this.#ints[at + 1]!) << 32n) | BigInt(this.#ints[at]! >>> 0);
    const rest = time % this.#nanos;
    const start = time - (rest < 0n ? rest + this.#nanos : rest);
    this.#baseLow = Number(BigInt.asUintN(32, start));
    this.#baseHigh = Number(start >> 32n);
    this.#hasBase = true;
  }

  /** Returns the first row whose time is at or after the limit. The time of `row` is before it. */
  #end(row: number, until: number, limit: number): number {
    const guess = Math.min(row + this.#guess, until);
    if (this.#since(guess - 1) < limit && (guess === until || this.#since(guess) >= limit)) {
      return guess;
    }
    let low = row + 1;
    let high = low;
    for (let step = 1; high < until && this.#since(high) < limit; step *= 2) {
      low = high + 1;
      high = Math.min(high + step, until);
    }
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#since(middle) < limit) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
