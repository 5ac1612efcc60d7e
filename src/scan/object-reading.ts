/**
 * Chooses how the rows of objects are read, based on measured costs. SQL reads a cached object:
 *
 *     most rows of a large object are requested ───────► from its file, on all of DuckDB's threads
 *     very many short series are requested ────────────► from its file, as a kernel does
 *     fewer ───────────────────────────────────────────► from memory, skipping the other rows
 *
 * A kernel scans the files of uncached objects (read/object-scan.ts):
 *
 *     few rows, or more values than SQL could keep ────► always
 *     it reads by series, or very many columns ────────► never
 *     filters, expressions, sketches, large strings ───► if summaries or memory have most rows
 *     otherwise ───────────────────────────────────────► until it finds too many groups
 *
 * In a cluster, the objects of a scan can be distributed over several processes:
 *
 *     objects ──► each to its preferred process, by key ──► fragments of about 8 million cells
 *
 * An object always goes to the same process while that process is up (rendezvous hashing). Caches
 * therefore stay warm, and few objects move when a process joins or leaves. Pure.
 */

import { sumOf } from '../base/arithmetic.ts';
import { hash32 } from '../base/hash.ts';
import { SQL_VALUES_MAX } from '../base/limits/query.ts';
import { SEAL_PIECE_BYTES } from '../base/limits/write.ts';
import { OBJECT_ROW_GROUP_ROWS } from '../magnetic/api.ts';
import type { SnapshotRequest } from '../memory/api.ts';
import type { TileObject } from '../tiles/api.ts';
import type { Fragment, FragmentSource, RowsFragment } from './fragment/fragment.ts';
import { columnsRead } from './kernel/map-columns.ts';
import type { ScanFilters } from './kernel/rows/row-selection.ts';
import type { RowFilter, ScanKernel } from './kernel/scan-kernel.ts';
import { readsBySeries } from './kernel/vector-run.ts';
import { extentsOf, rowsOf } from './kernel-extents.ts';
import {
  type CachedObject,
  cachedBytes,
  cachedCells,
  columnsIn,
  type DecodableObject,
  isDecodable,
  textBytesOf,
} from './object-cache/cached-object.ts';
import type { ObjectCache } from './object-cache/object-cache.ts';
import { requiredValues } from './read/required-values.ts';
import { decodedRows, requestedRows } from './reading-costs.ts';
import type { SizeThresholds } from './size-thresholds.ts';
import type { MemorySource } from './tile-sources.ts';

/**
 * Reading this fraction of an object's rows from memory takes as long as reading its whole file.
 */
const FILE_SHARE_MIN = 0.5;
/** The same for large string columns, each value of which is a cache miss in memory. */
const TEXT_FILE_SHARE_MIN = 0.2;
/** With less of an object's time range, searching each series beats testing all times. */
const COLUMN_SHARE_MIN = 1 / 8;
/** The memory that SQL needs for each value that it keeps, including growth and merging. */
const SQL_VALUE_BYTES = 32;
/** DuckDB holds a page compressed and uncompressed, and its strings in a dictionary or a vector. */
const PAGE_COPIES = 4;
/** Each fragment queues for a worker like a statement, and that queue is bounded. */
const SCANNING_FRAGMENTS_MAX = 16;
/** Visiting a series of a cached object takes as long as reading this many rows from its file. */
const SERIES_FILE_ROWS = 16;
/** A kernel holds a row group of each column that it reads, which takes up to a megabyte. */
const SCANNED_COLUMNS_MAX = 32;
/** Merging this many bytes of groups takes as long as SQL needs for a row. */
const GROUP_BYTES_PER_ROW = 8;
/** Groups of this size are merged in the time that SQL needs to start. */
const GROUP_BYTES_MIN = 2 * 1024 * 1024;

/**
 * Whether SQL reads a cached object faster from its file. Passing a row from memory costs up to
 * twice as much as decoding it, but rows of other series are skipped. Conditions on numbers are
 * evaluated just as quickly in the file.
 */
