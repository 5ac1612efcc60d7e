/**
 * Decides whether Tessera's own aggregate operator computes a GROUP BY instead of SQL (DuckDB), and
 * builds that operator. scan-choices.ts calls it for each scan that has a *kernel*: a filter and a
 * GROUP BY that can run in one pass over the stored columns.
 *
 *     object     a Parquet file of sealed rows; its *summary* has precomputed aggregates
 *     split      one input of the operator, such as an object or some rows in memory
 *     state      the unfinished value of an aggregate for one group, such as a sum and a count
 *     fragment   a copy of the aggregate that another thread or process runs on some splits
 *     exchange   the operator that has fragments run, and collects their states
 *     ordinal    a number that stands for a string. It is valid in only one thread.
 *
 * chooseAggregate() asks these questions in turn:
 *
 * 1. Are the rows few, and all in memory? Then the operator reads them, and nothing else is
 *    considered.
 * 2. Which objects need not be read, because an index or their summary has their result?
 * 3. Would SQL read the remaining objects faster (aggregate-sources.ts)?
 * 4. Are there so many distinct strings or values that merging states would cost more than reading
 *    the rows? Then all groups are kept in a single table (a *block*), in the mode `ordinals`.
 * 5. Do the states fit in memory? If not, SQL is used, because it can work in passes and spill.
 *
 * Otherwise the operator reads the rows in memory and the summaries itself, and merges in the
 * states that fragments compute from the objects:
 *
 *     aggregate (final) ─┬ scan                                    rows in memory, summaries
 *                        ├ blocks                                  groups from an index or a member
 *                        └ exchange ─ aggregate (partial) ─ scan   objects
 *
 * placement.ts may later divide the rows in memory among threads, too.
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
  /** The subset of `objects` whose summaries are read instead of their rows. */
  readonly summed: readonly TileObject[];
  /** The groups of the remaining `objects`, which an index has provided. */
  readonly known?: Blocks | undefined;
}

const NO_OBJECTS: ReadonlySet<TileObject> = new Set();

/** Returns the operator for the kernel of a scan, or undefined if SQL should read its rows. */
export function chooseAggregate(open: OpenScan, scan: StatementScan): AggregateChoice | undefined {
  const { kernel, resources, thresholds, remoteGroups, splitter } = scan;
  const small = smallAggregate(open, scan);
  if (small !== undefined) return small;
  const answered = answerFromMetadata(open, scan);
  const sorted = sortSources(open.sources, answered.objects, scan);
  if (sorted?.files === undefined) return undefined;
  const { local, objects, files } = sorted;

  // Question 4. The mode `ordinals` merges no states, so it cannot use indexes or summaries.
  const mayUseOrdinals = () => answered.objects.size === 0 && suitsOrdinals(sorted, scan);
  const exact = answered.objects.size === 0 ? withExactStates(sorted, scan) : undefined;
  if (exact !== undefined) return exact;
  const texts = objects.length === 0 ? 'few' : cachedTexts(kernel, objects, thresholds);
  // SQL groups nearly unique strings faster, but cannot use the groups that other members sent.
  if (texts === 'unique' && remoteGroups.length === 0) return undefined;
  if (texts === 'many' && mayUseOrdinals()) return onOrdinals(sorted, scan);

  // The general case: states from several places are merged.
  const sent = summaryFragments(answered, scan);
  const summed = sent.length > 0 ? [] : splitter.summed(answered.summed, open.sources.inMemory);
  const gathered = gatheredOf({ ...sorted, files }, { ...answered, sent }, scan);
  const operator = finishing([...local, ...summed], gathered, scan);
  if (!fitsMemory(operator, { ...sorted, files }, scan)) {
    // If the groups are many because of strings in memory, ordinals may still make them fit.
    const sampling = { slabs: resources.memory.slabs, thresholds };
    const hasMany = mayUseOrdinals() && sampledTexts(kernel, local, sampling) === 'many';
    return hasMany ? onOrdinals(sorted, scan) : undefined;
  }
  recordUse(open, { ...sorted, files }, { ...answered, sent }, scan);
  return { operator, unread: answered.objects };
}

