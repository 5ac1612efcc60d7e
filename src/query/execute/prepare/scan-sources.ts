/**
 * Collects the *sources* of one scan from a snapshot: the rows in memory and the objects (Parquet
 * files) that may have rows that it needs. Where possible, an object is replaced with something
 * cheaper:
 *
 *     the object cache       its decoded columns, in memory
 *     the last-value cache   the newest row of each series, if the scan needs no others
 *     a lookup               the requested series, read through its index (scan-lookups.ts)
 *
 * The physical planner calls openScan(), through open-statement.ts, and decides how the sources are
 * read. threads/snapshot-lender.ts calls takeSources() for small queries.
 */

import type { GenerationId } from '../../../base/brand.ts';
import type { FastPath, FastPaths } from '../../../base/fast-paths.ts';
import type { MagneticStore } from '../../../magnetic/api.ts';
import type { MemoryStore } from '../../../memory/api.ts';
import { columnsIn } from '../../../operators/api.ts';
import type {
  LastValueCache,
  Lookups,
  ObjectCache,
  Overlaps,
  SeriesLookups,
  TableSnapshot,
} from '../../../scan/api.ts';
import type { TileIndex, TileObject } from '../../../tiles/api.ts';
import type { OpenScan, Resources } from '../../physical/choose/statistics.ts';
import { hotAndSealed, inMemoryOf } from '../../physical/rules/sources.ts';
import type { ScannedTable } from '../../physical/scanned-table.ts';
import type { KeySamples } from './key-samples.ts';

export interface ScanDeps extends Resources {
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  readonly objectCache?: ObjectCache;
  /** Without it, queries for the last row of each series read all objects. */
  readonly lastValueCache?: LastValueCache;
  /** Present if this process can read fragments, which sampling requires (key-samples.ts). */
  readonly keySamples?: KeySamples;
  /** Without it, no object is read through its series index. */
  readonly seriesLookups?: SeriesLookups;
  /**
   * Rules out duplicates between hot rows and objects. Without it, any sources whose time ranges
   * overlap are deduplicated.
   */
  readonly overlapFinder?: Pick<Overlaps, 'mayOverlap'>;
}

/** Removes the dependencies that only disabled fast paths use. */
export function withoutDisabled(deps: ScanDeps, fastPaths: FastPaths): ScanDeps {
  const { objectCache, lastValueCache, overlapFinder, seriesLookups, sharing, ...others } = deps;
  return {
    ...others,
    ...(!fastPaths.allows('parallel_scan') && { readers: undefined }),
    ...(objectCache && fastPaths.allows('object_cache') && { objectCache }),
    ...(lastValueCache && fastPaths.allows('last_value_cache') && { lastValueCache }),
    ...(overlapFinder && fastPaths.allows('overlap_check') && { overlapFinder }),
    ...(seriesLookups && fastPaths.allows('series_index') && { seriesLookups }),
    ...(sharing && fastPaths.allows('remote_aggregation') && { sharing }),
  };
}

/** What a scan reads of its table. */
interface RequestedScan extends Pick<ScannedTable, 'table' | 'request' | 'measures'> {
  readonly scanId: number;
  readonly seesUncommitted?: boolean;
  readonly needsLastRowsOnly: boolean;
  readonly lastRowsSuffice?: boolean;
  readonly lookedUp?: Lookups['rows'] | undefined;
}

/**
 * Returns the scan's sources, and for a scan of last rows what the last-value cache should load.
 * `recordUse` is called with each optimisation that is used.
 */
export function takeSources(
  scan: RequestedScan,
  deps: Pick<ScanDeps, 'magnetic' | 'objectCache' | 'lastValueCache' | 'overlapFinder'>,
  snapshot: TableSnapshot,
  recordUse: (path: FastPath) => void,
): Omit<OpenScan, 'scanned'> {
  const { objectCache, magnetic, overlapFinder } = deps;
  const { table, request, measures, lookedUp, lastRowsSuffice = scan.needsLastRowsOnly } = scan;
  const cachedObjectOf = (object: TileObject) =>
    objectCache?.find({ path: magnetic.path(object.key), columns: columnsIn(object, measures) });
  const mayOverlap =
    overlapFinder &&
    ((generation: GenerationId, object: TileObject) => {
      if (overlapFinder.mayOverlap(generation, object)) return true;
      recordUse('overlap_check');
      return false;
    });
  // The cache might return rows of an uncommitted statement, which the snapshot has to hide.
  const lastValueCache = snapshot.hidesSealedRows(scan) ? undefined : deps.lastValueCache;
  const lastRows = scan.needsLastRowsOnly
    ? { cached: lastValueCache?.find(snapshot.tiles, table.id, request, measures) }
    : undefined;
  const options = { cachedObjectOf, lookedUp, mayOverlap, lastRows, lastRowsSuffice };
  const sources = snapshot.sources(scan, options);
  if (inMemoryOf(sources).some(({ object }) => object)) recordUse('object_cache');
  if (lastRows === undefined) return { sources };
  recordUse('last_rows');
  if (lastRows.cached !== undefined) recordUse('last_value_cache');
  const { objects } = hotAndSealed(sources);
  const isReplaced = lastRows.cached?.covers;
  // The cache is of no use to a query about an earlier point in time.
  if (objects.length === 0 || snapshot.hasSealedRowsFrom(table.id, request.untilTime))
    return { sources, isReplaced };
  return {
    sources,
    isReplaced,
    wantedLastValues: lastValueCache && { table: table.id, objects, measures },
  };
}

/** Whether the last-value cache has all that the scan needs of objects. */
export function lastValuesCover(
  { needsLastRowsOnly, table, request, measures }: Omit<RequestedScan, 'scanId'>,
  tiles: TileIndex,
  { lastValueCache }: Pick<ScanDeps, 'lastValueCache'>,
  fastPaths?: FastPaths,
): boolean {
  const isAllowed =
    !fastPaths || (fastPaths.allows('last_rows') && fastPaths.allows('last_value_cache'));
  if (!isAllowed || !needsLastRowsOnly) return false;
  return lastValueCache?.find(tiles, table.id, request, measures)?.tiles !== undefined;
}

/**
 * Returns the sources of a scan, using the results of its index lookups if they are still valid.
 */
export function openScan(
  { scanned, lookups: found }: Pick<OpenScan, 'scanned' | 'lookups'>,
  deps: ScanDeps,
  snapshot: TableSnapshot,
  fastPaths: FastPaths,
): OpenScan {
  const { plan, table, request, measures, seesUncommitted } = scanned;
  const needsLastRowsOnly = fastPaths.allows('last_rows') && scanned.needsLastRowsOnly;
  const lastRowsSuffice = fastPaths.allows('last_rows') && scanned.lastRowsSuffice;
  // Some results of lookups are valid only if certain objects are still part of the table.
  const relied = found?.groups?.objects ?? found?.nearer;
  const lookups = relied === undefined || snapshot.hasAll(scanned, relied) ? found : undefined;
  const lookedUp = lookups?.rows;
  if (lookedUp?.size) fastPaths.recordUse('series_index');
  const read = { scanId: plan.scan, table, request, seesUncommitted };
  const scan = { ...read, measures, needsLastRowsOnly, lastRowsSuffice, lookedUp };
  const recordUse = (path: FastPath): void => fastPaths.recordUse(path);
  const { sources, isReplaced, wantedLastValues } = takeSources(scan, deps, snapshot, recordUse);
  return { scanned, sources, isReplaced, wantedLastValues, lookups };
}
