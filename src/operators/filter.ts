/**
 * Defines the conditions and expressions that operators evaluate without SQL. They are plain data:
 * query/plan/ derives them from a statement, and scan/kernel/ evaluates them.
 *
 * A Filter has three parts, which differ in how often they have to be tested:
 *
 *     time            a range of time           time >= ago(1h)
 *     seriesFilters   once for each series      region = 'eu' AND measure_name = 'cpu'
 *     rowFilters      once for each row         usage > 0.9
 *
 * The type parameter `C` is the way in which a column is referred to. The planner uses names, and
 * operators use ids (KernelColumn). map-columns.ts translates one into the other. Times are
 * nanoseconds since 1970.
 */

import type { Nanos } from '../base/brand.ts';
import { noOtherFields } from '../base/fast-paths.ts';
import { larger, smaller } from '../base/numbers/arithmetic.ts';
import { ALL_TIMES, type RowBounds, type StoredType } from '../base/types.ts';

/** A column of a table, as operators refer to it. */
export type KernelColumn =
  | { readonly kind: 'time' }
  | { readonly kind: 'measure_name' }
  | { readonly kind: 'dimension'; readonly dimensionId: number }
  | { readonly kind: 'measure'; readonly columnId: number; readonly type: StoredType };

/** A range of times in nanoseconds: `from <= time < until`. An end that is absent is open. */
export interface TimeRange {
  readonly from?: bigint;
  readonly until?: bigint;
}

/** Returns the range of the times that are in both ranges. */
export function narrowed(a: TimeRange, b: TimeRange): TimeRange {
  const from = a.from === undefined ? b.from : larger(a.from, b.from ?? a.from);
  const until = a.until === undefined ? b.until : smaller(a.until, b.until ?? a.until);
  if (from === undefined) return until === undefined ? {} : { until };
  return until === undefined ? { from } : { from, until };
}

export type KernelComparison = '=' | '<>' | '<' | '<=' | '>' | '>=';

/** Compares a string with constants. Strings are ordered by their UTF-8 bytes. */
export type TextCondition =
  | { readonly kind: 'compare'; readonly operator: KernelComparison; readonly text: string }
  | { readonly kind: 'in'; readonly texts: readonly string[] }
  | { readonly kind: 'like'; readonly pattern: string; readonly escape?: string }
  /**
   * Tests whether the filter's `functions` return NULL. Like the other conditions, it is itself
   * NULL where the column is.
   */
  | { readonly kind: 'is-null' }
  /** Searches for a regular expression in Java's syntax that can be matched in linear time. */
  | { readonly kind: 'regexp'; readonly pattern: string };

export interface Equality {
  readonly texts: readonly string[];
  readonly isNegated: boolean;
}

/** Returns the constants of a condition that only asks whether a string is one of them. */
export function equalityOf(condition: TextCondition): Equality | undefined {
  if (condition.kind === 'in') return { texts: condition.texts, isNegated: false };
  if (condition.kind !== 'compare' || !['=', '<>'].includes(condition.operator)) return undefined;
  return { texts: [condition.text], isNegated: condition.operator === '<>' };
}

/** A function of a string that never fails. It is evaluated once for each dictionary entry. */
export type TextFunction =
  | { readonly name: `url_extract_${'protocol' | 'host' | 'path' | 'query' | 'fragment'}` }
  | { readonly name: 'url_extract_parameter' | 'json_extract_scalar'; readonly argument: string }
  /** The planner ensures that the pattern can be matched in linear time, and has this group. */
  | { readonly name: 'regexp_extract'; readonly pattern: string; readonly group: number }
  /** Equals lower() as far as a comparison with ASCII characters can tell. */
  | { readonly name: 'ascii_lower' };

/**
 * A filter that is decided once for each series, in SQL's three-valued logic. `column` is a
 * dimension or measure_name.
 */
