/** Decides whether a kernel can read rows in time order more cheaply than SQL sorts them. Pure. */
import { sumOf } from '../../../base/arithmetic.ts';
import { ORDERED_SERIES_MAX } from '../../../base/limits/query.ts';
import { rowsOf, type TileSources } from '../../../scan/api.ts';
import { hotOf } from '../../physical/scanned-table.ts';

/**
 * Above this fraction of out-of-order rows, sorting all rows in SQL is faster than handling each
 * late row in a kernel. Up to LATE_ROWS_MIN late rows are always accepted.
 */
const LATE_SHARE_MAX = 1 / 150;
const LATE_ROWS_MIN = 500;

export function isCheapToOrder(sources: TileSources): boolean {
  const hot = hotOf(sources);
  if (sumOf(hot, ({ statistics }) => statistics.series) > ORDERED_SERIES_MAX) return false;
  const late = sources.overlaps.reduce((sum, overlap) => {
    const sizes = overlap.hot.map(({ statistics }) => statistics.rows);
    return sum + rowsOf(overlap.hot.map(({ statistics }) => statistics)) - Math.max(...sizes);
  }, 0);
  const rows = rowsOf(hot.map(({ statistics }) => statistics));
  return late <= Math.max(LATE_ROWS_MIN, rows * LATE_SHARE_MAX);
}
