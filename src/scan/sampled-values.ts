/**
 * Estimates how many different values the key of a kernel has that differs within a series, by
 * grouping a sample of the rows.
 *
 *     sample   idle idle error idle service      3 values are seen, 2 of them only once
 *
 * About as large a share of all rows has values that were not seen, as that of the sample whose
 * value was seen once (Good and Turing). At worst each of these rows has a value of its own.
 */
import { type Slabs, sampledSnapshot } from '../memory/api.ts';
import type { Source } from './fragment/fragment.ts';
import { openTile, TileDictionaries } from './fragment/read-fragment.ts';
import { KernelRun } from './kernel/kernel-run.ts';
import { type ScanKernel, valueKeyOf } from './kernel/scan-kernel.ts';
import { extentsOf, isInMemory, rowsOf, type SampledValues } from './kernel-extents.ts';
import { RunFailure } from './run-failure.ts';

const SAMPLE_ROWS = 1024;
/** With fewer rows even a value for each of them costs little. */
const ROWS_MIN = 16 * SAMPLE_ROWS;
/** Rows that count as seen once besides, as chance may have left them out of the sample. */
const UNLUCKY_ROWS = 3;

/** Returns undefined if there is no such key, or few rows, or rows that are not in memory. */
export function sampledValues(
  kernel: ScanKernel,
  sources: readonly Source[],
  slabs: Slabs,
): SampledValues | undefined {
  const key = valueKeyOf(kernel);
  if (key === undefined || kernel.window !== undefined) return undefined;
  const rows = rowsOf(extentsOf(sources));
  if (rows < ROWS_MIN || !sources.every(isInMemory)) return undefined;
  const step = Math.ceil(rows / SAMPLE_ROWS);
  const thread = { slabs, dictionaries: new TileDictionaries() };
  const tiles = sources
    .flatMap((source) => (source.kind === 'contest' ? source.tiles : source))
    .flatMap((source) => (source.kind === 'tile' ? sampledSnapshot(source.tile, step) : []))
    .map((tile, place) => ({ ...openTile(thread, { tile, place }, place), ranges: undefined }));
  const run = new KernelRun(
    { ...kernel, keys: [key], aggregates: [{ kind: 'count-rows' }] },
    tiles,
  );
  try {
    run.nextBlock();
  } catch (error) {
    // The row that fails may be one that a newer version replaces.
    if (error instanceof RunFailure) return undefined;
    throw error;
  }
  const counts = run.partial().states[0]?.['counts'] as Float64Array;
  const once = counts.filter((count) => count === 1).length;
  return { seen: counts.length, unseen: (once + UNLUCKY_ROWS) * step };
}
