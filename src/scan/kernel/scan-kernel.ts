/**
 * Describes what a kernel computes of the rows of tiles: groups and aggregates. It is plain data,
 * which the planner sends to the threads that read.
 *
 *     SELECT keys, aggregates FROM tiles
 *     WHERE time … AND series filters AND row filters GROUP BY keys
 *
 * The planner has its own names of columns (`C`), and the kernel uses their ids in tiles
 * (KernelColumn). map-columns.ts translates them. Times are nanoseconds since 1970.
 */
import type { StoredType } from '../../base/types.ts';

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

export type KernelComparison = '=' | '<>' | '<' | '<=' | '>' | '>=';

/** Compares a string with constants. Strings are ordered by their UTF-8 bytes. */
export type TextCondition =
  | { readonly kind: 'compare'; readonly operator: KernelComparison; readonly text: string }
  | { readonly kind: 'in'; readonly texts: readonly string[] }
  | { readonly kind: 'like'; readonly pattern: string; readonly escape?: string }
  /** Whether functions return NULL. Like the others, it is NULL where the column itself is. */
  | { readonly kind: 'is-null' }
  /** Searches for a Java pattern that can be matched in linear time. Not for a kernel's series. */
  | { readonly kind: 'regexp'; readonly pattern: string };

/** A function of a string that never fails. It is evaluated once for each dictionary entry. */
export type TextFunction =
  | { readonly name: `url_extract_${'protocol' | 'host' | 'path' | 'query' | 'fragment'}` }
  | { readonly name: 'url_extract_parameter' | 'json_extract_scalar'; readonly argument: string }
  /** The pattern can be matched in linear time, and has the group. */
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

export type Arithmetic = '+' | '-' | '*' | '/' | '%';

export type NumberFunction = 'abs' | 'ceil' | 'floor' | 'sqrt' | 'trunc';

/**
 * An expression, evaluated in the requested type. Integers support only sums, differences, products
 * and absolute values, which fail on bigint overflow.
 */
export type RowValue<C = KernelColumn> =
  /** `column` is a measure of the computed type, or a bigint that is read as a double. */
  | { readonly kind: 'column'; readonly column: C }
  /** The value that a measure has in the row before, as KernelWindow defines it. */
  | { readonly kind: 'previous'; readonly column: C }
  | { readonly kind: 'constant'; readonly value: number | bigint | null }
  | {
      readonly kind: 'arithmetic';
      readonly operator: Arithmetic;
      readonly operands: readonly [RowValue<C>, RowValue<C>];
    }
  /** The double nearest to a bigint, which is computed as such. */
  | { readonly kind: 'from-bigint'; readonly operand: RowValue<C> }
  | { readonly kind: 'function'; readonly name: NumberFunction; readonly operand: RowValue<C> }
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
  /** The condition tests the result of applying `functions` to the column, in order. */
  | {
      readonly kind: 'text';
      readonly column: C;
      readonly condition: TextCondition;
      readonly functions?: readonly TextFunction[];
    }
  /**
   * A semi-join: the string is a key of the kernel of another scan. It is false where SQL may have
   * NULL, so it is never an operand of another filter.
   */
  | { readonly kind: 'in-scan'; readonly column: C; readonly scan: number }
  /** A boolean is true. */
  | { readonly kind: 'flag'; readonly column: C }
  | { readonly kind: 'is-null'; readonly column: Operand<C> }
  | { readonly kind: 'time'; readonly range: TimeRange }
  | { readonly kind: 'series'; readonly filter: SeriesFilter<C> }
  | { readonly kind: 'and' | 'or'; readonly operands: readonly RowFilter<C>[] }
  | { readonly kind: 'not'; readonly operand: RowFilter<C> };

