/**
 * Adds up 64-bit integers exactly. A sum consists of three parts, which are kept as doubles:
 *
 *   sum = top · 2^64 + middle · 2^32 + low        0 <= low, middle < 2^32; top has the sign
 *
 * A run has at most CHUNK_ROWS_MAX rows, so the sums of its halves are exact. Then the carries are
 * moved on. Only the final sum has to fit 64 bits, and not those on the way.
 */

import type { ColumnView } from '../rows/column-view.ts';
import { NO_DOUBLES } from '../rows/stored-cells.ts';
import { ColumnAccumulator, type Runs } from './accumulator.ts';

const LIMB = 2 ** 32;
const SIGN = 2 ** 31;

type IntegerSumState = {
  readonly low: Float64Array;
  readonly middle: Float64Array;
  readonly top: Float64Array;
  readonly counts: Float64Array;
};

export class IntegerSums extends ColumnAccumulator<IntegerSumState> {
  constructor(view: ColumnView) {
    super(view, { low: NO_DOUBLES, middle: NO_DOUBLES, top: NO_DOUBLES, counts: NO_DOUBLES });
  }

  add({ count, slots, from, until }: Runs): void {
    for (let i = 0; i < count; i++) this.#add(slots[i]!, from[i]!, until[i]!);
  }

  #add(slot: number, from: number, until: number): void {
    const { ints, base, valid, isAbsent } = this.view;
    if (isAbsent) return;
    let low = 0;
    let high = 0;
    let count = 0;
    for (let row = from; row < until; row++) {
      if (valid !== undefined && valid[row] === 0) continue;
      const at = (base + row) * 2;
      low += ints[at]! >>> 0;
      high += ints[at + 1]!;
      count++;
    }
    this.state.counts[slot]! += count;
    this.#addLimbs(slot, low, high);
  }

  #addLimbs(slot: number, low: number, high: number): void {
    const own = this.state;
    const lowSum = own.low[slot]! + low;
    const carry = Math.floor(lowSum / LIMB);
    own.low[slot] = lowSum - carry * LIMB;
    const highSum = own.middle[slot]! + high + carry;
    const carryHigh = Math.floor(highSum / LIMB);
    own.middle[slot] = highSum - carryHigh * LIMB;
    own.top[slot]! += carryHigh;
  }

  merge({ low, middle, top, counts }: IntegerSumState, slotOf: Int32Array): void {
    const own = this.state;
    for (let at = 0; at < low.length; at++) {
      const slot = slotOf[at]!;
      this.#addLimbs(slot, low[at]!, middle[at]!);
      own.top[slot]! += top[at]!;
      own.counts[slot]! += counts[at]!;
    }
  }

  fits(slot: number): boolean {
    const { middle, top } = this.state;
    const isNegative = middle[slot]! >= SIGN;
    return top[slot] === (isNegative ? -1 : 0);
  }
}
