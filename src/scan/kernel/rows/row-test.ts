/**
 * The interface and helpers of row tests. A test first tries to decide a whole slice without
 * reading rows, then narrows the selection to the rows that pass, so each further test reads fewer.
 *
 * The narrowing loops write every row and advance only past one that passes. They are branch-free,
 * because mispredicted branches are slow when results vary from row to row.
 */

import { IN_PLACE, type Passing, type VectorRows } from './open-tile.ts';
import { selectLoops } from './select-loops.ts';

export interface RowTest {
  /** Returns which rows of the slice pass, as far as is known without reading them. */
  passing(rows: VectorRows): Passing;
  /** Returns false if no row passes in a block of the slice of the last passing() call. */
  mayPass?(block: number): boolean;
  /**
   * Leaves the rows that pass, in their order. They are written to `out`, which may be the list that
   * they are in. It may only be called after passing() has returned `some` for the slice.
   */
  narrow(rows: VectorRows, out: Int32Array): void;
}

/** Keeps the rows whose byte at `base + row`, which is 0 or 1, equals `expected`. */
export function keepMarked(
  rows: VectorRows,
  { bytes, base }: { readonly bytes: Uint8Array; readonly base: number },
  expected: 0 | 1,
  out: Int32Array,
): void {
  const loops = selectLoops(rows);
  if (loops) {
    loops.selectBytes(rows, { bytes, base, isByRow: true }, expected, out);
    return;
  }
  const { order, from, until } = rows;
  const [flip, isInPlace] = [expected ^ 1, order === IN_PLACE];
  let count = 0;
  for (let at = from; at < until; at++) {
    const row = isInPlace ? at : order[at]!;
    out[count] = row;
    count = (count + (bytes[(base + row) | 0]! ^ flip)) | 0;
  }
  rows.select(out, 0, count);
}

/** Keeps the non-NULL rows if `expected` is 1, or else the NULL rows. */
export function keepValid(
  rows: VectorRows,
  valid: Uint8Array,
  expected: 0 | 1,
  out: Int32Array,
): void {
  const loops = selectLoops(rows);
  if (loops) {
    loops.selectBytes(rows, { bytes: valid, base: 0, isByRow: false }, expected, out);
    return;
  }
  const { order, from, until } = rows;
  const flip = expected ^ 1;
  let count = 0;
  for (let at = from; at < until; at++) {
    out[count] = order[at]!;
    count = (count + (valid[at]! ^ flip)) | 0;
  }
  rows.select(out, 0, count);
}

/** Sets the bytes of the selected rows to 1. */
export function mark({ order, from, until }: VectorRows, bytes: Uint8Array): void {
  for (let at = from; at < until; at++) bytes[order[at]!] = 1;
}
