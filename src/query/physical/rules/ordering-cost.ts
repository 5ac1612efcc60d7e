/** Decides whether a kernel can read rows in time order more cheaply than SQL sorts them. Pure. */

import { sumOf } from '../../../base/arithmetic.ts';
import { rowsOf, type Thresholds } from '../../../operators/api.ts';
import type { TileSources } from '../../../scan/api.ts';
import { hotOf } from './sources.ts';

export function isCheapToOrder(
  sources: TileSources,
  { orderedSeriesMax, lateShareMax, lateRowsMin }: Thresholds,
): boolean {
  const hot = hotOf(sources);
  if (sumOf(hot, ({ statistics }) => statistics.series) > orderedSeriesMax) return false;
  const late = sources.overlaps.reduce((sum, overlap) => {
    const sizes = overlap.hot.map(({ statistics }) => statistics.rows);
    return sum + rowsOf(overlap.hot.map(({ statistics }) => statistics)) - Math.max(...sizes);
  }, 0);
  const rows = rowsOf(hot.map(({ statistics }) => statistics));
  return late <= Math.max(lateRowsMin, rows * lateShareMax);
}