export function isQuickerAsFile(
  object: TileObject,
  { request, measures, earlyFilters: filters }: FileScan,
  { fileRowsMin }: SizeThresholds,
): boolean {
  if (object.rows < fileRowsMin || filters?.rowFilters.some(isSearchOfStrings)) return false;
  const share = requestedRows(object, request) / object.rows;
  if (textBytesOf(columnsIn(object, measures)) > 0) return share >= TEXT_FILE_SHARE_MIN;
  const isFiltered = (filters?.seriesFilters.length ?? 0) + (request.dimensions?.size ?? 0) > 0;
  return !isFiltered && request.measureNames === undefined && share >= FILE_SHARE_MIN;
}

interface FileScan {
  readonly request: SnapshotRequest;
  readonly measures: CachedObject['columns'];
  readonly earlyFilters: ScanFilters | undefined;
}

/** Few rows are expected to pass such a filter, and it tests each distinct string only once. */
function isSearchOfStrings(filter: RowFilter): boolean {
  if (filter.kind !== 'text') return false;
  return filter.condition.kind !== 'compare' || filter.condition.operator === '=';
}

/** Whether the requested series of a cached object are short enough to favour a file scan. */
export function hasShortSeries(
  { object, statistics }: Pick<MemorySource, 'object' | 'statistics'>,
  filters: Pick<ScanFilters, 'rowFilters'> | undefined,
  { fileRowsMin }: SizeThresholds,
): boolean {
  // Conditions on measures skip most series cheaply.
  if (object === undefined || (filters?.rowFilters.length ?? 0) > 0) return false;
  return object.rows >= fileRowsMin && statistics.series * SERIES_FILE_ROWS > object.rows;
}

/**
 * Whether a scan requests an object from the column cache instead of the object cache. Decoding it
 * by series pays off only for queries that then skip most of its rows, or if it is small.
 */
export function prefersColumns(
  object: TileObject,
  { request, measures }: Omit<FileScan, 'earlyFilters'>,
  { fileRowsMin, isByTime }: Pick<SizeThresholds, 'fileRowsMin'> & { readonly isByTime: boolean },
): boolean {
  if (!isDecodable(object, measures)) return true;
  if (object.rows < fileRowsMin) return false;
  if ((object.series?.count ?? 0) * SERIES_FILE_ROWS > object.rows) return true;
  if (isByTime || (request.dimensions?.size ?? 0) > 0) return false;
  // The first and the last object of a long scan go with the others, however little is read of them.
  const isInside = object.minTime < request.fromTime && request.untilTime <= object.maxTime;
  return !isInside || requestedRows(object, request) > object.rows * COLUMN_SHARE_MIN;
}

/** Returns whether a scan should search objects for its few rows, instead of leaving them to SQL. */
export function searchesObjects(
  { filters, top }: Pick<RowsFragment, 'filters' | 'top'>,
  objects: readonly TileObject[],
  { measures, textBytesMax }: Pick<FileScan, 'measures'> & Pick<ReadingLimits, 'textBytesMax'>,
): 'always' | 'if-cached' | 'never' {
  if (filters === undefined) return 'never';
  const { rowFilters } = filters;
  if (top === undefined && !rowFilters.some(isSearchOfStrings)) return 'never';
  // The columns of a result are decoded one at a time.
  const fits = (object: TileObject): boolean =>
    columnsIn(object, measures).every(
      ({ textBytes = 0 }) => textBytes * rowGroupShare(object) <= textBytesMax,
    );
  const { filtered } = columnsRead({ keys: [], aggregates: [], rowFilters });
  if (Math.min(filtered, measures.length) > SCANNED_COLUMNS_MAX || !objects.every(fits))
    return 'never';
  return top !== undefined || looksUpTexts(filters, objects) ? 'always' : 'if-cached';
}

