/**
 * Keeps the bound by which a scan for ORDER BY … LIMIT n skips rows: the n-th best value of the
 * first sort key so far. top-rows.ts adds the rows that pass the scan's filter, one *vector* of up
 * to 1,024 rows at a time, and uses narrow() to deselect the rows that are worse than the bound.
 *
 * Values are compared by their *rank*, a double for which smaller is better: the value itself in an
 * ascending order, and its negation in a descending one. For ORDER BY x DESC LIMIT 2 over 5, 9 and
 * 7, the ranks are -5, -9 and -7, and the bound is -7.
 *
 * Different values may have the same rank: times and large integers are rounded, and NaN and NULL
 * count as infinite. All ties with the bound therefore remain, and the statement sorts and limits
 * the rows afterwards.
 */

import { noOtherFields } from '../../../base/fast-paths.ts';
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import {
  extentsOf,
  type KernelColumn,
  type Split,
  type TopRows,
  timesOf,
} from '../../../operators/api.ts';
import { ALL_VALID, ColumnView } from '../../kernel/rows/column-view.ts';
import { HOLDS } from '../../kernel/rows/comparison.ts';
import { SliceRows, type VectorRows } from '../../kernel/rows/open-tile.ts';
import type { Prefilter } from '../../kernel/rows/row-selection.ts';
import { selectLoops } from '../../kernel/rows/select-loops.ts';

/** The ranks of the current vector by position, and the rows that it keeps. */
const RANKS = new Float64Array(CHUNK_ROWS_MAX);
const KEPT = new Int32Array(CHUNK_ROWS_MAX);

export class TopBound implements Prefilter {
  readonly #column: KernelColumn;
  readonly #view: ColumnView;
  readonly #sign: number;
  readonly #nullRank: number;
  /** A max-heap of the smallest ranks so far. Unused entries are infinite. */
  readonly #heap: Float64Array;

  constructor({ column, count, descending, nullsFirst, ...rest }: TopRows) {
    noOtherFields(rest);
    this.#column = column;
    this.#view = new ColumnView(column, 'double');
    this.#sign = descending ? -1 : 1;
    this.#nullRank = nullsFirst ? -Infinity : Infinity;
    this.#heap = new Float64Array(Math.max(1, count)).fill(Infinity);
  }

  /** The n-th smallest rank so far. It is infinite until n rows have been added. */
  get bound(): number {
    return this.#heap[0]!;
  }

  /** Returns a lower bound on the ranks in a tile or object. One is known only for the time. */
  floorOf(source: Split): number {
    const times = this.#column.kind === 'time' ? timesOf(extentsOf([source])) : undefined;
    if (times === undefined) return -Infinity;
    return this.#sign * Number(this.#sign > 0 ? times.first : times.last);
  }

  /** Tightens the bound with these rows, and returns their smallest rank. */
  add(rows: VectorRows): number {
    if (this.#isSorted(rows)) return this.#addSorted(rows);
    this.#view.bind(rows);
    this.#rank(rows);
    let { bound } = this;
    let smallest = Infinity;
    for (let at = rows.from; at < rows.until; at++) {
      const rank = RANKS[at]!;
      if (rank < smallest) smallest = rank;
      if (rank < bound) bound = this.#replaceLargest(rank);
    }
    return smallest;
  }

  /** Deselects the rows whose rank exceeds the bound. Returns false if no row is left. */
  narrow(rows: VectorRows): boolean {
    const { bound } = this;
    if (bound === Infinity) return true;
    if (this.#isSorted(rows)) return this.#narrowSorted(rows);
    if (this.#floorOfVector(rows) > bound) return false;
    const view = this.#view;
    view.bind(rows);
    const keepsNulls = view.valid !== undefined && this.#nullRank <= bound;
    const loops = view.isAbsent || keepsNulls ? undefined : selectLoops(rows);
    if (loops === undefined) return this.#narrowByRanks(rows);
    // NaN is not less than anything, and so comes first in a descending order.
    const passes = this.#sign > 0 ? HOLDS['<='] : ~HOLDS['<'];
    loops.compare(rows, view, { passes, constant: this.#sign * bound }, KEPT);
    return rows.from < rows.until;
  }

  /**
   * The general case of narrow(), for vectors that the specialized comparison loops cannot handle.
   */
  #narrowByRanks(rows: VectorRows): boolean {
    const { bound } = this;
    this.#rank(rows);
    const { order, from, until } = rows;
    let count = 0;
    for (let at = from; at < until; at++) if (RANKS[at]! <= bound) KEPT[count++] = order[at]!;
    if (count < until - from) rows.select(KEPT, 0, count);
    return count > 0;
  }

  /**
   * Returns a lower bound on the ranks in a vector of an object, from its stored minimum and
   * maximum. Returns NaN if nothing is known, as for the vectors of tiles.
   */
  #floorOfVector({ source, slice }: VectorRows): number {
    if (source.reader !== undefined) return Number.NaN;
    const { bounds, nulls } = source.zoneOf(this.#column, slice);
    const ofValues = nulls === 'all' ? Infinity : this.#sign * bounds[this.#sign > 0 ? 0 : 1]!;
    return nulls === 'none' ? ofValues : Math.min(ofValues, this.#nullRank);
  }

  /** A vector of a tile (a *slice*) has rows of only one series, which are sorted by time. */
  #isSorted(rows: VectorRows): rows is SliceRows {
    return this.#column.kind === 'time' && rows instanceof SliceRows;
  }

  #addSorted(rows: SliceRows): number {
    for (let nth = 0; nth < rows.until - rows.from; nth++) {
      const rank = this.#nthRank(rows, nth);
      if (rank >= this.bound) break;
      this.#replaceLargest(rank);
    }
    return this.#nthRank(rows, 0);
  }

  #narrowSorted(rows: SliceRows): boolean {
    let count = 0;
    while (count < rows.until - rows.from && this.#nthRank(rows, count) <= this.bound) count++;
    if (this.#sign > 0) rows.until = rows.from + count;
    else rows.from = rows.until - count;
    return count > 0;
  }

  /** Returns the n-th smallest rank among the times of a slice. */
  #nthRank({ tile: { reader }, slice, order, from, until }: SliceRows, nth: number): number {
    const row = order[this.#sign > 0 ? from + nth : until - 1 - nth]!;
    const { lo, hi } = reader.timesOf(slice).seek(row);
    return this.#sign * (hi * 2 ** 32 + (lo >>> 0));
  }

  /** Writes the ranks of the selected rows to RANKS. The view must be bound to these rows. */
  #rank(rows: VectorRows): void {
    const { from, until } = rows;
    const [sign, nullRank] = [this.#sign, this.#nullRank];
    const { isAbsent, doubles, base, valid = ALL_VALID } = this.#view;
    if (isAbsent) {
      RANKS.fill(nullRank, from, until);
      return;
    }
    for (let at = from; at < until; at++) {
      const value = doubles[base + at]!;
      // NaN sorts above all numbers.
      const rank = sign * (Number.isNaN(value) ? Infinity : value);
      RANKS[at] = valid[at] === 0 ? nullRank : rank;
    }
  }

  /** Replaces the root of the heap with a smaller rank, and returns the new bound. */
  #replaceLargest(rank: number): number {
    const heap = this.#heap;
    let at = 0;
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && heap[child + 1]! > heap[child]!) child += 1;
      if (heap[child]! <= rank) break;
      heap[at] = heap[child]!;
      at = child;
    }
    heap[at] = rank;
    return heap[0]!;
  }
}
