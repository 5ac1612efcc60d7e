/**
 * Tells statements which rows of a materialized view they can change. Those are the rows of its
 * final bins. The others would be computed again, which would undo the change.
 */
import { intersectionOf, without, withoutAll } from '../../base/numbers/intervals.ts';
import { EARLIEST_MS, type MsRange } from '../../base/time/ms-ranges.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { TableEntry } from '../tables/entries.ts';
import { retentionHorizonMs } from '../tables/retention.ts';
import {
  finalBins,
  isMaterialized,
  liveBins,
  type MaterializedView,
  pendingBins,
  sealedSpans,
  sourceOf,
  storedRetention,
} from './materialized-views.ts';
import { binsAround, longestBinMs } from './view-bins.ts';

/**
 * Returns the bins that follow the source, and whether any bin that can have rows is final. A table
 * has no such bins, and neither has a view whose source is gone.
 */
export function followingBins(
  state: Pick<CatalogState, 'tables' | 'tiles'>,
  view: TableEntry,
  nowMs: number,
): { readonly following: readonly MsRange[]; readonly hasFinalBins: boolean } {
  const source = sourceOf(state, view);
  if (!isMaterialized(view) || source === undefined) return { following: [], hasFinalBins: false };
  const { materialization } = view;
  const { finalBeforeMs } = materialization;
  // The oldest tile begins long before any time at which it accepts rows.
  const writableMs = retentionHorizonMs(storedRetention(state, source), nowMs);
  const used: readonly MsRange[] = [
    [finalBeforeMs, Infinity],
    ...pendingBins(materialization),
    ...without(liveBins(state, view), [-Infinity, writableMs]),
    ...sealedSpans(state, source.id, [-Infinity, finalBeforeMs]).map(({ range }) => range),
  ];
  const following = withoutAll(
    used.map((range) => binsAround(range, materialization)),
    finalBins(materialization),
  );
  return { following, hasFinalBins: finalBeforeMs > EARLIEST_MS + longestBinMs(materialization) };
}

export function finalBinsWithin(view: MaterializedView, times: MsRange): readonly MsRange[] {
  return intersectionOf(finalBins(view.materialization), [times]);
}

/** Returns the time from which no bin of the view is final. */
export function finalUntilMs({ materialization }: MaterializedView): number {
  return materialization.finalBeforeMs;
}
