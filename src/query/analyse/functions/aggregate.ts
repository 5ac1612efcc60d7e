/**
 * Aggregate functions. In SQL the approximate ones are exact: approx_distinct counts distinct
 * values, and approx_percentile takes the value of zero-based rank floor(p·n). When a kernel
 * computes them instead (query/plan/kernel-rule.ts), both are approximate for large inputs.
 *
 * For a discrete quantile q, DuckDB takes the value of rank ceil(q·n) - 1. With q slightly above p
 * that is floor(p·n), as long as n stays below 1 / RANK_SHIFT.
 */
import { physicalType, type SqlType } from '../types.ts';
import { aggregateSql, aggregates, plain } from './define.ts';
import type {
  AggregatePart,
  AggregateText,
  CallTypes,
  FunctionOverload,
  Lowering,
} from './overload.ts';
import { bound, INFINITY, listOfOne, NAN, raise, raiseComputed } from './sql-text.ts';
import { joinedTexts } from './string.ts';

const RANK_SHIFT = '1e-10';

function part(name: string, ...args: readonly string[]): AggregatePart {
  return { name, args };
}

/** A single aggregate of DuckDB, with a function that turns its result into that of the call. */
function finished(name: string, finish: (aggregate: string) => string): Lowering {
  return aggregateSql((args) => ({
    parts: [part(name, ...args)],
    finish: ([result = '']) => finish(result),
  }));
}

const toBigint = (text: string) => `CAST(${text} AS BIGINT)`;
const nanToNull = (text: string) =>
  bound(text, (x) => `CASE WHEN isfinite(${x}) THEN ${x} ELSE NULL END`);

const standardError = (error: string) =>
  raiseComputed(`'Max standard error must be in [0.0040625, 0.26]: ' || ${error}`, 'BIGINT');

const counting = aggregates({
  'count() -> bigint': {
    doc: 'count(*): the number of rows.',
    lower: aggregateSql(() => ({ parts: [part('count', '*')] })),
  },
  'count<T>(T) -> bigint': { doc: 'The number of values that are not NULL.' },
  'count_if(boolean) -> bigint': {
    doc: 'The number of rows where the condition is true.',
    // Inside CASE, DuckDB short-circuits, so `b <> 0 AND 1 / b > 2` never divides by zero.
    lower: aggregateSql(([condition = '']) => ({
      parts: [part('count', `CASE WHEN ${condition} THEN true END`)],
    })),
  },
  approx_distinct: {
    signatures: ['<T comparable>(T) -> bigint', '<T comparable>(T, double) -> bigint'],
    doc:
      'The number of distinct values. It is exact for dimensions, and for groups of up to 4,096 ' +
      'different values. With more of them the standard error is 2.3 % at most. The result is ' +
      'always exact if the call asks for a smaller error.',
    errors: ['Max standard error must be in [0.0040625, 0.26]: x'],
    lower: aggregateSql(([value = '', error], types) => ({
      parts: [{ name: 'count', args: [shortened(value, types)], distinct: true }],
      finish: ([count = '']) =>
        error === undefined
          ? count
          : `CASE WHEN ${error} BETWEEN 0.0040625 AND 0.26 THEN ${count} ELSE ${standardError(error)} END`,
    })),
  },
});

const collecting = aggregates({
  'arbitrary, any_value<T>(T) -> T': {
    doc: 'Any value that is not NULL.',
    lower: plain('any_value'),
  },
  'array_agg<T>(T) -> array(T)': {
    doc: 'An array of all values, including NULLs.',
    lower: plain('list'),
  },
  listagg: {
    signatures: ['(varchar) -> varchar', '(varchar, varchar) -> varchar'],
    doc: "listagg(x, ',') WITHIN GROUP (ORDER BY y): joins the values that are not NULL, with a literal separator.",
    lower: aggregateSql(([value = '', separator = "''"], types, context) => ({
      parts: [{ ...part('list', value), filter: `${value} IS NOT NULL` }],
      finish: ([list = '']) => joinedTexts([list, separator], types, context),
    })),
  },
  'bool_and, every(boolean) -> boolean': { doc: 'Whether all values are true.' },
  'bool_or(boolean) -> boolean': { doc: 'Whether any value is true.' },
  'bitwise_and_agg(bigint) -> bigint': {
    doc: 'Bitwise AND of all values.',
    lower: plain('bit_and'),
  },
  'bitwise_or_agg(bigint) -> bigint': { doc: 'Bitwise OR of all values.', lower: plain('bit_or') },
});

