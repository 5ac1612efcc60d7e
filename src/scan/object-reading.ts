/**
 * Chooses how the rows of objects are read, based on measured costs. SQL reads a cached object:
 *
 *     most rows of a large object are requested ───────► from its file, on all of DuckDB's threads
 *     very many short series are requested ────────────► from its file, even instead of a kernel
 *     fewer ───────────────────────────────────────────► from memory, skipping the other rows
 *
 * A kernel gets the rows of uncached objects as follows:
 *
 *     very many series or distinct strings ────────────► read by SQL, never cached
 *     few rows are requested ──────────────────────────► extracted (decode-object.ts)
 *     SQL would have to keep too many values ─┬ fits ──► decoded into the object cache
 *                                             └ else ──► extracted, object by object
 *     requested often, and decoded as fast as scanned ─► decoded into the object cache
 *     summaries or memory provide most other rows ─────► extracted
 *     otherwise ───────────────────────────────────────► read by SQL, cached in the background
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
import type { Fragment, ObjectSource } from './fragment/fragment.ts';
import type { ScanFilters } from './kernel/rows/row-selection.ts';
import type { RowFilter, ScanKernel } from './kernel/scan-kernel.ts';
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
import {
  decodingCells,
  extractedRows,
  extractionCells,
  parsingCellsSaved,
  requestedRows,
  sqlCells,
} from './reading-costs.ts';
import type { SizeThresholds } from './size-thresholds.ts';
import type { MemorySource } from './tile-sources.ts';

/**
 * Reading this fraction of an object's rows from memory takes as long as reading its whole file.
 */
const FILE_SHARE_MIN = 0.5;
/** The same for large string columns, each value of which is a cache miss in memory. */
const TEXT_FILE_SHARE_MIN = 0.2;
/** The memory that SQL needs for each value that it keeps, including growth and merging. */
const SQL_VALUE_BYTES = 32;
/** DuckDB holds a page compressed and uncompressed, and its strings in a dictionary or a vector. */
const PAGE_COPIES = 4;
/** Each fragment queues for a worker like a statement, and that queue is bounded. */
const EXTRACTING_PARTS_MAX = 16;
/** Visiting a series of a cached object takes as long as reading this many rows from its file. */
const SERIES_FILE_ROWS = 16;
/** SQL replaces a kernel only if few other rows have to be passed to it from memory. */
const SHORT_SERIES_SHARE_MIN = 0.9;
/** The aggregates that cost SQL as little for each row as they cost a kernel. */
const SIMPLE_AGGREGATES: ReadonlySet<ScanKernel['aggregates'][number]['kind']> = new Set([
  'count-rows',
  'count',
  'sum',
  'sum-integer',
  'avg',
  'min',
  'max',
]);
/** A statement may take this many times as long as SQL would, if it fills the cache meanwhile. */
const WAITING_FACTOR_MAX = 2;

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

/** Whether SQL computes the kernel's groups faster from the files of these cached objects. */
export function isQuickerBySql(
  kernel: ScanKernel,
  hot: readonly MemorySource[],
  thresholds: SizeThresholds,
): boolean {
  if (hot.length === 0 || kernel.window !== undefined) return false;
  if (hot.every(({ object }) => object && searchesLongTexts(kernel, object))) return true;
  if (countsTextsInBins(kernel) && hot.every(({ object }) => object?.largeColumns)) return true;
  if (!kernel.aggregates.every(({ kind }) => SIMPLE_AGGREGATES.has(kind))) return false;
  const rowsIn = ({ statistics }: MemorySource): number => statistics.rows;
  const short = hot.filter((source) => hasShortSeries(source, kernel, thresholds));
  return sumOf(short, rowsIn) > sumOf(hot, rowsIn) * SHORT_SERIES_SHARE_MIN;
}

/** Bins have too few strings for a sketch to skip any, so the kernel would keep them all. */
function countsTextsInBins({ keys, aggregates }: ScanKernel): boolean {
  return keys.some(({ kind }) => kind === 'bin') && aggregates.some(countsTexts);
}

function countsTexts(aggregate: ScanKernel['aggregates'][number]): boolean {
  if (aggregate.kind !== 'distinct') return false;
  return aggregate.column.kind === 'measure' && aggregate.column.type === 'varchar';
}

/** With this many bytes of distinct strings per row, DuckDB searches the file faster than a kernel. */
const LONG_TEXT_BYTES = 64;

