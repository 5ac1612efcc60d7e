/**
 * Estimates how many distinct strings a kernel (a filter with a GROUP BY) has to group, count or
 * join. choose/choose-aggregate.ts picks its strategy by the answer:
 *
 *     few      ordinary aggregation, in which the groups of several threads are merged
 *     many     the mode `ordinals`, which gives each string a small integer and merges nothing
 *     unique   SQL, because numbering the strings pays only if they are repeated
 *
 * The column cache knows the number of distinct strings in each of its columns. For tiles (rows in
 * memory), that number is estimated from a sample.
 */

import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { Slabs } from '../../../memory/api.ts';
import {
  countedTextsOf,
  extentsOf,
  fieldIdOf,
  type KernelAggregate,
  keyType,
  type ObjectSplit,
  readsBySeries,
  refersToRows,
  rowsOf,
  type ScanKernel,
  type Split,
  semiJoinsOf,
  type Thresholds,
  valueKeysOf,
} from '../../../operators/api.ts';
import { type Sample, sampleOf } from '../../../scan/api.ts';

/** The main thread groups this many rows in a few milliseconds. */
const SAMPLE_ROWS_MAX = 4096;
/** The states of these aggregates have no fixed size, and do not report it. */
const GROWING: ReadonlySet<KernelAggregate['kind']> = new Set([
  'percentile',
  'distinct',
  'time-series',
]);

/**
 * Whether the kernel's aggregates allow the mode `ordinals`. It gives up when its groups exceed a
 * memory limit, so the size of each aggregate's state must be known.
 */
export function canRunOnOrdinals(kernel: ScanKernel, objects: readonly ObjectSplit[]): boolean {
  const isGrowing = kernel.aggregates.some(
    (each) => GROWING.has(each.kind) && !('isExact' in each),
  );
  return !(isGrowing || (objects.length > 0 && refersToRows(kernel)) || readsBySeries(kernel));
}

/** Returns the strings that get ordinals, as if they were all keys. */
function textKeysOf(kernel: ScanKernel) {
  const joined = semiJoinsOf(kernel).map(({ column }) => ({ kind: 'value', column }) as const);
  const keys = valueKeysOf({ keys: [...kernel.keys, ...countedTextsOf(kernel), ...joined] });
  return keys.filter((key) => keyType(key) === 'varchar');
}

/** Classifies the strings that a kernel groups, counts or joins, by the objects' cached columns. */
export function cachedTexts(
  kernel: ScanKernel,
  objects: readonly ObjectSplit[],
  { manyTextsMin, uniqueShareMin }: Thresholds,
): 'few' | 'many' | 'unique' {
  let hasMany = false;
  for (const { column, functions } of textKeysOf(kernel)) {
    if (column.kind !== 'measure') continue;
    const columns = objects.flatMap(({ cached }) => cached?.get(fieldIdOf(column)) ?? []);
    if (columns.every(({ texts }) => texts < manyTextsMin)) continue;
    const share = sumOf(columns, ({ texts }) => texts) / sumOf(columns, ({ values }) => values);
    // Functions of unique strings usually have few results, and are worth computing in parallel.
    if (share > uniqueShareMin) return functions ? 'few' : 'unique';
    hasMany = true;
  }
  return hasMany ? 'many' : 'few';
}

/**
 * Classifies those strings by a sample of the rows in memory. It only tells whether they are nearly
 * unique, so it never returns `few`. Returns undefined if there are no such strings, or no sample.
 */
export function sampledTexts(
  kernel: ScanKernel,
  sources: readonly Split[],
  { slabs, thresholds }: { readonly slabs: Slabs; readonly thresholds: Thresholds },
): 'many' | 'unique' | undefined {
  if (textKeysOf(kernel).length === 0) return undefined;
  // The repeats in a sample grow with the square of its size. At the threshold it has about eight.
  const size = Math.min(SAMPLE_ROWS_MAX, 2 * Math.sqrt(rowsOf(extentsOf(sources))));
  const others = textKeysOf({ ...kernel, keys: [] }).map((key) => [key]);
  for (const keys of valueKeysOf(kernel).length > 0 ? [kernel.keys, ...others] : others) {
    const sample = sampleOf({ ...kernel, keys }, sources, slabs, size);
    if (sample === undefined) return undefined;
    if (isNearlyUnique(sample, thresholds)) return 'unique';
  }
  return 'many';
}

/**
 * Whether the sampled rows have fewer than `rowsPerTextMin` rows for each distinct value. The
 * distinct values are estimated from those seen once and twice (Chao1), which is too low if their
 * frequencies are skewed. The sample has every `step`-th row.
 */
function isNearlyUnique({ counts, seen, step }: Sample, { rowsPerTextMin }: Thresholds): boolean {
  const once = counts.filter((count) => count === 1).length;
  const twice = counts.filter((count) => count === 2).length;
  const values = seen + (once * (once - 1)) / (2 * (twice + 1));
  const isRepeated = twice > 0 || 2 * once < seen;
  return !isRepeated || values * rowsPerTextMin > step * sumOf([...counts], (count) => count);
}
