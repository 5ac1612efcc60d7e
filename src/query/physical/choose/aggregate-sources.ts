/**
 * Classifies the sources of an aggregate's scan by how they will be read. choose-aggregate.ts calls
 * sortSources(), and then builds the operators for each class.
 *
 *     rows in memory                         the aggregate reads them itself
 *     objects in the column cache            local threads scan the cached columns
 *     objects that are not cached            threads or other processes scan their files
 *     objects that a few late rows overlap   only the series of these rows are deduplicated
 *
 * An *object* is a Parquet file of sealed rows. A *late row* was written after an object with its
 * time had been sealed, so it may be a newer version of one of that object's rows. Sources that may
 * hold versions of the same row form an *overlap*, which has to be deduplicated. The *kernel* is
 * the aggregate's filter and GROUP BY, and a *fragment* runs it on some of the sources in another
 * thread or process.
 */

import { ALL_TIMES } from '../../../base/types.ts';
import type { Slabs } from '../../../memory/api.ts';
import {
  type Aggregate,
  columnRequest,
  isDecodable,
  isInMemory,
  listedBy,
  type ObjectSplit,
  type PartialMode,
  readsBySeries,
  requestedSeriesFilters,
  rowsOf,
  type SeriesFilter,
  type Split,
} from '../../../operators/api.ts';
import {
  type MemorySource,
  type Overlap,
  seriesBoundsIn,
  type TileSources,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { listsDimensions } from '../../plan/api.ts';
import { hasShortSeries, scansFiles } from '../rules/object-reading.ts';
import { balancedShares, scannedShares } from '../rules/shares.ts';
import { asFiles, hotAndSealed, inMemoryOf, uncachedOf, without } from '../rules/sources.ts';
import { summable } from '../rules/summaries.ts';
import { separateLateObjects } from './late-objects.ts';
import type { ColumnScan } from './scan-caches.ts';
import {
  cacheableSplits,
  cellsOf,
  isSelective,
  type ObjectShare,
  shareObjects,
} from './shared-objects.ts';
import { aggregateOver, type KernelScan } from './table-scan.ts';

/** A scan with a kernel, and what the rest of its statement says about it. */
export interface StatementScan extends KernelScan {
  /** The groups that other members have sent instead of their hot rows. */
  readonly remoteGroups: readonly Uint8Array[];
  /** Whether the statement may need only the newest or the oldest bins. */
  readonly hasTopBins: boolean;
}

/** The sources whose rows an aggregate has to read. */
export interface SortedSources {
  /** All of them, in the form in which the scan has found them. */
  readonly all: TileSources;
  /** The rows in memory, and the overlaps that are deduplicated as a whole. */
  readonly local: readonly Split[];
  /**
   * One split for each of `all.objects`, which need no deduplication, with its cached columns. It
   * is empty if the kernel cannot use the column cache.
   */
  readonly objects: readonly ObjectSplit[];
  /** The fragments that scan the objects which are not cached; undefined if SQL is faster. */
  readonly files: FileFragments | undefined;
  /** The fragments that read the objects which late rows overlap. */
  readonly late: readonly Aggregate<PartialMode>[];
  /** The number of rows that SQL would have to read instead. */
  readonly rows: number;
}

export interface FileFragments {
  /** The objects of each fragment. */
  readonly shares: readonly ObjectShare[];
  /** Whether the processes of a cluster divide the objects among themselves. */
  readonly isShared: boolean;
  /** Whether the fragments give up if they find too many groups. SQL then takes over. */
  readonly mayGiveUp: boolean;
}

/**
 * `skipped` are the objects whose rows need not be read. As a side effect, it records which objects
 * the caches should load for later statements. Returns undefined if only SQL can read some of the
 * sources.
 */
export function sortSources(
  sources: TileSources,
  skipped: ReadonlySet<TileObject>,
  scan: StatementScan,
): SortedSources | undefined {
  const { scanned, kernel, resources, splitter, caches, textBytesMax } = scan;
  const read = shortSeriesAsFiles(skipped.size === 0 ? sources : without(sources, skipped), scan);
  const columns = columnScanOf(uncachedOf(read), scan);
  const {
    sources: all,
    objects,
    suitable,
  } = columns
    ? separateLateObjects(read, columns, scan)
    : { sources: read, objects: [], suitable: [] };
  const late = all.overlaps.map((overlap) => fragmentsOfOverlap(overlap, scan));
  const undivided = all.overlaps.filter((_, at) => late[at]!.length === 0);
  const isReadable = (object: TileObject) => isDecodable(object, scanned.measures, textBytesMax);
  const local = [...splitter.tiles(all.inMemory, kernel), ...splitter.overlaps(undivided)];

  const uncached = all.objects.filter((_, at) => !objects[at]?.isCached);
  const rows =
    rowsOf(inMemoryOf(sources).map(({ statistics }) => statistics)) + rowsOf(uncachedOf(sources));
  const files = fragmentsOfFiles(uncached, rows, scan);
  const readHere = files?.isShared ? { ...all, objects: [] } : all;
  if (uncachedOf(readHere).length > 0) {
    if (columns) caches.request(columns, readHere, suitable);
    else caches.requestSeries(scanned, hotAndSealed(readHere).objects);
  }
  if (!undivided.every(({ objects }) => objects.every(isReadable))) return undefined;
  if (!(resources.readsFragments || local.every(isInMemory))) return undefined;
  return { all, local, objects, files, late: late.flat(), rows };
}

/** Returns undefined unless the kernel can read these objects from the column cache. */
function columnScanOf(
  objects: readonly TileObject[],
  { scanned, kernel, resources, splitter, hasTopBins }: StatementScan,
): ColumnScan | undefined {
  if (objects.length === 0 || resources.hasGivenUp || readsBySeries(kernel)) return undefined;
  const isByTime = hasTopBins || scanned.needsLastRowsOnly;
  return { scanned, splitter, columnsOf: columnRequest(kernel, scanned.request), isByTime };
}

/** Treats cached objects as uncached if visiting their many series costs more than a file scan. */
function shortSeriesAsFiles(sources: TileSources, scan: KernelScan): TileSources {
  const { kernel, thresholds, resources } = scan;
  const files = sources.inMemory
    .filter((source) => hasShortSeries(source, kernel, thresholds))
    .flatMap(({ object }) => (object && resources.magnetic.hasBeenRead(object) ? object : []));
  const isScanned = files.length > 0 && fileVerdict(files, scan) === 'tentatively';
  return isScanned ? asFiles(sources, files) : sources;
}

/**
 * Returns whether the kernel should scan the files of these objects; scansFiles() explains the
 * answers. After an earlier plan has given up, only scans that cannot give up are allowed.
 */
function fileVerdict(
  objects: readonly TileObject[],
  scan: KernelScan,
): ReturnType<typeof scansFiles> {
  const { scanned, kernel, resources, fastPaths } = scan;
  if (!(resources.readsFragments && fastPaths.allows('file_kernels'))) return 'never';
  const verdict = scansFiles(kernel, objects, scanned, scan);
  return resources.hasGivenUp && verdict !== 'always' ? 'never' : verdict;
}

/**
 * Distributes uncached objects over fragments. Returns undefined if SQL should read them, and with
 * them all `rows` of the scan.
 */
function fragmentsOfFiles(
  objects: readonly TileObject[],
  rows: number,
  scan: KernelScan,
): FileFragments | undefined {
  if (objects.length === 0) return { shares: [], isShared: false, mayGiveUp: false };
  const { scanned, resources, thresholds, textBytesMax } = scan;
  const isBySeries = readsBySeries(scan.kernel);
  const sources = cacheableSplits(objects, scan, isBySeries ? 'series' : 'either');
  const { objectCache, sharing } = resources;
  const isShared =
    sharing !== undefined &&
    objectCache !== undefined &&
    cellsOf(objects, scanned) > sharing.cellsMax &&
    sharing.readers().length > 0 &&
    // For a few series, other processes are faster only once they have cached the objects.
    (!isSelective(objects, scan) || objectCache.areRequestedOften(sources));
  if (isShared && objects.every((object) => isDecodable(object, scanned.measures, textBytesMax)))
    return { shares: shareObjects(sources, sharing), isShared, mayGiveUp: false };
  const verdict = fileVerdict(objects, scan);
  const isMinor = rowsOf(objects) <= rows * thresholds.fileShareMax;
  if (verdict === 'never' || (verdict === 'if-minor' && !isMinor)) return undefined;
  const mayGiveUp = verdict !== 'always';
  if (isShared) return { shares: shareObjects(sources, sharing), isShared, mayGiveUp };
  const threads = resources.readers?.threads ?? 1;
  // `cache` is an instruction to other processes, and these objects are read by this one.
  const own = sources.map(({ cache: _, ...split }) => split);
  // With fewer objects than threads, several threads divide the row groups of one object.
  const isCut = own.length < threads && !listsDimensions(scanned.plan) && !isBySeries;
  const shares = isCut ? balancedShares(own, threads, thresholds) : scannedShares(own, thresholds);
  return { shares: shares.map((splits) => ({ splits })), isShared, mayGiveUp };
}

/**
 * Divides the work on objects that a few late rows overlap. One late row can overlap many objects
 * in time, but it can replace a row of only one series. So one fragment deduplicates the series of
 * the late rows, and the others read all other series as if nothing were late.
 *
 * Returns no fragments if it is better to deduplicate the whole overlap.
 */
function fragmentsOfOverlap(overlap: Overlap, scan: KernelScan): readonly Aggregate<PartialMode>[] {
  const { objects, inMemory } = overlap;
  const { scanned, kernel, resources, thresholds, splitter, fastPaths } = scan;
  if (objects.length === 0) return [];
  const verdict = fileVerdict(objects, scan);
  if (verdict === 'always' || verdict === 'never') return [];
  const lateRows = inMemory.filter(({ object }) => !object);
  const series = filtersOfLateSeries(lateRows, resources.memory.slabs);
  if (series === undefined) return [];
  const late = { ...kernel, seriesFilters: [...kernel.seriesFilters, ...series.late] };
  const others = { ...kernel, seriesFilters: [...kernel.seriesFilters, series.others] };
  const summed = fastPaths.allows('summaries')
    ? summable(scanned, others, objects, thresholds)
    : [];
  const sources = [
    ...splitter.summed(summed, []),
    ...scan.caches.sources(
      objects.filter((object) => !summed.includes(object)),
      { ...scan, columnsOf: columnRequest(others, scanned.request), isByTime: false },
    ),
    ...splitter.tiles(inMemory.filter(({ object }) => object)),
  ];
  const mode = { kind: 'partial' } as const;
  return [
    aggregateOver(splitter.overlaps([overlap]), { ...scan, kernel: late }, mode),
    ...scannedShares(sources, thresholds).map((own) =>
      aggregateOver(own, { ...scan, kernel: others }, mode),
    ),
  ];
}

/** Further dimensions rarely narrow the series, and each is one more column to read. */
const LATE_DIMENSIONS_MAX = 4;

/**
 * Returns two filters, of which every series passes exactly one. All series of the late rows pass
 * `late`, and so do other combinations of their values. Returns undefined if they are too many.
 */
function filtersOfLateSeries(
  tiles: readonly MemorySource[],
  slabs: Slabs,
): { readonly late: readonly SeriesFilter[]; readonly others: SeriesFilter } | undefined {
  const bounds = seriesBoundsIn(tiles, slabs);
  if (bounds === undefined) return undefined;
  const dimensions = [...bounds.dimensions]
    .sort(([, a], [, b]) => b.length - a.length)
    .slice(0, LATE_DIMENSIONS_MAX);
  const late = requestedSeriesFilters({ ...ALL_TIMES, ...bounds, dimensions: new Map(dimensions) });
  // NOT (x IN …) is NULL for a series without the dimension, so such series need their own test.
  const operands = late.flatMap((operand): SeriesFilter[] => [
    { kind: 'not', operand },
    { kind: 'is-null', column: listedBy(operand)!.column },
  ]);
  return { late, others: { kind: 'or', operands } };
}
