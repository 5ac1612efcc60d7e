/**
 * Makes views of columns, also of those that are computed (calculations.ts).
 *
 * A CASE copies the rows of each branch from its value. If all rows of the slice are of one branch,
 * as with a condition on a dimension, nothing is copied.
 */

import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';
import type { ComputedType, Operand, RowValue } from '../../../operators/api.ts';
import { Constant, calculated } from './calculations.ts';
import {
  type BoundValues,
  ColumnView,
  type ComputedValues,
  type ReadMode,
  RowCells,
  ShownValues,
} from './column-view.ts';
import { numberLoops } from './number-loops.ts';
import { IN_PLACE, type VectorRows } from './open-tile.ts';
import { rowTest } from './row-conditions.ts';
import { keepMarked, mark, type RowTest } from './row-test.ts';

/** Makes the view of a column, also of one that is computed. */
export function viewOf(operand: Operand, as: 'stored' | 'double' = 'stored'): ColumnView {
  if (operand.kind !== 'computed') return new ColumnView(operand, as);
  const { type, value } = operand;
  if (value.kind === 'column') return new ColumnView(value.column, readModeOf(type));
  return new ColumnView(operand, 'stored', valuesOf(value, type));
}

function readModeOf(type: ComputedType): ReadMode {
  return type === 'double' ? 'double' : 'integer';
}

function valuesOf(value: RowValue, type: ComputedType): ComputedValues {
  return calculated(value, type, (other, as) => {
    if (other.kind === 'column') return new ColumnView(other.column, readModeOf(as));
    const branches = other.branches.map((branch) => ({
      test: rowTest(branch.when, viewOf),
      values: valuesOf(branch.value, as),
    }));
    return new Choice(branches, valuesOf(other.otherwise, as));
  });
}

/** Values that are first stored by row number. */
class ValuesOfRows extends ShownValues {
  protected readonly cells = new RowCells();
  protected readonly hasValue = new Uint8Array(CHUNK_ROWS_MAX);
  readonly #valid = new Uint8Array(CHUNK_ROWS_MAX);

  /** Assigns consecutive values, starting at position `first`, to the rows. */
  protected put(
    { isAbsent, valid, base, ints }: BoundValues,
    first: number,
    { order, from, until }: Pick<VectorRows, 'order' | 'from' | 'until'>,
  ): void {
    const { hasValue } = this;
    const own = this.cells.ints;
    if (isAbsent) for (let at = from; at < until; at++) hasValue[order[at]!] = 0;
    else {
      for (let at = from, position = first; at < until; at++, position++) {
        const row = order[at]!;
        const cell = (base + position) << 1;
        hasValue[row] = valid === undefined ? 1 : valid[position]!;
        own[row << 1] = ints[cell]!;
        own[(row << 1) | 1] = ints[cell | 1]!;
      }
    }
  }

  /** Exposes the values of the selected rows. */
  protected showFor(rows: VectorRows): void {
    const { order, from, until } = rows;
    const { hasValue } = this;
    this.show(this.cells);
    this.gather(rows, 'integer');
    const valid = order === IN_PLACE ? hasValue : this.#valid;
    if (valid !== hasValue) for (let at = from; at < until; at++) valid[at] = hasValue[order[at]!]!;
    // Unlike the method of typed arrays, this one uses memchr().
    const missing = Buffer.prototype.indexOf.call(valid, 0, from);
    this.valid = missing < 0 || missing >= until ? undefined : valid;
  }
}

interface Branch {
  readonly test: RowTest;
  readonly values: ComputedValues;
}

/** A branch is computed for its own rows alone, as it may fail in others. */
class Choice extends ValuesOfRows implements ComputedValues {
  readonly #branches: readonly Branch[];
  readonly #otherwise: ComputedValues;
  /** Whether the ELSE value is prefilled and not NULL, so that all rows have a value at first. */
  readonly #isFilled: boolean;
  /** Marks the rows that a branch has taken. */
  readonly #taken = { bytes: new Uint8Array(CHUNK_ROWS_MAX), base: 0 };
  readonly #rows = new Int32Array(CHUNK_ROWS_MAX);

  constructor(branches: readonly Branch[], otherwise: ComputedValues) {
    super();
    this.#branches = branches;
    this.#otherwise = otherwise;
    this.#isFilled = otherwise instanceof Constant && !otherwise.isAbsent;
  }

  bind(rows: VectorRows): void {
    const { order, from, until } = rows;
    let rest = this.#otherwise;
    let isDivided = false;
    for (const { test, values } of this.#branches) {
      const passing = test.passing(rows);
      if (passing === 'none') continue;
      if (passing === 'all') {
        rest = values;
        break;
      }
      if (isDivided) keepMarked(rows, this.#taken, 0, this.#rows);
      else this.#begin(rows);
      isDivided = true;
      test.narrow(rows, this.#rows);
      this.#put(values, rows);
      const isLast = test === this.#branches.at(-1)!.test && this.#otherwise instanceof Constant;
      if (!isLast) mark(rows, this.#taken.bytes);
      rows.select(order, from, until);
    }
    if (!isDivided) {
      rest.bind(rows);
      this.show(rest);
      return;
    }
    if (rest !== this.#otherwise || !(rest instanceof Constant)) {
      keepMarked(rows, this.#taken, 0, this.#rows);
      this.#put(rest, rows);
      rows.select(order, from, until);
    }
    this.showFor(rows);
  }

  /** Prefills a constant ELSE value, so that the remaining rows need not be found. */
  #begin({ firstRow: from, endRow: until }: VectorRows): void {
    const otherwise = this.#otherwise;
    this.#taken.bytes.fill(0, from, until);
    if (!(otherwise instanceof Constant)) return;
    this.hasValue.fill(otherwise.isAbsent ? 0 : 1, from, until);
    if (!otherwise.isAbsent) this.cells.ints.set(otherwise.ints.subarray(0, until * 2));
  }

  #put(values: ComputedValues, rows: VectorRows): void {
    values.bind(rows);
    const isConstant = values instanceof Constant && !values.isAbsent;
    const loops = isConstant ? numberLoops(rows.until - rows.from) : undefined;
    if (loops === undefined) this.put(values, rows.from, rows);
    else {
      loops.scatter(rows, values.ints, this.cells.ints);
      if (!this.#isFilled) mark(rows, this.hasValue);
    }
  }
}
