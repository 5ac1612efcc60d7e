/**
 * Estimates how many groups an aggregate will have, by grouping a sample of its rows in memory. The
 * planner and remote/fragment-runner.ts use that to choose how to run the aggregate. A *kernel*
 * describes the aggregate: its filters, its GROUP BY keys and its aggregate functions.
 *
 * A sample is needed above all for keys that vary within a series, such as a string measure,
 * because the number of series does not bound their cardinality:
 *
 *     sample   idle idle error idle service      3 values are seen, 2 of them only once
 *
 * The fraction of all rows with an unseen value is about the fraction of the sample whose value was
 * seen once (the Good-Turing estimate). At worst, each of these rows has a unique value.
 */

import { type Slabs, sampledSnapshot } from '../../memory/api.ts';
import {
  countedTextsOf,
  extentsOf,
  isInMemory,
  RunFailure,
  rowsOf,
  type SampledValues,
  type ScanKernel,
  type Split,
  textsParsed,
  valueKeysOf,
} from '../../operators/api.ts';
import { KernelRun } from '../kernel/kernel-run.ts';
import { TileDictionaries } from '../read/tile-dictionaries.ts';
import { openTile } from './open-tiles.ts';

const SAMPLE_ROWS = 1024;
/** Below this row count, even a unique value per row is cheap. */
export const SAMPLED_ROWS_MIN = 16 * SAMPLE_ROWS;
/** Added to the count of values seen once, as a margin for sampling error. */
const SAMPLING_MARGIN_ROWS = 3;

/** The groups of a sample. */
export interface Sample extends SampledValues {
  /** The number of sampled rows in each group. */
  readonly counts: Float64Array;
  /** The number of rows that each sampled one stands for. */
  readonly step: number;
}

/**
 * Estimates the distinct combinations of the keys that vary within a series and of the strings that
 * the kernel counts exactly. Returns undefined if there are no such columns, or no sample is taken.
 */
export function sampledValues(
  kernel: ScanKernel,
  sources: readonly Split[],
  slabs: Slabs,
): SampledValues | undefined {
  const keys = [...valueKeysOf(kernel), ...countedTextsOf(kernel)];
  return keys.length === 0 ? undefined : sampleOf({ ...kernel, keys }, sources, slabs, SAMPLE_ROWS);
}

/** With fewer series, even a group for each is cheap to merge. */
const SERIES_MIN = 1000;

/**
 * Estimates the number of groups when many series are grouped by their dimensions or measure name.
 * Returns undefined unless the sample shows that the groups are few.
 */
export function sampledSeriesGroups(
  kernel: ScanKernel,
  sources: readonly Split[],
  slabs: Slabs,
): number | undefined {
  const keys = kernel.keys.filter(({ kind }) => kind === 'series');
  if (keys.length === 0 || extentsOf(sources).every(({ series }) => series < SERIES_MIN))
    return undefined;
  const sample = sampleOf({ ...kernel, keys, rowFilters: [] }, sources, slabs, SAMPLE_ROWS / 4);
  return sample && sample.seen < SAMPLE_ROWS / 8 ? 2 * sample.seen : undefined;
}

/**
 * Groups about `size` evenly spaced rows. Returns undefined if the rows are few or not all in
 * memory, if a key would have to parse strings, or if evaluating a row fails.
 */
export function sampleOf(
  kernel: ScanKernel,
  sources: readonly Split[],
  slabs: Slabs,
  size: number,
): Sample | undefined {
  if (valueKeysOf(kernel).some(({ column }) => textsParsed(column) > 0)) return undefined;
  const rows = rowsOf(extentsOf(sources));
  if (rows < SAMPLED_ROWS_MIN || !sources.every(isInMemory)) return undefined;
  const step = Math.ceil(rows / size);
  const thread = { slabs, dictionaries: new TileDictionaries() };
  const tiles = sources
    .flatMap((source) => (source.kind === 'overlap' ? source.tiles : source))
    .flatMap((source) => (source.kind === 'tile' ? sampledSnapshot(source.tile, step) : []))
    .map((tile, place) => ({ ...openTile(thread, { tile, place }, place), ranges: undefined }));
  // This runs in the main thread, for which regular expressions and string functions may take too
  // long, so filters that have them are left out. So are semi-joins, whose sub-queries have not
  // run.
  const seriesFilters = kernel.seriesFilters.filter((filter) => textsParsed(filter) === 0);
  const rowFilters = kernel.rowFilters.filter(
    (filter) => textsParsed(filter) === 0 && filter.kind !== 'in-scan',
  );
  const keys = kernel.keys.map((key) => {
    const hasPattern = key.kind === 'value' && key.functions?.some((each) => 'pattern' in each);
    return hasPattern ? { kind: key.kind, column: key.column } : key;
  });
  const run = new KernelRun(
    { ...kernel, keys, seriesFilters, rowFilters, aggregates: [{ kind: 'count-rows' }] },
    tiles,
  );
  try {
    run.nextBlock();
  } catch (error) {
    // The row that fails may be one that a newer version replaces.
    if (error instanceof RunFailure) return undefined;
    throw error;
  }
  const { groups: seen, states } = run.partial();
  const counts = states[0]?.['counts'] as Float64Array;
  const once = counts.filter((count) => count === 1).length;
  return { seen, unseen: (once + SAMPLING_MARGIN_ROWS) * step, counts, step };
}
