/**
 * The cost rules by which the files in choose/ decide how to read an *object*, a Parquet file of
 * sealed rows. There are two readers: SQL (DuckDB), and a *kernel*, Tessera's own loop that filters
 * and aggregates. An object may also be in memory: decoded by series in the *object cache*, or as
 * single columns in the *column cache*. The rules rest on measurements (operators/thresholds.ts).
 *
 * SQL reads an object that is in the object cache:
 *
 *     most rows of a large object are requested ───────► from its file, on all of DuckDB's threads
 *     very many short series are requested ────────────► from its file, as a kernel does
 *     otherwise ───────────────────────────────────────► from memory, skipping the other rows
 *
 * A kernel, instead of SQL, scans the files of uncached objects (scan/read/object-scan.ts):
 *
 *     few rows, or more values than SQL could keep ────► always
 *     it reads by series, or very many columns ────────► never
 *     filters, expressions, sketches, large strings ───► if summaries or memory have most rows
 *     otherwise ───────────────────────────────────────► until it finds too many groups
 */

import { SEAL_PIECE_BYTES } from '../../../base/limits/write.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { RowBounds } from '../../../base/types.ts';
import { OBJECT_ROW_GROUP_ROWS } from '../../../magnetic/api.ts';
import {
  type CachedObject,
  COSTS,
  columnsIn,
  columnsRead,
  type Filter,
  isDecodable,
  type RowFilter,
  readsBySeries,
  requiredValues,
  type Scan,
  type ScanKernel,
  type Thresholds,
  textBytesOf,
} from '../../../operators/api.ts';
import type { MemorySource } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { decodedRows, requestedRows } from './requested-rows.ts';

/**
 * Whether SQL reads a cached object faster from its file. Passing a row from memory costs up to
 * twice as much as decoding it, but rows of other series are skipped. Conditions on numbers are
 * evaluated just as quickly in the file.
 */
export function isQuickerAsFile(
  object: TileObject,
  { request, measures, earlyFilters: filters }: FileScan,
  { fileRowsMin, handedShareMax, handedTextShareMax }: Thresholds,
): boolean {
  if (object.rows < fileRowsMin || filters?.rowFilters.some(isSearchOfStrings)) return false;
  const share = requestedRows(object, request) / object.rows;
  if (textBytesOf(columnsIn(object, measures)) > 0) return share >= handedTextShareMax;
  const isFiltered = (filters?.seriesFilters.length ?? 0) + (request.dimensions?.size ?? 0) > 0;
  return !isFiltered && request.measureNames === undefined && share >= handedShareMax;
}

/** The parts of a ScannedTable that these rules look at. */
interface FileScan {
  readonly request: RowBounds;
  readonly measures: CachedObject['columns'];
  readonly earlyFilters: Filter | undefined;
}

/**
 * Whether the filter searches a string measure, with `=`, IN, a pattern or a test for NULL. Few
 * rows are expected to pass such a filter, and it tests each distinct string only once.
 */
export function isSearchOfStrings<C>(filter: RowFilter<C>): boolean {
  if (filter.kind !== 'text') return false;
  return filter.condition.kind !== 'compare' || filter.condition.operator === '=';
}

/** Whether the requested series of a cached object are short enough to favour a file scan. */
export function hasShortSeries(
  { object, statistics }: Pick<MemorySource, 'object' | 'statistics'>,
  filters: Pick<Filter, 'rowFilters'> | undefined,
  { fileRowsMin, seriesFileRows }: Thresholds,
): boolean {
  // Conditions on measures skip most series cheaply.
  if (object === undefined || (filters?.rowFilters.length ?? 0) > 0) return false;
  return object.rows >= fileRowsMin && statistics.series * seriesFileRows > object.rows;
}

/**
 * Whether a scan requests an object from the column cache instead of the object cache. Decoding it
 * by series pays off only for queries that then skip most of its rows, or if it is small.
 */
export function prefersColumns(
  object: TileObject,
  { request, measures }: Omit<FileScan, 'earlyFilters'>,
  { fileRowsMin, seriesFileRows, columnShareMin }: Thresholds,
  isByTime: boolean,
): boolean {
  if (!isDecodable(object, measures)) return true;
  if (object.rows < fileRowsMin) return false;
  if ((object.series?.count ?? 0) * seriesFileRows > object.rows) return true;
  if (isByTime || (request.dimensions?.size ?? 0) > 0) return false;
  // Only an object that contains the whole requested range is judged by its share. The first and
  // the last object of a longer scan use the same cache as the others, however little is read of
  // them.
  const isInside = object.minTime < request.fromTime && request.untilTime <= object.maxTime;
  return !isInside || requestedRows(object, request) > object.rows * columnShareMin;
}

/**
 * Returns whether a scan that needs few rows should search the objects itself, instead of leaving
 * them to SQL. `if-cached` means only if their columns are in the column cache.
 */
export function searchesObjects(
  { filter, top }: Pick<Scan, 'filter' | 'top'>,
  objects: readonly TileObject[],
  { measures }: Pick<FileScan, 'measures'>,
  { thresholds, textBytesMax }: ReadingLimits,
): 'always' | 'if-cached' | 'never' {
  const { rowFilters } = filter;
  if (top === undefined && !rowFilters.some(isSearchOfStrings)) return 'never';
  // The columns of a result are decoded one at a time.
  const fits = (object: TileObject): boolean =>
    columnsIn(object, measures).every(
      ({ textBytes = 0 }) => textBytes * rowGroupShare(object) <= textBytesMax,
    );
  const { filtered } = columnsRead({ keys: [], aggregates: [], rowFilters });
  if (Math.min(filtered, measures.length) > thresholds.scannedColumnsMax || !objects.every(fits))
    return 'never';
  return top !== undefined || looksUpTexts(filter, objects) ? 'always' : 'if-cached';
}

