/** Limits of WriteRecords, of stored rows, and of the steps of a write. */

// --- WriteRecords ---

/** Records in one WriteRecords request. @public */
export const RECORDS_PER_WRITE_MAX = 100;
/** Dimensions of one record. @public */
export const DIMENSIONS_PER_RECORD_MAX = 128;
/** Distinct dimension names of one table. @public */
export const DIMENSIONS_PER_TABLE_MAX = 128;
/**
 * Distinct dimension names of a table that Prometheus or OTLP writes to. A Kubernetes cluster has
 * several hundred label names, of which each metric uses a few dozen. @public
 */
export const LABELS_PER_TABLE_MAX = 2048;
/** Name of a dimension, in UTF-8. @public */
export const DIMENSION_NAME_BYTES_MAX = 60;
/** Measure name, or name of a value of a multi-measure record, in UTF-8. @public */
export const MEASURE_NAME_BYTES_MAX = 256;
/** A varchar value, and all values of a multi-measure record together. @public */
export const MEASURE_VALUE_BYTES_MAX = 2048;
/** Names and values of all dimensions of one series together, in UTF-8. @public */
export const SERIES_BYTES_MAX = 2048;
/** The same outside the Timestream API, where a pod may have many long labels. @public */
export const LABEL_BYTES_MAX = 12 * 1024;
/** Distinct measure names of one table. @public */
export const MEASURE_NAMES_PER_TABLE_MAX = 8192;
/** Further metric names that a table can have if they have no rows. @public */
export const UNUSED_METRICS_MAX = 57_344;
/** Further label names that a table can have if they have no rows. @public */
export const UNUSED_LABELS_MAX = 14_336;
/** MeasureValues of one record. @public */
export const MEASURES_PER_RECORD_MAX = 256;
/** Distinct names of values over all multi-measure records of one table. @public */
export const ATTRIBUTES_PER_TABLE_MAX = 1024;
/** Time by which a record may lie ahead of the server's clock. @public */
export const FUTURE_WINDOW_MS = 15 * 60_000;
/**
 * Time by which a record may be older than the retention. Together with the time ahead this makes
 * the accepted window 40 minutes wider than the retention, as in Timestream's messages. @public
 */
export const PAST_SLACK_MS = 25 * 60_000;

// --- rows of SQL, imports and line protocol ---

/** A varchar measure, in UTF-8. @public */
export const STRING_BYTES_MAX = 1024 * 1024;
/** All measures of one row together. @public */
export const ROW_BYTES_MAX = 2 * 1024 * 1024;
/** Name of a column, in UTF-8. @public */
export const COLUMN_NAME_BYTES_MAX = 256;
/** Longest `future_window` of a table. It is 200 years. @public */
export const FUTURE_DAYS_MAX = 73_000;

// --- statements that change rows ---

/**
 * A rollback commits its progress whenever it has passed objects whose entries in the catalog take
 * this many bytes. An entry takes about 400, and the record has up to two for each object.
 */
export const ROLLBACK_PART_BYTES = 200_000;
/** Time for which a single server delays its start for rollbacks. They continue while it serves. */
export const RECOVERY_AT_START_MS_MAX = 10_000;
/** Objects that a mutation takes from one state of the catalog, and searches with one query. */
export const MUTATION_ROUND_OBJECTS_MAX = 512;
/** Rows of large objects after which it takes the next state, which is a few seconds of work. */
export const MUTATION_ROUND_ROWS_MAX = 8_000_000;
/**
 * An object with at most this many rows and bytes takes less time to read than a query takes to
 * start. A mutation searches such objects together, and changes several of them at once.
 */
export const MUTATION_SMALL_OBJECT_ROWS_MAX = 16_384;
export const MUTATION_SMALL_OBJECT_BYTES_MAX = 256 * 1024;
/** With this many, the query workers, the sealing thread and the store all have work. */
export const MUTATION_OBJECTS_AT_ONCE_MAX = 4;
/** Attempts of a mutation whose objects are replaced concurrently. */
export const CHANGE_TRIES_MAX = 20;
/**
 * Number of mutations whose ClientToken is kept to deduplicate retries, also across restarts, and
 * for how long. Clients retry within minutes.
 */
export const CHANGES_REMEMBERED_MAX = 1000;
/**
 * Time for which a write or a mutation waits for an INSERT whose rows it has met. It is then
 * throttled, and clients retry. @public
 */
export const LOCK_WAIT_MS_MAX = 2000;
/** Statements of which one INSERT records that it waits for them. It has few batches in flight. */
export const INSERT_WAITS_MAX = 100;
/** Time ranges that describe the sealed rows of an unfinished INSERT. Further ones are merged. */
export const INSERT_SEALED_RANGES_MAX = 16;
/**
 * INSERTs that a process remembers after they have ended. A DELETE or UPDATE is throttled if so
 * many end while it runs, and one of the forgotten ones is of its table. @public
 */
export const ENDED_INSERTS_REMEMBERED_MAX = 20_000;
/** Imports of one table of which it is remembered that they have replaced rows. */
export const REPLACING_LOADS_MAX = 1000;
/** Tables and databases whose rejected records a process counts. The least recent is forgotten. */
export const REJECTION_DESTINATIONS_MAX = 1000;
/** Log lines about rejected records in one minute. Each table has at most one of them. */
export const REJECTION_LINES_PER_MINUTE_MAX = 20;
export const CHANGE_REPEATED_MS_MAX = 3_600_000;

/** Polling interval of a waiting erasure, and its retry delay after an error. */
export const PURGE_POLL_MS = 1000;
export const PURGE_RETRY_MS = 10_000;

/** How long a start waits for misplaced rows to be moved to their tiles, and how often it checks. */
export const REPAIR_WAIT_MS_MAX = 60_000;
export const REPAIR_POLL_MS = 500;

