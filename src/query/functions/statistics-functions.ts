/** Statistical functions: moments, buckets, distributions, confidence intervals and similarity. */

import { CentralMoments, type Moment } from '../../base/numbers/central-moments.ts';
import { defineFunctions } from './define-functions.ts';
import { betaCdf, inverseBetaCdf, inverseNormalCdf, normalCdf } from './distributions.ts';

function check(holds: boolean, text: string): void {
  if (!holds) throw new Error(text);
}

/**
 * The number of the bucket, from 1, among `count` equal buckets between two bounds. It is 0 before
 * the first bucket and count + 1 after the last.
 */
function equalBucket(value: number, first: number, second: number, count: bigint): bigint {
  check(count > 0n, 'bucketCount must be greater than 0');
  check(!Number.isNaN(value), 'operand must not be NaN');
  check(Number.isFinite(first), 'first bound must be finite');
  check(Number.isFinite(second), 'second bound must be finite');
  check(first !== second, 'bounds cannot equal each other');
  const [low, high] = [Math.min(first, second), Math.max(first, second)];
  let bucket: bigint;
  if (value < low) bucket = 0n;
  else if (value >= high) bucket = count + 1n;
  else bucket = BigInt(Math.floor((Number(count) * (value - low)) / (high - low) + 1));
  return first > second ? count - bucket + 1n : bucket;
}

/** The number of ascending bins that begin at or below the value. */
function bucketAmong(value: number, bins: readonly (number | null)[]): bigint {
  check(bins.length > 0, 'Bins cannot be an empty array');
  check(!Number.isNaN(value), 'Operand cannot be NaN');
  let before = Number.NEGATIVE_INFINITY;
  let bucket = 0;
  for (const [at, bin] of bins.entries()) {
    check(bin !== null && Number.isFinite(bin), 'Bin values must be finite');
    check((bin ?? 0) >= before, 'Bin values are not sorted in ascending order');
    before = bin ?? before;
    if (value >= before) bucket = at + 1;
  }
  return BigInt(bucket);
}

/** One bound of Wilson's score interval for a share of successes; `sign` chooses which. */
function wilson(successes: bigint, trials: bigint, z: number, sign: 1 | -1): number {
  check(successes >= 0n, 'number of successes must not be negative');
  check(trials > 0n, 'number of trials must be positive');
  check(successes <= trials, 'number of successes must not be larger than number of trials');
  check(z >= 0, 'z-score must not be negative');
  const n = Number(trials);
  const share = Number(successes) / n;
  const square = (z * z) / n;
  const spread = z * Math.sqrt((share * (1 - share)) / n + square / (4 * n));
  return (share + square / 2 + sign * spread) / (1 + square);
}

/**
 * The cosine of the angle between two sparse vectors. It is NULL if one is zero or holds a NULL.
 */
function cosineSimilarity(
  leftKeys: readonly (string | null)[],
  leftValues: readonly (number | null)[],
  rightKeys: readonly (string | null)[],
  rightValues: readonly (number | null)[],
): number | null {
  if (leftValues.includes(null) || rightValues.includes(null)) return null;
  const right = new Map(rightKeys.map((key, at) => [key, rightValues[at] ?? 0]));
  let product = 0;
  for (const [at, key] of leftKeys.entries())
    product += (leftValues[at] ?? 0) * (right.get(key) ?? 0);
  const norms = norm(leftValues) * norm(rightValues);
  return norms === 0 ? null : product / norms;
}

function norm(values: readonly (number | null)[]): number {
  return Math.sqrt(values.reduce<number>((sum, value) => sum + (value ?? 0) ** 2, 0));
}

interface Bucket {
  readonly key: number;
  readonly value: number;
}

/** Maximum number of buckets. With more, inserting each value would be slow. */
const HISTOGRAM_BUCKETS_MAX = 10_000n;

/**
 * Ben-Haim and Tom-Tov's histogram: each value starts as a bucket of its own, and the two nearest
 * buckets are merged into their weighted mean whenever there are too many.
 */
function numericHistogram(
  points: readonly ({ readonly v: number | null; readonly w: number | null } | null)[],
  bucketsMax: bigint,
): readonly Bucket[] {
  check(
    bucketsMax <= HISTOGRAM_BUCKETS_MAX,
    `numeric_histogram bucket count must not exceed ${HISTOGRAM_BUCKETS_MAX}`,
  );
  const buckets: Bucket[] = [];
  for (const point of points) {
    if (point === null || point.v === null || point.w === null) continue;
    const at = bucketIndexOf(buckets, point.v);
    const found = buckets[at];
    if (found?.key === point.v) buckets[at] = { key: found.key, value: found.value + point.w };
    else buckets.splice(at, 0, { key: point.v, value: point.w });
    if (buckets.length > Number(bucketsMax)) mergeNearest(buckets);
  }
  return buckets;
}

