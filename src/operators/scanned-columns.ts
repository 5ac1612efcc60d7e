/** Lists the columns that operators read of each object. Pure. */
import type { RowBounds } from '../base/types.ts';
import type { TileObject } from '../tiles/api.ts';
import { type Filter, type KernelColumn, requestedSeriesFilters } from './filter.ts';
import type { ScanKernel } from './kernel.ts';
import { mapColumns } from './map-columns.ts';
import { fieldIdOf, type StoredColumn } from './object-fields.ts';

/** Some columns of an object. It need not have them all. */
export interface ColumnRequest {
  readonly object: TileObject;
  readonly columns: readonly KernelColumn[];
}

const TIME = { kind: 'time' } as const;

/** Parts of a kernel with these kinds read the time without naming it as a column. */
const OF_TIME: ReadonlySet<unknown> = new Set(['time', 'bin', 'first', 'last']);

/** `outputs` are read in addition to the columns of the kernel or the filters. */
export function columnRequest(
  read: ScanKernel | Filter,
  rows: RowBounds,
  outputs: readonly KernelColumn[] = [],
): (object: TileObject, facts?: { readonly hasLateRows: boolean }) => ColumnRequest {
  const seriesFilters = [...read.seriesFilters, ...requestedSeriesFilters(rows)];
  const named = columnsOf({ ...read, seriesFilters }, outputs);
  const withTime = named.some(({ kind }) => kind === 'time') ? named : [...named, TIME];
  const isBounded = (read.time.from ?? read.time.until) !== undefined;
  return (object, facts) => {
    const isCut = object.minTime < rows.fromTime || rows.untilTime <= object.maxTime;
    return { object, columns: isBounded || isCut || facts?.hasLateRows ? withTime : named };
  };
}

/** Returns each column once. The range of time of the filter does not count as reading the time. */
export function columnsOf<Output extends StoredColumn>(
  read: ScanKernel | Filter,
  outputs: readonly Output[],
): readonly (Output | KernelColumn)[] {
  const byId = new Map<number, Output | KernelColumn>(
    outputs.map((each) => [fieldIdOf(each), each]),
  );
  mapColumns({ keys: [], aggregates: [], ...read }, (column) =>
    byId.set(fieldIdOf(column), column),
  );
  if (mentionsTime(read)) byId.set(fieldIdOf(TIME), TIME);
  return [...byId.values()];
}

function mentionsTime(node: unknown): boolean {
  if (typeof node !== 'object' || node === null) return false;
  return ('kind' in node && OF_TIME.has(node.kind)) || Object.values(node).some(mentionsTime);
}
