/**
 * Computes window frames for window-functions.ts. The frame of a row is the range of rows that a
 * window function sees for it, as in `ROWS BETWEEN 1 PRECEDING AND CURRENT ROW`. The input is a
 * batch (batch.ts) of partitions, each in order of time, and no frame extends beyond its partition.
 * For that example and two partitions:
 *
 *     row     0 1 2 | 3 4
 *     from    0 0 1 | 3 3
 *     until   1 2 3 | 4 5
 */
import type { WindowFrame } from '../../../operators/api.ts';
import type { Batch } from './batch.ts';
import { findRowsFrom } from './batch-loops.ts';

/**
 * The frame of a row has the rows from `from[row]` up to, not including, `until[row]`. Neither ever
 * decreases, and no frame ends before it starts.
 */
export interface Frames {
  readonly from: Int32Array;
  readonly until: Int32Array;
}

/**
 * `start` and `end` are inclusive distances from the current row, in rows for ROWS and in
 * nanoseconds for RANGE. They are negative for PRECEDING, and undefined for UNBOUNDED.
 */
export function framesOf(batch: Batch, { unit, start, end }: WindowFrame): Frames {
  const edgeAt = (distance: bigint) =>
    unit === 'rows'
      ? rowsAway(batch, Number(distance))
      : findRowsFrom(batch, distance, batch, batch.space.arena.ints(batch.rows));
  const from = start === undefined ? rowsAway(batch, -Infinity) : edgeAt(start);
  if (end === undefined) return { from, until: rowsAway(batch, Infinity) };
  // `until` is exclusive, so it is one row or nanosecond further. A reversed frame is empty.
  return { from, until: start !== undefined && end < start ? from : edgeAt(end + 1n) };
}

/** Returns `row + distance` for each row, clamped to the start and the end of its partition. */
function rowsAway({ rows, starts, space }: Batch, distance: number): Int32Array {
  const found = space.arena.ints(rows);
  const step = Math.max(-rows, Math.min(rows, distance)) | 0;
  for (let partition = 1; partition < starts.length; partition++) {
    const [start, end] = [starts[partition - 1]!, starts[partition]!];
    if (Math.abs(step) >= end - start) found.fill(step < 0 ? start : end, start, end);
    else
      for (let row = start; row < end; row++)
        found[row] = Math.max(start, Math.min(end, row + step));
  }
  return found;
}
