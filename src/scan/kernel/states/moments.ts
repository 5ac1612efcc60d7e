/**
 * Computes statistical aggregates, as accumulators (accumulator.ts) that aggregate-states.ts
 * creates. Rows come in runs that each belong to one slot, the index of a group.
 *
 * Moments computes the covariance, correlation and regression of two columns, in one pass over the
 * rows that have both values. It also computes the variance and standard deviation, because the
 * variance of a column is its covariance with itself. Short runs update the means and squared
 * deviations by Welford's recurrence, as SQL does. That needs a division for each row, so a long
 * run is instead summed as distances from its first row, and then merged into the slot.
 *
 * HigherMoments computes the skewness and the kurtosis of one column.
 */

import {
  CentralMoments,
  MOMENT_CELLS,
  type Moment,
  type Spread,
  spreadOf,
} from '../../../base/numbers/central-moments.ts';
import type { PairStatistic } from '../../../operators/api.ts';
import { ALL_VALID, type ColumnView } from '../rows/column-view.ts';
import { NO_DOUBLES } from '../rows/vector.ts';
import { ColumnAccumulator, type Runs } from './accumulator.ts';

type MomentState = {
  readonly counts: Float64Array;
  readonly meansY: Float64Array;
  readonly meansX: Float64Array;
  /** Sums of the squared distances from the mean. */
  readonly squaresY: Float64Array;
  readonly squaresX: Float64Array;
  /** Sums of the products of both distances. */
  readonly products: Float64Array;
};

/** Scratch space for the state of one long run, in the form of a state with a single slot. */
const RUN: MomentState = stateOf(new Float64Array(6));
/** Runs with at least this many rows are summed and merged, instead of added row by row. */
const SUMMED_ROWS_MIN = 32;

function stateOf(cells: Float64Array): MomentState {
  const part = (at: number) => cells.subarray(at, at + 1);
  return {
    counts: part(0),
    meansY: part(1),
    meansX: part(2),
    squaresY: part(3),
    squaresX: part(4),
    products: part(5),
  };
}

export class Moments extends ColumnAccumulator<MomentState> {
  readonly #x: ColumnView;

  constructor(y: ColumnView, x: ColumnView) {
    super(y, stateOf(NO_DOUBLES));
    this.#x = x;
  }

  add({ count, slots, from, until }: Runs): void {
    if (this.view.isAbsent || this.#x.isAbsent) return;
    for (let i = 0; i < count; i++) {
      if (until[i]! - from[i]! < SUMMED_ROWS_MIN) this.#add(slots[i]!, from[i]!, until[i]!);
      else if (this.view === this.#x) this.#addAlone(slots[i]!, from[i]!, until[i]!);
      else this.#addSummed(slots[i]!, from[i]!, until[i]!);
    }
  }

  /** Like #addSummed(), but faster if both inputs are the same column, as for a variance. */
  #addAlone(slot: number, from: number, until: number): void {
    const { doubles, base, valid } = this.view;
    let row = from;
    while (row < until && valid?.[row] === 0) row++;
    if (row === until) return;
    const first = doubles[base + row]!;
    let count = 0;
    let sum = 0;
    let squares = 0;
    for (; row < until; row++) {
      if (valid !== undefined && valid[row] === 0) continue;
      const distance = doubles[(base + row) | 0]! - first;
      count++;
      sum += distance;
      squares += distance * distance;
    }
    RUN.counts[0] = count;
    RUN.meansY[0] = RUN.meansX[0] = first + sum / count;
    RUN.squaresY[0] = RUN.squaresX[0] = RUN.products[0] = squares - sum * (sum / count);
    this.#mergeOne(slot, RUN, 0);
  }

  /** Computes the state of a long run from the distances to its first row, and merges it. */
  #addSummed(slot: number, from: number, until: number): void {
    const { doubles: ys, base: baseY, valid: validY = ALL_VALID } = this.view;
    const { doubles: xs, base: baseX, valid: validX = ALL_VALID } = this.#x;
    let row = from;
    while (row < until && (validY[row]! & validX[row]!) === 0) row++;
    if (row === until) return;
    const [firstY, firstX] = [ys[baseY + row]!, xs[baseX + row]!];
    let count = 0;
    let sumY = 0;
    let sumX = 0;
    let squaresY = 0;
    let squaresX = 0;
    let products = 0;
    for (; row < until; row++) {
      if ((validY[row]! & validX[row]!) === 0) continue;
      const y = ys[(baseY + row) | 0]! - firstY;
      const x = xs[(baseX + row) | 0]! - firstX;
      count++;
      sumY += y;
      sumX += x;
      squaresY += y * y;
      squaresX += x * x;
      products += x * y;
    }
    RUN.counts[0] = count;
    RUN.meansY[0] = firstY + sumY / count;
    RUN.meansX[0] = firstX + sumX / count;
    RUN.squaresY[0] = squaresY - sumY * (sumY / count);
    RUN.squaresX[0] = squaresX - sumX * (sumX / count);
    RUN.products[0] = products - sumX * (sumY / count);
    this.#mergeOne(slot, RUN, 0);
  }

