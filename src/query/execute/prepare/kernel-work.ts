/**
 * Decides whether a kernel can run, and assigns its sources to fragments.
 *
 *     answered by the tile index, series indexes or summaries ─┐
 *     rows in memory ──────────────────────────────────────────┼─► the statement's own fragment
 *     cached columns ─────────┬─► fragments, read first ───────┘
 *     uncached objects ───────┤
 *     objects with late rows ─┘
 *
 * Some statements read everything themselves instead (one-thread-work.ts).
 */

import {
  balancedShares,
  blockBytesMax,
  cachedTexts,
  extentsOf,
  type FragmentSource,
  fitsKernel,
  type GroupsFragment,
  knownGroups,
  type Lookups,
  sampledTexts,
  sampledValues,
  seriesKeyValues,
  type TileSources,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { kindsOf, largeObjects, summable } from '../../physical/scanned-table.ts';
import {
  type Answered,
  type Division,
  divide,
  fragmentOf,
  type KernelWork,
  type StatementScan,
  UNANSWERED,
} from './kernel-sources.ts';
import type { KernelScan, ObjectFragments } from './object-fragments.ts';
import { exactWork, isOfOneThread, workOfOneThread } from './one-thread-work.ts';
import type { OpenScan } from './scan-sources.ts';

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
