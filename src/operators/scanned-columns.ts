/** Lists the columns that operators read of each object. Pure. */
import type { RowBounds } from '../base/types.ts';
import type { StoredFile } from '../magnetic/api.ts';
import type { TileObject } from '../tiles/api.ts';
import type { DecodableObject } from './cached-object.ts';
import { type Filter, type KernelColumn, requestedSeriesFilters } from './filter.ts';
import type { ScanKernel } from './kernel.ts';
import { mapColumns } from './map-columns.ts';
import { fieldIdOf, type StoredColumn } from './object-fields.ts';

/** What the column cache has to know about an object. */
export interface ColumnSource
  extends StoredFile,
    Pick<TileObject, 'rows' | 'dimensions' | 'columns' | 'largeColumns'> {
  readonly minTime: bigint;
  readonly maxTime: bigint;
}

/** Describes an object in a process that has no tile index. */
export function columnSourceOf({ file, resident }: DecodableObject): ColumnSource {
  const { rows, minTime, maxTime } = resident;
  const dimensions = resident.dimensions.map(({ id }) => id);
  const columns = resident.columns.map(({ id }) => id);
  const largeColumns = resident.columns.flatMap(({ id, textBytes }) =>
    textBytes === undefined ? [] : { id, textMib: textBytes / 2 ** 20 },
  );
  return { ...file, rows, minTime, maxTime, dimensions, columns, largeColumns };
}

/** Some columns of an object. It need not have them all. */
export interface ColumnRequest {
  readonly object: ColumnSource;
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
): (object: ColumnSource, facts?: { readonly hasLateRows: boolean }) => ColumnRequest {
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
