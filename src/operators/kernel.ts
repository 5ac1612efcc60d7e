/**
 * Describes a *kernel*: a filter and a GROUP BY that run together in one pass over the stored
 * columns, without SQL. A kernel is plain data, and stands for this query:
 *
 *     SELECT keys, aggregates FROM tiles
 *     WHERE time … AND series filters AND row filters GROUP BY keys
 *
 * query/plan/ derives kernels from statements, and scan/kernel/ runs them. Both use the functions
 * here to find out what a kernel needs. A *state* is the unfinished value of an aggregate for one
 * group, such as the sum and the count behind an average. `C` is the way in which columns are
 * referred to (filter.ts).
 */

import { noOtherFields } from '../base/fast-paths.ts';
import type { Moment } from '../base/numbers/central-moments.ts';
import type { ColumnType } from '../engine/api.ts';
import {
  type Filter,
  type KernelColumn,
  type Operand,
  semiJoinsOf,
  type TextFunction,
} from './filter.ts';

/** One key of the GROUP BY. */
export type KernelKey<C = KernelColumn> =
  /** `column` is a dimension or measure_name. */
  | { readonly kind: 'series'; readonly column: C }
  /** The key is the start of the bin that holds the time. A kernel has one such key at most. */
  | { readonly kind: 'bin'; readonly nanos: bigint }
  /** `column` is a measure, or computed of each row. */
  | {
      readonly kind: 'value';
      readonly column: Operand<C>;
      /** The key is the result of applying these functions to a varchar measure, in order. */
      readonly functions?: readonly TextFunction[];
    };

/** Returns the keys that are measures or computed values, and so can differ from row to row. */
export function valueKeysOf<C>({ keys }: Pick<ScanKernel<C>, 'keys'>) {
  return keys.filter((key) => key.kind === 'value');
}

/** Returns the first key that is a varchar measure. */
export function textKeyOf(kernel: Pick<ScanKernel, 'keys'>) {
  return valueKeysOf(kernel).find((key) => keyType(key) === 'varchar');
}

/** Returns the columns whose distinct strings are counted exactly, as if they were keys. */
export function countedTextsOf({ aggregates }: ScanKernel): readonly KernelKey[] {
  return aggregates.flatMap((each) =>
    each.kind === 'distinct-texts' ? { kind: 'value', column: each.column } : [],
  );
}

export type PairStatistic = 'corr' | 'covar_samp' | 'covar_pop' | 'regr_slope' | 'regr_intercept';

export type KernelAggregate<C = KernelColumn> =
  | { readonly kind: 'count-rows' }
  | { readonly kind: 'count'; readonly column: Operand<C> }
  /** `column` is a double, or a bigint that is read as one. */
  | { readonly kind: 'sum' | 'avg' | Moment; readonly column: Operand<C> }
  /**
   * A statistic of y, the `column`, and x, in the rows that have both. Both are read as doubles.
   */
  | { readonly kind: PairStatistic; readonly column: Operand<C>; readonly x: Operand<C> }
  /** `column` is a bigint. The statement fails if the sum does not fit a bigint. */
  | { readonly kind: 'sum-integer'; readonly column: Operand<C> }
  /** `column` is a double, bigint or timestamp, or the time. */
  | { readonly kind: 'min' | 'max'; readonly column: Operand<C> }
  /**
   * The result is the column in the row with the smallest or largest time, where it may be NULL.
   * `arrival` is a timestamp that orders rows with equal times, with NULL first.
   */
  | { readonly kind: 'first' | 'last'; readonly column: C; readonly arrival?: C }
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
      /**
       * Set if the state keeps a list of all values instead of a sketch
       * (scan/kernel/states/listed-values.ts). That requires a single percentile of doubles, and a
       * state that is never merged.
       */
      readonly isExact?: true;
    }
  /**
   * The number of distinct values: approximate for a measure that is not a boolean, and exact for
   * dimensions and measure_name.
   */
  | { readonly kind: 'distinct'; readonly column: Operand<C> }
  /** The exact number of distinct values of a varchar measure. */
  | {
      readonly kind: 'distinct-texts';
      readonly column: C;
      /**
       * Set if no string occurs in two of the states that are merged. Each state can then be a
       * count, and merging adds them up.
       */
      readonly isDisjoint?: true;
    };

