/** The functions behind bin() with a zone, an origin or months, and behind FILL. */

import { FILL_BINS_MAX, FILL_ROWS_MAX } from '../../base/limits/query.ts';
import { type BinGrid, binStart, checkWidth, MONTH_MAX } from '../../base/time/bins.ts';
import { defineFunctions } from './define-functions.ts';

/** The starts of the bins from the one that contains `first` to the one that contains `last`. */
function binsToFill(first: bigint, last: bigint, series: bigint, grid: BinGrid): readonly bigint[] {
  checkWidth(grid);
  if (first > last || series === 0n) return [];
  // The estimate rejects a range that is far too long without listing its bins.
  checkFillSize((last - first) / (grid.nanos + BigInt(grid.months) * MONTH_MAX) / 2n, series);
  let start = binStart(last, grid);
  const starts = [start];
  while (start > first && starts.length <= FILL_BINS_MAX) {
    start = binStart(start - 1n, grid);
    starts.push(start);
  }
  checkFillSize(BigInt(starts.length), series);
  return starts.reverse();
}

function checkFillSize(bins: bigint, series: bigint): void {
  const advice = 'Use wider bins or a shorter time range.';
  if (bins > FILL_BINS_MAX) {
    throw new Error(`FILL cannot produce more than ${FILL_BINS_MAX} bins per series. ${advice}`);
  }
  if (bins * series > FILL_ROWS_MAX) {
    throw new Error(
      `FILL cannot produce more than ${FILL_ROWS_MAX} rows, and the query has ${series} series. ${advice}`,
    );
  }
}

export const binFunctions = defineFunctions({
  'fn_bin_start(bigint, bigint, integer, varchar, bigint) -> bigint': (time, ...grid) =>
    binStart(time, gridOf(grid)),
  'fn_fill_bins(bigint, bigint, bigint, bigint, integer, varchar, bigint) -> bigint[]': (
    first,
    last,
    series,
    ...grid
  ) => binsToFill(first, last, series, gridOf(grid)),
});

function gridOf([nanos, months, zone, origin]: [bigint, number, string, bigint]): BinGrid {
  return { nanos, months, zone, origin };
}
