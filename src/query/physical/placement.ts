/**
 * Decides, by estimated cost, which threads of this process run a physical plan.
 *
 *     small, all in memory, no SQL ───────► the main thread: a millisecond at most, no worker
 *     an aggregate over large tiles,
 *     or rows filtered by measures ───────► an exchange to all query workers, and then one of them
 *     everything else ────────────────────► one query worker
 *
 * Most dashboard queries are small. They never wait for a free worker, so long queries do not delay
 * them. query/execute/ calls fitsInPlace() to recognize the first case, and choose-plan.ts calls
 * withLocalExchanges() for the second.
 *
 * The *splits* of a scan are its inputs, such as *tiles* (rows in memory) or the precomputed
 * *summaries* of Parquet objects. An *exchange* has copies of an operator, its *fragments*, run by
 * other threads on some of the splits each. Work is measured in *cells*, the values that are read.
 */

import { noOtherFields } from '../../base/fast-paths.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import {
  type Aggregate,
  type BySeries,
  blocksOf,
  COSTS,
  columnsRead,
  extentsOf,
  type Fragment,
  groupsMax,
  isBySeriesAndTime,
  isDivisible,
  isInMemory,
  isTopByTime,
  kernelCells,
  kernelOf,
  mapScans,
  type ObjectSplit,
  overlapCells,
  partitionsIn,
  rowsOf,
  type Scan,
  type Split,
  scanOf,
  splitFragment,
  summedCells,
  type Thresholds,
  textsParsed,
  textsParsedBy,
  withExchange,
  withSplits,
} from '../../operators/api.ts';
import { sampledSeriesGroups } from '../../scan/api.ts';
import type { DirectResult } from '../plan/api.ts';
import type { Resources } from './choose/statistics.ts';
import { dividedOrdinals } from './divide-ordinals.ts';
import { nearBins, readsNearBins } from './near-bins.ts';
import { isFragment, type Output, type PhysicalPlan } from './physical-plan.ts';
import { bySeriesBytes, filterBytes, kernelBytes } from './rules/filter-cost.ts';

/**
 * Whether the main thread runs a plan in less time than sending it to a worker takes. Its exchanges
 * must have run.
 */
export function fitsInPlace(plan: PhysicalPlan, limits: Thresholds): plan is PhysicalPlan<Output> {
  const { root, files } = plan;
  if (files !== undefined || root.kind !== 'output') return false;
  const { input, result } = root;
  if (input.kind === 'by-series') return partitionsFit(input, limits);
  if (scanOf(input).splits.some(readsRewrittenRows)) return false;
  return input.kind === 'scan' ? rowsFit(input, result, limits) : groupsFit(input, result, limits);
}

/** fitsInPlace() for windows and ASOF joins. */
function partitionsFit(operator: BySeries, limits: Thresholds): boolean {
  const { input, gathered } = operator;
  if (gathered) return encodedCells(operator) <= limits.inPlaceResultCellsMax;
  const scans = partitionsIn(input).map((each) => each.input);
  const splits = scans.flatMap((scan) => scan.splits);
  if (!splits.every(isInMemory) || rowsOf(extentsOf(splits)) > limits.inPlaceResultCellsMax)
    return false;
  // The time that strings take is hard to foresee.
  const sources = scans.flatMap(({ columns }) => columns.map(({ source }) => source));
  if (sources.some((each) => each.kind === 'measure' && each.type === 'varchar')) return false;
  if (bySeriesBytes(operator) > limits.inPlaceFilterBytesMax) return false;
  return textsParsed([operator.output, mapScans(input, ({ filter }) => filter)]) === 0;
}

/** fitsInPlace() for a statement that returns stored rows. */
function rowsFit(scan: Scan, { limit, order }: DirectResult, limits: Thresholds): boolean {
  const { columns, filter, splits, top } = scan;
  const { rowFilters } = filter;
  if (encodedCells(scan) > limits.inPlaceResultCellsMax) return false;
  if (splits.length > 0 && textsParsed(filter) > 0) return false;
  if (filterBytes(filter, splits) > limits.inPlaceFilterBytesMax) return false;
  const read = rowsOf(extentsOf(splits));
  // The LIMIT bounds the rows that are collected, unless all of them have to be sorted first.
  const isCut = limit !== undefined && (order.length === 0 || top !== undefined);
  const most = isCut ? Math.min(read, Number(limit)) : read;
  const { filtered } = columnsRead({ keys: [], rowFilters, aggregates: [] });
  const cells = overlapCells(splits) + read * (1 + filtered);
  return cells <= limits.inPlaceCellsMax && most * columns.length <= limits.inPlaceResultCellsMax;
}

