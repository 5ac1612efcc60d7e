/**
 * Defines RowTest, the interface of all conditions that are evaluated on rows without SQL, and has
 * loops that its implementations share. row-conditions.ts builds the tests. They work on a vector
 * of up to 1,024 rows, whose selection lists the rows that have passed so far. A test first tries
 * to decide the whole vector without reading it. If it cannot, it narrows the selection to the rows
 * that pass, so each further test reads fewer.
 *
 * The narrowing loops write every row and advance only past one that passes. They are branch-free,
 * because mispredicted branches are slow when results vary from row to row.
 */

import { IN_PLACE, type Passing, type VectorRows } from './open-tile.ts';
import { selectLoops } from './select-loops.ts';

export interface RowTest {
  /** Returns which rows of the vector pass, as far as is known without reading them. */
  passing(rows: VectorRows): Passing;
  /**
   * Returns false if no row passes in one block of BLOCK_ROWS rows, within the vector of the last
   * passing() call.
   */
  mayPass?(block: number): boolean;
  /**
   * Narrows the selection to the rows that pass, and keeps their order. The new list is written to
   * `out`, which may be the current one. It may only be called after passing() has returned `some`
   * for the vector.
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
