/**
 * Estimates the time and the memory that a kernel (a filter and an aggregation that run in one
 * pass, without SQL) will need, before any row is read. The planner uses this to choose between a
 * kernel and SQL, and to decide how many threads are worthwhile.
 *
 * Work is measured in *cells*: one cell is the work of reading one value from memory. Memory
 * depends on the number of *states*, the unfinished aggregates of each group. A *split* is one
 * input of a scan (splits.ts), and an *extent* is its size in rows, series and time (extents.ts).
 */

import { sumOf } from '../base/numbers/arithmetic.ts';
import { SUMMARY_ROWS_PER_CELL_MIN } from '../magnetic/api.ts';
import { cachedCells } from './cached-object.ts';
import { binsMax, type Extent, groupsMax, rowsOf } from './extents.ts';
import {
  countedTextsOf,
  type KernelAggregate,
  readsEdgesOnly,
  type ScanKernel,
  VALUES_EXACT_MAX,
  valueKeysOf,
} from './kernel.ts';
import { columnsRead, textsParsedBy } from './map-columns.ts';
import type { ObjectSplit, Split } from './splits.ts';
import { COSTS, type Thresholds } from './thresholds.ts';
/**
 * The distinct key values seen in a sample, and the estimated number of further ones in all rows.
 */
export interface SampledValues {
  readonly seen: number;
  readonly unseen: number;
}

/** What is known about the groups of a kernel besides the sizes of its sources. */
export interface GroupFacts {
  /** A sample of the keys that are measures or computed values, if one could be taken. */
  readonly values?: SampledValues | undefined;
  /** An upper bound on the groups that the dimensions among the keys make. */
  readonly seriesGroups?: number;
  /** Whether each group of series is finished before the next one is read. */
  readonly isStreaming?: boolean;
  /** The memory of the query worker that holds the states. */
  readonly engineBytesMax?: number | undefined;
}

/**
 * Returns whether the states of a kernel stay within their limits. A kernel holds them in memory,
 * whereas SQL can work in passes and spill to disk.
 */
export function fitsKernel(
  kernel: ScanKernel,
  extents: readonly Extent[],
  thresholds: Thresholds,
  { values, seriesGroups = Infinity, isStreaming = false, engineBytesMax = Infinity }: GroupFacts,
): boolean {
  const { keys, aggregates } = kernel;
  const rows = rowsOf(extents);
  // SQL is faster if many rows have a key that no other row has.
  if (values !== undefined && values.unseen > rows * thresholds.rareShareMax) return false;
  const kept = keptValues(kernel, extents, isStreaming ? 1 : seriesGroups);
  // `kept` assumes COSTS.keyValues values of a key. It is scaled up if the sample has more.
  const counted = Math.min(
    rows * aggregates.length,
    kept * Math.max(1, (values?.seen ?? 0) / COSTS.keyValues),
  );
  // The points of a time series stay in their tiles, unless they have to be merged.
  const points = isStreaming ? 0 : rows * pointsOf(aggregates);
  const bytes = counted * COSTS.countedValueBytes + points * COSTS.mergedPointBytes;
  if (bytes > engineBytesMax) return false;
  if (alwaysFits(kernel, rows, thresholds)) return true;
  // Each distinct string of an exact count(DISTINCT) takes as much memory as a group.
  const hasValues = valueKeysOf(kernel).length + countedTextsOf(kernel).length > 0;
  const { seen, unseen } = values ?? { seen: 1, unseen: hasValues ? rows : 0 };
  const groups = Math.min(rows, binsMax(keys, extents) * seen + unseen);
  return groups * (1 + aggregates.length) + counted + points <= thresholds.kernelStatesMax;
}

/** Returns an upper bound on the distinct values that percentiles and distinct counts keep. */
function keptValues(
  kernel: ScanKernel,
  extents: readonly Extent[],
  seriesGroups = Infinity,
): number {
  // Several percentiles of one measure share their values.
  const byState = kernel.aggregates.map((each): [unknown, KernelAggregate] => {
    const column = each.kind === 'percentile' ? each.column : undefined;
    return [column?.kind === 'measure' ? column.columnId : each, each];
  });
  return sumOf([...new Map(byState).values()], (each) =>
    countedOf(each, kernel, extents, seriesGroups),
  );
}

/**
 * Whether the states fit even in the worst case, in which each row adds a group and, for each
 * aggregate, a state, a distinct value and a point of a time series.
 */
export function alwaysFits({ aggregates }: ScanKernel, rows: number, limits: Thresholds): boolean {
  return rows * (1 + 3 * aggregates.length) <= limits.kernelStatesMax;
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

/** Returns how many points of time series are kept for each row. */
function pointsOf(aggregates: readonly KernelAggregate[]): number {
  return aggregates.filter(({ kind }) => kind === 'time-series').length;
}

/**
 * Estimates the work of running a kernel over these splits, in cells. In a tile, each *slice* (a
 * run of rows of one series) has a fixed cost, in addition to that of its rows.
 */
export function kernelCells(kernel: ScanKernel, sources: readonly Split[]): number {
  const { aggregated, filtered } = columnsRead(kernel);
  const bins = kernel.keys.filter(({ kind }) => kind === 'bin').length;
  const filtering = filtered > 0 ? COSTS.filterCells : 0;
  const parsing = aggregated + filtered > 0 ? COSTS.parsingCells * textsParsedBy(kernel) : 0;
  const perRow = readsEdgesOnly(kernel) ? 0 : aggregated + bins + filtering + parsing;
  const perSummed = (1 + kernel.keys.length + kernel.aggregates.length) * COSTS.summedCells;
  const cellsOf = (source: Split): number => {
    switch (source.kind) {
      case 'tile': {
        const { rows, slices } = source.tile.statistics;
        return COSTS.sliceCells * slices + rows * perRow;
      }
      case 'object':
        if (source.usesSummary) return summedCells(source) * perSummed;
        return cachedCells(source.resident) * COSTS.decodedCells;
      case 'overlap':
        return overlapCells([source]) + sumOf([...source.objects, ...source.tiles], cellsOf);
      // These rows are read by the member of the cluster that holds them.
      case 'generation':
        return 0;
    }
  };
  return sumOf(sources, cellsOf);
}

/**
 * Returns an upper bound on the entries of an object's summary. Such an entry, also called a cell,
 * has the precomputed aggregates of one series in one span of time.
 */
export function summedCells({ resident }: ObjectSplit): number {
  return resident.rows / SUMMARY_ROWS_PER_CELL_MIN;
}

/** Returns an upper bound on the cells that are read to deduplicate overlapping tiles. */
export function overlapCells(sources: readonly Split[]): number {
  const tiles = sources.flatMap((source) => (source.kind === 'overlap' ? source.tiles : []));
  return sumOf(
    tiles,
    ({ tile }) => tile.statistics.rows + COSTS.sliceCells * tile.statistics.slices,
  );
}
