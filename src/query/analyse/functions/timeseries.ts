/**
 * Time series functions. A series is a list of {time, value} in ascending time order. They are
 * computed by query/functions/series-functions.ts; locf and fill pick values at the positions that
 * it finds.
 *
 * The requested times may be in any order, and each yields one point. NULL times are skipped.
 */
import { physicalType, type SqlType, UNKNOWN } from '../types.ts';
import { reduceText } from './array-search.ts';
import { aggregateSql, aggregates, called, sameAs, scalars, sql } from './define.ts';
import type { FunctionOverload, SqlTextOf } from './overload.ts';
import { boundAll, boundBoth, freshName, listOfOne, pickedText } from './sql-text.ts';

function valueTypeOf(type: SqlType | undefined): SqlType {
  return type?.kind === 'timeseries' ? type.value : UNKNOWN;
}

const NUMBERS = ['double', 'bigint', 'integer'] as const;

/**
 * Returns one point per requested time, in ascending order. `valueFrom` derives its value from the
 * matching point, which may be NULL.
 */
function picked(
  positions: string,
  { series, requested }: { readonly series: string; readonly requested: string },
  valueFrom: (point: string) => string,
): string {
  const pair = freshName('pair', valueFrom(''));
  const found = pickedText(series, `${positions}(${series}, ${requested})`);
  const point = `{'time': ${pair}[1], 'value': ${valueFrom(`${pair}[2]`)}}`;
  const zipped = `list_zip(fn_sorted_times(${requested}), ${found})`;
  const points = `list_transform(${zipped}, lambda ${pair}: ${point})`;
  return `CASE WHEN ${series} IS NULL OR ${requested} IS NULL THEN NULL ELSE ${points} END`;
}

/** The last value at or before each time, or NULL before the first point. */
const carried: SqlTextOf = ([series = '', requested = '']) =>
  boundBoth(series, requested, (s, at) =>
    picked('fn_locf_positions', { series: s, requested: at }, (point) => `${point}."value"`),
  );

/** The value exactly at each time, or the constant if there is none. */
const filled: SqlTextOf = (args) =>
  boundAll(args, ([series = '', requested = '', fill = '']) =>
    picked(
      'fn_match_positions',
      { series, requested },
      (point) => `CASE WHEN ${point} IS NULL THEN ${fill} ELSE ${point}."value" END`,
    ),
  );

/** The overload for a single time: the value of the only point that the array overload returns. */
const once =
  (many: SqlTextOf): SqlTextOf =>
  ([series = '', time = '', ...rest], types, context) => {
    const points = many([series, listOfOne(time), ...rest], types, context);
    return `CAST(list_extract(${points}, 1)."value" AS ${physicalType(types.result)})`;
  };

const DAY_SECOND = 'interval day to second';
const SECOND = 'CAST(1000000000 AS BIGINT)';

const building = aggregates({
  'create_time_series<T>(timestamp, T) -> timeseries(T)': {
    doc: "The group's points in ascending time; rows whose value is NULL are left out.",
    errors: ['create_time_series() has two values for …'],
    lower: aggregateSql(([time = '', value = '']) => ({
      parts: [
        {
          name: 'list',
          args: [`{'time': ${time}, 'value': ${value}}`],
          filter: `(${time} IS NOT NULL AND ${value} IS NOT NULL)`,
          orderBy: time,
        },
      ],
      finish: ([points = '']) => `CASE WHEN fn_times_differ(${points}) THEN ${points} END`,
    })),
  },
});

