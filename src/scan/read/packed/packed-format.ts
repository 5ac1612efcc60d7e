/**
 * Defines how the column cache stores one column of an object. The format exists only in memory.
 * pack-column.ts writes it, and packed-chunk.ts and packed-texts.ts read it.
 *
 * A column has one block of memory, a *chunk*, for each row group. A string column stores integer
 * *codes*, and also has a dictionary of the whole column, with a block for each *page* of strings.
 *
 *     chunk    header of vector 0 │ header of vector 1 │ … │ [validity bits] values │ …
 *     page     offsets of the strings, and the end of the last │ 64-bit hashes │ UTF-8
 *
 * A *vector* has up to CHUNK_ROWS_MAX rows, and stores values only for those that are not NULL.
 * Each is an unsigned distance from the smallest (frame-of-reference encoding). The vector's
 * *width* is the fewest bytes, of 0, 1, 2 and 4, that hold every distance. A value is restored as
 * follows:
 *
 *     codes and booleans   base + distance
 *     integers and times   base + distance × scale
 *     short decimals       (base + distance) ÷ scale
 *
 * For example, 20.5, 20.7 and 21.0 have scale 10, base 205 and the distances 0, 2 and 5, of width
 * 1. A constant vector has width 0. Values that fit none of this are stored plain, with width 8.
 */
import { CHUNK_ROWS_MAX } from '../../../base/limits/store.ts';

/** A header begins with the smallest and the largest value as doubles. A NaN makes both NaN. */
export const HEADER_BYTES = 40;
/**
 * The indexes of the header's 32-bit fields. `values` is the number of rows that are not NULL, and
 * `offset` locates the vector's data, in bytes from the start of the chunk.
 */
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
