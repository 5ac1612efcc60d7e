/**
 * Computes sum() of bigints exactly, as an accumulator (accumulator.ts) that aggregate-states.ts
 * creates. BigInt arithmetic is slow, so the sum of each slot (the index of a group) is kept in
 * three doubles:
 *
 *     sum = top · 2^64 + middle · 2^32 + low
 *
 * The low and high 32 bits of each value, its halves, are added to `low` and `middle`. A small
 * value changes only `low`, so that a query with many groups touches little memory. Carries are
 * propagated before a part could become inexact, and before the parts are read. Then 0 <= low,
 * middle < 2^32, and `top` has the sign. Only the final sum has to fit 64 bits, and not the
 * intermediate ones.
 */

import type { ScanColumn } from '../../../engine/api.ts';
import type { ResultColumn } from '../results/results.ts';
import type { ColumnView, RowRange } from '../rows/column-view.ts';
import { numberLoops } from '../rows/number-loops.ts';
import { NO_DOUBLES, NO_INTS } from '../rows/vector.ts';
import { ColumnAccumulator, type Runs } from './accumulator.ts';

const LIMB = 2 ** 32;
const SIGN = 2 ** 31;
/** Up to this size, a part can take the halves of another run and stay exact. */
const PART_MAX = 2 ** 52;

type IntegerSumState = Readonly<Record<'low' | 'middle' | 'top', Float64Array>> & {
  /**
   * Is 1 for each slot that has had a value. addRows() does not set it for small positive values:
   * they leave `low` non-zero, from which the next #carry() sets it.
   */
  readonly seen: Int32Array;
};

export class IntegerSums extends ColumnAccumulator<IntegerSumState> implements ResultColumn {
  /**
   * An upper bound on what addRows() has added to any slot since it last propagated all carries.
   */
  #unchecked = 0;

  constructor(view: ColumnView) {
    super(view, { low: NO_DOUBLES, middle: NO_DOUBLES, top: NO_DOUBLES, seen: NO_INTS });
  }

  add({ count, slots, from, until }: Runs): void {
    const { view } = this;
    if (view.isAbsent || count === 0) return;
    const loops = view.valid ? undefined : numberLoops((until[count - 1]! - from[0]!) / count);
    for (let i = 0; i < count; i++) {
      const sums = loops?.sumHalves(view, from[i]!, until[i]!);
      if (sums === undefined) this.#addRun(slots[i]!, from[i]!, until[i]!);
      else this.#addHalves(slots[i]!, sums[0]!, sums[1]!);
    }
  }

  /**
   * Adds the low half of each value as a signed integer, which is all that a positive value of up
   * to 31 bits needs. If there is any other value, the sign of `signs` or `bits` shows it, and
   * #addRest() makes a second pass.
   */
  addRows(slots: Int32Array, rows: RowRange): void {
    const { ints, base, valid, isAbsent } = this.view;
    if (isAbsent) return;
    const { from, until } = rows;
    const { low } = this.state;
    let bits = 0;
    let signs = 0;
    // No branch depends on a sum, so that the processor waits for several cache misses at once.
    for (let at = from; at < until; at++) {
      if (valid !== undefined && valid[at] === 0) continue;
      const value = ints[(base + at) << 1]!;
      const high = ints[((base + at) << 1) | 1]!;
      low[slots[at]!]! += value;
      bits |= value;
      signs |= (value - 1) | high | (0 - high);
    }
    if ((signs | bits) < 0) this.#addRest(slots, rows);
    this.#unchecked += (bits >>> 0) * (until - from);
    if (this.#unchecked < PART_MAX / 2) return;
    this.#unchecked = 0;
    for (let slot = 0; slot < low.length; slot++) this.#carry(slot);
  }

  /** Completes addRows() for the values that are not positive, or have more than 31 bits. */
  #addRest(slots: Int32Array, { from, until }: RowRange): void {
    const { ints, base, valid } = this.view;
    const { seen } = this.state;
    for (let at = from; at < until; at++) {
      if (valid !== undefined && valid[at] === 0) continue;
      const value = ints[(base + at) << 1]!;
      const rest = ints[((base + at) << 1) | 1]! - (value >> 31);
      if (rest !== 0) this.#addHalves(slots[at]!, 0, rest);
      else if (value <= 0) seen[slots[at]!] = 1;
    }
  }

  #addRun(slot: number, from: number, until: number): void {
    const { ints, base, valid } = this.view;
    let low = 0;
    let middle = 0;
    let rows = 0;
    for (let at = from; at < until; at++) {
      if (valid !== undefined && valid[at] === 0) continue;
      low += ints[(base + at) << 1]! >>> 0;
      middle += ints[((base + at) << 1) | 1]!;
      rows++;
    }
    if (rows > 0) this.#addHalves(slot, low, middle);
  }

  #addHalves(slot: number, addedLow: number, addedMiddle: number): void {
    const { low, middle, seen } = this.state;
    seen[slot] = 1;
    low[slot]! += addedLow;
    if (addedMiddle !== 0) middle[slot]! += addedMiddle;
    const size = Math.abs(low[slot]!) + (addedMiddle === 0 ? 0 : Math.abs(middle[slot]!));
    if (size > PART_MAX) this.#carry(slot);
  }

  override shared(slots: number) {
    for (let slot = 0; slot < slots; slot++) this.#carry(slot);
    return super.shared(slots);
  }

  merge({ low, middle, top, seen }: IntegerSumState, slotOf: Int32Array): void {
    for (let other = 0; other < low.length; other++) {
      if (seen[other] === 0) continue;
      this.#addHalves(slotOf[other]!, low[other]!, middle[other]!);
      this.state.top[slotOf[other]!]! += top[other]!;
    }
  }

  /** Throws RangeError if a sum does not fit a bigint. */
  write(out: ScanColumn, from: number, until: number): void {
    const { cells32 } = out;
    const { low, middle, top, seen } = this.state;
    for (let slot = from, row = 0; slot < until; slot++, row++) {
      this.#carry(slot);
      // The sum fits 64 bits if `top` is only the sign extension of `middle`.
      if (top[slot] !== (middle[slot]! >= SIGN ? -1 : 0))
        throw new RangeError('bigint addition overflow');
      cells32[2 * row] = low[slot]!;
      cells32[2 * row + 1] = middle[slot]!;
      if (seen[slot] === 0) out.setNull(row);
    }
  }

  #carry(slot: number): void {
    const { low, middle, top, seen } = this.state;
    if (low[slot] !== 0) seen[slot] = 1;
    carry(low, middle, slot);
    carry(middle, top, slot);
  }
}

function carry(lower: Float64Array, higher: Float64Array, slot: number): void {
  const carried = Math.floor(lower[slot]! / LIMB);
  if (carried === 0) return;
  lower[slot]! -= carried * LIMB;
  higher[slot]! += carried;
}
