/**
 * Estimates what a kernel will read, and how many groups and states it will make, before it reads
 * any rows. Pure.
 */
import { larger, smaller, sumOf } from '../base/arithmetic.ts';
import { KERNEL_STATES_MAX, SUMMED_CELLS } from '../base/limits/query.ts';
import { SUMMARY_ROWS_PER_CELL_MIN } from '../magnetic/api.ts';
import type { FragmentSource, ObjectSource } from './fragment/fragment.ts';
import { columnsRead, textsParsedBy } from './kernel/map-columns.ts';
import {
  countedTextsOf,
  type KernelAggregate,
  type ScanKernel,
  valueKeysOf,
} from './kernel/scan-kernel.ts';
import { readsEdgesOnly } from './kernel/states/aggregate-states.ts';
import { VALUES_EXACT_MAX } from './kernel/states/value-counts.ts';
import { cachedCells } from './object-cache/cached-object.ts';

/** Assumed minimum for the average number of rows per series in an object. */
const ROWS_PER_SERIES = 1_000;

/** Whether the rows are in this process's memory and will be read from there. */
export function isInMemory(source: FragmentSource): boolean {
  switch (source.kind) {
    case 'tile':
      return true;
    case 'object':
      return source.tile !== undefined && source.isWhole !== true;
    case 'contest':
      return source.objects.length === 0;
    case 'generation':
      return false;
  }
}

/** Assumed number of distinct values of a measure that is a grouping key. */
const VALUES_GUESSED = 16;

/** The size of a source. The numbers may be upper bounds. */
export interface Extent {
  readonly rows: number;
  readonly series: number;
  readonly minTime: bigint | undefined;
  readonly maxTime: bigint | undefined;
}

/**
 * The distinct key values seen in a sample, and the estimated number of further ones in all rows.
 */
export interface SampledValues {
  readonly seen: number;
  readonly unseen: number;
}

/** If more than this fraction of the rows has a unique key value, SQL groups them faster. */
const RARE_SHARE_MAX = 1 / 16;

/**
 * Returns whether the kernel stays within its limit of aggregate states. It holds the states of all
 * groups in memory until the last row is read, whereas SQL can spill to disk. `seriesGroups`
 * is an upper bound on the groups that the keys of the series make.
 */
export function fitsKernel(
  kernel: ScanKernel,
  extents: readonly Extent[],
  values?: SampledValues,
  seriesGroups = Number.POSITIVE_INFINITY,
): boolean {
  const { keys, aggregates } = kernel;
  const rows = rowsOf(extents);
  if (values !== undefined && values.unseen > rows * RARE_SHARE_MAX) return false;
  // Each row adds at most one group, and one state, value and point for each aggregate.
  if (rows * (1 + 3 * aggregates.length) <= KERNEL_STATES_MAX) return true;
  const counted =
    sumOf(aggregates, (each) => countedOf(each, kernel, extents, seriesGroups)) *
    Math.max(1, (values?.seen ?? 0) / VALUES_GUESSED);
  // A string that is counted takes as much as a group.
  const hasValues = valueKeysOf(kernel).length + countedTextsOf(kernel).length > 0;
  const { seen, unseen } = values ?? { seen: 1, unseen: hasValues ? rows : 0 };
  const groups = Math.min(rows, binsMax(keys, extents) * seen + unseen);
  const states = groups * (1 + aggregates.length);
  return states + counted + rows * pointsOf(aggregates) <= KERNEL_STATES_MAX;
}

/** Returns how many distinct values are kept to compute an aggregate. */
function countedOf(
  aggregate: KernelAggregate,
  { keys }: ScanKernel,
  extents: readonly Extent[],
  seriesGroups: number,
): number {
  if (aggregate.kind !== 'percentile' && aggregate.kind !== 'distinct') return 0;
  const { column } = aggregate;
  if (column.kind !== 'measure' && column.kind !== 'computed') {
    return groupsMax({ keys: [{ kind: 'series', column }, ...keys] }, extents);
  }
  const bounded = extents.map((each) => ({ ...each, series: Math.min(each.series, seriesGroups) }));
  return Math.min(rowsOf(extents), groupsMax({ keys }, bounded) * VALUES_EXACT_MAX);
}

/** Estimates the number of groups. */
export function groupsMax({ keys }: Pick<ScanKernel, 'keys'>, extents: readonly Extent[]): number {
  if (keys.length === 0) return 1;
  const isBySeries = keys.some(({ kind }) => kind === 'series');
  const series = isBySeries ? extents.reduce((most, each) => Math.max(most, each.series), 0) : 1;
  const values = VALUES_GUESSED ** valueKeysOf({ keys }).length;
  return Math.min(rowsOf(extents), series * binsMax(keys, extents) * values);
}

/**
 * Whether the rows are grouped by both series and time bin. Sources that cover different times or
 * series then have few groups in common.
 */