/** fitsInPlace() for a statement that returns the groups of an aggregate. */
function groupsFit(aggregate: Aggregate, result: DirectResult, limits: Thresholds): boolean {
  const { limit = Infinity, outputs } = result;
  const { splits } = aggregate.input;
  const kernel = kernelOf(aggregate);
  // Summaries are allowed although one may lack a statistic. The aggregate then gives up, instead
  // of reading the object's file in the main thread.
  if (
    !hasMergeableStates(aggregate) ||
    !splits.every((split) => isInMemory(split) || isSummed(split))
  )
    return false;
  // The time that a pattern takes is hard to foresee.
  if (textsParsedBy(kernel) + textsParsed(kernel.seriesFilters) > 0) return false;
  if (kernelBytes(kernel, splits) > limits.inPlaceFilterBytesMax) return false;
  const merged = encodedCells(aggregate);
  const groups = groupsIn(aggregate) * outputs.length + merged;
  if (Math.min(groups, Number(limit) * outputs.length) > limits.inPlaceResultCellsMax) return false;
  const cells = kernelCells(kernel, splits);
  // ORDER BY a time bin with a LIMIT usually reads only a few bins (near-bins.ts). The estimate
  // does not count on that if a filter may leave them empty, or if reading all would take too long.
  const isGuessed = kernel.rowFilters.length > 0 || cells > limits.inPlaceGuessedCellsMax;
  const read =
    isGuessed || result.limit === undefined ? cells : nearCells(aggregate, result, cells);
  return read + merged * limits.mergedCells <= limits.inPlaceCellsMax;
}

function hasMergeableStates({ mode }: Aggregate): boolean {
  return mode.kind === 'streaming' || mode.kind === 'final';
}

/**
 * Whether the split deduplicates rows that it has to take from objects (choose/late-objects.ts).
 */
function readsRewrittenRows(split: Split): boolean {
  return split.kind === 'overlap' && split.scanned !== undefined;
}

/**
 * Estimates the cells that are read if the first window of time bins has enough groups
 * (near-bins.ts). If the data has gaps, more are read, but at most all `cells`.
 */
function nearCells(aggregate: Aggregate, result: DirectResult, cells: number): number {
  const [near] = nearBins(aggregate, result);
  if (near === undefined) return cells;
  const merging = overlapCells(aggregate.input.splits);
  return overlapCells(near.aggregate.input.splits) + (cells - merging) * near.share;
}

/** Estimates the number of cells in the blocks that an operator has gathered. */
function encodedCells(operator: Fragment): number {
  return sumOf(blocksOf(operator), ({ length }) => length) / COSTS.encodedCellBytes;
}

/** Estimates the number of groups that an aggregate makes of its own scan. */
function groupsIn(aggregate: Aggregate): number {
  const { splits } = aggregate.input;
  const made = groupsMax(aggregate, extentsOf(splits.filter(isInMemory)));
  const summed = sumOf(splits.filter(isSummed), summedCells);
  if (summed === 0 || aggregate.keys.length === 0) return made;
  return made + summed / (isBySeriesAndTime(aggregate) ? 1 : COSTS.summedCellsPerGroup);
}

function isSummed(split: Split): split is ObjectSplit {
  return split.kind === 'object' && split.usesSummary === true;
}

type Placement = Pick<Resources, 'thresholds' | 'memory' | 'readers'>;

/**
 * Moves the splits of scans below exchanges, where several query workers read them faster than
 * one. Returns the same root if there are no such scans.
 */
export function withLocalExchanges(
  root: PhysicalPlan['root'],
  placement: Placement,
): PhysicalPlan['root'] {
  if (placement.readers === undefined || root.kind === 'promql') return root;
  if (root.kind === 'sql') {
    const inputs = root.inputs.map((each) => (isFragment(each) ? divided(each, placement) : each));
    return inputs.some((each, at) => each !== root.inputs[at]) ? { ...root, inputs } : root;
  }
  const { input: whole, result } = root;
  // With a LIMIT, one thread usually finds enough rows quickly.
  const isCut = whole.kind === 'scan' && result.limit !== undefined;
  if (isCut && !readsAllRows(whole, placement.thresholds)) return root;
  const input = divided(whole, placement, result);
  // If the newest or oldest bins are enough, most rows are never read.
  if (input === whole || (whole.kind === 'aggregate' && readsNearBins(whole, result))) return root;
  return { ...root, input };
}

