/**
 * An accumulator holds the state of one aggregate for every group of a result, in typed arrays.
 *
 *   slot   a group of the result: a combination of dimensions and a bin
 *   state  what is kept of the rows of a slot, such as their sum; several aggregates may share one
 *
 * Rows come slice by slice. Within a slice they come in runs that belong to one slot each, in the
 * order in which a cursor over the same snapshot yields them, because the sum of doubles depends on
 * their order.
 *
 * The simplest accumulators are here, too: counts, and sums of doubles.
 */
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { ColumnView } from '../rows/column-view.ts';
import type { VectorRows } from '../rows/open-tile.ts';
import { NO_DOUBLES } from '../rows/vector.ts';
import { extendedDoubles, extendedInts } from '../small-arrays.ts';

export interface Accumulator {
  /** Whether it holds so much that it should be read and cleared; absent if it never does. */
  readonly isLarge?: boolean;
  /** Present if it knows the memory that it holds beyond a fixed size for each slot. */
  readonly bytes?: number;
  /** Ensures capacity for `slots` slots. */
  reserve(slots: number): void;
  /** Resets the slots from 0 up to, not including, `slots` to their state before the first row. */
  clear(slots: number): void;
  /** Sets the slice whose rows are added next. Views are bound separately, as they are shared. */
  bind?(rows: VectorRows): void;
  /** Adds rows of the bound slice. */
  add(runs: Runs): void;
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

/** Runs of positions in a slice's selection, each belonging to one slot. Reused across slices. */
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

/** The runs of the current vector. All kernels of a thread share them, as none keeps them. */
export const RUNS = new Runs();

/** Adds the number of each group to the sum of its slot. */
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

  merge({ sums, counts }: DoubleSumState, slotOf: Int32Array): void {
    addTo(this.state.sums, sums, slotOf);
    addTo(this.state.counts, counts, slotOf);
  }
}
