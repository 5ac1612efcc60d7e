/**
 * Finds the first or last row of each group by time, which is called its edge. states.ts uses it
 * for min(time), max(time), min_by(x, time) and max_by(x, time). For each slot (the index of a
 * group), it stores only the time and the location of the row. results/results.ts reads the other
 * columns from there at the end.
 *
 * Rows come in runs that belong to one group each (accumulator.ts). In a slice, which has rows of
 * one series in order of time, only the first or last row of a run is examined. Other vectors are
 * searched. Rows with the same time are ordered by their arrival, the time at which they were
 * written, if the query names such a column. Otherwise the first that is found stays.
 */

import { grownInts } from '../../../base/collections/group-table.ts';
import { ChunkTimes } from '../../../memory/api.ts';
import type { Edge, KernelColumn } from '../../../operators/api.ts';
import { SliceRows, type VectorRows, type VectorSource } from '../rows/open-tile.ts';
import { TIME, Vector } from '../rows/vector.ts';
import type { Accumulator, Runs } from './accumulator.ts';

/** The halves of two arrivals that are being compared. */
const [CANDIDATE, BEST] = [new Int32Array(2), new Int32Array(2)];

export class EdgeRows implements Accumulator {
  timeLow: Int32Array = new Int32Array(0);
  timeHigh: Int32Array = new Int32Array(0);
  /** The index of the row's tile or row group in `sources`, or -1 if the slot has no row yet. */
  source: Int32Array = new Int32Array(0);
  slice: Int32Array = new Int32Array(0);
  row: Int32Array = new Int32Array(0);
  readonly sources: readonly VectorSource[];
  readonly #isLast: boolean;
  #rows: VectorRows | undefined;
  readonly #cells = new Vector();
  readonly #times = new ChunkTimes();

  readonly #arrival: KernelColumn | undefined;
  /** The arrivals of the rows that have been found, and those of the current rows. */
  #arrivals: Int32Array = new Int32Array(0);
  readonly #arrivalCells = new Vector();
  #hasArrivals = false;

  constructor(sources: readonly VectorSource[], which: Edge, arrival?: KernelColumn) {
    this.#arrival = arrival;
    this.sources = sources;
    this.#isLast = which === 'last';
  }

  reserve(slots: number): void {
    const from = this.source.length;
    for (const name of ['timeLow', 'timeHigh', 'source', 'slice', 'row'] as const) {
      this[name] = grownInts(this[name], slots);
    }
    this.source.fill(-1, from);
    if (this.#arrival) this.#arrivals = grownInts(this.#arrivals, 2 * slots);
  }

  clear(slots: number): void {
    this.source.fill(-1, 0, slots);
  }

  bind(rows: VectorRows): void {
    this.#rows = rows;
    const { source, slice } = rows;
    if (this.#arrival) this.#hasArrivals = this.#arrivalCells.locate(source, slice, this.#arrival);
    if (source.reader !== undefined) source.reader.timesOf(slice, this.#times);
    else {
      this.#cells.locate(source, slice, TIME);
      this.#times.bindPlain(this.#cells.ints, 2 * this.#cells.base);
    }
  }

  add({ count, slots, from, until }: Runs): void {
    const rows = this.#rows!;
    const isInOrder = rows instanceof SliceRows;
    for (let i = 0; i < count; i++) {
      const row = isInOrder
        ? rows.order[this.#isLast ? until[i]! - 1 : from[i]!]!
        : this.#search(from[i]!, until[i]!);
      this.#add(slots[i]!, row);
    }
  }

  /** Returns the earliest or latest row at these positions, whose times are in any order. */
  #search(from: number, until: number): number {
    const { order } = this.#rows!;
    const { ints, base } = this.#cells;
    const direction = this.#isLast ? 1 : -1;
    let best = (base + order[from]!) << 1;
    for (let at = from + 1; at < until; at++) {
      const cell = (base + order[at]!) << 1;
      const sign = ints[cell | 1]! - ints[best | 1]! || (ints[cell]! >>> 0) - (ints[best]! >>> 0);
      if (sign * direction > 0) best = cell;
      else if (sign === 0 && this.#hasArrivals) {
        this.#copyArrival((best >> 1) - base, BEST, 0);
        if (this.#winsTie(order[at]!, BEST, 0)) best = cell;
      }
    }
    return (best >> 1) - base;
  }

  /** Makes a row of the current vector the slot's edge, unless the slot has a better one. */
  #add(slot: number, row: number): void {
    const rows = this.#rows!;
    const { lo: low, hi: high } = this.#times.seek(row);
    if (this.source[slot]! >= 0) {
      const sign = high - this.timeHigh[slot]! || (low >>> 0) - (this.timeLow[slot]! >>> 0);
      if (this.#isLast ? sign < 0 : sign > 0) return;
      if (sign === 0 && !(this.#arrival && this.#winsTie(row, this.#arrivals, slot))) return;
    }
    if (this.#arrival) this.#copyArrival(row, this.#arrivals, slot);
    this.timeLow[slot] = low;
    this.timeHigh[slot] = high;
    this.source[slot] = rows.source.index;
    this.slice[slot] = rows.slice;
    this.row[slot] = row;
  }

  /**
   * Whether a row of the current vector replaces one with the same time, whose arrival is at index
   * `at` of `others`.
   */
  #winsTie(row: number, others: Int32Array, at: number): boolean {
    this.#copyArrival(row, CANDIDATE, 0);
    const sign = compareArrivals(CANDIDATE, 0, others, at);
    return this.#isLast ? sign > 0 : sign < 0;
  }

  #copyArrival(row: number, to: Int32Array, at: number): void {
    const cells = this.#arrivalCells;
    const isNull = !this.#hasArrivals || cells.isNull(row);
    to[2 * at] = isNull ? 0 : cells.ints[2 * (cells.base + row)]!;
    to[2 * at + 1] = isNull ? 0 : cells.ints[2 * (cells.base + row) + 1]!;
  }

  /**
   * Returns the time of each slot's row, and the position of its source in the scan, for merging.
   * The caller sends the values of the row's columns separately.
   */
  shared(slots: number) {
    const place = Int32Array.from(this.source.subarray(0, slots), (index) =>
      index < 0 ? -1 : this.sources[index]!.place,
    );
    return {
      timeLow: this.timeLow.subarray(0, slots),
      timeHigh: this.timeHigh.subarray(0, slots),
      place,
      ...(this.#arrival && { arrivals: this.#arrivals.subarray(0, 2 * slots) }),
    };
  }
}

/** Compares the arrival at `a` in one array with the one at `b` in another. */
export function compareArrivals(left: Int32Array, a: number, right: Int32Array, b: number): number {
  return left[2 * a + 1]! - right[2 * b + 1]! || (left[2 * a]! >>> 0) - (right[2 * b]! >>> 0);
}
