/**
 * Creates the views (column-view.ts) through which filters, grouping keys, aggregates and window
 * functions read a column or a numeric expression, one vector of up to 1,024 rows at a time.
 * Arithmetic is in calculations.ts. CASE is implemented here, because it needs row conditions.
 *
 * A CASE evaluates each branch for the rows that take it, and copies the results into one array. If
 * the whole vector takes one branch, as one series does with a condition on a dimension, nothing is
 * copied.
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

/**
 * Returns the view of a column or expression. With `double`, a stored bigint is read as a double.
 */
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

/**
 * Assembles a column from parts that each cover some rows. put() stores values by row number, and
 * showFor() then indexes them by position in the selection, as readers of a view expect.
 */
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
    // Searches for a NULL. Unlike indexOf() of typed arrays, that of Buffer uses memchr().
    const missing = Buffer.prototype.indexOf.call(valid, 0, from);
    this.valid = missing < 0 || missing >= until ? undefined : valid;
  }
}

interface Branch {
  readonly test: RowTest;
  readonly values: ComputedValues;
}

/**
 * Evaluates CASE. A branch is computed only for the rows that take it, because it may fail in
 * others, for example with an overflow.
 */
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
    // `rest` is the value of the rows that no earlier branch takes. `isDivided` becomes true once a
    // condition has to be tested row by row.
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
