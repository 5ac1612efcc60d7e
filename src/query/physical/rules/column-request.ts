/** Lists the columns that a scan reads of each object. Pure. */
import type { RowBounds } from '../../../base/types.ts';
import {
  type Filter,
  fieldIdOf,
  type KernelColumn,
  mapColumns,
  requestedSeriesFilters,
  type ScanKernel,
} from '../../../operators/api.ts';
import { type ColumnRequest, TIME } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';

/** Parts of a kernel with these kinds read the time without naming it as a column. */
const OF_TIME: ReadonlySet<unknown> = new Set(['time', 'bin', 'first', 'last']);

/** `outputs` are read in addition to the columns of the kernel or the filters. */
export function columnRequest(
  read: ScanKernel | Filter,
  rows: RowBounds,
  outputs: readonly KernelColumn[] = [],
): (object: TileObject, facts?: { readonly hasLateRows: boolean }) => ColumnRequest {
  const byId = new Map(outputs.map((column) => [fieldIdOf(column), column]));
  const seriesFilters = [...read.seriesFilters, ...requestedSeriesFilters(rows)];
  const kernel: ScanKernel = { keys: [], aggregates: [], ...read, seriesFilters };
  mapColumns(kernel, (column) => byId.set(fieldIdOf(column), column));
  const named = [...byId.values()];
  const withTime = [...byId.set(fieldIdOf(TIME), TIME).values()];
  const readsTime = (read.time.from ?? read.time.until) !== undefined || mentionsTime(read);
  return (object, facts) => {
    const isCut = object.minTime < rows.fromTime || rows.untilTime <= object.maxTime;
    return { object, columns: readsTime || isCut || facts?.hasLateRows ? withTime : named };
  };
}

function mentionsTime(node: unknown): boolean {
  if (typeof node !== 'object' || node === null) return false;
  return ('kind' in node && OF_TIME.has(node.kind)) || Object.values(node).some(mentionsTime);
}