export interface Aggregation<C = KernelColumn> {
  readonly keys: readonly KernelKey<C>[];
  readonly aggregates: readonly KernelAggregate<C>[];
}

export interface ScanKernel<C = KernelColumn> extends Filter<C>, Aggregation<C> {}

/** The narrowest and the widest time bins that a kernel can group by. */
export const BIN_NANOS_MIN = 1_000_000n;
export const BIN_NANOS_MAX = 1n << 52n;

/** The distinct values that the state of one group keeps exactly, before it approximates. */
export const VALUES_EXACT_MAX = 1024;

/** Returns the type in which DuckDB receives the column. Times are bigints of nanoseconds. */
export function columnTypeOf(column: Operand): ColumnType {
  if (column.kind === 'time') return 'bigint';
  if (column.kind !== 'measure' && column.kind !== 'computed') return 'varchar';
  return column.type === 'timestamp' ? 'bigint' : column.type;
}

export function keyType(key: KernelKey): ColumnType {
  return key.kind === 'bin' ? 'bigint' : columnTypeOf(key.column);
}

export type Edge = 'first' | 'last';

/**
 * Returns the row of a group, first or last, that supplies the aggregate's value. Returns undefined
 * for aggregates that depend on more than one row.
 */
export function edgeOf(aggregate: KernelAggregate): Edge | undefined {
  switch (aggregate.kind) {
    case 'first':
    case 'last':
      return aggregate.kind;
    case 'min':
      return aggregate.column.kind === 'time' ? 'first' : undefined;
    case 'max':
      return aggregate.column.kind === 'time' ? 'last' : undefined;
    default:
      return undefined;
  }
}

/** Returns the column that orders rows with equal times. It is the same for all aggregates. */
export function arrivalIn(aggregates: readonly KernelAggregate[]): KernelColumn | undefined {
  for (const each of aggregates) if ('arrival' in each) return each.arrival;
  return undefined;
}

/**
 * Whether the kernel reads at most the first or last row of each slice (a run of rows of one
 * series), so that its cost does not depend on the number of rows.
 */
export function readsEdgesOnly({ keys, aggregates, rowFilters }: ScanKernel): boolean {
  return (
    rowFilters.length === 0 &&
    keys.every(({ kind }) => kind === 'series') &&
    aggregates.every((aggregate) => edgeOf(aggregate) !== undefined || isOfSeries(aggregate))
  );
}

/** Whether the result depends on the series alone, and not on how many rows they have. */
function isOfSeries(aggregate: KernelAggregate): boolean {
  if (aggregate.kind !== 'distinct') return false;
  return aggregate.column.kind !== 'measure' && aggregate.column.kind !== 'computed';
}

/**
 * Whether the kernel needs the rows of each series in order of time. Objects must then be decoded
 * into tiles, instead of being scanned one row group at a time.
 */
export function readsBySeries({ aggregates }: ScanKernel): boolean {
  return aggregates.some(({ kind }) => kind === 'time-series');
}

/**
 * Whether the states refer to the first or last row of a group instead of holding its value. In a
 * file, the value must then be copied before the next row group is read.
 */
export function refersToRows({ aggregates }: ScanKernel): boolean {
  return aggregates.some(({ kind }) => kind === 'first' || kind === 'last');
}

/**
 * Returns whether the kernel's groups over all rows can be merged from its groups over any division
 * of the rows, so that several threads or processes can share the work.
 */
export function isDivisible(kernel: ScanKernel): boolean {
  // Keys, filters and aggregate states depend only on the current row, except for semi-joins. Every
  // field is named here, so that adding one fails to compile until it has been considered.
  const { keys: _keys, aggregates: _aggregates, ...filters } = kernel;
  const { time: _time, seriesFilters: _series, rowFilters: _rows, ...rest } = filters;
  noOtherFields(rest);
  return semiJoinsOf(kernel).length === 0;
}

/**
 * Whether each time bin of the kernel consists of whole spans of this length. Only then can it use
 * a summary, which has precomputed aggregates for each span.
 */
export function dividesBins(spanNanos: bigint, { keys }: ScanKernel): boolean {
  return spanNanos > 0n && keys.every((key) => key.kind !== 'bin' || key.nanos % spanNanos === 0n);
}
