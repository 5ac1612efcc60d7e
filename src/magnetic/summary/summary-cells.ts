/**
 * Aggregates the rows of an object into cells, one per series and aligned time span.
 *
 *     series a   ├ 01:00 ─ 02:00 ┤├ 02:00 ─ 03:00 ┤          rows, first and last time
 *     series b   ├ 01:00 ─ 02:00 ┤                           for each measure: count, sum,
 *                                                            minimum, maximum, first, last
 *
 * Rows arrive in object order: by series, then by ascending time. Values are added in that order,
 * so sums are deterministic. Pure.
 */

import { assert } from '../../base/assert.ts';
import { floorDiv } from '../../base/numbers/arithmetic.ts';
import type { VectorView } from '../../engine/api.ts';

/**
 * The statistics of a measure in each cell. If a cell has NULLs, `counts` is lower than its row
 * count, and `firsts` and `lasts` are undefined. If the count is 0, all other fields are undefined.
 */
export interface MeasureStatistics {
  readonly counts: Int32Array;
  readonly sums: Float64Array | BigInt64Array;
  readonly minima: Float64Array | BigInt64Array;
  readonly maxima: Float64Array | BigInt64Array;
  readonly firsts: Float64Array | BigInt64Array;
  readonly lasts: Float64Array | BigInt64Array;
}

/** Cells ascend by series, then by time. */
export interface SummaryCells {
  /** The position of the cell's series in the object. */
  readonly series: Int32Array;
  /** A cell has the times from `spans[i] * spanNanos` to before the next multiple. */
  readonly spans: Int32Array;
  readonly rows: Int32Array;
  readonly firstTimes: BigInt64Array;
  readonly lastTimes: BigInt64Array;
  /** Statistics by column id. A measure with a value that cannot be added exactly has none. */
  readonly measures: ReadonlyMap<number, MeasureStatistics>;
}

/** A sum of larger integers could exceed 64 bits unnoticed. */
const SUM_MAX = 2 ** 62;

/** Divides the rows into cells. */
export class CellBuilder {
  readonly #spanNanos: bigint;
  #capacity = 1024;
  #cells = 0;
  #series = new Int32Array(this.#capacity);
  #spans = new Int32Array(this.#capacity);
  #rows = new Int32Array(this.#capacity);
  #firstTimes = new BigInt64Array(this.#capacity);
  #lastTimes = new BigInt64Array(this.#capacity);
  /** The cell that rows are being added to ends before this time. */
  #untilTime = 0n;

  constructor(spanNanos: bigint) {
    this.#spanNanos = spanNanos;
  }

  /** Adds the times of the next rows, which are all of one series. */
  add(series: number, times: BigInt64Array): void {
    for (let from = 0; from < times.length;) {
      const time = times[from]!;
      const isNew =
        this.#cells === 0 || this.#series[this.#cells - 1] !== series || time >= this.#untilTime;
      if (isNew) this.#begin(series, time);
      let until = from + 1;
      while (until < times.length && times[until]! < this.#untilTime) until++;
      const cell = this.#cells - 1;
      this.#rows[cell]! += until - from;
      this.#lastTimes[cell] = times[until - 1]!;
      from = until;
    }
  }

  finish(): Omit<SummaryCells, 'measures'> {
    const cells = this.#cells;
    return {
      series: this.#series.slice(0, cells),
      spans: this.#spans.slice(0, cells),
      rows: this.#rows.slice(0, cells),
      firstTimes: this.#firstTimes.slice(0, cells),
      lastTimes: this.#lastTimes.slice(0, cells),
    };
  }

  #begin(series: number, time: bigint): void {
    if (this.#cells === this.#capacity) this.#grow();
    const span = floorDiv(time, this.#spanNanos);
    this.#untilTime = (span + 1n) * this.#spanNanos;
    this.#series[this.#cells] = series;
    this.#spans[this.#cells] = Number(span);
    this.#firstTimes[this.#cells] = time;
    this.#cells += 1;
  }

  #grow(): void {
    this.#capacity *= 2;
    this.#series = grown(this.#series, new Int32Array(this.#capacity));
    this.#spans = grown(this.#spans, new Int32Array(this.#capacity));
    this.#rows = grown(this.#rows, new Int32Array(this.#capacity));
    this.#firstTimes = grown(this.#firstTimes, new BigInt64Array(this.#capacity));
    this.#lastTimes = grown(this.#lastTimes, new BigInt64Array(this.#capacity));
  }
}

interface RowRange {
  readonly from: number;
  readonly until: number;
}

/** Computes the statistics of one measure in each cell. */
export class StatisticsBuilder {
  readonly #measure: MeasureBuilder;
  readonly #cellRows: Int32Array;
  #cell = 0;
  /** The rows of the current cell that have been added. */
  #added = 0;

