/**
 * Implements filters that compare numbers or times, such as `usage > 95` or `a + 1 <= b`.
 * row-conditions.ts creates them. They follow the two steps of a RowTest (row-test.ts), for one
 * vector of up to 1,024 rows at a time:
 *
 *     passing()   compares a constant with the column's known minimum and maximum, if there are any
 *     narrow()    compares the values, and keeps the selected rows that pass
 *
 * All six operators share one loop without unpredictable branches. It computes the outcome of a
 * comparison as a number from 0 to 3, and looks that up in a bit mask (HOLDS).
 */

import type { KernelComparison } from '../../../operators/api.ts';
import { compared } from './chunk-ranges.ts';
import { ALL_VALID, type ColumnView, type ComputedValues } from './column-view.ts';
import {
  type ColumnRanges,
  IN_PLACE,
  type OpenTile,
  type Passing,
  type VectorRows,
} from './open-tile.ts';
import type { RowTest } from './row-test.ts';
import { selectLoops } from './select-loops.ts';

/** Inverting this bit makes a signed comparison order the low 32 bits as unsigned numbers. */
const SIGN = 1 << 31;
/** An outcome has bit 0 set if `left <= right`, and bit 1 if `left >= right`. NaN sets neither. */
const [UNORDERED, LESS, GREATER, EQUAL] = [0, 1, 2, 3];
/** For each operator, a mask with a bit for each outcome in which it is true. */
export const HOLDS: Readonly<Record<KernelComparison, number>> = {
  '<': 1 << LESS,
  '<=': (1 << LESS) | (1 << EQUAL),
  '=': 1 << EQUAL,
  '<>': (1 << LESS) | (1 << GREATER) | (1 << UNORDERED),
  '>=': (1 << GREATER) | (1 << EQUAL),
  '>': 1 << GREATER,
};

interface ComparisonOptions {
  readonly operator: KernelComparison;
  readonly isNegated: boolean;
  readonly isDouble: boolean;
  /**
   * Present if the right side is a constant, so that the left side's minimum and maximum may
   * decide. Its operator already includes any negation.
   */
  readonly range?: {
    readonly view: ColumnView;
    readonly operator: KernelComparison;
    readonly value: number | bigint;
  };
}

/** Compares two values of the same type. */
export class Comparison implements RowTest {
  readonly #sides: readonly [ComputedValues, ComputedValues];
  /** Has a bit for each outcome with which a row passes. */
  readonly #passes: number;
  readonly #isDouble: boolean;
  readonly #range: ComparisonOptions['range'];
  /** The constant that `range` compares with. */
  readonly #value: number;
  /** Whether #value is the exact constant. A large bigint is not, so ranges cannot decide it. */
  readonly #isExact: boolean;
  /**
   * Cached by passing() while the tile and its layout of columns stay the same: the index of the
   * column in that layout, or -1 if it is absent, and the column's ranges.
   */
  #tile: OpenTile | undefined;
  #layout: unknown;
  #slot = -1;
  #ranges: ColumnRanges | undefined;

  constructor(
    sides: readonly [ComputedValues, ComputedValues],
    { operator, isNegated, isDouble, range }: ComparisonOptions,
  ) {
    this.#sides = sides;
    this.#passes = isNegated ? ~HOLDS[operator] : HOLDS[operator];
    this.#isDouble = isDouble;
    this.#range = range;
    this.#value = Number(range?.value);
    this.#isExact = isDouble || Number.isSafeInteger(this.#value);
  }

  passing({ source: tile, slice }: VectorRows): Passing {
    const column = this.#range?.view.column;
    if (this.#range === undefined || column?.kind !== 'measure') return 'some';
    // A source without a reader is a row group, which has its own zone maps.
    if (tile.reader === undefined) {
      const { bounds, nulls } = tile.zoneOf(column, slice);
      if (nulls === 'all') return 'none';
      const passing = this.#isExact
        ? compared(bounds, 0, this.#range.operator, this.#value)
        : 'some';
      this.#tile = undefined;
      this.#ranges = undefined;
      return passing === 'all' && nulls === 'some' ? 'some' : passing;
    }
    const { columnId, type } = column;
    const layout = tile.reader.layoutOf(slice);
    // Tiles have few layouts, and thousands of slices.
    if (layout !== this.#layout || tile !== this.#tile) {
      this.#layout = layout;
      this.#tile = tile;
      this.#slot = layout.slotOf(columnId);
      this.#ranges = this.#isExact ? tile.ranges?.ofColumn(columnId) : undefined;
    }
    if (this.#slot < 0) return 'none';
    if (this.#ranges === undefined) return 'some';
    const own = { reader: tile.reader, slice, slot: this.#slot, isInteger: type !== 'double' };
    return this.#ranges.passing(own, this.#range.operator, this.#value);
  }

  mayPass(block: number): boolean {
    const range = this.#range;
    return (
      range === undefined || this.#ranges?.mayPass(block, range.operator, this.#value) !== false
    );
  }

  narrow(rows: VectorRows, out: Int32Array): void {
    const [left, right] = this.#sides;
    left.bind(rows);
    right.bind(rows);
    const loops = this.#range && selectLoops(rows);
    if (left.isAbsent || right.isAbsent) rows.select(out, 0, 0);
    else if (loops)
      loops.compare(rows, left, { passes: this.#passes, constant: this.#range!.value }, out);
    else
      rows.select(
        out,
        0,
        this.#isDouble ? this.#ofDoubles(rows, out) : this.#ofIntegers(rows, out),
      );
  }

  /** Writes the rows that pass, and returns their number. */
  #ofDoubles({ order, from, until }: VectorRows, out: Int32Array): number {
    const { doubles: x, base: a, valid: hasX } = this.#sides[0];
    const { doubles: y, base: b, valid: hasY } = this.#sides[1];
    const [isInPlace, isConstant] = [order === IN_PLACE, this.#range !== undefined];
    const [passes, constant] = [this.#passes, this.#value];
    let count = 0;
    for (let at = from; at < until; at++) {
      const left = x[(a + at) | 0]!;
      const right = isConstant ? constant : y[(b + at) | 0]!;
      let holds = passes >> (+(left <= right) | (+(left >= right) << 1));
      if (hasX !== undefined) holds &= hasX[at]!;
      if (hasY !== undefined) holds &= hasY[at]!;
      out[count] = isInPlace ? at : order[at]!;
      count = (count + (holds & 1)) | 0;
    }
    return count;
  }

  #ofIntegers({ order, from, until }: VectorRows, out: Int32Array): number {
    const { ints: x, base: a, valid: hasX = ALL_VALID } = this.#sides[0];
    const { ints: y, base: b, valid: hasY = ALL_VALID } = this.#sides[1];
    const passes = this.#passes;
    let count = 0;
    for (let at = from; at < until; at++) {
      const first = (a + at) << 1;
      const second = (b + at) << 1;
      let left = x[first | 1]!;
      let right = y[second | 1]!;
      if (left === right) {
        left = x[first]! ^ SIGN;
        right = y[second]! ^ SIGN;
      }
      const holds = passes >> (+(left <= right) | (+(left >= right) << 1));
      out[count] = order[at]!;
      count = (count + (holds & hasX[at]! & hasY[at]!)) | 0;
    }
    return count;
  }
}