/** Whether Bloom filters rule out most row groups. DuckDB consults them only for a single value. */
function looksUpTexts({ rowFilters }: ScanFilters, objects: readonly TileObject[]): boolean {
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
  return Math.min(groupBytes, SEAL_PIECE_BYTES) * PAGE_COPIES;
}

interface ReadingLimits {
  readonly extractedRowsMax: number;
  /** The strings of large columns that may be decoded for one object. */
  readonly textBytesMax: number;
  /** The memory limit of the engine, which cannot spill the values of percentiles. */
  readonly engineBytesMax?: number | undefined;
}

/** Returns whether a kernel should scan the files of these objects, instead of SQL. */
export function scansFiles(
  kernel: ScanKernel,
  objects: readonly TileObject[],
  { request, measures }: Omit<FileScan, 'earlyFilters'>,
  { extractedRowsMax, textBytesMax, engineBytesMax = Infinity }: ReadingLimits,
): 'always' | 'tentatively' | 'if-minor' | 'never' {
  const isReadable = (object: TileObject): boolean =>
    readsBySeries(kernel)
      ? isDecodable(object, measures, textBytesMax)
      : textBytesOf(columnsIn(object, measures)) <= textBytesMax;
  if (!objects.every(isReadable)) return 'never';
  if (decodedRows(objects, request) <= extractedRowsMax) return 'always';
  const values = sumOf(objects, ({ rows }) => rows) * (1 + kernel.aggregates.length);
  const valuesMax = Math.min(SQL_VALUES_MAX, engineBytesMax / SQL_VALUE_BYTES);
  if (values > valuesMax && kernel.aggregates.some(keepsValues)) return 'always';
  const columns = measures.length + kernel.keys.length + kernel.seriesFilters.length;
  if (readsBySeries(kernel) || columns > SCANNED_COLUMNS_MAX) return 'never';
  const favoursSql =
    kernel.rowFilters.length > 0 ||
    kernel.aggregates.some((each) => keepsValues(each) || isComputed(each)) ||
    objects.some((object) => textBytesOf(columnsIn(object, measures)) > 0);
  return favoursSql && !looksUpTexts(kernel, objects) ? 'if-minor' : 'tentatively';
}

function isComputed(aggregate: ScanKernel['aggregates'][number]): boolean {
  return 'column' in aggregate && aggregate.column.kind === 'computed';
}

/** Whether SQL holds all values in memory. It can spill the digests of distinct strings. */
function keepsValues(aggregate: ScanKernel['aggregates'][number]): boolean {
  if (aggregate.kind !== 'distinct') return aggregate.kind === 'percentile';
  return aggregate.column.kind === 'measure' && !countsTexts(aggregate);
}

/**
 * Returns the size of groups at which each fragment of a tentative scan gives up. `rows` counts all
 * rows that SQL would have to read instead.
 */
export function blockBytesMax(rows: number, fragments: number, engineBytesMax = Infinity): number {
  const worthwhile = Math.max(GROUP_BYTES_MIN, (rows * GROUP_BYTES_PER_ROW) / fragments);
  return Math.min(worthwhile, engineBytesMax / 2 / fragments);
}

/** Divides any number of objects among a bounded number of fragments. */
export function scannedShares<Source>(objects: readonly Source[]): readonly (readonly Source[])[] {
  const count = Math.min(objects.length, SCANNING_FRAGMENTS_MAX);
  return Array.from({ length: count }, (_, part) =>
    objects.filter((_, at) => Math.floor((at * count) / objects.length) === part),
  );
}

/** With this many objects for each thread, none has to be cut for the shares to be even. */
const WHOLE_OBJECTS_MIN = 4;