  constructor(type: 'double' | 'bigint', cellRows: Int32Array) {
    const cells = cellRows.length;
    this.#measure = type === 'double' ? new DoubleBuilder(cells) : new IntegerBuilder(cells);
    this.#cellRows = cellRows;
  }

  /** Adds the values of the next rows. */
  add(values: VectorView): void {
    for (let from = 0; from < values.rows;) {
      const left = this.#cellRows[this.#cell]! - this.#added;
      assert(left > 0, 'every row belongs to a cell');
      const until = Math.min(values.rows, from + left);
      this.#measure.add(this.#cell, { from, until }, values);
      this.#added = until - from === left ? 0 : this.#added + until - from;
      if (this.#added === 0) this.#cell++;
      from = until;
    }
  }

  /** Returns undefined when a sum is not exact. */
  finish(): MeasureStatistics | undefined {
    return this.#measure.finish(this.#cellRows.length);
  }
}

interface MeasureBuilder {
  add(cell: number, rows: RowRange, values: VectorView): void;
  finish(cells: number): MeasureStatistics | undefined;
}

/** The statistics of a cell lie side by side: sum, minimum, maximum, first, last. */
const WIDTH = 5;

class DoubleBuilder implements MeasureBuilder {
  readonly #counts: Int32Array;
  readonly #cells: Float64Array;

  constructor(cells: number) {
    this.#counts = new Int32Array(cells);
    this.#cells = new Float64Array(cells * WIDTH);
  }

  add(cell: number, { from, until }: RowRange, values: VectorView): void {
    assert(values.kind === 'double', 'a measure of doubles');
    const { doubles, allValid } = values;
    const cells = this.#cells;
    const at = cell * WIDTH;
    let row = from;
    if (!allValid) while (row < until && values.isNull(row)) row++;
    if (row === until) return;
    if (this.#counts[cell] === 0) {
      cells[at + 1] = cells[at + 2] = cells[at + 3] = doubles[row]!;
    }
    let count = 0;
    let sum = cells[at]!;
    let min = cells[at + 1]!;
    let max = cells[at + 2]!;
    let last = 0;
    for (; row < until; row++) {
      if (!allValid && values.isNull(row)) continue;
      last = doubles[row]!;
      count += 1;
      sum += last;
      if (last < min) min = last;
      if (last > max) max = last;
    }
    this.#counts[cell]! += count;
    cells[at] = sum;
    cells[at + 1] = min;
    cells[at + 2] = max;
    cells[at + 4] = last;
  }

  finish(cells: number): MeasureStatistics | undefined {
    const column = (at: number) =>
      Float64Array.from({ length: cells }, (_, cell) => this.#cells[cell * WIDTH + at]!);
    const sums = column(0);
    // NaN and infinity are left to the rows, as their order has rules of its own. A sum shows
    // whether there was one.
    if (!sums.every(Number.isFinite)) return undefined;
    return {
      counts: this.#counts,
      sums,
      minima: column(1),
      maxima: column(2),
      firsts: column(3),
      lasts: column(4),
    };
  }
}

class IntegerBuilder implements MeasureBuilder {
  readonly #counts: Int32Array;
  readonly #cells: BigInt64Array;
  /** The sum of absolute values as a double, to detect that the exact sum may have overflowed. */
  #size = 0;

  constructor(cells: number) {
    this.#counts = new Int32Array(cells);
    this.#cells = new BigInt64Array(cells * WIDTH);
  }

  add(cell: number, { from, until }: RowRange, values: VectorView): void {
    assert(values.kind === 'bigint', 'a measure of integers');
    const { bigints } = values;
    const at = cell * WIDTH;
    let count = this.#counts[cell]!;
    let sum = this.#cells[at]!;
    let min = this.#cells[at + 1]!;
    let max = this.#cells[at + 2]!;
    for (let row = from; row < until; row++) {
      if (!values.allValid && values.isNull(row)) continue;
      const value = bigints[row]!;
      if (count === 0) {
        min = value;
        max = value;
        this.#cells[at + 3] = value;
      }
      count += 1;
      sum += value;
      this.#size += Math.abs(Number(value));
      if (value < min) min = value;
      if (value > max) max = value;
      this.#cells[at + 4] = value;
    }
    this.#counts[cell] = count;
    this.#cells[at] = sum;
    this.#cells[at + 1] = min;
    this.#cells[at + 2] = max;
  }

  finish(cells: number): MeasureStatistics | undefined {
    if (this.#size > SUM_MAX) return undefined;
    const column = (at: number) =>
      BigInt64Array.from({ length: cells }, (_, cell) => this.#cells[cell * WIDTH + at]!);
    return {
      counts: this.#counts,
      sums: column(0),
      minima: column(1),
      maxima: column(2),
      firsts: column(3),
      lasts: column(4),
    };
  }
}

function grown<A extends Int32Array | BigInt64Array>(from: A, to: A): A {
  to.set(from as never);
  return to;
}