const DAY_SECOND = '(interval day to second) -> interval day to second';
const YEAR_MONTH = '(interval year to month) -> interval year to month';

const sums = aggregates({
  'sum(bigint) -> bigint': {
    signatures: [DAY_SECOND],
    doc: 'The sum.',
    errors: ['bigint addition overflow'],
    lower: finished('sum', toBigint),
  },
  'sum(double) -> double': { doc: 'The sum.' },
  [`sum${YEAR_MONTH}`]: {
    doc: 'The sum.',
    lower: finished('sum', (text) => `CAST(${text} AS INTEGER)`),
  },
  'avg(double) -> double': { doc: 'The mean.' },
  [`avg${DAY_SECOND}`]: {
    doc: 'The mean.',
    lower: finished('avg', (text) => `CAST(round(${text}) AS BIGINT)`),
  },
  [`avg${YEAR_MONTH}`]: {
    doc: 'The mean.',
    lower: finished('avg', (text) => `CAST(round(${text}) AS INTEGER)`),
  },
  'geometric_mean(double) -> double': {
    doc: 'The geometric mean: exp(avg(ln(x))).',
    lower: aggregateSql(([value = '']) => {
      const logarithm = bound(
        value,
        (x) => `CASE WHEN ${x} = 0 THEN -${INFINITY} WHEN ${x} < 0 THEN ${NAN} ELSE ln(${x}) END`,
      );
      return { parts: [part('avg', logarithm)], finish: ([mean]) => `exp(${mean})` };
    }),
  },
});

const N_MAX = 10_000;
const N_POSITIVE = 'the number of values must be a positive integer';
const N_LIMIT = `the number of values must be less than or equal to ${N_MAX}`;

/**
 * max_by and similar aggregates with a third argument n, which give an array of the n best values.
 * If n differs between the rows of a group, the n of one of the rows is used.
 */
function best(name: string): Lowering {
  return aggregateSql((args, types) => {
    const n = args.at(-1) ?? '1';
    const physical = physicalType(types.result);
    return {
      parts: [
        part(name, ...args.slice(0, -1), `CAST(least(greatest(${n}, 1), ${N_MAX}) AS BIGINT)`),
        part('min', n),
        part('max', n),
      ],
      finish: ([result = '', least = '', greatest = '']) =>
        `CASE WHEN ${least} <= 0 THEN ${raise(N_POSITIVE, physical)} ` +
        `WHEN ${greatest} > ${N_MAX} THEN ${raise(N_LIMIT, physical)} ELSE ${result} END`,
    };
  });
}

/**
 * NaN is the worst key, but DuckDB sorts it above all numbers. It stays there if they are negated.
 */
function extremeBy(name: 'arg_max' | 'arg_min', key: string, types: CallTypes) {
  const isNegated = name === 'arg_max' && types.arguments[1]?.kind === 'double';
  return isNegated ? { name: 'arg_min', key: `(-(${key}))` } : { name, key };
}

/**
 * Rows whose key is NULL are left out, but the value may be NULL. DuckDB would leave it out as
 * well, so it is wrapped in a struct.
 */
function bestStruct(name: 'arg_max' | 'arg_min'): Lowering {
  return aggregateSql((args, types, context) => {
    const [value = '', key = '', ...others] = args;
    const by = extremeBy(name, key, types);
    const inner = best(by.name);
    const call =
      inner.kind === 'aggregate-sql'
        ? inner.call([`{'v': ${value}}`, by.key, ...others], types, context)
        : { parts: [] };
    return {
      parts: call.parts,
      finish: ([result = '', ...counts]) =>
        call.finish?.([`list_transform(${result}, lambda item_1: item_1."v")`, ...counts]) ??
        result,
    };
  });
}

const extremes = aggregates({
  'max<T orderable>(T) -> T': { doc: 'The largest value.' },
  'min<T orderable>(T) -> T': { doc: 'The smallest value.' },
  'max<T orderable>(T, bigint) -> array(T)': { doc: 'The n largest values.', lower: best('max') },
  'min<T orderable>(T, bigint) -> array(T)': { doc: 'The n smallest values.', lower: best('min') },
  'max_by<T, K orderable>(T, K) -> T': {
    doc: 'The first argument where the second is largest.',
    lower: aggregateSql(([value = '', key = ''], types) => {
      const by = extremeBy('arg_max', key, types);
      return { parts: [part(`${by.name}_null`, value, by.key)] };
    }),
  },
  'min_by<T, K orderable>(T, K) -> T': {
    doc: 'The first argument where the second is smallest.',
    lower: plain('arg_min_null'),
  },
  'max_by<T, K orderable>(T, K, bigint) -> array(T)': {
    doc: 'The first argument of the n rows where the second is largest.',
    lower: bestStruct('arg_max'),
  },
  'min_by<T, K orderable>(T, K, bigint) -> array(T)': {
    doc: 'The first argument of the n rows where the second is smallest.',
    lower: bestStruct('arg_min'),
  },
});

