/**
 * Estimates how many rows, series, time bins and groups a scan has, from statistics alone. The
 * planner's cost estimates are based on these numbers. Each input of a scan (a *split*, see
 * splits.ts) is first reduced to an *extent*: its rows, its series and its range of time.
 */

import { larger, smaller, sumOf } from '../base/numbers/arithmetic.ts';
import { type ScanKernel, valueKeysOf } from './kernel.ts';
import type { ObjectSplit, Split } from './splits.ts';
import { COSTS } from './thresholds.ts';

/** The size of a source. The numbers may be upper bounds. */
export interface Extent {
  readonly rows: number;
  readonly series: number;
  readonly minTime: bigint | undefined;
  readonly maxTime: bigint | undefined;
}

/**
 * Estimates the groups of a GROUP BY as series × time bins × values of the other keys. This is not
 * a strict bound: it assumes that the extents have the same series, and that each key which is a
 * measure has COSTS.keyValues values.
 */
export function groupsMax({ keys }: Pick<ScanKernel, 'keys'>, extents: readonly Extent[]): number {
  if (keys.length === 0) return 1;
  const isBySeries = keys.some(({ kind }) => kind === 'series');
  const series = isBySeries ? extents.reduce((most, each) => Math.max(most, each.series), 0) : 1;
  const values = COSTS.keyValues ** valueKeysOf({ keys }).length;
  return Math.min(rowsOf(extents), series * binsMax(keys, extents) * values);
}

/**
 * Whether the rows are grouped by both series and time bin. Sources that cover different times or
 * series then have few groups in common.
 */
export function isBySeriesAndTime({ keys }: Pick<ScanKernel, 'keys'>): boolean {
  return (['series', 'bin'] as const).every((kind) => keys.some((key) => key.kind === kind));
}

/** Returns the extents of splits. Rows that another member of the cluster holds are left out. */
export function extentsOf(sources: readonly Split[]): readonly Extent[] {
  const extents: Extent[] = [];
  for (const split of sources) {
    if (split.kind === 'tile') extents.push(split.tile.statistics);
    else if (split.kind === 'object') extents.push(extentOf(split));
    else if (split.kind === 'overlap')
      extents.push(...extentsOf([...split.objects, ...split.tiles]));
  }
  return extents;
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

/** Returns the number of bins that rows can fall into: 1 if the kernel does not group by bins. */
export function binsMax(keys: ScanKernel['keys'], extents: readonly Extent[]): number {
  const bin = keys.find((key) => key.kind === 'bin');
  if (bin === undefined) return 1;
  const times = timesOf(extents);
  return times === undefined ? 0 : Number((times.last - times.first) / bin.nanos) + 2;
}

/**
 * If the tile index has no count of the series, each is assumed to have COSTS.rowsPerSeries rows.
 */
function extentOf({ resident, rows: { fromTime, untilTime } }: ObjectSplit): Extent {
  const { rows, minTime, maxTime } = resident;
  return {
    rows,
    series: resident.series ?? Math.ceil(rows / COSTS.rowsPerSeries),
    minTime: larger(minTime, fromTime),
    maxTime: smaller(maxTime, untilTime - 1n),
  };
}
