/**
 * Defines how the column cache stores one column of an object: a block for each row group, and for
 * strings a dictionary of the whole column, with a block for each page. It exists only in memory.
 *
 *     chunk    header of vector 0 │ header of vector 1 │ … │ [validity bits] values │ …
 *     page     offsets of the strings, and the end of the last │ 64-bit hashes │ UTF-8
 *
 * A vector has CHUNK_ROWS_MAX rows, and stores values only for those that are not NULL. Each is an
 * unsigned distance from the smallest (frame of reference), in the fewest bytes that hold them all:
 *
 *     codes and booleans   base + distance
 *     integers and times   base + distance × scale
 *     short decimals       (base + distance) ÷ scale
 *
 * A constant vector has width 0, and one of width 8 has the plain values.
 */
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';

/** A header begins with the smallest and the largest value as doubles. A NaN makes both NaN. */
export const HEADER_BYTES = 40;
/** The indexes of its 32-bit fields. `offset` counts bytes from the start of the chunk. */
export const HEADER = {
  baseLow: 4,
  baseHigh: 5,
  scale: 6,
  width: 7,
  values: 8,
  offset: 9,
} as const;
export const PLAIN_WIDTH = 8;
/** A vector has validity bits if some of its rows are NULL, but not all. */
export const VALIDITY_BYTES = CHUNK_ROWS_MAX / 8;

export const PAGE_SHIFT = 10;
export const PAGE_TEXTS = 1 << PAGE_SHIFT;
