/** Limits of requests in all protocols. */

// --- requests ---

/**
 * Time for which a server that is starting asks AWS's SDKs to wait. They try three times, so that
 * a program may be started 4 seconds before the server is ready. They wait 5 seconds at most.
 */
export const STARTING_RETRY_AFTER_MS = 2000;

/**
 * Body of a request to the Timestream APIs. A full WriteRecords request is about 200 KB plus JSON
 * overhead; AWS publishes no limit. @public
 */
export const REQUEST_BODY_BYTES_MAX = 5 * 1024 * 1024;
/** Bytes that are read of a body that is too large, so that its sender can read the answer. */
export const REQUEST_DISCARD_BYTES_MAX = 16 * 1024 * 1024;
/**
 * Bytes of buffers that are kept for the bodies of later requests: enough for 128 common ones at
 * once.
 */
export const BODY_BUFFERS_BYTES_MAX = 16 * 1024 * 1024;
/**
 * Headers of a request. Signed headers of the SDKs take about 1 KB, and session tokens up to 4 KB
 * more. @public
 */
export const REQUEST_HEADER_BYTES_MAX = 16 * 1024;
/** Levels of arrays and objects in a request's JSON. No operation needs more than 5. @public */
export const JSON_DEPTH_MAX = 32;
/** Difference between the time in a request's signature and the server's clock. @public */
export const SIGNATURE_SKEW_MS = 15 * 60_000;

/**
 * Requests under way up to which accounts take no turns. Taking them costs the smallest requests a
 * tenth of their time.
 */
export const REQUESTS_WITHOUT_TURNS = 4;

/**
 * Time that a request waits for others before its body is read, and again until it begins. Then it
 * is refused, with ThrottlingException, SlowDown or 503. Common clients give up after five seconds,
 * and send it again. @public
 */
export const REQUEST_WAIT_MS_MAX = 2000;
/**
 * WriteRecords requests that may be under way before the next one begins: more than a group commit
 * on a slow disk makes durable together.
 */
export const WRITES_BEGUN_MAX = 256;
/**
 * Time after which a client of Trino is answered without rows when its query still runs. It can
 * cancel the query only between two answers, and shows its progress with each. @public
 */
export const TRINO_CALL_WAIT_MS_MAX = 1000;
/** Requests of S3 clients that are answered at once, at about 200 KB each. @public */
export const BUCKET_REQUESTS_BEGUN_MAX = 512;

// --- before authentication ---

/**
 * Body of a request to an endpoint that needs no credentials, both compressed and decompressed. The
 * largest such body is the form of an OAuth token request, whose access key must also fit into the
 * headers of later requests. @public
 */
export const UNAUTHENTICATED_BODY_BYTES_MAX = 16 * 1024;
/**
 * Fields of a query string or a URL-encoded form. They are counted before they are parsed, because
 * parsing many fields can take quadratic time. An IAM request with 50 tags has about 100. @public
 */
export const FORM_FIELDS_MAX = 1000;
/**
 * Body of a request to IAM or STS, which is hashed before its signature can be verified. The
 * largest policy document that AWS accepts, 128 KiB, fits even if all of it is percent-encoded.
 * @public
 */
export const IAM_BODY_BYTES_MAX = 512 * 1024;

// --- wrong signatures ---

/**
 * Requests with one access key from one address whose signature may be wrong. Further ones are
 * refused with ThrottlingException, without being checked. A fleet behind one address, whose clocks
 * are all off, corrects them with the answers that it gets before. @public
 */
export const SIGNATURES_WRONG_MAX = 100;
/** Requests a second that are checked again after that. Ten take a thousandth of a core. @public */
export const SIGNATURES_WRONG_PER_SECOND = 10;
/** Pairs of an address and a key whose wrong signatures are counted, at about 200 bytes each. */
export const WRONG_SIGNERS_MAX = 10_000;

// --- log of refusals ---

/** Interval at which a refusal that repeats itself is logged. */
export const REFUSAL_LOG_INTERVAL_MS = 60_000;
/** Lines about refusals in this time, however different these are. */
export const REFUSALS_LOGGED_MAX = 100;
/** Refusals that are recognised when they repeat themselves. */
export const REFUSALS_REMEMBERED_MAX = 1000;