export type SeriesFilter<C = KernelColumn> =
  | { readonly kind: 'text'; readonly column: C; readonly condition: TextCondition }
  | { readonly kind: 'is-null'; readonly column: C }
  | { readonly kind: 'and' | 'or'; readonly operands: readonly SeriesFilter<C>[] }
  | { readonly kind: 'not'; readonly operand: SeriesFilter<C> };

/** An input of a filter or aggregate: a column, or an expression over the columns of each row. */
export type Operand<C = KernelColumn> = C | Computed<C>;

export interface Computed<C = KernelColumn> {
  readonly kind: 'computed';
  readonly type: ComputedType;
  readonly value: RowValue<C>;
}

export type ComputedType = 'double' | 'bigint' | 'timestamp';

/** A column of a result, by its number. */
export interface ResultRef {
  readonly kind: 'result';
  readonly column: number;
}

export type Arithmetic = '+' | '-' | '*' | '/' | '%';

export type NumberFunction =
  'abs' | 'ceil' | 'floor' | 'sqrt' | 'trunc' | 'square' | Transcendental;

/**
 * The functions whose last bit may differ between JavaScript and SQL. Each is named like its method
 * of `Math`.
 */
type Transcendental =
  'exp' | 'log' | 'log2' | 'log10' | 'cbrt' | 'sin' | 'cos' | 'tan' | 'asin' | 'acos' | 'atan';

/** Functions of two doubles. `greatest` and `least` also take integers, and fail for NaN. */
export type PairFunction = 'greatest' | 'least' | 'atan2' | 'pow';

/**
 * An expression, evaluated in the requested type. Timestamps and intervals are integers of
 * nanoseconds. Integer arithmetic fails on overflow, and divides only by positive constants.
 */
export type RowValue<C = KernelColumn> =
  /** `column` is the time, a measure of the computed type, or a bigint that is read as a double. */
  | { readonly kind: 'column'; readonly column: C }
  | { readonly kind: 'constant'; readonly value: number | bigint | null }
  | {
      readonly kind: 'arithmetic';
      readonly operator: Arithmetic;
      readonly operands: readonly [RowValue<C>, RowValue<C>];
    }
  /** Evaluates the operand as a bigint, and converts the result to the nearest double. */
  | { readonly kind: 'from-bigint'; readonly operand: RowValue<C> }
  | { readonly kind: 'function'; readonly name: NumberFunction; readonly operand: RowValue<C> }
  | {
      readonly kind: 'pair-function';
      readonly name: PairFunction;
      readonly operands: readonly [RowValue<C>, RowValue<C>];
    }
  /** Rounds half away from zero, to `decimals` decimal places. */
  | { readonly kind: 'round'; readonly operand: RowValue<C>; readonly decimals: number }
  /** The first branch whose condition is true has the value. */
  | {
      readonly kind: 'case';
      readonly branches: readonly { readonly when: RowFilter<C>; readonly value: RowValue<C> }[];
      readonly otherwise: RowValue<C>;
    };

/** A filter that is decided for each row, in SQL's three-valued logic. Columns are measures. */
export type RowFilter<C = KernelColumn> =
  /** `value` is a number where doubles are compared, also if they are read from a bigint. */
  | {
      readonly kind: 'compare';
      readonly column: Operand<C>;
      readonly operator: KernelComparison;
      readonly value: number | bigint;
    }
  /** Both have the same type. */
  | {
      readonly kind: 'compare-two';
      readonly operator: KernelComparison;
      readonly columns: readonly [Computed<C>, Computed<C>];
    }
  /** Two varchar measures are equal. */
  | { readonly kind: 'same-text'; readonly column: C; readonly x: C }
  /** The condition tests the result of applying `functions` to the column, in order. */
  | {
      readonly kind: 'text';
      readonly column: C;
      readonly condition: TextCondition;
      readonly functions?: readonly TextFunction[];
    }
  /**
   * A semi-join, `column IN (SELECT …)`: the string is among the grouping keys that the scan with
   * the id `scan` produces. It is false where SQL might give NULL, so it is never an operand of
   * another filter, such as `not`.
   */
  | { readonly kind: 'in-scan'; readonly column: C; readonly scan: number }
  /** A boolean measure is true. */
  | { readonly kind: 'flag'; readonly column: C }
  | { readonly kind: 'is-null'; readonly column: Operand<C> }
  | { readonly kind: 'time'; readonly range: TimeRange }
  | { readonly kind: 'series'; readonly filter: SeriesFilter<C> }
  | { readonly kind: 'and' | 'or'; readonly operands: readonly RowFilter<C>[] }
  | { readonly kind: 'not'; readonly operand: RowFilter<C> };

