/**
 * An accumulator holds the state of one aggregate for every group of a result, in typed arrays.
 *
 *   slot   a group of the result: a combination of dimensions and a bin
 *   state  what is kept of the rows of a slot, such as their sum; several aggregates may share one
 *
 * Rows come slice by slice. Within a slice they come in runs that belong to one slot each, in the
 * order in which a cursor over the same snapshot yields them, because the sum of doubles depends on
 * their order. If the runs would be short, each row comes with its slot instead.
 *
 * The simplest accumulators are here, too: counts, and sums of doubles.
 */
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { ColumnView, RowRange } from '../rows/column-view.ts';
import type { VectorRows } from '../rows/open-tile.ts';
import { NO_BYTES, NO_DOUBLES } from '../rows/vector.ts';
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
  /** Does the same with a slot for each position. Without it, scattered rows are sorted into runs. */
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
  /** Scattered rows are first counted in bytes, of which many more fit the processor's cache. */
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
