/**
 * Filters rows by a range of time, in two ways. TimeClamp applies the time range of a whole scan
 * (row-selection.ts) by binary search in a slice, which has up to 1,024 rows of one series in order
 * of time. TimeTest is a row condition (row-conditions.ts). It also works below OR and NOT, and on
 * rows in any order.
 */

import { larger, smaller } from '../../../base/numbers/arithmetic.ts';
import type { TimeRange } from '../../../operators/api.ts';
import { type Passing, SliceRows, type VectorRows } from './open-tile.ts';
import type { RowTest } from './row-test.ts';
import { TIME, Vector } from './vector.ts';
import { vectorLoops } from './vector-loops.ts';

const TIME_MAX = 2n ** 63n - 1n;

/**
 * The low and high 32 bits of a bound. `high` may exceed 32 bits, and the bound is then before or
 * after every time that can be stored.
 */
interface Limit {
  readonly low: number;
  readonly high: number;
}

/** Narrows a slice to a range of times. No other filter may have removed rows from its middle. */
export class TimeClamp {
  readonly #from: Limit | undefined;
  readonly #until: Limit | undefined;

  constructor({ from, until }: TimeRange) {
    this.#from = from === undefined ? undefined : limitAt(from);
    this.#until = until === undefined ? undefined : limitAt(until);
  }

  clamp(rows: SliceRows): void {
    if (rows.from === rows.until) return;
    const times = rows.tile.reader.timesOf(rows.slice);
    const from = this.#from;
    const until = this.#until;
    if (from !== undefined && times.isBefore(rows.from, from.low, from.high))
      rows.from = times.lowerBound(rows.from, rows.until, from.low, from.high);
    if (until !== undefined && !times.isBefore(rows.until - 1, until.low, until.high))
      rows.until = times.lowerBound(rows.from, rows.until, until.low, until.high);
  }
}

function limitAt(time: bigint): Limit {
  return { low: Number(BigInt.asIntN(32, time)), high: Number(time >> 32n) };
}

/** Keeps the rows inside a range of times, or those outside it. */
export class TimeTest implements RowTest {
  readonly #clamp: TimeClamp;
  /** The range with inclusive ends, limited to the times that can be stored. */
  readonly #range: { readonly first: bigint; readonly last: bigint; readonly isInside: boolean };
  readonly #roundedFirst: number;
  readonly #roundedLast: number;
  readonly #times = new Vector();
  #slice: SliceRows | undefined;

  constructor(range: TimeRange, isInside: boolean) {
    const first = larger(range.from ?? -TIME_MAX - 1n, -TIME_MAX - 1n);
    const last = smaller(range.until === undefined ? TIME_MAX : range.until - 1n, TIME_MAX);
    this.#range = { first, last, isInside };
    this.#roundedFirst = Number(first);
    this.#roundedLast = Number(last);
    this.#clamp = new TimeClamp(range);
  }

  passing(rows: VectorRows): Passing {
    const inside = this.#inside(rows);
    if (inside === 'some' || this.#range.isInside) return inside;
    return inside === 'all' ? 'none' : 'all';
  }

  /**
   * Returns which rows of the vector are inside the range, as far as known without testing each.
   */
  #inside({ source, slice, firstRow, endRow }: VectorRows): Passing {
    if (source.reader === undefined) {
      const { minTime, maxTime } = source;
      const { first, last } = this.#range;
      if (first > last || first > maxTime || last < minTime) return 'none';
      if (first <= minTime && maxTime <= last) return 'all';
      // The bounds are rounded to doubles, which can make different times equal. Only strict
      // comparisons of them are therefore conclusive.
      const { bounds } = source.zoneOf(TIME, slice);
      if (bounds[1]! < this.#roundedFirst || bounds[0]! > this.#roundedLast) return 'none';
      return bounds[0]! > this.#roundedFirst && bounds[1]! < this.#roundedLast ? 'all' : 'some';
    }
    this.#slice ??= new SliceRows(source);
    this.#clamp.clamp(this.#slice.begin(source, slice));
    const count = this.#slice.until - this.#slice.from;
    if (count === 0) return 'none';
    return count < endRow - firstRow ? 'some' : 'all';
  }

  narrow(rows: VectorRows, out: Int32Array): void {
    this.#times.locate(rows.source, rows.slice, TIME);
    vectorLoops().selectBetween(rows, this.#times, this.#range, out);
  }
}