const ofNumbers = (type: string) =>
  scalars({
    [`interpolate_linear(timeseries(${type}), array(timestamp)) -> timeseries(double)`]: {
      doc: 'The value at each time on the straight line between neighbours; NULL outside.',
    },
    [`interpolate_linear(timeseries(${type}), timestamp) -> double`]: {
      doc: 'The value at one time on the straight line between neighbours.',
      lower: sql(once(called('fn_interpolate_linear'))),
    },
    [`interpolate_spline_cubic(timeseries(${type}), array(timestamp)) -> timeseries(double)`]: {
      doc: 'The value at each time on a natural cubic spline; NULL outside.',
    },
    [`interpolate_spline_cubic(timeseries(${type}), timestamp) -> double`]: {
      doc: 'The value at one time on a natural cubic spline.',
      lower: sql(once(called('fn_interpolate_spline_cubic'))),
    },
    [`derivative_linear(timeseries(${type}), ${DAY_SECOND}) -> timeseries(double)`]: {
      doc: 'The change per interval from point to point; the first point has none.',
    },
    [`non_negative_derivative_linear(timeseries(${type}), ${DAY_SECOND}) -> timeseries(double)`]: {
      doc: 'The change per interval from point to point, without negative changes.',
    },
    [`integral_trapezoidal(timeseries(${type})) -> double`]: {
      doc: 'The integral by the trapezoid rule, time in seconds.',
      lower: sql(([series]) => `fn_integral_trapezoidal(${series}, ${SECOND})`),
    },
    [`integral_trapezoidal(timeseries(${type}), ${DAY_SECOND}) -> double`]: {
      doc: 'The integral by the trapezoid rule, time in units of the interval.',
    },
  });

const ofValues = scalars({
  'interpolate_locf<T>(timeseries(T), array(timestamp)) -> timeseries(T)': {
    doc: 'The last value at or before each time; NULL before the first point.',
    lower: sql(carried),
  },
  'interpolate_locf<T>(timeseries(T), timestamp) -> T': {
    doc: 'The last value at or before one time.',
    lower: sql(once(carried)),
  },
  'interpolate_fill<T>(timeseries(T), array(timestamp), T) -> timeseries(T)': {
    doc: 'The value exactly at each time, or the constant if there is none.',
    lower: sql(filled),
  },
  'interpolate_fill<T>(timeseries(T), timestamp, T) -> T': {
    doc: 'The value exactly at one time, or the constant if there is none.',
    lower: sql(once(filled)),
  },
  'correlate_pearson(timeseries(double), timeseries(double)) -> double': {
    doc: "Pearson's correlation of two series with the same times.",
    errors: ['Time series must have the same timestamps'],
  },
  'correlate_spearman(timeseries(double), timeseries(double)) -> double': {
    doc: "Spearman's rank correlation of two series with the same times.",
    errors: ['Time series must have the same timestamps'],
  },
});

const reduce: SqlTextOf = ([series = '', start = '', step = '', finish = ''], types) => {
  const [seriesType, type = UNKNOWN] = types.arguments;
  const value = valueTypeOf(seriesType);
  const element: SqlType = {
    kind: 'row',
    fields: [
      { name: 'time', type: { kind: 'timestamp' } },
      { name: 'value', type: value },
    ],
  };
  return reduceText(series, { start, type, element }, { step, finish });
};

const lambdas = scalars({
  'filter<T>(timeseries(T), (row(time timestamp, value T)) -> boolean) -> timeseries(T)': {
    doc: 'The points for which the lambda is true; a point has .time and .value.',
    lower: sameAs('list_filter'),
  },
  'transform<T, U>(timeseries(T), (row(time timestamp, value T)) -> U) -> array(U)': {
    doc: 'The results of the lambda for all points.',
    lower: sameAs('list_transform'),
  },
  'reduce<T, S, R>(timeseries(T), S, (S, row(time timestamp, value T)) -> S, (S) -> R) -> R': {
    doc: 'Calls the first lambda for each point in order of time, which gives a new state, and the second lambda for the last state, which gives the result.',
    nulls: 'called',
    lower: sql(reduce),
  },
});

export const timeseriesFunctions: readonly FunctionOverload[] = [
  ...building,
  ...NUMBERS.flatMap(ofNumbers),
  ...ofValues,
  ...lambdas,
];
