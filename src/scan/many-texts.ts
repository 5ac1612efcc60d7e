/**
 * Decides whether a kernel groups or counts strings with many distinct values, by their ordinals.
 *
 *     they are nearly unique ─────────────────► SQL, because ordinals pay only for repeated strings
 *     plain keys, mostly in objects ──────────► SQL, which reads their files on all its threads
 *     at worst, they would exceed the memory ─► SQL, which can spill
 *     otherwise ──────────────────────────────► a kernel, in one thread
 */
import { sumOf } from '../base/arithmetic.ts';
import { KERNEL_TEXT_BYTES_MAX } from '../base/limits/query.ts';
import type { Slabs } from '../memory/api.ts';
import type { FragmentSource } from './fragment/fragment.ts';
import { textsParsed } from './kernel/map-columns.ts';
import {
  countedTextsOf,
  type KernelAggregate,
  type ScanKernel,
  valueKeysOf,
} from './kernel/scan-kernel.ts';
import { keyType } from './kernel/states/aggregate-states.ts';
import { extentsOf, rowsOf } from './kernel-extents.ts';
import { type Sample, sampleOf } from './sampled-values.ts';

/** Values are nearly unique if they have fewer rows than this on average. */
const ROWS_PER_VALUE_MIN = 4;
/** The main thread groups this many rows in a few milliseconds. */
const SAMPLE_ROWS_MAX = 4096;
/** The memory of a group or an ordinal, without strings, and that of an aggregate's state. */
const VALUE_BYTES = 64;
const STATE_BYTES = 32;
/** The states of these aggregates have no fixed size. */
const GROWING: ReadonlySet<KernelAggregate['kind']> = new Set([
  'percentile',
  'distinct',
  'time-series',
]);

export function fitsOrdinals(
  kernel: ScanKernel,
  sources: readonly FragmentSource[],
  { slabs, bytesMax = Infinity }: { readonly slabs: Slabs; readonly bytesMax: number | undefined },
): boolean {
  const { keys, aggregates } = kernel;
  const counted = countedTextsOf(kernel);
  const hasTexts = [...valueKeysOf(kernel), ...counted].some((key) => keyType(key) === 'varchar');
  if (!hasTexts || aggregates.some(({ kind }) => GROWING.has(kind))) return false;
  const rows = rowsOf(extentsOf(sources));
  const hot = sources.filter((source) => source.kind !== 'tile' || source.tile.generation !== 0);
  const isPlain = counted.length === 0 && textsParsed(keys) === 0;
  if (isPlain && 2 * rowsOf(extentsOf(hot)) < rows) return false;
  // The repeats in a sample grow with the square of its size. At the threshold it has about eight.
  const size = Math.min(SAMPLE_ROWS_MAX, 2 * Math.sqrt(rows));
  // Each row may add a word to a bitmap.
  let bytes = rows * counted.length * STATE_BYTES;
  for (const own of [keys, ...counted.map((key) => [key])]) {
    const sample = sampleOf({ ...kernel, keys: own }, sources, slabs, size);
    if (sample === undefined || isNearlyUnique(sample)) return false;
    const states = own === keys ? aggregates.length : 0;
    bytes +=
      (sample.seen + sample.unseen) * (sample.textBytes + VALUE_BYTES + states * STATE_BYTES);
    if (bytes > Math.min(bytesMax, KERNEL_TEXT_BYTES_MAX)) return false;
  }
  return true;
}

/** Uses the Chao1 estimate of distinct values, which is too low if their frequencies are skewed. */
function isNearlyUnique({ counts, seen, step }: Sample): boolean {
  const once = counts.filter((count) => count === 1).length;
  const twice = counts.filter((count) => count === 2).length;
  const values = seen + (once * (once - 1)) / (2 * (twice + 1));
  const isRepeated = twice > 0 || 2 * once < seen;
  return !isRepeated || values * ROWS_PER_VALUE_MIN > step * sumOf([...counts], (count) => count);
}