/**
 * Like chooseAggregate(), for either side of a semi-join, `WHERE column IN (SELECT …)`. The join
 * compares the ordinals of strings, so both sides must run in the mode `ordinals`.
 */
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
 * Like chooseAggregate(), inside a subplan: the SQL that one process runs on its portion of a
 * query's rows. A subplan has no exchanges, and it reads so few series that their groups fit in
 * memory.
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

/**
 * Returns the aggregate that produces the final results. If all rows are in memory and there are no
 * `gathered` states to merge, it can return each group as soon as it is complete (`streaming`).
 */
function finishing(
  splits: readonly Split[],
  gathered: readonly Gathered[],
  scan: KernelScan,
): Aggregate {
  if (gathered.length > 0) return { ...aggregateOver(splits, scan, { kind: 'final' }), gathered };
  return aggregateOver(splits, scan, { kind: splits.every(isInMemory) ? 'streaming' : 'final' });
}

/**
 * A shortcut for the most common statements, which read few rows, all in memory. It skips the
 * estimates that larger scans need. Returns undefined for any other scan.
 */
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

/**
 * Finds the objects whose rows need not be read. The indexes are tried first: the series indexes
 * for distinct dimension values, or the tile index for count(*), min(time) and max(time). Summaries
 * are then tried for the rest. Large cached objects are candidates too, since scanning is slower.
 */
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
 * Returns the groups that the objects' series indexes have provided, for a query of distinct
 * dimension values. Unlike other metadata, these are also valid for objects that need
 * deduplication, because a newer version of a row belongs to the same series.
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

/**
 * Returns the fragments in which other processes read the summaries, one for each process. Returns
 * none if this process should read the summaries itself.
 */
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

/** The sources, once it is known that the kernel, and not SQL, reads the uncached objects. */
type WithFiles = SortedSources & { readonly files: FileFragments };
/** `sent` are the fragments in which other processes read the summaries. */
type AnsweredBy = Answered & { readonly sent: Exchange['fragments'] };

/**
 * Returns everything whose states the aggregate merges with its own: groups that are already known,
 * and the exchanges whose fragments read the objects.
 */
function gatheredOf(
  { objects, files, late, rows }: WithFiles,
  { known, sent }: AnsweredBy,
  scan: StatementScan,
): readonly Gathered[] {
  const { resources, thresholds, remoteGroups: blocks } = scan;
  const inCache = objects.filter(({ isCached }) => isCached);
  const cached = balancedShares(inCache, resources.readers?.threads ?? 1, thresholds);
  const count = cached.length + files.shares.length + late.length;
  // Both modes limit the size of the states that are sent. A `limited` fragment also gives up if
  // its groups take too much memory, and the statement is then planned again.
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
  // On a single server, the fragments for `processes` also end up on local threads.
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

/** Records which optimisations the chosen aggregate uses. EXPLAIN lists them as fast paths. */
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

/**
 * Whether the mode `ordinals` is possible: this process must read all rows itself, with no states
 * to merge and no objects to deduplicate. The mode may give up, so a second plan cannot use it.
 */
function suitsOrdinals(
  { local, objects, files, late, all }: SortedSources,
  { kernel, resources, remoteGroups }: StatementScan,
): boolean {
  if (resources.hasGivenUp || files === undefined || files.isShared) return false;
  if (late.length + remoteGroups.length > 0 || objects.length < all.objects.length) return false;
  return local.every(isInMemory) && canRunOnOrdinals(kernel, objects);
}

/** Builds the aggregate in the mode `ordinals`. divide-ordinals.ts may later parallelize it. */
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

/**
 * approx_distinct and approx_percentile normally use sketches. This returns an aggregate in the
 * mode `ordinals` that computes them exactly, if that is faster (rules/exact-states.ts).
 */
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
