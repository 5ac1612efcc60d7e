/**
 * Computes the variance, skewness and kurtosis of any number of values in constant memory.
 *
 * The state consists of the count, the mean, and the sums of the second, third and fourth powers of
 * the distances from the mean. Unlike sums of plain powers, these stay accurate when the mean is
 * far from zero. The formulas for adding a value and for merging two samples are from Philippe
 * Pébay, "Formulas for Robust, One-Pass Parallel Computation of Covariances and Arbitrary-Order
 * Statistical Moments" (2008).
 */

/** The statistics that only need the second moment. */
export type Spread = 'stddev_samp' | 'stddev_pop' | 'var_samp' | 'var_pop';

export type Moment = Spread | 'skewness' | 'kurtosis';

/** The number of doubles that save() writes. */
export const MOMENT_CELLS = 5;

export class CentralMoments {
  count = 0;
  mean = 0;
  m2 = 0;
  m3 = 0;
  m4 = 0;

  clear(): void {
    this.count = this.mean = this.m2 = this.m3 = this.m4 = 0;
  }

  add(value: number): void {
    const n = ++this.count;
    const distance = value - this.mean;
    const step = distance / n;
    this.mean += step;
    const square = distance * (value - this.mean);
    this.m4 += step * (square * step * (n * n - 3 * n + 3) + 6 * this.m2 * step - 4 * this.m3);
    this.m3 += step * (square * (n - 2) - 3 * this.m2);
    this.m2 += square;
  }

  /** Adds the values of another sample. */
  merge(other: CentralMoments): void {
    const a = this.count;
    const b = other.count;
    if (b === 0) return;
    const n = a + b;
    // An empty sample has no mean to measure a distance from.
    const distance = a === 0 ? 0 : other.mean - this.mean;
    const step = distance / n;
    const square = distance * step * a * b;
    this.m4 +=
      other.m4 +
      step * step * (square * (a * a - a * b + b * b) + 6 * (a * a * other.m2 + b * b * this.m2)) +
      4 * step * (a * other.m3 - b * this.m3);
    this.m3 += other.m3 + step * (square * (a - b) + 3 * (a * other.m2 - b * this.m2));
    this.m2 += other.m2 + square;
    this.mean = a === 0 ? other.mean : this.mean + step * b;
    this.count = n;
  }

  /** Writes the state to the record with this index in an array of records. */
  save(records: Float64Array, index: number): void {
    const at = index * MOMENT_CELLS;
    records[at] = this.count;
    records[at + 1] = this.mean;
    records[at + 2] = this.m2;
    records[at + 3] = this.m3;
    records[at + 4] = this.m4;
  }

  load(records: Float64Array, index: number): void {
    const at = index * MOMENT_CELLS;
    this.count = records[at]!;
    this.mean = records[at + 1]!;
    this.m2 = records[at + 2]!;
    this.m3 = records[at + 3]!;
    this.m4 = records[at + 4]!;
  }

  /** Returns undefined if there are too few values for the statistic, where SQL has NULL. */
  statistic(kind: Moment): number | undefined {
    const { count: n, m2 } = this;
    if (kind === 'skewness') return n < 3 ? undefined : (Math.sqrt(n) * this.m3) / m2 ** 1.5;
    if (kind !== 'kurtosis') return spreadOf(kind, n, m2);
    if (n < 4) return undefined;
    // This is the excess kurtosis of a sample, as in Trino.
    const scale = (n * (n + 1)) / ((n - 1) * (n - 2) * (n - 3));
    const excess = (-3 * (n - 1) * (n - 1)) / ((n - 2) * (n - 3));
    return (scale * this.m4) / (m2 / (n - 1)) ** 2 + excess;
  }
}

/**
 * Returns a variance or standard deviation, given the sum of the squared distances from the mean.
 * It is undefined if there are too few values, and NaN where it is not finite.
 */
export function spreadOf(kind: Spread, count: number, squares: number): number | undefined {
  const degrees = kind === 'stddev_samp' || kind === 'var_samp' ? count - 1 : count;
  if (degrees < 1) return undefined;
  const variance = squares / degrees;
  if (!Number.isFinite(variance)) return Number.NaN;
  return kind === 'var_samp' || kind === 'var_pop' ? variance : Math.sqrt(variance);
}
