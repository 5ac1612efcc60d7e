/**
 * Estimates how many rows of an object (a Parquet file) fall within the times and dimension values
 * that a scan requests. The planner's cost rules use this. It needs only the object's metadata in
 * the tile index, and assumes that rows are spread evenly over time and over dimension values.
 */

import { larger, smaller, sumOf } from '../../../base/numbers/arithmetic.ts';
import type { RowBounds } from '../../../base/types.ts';
import { COSTS } from '../../../operators/api.ts';
import type { TileObject } from '../../../tiles/api.ts';

/** Estimates how many rows of the object are requested. */
export function requestedRows(object: TileObject, request: RowBounds): number {
  const { minTime, maxTime } = object;
  const from = larger(minTime, request.fromTime);
  const until = smaller(maxTime + 1n, request.untilTime);
  return (rowsOfSeries(object, request) * Number(until - from)) / Number(maxTime - minTime + 1n);
}

/**
 * Estimates the rows that have to be decoded. An object's summary says where each series is in the
 * file. Without a summary, all rows are decoded.
 */
export function decodedRows(objects: readonly TileObject[], request: RowBounds): number {
  return sumOf(objects, (object) =>
    hasSummary(object) ? requestedRows(object, request) : object.rows,
  );
}

/** Objects whose tile index entry does not say are assumed to have a summary. */
function hasSummary({ summarySpanNanos, base }: TileObject): boolean {
  return (base?.summarySpanNanos ?? summarySpanNanos) !== 0n;
}

/** Estimates how many rows the requested series have in the object. */
function rowsOfSeries({ rows, dimensionValues }: TileObject, request: RowBounds): number {
  let share = 1;
  for (const [id, values] of request.dimensions ?? []) {
    const all = dimensionValues.get(id);
    share *= Math.min(
      1,
      all ? values.length / all.length : values.length * COSTS.unlistedValueShare,
    );
  }
  return rows * share;
}
