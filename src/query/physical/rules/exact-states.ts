/**
 * Replaces the sketches that a single thread beats with exact states:
 *
 *     approx_distinct of strings ─────────────────────────► bitmaps of their ordinals
 *     approx_percentile of varied doubles in many groups ─► lists of their values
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

/** Returns undefined if the kernel has no such sketches. */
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

/** A sketch counts a hundred distinct values, such as percentages, faster than a list takes them. */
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
