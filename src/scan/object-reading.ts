/**
 * Decides who reads the rows of objects, by measured costs. SQL reads decoded ones as well:
 *
 *     most rows of a large object are wanted ──────────► from its file, by all of DuckDB's threads
 *     fewer ───────────────────────────────────────────► from memory, without the others
 *
 * A kernel gets the rows of objects that are not decoded like this:
 *
 *     few rows are wanted ─────────────────────────────► extracted (decode-object.ts)
 *     SQL would have to keep too many values ─┬ room ──► decoded, and kept for later statements
 *                                             └ none ──► extracted, object by object
 *     otherwise ───────────────────────────────────────► SQL reads them, decoded meanwhile
 *
 * In a cluster, several processes may share the objects of a scan:
 *
 *     objects ──► each to the process that its key prefers ──► parts of some 8 million cells
 *
 * An object goes to the same process each time, as long as that one is there (rendezvous hashing).
 * So caches stay warm, and few objects move when a process comes or goes. Pure.
 */

import { larger, smaller, sumOf } from '../base/arithmetic.ts';
import { hash32 } from '../base/hash.ts';
import { SQL_VALUES_MAX } from '../base/limits/query.ts';
import type { SnapshotRequest } from '../memory/api.ts';
import type { TileObject } from '../tiles/api.ts';
import type { Fragment, ObjectSource } from './fragment/fragment.ts';
import type { ScanFilters } from './kernel/rows/row-selection.ts';
import type { ScanKernel } from './kernel/scan-kernel.ts';
import { cachedBytes, cachedCells, type DecodableObject } from './object-cache/cached-object.ts';
import type { ObjectCache } from './object-cache/object-cache.ts';
import type { SizeThresholds } from './size-thresholds.ts';

/** The share of an object's rows that take as long from memory as all of them from its file. */
const FILE_SHARE_MIN = 0.5;
/** Each part waits for a worker like a statement, and the line of these is limited. */
const EXTRACTING_PARTS_MAX = 16;
/** The share of the series that have one value of a dimension with more values than are listed. */
const VALUE_SHARE = 1 / 16;

/**
 * Whether SQL takes less time to read a decoded object from its file. To hand over a row of memory
 * costs up to twice as much as to decode it, but rows of other series are not handed over. Those
 * that fail a condition on measures are found as quickly in the file.
 */
export function isQuickerAsFile(
  object: TileObject,
  { dimensions, measureNames, ...request }: SnapshotRequest,
  filters: ScanFilters | undefined,
  { fileRowsMin }: SizeThresholds,
): boolean {
  const isFiltered = (filters?.seriesFilters.length ?? 0) + (dimensions?.size ?? 0) > 0;
  if (isFiltered || measureNames !== undefined || object.rows < fileRowsMin) return false;
  return wantedRows(object, request) >= object.rows * FILE_SHARE_MIN;
}

/** `bytesMax` is the memory for decoded objects. */
export function readingOfObjects(
  kernel: ScanKernel,
  objects: readonly TileObject[],
  request: SnapshotRequest,
  { bytesMax, extractedRowsMax }: { readonly bytesMax: number; readonly extractedRowsMax: number },
): 'extracted' | 'decoded' | 'by-sql' {
  const wanted = sumOf(objects, (object) => wantedRows(object, request));
  if (wanted <= extractedRowsMax) return 'extracted';
  const keepsValues = kernel.aggregates.some(
    ({ kind, ...aggregate }) =>
      kind === 'percentile' ||
      (kind === 'distinct' && 'column' in aggregate && aggregate.column.kind === 'measure'),
  );
  if (!keepsValues) return 'by-sql';
  const rows = sumOf(objects, (object) => object.rows);
  const columns = kernel.aggregates.map((_, id) => ({ id, type: 'double' as const }));
  if (cachedCells({ rows, columns }) <= SQL_VALUES_MAX) return 'by-sql';
  return cachedBytes({ rows, columns }) <= bytesMax ? 'decoded' : 'extracted';
}

/** Divides the objects among a limited number of parts, however many there are. */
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

/** Estimates how many rows of the object are wanted. */
function wantedRows(object: TileObject, request: SnapshotRequest): number {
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
  /** Objects with no more cells than this are not shared out. Each part has about as many. */
  readonly cellsMax: number;
  /**
   * The most bytes of encoded groups that are sent for one statement. Merging them takes as much
   * memory again. A statement with more groups runs in one process, where SQL can spill to disk.
   */
  readonly groupsBytesMax: number;
}

export function isWorthSharing(
  objects: readonly DecodableObject[],
  deps: {
    readonly sharing: Sharing;
    /** Whether only few rows of each object are wanted. */
    readonly isSelective: boolean;
    /** The decoded objects of this process. Other processes probably have the same budget. */
    readonly objectCache: ObjectCache;
  },
): boolean {
  const { sharing, isSelective, objectCache } = deps;
  const cells = sumOf(objects, ({ resident }) => cachedCells(resident));
  if (cells <= sharing.cellsMax || sharing.readers().length === 0) return false;
  if (objects.some(({ resident }) => cachedBytes(resident) > objectCache.bytesMax)) return false;
  // SQL reads only the few rows that are wanted. Other processes would decode whole objects.
  return !isSelective || objectCache.areWantedOften(objects);
}

/**
 * Returns the objects of each part: those that prefer one process, with at most `cellsMax` cells if
 * there are several. Returns an empty list if no process can read objects.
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

/** Returns the processes that parts with objects prefer. */
export function readersOf(
  parts: readonly Fragment[],
  names: readonly string[],
): ReadonlySet<string | undefined> {
  const firsts = parts.map(({ sources: [first] }) =>
    first?.kind === 'object' ? first : undefined,
  );
  return new Set(firsts.map((first) => first && byPreference(first.file.key, names)[0]));
}

/** Returns the processes in the order in which the object prefers them. */
export function byPreference(key: string, names: readonly string[]): readonly string[] {
  const weights = new Map(names.map((name) => [name, hash32(`${name} ${key}`)]));
  const weightOf = (name: string): number => weights.get(name) ?? 0;
  return names.toSorted((a, b) => weightOf(b) - weightOf(a) || (a < b ? -1 : 1));
}