// --- connections ---

/** Open connections of clients. An idle one takes about 15 KB. @public */
export const CONNECTIONS_MAX = 10_000;
/**
 * Connections that the system may hold until the server takes them. It loses others without telling
 * their clients, whose requests then come seconds late. Linux allows 4096 by default.
 */
export const CONNECTIONS_PENDING_MAX = 4096;
/**
 * Part of the process's limit of open files that client connections may use. The rest is for the
 * log, objects, DuckDB's files and, at a gateway, connections to members. @public
 */
export const CONNECTIONS_SHARE_MAX = 0.5;
/**
 * Time after which an idle connection is closed. Common clients close their idle connections
 * earlier: those in Go after 90 seconds, Prometheus after five minutes. @public
 */
export const CONNECTION_IDLE_MS_MAX = 330_000;
/** Time that a client has to send the headers of a request. @public */
export const REQUEST_HEADERS_MS_MAX = 20_000;
/** Time that a client has to send a whole request. @public */
export const REQUEST_RECEIVE_MS_MAX = 60_000;

// --- other write protocols ---

/** Body of a line protocol request, as in InfluxDB 1 by default. @public */
export const LINE_PROTOCOL_BODY_BYTES_MAX = 25_000_000;
/**
 * Body of a request to InfluxDB's `/query` endpoint, which only creates and lists databases. @public
 */
export const INFLUXQL_BODY_BYTES_MAX = 64 * 1024;
/**
 * Body of a Prometheus remote write request, both compressed and decompressed. Senders limit it to
 * 8 MB by default. @public
 */
export const REMOTE_WRITE_BODY_BYTES_MAX = 32 * 1024 * 1024;
/**
 * Samples in the answer to one remote read request. They take about 100 MB to send, and ten times
 * as much while they are collected. @public
 */
export const REMOTE_READ_SAMPLES_MAX = 5_000_000;
/**
 * Batches of RECORDS_PER_WRITE_MAX records of one request that are written at once. Group commit
 * makes all of them durable together.
 */
export const BATCHES_IN_FLIGHT_MAX = 16;
/**
 * Requests of lines or samples that may be under way before the next one begins. Their batches take
 * half of WRITES_IN_FLIGHT_MAX.
 */
export const LINE_REQUESTS_BEGUN_MAX = 32;
/** Batches that are read before the thread handles its messages: a millisecond. */
export const BATCHES_PER_TURN = 3;
/** Tables for which one request fills batches at the same time, at about 60 KB each. */
export const BATCHES_OPEN_MAX = 64;
/** Refused lines or samples that an answer lists. The others are only counted. @public */
export const WRITE_ERRORS_LISTED_MAX = 20;
/** Bytes of an invalid line that the error message repeats. */
export const LINE_QUOTED_BYTES_MAX = 100;
/**
 * Value of Retry-After when there is no room for a write; the log frees some within milliseconds.
 */
export const RETRY_AFTER_SECONDS = 1;

// --- tables for other engines ---

/**
 * Time by which snapshots are dated back. An engine whose transaction has begun before it asks for
 * the table finds no younger ones. @public
 */
export const SNAPSHOT_DATED_BACK_MS = 5 * 60_000;
/**
 * Time for which a snapshot, and the credentials for its files, can be used. The rows that it has
 * take room on the disk for so long, even if they are replaced or deleted. @public
 */
export const SNAPSHOT_TTL_MS = 6 * 3_600_000;
/**
 * Time after which an engine that asks for a table is told to ask again, while its files are made.
 * DuckDB waits for 30 seconds.
 */
export const SNAPSHOT_WAIT_MS_MAX = 25_000;
/** How often snapshots are looked for whose time is over. */
export const SNAPSHOT_CHECK_MS = 60_000;
/**
 * Files in a snapshot of one table, each with about a million rows. Their statistics take a
 * kilobyte each in an engine's memory. @public
 */
export const SNAPSHOT_FILES_MAX = 50_000;
/** Names in one answer of the catalog. @public */
export const CATALOG_PAGE_MAX = 1000;