/** Returns the operator with its work divided among threads, or unchanged if that does not pay. */
function divided(operator: Fragment, placement: Placement, result?: DirectResult): Fragment {
  if (operator.kind === 'by-series') return operator;
  if (operator.kind === 'scan')
    return above(operator, searchFragments(operator, placement)) ?? operator;
  if (operator.mode.kind === 'ordinals')
    return dividedOrdinals({ ...operator, mode: operator.mode }, placement, result) ?? operator;
  if (!hasMergeableStates(operator)) return operator;
  return (
    above({ ...operator, mode: { kind: 'final' } }, aggregateFragments(operator, placement)) ??
    operator
  );
}

/**
 * Moves the reading of an operator's splits to the fragments of an exchange below it. Returns
 * undefined if there are fewer than two fragments.
 */
function above(operator: Fragment, fragments: readonly Fragment[]): Fragment | undefined {
  return fragments.length < 2
    ? undefined
    : withExchange(withSplits(operator, []), 'threads', fragments);
}

/**
 * Whether the scan will probably read all its rows despite a LIMIT: it sorts by a measure, or it
 * looks for a large number, which is assumed to be an id that few rows have.
 */
function readsAllRows({ filter, top }: Scan, { identifierMin }: Thresholds): boolean {
  if (top !== undefined && !isTopByTime(top)) return true;
  return filter.rowFilters.some(
    (each) => each.kind === 'compare' && each.operator === '=' && each.value >= identifierMin,
  );
}

/**
 * Divides a scan that filters or sorts by a measure. Each fragment finds the qualifying rows of its
 * splits. Returns no fragments for any other scan.
 */
function searchFragments(scan: Scan, { readers, thresholds }: Placement): readonly Scan[] {
  const { filter, top, splits, kind: _kind, scanId: _id, columns: _columns, ...others } = scan;
  const {
    gathered: _gathered,
    foundBytesMax: _bytes,
    meter: _meter,
    streamedRows,
    isLimited: _isLimited,
    ...rest
  } = others;
  noOtherFields(rest);
  if (streamedRows !== undefined) return [];
  const isSearched = readsAllRows(scan, thresholds) || (filter.rowFilters.length > 0 && !top);
  if (!isSearched || splits.some(({ kind }) => kind === 'overlap')) return [];
  return splitFragment(
    { ...scan, gathered: undefined, foundBytesMax: 0 },
    readers!.threads,
    thresholds,
  );
}

/**
 * Divides an aggregate if merging the groups costs less than the parallelism saves. Time series are
 * not divided, because copying their points takes as long as reading them.
 */
function aggregateFragments(
  aggregate: Aggregate,
  { readers, thresholds, memory }: Placement,
): readonly Aggregate[] {
  const { keys, aggregates, input } = aggregate;
  const { threads, groupsBytesMax } = readers!;
  const kernel = kernelOf(aggregate);
  // The scan is small enough for one thread, so no further estimate is needed.
  if (kernelCells(kernel, input.splits) < thresholds.parallelCellsMin) return [];
  if (aggregates.some(({ kind }) => kind === 'time-series')) return [];
  if (!isDivisible(kernel)) return [];
  const mode = { kind: 'partial', sentBytesMax: groupsBytesMax } as const;
  const whole = { ...aggregate, gathered: undefined, mode };
  const fragments = splitFragment(whole, threads, thresholds);
  const tiles = input.splits.filter(isInMemory);
  const cells = kernelCells(kernel, tiles);
  // Each fragment normally returns its own copy of every group. Tiles are cut between series,
  // however, so a group of one series and time bin is rarely in two fragments.
  const times = isBySeriesAndTime(kernel) ? 1 : fragments.length;
  const isWorthIt = (seriesMax = Infinity): boolean => {
    const extents = extentsOf(tiles).map((each) => ({
      ...each,
      series: Math.min(each.series, seriesMax),
    }));
    const merged = groupsMax(kernel, extents) * times * (keys.length + aggregates.length);
    return cells === 0 || merged * thresholds.mergedCells < cells / 2;
  };
  // The first estimate assumes a group for each series. Sampling is tried only if that fails.
  const isDivided = isWorthIt() || isWorthIt(sampledSeriesGroups(kernel, tiles, memory.slabs));
  return isDivided ? fragments : [];
}
