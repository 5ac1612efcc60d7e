/** Compares two values in each row: columns, computed expressions or constants. */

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

/** Halves that are compared as if they had no sign have this bit inverted. */
const SIGN = 1 << 31;
/** An outcome has one bit for `<=` and one for `>=`. Beside NaN, it has neither. */
const [UNORDERED, LESS, GREATER, EQUAL] = [0, 1, 2, 3];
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
  /** A comparison of a column with a constant, which the range of a chunk may decide. */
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
  readonly #isExact: boolean;
  /** The column's slot and cached ranges for the slice of the last passing() call. */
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
