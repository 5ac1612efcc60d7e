/** Limits of the series index, and of lookups through it. Beyond them, a query scans the objects. */

/** Series that an object needs to get a series index, unless it is large. */
export const INDEXED_SERIES_MIN = 100;

/** Series of an object that gets an index although most of them have only one row. */
export const INDEXED_SINGLE_ROWS_MAX = 20_000;

/** The uncompressed size of one key column of an object that gets an index. */
export const INDEXED_KEY_BYTES_MAX = 64 * 1024 * 1024;

/** The uncompressed size of one block of a series index. */
export const INDEX_BLOCK_BYTES_MAX = 32 * 1024 * 1024;

/** Series that one scan looks up, counted once for each object that has them. */
export const LOOKUP_SERIES_MAX = 20_000;

/** Values, including times and versions, that the lookups of one scan hold in memory. */
export const LOOKUP_CELLS_MAX = 2_000_000;

/** Uncompressed bytes of the pages that the lookups of one scan decode: a quarter of a second. */
export const LOOKUP_PAGE_BYTES_MAX = 128 * 1024 * 1024;

/** The same for one column of one object, which is decoded without a pause. */
export const LOOKUP_COLUMN_BYTES_MAX = 8 * 1024 * 1024;

/** Distinct values of a dimension that one scan collects from series indexes. */
export const LOOKUP_TERMS_MAX = 250_000;

/** Objects that one scan looks up at once. */
export const LOOKUPS_AT_ONCE_MAX = 192;

/** The size of the block cache, as a share of `--object-cache-limit`. */
export const BLOCK_CACHE_SHARE = 1 / 4;
