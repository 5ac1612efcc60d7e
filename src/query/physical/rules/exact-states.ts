/**
 * Finds the approximate aggregates that are faster to compute exactly. They normally use sketches,
 * which can be merged across threads. If the states are never merged, these can be cheaper:
 *
 *     approx_distinct of strings ─────────────────────────► bitmaps of their ordinals
 *     approx_percentile of varied doubles in many groups ─► lists of their values
 *
 * choose/choose-aggregate.ts calls this for a *kernel* (a filter with a GROUP BY) over many rows.
 * An *ordinal* is the small integer that stands for a string within one thread.
 */

import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { Slabs } from '../../../memory/api.ts';
import {
  binsMax,
  COSTS,
  extentsOf,
  fieldIdOf,
  isInMemory,
  type KernelAggregate,
  type KernelColumn,
  type ScanKernel,
  type Split,
  type Thresholds,
} from '../../../operators/api.ts';
import { sampleOf } from '../../../scan/api.ts';

const SAMPLE_ROWS = 256;

interface ScanSize {
  readonly sources: readonly Split[];
  readonly slabs: Slabs;
  readonly thresholds: Thresholds;
  /** An estimate of the requested rows. */
  readonly rows: number;
  readonly bytesMax: number;
  /** Counts the combinations of the dimensions among the keys. It may return Infinity. */
  readonly seriesGroups: () => number;
}

/** Returns the kernel with exact aggregates in place of such sketches; undefined if it has none. */
export function exactKernel(kernel: ScanKernel, size: ScanSize): ScanKernel | undefined {
  const aggregates = kernel.aggregates.map((each): KernelAggregate => {
    if (each.kind !== 'distinct' && each.kind !== 'percentile') return each;
    const { column } = each;
    if (column.kind !== 'measure') return each;
    if (each.kind === 'distinct')
      return column.type === 'varchar' ? { kind: 'distinct-texts', column } : each;
    const canList = column.type === 'double' && typeof each.at === 'number';
    return canList && hasSmallGroups(kernel, size) && isVaried(column, size)
      ? { ...each, isExact: true }
      : each;
  });
  const isChanged = aggregates.some((each, at) => each !== kernel.aggregates[at]);
  return isChanged ? { ...kernel, aggregates } : undefined;
}

/** Whether lists of all values fit in memory, and the groups are many and of moderate size. */
function hasSmallGroups(
  { keys }: ScanKernel,
  { sources, rows, bytesMax, seriesGroups, thresholds }: ScanSize,
): boolean {
  const { exactGroupsMin, exactRowsPerGroupMax } = thresholds;
  if (rows * COSTS.listedValueBytes > bytesMax) return false;
  const ofSeries = seriesGroups();
  const groups =
    binsMax(keys, extentsOf(sources)) * (ofSeries < Infinity ? ofSeries : COSTS.unlistedGroups);
  return groups >= exactGroupsMin && rows <= groups * exactRowsPerGroupMax;
}

/**
 * Whether a column has many distinct values. With only a hundred or so, as for percentages, a
 * sketch counts them faster than a list stores them. A cached column is varied if it is packed into
 * at least two bytes per value. Rows in memory are if most of a sample's values are distinct.
 */
function isVaried(column: KernelColumn, { sources, slabs }: ScanSize): boolean {
  const cached = sources.flatMap((source) =>
    source.kind === 'object' ? (source.cached?.get(fieldIdOf(column)) ?? []) : [],
  );
  if (cached.length > 0) return sumOf(cached, ({ bytes, values }) => bytes - 2 * values) >= 0;
  const keys = [{ kind: 'value', column } as const];
  const kernel = { keys, aggregates: [], time: {}, seriesFilters: [], rowFilters: [] };
  const sample = sampleOf(kernel, sources.filter(isInMemory), slabs, SAMPLE_ROWS);
  return sample !== undefined && 2 * sample.seen > SAMPLE_ROWS;
}
