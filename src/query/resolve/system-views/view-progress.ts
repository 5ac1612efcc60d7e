/** Measures how far the backfill or refresh of a materialized view has come. */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import {
  type AccountState,
  binCount,
  type MaterializedView,
  pendingBins,
  sealedSpans,
} from '../../../catalog/api.ts';

/**
 * Returns the number of bins that await a refresh, and the share of the source's sealed rows that
 * are in other bins. An object counts in proportion to its time.
 */
export function progressOf(state: AccountState, { materialization }: MaterializedView) {
  const pending = pendingBins(materialization);
  const staleBins = sumOf(pending, (range) => binCount(range, materialization));
  if (staleBins === 0) return { staleBins, progress: 1 };
  const spans = sealedSpans(state, materialization.source);
  const staleRows = sumOf(spans, ({ range: [first, end], rows }) => {
    const ms = sumOf(pending, ([from, until]) =>
      Math.max(0, Math.min(end, until) - Math.max(first, from)),
    );
    return (rows * ms) / (end - first);
  });
  return {
    staleBins,
    progress: Math.max(0, 1 - staleRows / (sumOf(spans, ({ rows }) => rows) || 1)),
  };
}
