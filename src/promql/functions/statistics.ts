/** Statistics of a non-empty range of values, over time or over series. */

export interface ValueRange {
  readonly values: Float64Array;
  readonly from: number;
  readonly until: number;
}

/** Scaling by a power of two is exact, and keeps the sum of very large values finite. */
export const OVERFLOW_SCALE = 2 ** -64;

/** Returns what the addition `a + b = sum` has lost by rounding (Knuth's two-sum). */
export function roundingError(a: number, b: number, sum: number): number {
  const added = sum - a;
  return a - (sum - added) + (b - added);
}

export function compensated(sum: number, error: number): number {
  return Number.isFinite(error) ? sum + error : sum;
}

export function sum({ values, from, until }: ValueRange, scale = 1): number {
  let total = 0;
  let error = 0;
  for (let at = from; at < until; at++) {
    const value = values[at]! * scale;
    error += roundingError(total, value, total + value);
    total += value;
  }
  return compensated(total, error);
}

export function mean(range: ValueRange): number {
  const count = range.until - range.from;
  const total = sum(range);
  if (Number.isFinite(total)) return total / count;
  return sum(range, OVERFLOW_SCALE) / count / OVERFLOW_SCALE;
}

/** The variance of the population, by Welford's method. */
export function variance({ values, from, until }: ValueRange): number {
  let average = 0;
  let squares = 0;
  for (let at = from; at < until; at++) {
    // Differences from the first value stay accurate if all values are large.
    const value = values[at]! - values[from]!;
    const distance = value - average;
    average += distance / (at - from + 1);
    squares += distance * (value - average);
  }
  return squares / (until - from);
}

/** Returns the maximum, or with a sign of −1 the minimum. It is NaN only if all values are. */
export function extreme({ values, from, until }: ValueRange, sign: 1 | -1): number {
  let best = values[from]!;
  for (let at = from + 1; at < until; at++)
    if (sign * values[at]! > sign * best || Number.isNaN(best)) best = values[at]!;
  return best;
}

/** Returns the result for a quantile outside [0, 1], and undefined for a valid one. */
export function invalidQuantile(share: number): number | undefined {
  return share >= 0 && share <= 1 ? undefined : share * Infinity;
}

/** Interpolates between the nearest values. NaN counts as the smallest. */
export function quantile({ values, from, until }: ValueRange, share: number): number {
  const invalid = invalidQuantile(share);
  if (invalid !== undefined) return invalid;
  const sorted = values.slice(from, until).sort();
  const nans = sorted.length - 1 - sorted.findLastIndex((value) => !Number.isNaN(value));
  const nth = (rank: number) => sorted[Math.min(rank, sorted.length - 1) - nans] ?? Number.NaN;
  const position = share * (sorted.length - 1);
  const below = Math.floor(position);
  return nth(below) * (1 - (position - below)) + nth(below + 1) * (position - below);
}
