/**
 * Speeds up `GROUP BY bin(time, …) ORDER BY <that bin> LIMIT n`. The first n groups are in the
 * newest or the oldest time bins, so the aggregate reads only a window of those bins, and a longer
 * window only if it finds too few groups. query/execute/run/plan-execution.ts tries the windows in
 * turn, and placement.ts uses the first to estimate the cost.
 *
 *     rows      ├──────────────────────────────────────┤
 *     newest 5 bins                             └──┴───┘  5 groups? done
 *     40 bins                   └──────────────────────┘  5 groups? done
 *     all
 *
 * The result of a shorter window is exact. The window begins and ends at the edge of a bin, so its
 * groups are complete, and all groups outside of it come later in the order.
 */

import { noOtherFields } from '../../base/fast-paths.ts';
import { floorDiv } from '../../base/numbers/arithmetic.ts';
import {
  type Aggregate,
  extentsOf,
  isDivisible,
  isInMemory,
  kernelOf,
  narrowed,
  timesOf,
} from '../../operators/api.ts';
import type { DirectResult } from '../plan/api.ts';
export interface NearBins {
  /** The aggregate, with its scan restricted to the window. */
  readonly aggregate: Aggregate;
  /** If the window has fewer groups than this, it is too short. */
  readonly groupsWanted: number;
  /** The window's share of the whole time, 0 … 1. */
  readonly share: number;
}

/** Each window is this many times as long as the one before. */
const WIDENING = 8n;

/** Yields windows of growing length. The caller reads everything if none of them is enough. */
export function* nearBins(aggregate: Aggregate, direct: DirectResult): Generator<NearBins> {
  const { order, limit, offset = 0n, mayReadTopBins, ...columns } = direct;
  // Output columns are computed from one group each.
  const { outputs: _outputs, computed: _computed, ...rest } = columns;
  noOtherFields(rest);
  const { keys, input, gathered } = aggregate;
  const { splits: sources, filter } = input;
  const [first] = order;
  const key = first && keys[first.column];
  if (!mayReadTopBins || limit === undefined || key?.kind !== 'bin') return;
  // Gathered groups were computed from all times by other threads or processes, so they cannot be
  // restricted to a window.
  if (gathered !== undefined || !sources.every(isInMemory)) return;
  if (!isDivisible(kernelOf(aggregate))) return;
  const times = timesOf(extentsOf(sources));
  if (times === undefined) return;
  const requested = limit + offset;
  const oldestBin = floorDiv(times.first, key.nanos);
  const newestBin = floorDiv(times.last, key.nanos);
  for (let bins = requested; bins > 0n && bins <= (newestBin - oldestBin) / 2n; bins *= WIDENING) {
    const near = first?.descending
      ? { from: (newestBin - bins + 1n) * key.nanos }
      : { until: (oldestBin + bins) * key.nanos };
    const time = narrowed(filter.time, near);
    const within = sources.filter((source) => {
      const { first, last } = timesOf(extentsOf([source])) ?? times;
      return (time.from ?? last) <= last && first < (time.until ?? first + 1n);
    });
    yield {
      aggregate: { ...aggregate, input: { ...input, splits: within, filter: { ...filter, time } } },
      groupsWanted: Number(requested),
      share: Number(bins) / Number(newestBin - oldestBin + 1n),
    };
  }
}

/** Whether this optimisation applies to the aggregate. */
export function readsNearBins(aggregate: Aggregate, direct: DirectResult): boolean {
  return direct.limit !== undefined && !nearBins(aggregate, direct).next().done;
}
