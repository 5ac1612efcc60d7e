/**
 * What tests of rows have in common. A test first says what it knows of a slice without reading
 * rows, and then narrows the wanted rows to those that pass. So each further test reads fewer.
 *
 * Loops that narrow write every row, and move on only behind one that passes. They have no branch,
 * which would be slow where the answers differ from row to row.
 */
import { IN_PLACE, type Passing, type SliceRows } from './open-tile.ts';

export interface RowTest {
  /** Tells which rows of the slice pass, as far as is known without reading them. */
  passing(rows: SliceRows): Passing;
  /** Returns false if no row passes in a block of the slice that passing() was asked for last. */
  mayPass?(block: number): boolean;
  /**
   * Leaves the rows that pass, in their order. They are written to `out`, which may be the list that
   * they are in. It may only be called after passing() has returned `some` for the slice.
   */
  narrow(rows: SliceRows, out: Int32Array): void;
}

/** Leaves the rows whose byte, which is 0 or 1 and lies at `base + row`, is the wanted one. */
export function keepMarked(
  rows: SliceRows,
  { bytes, base }: { readonly bytes: Uint8Array; readonly base: number },
  wanted: 0 | 1,
  out: Int32Array,
): void {
  const { order, from, until } = rows;
  const [flip, isInPlace] = [wanted ^ 1, order === IN_PLACE];
  let count = 0;
  for (let at = from; at < until; at++) {
    const row = isInPlace ? at : order[at]!;
    out[count] = row;
    count = (count + (bytes[(base + row) | 0]! ^ flip)) | 0;
  }
  rows.select(out, 0, count);
}

/** Leaves the rows that have a value (`wanted` is 1), or those that have none. */
export function keepValid(
  rows: SliceRows,
  valid: Uint8Array,
  wanted: 0 | 1,
  out: Int32Array,
): void {
  const { order, from, until } = rows;
  const flip = wanted ^ 1;
  let count = 0;
  for (let at = from; at < until; at++) {
    out[count] = order[at]!;
    count = (count + (valid[at]! ^ flip)) | 0;
  }
  rows.select(out, 0, count);
}

/** Sets the bytes of the wanted rows to 1. */
export function mark({ order, from, until }: SliceRows, bytes: Uint8Array): void {
  for (let at = from; at < until; at++) bytes[order[at]!] = 1;
}
