/** Limits of the memory store, of the magnetic store, and of the disk that they use. */

// --- memory store ---

/** Size of a slab of shared memory: enough for any chunk, while an idle server reserves little. */
export const MEMORY_SLAB_BYTES = 16 * 1024 * 1024;
/**
 * Number of slabs. Addresses count 64-byte units in 31 bits: 2^31 × 64 bytes = 128 GiB = 8192
 * slabs.
 */
export const MEMORY_SLABS_MAX = 8192;
/**
 * Rows of a chunk. A late row copies one chunk, so chunks are small; a scan has a cost per chunk,
 * so they are not tiny. 1024 rows of ten doubles are 100 KB, which are copied in about 20 µs.
 */
export const CHUNK_ROWS_MAX = 1024;
/** Size of a chunk with very wide rows: beyond 64 columns of 8 bytes a chunk holds fewer rows. */
export const CHUNK_BYTES_MAX = 512 * 1024;
/**
 * Rows that are moved one by one to insert a late row in place. To move more takes longer than
 * copying the whole chunk.
 */
export const LATE_ROWS_MOVED_MAX = 128;
/**
 * Approximate chunk size for rows that arrive in reverse time order. Larger chunks are slightly
 * faster to read, but are copied more often.
 */
export const LATE_CHUNK_ROWS = 256;
/**
 * Layouts of a tile that have exactly the columns of their rows. Further combinations of columns
 * share a layout, so that a series is not split into many small chunks.
 */
export const TILE_EXACT_LAYOUTS_MAX = 256;
/** NULL columns that a row may get by sharing a layout. They take as much memory as a new layout. */
export const LAYOUT_SPARE_COLUMNS_MAX = 64;
/** Cached shapes of one tile: enough for about two thousand measures with different columns. */
export const TILE_SHAPES_BYTES_MAX = 2 * 1024 * 1024;
/**
 * Keys of a generation whose rows upserts replace in place. Further upserts open a new generation,
 * which costs less than keeping so many rows one by one.
 */
export const REPLACED_KEYS_MAX = 10_000;
/** Upserts of one key in a generation. Its seal writes a small object for each, to undo it. */
export const REPLACED_ROWS_PER_KEY_MAX = 32;
/** Columns of a table up to which the entries of all those objects fit in the seal's record. */
export const REPLACED_COLUMNS_MAX = 256;
/** Writes to one tile that may wait for in-flight rows. Further ones get ThrottlingException. */
export const TILE_WAITING_WRITES_MAX = 1024;

// --- magnetic store ---

/** Target size of an object whose rows are so long that it reaches this before its row limit. */
export const OBJECT_BYTES_MAX = 256 * 1024 * 1024;
/** Memory for the series of an object that is decoded: about 30,000 with ten short dimensions. */
export const DECODED_KEY_BYTES_MAX = 32 * 1024 * 1024;
/** Distinct strings in the measures of an object that are decoded whatever the memory limit. */
export const SMALL_TEXT_BYTES_MAX = 2 * 1024 * 1024;
/**
 * Share of a query worker's memory that the further strings of a decoded object may amount to. They
 * take four times their size meanwhile.
 */
export const DECODED_TEXT_SHARE_MAX = 1 / 8;
/**
 * Values of a dimension, or measure names, that the tile index lists for an object. This is enough
 * for regions, kinds and states, by which dashboards select. Hosts are found by the statistics in
 * the file.
 */
export const OBJECT_VALUES_LISTED_MAX = 16;
/** Bytes of the listed values of one dimension together. */
export const OBJECT_VALUES_LISTED_BYTES_MAX = 1024;
/** JSON bytes of all listed values and key ranges in an object's entry together. */
export const OBJECT_LISTED_BYTES_MAX = 8192;
/** Dimensions for which an object's entry lists values. */
export const OBJECT_DIMENSIONS_LISTED_MAX = 128;
/**
 * Pairs of a cell and a measure for which one summary has statistics, at 44 bytes each. That is
 * enough for 100 measures in an object of a million rows.
 */
export const SUMMARY_STATISTICS_MAX = 500_000;
/** New objects of one seal that are uploaded at once. */
export const OBJECT_UPLOADS_AT_ONCE_MAX = 4;
/**
 * Decoded rows that a scan which streams through the disk cache reads at once, and keeps ready for
 * SQL. A row group with more columns than fit is decoded several times.
 */
export const STREAMED_BATCH_BYTES = 16 * 1024 * 1024;
/**
 * Objects that are checked for damage at once, which is enough to keep a disk busy. Each needs a
 * buffer of 1 MB.
 */
export const OBJECT_CHECKS_AT_ONCE_MAX = 4;
/** Interval at which each object is scrubbed. Bit rot takes months, not days. */
export const OBJECT_RECHECK_MS = 7 * 24 * 3_600_000;
/** Objects that are deleted at once. A dropped table can have thousands. */
export const OBJECT_DELETIONS_AT_ONCE_MAX = 16;
/**
 * Grace period for expired objects whose rows exist nowhere else, so that the effects of a wrong
 * clock or a lost log can still be undone after a weekend.
 */
export const UNIQUE_OBJECT_KEPT_MS = 7 * 24 * 3_600_000;
/**
 * Time for which expired objects are kept when the disk is nearly full: a day to examine it.
 */
export const UNIQUE_OBJECT_KEPT_WHEN_FULL_MS = 24 * 3_600_000;
/**
 * Time for which objects of deleted tables are kept, and objects whose rows were merged into
 * others, so that older metadata can be restored. It is far longer than any query may read them.
 */
export const SPARE_OBJECT_KEPT_MS = 24 * 3_600_000;
/**
 * A disk is nearly full when it has less free space than this and less than
 * SET_ASIDE_FREE_SHARE_MIN: one minute of fast writes.
 */
export const SET_ASIDE_FREE_BYTES_MIN = 2 * 1024 ** 3;
export const SET_ASIDE_FREE_SHARE_MIN = 0.05;
/** Late records in one report of rejected records. They take up to 6 MB of JSON. @public */
export const REPORT_RECORDS_MAX = 1000;
/** Rejected records that wait for their report, at about 1 KB of memory each. */
export const REPORT_RECORDS_WAITING_MAX = 100_000;
/**
 * Bytes of a segment of an object's key, because segments become file names, which may have 255
 * bytes.
 */
export const REPORT_SEGMENT_BYTES_MAX = 200;

// --- disk ---

/**
 * Disk space that spilling queries leave free for the WAL and objects. It covers minutes of writes,
 * during which the operator is warned.
 */
export const DISK_RESERVE_BYTES = 1024 * 1024 * 1024;
/** Largest part of a disk that is kept free in this way, which matters for small disks. */
export const DISK_RESERVE_SHARE_MAX = 0.1;
/**
 * Share of that reserve below which writes are throttled. The rest is for in-flight writes, and for
 * sealing, which must write objects before it can truncate the WAL.
 */
export const DISK_WRITES_SHARE_MIN = 0.5;
/**
 * Interval at which the free space is checked, which takes 60 µs. A disk takes longer than this to
 * fill the reserve.
 */
export const DISK_POLL_MS = 100;
/** Granularity of the spill limit, because each change has to be applied to DuckDB. */
export const SPILL_STEP_BYTES = 4 * 1024 * 1024;
