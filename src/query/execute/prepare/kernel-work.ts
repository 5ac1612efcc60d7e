/**
 * Divides the sources of a kernel's scan by how they are read, and decides whether it can run.
 *
 *     answered by the tile index, series indexes or summaries ─┐
 *     rows in memory ──────────────────────────────────────────┼─► the statement's own fragment
 *     cached columns ─────────┬─► fragments, read first ───────┘
 *     uncached objects ───────┤
 *     objects with late rows ─┘
 *
 * If it has many distinct strings to group, count or join, the statement reads everything itself.
 */

import { sumOf } from '../../../base/arithmetic.ts';
import { assertDefined } from '../../../base/assert.ts';
import { KERNEL_TEXT_BYTES_MAX } from '../../../base/limits/query.ts';
import {
  balancedShares,
  blockBytesMax,
  cachedTexts,
  canRunWhole,
  columnRequest,
  exactKernel,
  extentsOf,
  type FragmentSource,
  fitsKernel,
  type GroupsFragment,
  hasShortSeries,
  isDecodable,
  isInMemory,
  knownGroups,
  type Lookups,
  type ObjectSource,
  readsBySeries,
  requestedRows,
  rowsOf,
  sampledTexts,
  sampledValues,
  seriesKeyValues,
  type TileSources,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { columnName } from '../../plan/api.ts';
import { dividedOverlap } from './divided-overlap.ts';
import {
  fileVerdict,
  type KernelScan,
  type ObjectFragments,
  objectFragments,
} from './object-fragments.ts';
import type { ColumnScan } from './scan-caches.ts';
import type { OpenScan } from './scan-sources.ts';
import {
  asFiles,
  hotOf,
  kindsOf,
  largeObjects,
  objectsOf,
  summable,
  without,
} from './scanned-table.ts';

interface StatementScan extends KernelScan {
  /** The groups that other members have sent for their hot rows. */
  readonly remoteGroups: readonly Uint8Array[];
  /** Whether the result may need only the newest or oldest bins. */
  readonly hasTopBins: boolean;
}

export interface KernelWork {
  readonly fragment: GroupsFragment;
  /** Fragments that any process may read, and those that this process reads. */
  readonly parts: readonly GroupsFragment[];
  readonly localParts: readonly GroupsFragment[];
  /** The objects whose files the statement needs, and those that fragments fetch themselves. */
  readonly pinned: readonly TileObject[];
  readonly held: readonly TileObject[];
  /** The objects whose rows need not be read. */
  readonly unread: ReadonlySet<TileObject>;
}

interface Answered {
  readonly objects: ReadonlySet<TileObject>;
  readonly summed: readonly TileObject[];
  readonly groups: readonly Uint8Array[];
}

const UNANSWERED: Answered = { objects: new Set(), summed: [], groups: [] };

/** The sources whose rows are read. */
interface Division {
  readonly rest: TileSources;
  readonly local: readonly FragmentSource[];
  /** All objects of `rest` that need no deduplication, with their cached columns. */
  readonly objects: readonly ObjectSource[];
  readonly uncached: readonly TileObject[];
  /** The fragments of the uncached ones, or undefined if SQL reads them faster. */
  readonly files: ObjectFragments | undefined;
  readonly late: ReturnType<typeof dividedOverlap>;
  readonly pinned: readonly TileObject[];
  /** The rows that SQL would read instead. */
  readonly rows: number;
}

/** Returns undefined if SQL should read the scan. */
export function kernelWork(open: OpenScan, scan: StatementScan): KernelWork | undefined {
  const { kernel, deps, thresholds, remoteGroups } = scan;
  const answered = answerFromMetadata(open, scan);
  const division = divide(open.sources, answered, scan);
  if (division?.files === undefined) return undefined;
  const { local, objects, files, rest } = division;
  const exact = answered === UNANSWERED ? exactWork(division, scan) : undefined;
  if (exact !== undefined) return exact;
  const texts = objects.length === 0 ? 'few' : cachedTexts(kernel, objects, thresholds);
  if (texts === 'unique' && remoteGroups.length === 0) return undefined;
  const isWhole = () => answered === UNANSWERED && isOfOneThread(division, scan);
  if (texts === 'many' && isWhole()) return workOfOneThread(division, scan);
  // Tentative fragments watch their own memory.
  if (!fitsMemory(files.isTentative ? local : [...local, ...files.shares.flat()], rest, scan)) {
    const hasMany = isWhole() && sampledTexts(kernel, local, deps.memory.slabs) === 'many';
    return hasMany ? workOfOneThread(division, scan) : undefined;
  }
  recordUse(open, { ...division, files }, answered, scan);
  const summed =
    answered === UNANSWERED ? [] : scan.described.summed(answered.summed, open.sources.hot);
  const own = fragmentOf([...local, ...summed], scan);
  const { parts, localParts } = partsOf(own, { ...division, files }, scan);
  const groups = [...remoteGroups, ...answered.groups];
  return {
    fragment: groups.length + parts.length + localParts.length > 0 ? { ...own, groups } : own,
    parts,
    localParts,
    pinned: division.pinned,
    held: division.uncached,
    unread: answered.objects,
  };
}

/** Like kernelWork(), for either side of a semi-join. */
export function joinWork(open: OpenScan, scan: StatementScan): KernelWork | undefined {
  const division = divide(open.sources, UNANSWERED, scan);
  if (division === undefined || !isOfOneThread(division, scan)) return undefined;
  const isSubquery = scan.scanned.plan.kernel?.isSubquery;
  return isSubquery || !hasUniqueTexts(division, scan)
    ? workOfOneThread(division, scan)
    : undefined;
}

/** Returns the work of one thread if it computes exact results faster than the kernel's sketches. */
function exactWork(division: Division, planned: StatementScan): KernelWork | undefined {
  const { local, objects, rest } = division;
  const { scanned, thresholds } = planned;
  if (division.rows < thresholds.fileRowsMin) return undefined;
  const stored = sumOf(rest.objects, (object) => requestedRows(object, scanned.request));
  const size = { rows: rowsOf(extentsOf(local)) + stored, bytesMax: bytesMaxOf(planned) };
  const kernel = exactKernel(planned.kernel, [...local, ...objects], size);
  const scan = kernel && { ...planned, kernel };
  if (!scan || !isOfOneThread(division, scan) || hasUniqueTexts(division, scan)) return undefined;
  return workOfOneThread(division, scan);
}

function hasUniqueTexts(
  { objects, local }: Division,
  { kernel, deps, thresholds }: KernelScan,
): boolean {
  const isMostlyCached = rowsOf(extentsOf(objects)) > rowsOf(extentsOf(local));
  const texts = isMostlyCached
    ? cachedTexts(kernel, objects, thresholds)
    : sampledTexts(kernel, local, deps.memory.slabs);
  return texts === 'unique';
}

function bytesMaxOf({ deps }: KernelScan): number {
  return Math.min(KERNEL_TEXT_BYTES_MAX, deps.engineBytesMax ?? Infinity);
}

/** Whether the statement's own thread can read all rows, and do so faster than SQL. */
function isOfOneThread(
  { local, objects, files, late, rest }: Division,
  { kernel, deps, remoteGroups }: StatementScan,
): boolean {
  if (deps.hasManyGroups || files === undefined || files.isShared) return false;
  if (late.length + remoteGroups.length > 0 || objects.length < rest.objects.length) return false;
  return local.every(isInMemory) && canRunWhole(kernel, objects);
}

/** Also tells the caches what the scan could have used. Returns undefined if only SQL can read it. */
function divide(
  sources: TileSources,
  answered: Answered,
  scan: StatementScan,
): Division | undefined {
  const { scanned, kernel, deps, described, caches } = scan;
  const rest = shortSeriesAsFiles(
    answered === UNANSWERED ? sources : without(sources, answered.objects),
    scan,
  );
  const pinned = [...answered.summed, ...rest.overlaps.flatMap(({ objects }) => objects)];
  if (!scan.fits(pinned)) return undefined;
  const divided = rest.overlaps.map((overlap) => dividedOverlap(overlap, scan));
  const whole = rest.overlaps.filter((_, at) => divided[at]!.length === 0);
  const textBytesMax = deps.objectCache?.textBytesMax;
  const isReadable = (object: TileObject) => isDecodable(object, scanned.measures, textBytesMax);
  if (!whole.every(({ objects }) => objects.every(isReadable))) return undefined;
  const local = [...described.tiles(rest.hot, kernel), ...described.overlaps(whole)];

  const columns = columnScanOf(objectsOf(rest), answered.summed, scan);
  const objects = columns ? caches.sources(rest.objects, columns) : [];
  const uncached = rest.objects.filter((_, at) => !objects[at]?.isCached);
  pinned.push(...rest.objects.filter((_, at) => objects[at]?.isCached));
  const rows =
    rowsOf(hotOf(sources).map(({ statistics }) => statistics)) + rowsOf(objectsOf(sources));
  const files = objectFragments(uncached, rows, scan);
  const readHere = files?.isShared ? { ...rest, objects: [] } : rest;
  if (objectsOf(readHere).length > 0) {
    if (columns) caches.request(columns, readHere);
    else caches.requestSeries(scanned, kindsOf(readHere).objects);
  }
  if (!(deps.readsFragments || local.every(isInMemory))) return undefined;
  return { rest, local, objects, uncached, files, late: divided.flat(), pinned, rows };
}

/** Returns undefined unless the kernel can read these objects from the column cache. */
function columnScanOf(
  objects: readonly TileObject[],
  pinned: readonly TileObject[],
  { scanned, kernel, deps, described, fits, hasTopBins }: StatementScan,
): ColumnScan | undefined {
  if (objects.length === 0 || deps.hasManyGroups || readsBySeries(kernel)) return undefined;
  if (!fits([...pinned, ...objects])) return undefined;
  const isByTime = hasTopBins || scanned.needsLastRowsOnly;
  return { scanned, described, columnsOf: columnRequest(kernel, scanned.request), isByTime };
}

function fragmentOf(
  sources: readonly FragmentSource[],
  { scanned, kernel }: KernelScan,
): GroupsFragment {
  const { scan: scanId, kernel: planned } = scanned.plan;
  const names = assertDefined(planned, 'a kernel').columns.map(({ id }) => columnName(id));
  return { kind: 'part', scanId, kernel, names, sources };
}

function workOfOneThread({ local, objects, rest }: Division, scan: KernelScan): KernelWork {
  scan.caches.recordUse(objects);
  if (rest.overlaps.length > 0) scan.fastPaths.recordUse('memory_deduplication');
  return {
    fragment: {
      ...fragmentOf([...local, ...objects], scan),
      hasManyTexts: true,
      blockBytesMax: bytesMaxOf(scan),
    },
    parts: [],
    localParts: [],
    pinned: rest.objects,
    held: [],
    unread: UNANSWERED.objects,
  };
}

type Divided = Division & { readonly files: ObjectFragments };

function partsOf(
  own: GroupsFragment,
  { objects, files, late, rows }: Divided,
  { deps }: KernelScan,
): Pick<KernelWork, 'parts' | 'localParts'> {
  const cached = balancedShares(
    objects.filter(({ isCached }) => isCached),
    deps.readers?.threads ?? 1,
  );
  const count = cached.length + files.shares.length + late.length;
  const partOf = (part: Partial<GroupsFragment>, mayGiveUp = true): GroupsFragment => ({
    ...own,
    ...part,
    ...(deps.sharing && { groupsBytesMax: deps.sharing.groupsBytesMax }),
    ...(mayGiveUp && { blockBytesMax: blockBytesMax(rows, count, deps.engineBytesMax) }),
  });
  const ofFiles = files.shares.map((sources) => partOf({ sources }, files.isTentative));
  const others = [...late, ...cached.map((sources) => ({ sources }))].map((part) => partOf(part));
  return files.isTentative && !files.isShared
    ? { parts: [], localParts: [...others, ...ofFiles] }
    : { parts: ofFiles, localParts: others };
}

function recordUse(
  { lookups }: OpenScan,
  { rest, objects, files, late }: Divided,
  answered: Answered,
  { fastPaths, remoteGroups }: StatementScan,
): void {
  if (answered.groups.length > 0)
    fastPaths.recordUse(lookups?.groups ? 'series_index' : 'tile_index');
  if (answered.summed.length > 0) fastPaths.recordUse('summaries');
  if (rest.overlaps.length > 0) fastPaths.recordUse('memory_deduplication');
  const scanned = [...objects, ...late.flatMap(({ sources }) => sources)];
  if (scanned.some((source) => source.kind === 'object' && source.isCached))
    fastPaths.recordUse('column_cache');
  if (late.length > 0 || files.shares[0]?.[0]?.reading === 'brought')
    fastPaths.recordUse('file_kernels');
  if (remoteGroups.length > 0 || files.isShared) fastPaths.recordUse('remote_aggregation');
}

/** Finds the objects whose aggregates the tile index, series indexes or summaries provide. */
function answerFromMetadata({ sources, lookups }: OpenScan, scan: StatementScan): Answered {
  const { scanned, kernel, deps, thresholds, fastPaths } = scan;
  const all = [...sources.objects, ...largeObjects(sources.hot, thresholds)];
  if (all.length === 0 && lookups?.groups === undefined) return UNANSWERED;
  const facts =
    groupsOfIndexes(lookups, sources, all) ??
    (fastPaths.allows('tile_index') ? knownGroups(kernel, all, scanned.request) : undefined);
  const found =
    deps.readsFragments && fastPaths.allows('summaries')
      ? summable(scanned, kernel, facts?.rest ?? all, thresholds)
      : [];
  // These files are pinned all at once, whereas fragments read their files in turn.
  const summed = scan.fits(found) ? found : [];
  const objects = new Set([...(facts?.objects ?? []), ...summed]);
  return objects.size === 0 ? UNANSWERED : { objects, summed, groups: facts ? [facts.groups] : [] };
}

/** A newer version of a row has the same series, so this also covers objects with late rows. */
function groupsOfIndexes(
  lookups: Lookups | undefined,
  sources: TileSources,
  candidates: readonly TileObject[],
): ReturnType<typeof knownGroups> {
  if (lookups?.groups === undefined) return undefined;
  const covered = new Set(lookups.groups.objects);
  const objects = kindsOf(sources).objects.filter((object) => covered.has(object));
  const rest = candidates.filter((object) => !covered.has(object));
  return { groups: lookups.groups.encoded, objects, rest };
}

/** Treats cached objects as uncached if visiting their series costs more than a scan. */
function shortSeriesAsFiles(sources: TileSources, scan: KernelScan): TileSources {
  const { kernel, thresholds, deps } = scan;
  const files = sources.hot
    .filter((source) => hasShortSeries(source, kernel, thresholds))
    .flatMap(({ object }) => (object && deps.magnetic.isAvailableLocally(object) ? object : []));
  const isScanned = files.length > 0 && fileVerdict(files, scan) === 'tentatively';
  return isScanned ? asFiles(sources, files) : sources;
}

/** Whether the states of the groups in the `read` part of the sources stay within their limit. */
function fitsMemory(
  read: readonly FragmentSource[],
  sources: TileSources,
  { kernel, deps }: KernelScan,
): boolean {
  const { slabs } = deps.memory;
  const values = sampledValues(kernel, read, slabs);
  const fits = (groups?: number) => fitsKernel(kernel, extentsOf(read), values, groups);
  return fits() || fits(seriesKeyValues(kernel, kindsOf(sources), slabs));
}
