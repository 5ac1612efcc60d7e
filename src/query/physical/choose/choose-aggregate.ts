/**
 * Decides whether an aggregate replaces SQL, and which of its inputs reads each source.
 *
 *     answered by the tile index or by series indexes ─► blocks
 *     rows in memory, and summaries ───────────────────► its scan
 *     many summaries, in a cluster ────────────────────► an exchange to processes
 *     cached columns, objects with late rows ──────────► an exchange to threads
 *     uncached objects ────────────────────────────────► an exchange to threads or processes
 *
 * Some aggregates read everything themselves instead (one-thread.ts).
 */

import { sumOf } from '../../../base/numbers/arithmetic.ts';
import {
  type Aggregate,
  alwaysFits,
  type Exchange,
  extentsOf,
  fitsKernel,
  type Gathered,
  type Split,
  type Subtree,
  withExchange,
} from '../../../operators/api.ts';
import {
  type Lookups,
  SAMPLED_ROWS_MIN,
  sampledValues,
  type TileSources,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { knownGroups } from '../rules/known-groups.ts';
import { cachedTexts, sampledTexts } from '../rules/many-texts.ts';
import { blockBytesMax } from '../rules/object-reading.ts';
import { seriesKeyValues } from '../rules/series-key-values.ts';
import { balancedShares } from '../rules/shares.ts';
import { kindsOf } from '../rules/sources.ts';
import { largeObjects, summable } from '../rules/summaries.ts';
import {
  type AggregateChoice,
  type Answered,
  type Division,
  divide,
  type StatementScan,
  UNANSWERED,
} from './divide-sources.ts';
import type { ObjectFragments } from './object-fragments.ts';
import { exactAggregate, isOfOneThread, wholeAggregate } from './one-thread.ts';
import { shareObjects, sharingOf } from './shared-objects.ts';
import type { OpenScan } from './statistics.ts';
import { aggregateOver, type KernelScan } from './table-scan.ts';

/** Returns undefined if SQL should read the scan. */
export function chooseAggregate(open: OpenScan, scan: StatementScan): AggregateChoice | undefined {
  const { kernel, deps, thresholds, remoteGroups } = scan;
  const small = smallAggregate(open, scan);
  if (small !== undefined) return small;
  const answered = answerFromMetadata(open, scan);
  const division = divide(open.sources, answered, scan);
  if (division?.files === undefined) return undefined;
  const { local, objects, files, rest } = division;
  const exact = answered === UNANSWERED ? exactAggregate(division, scan) : undefined;
  if (exact !== undefined) return exact;
  const texts = objects.length === 0 ? 'few' : cachedTexts(kernel, objects, thresholds);
  if (texts === 'unique' && remoteGroups.length === 0) return undefined;
  const isWhole = () => answered === UNANSWERED && isOfOneThread(division, scan);
  if (texts === 'many' && isWhole()) return wholeAggregate(division, scan);
  // Tentative fragments watch their own memory.
  const certain = files.isTentative ? [] : files.shares.flatMap(({ splits }) => splits);
  if (!fitsMemory([...local, ...certain], rest, scan)) {
    const hasMany =
      isWhole() && sampledTexts(kernel, local, { slabs: deps.memory.slabs, thresholds }) === 'many';
    return hasMany ? wholeAggregate(division, scan) : undefined;
  }
  recordUse(open, { ...division, files }, answered, scan);
  const sent = summaryFragments(answered, scan);
  const isSummedHere = answered !== UNANSWERED && sent.length === 0;
  const summed = isSummedHere ? scan.described.summed(answered.summed, open.sources.hot) : [];
  const own = aggregateOver([...local, ...summed], scan);
  const gathered = gatheredOf({ ...division, files }, answered, scan);
  return {
    operator: withExchange(gathered.length > 0 ? { ...own, gathered } : own, 'processes', sent),
    unread: answered.objects,
  };
}

/** Returns a fragment for each process, or none if this one should read the summaries. */
function summaryFragments({ summed }: Answered, scan: StatementScan): readonly Subtree[] {
  const { scanned, deps, thresholds, described, fastPaths } = scan;
  const sharing = sharingOf(summed, scanned, deps, thresholds.summedFragmentsMin);
  if (sharing === undefined) return [];
  fastPaths.recordUse('remote_aggregation');
  const { groupsBytesMax, readers } = sharing;
  const cellsMax = sharing.cellsMax * thresholds.summedFragmentsMin;
  return shareObjects(described.summed(summed, []), { readers, cellsMax }, Infinity).map(
    ({ splits, reader }) => ({ ...aggregateOver(splits, scan), groupsBytesMax, reader }),
  );
}

/** Most statements read so few rows in memory that nothing else has to be considered. */
function smallAggregate(
  { sources: { hot, objects, overlaps }, lookups }: OpenScan,
  scan: StatementScan,
): AggregateChoice | undefined {
  const { kernel, thresholds, remoteGroups, described } = scan;
  if (objects.length + overlaps.length + remoteGroups.length > 0 || lookups) return undefined;
  const rows = sumOf(hot, ({ object, statistics }) => (object ?? statistics).rows);
  const { summaryRowsMin, fileRowsMin } = thresholds;
  if (rows >= Math.min(summaryRowsMin, fileRowsMin, SAMPLED_ROWS_MIN)) return undefined;
  if (!alwaysFits(kernel, rows, thresholds)) return undefined;
  const operator = aggregateOver(described.tiles(hot, kernel), scan);
  return { operator, unread: UNANSWERED.objects };
}

type Divided = Division & { readonly files: ObjectFragments };

function gatheredOf(
  { objects, files, late, rows }: Divided,
  { known }: Answered,
  scan: StatementScan,
): readonly Gathered[] {
  const { deps, thresholds, remoteGroups: blocks } = scan;
  const gathered: Gathered[] = [];
  if (blocks.length > 0) gathered.push({ kind: 'blocks', origin: 'other members', blocks });
  if (known !== undefined) gathered.push(known);
  if (objects.length + files.shares.length + late.length === 0) return gathered;
  const inCache = objects.filter(({ isCached }) => isCached);
  const cached = balancedShares(inCache, deps.readers?.threads ?? 1, thresholds);
  const count = cached.length + files.shares.length + late.length;
  const limited = (fragment: Aggregate, mayGiveUp = true): Aggregate => ({
    ...fragment,
    ...(deps.sharing && { groupsBytesMax: deps.sharing.groupsBytesMax }),
    ...(mayGiveUp && { blockBytesMax: blockBytesMax(rows, count, scan) }),
  });
  const ofFiles = files.shares.map(({ splits, reader }) => ({
    ...limited(aggregateOver(splits, scan), files.isTentative),
    reader,
  }));
  const others = [...late, ...cached.map((own) => aggregateOver(own, scan))];
  const isLocal = files.isTentative && !files.isShared;
  const exchanges: Exchange[] = [
    { kind: 'exchange', to: 'processes', fragments: isLocal ? [] : ofFiles },
    {
      kind: 'exchange',
      to: 'threads',
      fragments: [...others.map((each) => limited(each)), ...(isLocal ? ofFiles : [])],
    },
  ];
  return [...gathered, ...exchanges.filter(({ fragments }) => fragments.length > 0)];
}

function recordUse(
  { lookups }: OpenScan,
  { rest, objects, files, late }: Divided,
  answered: Answered,
  { fastPaths, remoteGroups }: StatementScan,
): void {
  if (answered.known !== undefined)
    fastPaths.recordUse(lookups?.groups ? 'series_index' : 'tile_index');
  if (answered.summed.length > 0) fastPaths.recordUse('summaries');
  if (rest.overlaps.length > 0) fastPaths.recordUse('memory_deduplication');
  const scanned = [...objects, ...late.flatMap(({ input }) => input.splits)];
  if (scanned.some((source) => source.kind === 'object' && source.isCached))
    fastPaths.recordUse('column_cache');
  if (late.length > 0 || files.isTentative || (files.shares.length > 0 && !files.isShared))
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
  const summed =
    deps.readsFragments && fastPaths.allows('summaries')
      ? summable(scanned, kernel, facts?.rest ?? all, thresholds)
      : [];
  const objects = new Set([...(facts?.objects ?? []), ...summed]);
  const origin = lookups?.groups ? 'series indexes' : 'tile index';
  const known = facts && ({ kind: 'blocks', origin, blocks: [facts.groups] } as const);
  return objects.size === 0 ? UNANSWERED : { objects, summed, known };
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
  read: readonly Split[],
  sources: TileSources,
  { kernel, deps, thresholds }: KernelScan,
): boolean {
  const { slabs } = deps.memory;
  const values = sampledValues(kernel, read, slabs);
  const fits = (seriesGroups = Infinity) =>
    fitsKernel(kernel, extentsOf(read), thresholds, { values, seriesGroups });
  return fits() || fits(seriesKeyValues(kernel, sources, slabs));
}
