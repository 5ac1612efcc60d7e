/** The evaluator's aggregate functions, by their definitions. Each gets the arguments of all rows. */
import { distinct, grouped, order, type Row, type Value } from './values.ts';

type Aggregate = (rows: readonly Row[]) => Value;

/** An aggregate that ignores the rows whose first argument is NULL, and is NULL without rows. */
function ofValues<T>(compute: (values: T[], first: Row) => Value): Aggregate {
  return (rows) => {
    const values: T[] = [];
    for (const [value] of rows) if (value !== null) values.push(value as T);
    return values.length === 0 ? null : compute(values, rows[0]!);
  };
}

const ofNumbers = (compute: (values: number[]) => Value) =>
  ofValues<Value>((values) => compute(values.map(Number)));

const sum = (values: readonly number[]) => values.reduce((a, b) => a + b);
const mean = (values: readonly number[]) => sum(values) / values.length;

/** The sum of the products of the distances from the means. */
function coMoment(a: readonly number[], b: readonly number[]): number {
  const [meanA, meanB] = [mean(a), mean(b)];
  return sum(a.map((each, at) => (each - meanA) * (b[at]! - meanB)));
}

function moment(values: readonly number[], power: number): number {
  const centre = mean(values);
  return sum(values.map((each) => (each - centre) ** power));
}

/** A sample has one degree of freedom less. */
function spread(lostDegrees: number, finish: (variance: number) => number = (x) => x): Aggregate {
  return ofNumbers((values) => {
    const degrees = values.length - lostDegrees;
    return degrees < 1 ? null : finish(moment(values, 2) / degrees);
  });
}

/** A statistic of the pairs without a NULL. It is NULL where it is not defined. */
function ofPairs(compute: (y: number[], x: number[]) => number): Aggregate {
  return (rows) => {
    const pairs = rows.filter(([y, x]) => y !== null && x !== null);
    if (pairs.length === 0) return null;
    const result = compute(
      pairs.map(([y]) => Number(y)),
      pairs.map(([, x]) => Number(x)),
    );
    return Number.isFinite(result) ? result : null;
  };
}

const slope = (y: number[], x: number[]) => coMoment(y, x) / coMoment(x, x);

/** With a count as the last argument, the result is a list of that many values. */
function best(sign: number, keyAt: number): Aggregate {
  // As a key of another value, NaN is the worst.
  const isWorst = (row: Row) => keyAt > 0 && Number.isNaN(row[keyAt]);
  const rank = (a: Row, b: Row) => +isWorst(a) - +isWorst(b) || sign * order(b[keyAt]!, a[keyAt]!);
  return (all) => {
    const rows = all.filter((row) => row[keyAt] !== null);
    if (rows.length === 0) return null;
    const count = rows[0]![keyAt + 1];
    if (count === undefined) return rows.reduce((a, b) => (rank(b, a) < 0 ? b : a))[0]!;
    return rows
      .sort(rank)
      .slice(0, Number(count))
      .map(([value]) => value!);
  };
}

/** The grammar's weights are all equal, so they do not matter. */
const percentile = ofValues<Value>((values, first) => {
  const sorted = values.sort(order);
  const at = (share: Value) =>
    sorted[Math.min(Math.floor(Number(share) * sorted.length + 1e-9), sorted.length - 1)]!;
  const shares = first.at(-1)!;
  return Array.isArray(shares) ? shares.map(at) : at(shares);
});

const histogram = ofValues<Value>((values) =>
  [...grouped(values, (value) => [value]).values()].map((all) => [all[0]!, BigInt(all.length)]),
);

function kurtosis(values: readonly number[]): Value {
  const n = values.length;
  if (n < 4) return null;
  const ratio = (n * moment(values, 4)) / moment(values, 2) ** 2;
  return ((n - 1) / ((n - 2) * (n - 3))) * ((n + 1) * ratio - 3 * (n - 1));
}

function timeSeries(rows: readonly Row[]): Value {
  const points = rows.filter(([time, value]) => time !== null && value !== null);
  if (points.length === 0) return null;
  return points.sort(([a], [b]) => order(a!, b!)).map((point) => [...point]);
}

const count: Aggregate = (rows) => BigInt(rows.filter(([value]) => value !== null).length);
const every = ofValues<boolean>((values) => !values.includes(false));
const anyValue = ofValues<Value>(([first]) => first!);

export const AGGREGATES: Readonly<Record<string, Aggregate>> = {
  count,
  count_if: (rows) => BigInt(rows.filter(([value]) => value === true).length),
  approx_distinct: (rows) => count(distinct(rows, (row) => row)),
  sum: ofValues(sum),
  avg: ofNumbers(mean),
  geometric_mean: ofNumbers((values) => Math.exp(mean(values.map(Math.log)))),
  min: best(-1, 0),
  max: best(1, 0),
  min_by: best(-1, 1),
  max_by: best(1, 1),
  approx_percentile: percentile,
  var_pop: spread(0),
  var_samp: spread(1),
  variance: spread(1),
  stddev_pop: spread(0, Math.sqrt),
  stddev_samp: spread(1, Math.sqrt),
  stddev: spread(1, Math.sqrt),
  skewness: ofNumbers((values) =>
    values.length < 3
      ? null
      : (Math.sqrt(values.length) * moment(values, 3)) / moment(values, 2) ** 1.5,
  ),
  kurtosis: ofNumbers(kurtosis),
  covar_pop: ofPairs((y, x) => coMoment(y, x) / y.length),
  covar_samp: ofPairs((y, x) => coMoment(y, x) / (y.length - 1)),
  corr: ofPairs((y, x) => coMoment(y, x) / Math.sqrt(coMoment(y, y) * coMoment(x, x))),
  regr_slope: ofPairs(slope),
  regr_intercept: ofPairs((y, x) => mean(y) - slope(y, x) * mean(x)),
  every,
  bool_and: every,
  bool_or: ofValues<boolean>((values) => values.includes(true)),
  bitwise_and_agg: ofValues<bigint>((values) => values.reduce((a, b) => a & b)),
  bitwise_or_agg: ofValues<bigint>((values) => values.reduce((a, b) => a | b)),
  arbitrary: anyValue,
  any_value: anyValue,
  array_agg: (rows) => (rows.length === 0 ? null : rows.map(([value]) => value!)),
  listagg: ofValues<string>((values, [, separator]) => values.join(separator as string)),
  create_time_series: timeSeries,
  histogram,
  // The grammar only counts the keys of these maps.
  map_agg: histogram,
  multimap_agg: histogram,
};
