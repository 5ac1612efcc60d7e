/** Decides whether a scan gives the same result from only the last row of each series. Pure. */
import { noOtherFields } from '../../base/fast-paths.ts';
import type { SnapshotRequest } from '../../memory/api.ts';
import type { KernelAggregate, ScanKernel } from '../kernel/scan-kernel.ts';
import { isMetadataOnly } from '../known-groups.ts';

type Filters<C> = Pick<ScanKernel<C>, 'time' | 'seriesFilters' | 'rowFilters'>;

/** Whether a series has no row that passes the filters, unless its last requested row does. */
export function keepsLastRows<C>(filters: Filters<C>): boolean {
  const { time, rowFilters, seriesFilters: _series, ...rest } = filters;
  noOtherFields(rest);
  const { from: _from, until, ...restOfTime } = time;
  noOtherFields(restOfTime);
  return rowFilters.length === 0 && until === undefined;
}

/** Whether the kernel needs only last rows. It declines those that the tile index can answer. */
export function needsLastRowsOnly(kernel: ScanKernel, request: SnapshotRequest): boolean {
  const { keys, aggregates, window, time, seriesFilters, rowFilters, ...rest } = kernel;
  noOtherFields(rest);
  return (
    aggregates.length > 0 &&
    aggregates.every(isOfLastRow) &&
    window === undefined &&
    keys.every(({ kind }) => kind === 'series') &&
    keepsLastRows({ time, seriesFilters, rowFilters }) &&
    !isMetadataOnly(kernel, request)
  );
}

function isOfLastRow(aggregate: KernelAggregate): boolean {
  if (aggregate.kind !== 'last' && aggregate.kind !== 'max') return false;
  const { kind, column, ...rest } = aggregate;
  noOtherFields(rest);
  return kind === 'last' || column.kind === 'time';
}
