/**
 * Compares two values of each row: columns, what is computed of them, and constants.
 */
import type { KernelComparison } from '../scan-kernel.ts';
import { ALL_VALID, type ColumnView, type ComputedValues } from './column-view.ts';
import type { ColumnRanges, OpenTile, Passing, SliceRows } from './open-tile.ts';
import type { RowTest } from './row-test.ts';

/** Halves that are compared as if they had no sign have this bit inverted. */
const SIGN = 1 << 31;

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

/**
 * Compares two values of the same type. All operators are one of `<`, `<=` and `=`, with the sides
 * or the answers exchanged. Every comparison with NaN is false, but for `<>`.
 */
export class Comparison implements RowTest {
  readonly #sides: readonly [ComputedValues, ComputedValues];
  readonly #form: '<' | '<=' | '=';
  /** The flag is 1 if rows pass for which the comparison is false. */
  readonly #flip: number;
  readonly #isDouble: boolean;
  readonly #range: ComparisonOptions['range'];
  /** The constant that `range` compares with. */
  readonly #value: number;
  /** Where the column is in the slice that passing() was asked for last, and what is known of it. */
  #tile: OpenTile | undefined;
  #layout: unknown;
  #slot = -1;
  #known: ColumnRanges | undefined;

  constructor(
    [left, right]: readonly [ComputedValues, ComputedValues],
    { operator, isNegated, isDouble, range }: ComparisonOptions,
  ) {
    this.#sides = operator.startsWith('>') ? [right, left] : [left, right];
    this.#form = operator === '<>' ? '=' : (operator.replace('>', '<') as '<' | '<=' | '=');
    this.#flip = (operator === '<>') === isNegated ? 0 : 1;
    this.#isDouble = isDouble;
    this.#range = range;
    this.#value = Number(range?.value);
  }

  passing({ tile, slice }: SliceRows): Passing {
    const column = this.#range?.view.column;
    if (this.#range === undefined || column?.kind !== 'measure') return 'some';
    const { columnId, type } = column;
    const layout = tile.reader.layoutOf(slice);
    // Tiles have few layouts, and thousands of slices.
    if (layout !== this.#layout || tile !== this.#tile) {
      this.#layout = layout;
      this.#tile = tile;
      this.#slot = layout.slotOf(columnId);
      const isExact = this.#isDouble || Number.isSafeInteger(this.#value);
      this.#known = isExact ? tile.ranges?.ofColumn(columnId) : undefined;
    }
    if (this.#slot < 0) return 'none';
    if (this.#known === undefined) return 'some';
    const own = { reader: tile.reader, slice, slot: this.#slot, isInteger: type !== 'double' };
    return this.#known.passing(own, this.#range.operator, this.#value);
  }

  mayPass(block: number): boolean {
    const range = this.#range;
    return (
      range === undefined || this.#known?.mayPass(block, range.operator, this.#value) !== false
    );
  }

  narrow(rows: SliceRows, out: Int32Array): void {
    const [left, right] = this.#sides;
    left.bind(rows);
    right.bind(rows);
    if (left.isAbsent || right.isAbsent) rows.select(out, 0, 0);
    else
      rows.select(
        out,
        0,
        this.#isDouble ? this.#ofDoubles(rows, out) : this.#ofIntegers(rows, out),
      );
  }

  /** Writes the rows that pass, and returns their number. */
  #ofDoubles({ order, from, until }: SliceRows, out: Int32Array): number {
    const { doubles: x, base: a, valid: hasX = ALL_VALID } = this.#sides[0];
    const { doubles: y, base: b, valid: hasY = ALL_VALID } = this.#sides[1];
    const flip = this.#flip;
    const [mayBeLess, mayBeEqual] = [+(this.#form !== '='), +(this.#form !== '<')];
    let count = 0;
    for (let at = from; at < until; at++) {
      const left = x[(a + at) | 0]!;
      const right = y[(b + at) | 0]!;
      const holds = (mayBeLess & +(left < right)) | (mayBeEqual & +(left === right));
      out[count] = order[at]!;
      count = (count + ((holds ^ flip) & hasX[at]! & hasY[at]!)) | 0;
    }
    return count;
  }

  #ofIntegers({ order, from, until }: SliceRows, out: Int32Array): number {
    const { ints: x, base: a, valid: hasX = ALL_VALID } = this.#sides[0];
    const { ints: y, base: b, valid: hasY = ALL_VALID } = this.#sides[1];
    const flip = this.#flip;
    const [mayBeLess, mayBeEqual] = [+(this.#form !== '='), +(this.#form !== '<')];
    let count = 0;
    for (let at = from; at < until; at++) {
      const left = (a + at) << 1;
      const right = (b + at) << 1;
      const isHighEqual = +(x[left | 1]! === y[right | 1]!);
      const isLowLess = +((x[left]! ^ SIGN) < (y[right]! ^ SIGN));
      const isLess = +(x[left | 1]! < y[right | 1]!) | (isHighEqual & isLowLess);
      const isEqual = isHighEqual & +(x[left]! === y[right]!);
      const holds = (mayBeLess & isLess) | (mayBeEqual & isEqual);
      out[count] = order[at]!;
      count = (count + ((holds ^ flip) & hasX[at]! & hasY[at]!)) | 0;
    }
    return count;
  }
}