/** The conditions of a scan. A row passes if all of them are true. */
export interface Filter<C = KernelColumn> {
  readonly time: TimeRange;
  readonly seriesFilters: readonly SeriesFilter<C>[];
  readonly rowFilters: readonly RowFilter<C>[];
}

export const NO_FILTER: Filter<never> = { time: {}, seriesFilters: [], rowFilters: [] };

/** Whether the filter passes or rejects whole series. */
export function isOfSeriesOnly<C>({ time, rowFilters }: Filter<C>): boolean {
  return rowFilters.length === 0 && (time.from ?? time.until) === undefined;
}

export function passesAll<C>(filter: Filter<C>): boolean {
  return filter.seriesFilters.length === 0 && isOfSeriesOnly(filter);
}

/** Returns the `IN (SELECT …)` conditions of a filter. */
export function semiJoinsOf<C>({ rowFilters }: Filter<C>) {
  return rowFilters.filter((filter) => filter.kind === 'in-scan');
}

/** Returns the filter `column IN (texts)`, for a dimension or the measure name. */
export function isAmong<C>(column: C, texts: readonly string[]): SeriesFilter<C> {
  return { kind: 'text', column, condition: { kind: 'in', texts } };
}

/** The inverse of isAmong(). Returns undefined for any other filter. */
export function listedBy<C>(filter: SeriesFilter<C>) {
  if (filter.kind !== 'text' || filter.condition.kind !== 'in') return undefined;
  return { column: filter.column, texts: filter.condition.texts };
}

/**
 * Derives the bounds by which the tile index, the memory store and summaries prune. They are exact
 * if the filter has nothing but a range of time and lists of values.
 */
export function boundsOf<C>(
  { time, seriesFilters }: Filter<C>,
  idOf: (column: C) => KernelColumn,
): RowBounds {
  const { from = ALL_TIMES.fromTime, until = ALL_TIMES.untilTime } = time;
  const dimensions = new Map<number, readonly string[]>();
  let measureNames: readonly string[] | undefined;
  for (const filter of seriesFilters) {
    const listed = listedBy(filter);
    if (listed === undefined) continue;
    const column = idOf(listed.column);
    if (column.kind !== 'dimension') measureNames = common(measureNames, listed.texts);
    else
      dimensions.set(column.dimensionId, common(dimensions.get(column.dimensionId), listed.texts));
  }
  const bounds = { fromTime: from as Nanos, untilTime: until as Nanos, dimensions };
  return measureNames ? { ...bounds, measureNames } : bounds;
}

function common(
  earlier: readonly string[] | undefined,
  texts: readonly string[],
): readonly string[] {
  return earlier?.filter((text) => texts.includes(text)) ?? texts;
}

/**
 * Turns the lists of values in `request` back into filters. They are needed for a source such as a
 * file, which also contains series that were not requested.
 */
export function requestedSeriesFilters(request: RowBounds): SeriesFilter[] {
  const { measureNames, dimensions, fromTime: _from, untilTime: _until, ...rest } = request;
  noOtherFields(rest);
  const filters = [...(dimensions ?? [])].map(([dimensionId, texts]) =>
    isAmong<KernelColumn>({ kind: 'dimension', dimensionId }, texts),
  );
  return measureNames ? [...filters, isAmong({ kind: 'measure_name' }, measureNames)] : filters;
}
