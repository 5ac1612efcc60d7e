/** Limits of views and materialized views. */

// --- views ---

/** Characters of the query that defines a view. Every metadata snapshot contains it. */
export const VIEW_CHARS_MAX = 65_536;

/** Columns of a view. */
export const VIEW_COLUMNS_MAX = 1024;

/** Views that a statement may read through one another. This also ends a cycle of views. */
export const VIEW_DEPTH_MAX = 16;

/** References to views in one statement, including those in the views that it reads. */
export const VIEW_REFERENCES_MAX = 256;

/** Materialized views of one table. Every seal and mutation of the table updates their entries. */
export const MATERIALIZED_VIEWS_PER_TABLE_MAX = 16;

/** Materialized views that can be stacked on one another. */
export const MATERIALIZED_VIEW_DEPTH_MAX = 4;

/** The shortest bin of a materialized view, in milliseconds. */
export const VIEW_BIN_MS_MIN = 1000;

/** The longest bin of a materialized view. Its source stores expired rows for this much longer. */
export const VIEW_BIN_MS_MAX = 366 * 24 * 3_600_000;

/**
 * Separate ranges of stale bins that are tracked for a materialized view. Beyond this, the closest
 * ranges are joined, so some bins are recomputed needlessly.
 */
export const STALE_RANGES_MAX = 64;

/** Scans of its source in one reading of a materialized view. Further ranges are joined. */
export const VIEW_SCANS_MAX = 4;

/**
 * Source rows that one refresh of a materialized view reads, unless a bin or an object has more.
 */
export const REFRESH_ROWS_MAX = 4_000_000;

/** A refresh may read that many rows for each of this many workers. */
export const REFRESH_WORKERS_MAX = 16;

/** Bytes of a string that a materialized view can store. A bin with a longer one stays stale. */
export const VIEW_STRING_BYTES_MAX = 2048;

/**
 * Separate ranges that are tracked of a table's expired times, and of a view's final bins. Beyond
 * this, the closest ranges without rows between them are joined.
 */
export const EXPIRED_RANGES_MAX = 64;

/** Failing bins that the refreshes of a view leave out, so that its other bins are stored. */
export const FAILING_BINS_MAX = 16;
