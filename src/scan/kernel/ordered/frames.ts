/** Finds the frame of each row of a batch. */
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

export function framesOf(batch: Batch, { unit, start, end }: WindowFrame): Frames {
  const edgeAt = (distance: bigint) =>
    unit === 'rows'
      ? rowsAway(batch, Number(distance))
      : findRowsFrom(batch, distance, batch, batch.space.arena.ints(batch.rows));
  const from = start === undefined ? rowsAway(batch, -Infinity) : edgeAt(start);
  if (end === undefined) return { from, until: rowsAway(batch, Infinity) };
  return { from, until: start !== undefined && end < start ? from : edgeAt(end + 1n) };
}

/** Returns the row at a distance from each, or the nearer edge of its partition. */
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
