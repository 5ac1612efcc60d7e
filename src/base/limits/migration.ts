/** Limits of `tessera import timestream`. They keep each statement well within those of AWS. */

// --- migration from Timestream ---

/** Rows whose fingerprint one statement takes. @public */
export const MIGRATION_FINGERPRINT_ROWS_MAX = 500_000_000;
/** Measures in one such statement. A wider table is read by several. @public */
export const MIGRATION_FINGERPRINT_MEASURES_MAX = 64;
/** Rows that one query copies, unless they lie within one second. @public */
export const MIGRATION_QUERY_ROWS_MAX = 1_000_000;
/** Rows that one UNLOAD copies, unless they lie within one second. @public */
export const MIGRATION_UNLOAD_ROWS_MAX = 25_000_000;
/** Estimated size of the rows of one UNLOAD. AWS advises at most 60 GB. @public */
export const MIGRATION_UNLOAD_BYTES_MAX = 16 * 1024 * 1024 * 1024;
/** Time between two UNLOAD statements. AWS accepts one a second. */
export const MIGRATION_UNLOAD_GAP_MS = 1100;
/** Size of the rows that are read from each side at once, to compare them one by one. */
export const MIGRATION_COMPARED_BYTES_MAX = 8 * 1024 * 1024;
/** Rows of a table that may fail to be copied before the rest is no longer compared row by row. @public */
export const MIGRATION_FAILED_ROWS_MAX = 100_000;
/** Rows that have less than this time left until they expire need not be on the target. @public */
export const MIGRATION_EXPIRY_MARGIN_MS = 60_000;
/** Time for which a cut-over waits for one run of a scheduled query. @public */
export const MIGRATION_RUN_WAIT_MS_MAX = 3_600_000;
