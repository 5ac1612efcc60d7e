/**
 * Recognizes the kernels (a filter with a GROUP BY, see kernel.ts) that do not need every row. The
 * planner can then answer them from something smaller than the Parquet objects:
 *
 *     function            the kernel needs only…            example
 *     needsLastRowsOnly   the newest row of each series     max_by(cpu, time) GROUP BY host
 *     isMetadataOnly      each object's size and times      count(*), max(time)
 *     keysOnly            the list of series                count(DISTINCT host)
 *
 * The *tile index* is the in-memory metadata of all objects, and has their sizes and times.
 * `request` has the times and series by which the scan is pruned. Each call of noOtherFields()
 * makes a new field fail to compile until someone has decided whether the shortcut is still valid.
 */

import { noOtherFields } from '../base/fast-paths.ts';
import type { RowBounds } from '../base/types.ts';
import type { TileObject } from '../tiles/api.ts';
import type { Filter, KernelColumn, TimeRange } from './filter.ts';
import type { KernelAggregate, ScanKernel } from './kernel.ts';

/**
 * Whether the filter passes the last requested row of a series whenever it passes any of its rows.
 * A condition on a measure, or an upper bound on the time, could pass only earlier ones.
 */
export function keepsLastRows<C>(filters: Filter<C>): boolean {
  const { time, rowFilters, seriesFilters: _series, ...rest } = filters;
  noOtherFields(rest);
  const { from: _from, until, ...restOfTime } = time;
  noOtherFields(restOfTime);
  return rowFilters.length === 0 && until === undefined;
}

/**
 * Whether the last row of each series gives the same result as all rows. It is false if the tile
 * index alone has the result, as for max(time) of a whole table.
 */
export function needsLastRowsOnly(kernel: ScanKernel, request: RowBounds): boolean {
  const { keys, aggregates, time, seriesFilters, rowFilters, ...rest } = kernel;
  noOtherFields(rest);
  return (
    aggregates.length > 0 &&
    aggregates.every(isOfLastRow) &&
    keys.every(({ kind }) => kind === 'series') &&
    keepsLastRows({ time, seriesFilters, rowFilters }) &&
    !isMetadataOnly(kernel, request)
  );
}

function isOfLastRow(aggregate: KernelAggregate): boolean {
  if (aggregate.kind === 'last') {
    // `arrival` does not matter: an append-only table stores rows with equal times in different
    // series, so each of them is a last row.
    const { kind: _kind, column: _column, arrival: _arrival, ...rest } = aggregate;
    noOtherFields(rest);
    return true;
  }
  if (aggregate.kind !== 'max') return false;
  const { kind: _kind, column, ...rest } = aggregate;
  noOtherFields(rest);
  return column.kind === 'time';
}

/**
 * Returns whether the requested times cover the whole object. Two ranges restrict them: the one
 * that prunes the scan, and the kernel's own, which has the predicates that pruning missed.
 */
export function coversObject(
  { minTime, maxTime }: TileObject,
  { fromTime, untilTime }: RowBounds,
  { from = fromTime, until = untilTime }: TimeRange,
): boolean {
  return fromTime <= minTime && from <= minTime && maxTime < untilTime && maxTime < until;
}

/**
 * Whether the kernel is an ungrouped count(*), min(time) or max(time) that filters by time at most.
 * The tile index has these values for each object that coversObject() accepts.
 */
export function isMetadataOnly(kernel: ScanKernel, request: RowBounds): boolean {
  // coversObject() decides about the times.
  const { keys, aggregates, seriesFilters, rowFilters, time: _time, ...rest } = kernel;
  noOtherFields(rest);
  const { dimensions, measureNames, fromTime: _from, untilTime: _until, ...others } = request;
  noOtherFields(others);
  const filters = seriesFilters.length + rowFilters.length + (dimensions?.size ?? 0);
  const isOfAllRows = filters === 0 && measureNames === undefined;
  return isOfAllRows && keys.length === 0 && aggregates.every(isInIndex);
}

function isInIndex(aggregate: KernelAggregate): boolean {
  if (aggregate.kind === 'count-rows') return true;
  if (aggregate.kind !== 'min' && aggregate.kind !== 'max') return false;
  const { kind: _kind, column, ...rest } = aggregate;
  noOtherFields(rest);
  return column.kind === 'time';
}

/**
 * If the kernel only groups by dimensions or the measure name, or counts their distinct values,
 * returns these columns. Returns undefined for any other kernel.
 */
export function keysOnly(kernel: ScanKernel): readonly KernelColumn[] | undefined {
  const { keys, aggregates, rowFilters, seriesFilters: _, time: _time, ...rest } = kernel;
  noOtherFields(rest);
  const columns = [
    ...keys.map((key) => (key.kind === 'series' ? key.column : undefined)),
    ...aggregates.map((each) => (each.kind === 'distinct' ? each.column : undefined)),
  ];
  const isKey = (column: (typeof columns)[number]): column is KernelColumn =>
    column?.kind === 'dimension' || column?.kind === 'measure_name';
  const isPlain = rowFilters.length === 0 && columns.length > 0;
  return isPlain && columns.every(isKey) ? columns : undefined;
}