/**
 * The variance, computed as the covariance of the values with themselves. DuckDB uses the same
 * steps as for its own variance, which is 0 for a single infinity or NaN. Random values differ at
 * each occurrence in the SQL, and are finite.
 */
function variancePart(population: 'pop' | 'samp', x: string): AggregatePart {
  return x.includes('random(') ? part(`var_${population}`, x) : part(`covar_${population}`, x, x);
}

/** A variance or deviation, which is NaN where it is not finite, whatever the order of the rows. */
function spread(population: 'pop' | 'samp', isDeviation: boolean): Lowering {
  return aggregateSql(([x = '']) => ({
    parts: [variancePart(population, x)],
    finish: ([result = '']) =>
      bound(result, (of) => {
        const value = isDeviation ? `sqrt(${of})` : of;
        return `CASE WHEN isfinite(${of}) THEN ${value} WHEN ${of} IS NOT NULL THEN ${NAN} END`;
      }),
  }));
}

/** The moments of pairs (y, x) besides their covariance. */
type PairMoment = 'varianceY' | 'varianceX' | 'meanY' | 'meanX';

/**
 * A statistic over the pairs without a NULL. `finish` gets their covariance and the listed moments.
 * The result is NULL where it is not finite.
 */
function overPairs(
  moments: readonly PairMoment[],
  finish: (covariance: string, ...moments: readonly string[]) => string,
): Lowering {
  return aggregateSql(([y = '', x = ''], { distinct }) => {
    if (distinct) return overDistinctPairs({ y, x }, moments, finish);
    const filter = `(${y} IS NOT NULL AND ${x} IS NOT NULL)`;
    const parts = {
      varianceY: variancePart('pop', y),
      varianceX: variancePart('pop', x),
      meanY: part('avg', y),
      meanX: part('avg', x),
    };
    return {
      parts: [part('covar_pop', y, x), ...moments.map((name) => ({ ...parts[name], filter }))],
      finish: ([covariance = '', ...rest]) => nanToNull(`(${finish(covariance, ...rest)})`),
    };
  });
}

const OF_BOTH_VALUES = {
  varianceY: 'regr_syy',
  varianceX: 'regr_sxx',
  meanY: 'regr_avgy',
  meanX: 'regr_avgx',
} as const;

/** DISTINCT applies to the arguments of each part, so here every part has to take both values. */
function overDistinctPairs(
  { y, x }: { readonly y: string; readonly x: string },
  moments: readonly PairMoment[],
  finish: (covariance: string, ...moments: readonly string[]) => string,
): AggregateText {
  const names = ['regr_count', ...moments.map((name) => OF_BOTH_VALUES[name])];
  return {
    parts: [part('covar_pop', y, x), ...names.map((name) => part(name, y, x))],
    finish: ([covariance = '', count, ...rest]) => {
      const values = rest.map((text, at) =>
        moments[at]?.startsWith('variance') ? `(${text} / ${count})` : text,
      );
      return nanToNull(`(${finish(covariance, ...values)})`);
    },
  };
}

const moments = aggregates({
  'stddev, stddev_samp(double) -> double': {
    doc: 'The standard deviation of a sample.',
    lower: spread('samp', true),
  },
  'stddev_pop(double) -> double': { doc: 'The standard deviation.', lower: spread('pop', true) },
  'variance, var_samp(double) -> double': {
    doc: 'The variance of a sample.',
    lower: spread('samp', false),
  },
  'var_pop(double) -> double': { doc: 'The variance.', lower: spread('pop', false) },
  'skewness(double) -> double': {
    doc: 'The skewness, by population moments.',
    lower: finished('list', (list) => `fn_skewness(${list})`),
  },
  'corr(double, double) -> double': {
    doc: 'The correlation of y and x.',
    lower: overPairs(
      ['varianceY', 'varianceX'],
      (covariance, ofY, ofX) => `${covariance} / sqrt(greatest(${ofY} * ${ofX}, 0))`,
    ),
  },
  'covar_pop(double, double) -> double': { doc: 'The covariance of y and x.' },
  'covar_samp(double, double) -> double': { doc: 'The covariance of a sample of y and x.' },
  'regr_intercept(double, double) -> double': {
    doc: 'Where the regression line of y on x meets the y axis.',
    lower: overPairs(
      ['varianceX', 'meanY', 'meanX'],
      (covariance, ofX, meanY, meanX) => `${meanY} - ${covariance} / ${ofX} * ${meanX}`,
    ),
  },
  'regr_slope(double, double) -> double': {
    doc: 'The slope of the regression line of y on x.',
    lower: overPairs(['varianceX'], (covariance, ofX) => `${covariance} / ${ofX}`),
  },
});

