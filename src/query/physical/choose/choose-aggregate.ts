/**
 * Decides whether the aggregate operator computes a grouping instead of SQL, and in which mode.
 * chooseAggregate() asks these questions in turn:
 *
 * 1. Are the rows few, and all in memory? Then it reads them, and nothing else is considered.
 * 2. Which objects need not be read, because an index or their summary has the result?
 * 3. Would SQL read the remaining objects faster (aggregate-sources.ts)?
 * 4. Are there so many distinct strings or values that merging states would cost more than reading?
 *    Then all rows are grouped in one block, in the mode `ordinals`.
 * 5. Do the states fit in memory? If not, SQL takes over, because it can work in passes and spill.
 *
 * Otherwise the aggregate reads the rows in memory and the summaries itself, and fragments below
 * its exchanges read the objects. placement.ts may later divide the rows in memory among threads,
 * too.
 */

import { sumOf } from '../../../base/numbers/arithmetic.ts';
import {
  type Aggregate,
  type AggregateMode,
  alwaysFits,
  type Blocks,
  type Exchange,
  extentsOf,
  fitsKernel,
  type Gathered,
  isDecodable,
  isInMemory,
  type OrdinalsMode,
  type PartialMode,
  rowsOf,
  type Split,
  valueKeysOf,
} from '../../../operators/api.ts';
import {
  type Lookups,
  SAMPLED_ROWS_MIN,
  sampledValues,
  type TileSources,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { exactKernel } from '../rules/exact-states.ts';
import { knownGroups } from '../rules/known-groups.ts';
import { cachedTexts, canRunOnOrdinals, sampledTexts } from '../rules/many-texts.ts';
import { statesBytesMaxOf } from '../rules/object-reading.ts';
import { requestedRows } from '../rules/requested-rows.ts';
import { seriesKeyValues } from '../rules/series-key-values.ts';
import { balancedShares } from '../rules/shares.ts';
import { hotAndSealed, uncachedOf, without } from '../rules/sources.ts';
import { largeObjects, summable } from '../rules/summaries.ts';
import {
  type FileFragments,
  type SortedSources,
  type StatementScan,
  sortSources,
} from './aggregate-sources.ts';
import { shareObjects, sharingOf } from './shared-objects.ts';
import type { OpenScan } from './statistics.ts';
import { aggregateOver, type KernelScan } from './table-scan.ts';

export interface AggregateChoice<Mode = AggregateMode> {
  readonly operator: Aggregate<Mode>;
  /** The objects whose rows need not be read. */
  readonly unread: ReadonlySet<TileObject>;
}

/** The objects whose contribution to the result is known without reading their rows. */
interface Answered {
  readonly objects: ReadonlySet<TileObject>;
  /** Those of them whose summaries are read instead. */
  readonly summed: readonly TileObject[];
  /** The groups of the others, which an index has provided. */
  readonly known?: Blocks | undefined;
}

const NO_OBJECTS: ReadonlySet<TileObject> = new Set();

/** Returns undefined if SQL should read the scan. */
export function chooseAggregate(open: OpenScan, scan: StatementScan): AggregateChoice | undefined {
  const { kernel, resources, thresholds, remoteGroups, splitter } = scan;
  const small = smallAggregate(open, scan);
  if (small !== undefined) return small;
  const answered = answerFromMetadata(open, scan);
  const sorted = sortSources(open.sources, answered.objects, scan);
  if (sorted?.files === undefined) return undefined;
  const { local, objects, files } = sorted;

  const mayUseOrdinals = () => answered.objects.size === 0 && suitsOrdinals(sorted, scan);
  const exact = answered.objects.size === 0 ? withExactStates(sorted, scan) : undefined;
  if (exact !== undefined) return exact;
  const texts = objects.length === 0 ? 'few' : cachedTexts(kernel, objects, thresholds);
  if (texts === 'unique' && remoteGroups.length === 0) return undefined;
  if (texts === 'many' && mayUseOrdinals()) return onOrdinals(sorted, scan);

  const sent = summaryFragments(answered, scan);
  const summed = sent.length > 0 ? [] : splitter.summed(answered.summed, open.sources.inMemory);
  const gathered = gatheredOf({ ...sorted, files }, { ...answered, sent }, scan);
  const operator = finishing([...local, ...summed], gathered, scan);
  if (!fitsMemory(operator, { ...sorted, files }, scan)) {
    const sampling = { slabs: resources.memory.slabs, thresholds };
    const hasMany = mayUseOrdinals() && sampledTexts(kernel, local, sampling) === 'many';
    return hasMany ? onOrdinals(sorted, scan) : undefined;
  }
  recordUse(open, { ...sorted, files }, { ...answered, sent }, scan);
  return { operator, unread: answered.objects };
}

/** Like chooseAggregate(), for either side of a semi-join. Both sides must use ordinals. */
export function joinedAggregate(
  open: OpenScan,
  scan: StatementScan,
): AggregateChoice<OrdinalsMode> | undefined {
  const sorted = sortSources(open.sources, NO_OBJECTS, scan);
  if (sorted === undefined || !suitsOrdinals(sorted, scan)) return undefined;
  const isSubquery = scan.scanned.plan.kernel?.isSubquery;
  return isSubquery || !hasUniqueTexts(sorted, scan) ? onOrdinals(sorted, scan) : undefined;
}

/**
 * Like chooseAggregate(), inside a subplan. A subplan has no exchanges, and it reads so few series
 * that their groups fit in memory.
 */
export function undividedAggregate(
  { sources }: OpenScan,
  scan: StatementScan,
): AggregateChoice | undefined {
  const { scanned, kernel, splitter, thresholds, fastPaths, textBytesMax } = scan;
  const areReadable = uncachedOf(sources).every((each) =>
    isDecodable(each, scanned.measures, textBytesMax),
  );
  if (!areReadable || valueKeysOf(kernel).length > 0) return undefined;
  const summed = fastPaths.allows('summaries')
    ? summable(scanned, kernel, sources.objects, thresholds)
    : [];
  const unread = new Set(summed);
  const splits = [...splitter.all(without(sources, unread)), ...splitter.summed(summed, [])];
  return { operator: finishing(splits, [], scan), unread };
}

/** Returns the aggregate that has the results. It streams them unless it has states to merge. */
function finishing(
  splits: readonly Split[],
  gathered: readonly Gathered[],
  scan: KernelScan,
): Aggregate {
  if (gathered.length > 0) return { ...aggregateOver(splits, scan, { kind: 'final' }), gathered };
  return aggregateOver(splits, scan, { kind: splits.every(isInMemory) ? 'streaming' : 'final' });
}

/** Most statements read so few rows in memory that nothing else has to be considered. */
function smallAggregate(
  { sources: { inMemory, objects, overlaps }, lookups }: OpenScan,
  scan: StatementScan,
): AggregateChoice | undefined {
  const { kernel, thresholds, remoteGroups, splitter } = scan;
  if (objects.length + overlaps.length + remoteGroups.length > 0 || lookups) return undefined;
  const rows = sumOf(inMemory, ({ object, statistics }) => (object ?? statistics).rows);
  const { summaryRowsMin, fileRowsMin } = thresholds;
  if (rows >= Math.min(summaryRowsMin, fileRowsMin, SAMPLED_ROWS_MIN)) return undefined;
  if (!alwaysFits(kernel, rows, thresholds)) return undefined;
  const operator = aggregateOver(splitter.tiles(inMemory, kernel), scan, { kind: 'streaming' });
  return { operator, unread: NO_OBJECTS };
}

// --- objects that need not be read ---

function answerFromMetadata({ sources, lookups }: OpenScan, scan: StatementScan): Answered {
  const { scanned, kernel, resources, thresholds, fastPaths } = scan;
  const all = [...sources.objects, ...largeObjects(sources.inMemory, thresholds)];
  if (all.length === 0 && lookups?.groups === undefined) return { objects: NO_OBJECTS, summed: [] };
  const facts =
    groupsOfIndexes(lookups, sources, all) ??
    (fastPaths.allows('tile_index') ? knownGroups(kernel, all, scanned.request) : undefined);
  const summed =
    resources.readsFragments && fastPaths.allows('summaries')
      ? summable(scanned, kernel, facts?.rest ?? all, thresholds)
      : [];
  const objects = new Set([...(facts?.objects ?? []), ...summed]);
  const origin = lookups?.groups ? 'series indexes' : 'tile index';
  const known = facts && ({ kind: 'blocks', origin, blocks: [facts.groups] } as const);
  return { objects, summed, known: objects.size > 0 ? known : undefined };
}

/**
 * Takes the distinct values of dimensions from the series indexes. A newer version of a row has the
 * same series, so this also covers objects with late rows.
 */
function groupsOfIndexes(
  lookups: Lookups | undefined,
  sources: TileSources,
  candidates: readonly TileObject[],
): ReturnType<typeof knownGroups> {
  if (lookups?.groups === undefined) return undefined;
  const covered = new Set(lookups.groups.objects);
  const objects = hotAndSealed(sources).objects.filter((object) => covered.has(object));
  const rest = candidates.filter((object) => !covered.has(object));
  return { groups: lookups.groups.encoded, objects, rest };
}

/** Returns a fragment for each process, or none if this one should read the summaries itself. */
function summaryFragments({ summed }: Answered, scan: StatementScan): Exchange['fragments'] {
  const { scanned, resources, thresholds, splitter } = scan;
  const sharing = sharingOf(summed, scanned, resources, thresholds.summedFragmentsMin);
  if (sharing === undefined) return [];
  const { groupsBytesMax: sentBytesMax, readers } = sharing;
  const cellsMax = sharing.cellsMax * thresholds.summedFragmentsMin;
  return shareObjects(splitter.summed(summed, []), { readers, cellsMax }, Infinity).map(
    ({ splits, reader }) => ({
      ...aggregateOver(splits, scan, { kind: 'partial', sentBytesMax }),
      reader,
    }),
  );
}

// --- states that are merged ---

type WithFiles = SortedSources & { readonly files: FileFragments };
/** `sent` are the fragments in which other processes read the summaries. */
type AnsweredBy = Answered & { readonly sent: Exchange['fragments'] };

/** Returns the blocks and the exchanges whose states the aggregate merges with its own. */
function gatheredOf(
  { objects, files, late, rows }: WithFiles,
  { known, sent }: AnsweredBy,
  scan: StatementScan,
): readonly Gathered[] {
  const { resources, thresholds, remoteGroups: blocks } = scan;
  const inCache = objects.filter(({ isCached }) => isCached);
  const cached = balancedShares(inCache, resources.readers?.threads ?? 1, thresholds);
  const count = cached.length + files.shares.length + late.length;
  const unlimited = { kind: 'partial', sentBytesMax: resources.sharing?.groupsBytesMax } as const;
  const limited: PartialMode = {
    ...unlimited,
    statesBytesMax: statesBytesMaxOf(rows, count, scan),
  };
  const ofFiles = files.shares.map(({ splits, reader }) => ({
    ...aggregateOver(splits, scan, files.mayGiveUp ? limited : unlimited),
    reader,
  }));
  const others = [
    ...late.map((fragment) => ({ ...fragment, mode: limited })),
    ...cached.map((splits) => aggregateOver(splits, scan, limited)),
  ];
  const isLocal = files.mayGiveUp && !files.isShared;
  const exchanges: Exchange[] = [
    { kind: 'exchange', to: 'processes', fragments: isLocal ? [] : ofFiles },
    { kind: 'exchange', to: 'threads', fragments: [...others, ...(isLocal ? ofFiles : [])] },
    { kind: 'exchange', to: 'processes', fragments: sent },
  ];
  return [
    ...(blocks.length > 0 ? [{ kind: 'blocks', origin: 'other members', blocks } as const] : []),
    ...(known ? [known] : []),
    ...exchanges.filter(({ fragments }) => fragments.length > 0),
  ];
}

/**
 * Whether the states stay within their limit. Fragments that may give up are left out: the number
 * of their groups is unknown, so each of them checks its own memory while it runs.
 */
function fitsMemory(
  { mode }: Aggregate,
  { local, files, all }: WithFiles,
  scan: KernelScan,
): boolean {
  const { kernel, resources, thresholds, engineBytesMax } = scan;
  const { slabs } = resources.memory;
  const read = [...local, ...(files.mayGiveUp ? [] : files.shares.flatMap(({ splits }) => splits))];
  const known = {
    values: sampledValues(kernel, read, slabs),
    isStreaming: mode.kind === 'streaming',
    engineBytesMax,
  };
  const fits = (seriesGroups = Infinity) =>
    fitsKernel(kernel, extentsOf(read), thresholds, { ...known, seriesGroups });
  // Counting the values of the dimensions takes time, so the cheap bound is tried first.
  return fits() || fits(seriesKeyValues(kernel, all, slabs));
}

function recordUse(
  { lookups }: OpenScan,
  { all, objects, files, late }: WithFiles,
  { known, summed, sent }: AnsweredBy,
  { fastPaths, remoteGroups }: StatementScan,
): void {
  if (known !== undefined) fastPaths.recordUse(lookups?.groups ? 'series_index' : 'tile_index');
  if (summed.length > 0) fastPaths.recordUse('summaries');
  if (all.overlaps.length > 0) fastPaths.recordUse('memory_deduplication');
  const scanned = [...objects, ...late.flatMap(({ input }) => input.splits)];
  if (scanned.some((source) => source.kind === 'object' && source.isCached))
    fastPaths.recordUse('column_cache');
  if (late.length > 0 || files.mayGiveUp || (files.shares.length > 0 && !files.isShared))
    fastPaths.recordUse('file_kernels');
  if (remoteGroups.length + sent.length > 0 || files.isShared)
    fastPaths.recordUse('remote_aggregation');
}

// --- all groups in one block ---

/** Whether one thread can read all sources into one block, and do so faster than SQL. */
function suitsOrdinals(
  { local, objects, files, late, all }: SortedSources,
  { kernel, resources, remoteGroups }: StatementScan,
): boolean {
  if (resources.hasGivenUp || files === undefined || files.isShared) return false;
  if (late.length + remoteGroups.length > 0 || objects.length < all.objects.length) return false;
  return local.every(isInMemory) && canRunOnOrdinals(kernel, objects);
}

function onOrdinals(
  { local, objects, all }: SortedSources,
  scan: KernelScan,
): AggregateChoice<OrdinalsMode> {
  scan.caches.recordUse(objects);
  if (all.overlaps.length > 0) scan.fastPaths.recordUse('memory_deduplication');
  const needed = scan.scanned.plan.kernel?.needed;
  const mode = { kind: 'ordinals', statesBytesMax: ordinalBytesMax(scan), needed } as const;
  return { operator: aggregateOver([...local, ...objects], scan, mode), unread: NO_OBJECTS };
}

/** Returns an aggregate in one block if exact states are faster there than sketches are. */
function withExactStates(
  sorted: SortedSources,
  planned: StatementScan,
): AggregateChoice | undefined {
  const { local, objects, all, rows } = sorted;
  const { scanned, thresholds, resources } = planned;
  if (rows < thresholds.fileRowsMin) return undefined;
  const { slabs } = resources.memory;
  const stored = sumOf(all.objects, (object) => requestedRows(object, scanned.request));
  const kernel = exactKernel(planned.kernel, {
    rows: rowsOf(extentsOf(local)) + stored,
    bytesMax: ordinalBytesMax(planned),
    seriesGroups: () => seriesKeyValues(planned.kernel, all, slabs),
    thresholds,
    sources: [...local, ...objects],
    slabs,
  });
  const scan = kernel && { ...planned, kernel };
  if (!scan || !suitsOrdinals(sorted, scan) || hasUniqueTexts(sorted, scan)) return undefined;
  return onOrdinals(sorted, scan);
}

/** Whether nearly every row has a string of its own. Ordinals then save nothing. */
function hasUniqueTexts(
  { objects, local }: SortedSources,
  { kernel, resources, thresholds }: KernelScan,
): boolean {
  const isMostlyCached = rowsOf(extentsOf(objects)) > rowsOf(extentsOf(local));
  const texts = isMostlyCached
    ? cachedTexts(kernel, objects, thresholds)
    : sampledTexts(kernel, local, { slabs: resources.memory.slabs, thresholds });
  return texts === 'unique';
}

function ordinalBytesMax({ thresholds, engineBytesMax = Infinity }: KernelScan): number {
  return Math.min(thresholds.kernelTextBytesMax, engineBytesMax);
}
