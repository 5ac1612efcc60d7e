/** Limits of batch load tasks. */

// --- batch load ---

/** Files of one task. @public */
export const BATCH_LOAD_FILES_MAX = 100;
/** Size of one file. @public */
export const BATCH_LOAD_FILE_BYTES_MAX = 5 * 1024 ** 3;
/** Size of all files of one task. @public */
export const BATCH_LOAD_BYTES_MAX = 100 * 1024 ** 3;
/** Active tasks per table. @public */
export const BATCH_LOADS_PER_TABLE_MAX = 5;
/** Active tasks per account. @public */
export const BATCH_LOADS_ACTIVE_MAX = 10;
/** Tasks kept in the history, including finished ones. The oldest are dropped. @public */
export const BATCH_LOADS_KEPT_MAX = 1000;
/** Tasks on one page of a list. @public */
export const BATCH_LOADS_PAGE_MAX = 100;
/** Tasks that run at once. The others wait. @public */
export const BATCH_LOADS_AT_ONCE_MAX = 3;
/** Time for which a task that has stopped can be resumed. @public */
export const BATCH_LOAD_RESUMABLE_MS = 86_400_000;
/**
 * Characters of a task's definition, with its data model, in JSON. With three bytes for each it
 * stays below METADATA_RECORD_BYTES_MAX. @public
 */
export const BATCH_LOAD_DEFINITION_CHARS_MAX = 256 * 1024;
/**
 * Characters of the reasons and ranges of lines in one task's error report. Failures beyond them
 * are only counted. @public
 */
export const BATCH_LOAD_REPORT_CHARS_MAX = 256 * 1024;
/** Characters of a value that a reason quotes. */
export const BATCH_LOAD_QUOTED_CHARS_MAX = 64;
/** Interval at which a task checkpoints its progress. After a crash it resumes from there. */
export const BATCH_LOAD_STEP_MS = 2000;
/** Time for which a task waits for a full store or an unavailable bucket before it stops. */
export const BATCH_LOAD_WAIT_MS_MAX = 10 * 60_000;
/**
 * Share of the memory store above which loads wait. Sealing begins at 75%, and the rest is for
 * clients.
 */
export const BATCH_LOAD_MEMORY_SHARE = 0.85;
/**
 * First line of a batch in a LoadRows request, with its columns and its data model. The widest
 * record with the longest names takes half of this. @public
 */
export const LOAD_ROWS_MODEL_BYTES_MAX = 512 * 1024;
/** Rejected rows of one LoadRows or LoadColumns request, which the response lists. @public */
export const LOAD_ROWS_REJECTED_MAX = 200_000;
/** Rows of one batch in a LoadColumns request. Dictionary indexes have 16 bits. @public */
export const COLUMN_BATCH_ROWS_MAX = 8192;
/** Value columns of one batch in a LoadColumns request: twice as many as a table has. @public */
export const COLUMN_BATCH_COLUMNS_MAX = 2048;
/** Encoded size of a series in a LoadColumns request. No valid series is that large. @public */
export const COLUMN_BATCH_SERIES_BYTES_MAX = 16 * 1024;
/** Name of a value column in a LoadColumns request. No valid name is that long. @public */
export const COLUMN_BATCH_NAME_BYTES_MAX = 1024;

// --- INSERT ---

/** Bytes of the query's rows that an INSERT holds at a time. A larger row is held alone. */
export const INSERT_PAGE_BYTES_MAX = 1024 * 1024;
/**
 * Time for which an INSERT retries writes that are throttled or fail, before it stops. It starts
 * again whenever seals have freed more of a full memory store. @public
 */
export const INSERT_RETRY_MS_MAX = 60_000;
/**
 * Time for which a cluster member must be absent before another rolls back its INSERTs. It lets a
 * statement outlast a pause that only costs the member its shards. @public
 */
export const INSERT_ABANDONED_MS = 10_000;
/** New measure names that a failed INSERT removes again. Further ones stay, without rows. */
export const INSERT_UNDONE_MEASURES_MAX = 100;
/** Memory in which an INSERT keeps its most recent series, so that each is validated once. */
export const INSERT_SERIES_BYTES_MAX = 8 * 1024 * 1024;

/** Rows among which `tessera import --dry-run` finds conflicts. They take up to 100 MB. */
export const DRY_RUN_ROWS_MAX = 6_000_000;
/** Stored rows that it downloads for that. If there are more, it says so. */
export const DRY_RUN_STORED_ROWS_MAX = 1_000_000;

// --- records of imports ---

/**
 * Size of the records that an append-only table keeps of its imported files, which is enough for
 * about 10,000 files. Those that were imported longest ago are forgotten. @public
 */
export const IMPORT_RECORDS_BYTES_MAX = 4 * 1024 * 1024;
/** Records of one growing file. The earlier ones are merged. @public */
export const IMPORT_RECORDS_PER_FILE_MAX = 8;
/** Ranges of stored rows in one record. Each rejected row begins a further one. @public */
export const IMPORT_RANGES_MAX = 500;
/** Files in one request that records imports, and in one import that replaces others. @public */
export const IMPORT_FILES_AT_ONCE_MAX = 500;