// --- decoding: caches between requests ---

/**
 * Share of the memory limit for the caches of all decoders. A series takes 160 bytes in them, plus
 * the bytes that spell it in a request and those of its dimension values.
 */
export const SERIES_CACHE_MEMORY_SHARE = 0.04;
/** They also get this share of the memory beyond the minimum that a server needs. */
export const SERIES_CACHE_SPARE_SHARE = 0.1;
/** Largest share of the heap for these caches, which matters on machines with much memory. */
export const SERIES_CACHE_HEAP_SHARE_MAX = 0.3;
/** Their size in a process that has no memory limit. */
export const SERIES_CACHE_BYTES_DEFAULT = 256 * 1024 * 1024;
/** Cached measure and attribute names, of at most 256 bytes each. A table can have 8192 + 1024. */
export const NAMES_CACHED_MAX = 65_536;
/** Nodes in a trie of the field lists of records: 64 shapes of full records. */
export const MEASURE_TRIE_NODES_MAX = 16_384;
/**
 * Byte templates that the next measure is compared with before it is parsed, at a few bytes each.
 */
export const ELEMENT_TEMPLATES_MAX = 8;
/** Byte templates that a whole record is compared with before it is parsed. */
export const RECORD_TEMPLATES_MAX = 8;

/** Characters of a record's series that an error message repeats, and as many of its values. */
export const RECORD_QUOTED_CHARS_MAX = 200;

// --- writes under way ---

/** Records of a batch. With this many, the cost of a WAL entry or of forwarding it is negligible. */
export const BATCH_RECORDS_MAX = 1000;
/** Size at which a batch of long records is full. Storing it takes a millisecond or two. */
export const BATCH_BYTES_MAX = 256 * 1024;
/** Batches of one writer that are written at once, so that one group commit covers them. */
export const BATCHES_IN_FLIGHT_MAX = 16;
/** The total size of those batches. */
export const BYTES_IN_FLIGHT_MAX = 1024 * 1024;
/** Tables for which one writer fills batches at the same time. */
export const BATCHES_OPEN_MAX = 64;

/** Share of the memory store's limit above which responses to writes are delayed. @public */
export const WRITE_DELAY_MEMORY_SHARE = 0.85;
/**
 * Delay for each KiB of a request when the memory store is full, which slows a connection down to
 * about 1 MB a second.
 */
export const WRITE_DELAY_MS_PER_KIB = 1;
/** Longest delay of a response to a write. Clients time out after five seconds or more. @public */
export const WRITE_DELAY_MS_MAX = 1000;
/**
 * Writes that are decoded but not yet durable; further ones get ThrottlingException. A write takes
 * a few milliseconds, so this is enough for more than 100,000 requests a second. @public
 */
export const WRITES_IN_FLIGHT_MAX = 1024;
/**
 * Timeout after which a write that could not be stored returns an error. A cluster needs at most
 * nine seconds to recover from a failure. @public
 */
export const WRITE_RESPONSE_MS_MAX = 12_000;
/**
 * Memory for sorting the rows of a tile. With less, sorting uses the disk and takes several times
 * as long.
 */
export const SEAL_MEMORY_BYTES_MIN = 256 * 1024 * 1024;
/**
 * Rejected rows of one sealed tile that are reported one by one, so that a client which repeats old
 * data with other values does not fill the memory.
 */
export const SEAL_REJECTED_ROWS_MAX = 100_000;
/** Memory of those rows, which limits their number if they are long. */
export const SEAL_REJECTED_BYTES_MAX = 32 * 1024 * 1024;
/**
 * Size of the pieces in which a seal reads and encodes rows. A piece must hold a numeric column of
 * an object, or else the inputs are decoded several times.
 */
export const SEAL_PIECE_BYTES = 12 * 1024 * 1024;
/**
 * Partition keys in one predicate up to which objects are selected by them. With more, checking
 * each key costs more than it saves.
 */
export const PARTITION_KEYS_PRUNED_MAX = 64;
/**
 * Attempts to route the rows of a batch to local tiles before it fails with ThrottlingException. It
 * has one more for each record, because a late record may be the first of its tile.
 */
export const ROUTING_ATTEMPTS_MAX = 128;
/**
 * Time for which late rows wait while their tile joins a window. That usually takes a fraction of a
 * second, and clients time out after five seconds or more.
 */
export const JOIN_HOLD_MS_MAX = 3000;
/**
 * Attempts to extend a table's schema for one request. Each failure means that another request has
 * extended it first.
 */
export const SCHEMA_ATTEMPTS_MAX = 16;
/**
 * Attempts of WriteRecords requests that a process remembers, so that it can tell whether a retry
 * began before a DELETE. Each takes 25 bytes, and about 100 more if its tile has deleted rows.
 */
export const ATTEMPTS_REMEMBERED_MAX = 131_072;
/**
 * How long an SDK is assumed to retry a request. Ten retries with a timeout and a backoff of 20
 * seconds each take half as long.
 */
export const RETRY_AGE_MS_MAX = 15 * 60_000;
/**
 * Failed requests in line protocol, remote write and OTLP that a process remembers, so that their
 * retries store no row twice. @public
 */
export const UNFINISHED_REQUESTS_MAX = 10_000;

/**
 * How long writes wait while a table's recent series are read for its limits on series. Senders
 * time out after a few seconds. The read continues, and the writes are checked without it. @public
 */
export const SERIES_READ_WAIT_MS_MAX = 2000;
/** The share of time in which a table's recent series are read while a flood lasts. */
export const SERIES_READ_SHARE = 0.1;
/** The time that such reads may take back to back when a flood begins. */
export const SERIES_READ_BURST_MS = 1000;
