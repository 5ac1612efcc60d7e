/** Statistical functions and aggregates of Trino that Timestream does not document. */
import { aggregateSql, aggregates, sameAs, scalars, sql } from './define.ts';
import type { FunctionOverload } from './overload.ts';
import { bound, raise, writtenNumber } from './sql-text.ts';

/**
 * The SQL of width_bucket. Literal bounds and counts, the usual case, avoid the TypeScript
 * function, which takes three times as long per row.
 */
function bucketText([value = '', ...rest]: readonly string[]): string {
  const [first = Number.NaN, second = Number.NaN, count = Number.NaN] = rest.map((text) =>
    Number(writtenNumber(text)),
  );
  const width = second - first;
  if (!(width > 0 && count > 0 && Number.isFinite(width * count))) {
    return `fn_width_bucket(${[value, ...rest].join(', ')})`;
  }
  const [low, high, buckets] = rest;
  return bound(
    value,
    (x) =>
      `CASE WHEN isnan(${x}) THEN ${raise('operand must not be NaN', 'BIGINT')} ` +
      `WHEN ${x} < ${low} THEN 0 WHEN ${x} >= ${high} THEN ${buckets} + 1 ` +
      `ELSE CAST(floor(${buckets} * (${x} - ${low}) / (${high} - ${low}) + 1) AS BIGINT) END`,
  );
}

const ofValues = scalars({
  'log(double, double) -> double': {
    doc: 'The logarithm to a base: log(base, x).',
    example: 'log(2, 8) → 3.0',
  },
  'width_bucket(double, double, double, bigint) -> bigint': {
    doc: 'The number of the bucket, of n equal ones between two bounds; 0 before them, n + 1 after them.',
    errors: ['bucketCount must be greater than 0', 'bounds cannot equal each other'],
    lower: sql(bucketText),
  },
  'width_bucket(double, array(double)) -> bigint': {
    doc: 'The number of bounds, in ascending order, that are less than or equal to the value.',
    errors: ['Bins cannot be an empty array', 'Bin values are not sorted in ascending order'],
    lower: sameAs('fn_width_bucket_among'),
  },
  'normal_cdf(double, double, double) -> double': {
    doc: 'The probability of values up to x in the normal distribution with a mean and a standard deviation.',
    errors: ['standardDeviation must be > 0'],
  },
  'inverse_normal_cdf(double, double, double) -> double': {
    doc: 'The value up to which the normal distribution has the probability p.',
    errors: ['p must be 0 > p > 1', 'sd must be > 0'],
  },
  'beta_cdf(double, double, double) -> double': {
    doc: 'The probability of values up to x in the beta distribution with two shape parameters.',
    errors: ['a, b must be > 0', 'value must be 0 >= v >= 1'],
  },
  'inverse_beta_cdf(double, double, double) -> double': {
    doc: 'The value up to which the beta distribution has the probability p.',
    errors: ['a, b must be > 0', 'p must be 0 >= p >= 1'],
  },
  'wilson_interval_lower(bigint, bigint, double) -> double': {
    doc: "The lower bound of Wilson's score interval: successes, trials, z-score.",
    errors: ['number of successes must not be larger than number of trials'],
  },
  'wilson_interval_upper(bigint, bigint, double) -> double': {
    doc: "The upper bound of Wilson's score interval: successes, trials, z-score.",
    errors: ['number of successes must not be larger than number of trials'],
  },
  'human_readable_seconds(double) -> varchar': {
    doc: 'A number of seconds in weeks, days, hours, minutes and seconds.',
    example: 'human_readable_seconds(3661) → 1 hour, 1 minute, 1 second',
    errors: ['Invalid argument found: x'],
  },
});

/** An aggregate that a function in TypeScript computes from the list of a group's values. */
function overValues(name: string) {
  return aggregateSql(([value = '']) => ({
    parts: [{ name: 'list', args: [value] }],
    finish: ([list]) => `${name}(${list})`,
  }));
}

/**
 * The entropy is `log2(sum(x)) - sum(x * log2(x)) / sum(x)`. With DISTINCT or a random argument, the
 * sums would not be over the same values, so the values are collected first.
 */
const entropy = aggregateSql(([x = ''], { distinct }) => {
  if (distinct || x.includes('random('))
    return { parts: [{ name: 'list', args: [x] }], finish: ([list]) => `fn_entropy(${list})` };
  const failure = raise('Entropy count argument must be non-negative', 'DOUBLE');
  return {
    parts: [
      { name: 'bool_or', args: [`coalesce(${x} < 0 OR isnan(${x}), false)`] },
      { name: 'sum', args: [x] },
      { name: 'sum', args: [`CASE WHEN ${x} > 0 THEN ${x} * ln(${x}) END`] },
    ],
    finish: ([isInvalid, total, sum]) =>
      `CASE WHEN ${isInvalid} THEN ${failure} ` +
      `WHEN ${total} > 0 THEN greatest((ln(${total}) - ${sum} / ${total}) / ln(2), 0) ` +
      `WHEN NOT ${isInvalid} THEN 0 END`,
  };
});

/** 2^64. A sum of hashes is taken modulo this number. */
const WRAP = "CAST('18446744073709551616' AS HUGEINT)";

const ofRows = aggregates({
  'kurtosis(double) -> double': {
    doc: 'The excess kurtosis of a sample; NULL for fewer than four values.',
    lower: overValues('fn_kurtosis'),
  },
  'entropy(double) -> double': {
    doc: 'The entropy of counts, in bits.',
    errors: ['Entropy count argument must be non-negative'],
    lower: entropy,
  },
  'checksum<T>(T) -> varbinary': {
    doc: "A checksum of the values that does not depend on their order. Trino's checksums differ.",
    lower: aggregateSql(([value = '']) => ({
      parts: [{ name: 'sum', args: [`CAST(hash(${value}) AS HUGEINT)`] }],
      finish: ([sum]) => `unhex(lpad(hex(CAST(${sum} % ${WRAP} AS UBIGINT)), 16, '0'))`,
    })),
  },
});

export const statisticsFunctions: readonly FunctionOverload[] = [...ofValues, ...ofRows];
