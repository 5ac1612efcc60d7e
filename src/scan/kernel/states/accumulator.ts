/**
 * Defines the interface of accumulators, which compute aggregates without SQL. An accumulator holds
 * the state of one aggregate for every group of a GROUP BY, in typed arrays. aggregate-states.ts
 * creates them, and states.ts passes rows to them.
 *
 *     slot       the index of a group in those arrays
 *     state      what is kept of a group's rows, such as their sum; aggregates may share one
 *     position   an index into the list of selected rows of a vector, which has up to 1,024 rows
 *     run        a range of positions whose rows all belong to one slot
 *
 * Rows come one vector at a time, as a list of runs. The rows of a group keep the order of the
 * scan, because the sum of doubles depends on their order. If the runs would be short, each row
 * comes with its own slot number instead.
 *
 * The simplest accumulators are here, too: counts, and sums of doubles.
 */
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { ColumnView, RowRange } from '../rows/column-view.ts';
import type { VectorRows } from '../rows/open-tile.ts';
import { NO_BYTES, NO_DOUBLES } from '../rows/vector.ts';
import { extendedDoubles, extendedInts } from '../small-arrays.ts';

export interface Accumulator {
  /** Whether it holds so much memory that its results should be taken and its slots cleared. */
  readonly isLarge?: boolean;
  /** Present if it knows the memory that it holds beyond a fixed size for each slot. */
  readonly bytes?: number;
  /** Ensures capacity for `slots` slots. */
  reserve(slots: number): void;
  /** Resets the slots from 0 up to, not including, `slots` to their state before the first row. */
  clear(slots: number): void;
  /**
   * Sets the vector whose rows are added next. Accumulators share their column views, so the caller
   * binds those.
   */
  bind?(rows: VectorRows): void;
  /** Adds rows of the current vector. */
  add(runs: Runs): void;
  /**
   * Like add(), but with the slot of each position. If any accumulator of a query lacks this
   * method, the rows are sorted by group to form runs.
   */
  addRows?(slots: Int32Array, rows: RowRange): void;
  /**
   * Returns the state of the first `slots` slots, for another accumulator to merge. The arrays are
   * valid until this one changes.
   */
  shared(slots: number): SharedState;
}

/** The states of all slots, as plain data that can be sent to another thread or process. */
export type SharedState = Readonly<Record<string, Float64Array | Int32Array | readonly string[]>>;

/** Arrays that are indexed by slot. */
type SlotState = Readonly<Record<string, Float64Array | Int32Array>>;

/** An accumulator that can merge the partial states of other accumulators. */
export interface MergingAccumulator extends Accumulator {
  /** `slotOf` maps each slot of the other accumulator to one of this. */
  merge(state: SharedState, slotOf: Int32Array): void;
}

/** An accumulator that reads one column. Its state begins with zeros in every slot. */
export abstract class ColumnAccumulator<S extends SlotState> implements MergingAccumulator {
  /** Its arrays are replaced when they grow. */
  readonly state: S;
  protected readonly view: ColumnView;

  constructor(view: ColumnView, state: S) {
    this.view = view;
    this.state = state;
  }

  reserve(slots: number): void {
    const state: Record<string, Float64Array | Int32Array> = this.state;
    for (const name in state) {
      const old = state[name]!;
      state[name] =
        old instanceof Int32Array ? extendedInts(old, slots) : extendedDoubles(old, slots);
    }
  }

  clear(slots: number): void {
    for (const cells of Object.values(this.state)) cells.fill(0, 0, slots);
  }

  abstract add(runs: Runs): void;

  shared(slots: number): SharedState {
    const cells = Object.entries(this.state);
    return Object.fromEntries(cells.map(([name, own]) => [name, own.subarray(0, slots)]));
  }

  abstract merge(state: S, slotOf: Int32Array): void;
}

/** The runs of one vector: run i has the positions [from[i], until[i]), and belongs to slots[i]. */
export class Runs {
  count = 0;
  readonly slots = new Int32Array(CHUNK_ROWS_MAX);
  readonly from = new Int32Array(CHUNK_ROWS_MAX);
  readonly until = new Int32Array(CHUNK_ROWS_MAX);

  push(slot: number, from: number, until: number): void {
    this.slots[this.count] = slot;
    this.from[this.count] = from;
    this.until[this.count] = until;
    this.count++;
  }
}

/** The runs of the current vector. A thread needs only one list, as nothing keeps it for longer. */
export const RUNS = new Runs();