/** The index of the first bucket whose centre is not below the value. */
function bucketIndexOf(buckets: readonly Bucket[], value: number): number {
  let [low, high] = [0, buckets.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((buckets[middle]?.key ?? 0) < value) low = middle + 1;
    else high = middle;
  }
  return low;
}

function mergeNearest(buckets: Bucket[]): void {
  let nearest = 0;
  let gap = Number.POSITIVE_INFINITY;
  for (let at = 0; at + 1 < buckets.length; at++) {
    const width = (buckets[at + 1]?.key ?? 0) - (buckets[at]?.key ?? 0);
    if (width < gap) [nearest, gap] = [at, width];
  }
  const [a, b] = [buckets[nearest], buckets[nearest + 1]];
  if (a === undefined || b === undefined) return;
  const value = a.value + b.value;
  const key = (a.key * a.value + b.key * b.value) / value;
  buckets.splice(nearest, 2, { key, value });
}

/** Shannon's entropy of counts, in bits. */
function entropy(counts: readonly (number | null)[]): number {
  let [total, sum] = [0, 0];
  for (const count of counts) {
    if (count === null) continue;
    check(count >= 0, 'Entropy count argument must be non-negative');
    if (count === 0) continue;
    total += count;
    sum += count * Math.log(count);
  }
  return total === 0 ? 0 : Math.max((Math.log(total) - sum / total) / Math.LN2, 0);
}

const UNITS: readonly (readonly [name: string, seconds: number])[] = [
  ['week', 604_800],
  ['day', 86_400],
  ['hour', 3600],
  ['minute', 60],
  ['second', 1],
];

/** A duration such as `1 day, 2 hours`, rounded to whole seconds and without its sign. */
function readableSeconds(seconds: number): string {
  check(Number.isFinite(seconds), `Invalid argument found: ${seconds}`);
  let rest = Math.abs(Math.round(seconds));
  const parts: string[] = [];
  for (const [name, size] of UNITS) {
    const count = Math.floor(rest / size);
    rest -= count * size;
    if (count > 0) parts.push(`${count} ${name}${count === 1 ? '' : 's'}`);
  }
  return parts.length === 0 ? '0 seconds' : parts.join(', ');
}

function momentOf(kind: Moment, values: readonly (number | null)[]): number | null {
  const moments = new CentralMoments();
  for (const value of values) if (value !== null) moments.add(value);
  return moments.statistic(kind) ?? null;
}

export const statisticsFunctions = defineFunctions({
  'fn_normal_cdf(double, double, double) -> double': (mean, deviation, value) => {
    check(deviation > 0, 'standardDeviation must be > 0');
    return normalCdf(mean, deviation, value);
  },
  'fn_inverse_normal_cdf(double, double, double) -> double': (mean, deviation, p) => {
    check(p > 0 && p < 1, 'p must be 0 > p > 1');
    check(deviation > 0, 'sd must be > 0');
    return inverseNormalCdf(mean, deviation, p);
  },
  'fn_beta_cdf(double, double, double) -> double': (a, b, value) => {
    check(value >= 0 && value <= 1, 'value must be 0 >= v >= 1');
    check(a > 0 && b > 0, 'a, b must be > 0');
    return betaCdf(a, b, value);
  },
  'fn_inverse_beta_cdf(double, double, double) -> double': (a, b, p) => {
    check(p >= 0 && p <= 1, 'p must be 0 >= p >= 1');
    check(a > 0 && b > 0, 'a, b must be > 0');
    return inverseBetaCdf(a, b, p);
  },
  'fn_skewness(double[]) -> double': (values) => momentOf('skewness', values),
  'fn_kurtosis(double[]) -> double': (values) => momentOf('kurtosis', values),
  'fn_width_bucket(double, double, double, bigint) -> bigint': equalBucket,
  'fn_width_bucket_among(double, double[]) -> bigint': bucketAmong,
  'fn_wilson_interval_lower(bigint, bigint, double) -> double': (successes, trials, z) =>
    wilson(successes, trials, z, -1),
  'fn_wilson_interval_upper(bigint, bigint, double) -> double': (successes, trials, z) =>
    wilson(successes, trials, z, 1),
  'fn_cosine_similarity(varchar[], double[], varchar[], double[]) -> double': cosineSimilarity,
  'fn_numeric_histogram(weighted[], bigint) -> number_entry[]': numericHistogram,
  'fn_entropy(double[]) -> double': entropy,
  'fn_log(double, double) -> double': (base, value) => Math.log(value) / Math.log(base),
  'fn_human_readable_seconds(double) -> varchar': readableSeconds,
});
