/** Decides whether a kernel gives the same result from the last rows or from an index. Pure. */

import { noOtherFields } from '../base/fast-paths.ts';
import type { RowBounds } from '../base/types.ts';
import type { TileObject } from '../tiles/api.ts';
import type { Filter, KernelColumn, TimeRange } from './filter.ts';
import type { KernelAggregate, ScanKernel } from './kernel.ts';

/** Whether a series has no row that passes the filters, unless its last requested row does. */
export function keepsLastRows<C>(filters: Filter<C>): boolean {
  const { time, rowFilters, seriesFilters: _series, ...rest } = filters;
  noOtherFields(rest);
  const { from: _from, until, ...restOfTime } = time;
  noOtherFields(restOfTime);
  return rowFilters.length === 0 && until === undefined;
}

/** Whether the kernel needs only last rows. It declines those that the tile index can answer. */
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
    // Appended rows of one time are stored in different series, so each of them is a last row.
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

/** Whether the tile index has all that the kernel needs of the objects that it covers fully. */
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

/** Returns the columns whose values are all that the kernel takes from a row, if there are such. */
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