const shifted = (p: string) => `least(${p} + ${RANK_SHIFT}, 1.0)`;

const PERCENTILE = 'Percentile must be between 0 and 1';
const ACCURACY = 'Percentile accuracy must be strictly between 0 and 1';

function isOutside(percentile: string, result: SqlType): string {
  if (result.kind !== 'array') return `(${percentile} BETWEEN 0 AND 1) IS NOT TRUE`;
  const [least, greatest] = [`list_min(${percentile}) < 0`, `list_max(${percentile}) > 1`];
  const incomplete = `${percentile} IS NULL OR list_count(${percentile}) < len(${percentile})`;
  return `${incomplete} OR ${least} OR ${greatest}`;
}

function quantile(value: string, percentile: string, result: SqlType) {
  const isList = result.kind === 'array';
  const ranks = isList
    ? `list_transform(coalesce(${percentile}, [0.0]), lambda item_1: greatest(${shifted('item_1')}, 0.0))`
    : `greatest(${shifted(percentile)}, 0.0)`;
  return {
    parts: [part('quantile_disc', value, ranks)],
    finish: ([found = '']: readonly string[]) =>
      `CASE WHEN ${isOutside(percentile, result)} ` +
      `THEN ${raise(PERCENTILE, physicalType(result))} ELSE ${found} END`,
  };
}

/**
 * A list of all values with their weights, ordered by value, from which fn_weighted_percentile
 * takes the result.
 */
function weightedQuantile(args: readonly string[], result: SqlType) {
  const [value = '', weight = '', percentile = '', accuracy = '0.5'] = args;
  return {
    parts: [
      {
        name: 'list',
        args: [`{'v': ${value}, 'w': ${weight}}`],
        filter: `(${value} IS NOT NULL AND ${weight} IS NOT NULL)`,
        orderBy: value,
      },
    ],
    finish: ([list = '']: readonly string[]) => {
      const isList = result.kind === 'array';
      const requested = isList ? percentile : listOfOne(percentile);
      const found = `fn_weighted_percentile(${list}, ${requested}, CAST(${accuracy} AS DOUBLE))`;
      return isList ? found : `${found}[1]`;
    },
  };
}

const percentilesOf = (type: 'bigint' | 'double') =>
  aggregates({
    [`approx_percentile(${type}, double) -> ${type}`]: {
      signatures: [`(${type}, array(double)) -> array(${type})`],
      doc:
        'The value at a percentile, or the values at several percentiles. It is exact for groups of ' +
        'up to 1,024 different values. With more of them it may differ by up to 0.8 %.',
      errors: [PERCENTILE],
      lower: aggregateSql(([value = '', p = ''], types) => quantile(value, p, types.result)),
    },
    [`approx_percentile(${type}, bigint, double) -> ${type}`]: {
      signatures: [
        `(${type}, bigint, array(double)) -> array(${type})`,
        `(${type}, bigint, double, double) -> ${type}`,
      ],
      doc: 'The exact value at a percentile, with each value counted by its weight.',
      errors: [PERCENTILE, 'percentile weight must be > 0', ACCURACY],
      lower: aggregateSql((args, types) => weightedQuantile(args, types.result)),
    },
  });

export const aggregateFunctions: readonly FunctionOverload[] = [
  ...counting,
  ...collecting,
  ...sums,
  ...extremes,
  ...moments,
  ...percentilesOf('bigint'),
  ...percentilesOf('double'),
];

/**
 * Replaces a long string by its digest, so that the memory for distinct values does not depend on
 * their length. The suffix keeps the digest apart from one that a user has stored.
 */
function shortened(value: string, types: CallTypes): string {
  if (types.arguments[0]?.kind !== 'varchar') return value;
  return bound(value, (x) => `CASE WHEN strlen(${x}) > 128 THEN md5(${x}) || chr(1) ELSE ${x} END`);
}
