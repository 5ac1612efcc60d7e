/**
 * Works out which columns a scan has to read from an object (a Parquet file of sealed rows).
 *
 * The main use is the *column cache* (scan/cache/column-cache.ts), which keeps single columns of
 * objects in memory. The planner, or a process that runs part of a query for another, builds a
 * ColumnRequest for each object, to look its columns up in that cache or to have them loaded.
 *
 * The columns are those that the scan's filter or kernel (a filter with a GROUP BY) refers to, plus
 * those that it returns. Only the time column can differ between objects:
 *
 *     SELECT avg(cpu) … WHERE host = 'a' AND time >= '10:00'
 *
 *     an object from 09:30 to 10:30    cpu, host, time
 *     an object from 10:30 to 11:30    cpu, host, if the time only prunes the scan (`rows` below)
 */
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

/**
 * Rebuilds a ColumnSource from the description that another process has sent. The receiver may have
 * no tile index, the metadata from which the planner takes these facts.
 */
export function columnSourceOf({ file, resident }: DecodableObject): ColumnSource {
  const { rows, minTime, maxTime } = resident;
  const dimensions = resident.dimensions.map(({ id }) => id);
  const columns = resident.columns.map(({ id }) => id);
  const largeColumns = resident.columns.flatMap(({ id, textBytes }) =>
    textBytes === undefined ? [] : { id, textMib: textBytes / 2 ** 20 },
  );
  return { ...file, rows, minTime, maxTime, dimensions, columns, largeColumns };
}

/** The columns that a scan needs of one object. The object may lack some of them. */
export interface ColumnRequest {
  readonly object: ColumnSource;
  readonly columns: readonly KernelColumn[];
}

const TIME = { kind: 'time' } as const;

/** The `kind`s of the filters, keys and aggregates that use the time column implicitly. */
const OF_TIME: ReadonlySet<unknown> = new Set(['time', 'bin', 'first', 'last']);

/**
 * Returns a function that lists the columns which a scan needs of a given object. `read` is the
 * scan's kernel or filter, `rows` has the times and series by which it is pruned, and `outputs` are
 * further columns that it returns.
 *
 * The time is added if `read` has a range of time of its own, if `rows` covers only part of the
 * object's times, or if the object `hasLateRows`. Those are rows that were written after it, and
 * may replace its rows with the same series and time.
 */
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

/**
 * Returns `outputs` and the columns that `read` uses, each once. The range `read.time` does not
 * count as a use of the time column, because the caller decides that for each object.
 */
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

/** Searches a kernel or a filter, at any depth, for a part that uses the time. */
function mentionsTime(node: unknown): boolean {
  if (typeof node !== 'object' || node === null) return false;
  return ('kind' in node && OF_TIME.has(node.kind)) || Object.values(node).some(mentionsTime);
}
