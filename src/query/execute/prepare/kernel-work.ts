/**
 * Divides the sources of a kernel's scan by how they are read, and decides whether it can run.
 *
 *     answered by the tile index, series indexes or summaries ─┐
 *     rows in memory ──────────────────────────────────────────┼─► the statement's own fragment
 *     uncached objects ───────┬─► fragments, read first ───────┘
 *     objects with late rows ─┘
 */
import { assertDefined } from '../../../base/assert.ts';
import {
  blockBytesMax,
  extentsOf,
  type FragmentSource,
  fitsKernel,
  fitsOrdinals,
  type GroupsFragment,
  hasShortSeries,
  isDecodable,
  isInMemory,
  isQuickerBySql,
  knownGroups,
  type Lookups,
  rowsOf,
  sampledValues,
  seriesKeyValues,
  type TileSources,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { columnName } from '../../plan/api.ts';
import { dividedOverlap } from './divided-overlap.ts';
import { fileVerdict, type KernelScan, objectFragments } from './object-fragments.ts';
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
  /** Whether the statement can pin these objects too. */
  readonly fits: (objects: readonly TileObject[]) => boolean;
  readonly requestCaching: (sources: TileSources) => void;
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

/** Returns undefined if SQL should read the scan. */
export function kernelWork(open: OpenScan, scan: StatementScan): KernelWork | undefined {
  const { sources, lookups } = open;
  const { scanned, kernel, deps, described, fastPaths, remoteGroups } = scan;
  const answered = answerFromMetadata(open, scan);
  const isAnswered = answered !== UNANSWERED;
  const rest = shortSeriesAsFiles(isAnswered ? without(sources, answered.objects) : sources, scan);
  const pinned = [...answered.summed, ...rest.overlaps.flatMap(({ objects }) => objects)];
  if (!scan.fits(pinned)) return undefined;
  if (!isAnswered && remoteGroups.length === 0 && prefersSql(rest, scan)) return undefined;

  const divided = rest.overlaps.map((overlap) => dividedOverlap(overlap, scan));
  const whole = rest.overlaps.filter((_, at) => divided[at]!.length === 0);
  const textBytesMax = deps.objectCache?.textBytesMax;
  const isReadable = (object: TileObject) => isDecodable(object, scanned.measures, textBytesMax);
  if (!whole.every(({ objects }) => objects.every(isReadable))) return undefined;
  const local = [...described.tiles(rest.hot, kernel), ...described.overlaps(whole)];
  const rows =
    rowsOf(hotOf(sources).map(({ statistics }) => statistics)) + rowsOf(objectsOf(sources));
  const before = objectFragments(rest.objects, rows, scan);
  scan.requestCaching(before?.isShared ? { ...rest, objects: [] } : rest);
  if (before === undefined || !(deps.readsFragments || local.every(isInMemory))) return undefined;
  const { shares, isShared, isTentative } = before;
  const late = divided.flat();
  // Tentative fragments watch their own memory.
  const isSmall = fitsMemory(isTentative ? local : [...local, ...shares.flat()], rest, scan);
  if (!isSmall) {
    const isAlone = shares.length + late.length + remoteGroups.length === 0;
    const memory = { slabs: deps.memory.slabs, bytesMax: deps.engineBytesMax };
    if (!(isAlone && fitsOrdinals(kernel, local, memory))) return undefined;
  }

  if (answered.groups.length > 0)
    fastPaths.recordUse(lookups?.groups ? 'series_index' : 'tile_index');
  if (answered.summed.length > 0) fastPaths.recordUse('summaries');
  if (rest.overlaps.length > 0) fastPaths.recordUse('memory_deduplication');
  if (late.length > 0 || shares[0]?.[0]?.reading === 'brought') fastPaths.recordUse('file_kernels');
  if (remoteGroups.length > 0 || isShared) fastPaths.recordUse('remote_aggregation');

  const { scan: scanId, kernel: planned } = scanned.plan;
  const names = assertDefined(planned, 'a kernel').columns.map(({ id }) => columnName(id));
  const summed = isAnswered ? described.summed(answered.summed, sources.hot) : [];
  const own: GroupsFragment = {
    kind: 'part',
    scanId,
    kernel,
    names,
    sources: [...local, ...summed],
    ...(!isSmall && { hasManyTexts: true }),
  };
  const count = shares.length + late.length;
  const partOf = (part: Partial<GroupsFragment>, mayGiveUp: boolean): GroupsFragment => ({
    ...own,
    ...part,
    ...(deps.sharing && { groupsBytesMax: deps.sharing.groupsBytesMax }),
    ...(mayGiveUp && { blockBytesMax: blockBytesMax(rows, count, deps.engineBytesMax) }),
  });
  const ofObjects = shares.map((share) => partOf({ sources: share }, isTentative));
  const staysHere = isTentative && !isShared;
  const groups = [...remoteGroups, ...answered.groups];
  return {
    fragment: groups.length + count > 0 ? { ...own, groups } : own,
    parts: staysHere ? [] : ofObjects,
    localParts: [...late.map((part) => partOf(part, true)), ...(staysHere ? ofObjects : [])],
    pinned,
    held: rest.objects,
    unread: answered.objects,
  };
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

/** Whether SQL should read the files of cached objects instead of running the kernel. */
function prefersSql({ hot, overlaps }: TileSources, { kernel, deps }: KernelScan): boolean {
  if (overlaps.length > 0 || !isQuickerBySql(kernel, hot)) return false;
  return hot.every(({ object }) => !object || deps.magnetic.isAvailableLocally(object));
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
