/**
 * Adds up 64-bit integers exactly. A sum consists of three parts, which are kept as doubles:
 *
 *   sum = top · 2^64 + middle · 2^32 + low
 *
 * The halves of the values are added to `low` and `middle`. Carries are moved on before these parts
 * could become inexact, and before they are read. Then 0 <= low, middle < 2^32, and top has the
 * sign. Only the final sum has to fit 64 bits, and not those on the way.
 */

import type { ScanColumn } from '../../../engine/api.ts';
import type { ResultColumn } from '../results/results.ts';
import type { ColumnView } from '../rows/column-view.ts';
import { numberLoops } from '../rows/number-loops.ts';
import { NO_DOUBLES } from '../rows/vector.ts';
import { extendedDoubles, newDoubles } from '../small-arrays.ts';
import type { MergingAccumulator, Runs } from './accumulator.ts';

const LIMB = 2 ** 32;
const SIGN = 2 ** 31;
/** Up to this size, a part can take the halves of another run and stay exact. */
const PART_MAX = 2 ** 52;

/** The cells of a slot are adjacent, so that a row of a large grouping touches one cache line. */
const LOW = 0;
const MIDDLE = 1;
const TOP = 2;
const COUNT = 3;
const SLOT_CELLS = 4;

type IntegerSumState = Readonly<Record<'low' | 'middle' | 'top' | 'counts', Float64Array>>;

export class IntegerSums implements MergingAccumulator, ResultColumn {
  readonly #view: ColumnView;
  #cells = NO_DOUBLES;

  constructor(view: ColumnView) {
    this.#view = view;
  }

  reserve(slots: number): void {
    this.#cells = extendedDoubles(this.#cells, slots * SLOT_CELLS);
  }

  clear(slots: number): void {
    this.#cells.fill(0, 0, slots * SLOT_CELLS);
  }

  add(runs: Runs): void {
    const { count, slots, from, until } = runs;
    const view = this.#view;
    if (view.isAbsent || count === 0) return;
    const loops = view.valid ? undefined : numberLoops((until[count - 1]! - from[0]!) / count);
    if (loops === undefined) {
      this.#addEach(runs);
      return;
    }
    const cells = this.#cells;
    for (let i = 0; i < count; i++) {
      const at = slots[i]! * SLOT_CELLS;
      const sums = loops.sumHalves(view, from[i]!, until[i]!);
      cells[at + LOW]! += sums[0]!;
      cells[at + MIDDLE]! += sums[1]!;
      cells[at + COUNT]! += until[i]! - from[i]!;
      carry(cells, at);
    }
  }

  #addEach({ count, slots, from, until }: Runs): void {
    const { ints, base, valid } = this.#view;
    const cells = this.#cells;
    for (let i = 0; i < count; i++) {
      const at = slots[i]! * SLOT_CELLS;
      let low = cells[at + LOW]!;
      let middle = cells[at + MIDDLE]!;
      let rows = 0;
      for (let row = from[i]!, end = until[i]!; row < end; row++) {
        if (valid !== undefined && valid[row] === 0) continue;
        low += ints[(base + row) << 1]! >>> 0;
        middle += ints[((base + row) << 1) | 1]!;
        rows++;
      }
      cells[at + LOW] = low;
      cells[at + MIDDLE] = middle;
      cells[at + COUNT]! += rows;
      if (low + Math.abs(middle) > PART_MAX) carry(cells, at);
    }
  }

  shared(slots: number): IntegerSumState {
    const cells = this.#cells;
    for (let slot = 0; slot < slots; slot++) carry(cells, slot * SLOT_CELLS);
    const part = (cell: number): Float64Array => {
      const values = newDoubles(slots);
      for (let slot = 0; slot < slots; slot++) values[slot] = cells[slot * SLOT_CELLS + cell]!;
      return values;
    };
    return { low: part(LOW), middle: part(MIDDLE), top: part(TOP), counts: part(COUNT) };
  }

  merge({ low, middle, top, counts }: IntegerSumState, slotOf: Int32Array): void {
    const cells = this.#cells;
    for (let other = 0; other < low.length; other++) {
      const at = slotOf[other]! * SLOT_CELLS;
      cells[at + LOW]! += low[other]!;
      cells[at + MIDDLE]! += middle[other]!;
      cells[at + TOP]! += top[other]!;
      cells[at + COUNT]! += counts[other]!;
      carry(cells, at);
    }
  }

  /** Throws RangeError if a sum does not fit a bigint. */
  write(out: ScanColumn, from: number, until: number): void {
    const { cells32 } = out;
    const cells = this.#cells;
    for (let row = 0; row < until - from; row++) {
      const at = (from + row) * SLOT_CELLS;
      carry(cells, at);
      if (cells[at + TOP] !== (cells[at + MIDDLE]! >= SIGN ? -1 : 0))
        throw new RangeError('bigint addition overflow');
      cells32[2 * row] = cells[at + LOW]!;
      cells32[2 * row + 1] = cells[at + MIDDLE]!;
      if (cells[at + COUNT] === 0) out.setNull(row);
    }
  }
}

function carry(cells: Float64Array, slotAt: number): void {
  for (let at = slotAt + LOW; at < slotAt + TOP; at++) {
    const carried = Math.floor(cells[at]! / LIMB);
    cells[at]! -= carried * LIMB;
    cells[at + 1]! += carried;
  }
}
