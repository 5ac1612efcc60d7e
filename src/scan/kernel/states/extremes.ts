/**
 * Computes min() and max() of doubles, bigints and timestamps, as accumulators (accumulator.ts)
 * that aggregate-states.ts creates. They keep the best value so far for each slot, which is the
 * index of a group.
 *
 * NaN is above all numbers. Of equal values the first is kept, which matters because 0 and -0 are
 * equal but are printed differently.
 */

import type { ColumnView, RowRange } from '../rows/column-view.ts';
import { NO_DOUBLES, NO_INTS } from '../rows/vector.ts';
import { ColumnAccumulator, type Runs } from './accumulator.ts';

type DoubleExtremeState = {
  readonly values: Float64Array;
  /** Is 1 for each slot that has had a value. The result of the others is NULL. */
  readonly seen: Int32Array;
};

export class DoubleExtremes extends ColumnAccumulator<DoubleExtremeState> {
  readonly #largest: boolean;

  constructor(view: ColumnView, which: 'min' | 'max') {
    super(view, { values: NO_DOUBLES, seen: NO_INTS });
    this.#largest = which === 'max';
  }

  add({ count, slots, from, until }: Runs): void {
    for (let i = 0; i < count; i++) this.#add(slots[i]!, from[i]!, until[i]!);
  }

  #add(slot: number, from: number, until: number): void {
    const { doubles, base, valid, isAbsent } = this.view;
    if (isAbsent) return;
    let row = from;
    if (valid !== undefined) while (row < until && valid[row] === 0) row++;
    if (row === until) return;
    const own = this.state;
    let best = own.values[slot]!;
    if (own.seen[slot] === 0) {
      own.seen[slot] = 1;
      best = doubles[base + row]!;
      row++;
    }
    own.values[slot] = this.#largest
      ? largest(best, doubles, { base, valid, row, until })
      : smallest(best, doubles, { base, valid, row, until });
  }

  addRows(slots: Int32Array, { from, until }: RowRange): void {
    const { doubles, base, valid, isAbsent } = this.view;
    if (isAbsent) return;
    const { values, seen } = this.state;
    const isLargest = this.#largest;
    for (let at = from; at < until; at++) {
      if (valid !== undefined && valid[at] === 0) continue;
      const slot = slots[at]!;
      const x = doubles[(base + at) | 0]!;
      const best = values[slot]!;
      const isBetter = isLargest ? x > best || Number.isNaN(x) : x < best || Number.isNaN(best);
      // An unseen slot holds 0, so `seen` has to be read only if the best value is 0.
      if (!isBetter && (best !== 0 || seen[slot] === 1)) continue;
      values[slot] = x;
      seen[slot] = 1;
    }
  }

  merge({ values, seen }: DoubleExtremeState, slotOf: Int32Array): void {
    const own = this.state;
    for (let at = 0; at < seen.length; at++) {
      if (seen[at] === 0) continue;
      const slot = slotOf[at]!;
      const rest = { base: 0, valid: undefined, row: at, until: at + 1 };
      const best = own.seen[slot] === 0 ? values[at]! : own.values[slot]!;
      own.seen[slot] = 1;
      own.values[slot] = this.#largest ? largest(best, values, rest) : smallest(best, values, rest);
    }
  }
}

/** The rows [row, until) that remain to be compared with the best value so far. */
interface Rest {
  readonly base: number;
  readonly valid: Uint8Array | undefined;
  readonly row: number;
  readonly until: number;
}

function largest(best: number, doubles: Float64Array, { base, valid, row, until }: Rest): number {
  for (; row < until; row++) {
    const x = doubles[base + row]!;
    if ((x > best || Number.isNaN(x)) && (valid === undefined || valid[row] === 1)) best = x;
  }
  return best;
}

function smallest(best: number, doubles: Float64Array, { base, valid, row, until }: Rest): number {
  for (; row < until; row++) {
    const x = doubles[base + row]!;
    if ((x < best || Number.isNaN(best)) && (valid === undefined || valid[row] === 1)) best = x;
  }
  return best;
}

type IntegerExtremeState = {
  readonly low: Int32Array;
  readonly high: Int32Array;
  readonly seen: Int32Array;
};

/** Finds extremes of bigint and timestamp columns, whose values are compared by their halves. */
export class IntegerExtremes extends ColumnAccumulator<IntegerExtremeState> {
  /** The sign of each comparison is multiplied by this, which is -1 for min. */
  readonly #sign: number;

  constructor(view: ColumnView, which: 'min' | 'max') {
    super(view, { low: NO_INTS, high: NO_INTS, seen: NO_INTS });
    this.#sign = which === 'max' ? 1 : -1;
  }

  add({ count, slots, from, until }: Runs): void {
    for (let i = 0; i < count; i++) this.#add(slots[i]!, from[i]!, until[i]!);
  }

  #add(slot: number, from: number, until: number): void {
    const { ints, base, valid, isAbsent } = this.view;
    if (isAbsent) return;
    const own = this.state;
    let low = own.low[slot]!;
    let high = own.high[slot]!;
    let seen = own.seen[slot]!;
    for (let row = from; row < until; row++) {
      if (valid !== undefined && valid[row] === 0) continue;
      const at = (base + row) * 2;
      const sign = ints[at + 1]! - high || (ints[at]! >>> 0) - (low >>> 0);
      if (seen === 1 && sign * this.#sign <= 0) continue;
      low = ints[at]!;
      high = ints[at + 1]!;
      seen = 1;
    }
    own.low[slot] = low;
    own.high[slot] = high;
    own.seen[slot] = seen;
  }

  addRows(slots: Int32Array, { from, until }: RowRange): void {
    for (let at = from; at < until; at++) this.#add(slots[at]!, at, at + 1);
  }

  merge({ low, high, seen }: IntegerExtremeState, slotOf: Int32Array): void {
    const own = this.state;
    for (let at = 0; at < seen.length; at++) {
      if (seen[at] === 0) continue;
      const slot = slotOf[at]!;
      const sign = high[at]! - own.high[slot]! || (low[at]! >>> 0) - (own.low[slot]! >>> 0);
      if (own.seen[slot] === 1 && sign * this.#sign <= 0) continue;
      own.low[slot] = low[at]!;
      own.high[slot] = high[at]!;
      own.seen[slot] = 1;
    }
  }
}
