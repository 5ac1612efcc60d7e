/** Account quotas: databases, tables, tags, settings and scheduled queries. */

// --- databases, tables and tags ---

/** Shortest name in CreateDatabase and CreateTable, in characters. @public */
export const NAME_LENGTH_MIN = 3;
/** Longest name of a database or table, in characters. @public */
export const NAME_LENGTH_MAX = 256;
/** Databases in one account. @public */
export const DATABASES_MAX = 500;
/** Tables in one account. @public */
export const TABLES_MAX = 50_000;
/** Longest memory retention of a table. It is a year of 365.25 days; the shortest is one hour. @public */
export const MEMORY_RETENTION_HOURS_MAX = 8766;
/** Longest magnetic retention of a table. It is 200 years; the shortest is one day. @public */
export const MAGNETIC_RETENTION_DAYS_MAX = 73_000;
/** Memory retention of a table that is created without one. @public */
export const MEMORY_RETENTION_HOURS_DEFAULT = 6;
/** Magnetic retention of a table that is created without one. @public */
export const MAGNETIC_RETENTION_DAYS_DEFAULT = 73_000;
/** Databases or tables on one page of a list. @public */
export const LIST_PAGE_MAX = 20;
/** Tags on one page of the query API's ListTagsForResource. @public */
export const TAGS_PAGE_MAX = 200;
/** Characters of the comment on a table or a column. Every member of a cluster has all of them. @public */
export const COMMENT_CHARS_MAX = 1000;
/** Former names of columns that records may still have, and dropped columns, in one table. @public */
export const FORMER_NAMES_MAX = 1000;
/** Tags of one resource. @public */
export const TAGS_PER_RESOURCE_MAX = 50;
/**
 * JSON characters of the additions to a schema that go into one metadata record together. Twice
 * this, at three bytes per character, stays below METADATA_RECORD_BYTES_MAX.
 */
export const SCHEMA_PIECE_CHARS_MAX = 128 * 1024;

// --- account settings ---

/**
 * Step of query capacities, in Timestream compute units (TCU). For each such step of a MaxQueryTCU
 * below the default, one statement of the account may run in the query workers at a time. @public
 */
export const QUERY_TCU_STEP = 4;
/** Query capacity that an account starts with, in TCU. @public */
export const QUERY_TCU_DEFAULT = 200;
/** Largest query capacity of an account, in TCU. @public */
export const QUERY_TCU_MAX = 1000;
/** Time after a change of provisioned capacity until it can be lowered again. @public */
export const PROVISIONED_SHRINK_WAIT_MS = 3_600_000;

/**
 * Characters of all queries and dashboards that the console has saved in one account. Each change
 * is recorded with all of them. @public
 */
export const SAVED_VIEWS_CHARS_MAX = 120_000;

// --- scheduled queries ---

/** Scheduled queries in one account. @public */
export const SCHEDULED_QUERIES_MAX = 10_000;
/** Scheduled queries on one page of a list. @public */
export const SCHEDULED_QUERIES_PAGE_MAX = 1000;
/** Failed runs that DescribeScheduledQuery lists. @public */
export const SCHEDULED_FAILURES_KEPT = 5;
/**
 * Scheduled queries that run at once, or one for each query worker if there are more of those. They
 * share the workers with the queries of clients. @public
 */
export const SCHEDULED_RUNS_AT_ONCE_MIN = 2;
/** Missed runs that a server catches up on, counting back from the latest. @public */
export const SCHEDULED_RUNS_MISSED_MAX = 100;
/**
 * Attempts of a scheduled run while the server is overloaded or partitioned, 30 seconds apart.
 * After that the run fails, and the next one is due. @public
 */
export const SCHEDULED_RUN_TRIES_MAX = 10;
/** Runs that clients have requested and that have not begun. @public */
export const SCHEDULED_RUNS_WAITING_MAX = 100;
/** Errors listed in the report of one run, each with its rejected records. @public */
export const SCHEDULED_ERRORS_REPORTED_MAX = 1000;

// --- notifications of scheduled queries ---

/** Queued notifications per receiver, at about 1 KB each. The oldest are dropped. @public */
export const NOTIFICATIONS_WAITING_MAX = 10_000;
/** Timeout for a receiver's response. @public */
export const NOTIFICATION_ATTEMPT_MS_MAX = 10_000;
/** Time for which a notification is retried. It outlasts a restart of the receiver. @public */
export const NOTIFICATION_RETRY_MS_MAX = 3_600_000;
/** Longest pause between two attempts. @public */
export const NOTIFICATION_PAUSE_MS_MAX = 30_000;
/**
 * Notifications that are sent to one receiver at once, so that a few that it cannot handle do not
 * hold up the others.
 */
export const NOTIFICATIONS_AT_ONCE_MAX = 4;
/**
 * Time to flush queued notifications at shutdown. The whole shutdown has a budget of 1.5 seconds.
 */
export const NOTIFICATIONS_STOP_MS_MAX = 500;
/** Regions of SNS topics with open connections. */
export const SNS_REGIONS_MAX = 8;