/** Merges partial sums: adds `cells[n]` to `sums[slotOf[n]]`. */
export function addTo(sums: Float64Array, cells: Float64Array, slotOf: Int32Array): void {
  for (let at = 0; at < cells.length; at++) sums[slotOf[at]!]! += cells[at]!;
}

export function grownDoubles(old: Float64Array, length: number): Float64Array {
  const grown = new Float64Array(length);
  grown.set(old);
  return grown;
}

type CountState = { readonly counts: Float64Array };

/** Counts the rows in which a column has a value. */
export class Counts extends ColumnAccumulator<CountState> {
  /**
   * addRows() counts in bytes, because many more of them fit the processor's cache. When a byte
   * wraps around, 256 is added to `counts`. The count of a slot is the sum of both.
   */
  #recent = NO_BYTES;

  constructor(view: ColumnView) {
    super(view, { counts: NO_DOUBLES });
  }

  add({ count, slots, from, until }: Runs): void {
    const { isAbsent, valid } = this.view;
    if (isAbsent) return;
    const { counts } = this.state;
    for (let i = 0; i < count; i++) {
      let rows = until[i]! - from[i]!;
      if (valid) for (let row = from[i]!; row < until[i]!; row++) rows -= 1 - valid[row]!;
      counts[slots[i]!]! += rows;
    }
  }

  addRows(slots: Int32Array, { from, until }: RowRange): void {
    const { isAbsent, valid } = this.view;
    if (isAbsent) return;
    const { counts } = this.state;
    if (this.#recent.length < counts.length) {
      this.#flush(this.#recent.length);
      this.#recent = new Uint8Array(counts.length);
    }
    const recent = this.#recent;
    for (let at = from; at < until; at++) {
      const slot = slots[at]!;
      const count = recent[slot]! + (valid === undefined ? 1 : valid[at]!);
      recent[slot] = count;
      if (count === 256) counts[slot]! += 256;
    }
  }

  countOf(slot: number): number {
    return this.state.counts[slot]! + (slot < this.#recent.length ? this.#recent[slot]! : 0);
  }

  override clear(slots: number): void {
    this.#recent.fill(0, 0, slots);
    super.clear(slots);
  }

  override shared(slots: number): SharedState {
    this.#flush(Math.min(slots, this.#recent.length));
    return super.shared(slots);
  }

  #flush(slots: number): void {
    for (let slot = 0; slot < slots; slot++) this.state.counts[slot]! += this.#recent[slot]!;
    this.#recent.fill(0, 0, slots);
  }

  merge({ counts }: CountState, slotOf: Int32Array): void {
    addTo(this.state.counts, counts, slotOf);
  }
}

type DoubleSumState = { readonly sums: Float64Array; readonly counts: Float64Array };

/** Adds up and counts doubles for sum and avg, one by one in the order of the rows. */
export class DoubleSums extends ColumnAccumulator<DoubleSumState> {
  constructor(view: ColumnView) {
    super(view, { sums: NO_DOUBLES, counts: NO_DOUBLES });
  }

  add({ count, slots, from, until }: Runs): void {
    const { doubles, base, valid, isAbsent } = this.view;
    if (isAbsent) return;
    const { sums, counts } = this.state;
    for (let i = 0; i < count; i++) {
      const slot = slots[i]!;
      const first = from[i]!;
      const end = until[i]!;
      let sum = sums[slot]!;
      let added = end - first;
      if (valid === undefined) {
        for (let at = base + first, last = base + end; at < last; at++) sum += doubles[at]!;
      } else {
        for (let at = first; at < end; at++) {
          if (valid[at] === 0) added--;
          else sum += doubles[base + at]!;
        }
      }
      sums[slot] = sum;
      counts[slot]! += added;
    }
  }

  addRows(slots: Int32Array, { from, until }: RowRange): void {
    const { doubles, base, valid, isAbsent } = this.view;
    if (isAbsent) return;
    const { sums, counts } = this.state;
    for (let at = from; at < until; at++) {
      if (valid !== undefined && valid[at] === 0) continue;
      const slot = slots[at]!;
      sums[slot]! += doubles[(base + at) | 0]!;
      counts[slot]!++;
    }
  }

  merge({ sums, counts }: DoubleSumState, slotOf: Int32Array): void {
    addTo(this.state.sums, sums, slotOf);
    addTo(this.state.counts, counts, slotOf);
  }
}
