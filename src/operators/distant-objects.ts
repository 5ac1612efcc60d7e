/**
 * Finds the objects (Parquet files) on the right side of an ASOF join that may not have to be read.
 *
 * A join on `left.time >= right.time` needs the latest right row at or before each left row, which
 * may be arbitrarily old. Objects that end before the first left row are *distant*: the join
 * decodes them from the nearest on, and stops once every key has a row. For `<` and `<=`, the same
 * goes for objects that begin after the last left row.
 *
 * scan/execute/by-series/open-partitions.ts reads them that way. The planner leaves them out of its
 * memory estimate, and file-reads.ts does not have them fetched in advance.
 */
import { larger, smaller } from '../base/numbers/arithmetic.ts';
import { extentsOf, timesOf } from './extents.ts';
import type { TimeRange } from './filter.ts';
import { type BySeries, type Scan, scanOf } from './operators.ts';
import { isInMemory, type ObjectSplit, type Split } from './splits.ts';

export interface DistantObjects {
  /** The times before all left rows, or after them if the join looks forward in time. */
  readonly beyond: TimeRange;
  /** The uncached objects that have only such times, the nearest first. */
  readonly objects: readonly ObjectSplit[];
}

/** Returns undefined unless the scan is the right side of a join, and has such objects. */
export function distantObjects(operator: BySeries, scan: Scan): DistantObjects | undefined {
  let join = operator.input;
  while (!(join.kind === 'asof-join' && join.right.input === scan)) {
    if (join.kind === 'partition') return undefined;
    join = join.input;
  }
  const times = scanOf(operator).splits.flatMap(requestedTimes);
  if (times.length === 0) return undefined;
  const isEarlier = join.operator.startsWith('>');
  const edge = times.reduce(isEarlier ? smaller : larger);
  const distanceOf = ({ resident }: ObjectSplit) =>
    isEarlier ? edge - resident.maxTime : resident.minTime - edge;
  const objects = scan.splits
    .flatMap((split) => (split.kind === 'object' && !isInMemory(split) ? split : []))
    .filter((object) => distanceOf(object) > 0n)
    .sort((a, b) => Number(distanceOf(a) - distanceOf(b)));
  const beyond = isEarlier ? { until: edge } : { from: edge + 1n };
  return objects.length > 0 ? { beyond, objects } : undefined;
}

/** Returns times whose minimum and maximum enclose all requested rows of the split. */
function requestedTimes(split: Split): readonly bigint[] {
  if (split.kind === 'overlap') return [...split.objects, ...split.tiles].flatMap(requestedTimes);
  const times = timesOf(extentsOf([split]));
  if (times === undefined) return [];
  if (split.kind !== 'object') return [times.first, times.last];
  return [larger(times.first, split.rows.fromTime), smaller(times.last, split.rows.untilTime)];
}