  /** Adds a short run by Welford's recurrence. */
  #add(slot: number, from: number, until: number): void {
    const { doubles: ys, base: baseY, valid: validY } = this.view;
    const { doubles: xs, base: baseX, valid: validX } = this.#x;
    const own = this.state;
    let count = own.counts[slot]!;
    let meanY = own.meansY[slot]!;
    let meanX = own.meansX[slot]!;
    let squaresY = own.squaresY[slot]!;
    let squaresX = own.squaresX[slot]!;
    let products = own.products[slot]!;
    for (let row = from; row < until; row++) {
      if (validY !== undefined && validY[row] === 0) continue;
      if (validX !== undefined && validX[row] === 0) continue;
      const y = ys[(baseY + row) | 0]!;
      const x = xs[(baseX + row) | 0]!;
      const farY = y - meanY;
      const farX = x - meanX;
      count++;
      meanY += farY / count;
      meanX += farX / count;
      squaresY += farY * (y - meanY);
      squaresX += farX * (x - meanX);
      products += farX * (y - meanY);
    }
    own.counts[slot] = count;
    own.meansY[slot] = meanY;
    own.meansX[slot] = meanX;
    own.squaresY[slot] = squaresY;
    own.squaresX[slot] = squaresX;
    own.products[slot] = products;
  }

  merge(other: MomentState, slotOf: Int32Array): void {
    for (let at = 0; at < other.counts.length; at++) this.#mergeOne(slotOf[at]!, other, at);
  }

  /** Combines two samples by the formulas of Chan, Golub and LeVeque. */
  #mergeOne(slot: number, other: MomentState, at: number): void {
    const own = this.state;
    const [before, added] = [own.counts[slot]!, other.counts[at]!];
    if (added === 0) return;
    const count = before + added;
    // Where there was nothing before, the distances must not count, even if they are not finite.
    const weight = before === 0 ? 0 : (before * added) / count;
    const farY = before === 0 ? 0 : other.meansY[at]! - own.meansY[slot]!;
    const farX = before === 0 ? 0 : other.meansX[at]! - own.meansX[slot]!;
    own.counts[slot] = count;
    own.meansY[slot] =
      before === 0 ? other.meansY[at]! : own.meansY[slot]! + farY * (added / count);
    own.meansX[slot] =
      before === 0 ? other.meansX[at]! : own.meansX[slot]! + farX * (added / count);
    own.squaresY[slot]! += other.squaresY[at]! + farY * farY * weight;
    own.squaresX[slot]! += other.squaresX[at]! + farX * farX * weight;
    own.products[slot]! += other.products[at]! + farX * farY * weight;
  }

  /** Returns undefined where the result is NULL, and NaN for a deviation that is not finite. */
  result(slot: number, statistic: Spread | PairStatistic): number | undefined {
    const { counts, meansY, meansX, squaresY, squaresX, products } = this.state;
    const count = counts[slot]!;
    if (isSpread(statistic)) return spreadOf(statistic, count, squaresY[slot]!);
    if (count < (statistic === 'covar_samp' ? 2 : 1)) return undefined;
    const product = products[slot]!;
    if (statistic === 'covar_pop') return product / count;
    if (statistic === 'covar_samp') return product / (count - 1);
    const [covariance, ofX] = [product / count, squaresX[slot]! / count];
    const result =
      statistic === 'corr'
        ? covariance / Math.sqrt(Math.max(0, (squaresY[slot]! / count) * ofX))
        : covariance / ofX;
    const found = statistic === 'regr_intercept' ? meansY[slot]! - result * meansX[slot]! : result;
    return Number.isFinite(found) ? found : undefined;
  }
}

function isSpread(statistic: Spread | PairStatistic): statistic is Spread {
  return statistic.startsWith('stddev') || statistic.startsWith('var');
}

/** Each slot has one record, as CentralMoments saves it. */
type MomentRecords = { readonly records: Float64Array };

export class HigherMoments extends ColumnAccumulator<MomentRecords> {
  readonly #moments = new CentralMoments();
  readonly #other = new CentralMoments();

  constructor(view: ColumnView) {
    super(view, { records: NO_DOUBLES });
  }

  override reserve(slots: number): void {
    super.reserve(slots * MOMENT_CELLS);
  }

  override clear(slots: number): void {
    super.clear(slots * MOMENT_CELLS);
  }

  override shared(slots: number) {
    return super.shared(slots * MOMENT_CELLS);
  }

  add({ count, slots, from, until }: Runs): void {
    const { doubles, base, valid = ALL_VALID, isAbsent } = this.view;
    if (isAbsent) return;
    const [moments, { records }] = [this.#moments, this.state];
    for (let i = 0; i < count; i++) {
      moments.load(records, slots[i]!);
      for (let row = from[i]!; row < until[i]!; row++)
        if (valid[row] === 1) moments.add(doubles[base + row]!);
      moments.save(records, slots[i]!);
    }
  }

  merge(other: MomentRecords, slotOf: Int32Array): void {
    for (let at = 0; at < other.records.length / MOMENT_CELLS; at++) {
      this.#moments.load(this.state.records, slotOf[at]!);
      this.#other.load(other.records, at);
      this.#moments.merge(this.#other);
      this.#moments.save(this.state.records, slotOf[at]!);
    }
  }

  /** Returns undefined where the result is NULL. */
  result(slot: number, statistic: Moment): number | undefined {
    this.#moments.load(this.state.records, slot);
    return this.#moments.statistic(statistic);
  }
}
