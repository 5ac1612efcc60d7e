/** Limits of UNLOAD, which writes a result to a bucket. */

// --- UNLOAD ---

/** Partitions of one UNLOAD. Each is a directory of result files. @public */
export const UNLOAD_PARTITIONS_MAX = 100;
/** The smallest value of max_file_size. @public */
export const UNLOAD_MAX_FILE_BYTES_MIN = 16 * 1024 ** 2;
/** The largest value of max_file_size, and its default. @public */
export const UNLOAD_MAX_FILE_BYTES_MAX = 78 * 1024 ** 3;
/**
 * Time after which a call that waits for an UNLOAD returns without rows. It is longer than for
 * other queries, because some clients never request the next page (aws-sdk-pandas). Python's SDK
 * closes a connection after 60 seconds. @public
 */
export const UNLOAD_CALL_WAIT_MS_MAX = 50_000;
/**
 * Local disk space for the files of one UNLOAD that are not uploaded yet. Beyond it a file is
 * closed early, regardless of max_file_size. @public
 */
export const UNLOAD_DISK_BYTES_MAX = 1024 ** 3;
/** The share of a worker's space for spilling that one UNLOAD may take. Two may run in a worker. */
export const UNLOAD_DISK_SHARE_MAX = 0.25;
/**
 * Bytes of rows that one UNLOAD holds in memory before it writes them. With 100 partitions that is
 * 640 KB for each.
 */
export const UNLOAD_MEMORY_BYTES_MAX = 64 * 1024 ** 2;
/** Length of a result file's base name: a query id, a UUID and `.parquet`. */
export const UNLOAD_NAME_BYTES = 101;
/** Concurrent uploads of one UNLOAD. */
export const UNLOAD_UPLOADS_MAX = 4;