/** Divides sources among threads, with similar numbers of rows. Each share keeps their order. */
export function balancedShares<Source extends FragmentSource>(
  whole: readonly Source[],
  threads: number,
): readonly (readonly Source[])[] {
  const isCut = whole.filter(({ kind }) => kind === 'object').length < WHOLE_OBJECTS_MIN * threads;
  const sized = whole.flatMap((source) => {
    const rows = rowsOf(extentsOf([source]));
    const of = Math.min(threads, Math.ceil(rows / OBJECT_ROW_GROUP_ROWS));
    if (!isCut || source.kind !== 'object' || of < 2) return { source, rows };
    return Array.from({ length: of }, (_, nth) => ({
      source: { ...source, piece: { nth, of } },
      rows: rows / of,
    }));
  });
  const sources = sized.map(({ source }) => source);
  const count = Math.min(sources.length, threads);
  const shares = Array.from({ length: count }, () => ({ rows: 0, own: new Set<Source>() }));
  for (const { source, rows } of sized.sort((a, b) => b.rows - a.rows)) {
    const smallest = shares.reduce((best, share) => (share.rows < best.rows ? share : best));
    smallest.own.add(source);
    smallest.rows += 1 + rows;
  }
  return shares.map(({ own }) => sources.filter((source) => own.has(source)));
}

export interface Sharing {
  /** Names of the processes that read objects for each other. */
  readonly readers: () => readonly string[];
  /**
   * Scans of at most this many cells are not distributed. It is also the target size of a fragment.
   */
  readonly cellsMax: number;
  /**
   * Maximum size of the encoded groups sent for one statement. Merging them takes as much memory
   * again. A statement with more groups runs in one process, where SQL can spill to disk.
   */
  readonly groupsBytesMax: number;
}

export function isWorthSharing(
  objects: readonly DecodableObject[],
  deps: {
    readonly sharing: Sharing;
    /** Whether only a few rows of each object are requested. */
    readonly isSelective: boolean;
    /** The local object cache. Other processes probably have the same budget. */
    readonly objectCache: ObjectCache;
  },
): boolean {
  const { sharing, isSelective, objectCache } = deps;
  const cells = sumOf(objects, ({ resident }) => cachedCells(resident));
  if (cells <= sharing.cellsMax || sharing.readers().length === 0) return false;
  if (objects.some(({ resident }) => cachedBytes(resident) > objectCache.bytesMax)) return false;
  // SQL reads only the few requested rows, whereas other processes would decode whole objects.
  return !isSelective || objectCache.areRequestedOften(objects);
}

/**
 * Returns the objects of each fragment. They all prefer the same process and, if there are several,
 * total at most `cellsMax` cells. Returns an empty list if no process can read objects.
 */
export function shareObjects<O extends DecodableObject>(
  objects: readonly O[],
  { readers, cellsMax }: Pick<Sharing, 'readers' | 'cellsMax'>,
): readonly (readonly O[])[] {
  const names = readers();
  const open = new Map<string, { readonly objects: O[]; cells: number }>();
  const shares: O[][] = [];
  for (const object of objects) {
    const [name] = byPreference(object.file.key, names);
    if (name === undefined) return [];
    const cells = cachedCells(object.resident);
    let share = open.get(name);
    if (share === undefined || share.cells + cells > cellsMax) {
      share = { objects: [], cells: 0 };
      open.set(name, share);
      shares.push(share.objects);
    }
    share.objects.push(object);
    share.cells += cells;
  }
  return shares;
}

/** Returns the preferred processes of the fragments that have objects. */
export function readersOf(
  parts: readonly Fragment[],
  names: readonly string[],
): ReadonlySet<string | undefined> {
  const firsts = parts.map(({ sources: [first] }) =>
    first?.kind === 'object' ? first : undefined,
  );
  return new Set(firsts.map((first) => first && byPreference(first.file.key, names)[0]));
}

/** Returns the processes in rendezvous-hash order for the object. */
export function byPreference(key: string, names: readonly string[]): readonly string[] {
  const weights = new Map(names.map((name) => [name, hash32(`${name} ${key}`)]));
  const weightOf = (name: string): number => weights.get(name) ?? 0;
  return names.toSorted((a, b) => weightOf(b) - weightOf(a) || (a < b ? -1 : 1));
}
