/**
 * Chooses how the rows of objects are read, based on measured costs. SQL reads a cached object:
 *
 *     most rows of a large object are requested ───────► from its file, on all of DuckDB's threads
 *     fewer ───────────────────────────────────────────► from memory, skipping the other rows
 *
 * A kernel gets the rows of uncached objects as follows:
 *
 *     very many series or distinct strings ────────────► read by SQL, never cached
 *     few rows are requested ──────────────────────────► extracted (decode-object.ts)
 *     SQL would have to keep too many values ─┬ fits ──► decoded into the object cache
 *                                             └ else ──► extracted, object by object
 *     otherwise ───────────────────────────────────────► read by SQL, cached in the background
 *
 * In a cluster, the objects of a scan can be distributed over several processes:
 *
 *     objects ──► each to its preferred process, by key ──► fragments of about 8 million cells
 *
 * An object always goes to the same process while that process is up (rendezvous hashing). Caches
 * therefore stay warm, and few objects move when a process joins or leaves. Pure.
 */

import { larger, smaller, sumOf } from '../base/arithmetic.ts';
import { hash32 } from '../base/hash.ts';
import { SQL_VALUES_MAX } from '../base/limits/query.ts';
import { SEAL_PIECE_BYTES } from '../base/limits/write.ts';
import { OBJECT_ROW_GROUP_ROWS } from '../magnetic/api.ts';
import type { SnapshotRequest } from '../memory/api.ts';
import { SERIES_KEYS, type TileObject } from '../tiles/api.ts';
import type { Fragment, ObjectSource } from './fragment/fragment.ts';
import type { ScanFilters } from './kernel/rows/row-selection.ts';
import type { ScanKernel } from './kernel/scan-kernel.ts';
import { cachedBytes, cachedCells, type DecodableObject } from './object-cache/cached-object.ts';
import type { ObjectCache } from './object-cache/object-cache.ts';
import type { SizeThresholds } from './size-thresholds.ts';

/**
 * Reading this fraction of an object's rows from memory takes as long as reading its whole file.
 */
const FILE_SHARE_MIN = 0.5;
/** The memory that SQL needs for each value that it keeps, including growth and merging. */
const SQL_VALUE_BYTES = 32;
/** DuckDB holds a page compressed and uncompressed, and its strings in a dictionary or a vector. */
const PAGE_COPIES = 4;
/** Each fragment queues for a worker like a statement, and that queue is bounded. */
const EXTRACTING_PARTS_MAX = 16;
/**
 * Assumed fraction of the series that match one value of a dimension whose values are not listed.
 */
const VALUE_SHARE = 1 / 16;

/**
 * Whether SQL reads a cached object faster from its file. Passing a row from memory costs up to
 * twice as much as decoding it, but rows of other series are skipped. Conditions on measures are
 * evaluated just as quickly in the file.
 */
export function isQuickerAsFile(
  object: TileObject,
  { dimensions, measureNames, ...request }: SnapshotRequest,
  filters: ScanFilters | undefined,
  { fileRowsMin }: SizeThresholds,
): boolean {
  const isFiltered = (filters?.seriesFilters.length ?? 0) + (dimensions?.size ?? 0) > 0;
  if (isFiltered || measureNames !== undefined || object.rows < fileRowsMin) return false;
  return requestedRows(object, request) >= object.rows * FILE_SHARE_MIN;
}

/** Whether these measure columns of an object may be decoded. If not, only SQL reads them. */
export function isDecodable(
  { largeColumns }: Pick<TileObject, 'largeColumns'>,
  columns: readonly { readonly id: number }[],
): boolean {
  if (largeColumns === undefined) return true;
  return (
    !largeColumns.includes(SERIES_KEYS) && !columns.some(({ id }) => largeColumns.includes(id))
  );
}

/** Estimates the memory in which one thread of the engine reads these measures of an object. */
export function rowGroupBytes(
  object: TileObject,
  columns: readonly { readonly id: number }[],
): number {
  const { rows, bytes } = object.base ?? object;
  const read = columns.filter(({ id }) => object.columns.includes(id));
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
  const requested = sumOf(objects, (object) => requestedRows(object, request));
  if (requested <= extractedRowsMax) return 'extracted';
  const keepsValues = kernel.aggregates.some(
    ({ kind, ...aggregate }) =>
      kind === 'percentile' ||
      (kind === 'distinct' && 'column' in aggregate && aggregate.column.kind === 'measure'),
  );
  if (!keepsValues) return 'by-sql';
  const rows = sumOf(objects, (object) => object.rows);
  const columns = kernel.aggregates.map((_, id) => ({ id, type: 'double' as const }));
  const valuesMax = Math.min(SQL_VALUES_MAX, engineBytesMax / SQL_VALUE_BYTES);
  if (cachedCells({ rows, columns }) <= valuesMax) return 'by-sql';
  return cachedBytes({ rows, columns }) <= bytesMax ? 'decoded' : 'extracted';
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

/** Estimates how many rows of the object are requested. */
export function requestedRows(object: TileObject, request: SnapshotRequest): number {
  const { minTime, maxTime, rows, dimensionValues } = object;
  const from = larger(minTime, request.fromTime);
  const until = smaller(maxTime + 1n, request.untilTime);
  let share = Number(until - from) / Number(maxTime - minTime + 1n);
  for (const [id, values] of request.dimensions ?? []) {
    const all = dimensionValues.get(id);
    share *= Math.min(1, all ? values.length / all.length : values.length * VALUE_SHARE);
  }
  return rows * share;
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