/**
 * Whether the filter looks for several values in a column with many strings. Bloom filters then
 * rule out most row groups, but DuckDB consults them only for a single value.
 */
function looksUpTexts({ rowFilters }: Filter, objects: readonly TileObject[]): boolean {
  return rowFilters.map(requiredValues).some((required) => {
    if (required === undefined || required.values.length < 2) return false;
    const { columnId } = required.column;
    return objects.some(({ largeColumns }) => largeColumns?.some(({ id }) => id === columnId));
  });
}

function countsTexts(aggregate: ScanKernel['aggregates'][number]): boolean {
  if (aggregate.kind !== 'distinct') return false;
  return aggregate.column.kind === 'measure' && aggregate.column.type === 'varchar';
}

/** Estimates the share of an object in one row group, which ends early if it has many strings. */
function rowGroupShare({ rows, largeColumns = [] }: Pick<TileObject, 'rows' | 'largeColumns'>) {
  const textBytes = sumOf(largeColumns, ({ textMib = 0 }) => textMib * 2 ** 20);
  return Math.min(1, OBJECT_ROW_GROUP_ROWS / rows, SEAL_PIECE_BYTES / textBytes);
}

/** Estimates the memory in which one thread of the engine reads these measures of an object. */
export function rowGroupBytes(object: TileObject, columns: CachedObject['columns']): number {
  const { rows, bytes } = object.base ?? object;
  const read = columnsIn(object, columns);
  const others = (bytes * (1 + read.length)) / (1 + object.columns.length);
  // The sizes of large measures are those before compression, which only half of the copies have.
  const isKnown = isDecodable(object, read, Number.MAX_VALUE);
  const groupBytes = isKnown
    ? Math.max(others, textBytesOf(read) / 2) * rowGroupShare({ ...object, rows })
    : bytes * rowGroupShare({ rows });
  return Math.min(groupBytes, SEAL_PIECE_BYTES) * COSTS.pageCopies;
}

interface ReadingLimits {
  readonly thresholds: Thresholds;
  /** The strings of large columns that may be decoded for one object. */
  readonly textBytesMax: number;
  /** The memory limit of the engine, which cannot spill the values of percentiles. */
  readonly engineBytesMax?: number | undefined;
}

/**
 * Returns whether a kernel should scan the files of these objects, instead of SQL:
 *
 *     always        yes, and it does not give up
 *     tentatively   yes, but it gives up if it finds too many groups
 *     if-minor      the same, but only if these objects have a minor share of the scan's rows
 *     never         no
 */
export function scansFiles(
  kernel: ScanKernel,
  objects: readonly TileObject[],
  { request, measures }: Omit<FileScan, 'earlyFilters'>,
  { thresholds, textBytesMax, engineBytesMax = Infinity }: ReadingLimits,
): 'always' | 'tentatively' | 'if-minor' | 'never' {
  const isReadable = (object: TileObject): boolean =>
    readsBySeries(kernel)
      ? isDecodable(object, measures, textBytesMax)
      : textBytesOf(columnsIn(object, measures)) <= textBytesMax;
  if (!objects.every(isReadable)) return 'never';
  if (decodedRows(objects, request) <= thresholds.extractedRowsMax) return 'always';
  const values = sumOf(objects, ({ rows }) => rows) * (1 + kernel.aggregates.length);
  const valuesMax = Math.min(thresholds.sqlValuesMax, engineBytesMax / COSTS.sqlValueBytes);
  if (values > valuesMax && kernel.aggregates.some(keepsValues)) return 'always';
  const columns = measures.length + kernel.keys.length + kernel.seriesFilters.length;
  if (readsBySeries(kernel) || columns > thresholds.scannedColumnsMax) return 'never';
  const favoursSql =
    kernel.rowFilters.length > 0 ||
    kernel.aggregates.some((each) => keepsValues(each) || isComputed(each)) ||
    objects.some((object) => textBytesOf(columnsIn(object, measures)) > 0);
  return favoursSql && !looksUpTexts(kernel, objects) ? 'if-minor' : 'tentatively';
}

function isComputed(aggregate: ScanKernel['aggregates'][number]): boolean {
  return 'column' in aggregate && aggregate.column.kind === 'computed';
}

/**
 * Whether SQL would have to hold all values of this aggregate in memory. That is so for percentiles
 * and distinct counts of measures, except of strings, whose digests it can spill to disk.
 */
function keepsValues(aggregate: ScanKernel['aggregates'][number]): boolean {
  if (aggregate.kind !== 'distinct') return aggregate.kind === 'percentile';
  return aggregate.column.kind === 'measure' && !countsTexts(aggregate);
}

/**
 * Returns the memory for groups at which each of a scan's `fragments` (its parallel parts) gives
 * up. Beyond it, merging the groups would take longer than SQL needs for all `rows` of the scan, or
 * the fragments together would use more than half of a worker's memory.
 */
export function statesBytesMaxOf(
  rows: number,
  fragments: number,
  { thresholds, engineBytesMax = Infinity }: ReadingLimits,
): number {
  const worthwhile = Math.max(
    thresholds.groupBytesMin,
    (rows * COSTS.groupBytesPerRow) / fragments,
  );
  return Math.min(worthwhile, engineBytesMax / 2 / fragments);
}