export type KernelKey<C = KernelColumn> =
  /** `column` is a dimension or measure_name. */
  | { readonly kind: 'series'; readonly column: C }
  /** The key is the start of the bin that holds the time. A kernel has one such key at most. */
  | { readonly kind: 'bin'; readonly nanos: bigint }
  /** `column` is a measure, or computed of each row. */
  | {
      readonly kind: 'value';
      readonly column: Operand<C>;
      /** They are applied to a varchar measure, in order. */
      readonly functions?: readonly TextFunction[];
    };

export function valueKeysOf<C>({ keys }: Pick<ScanKernel<C>, 'keys'>) {
  return keys.filter((key) => key.kind === 'value');
}

/** Returns the columns whose distinct strings are counted exactly, as if they were keys. */
export function countedTextsOf({ aggregates }: ScanKernel): readonly KernelKey[] {
  return aggregates.flatMap((each) =>
    each.kind === 'distinct-texts' ? { kind: 'value', column: each.column } : [],
  );
}

export function semiJoinsOf<C>({ rowFilters }: Pick<ScanKernel<C>, 'rowFilters'>) {
  return rowFilters.filter((filter) => filter.kind === 'in-scan');
}

export type Moment = 'stddev_samp' | 'stddev_pop' | 'var_samp' | 'var_pop';

export type PairStatistic = 'corr' | 'covar_samp' | 'covar_pop' | 'regr_slope' | 'regr_intercept';

export type KernelAggregate<C = KernelColumn> =
  | { readonly kind: 'count-rows' }
  | { readonly kind: 'count'; readonly column: Operand<C> }
  /** `column` is a double, or a bigint that is read as one. */
  | { readonly kind: 'sum' | 'avg' | Moment; readonly column: Operand<C> }
  /** A statistic of y, the `column`, and x, in the rows that have both. Both are read as doubles. */
  | { readonly kind: PairStatistic; readonly column: Operand<C>; readonly x: Operand<C> }
  /** `column` is a bigint. The statement fails if the sum does not fit a bigint. */
  | { readonly kind: 'sum-integer'; readonly column: Operand<C> }
  /** `column` is a double, bigint or timestamp, or the time. */
  | { readonly kind: 'min' | 'max'; readonly column: Operand<C> }
  /**
   * The result is the column in the row with the smallest or largest time, where it may be NULL.
   */
  | { readonly kind: 'first' | 'last'; readonly column: C }
  /**
   * The result is the list of all values with their times. `column` is a double, bigint or
   * timestamp.
   */
  | { readonly kind: 'time-series'; readonly column: C }
  /** `at` is from 0 to 1. With several, the result is a list. `column` is a double or bigint. */
  | {
      readonly kind: 'percentile';
      readonly column: Operand<C>;
      readonly at: number | readonly number[];
      /** Set for one percentile of doubles whose state is never merged (states/listed-values.ts). */
      readonly isExact?: true;
    }
  /**
   * The number of distinct values: approximate for a measure that is not a boolean, and exact for
   * dimensions and measure_name.
   */
  | { readonly kind: 'distinct'; readonly column: Operand<C> }
  /** The exact number of distinct values of a varchar measure. */
  | { readonly kind: 'distinct-texts'; readonly column: C };

export interface ScanKernel<C = KernelColumn> {
  readonly keys: readonly KernelKey<C>[];
  readonly aggregates: readonly KernelAggregate<C>[];
  readonly time: TimeRange;
  /** A row counts if all filters are true. */
  readonly seriesFilters: readonly SeriesFilter<C>[];
  readonly rowFilters: readonly RowFilter<C>[];
  /** Present if values of previous rows are read. One thread then has to read all rows. */
  readonly window?: KernelWindow<C>;
}

/**
 * Defines the previous row: rows are partitioned by `partition` (dimensions or measure_name) and
 * ordered by time. Rows that fail a filter of the kernel do not count, but those that only fail a
 * filter of the window do.
 */
export interface KernelWindow<C = KernelColumn> {
  readonly partition: readonly C[];
  readonly filters: readonly RowFilter<C>[];
}