function searchesLongTexts({ rowFilters }: ScanKernel, object: TileObject): boolean {
  return rowFilters.some((filter) => {
    if (filter.kind !== 'text') return false;
    const { condition } = filter;
    const isInfix = condition.kind === 'like' && condition.pattern.startsWith('%');
    if (!isInfix && condition.kind !== 'regexp') return false;
    if (filter.column.kind !== 'measure' || filter.functions !== undefined) return false;
    const { columnId: id, type } = filter.column;
    return textBytesOf(columnsIn(object, [{ id, type }])) > object.rows * LONG_TEXT_BYTES;
  });
}

/** Estimates the memory in which one thread of the engine reads these measures of an object. */
export function rowGroupBytes(object: TileObject, columns: CachedObject['columns']): number {
  const { rows, bytes } = object.base ?? object;
  const read = columnsIn(object, columns);
  const share = isDecodable(object, read) ? (1 + read.length) / (1 + object.columns.length) : 1;
  const groupBytes = bytes * Math.min(1, OBJECT_ROW_GROUP_ROWS / rows);
  return Math.min(groupBytes * share, SEAL_PIECE_BYTES) * PAGE_COPIES;
}

interface ReadingLimits {
  /** The budget of the object cache. */
  readonly bytesMax: number;
  readonly extractedRowsMax: number;
  /** The memory limit of the engine, which cannot spill the values of percentiles. */
  readonly engineBytesMax?: number | undefined;
}

export function readingOfObjects(
  kernel: ScanKernel,
  objects: readonly TileObject[],
  request: SnapshotRequest,
  { bytesMax, extractedRowsMax, engineBytesMax = Number.POSITIVE_INFINITY }: ReadingLimits,
): 'extracted' | 'decoded' | 'by-sql' {
  if (extractedRows(objects, request) <= extractedRowsMax) return 'extracted';
  // SQL can spill the digests of distinct strings.
  const keepsValues = kernel.aggregates.some(
    (each) =>
      each.kind === 'percentile' ||
      (each.kind === 'distinct' && each.column.kind === 'measure' && !countsTexts(each)),
  );
  if (!keepsValues) return 'by-sql';
  const rows = sumOf(objects, (object) => object.rows);
  const columns = kernel.aggregates.map((_, id) => ({ id, type: 'double' as const }));
  const valuesMax = Math.min(SQL_VALUES_MAX, engineBytesMax / SQL_VALUE_BYTES);
  if (cachedCells({ rows, columns }) <= valuesMax) return 'by-sql';
  return cachedBytes({ rows, columns }) <= bytesMax ? 'decoded' : 'extracted';
}

/** The sources of a scan that either a kernel or SQL can read. */
interface ComparedScan {
  /** The uncached objects whose rows the kernel needs. */
  readonly missing: readonly TileObject[];
  /** The objects that only SQL would read, because summaries or the tile index cover them. */
  readonly covered: readonly TileObject[];
  readonly rowsInMemory: number;
  readonly request: SnapshotRequest;
  readonly measures: CachedObject['columns'];
  readonly kernel: ScanKernel;
}

/**
 * Compares decoding the missing objects with leaving the whole scan to SQL. `isWorthCaching` means
 * that later statements will probably read them too.
 */
export function cheapestReading(
  { missing, covered, rowsInMemory, request, measures, kernel }: ComparedScan,
  isWorthCaching: boolean,
): 'extracted' | 'decoded' | 'by-sql' {
  const scanning = (objects: readonly TileObject[]): number =>
    sumOf(objects, (object) => sqlCells(object, request, measures.length));
  const parsing = sumOf(missing, (object) => parsingCellsSaved(object, request, kernel));
  const others = scanning(covered) + rowsInMemory * (1 + measures.length) + parsing;
  const bySql = scanning(missing) + others;
  const decoding = sumOf(missing, (object) => decodingCells(object, measures));
  if (isWorthCaching && decoding <= bySql * WAITING_FACTOR_MAX) return 'decoded';
  const extraction = sumOf(missing, (object) => extractionCells(object, request, measures));
  // At equal cost SQL is preferred, because it uses all CPUs for any number of objects.
  const isMinor = covered.length > 0 || extraction < others;
  return isMinor && extraction < bySql ? 'extracted' : 'by-sql';
}

/** Divides any number of objects among a bounded number of fragments. */
export function extractingShares(
  objects: readonly ObjectSource[],
): readonly (readonly ObjectSource[])[] {
  const count = Math.min(objects.length, EXTRACTING_PARTS_MAX);
  return Array.from({ length: count }, (_, part) =>
    objects.flatMap((object, at) =>
      Math.floor((at * count) / objects.length) === part ? { ...object, reading: 'brought' } : [],
    ),
  );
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