export function isBySeriesAndTime({ keys }: Pick<ScanKernel, 'keys'>): boolean {
  return (['series', 'bin'] as const).every((kind) => keys.some((key) => key.kind === kind));
}

/** Cost of decoding one cell from a file. The unit of cost is one cell read by a kernel. */
const DECODED_CELLS = 10;
/** Fixed cost of visiting a slice, in cells. */
const SLICE_CELLS = 64;
/**
 * Cost of testing and rejecting a row, in cells. Further conditions cost little, because they test
 * only the rows that passed the first.
 */
const FILTER_CELLS = 2;
/** Cost per row of a pattern or a function of strings, if one in ten rows has a new string. */
const PARSING_CELLS = 16;

/**
 * Estimates the cost of reading the sources, in cells read by a kernel. Tile rows are counted from
 * slice statistics, without reading them.
 */
export function kernelCells(kernel: ScanKernel, sources: readonly FragmentSource[]): number {
  const { aggregated, filtered } = columnsRead(kernel);
  const bins = kernel.keys.filter(({ kind }) => kind === 'bin').length;
  const filtering = filtered > 0 ? FILTER_CELLS : 0;
  const parsing = aggregated + filtered > 0 ? PARSING_CELLS * textsParsedBy(kernel) : 0;
  const perRow = readsEdgesOnly(kernel) ? 0 : aggregated + bins + filtering + parsing;
  const perSummed = (1 + kernel.keys.length + kernel.aggregates.length) * SUMMED_CELLS;
  const cellsOf = (source: FragmentSource): number => {
    switch (source.kind) {
      case 'tile': {
        const { rows, slices } = source.tile.statistics;
        return SLICE_CELLS * slices + rows * perRow;
      }
      case 'object':
        if (source.isWhole) return summedCells(source) * perSummed;
        return cachedCells(source.resident) * DECODED_CELLS;
      case 'contest':
        return overlapCells([source]) + sumOf([...source.objects, ...source.tiles], cellsOf);
      case 'generation':
        return 0;
    }
  };
  return sumOf(sources, cellsOf);
}

/** Returns an upper bound on the number of cells in an object's summary. */
export function summedCells({ resident }: ObjectSource): number {
  return resident.rows / SUMMARY_ROWS_PER_CELL_MIN;
}

/** Returns an upper bound on the cells that are read to deduplicate overlapping tiles. */
export function overlapCells(sources: readonly FragmentSource[]): number {
  const tiles = sources.flatMap((source) => (source.kind === 'contest' ? source.tiles : []));
  return sumOf(tiles, ({ tile }) => tile.statistics.rows + SLICE_CELLS * tile.statistics.slices);
}

/** Returns the extents of the sources that this process reads. */
export function extentsOf(sources: readonly FragmentSource[]): readonly Extent[] {
  return sources.flatMap((source) => {
    if (source.kind === 'tile') return source.tile.statistics;
    if (source.kind === 'object') return extentOf(source);
    return source.kind === 'contest' ? extentsOf([...source.objects, ...source.tiles]) : [];
  });
}

export function rowsOf(extents: readonly Pick<Extent, 'rows'>[]): number {
  return sumOf(extents, ({ rows }) => rows);
}

/** Returns the first and the last time of the rows; undefined if there are none. */
export function timesOf(
  extents: readonly Extent[],
): { readonly first: bigint; readonly last: bigint } | undefined {
  let first: bigint | undefined;
  let last: bigint | undefined;
  for (const { minTime, maxTime } of extents) {
    if (minTime === undefined || maxTime === undefined) continue;
    if (first === undefined || minTime < first) first = minTime;
    if (last === undefined || maxTime > last) last = maxTime;
  }
  return first === undefined || last === undefined ? undefined : { first, last };
}

/** Returns how many points of time series are kept for each row. */
function pointsOf(aggregates: readonly KernelAggregate[]): number {
  return aggregates.filter(({ kind }) => kind === 'time-series').length;
}

/** Returns the number of bins that rows can fall into: 1 if the kernel does not group by bins. */
export function binsMax(keys: ScanKernel['keys'], extents: readonly Extent[]): number {
  const bin = keys.find((key) => key.kind === 'bin');
  if (bin === undefined) return 1;
  const times = timesOf(extents);
  return times === undefined ? 0 : Number((times.last - times.first) / bin.nanos) + 2;
}

/** Unless the tile index has counted the series, they are assumed to be long. */
function extentOf({ resident, rows: { fromTime, untilTime } }: ObjectSource): Extent {
  const { rows, minTime, maxTime } = resident;
  return {
    rows,
    series: resident.series ?? Math.ceil(rows / ROWS_PER_SERIES),
    minTime: larger(minTime, fromTime),
    maxTime: smaller(maxTime, untilTime - 1n),
  };
}
