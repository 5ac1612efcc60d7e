/** Determines the times at which a seal changes a table's objects, for its materialized views. */
import type { Nanos, TableId } from '../../base/brand.ts';
import { STALE_RANGES_MAX } from '../../base/limits/views.ts';
import { unionOf } from '../../base/numbers/intervals.ts';
import { type MsRange, msRangeOf, wholeBins } from '../../base/time/ms-ranges.ts';
import { binsOf, type Catalog, viewsOf } from '../../catalog/api.ts';
import type { MemoryStore, TileSnapshot } from '../../memory/api.ts';

/**
 * A generation with more rows counts as one range, because each bin costs a walk over its series.
 */
const LISTED_ROWS_MAX = 5000;

/**
 * Returns ranges that contain all rows of the snapshots. If the table has views, the ranges leave
 * out their bins between a few late rows.
 */
export function changedTimes(
  {
    catalog: { state },
    memory,
  }: {
    readonly catalog: Pick<Catalog, 'state'>;
    readonly memory: Pick<MemoryStore, 'snapshot' | 'usageOf'>;
  },
  table: TableId,
  snapshots: readonly TileSnapshot[],
): readonly MsRange[] {
  const entry = state.tables.get(table);
  const bins = (entry ? viewsOf(state, entry) : []).map((view) => binsOf(view).binMs);
  const binMs = Math.min(...bins);
  const ranges: MsRange[] = [];
  for (const { statistics, descriptor } of snapshots) {
    const { rows, maxTime: last } = statistics;
    const isListed = bins.length > 0 && rows <= LISTED_ROWS_MAX && holdsRows(memory, descriptor);
    let first = statistics.minTime;
    while (first !== undefined && last !== undefined) {
      if (!isListed || ranges.length >= STALE_RANGES_MAX) {
        ranges.push(msRangeOf(first, last));
        break;
      }
      const bin = wholeBins(msRangeOf(first, first), binMs);
      const fromTime = (BigInt(bin[1]) * 1_000_000n) as Nanos;
      const inBin = timesIn(memory, descriptor.generation, first, fromTime);
      ranges.push(msRangeOf(first, inBin.maxTime ?? first));
      if (fromTime > last) break;
      first = timesIn(memory, descriptor.generation, fromTime, (last + 1n) as Nanos).minTime;
    }
  }
  return unionOf(ranges, STALE_RANGES_MAX);
}

/** A member that has lost the shard meanwhile may have discarded the rows. */
function holdsRows(
  memory: Pick<MemoryStore, 'usageOf'>,
  { generation, statistics }: TileSnapshot['descriptor'],
): boolean {
  return (memory.usageOf(generation)?.rows ?? 0) >= statistics.rows;
}

function timesIn(
  memory: Pick<MemoryStore, 'snapshot'>,
  generation: TileSnapshot['descriptor']['generation'],
  fromTime: Nanos,
  untilTime: Nanos,
): TileSnapshot['statistics'] {
  const snapshot = memory.snapshot(generation, { fromTime, untilTime });
  snapshot.release();
  return snapshot.statistics;
}
