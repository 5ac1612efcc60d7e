/**
 * Finds the bins that 0.4.0 made final before they had ended, so that they ignored new rows. That
 * happened to a new view whose bins are longer than its source's retention, and to a dropped view.
 */
import { withoutAll } from '../../base/numbers/intervals.ts';
import { type MsRange, wholeBins } from '../../base/time/ms-ranges.ts';
import type { CatalogState } from '../catalog-state.ts';
import { retentionHorizonMs } from '../tables/retention.ts';
import { type MaterializedView, sealedSpans } from './materialized-views.ts';
import type { BinsReopened } from './view.ts';

/** Returns undefined if there are none. A stored bin stays final, as it may be the only copy. */
export function binsToReopen(
  state: Pick<CatalogState, 'tables' | 'tiles'>,
  { id, createdMs, materialization }: MaterializedView,
  nowMs: number,
): BinsReopened | undefined {
  const { binMs, finalBeforeMs, sinceMs, open } = materialization;
  const source = state.tables.get(materialization.source);
  if (open !== undefined || source === undefined) return undefined;
  const whole = (range: MsRange) => wholeBins(range, binMs);
  const omittedMs = Math.max(createdMs, retentionHorizonMs(source.retention, nowMs));
  const fromMs = finalBeforeMs === sinceMs ? Math.min(omittedMs, nowMs) : nowMs;
  if (finalBeforeMs <= fromMs) return undefined;
  const early = whole([fromMs, finalBeforeMs]);
  const stored = sealedSpans(state, id, early).map(({ range }) => whole(range));
  const bins = withoutAll([early], stored);
  // Version 0.4.0 kept no record of what has expired.
  const partial = withoutAll(bins, [[whole([nowMs, nowMs])[1], Infinity]]);
  return bins.length === 0 ? undefined : { view: id, bins, partial };
}
