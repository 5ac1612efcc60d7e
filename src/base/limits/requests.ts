/** Limits of requests in all protocols. */

// --- requests ---

/**
 * Retry delay that a starting server suggests to AWS SDKs. They make three attempts, so a client
 * may start 4 seconds before the server is ready. They wait at most 5 seconds.
 */
export const STARTING_RETRY_AFTER_MS = 2000;

/**
 * Body of a request to the Timestream APIs. A full WriteRecords request is about 200 KB plus JSON
 * overhead; AWS publishes no limit. @public
 */
export const REQUEST_BODY_BYTES_MAX = 5 * 1024 * 1024;
/**
 * Bytes of an oversized body that are read and discarded, so that the client can read the response.
 */
export const REQUEST_DISCARD_BYTES_MAX = 16 * 1024 * 1024;
/** Size of the pool of request body buffers: enough for 128 typical concurrent requests. */
export const BODY_BUFFERS_BYTES_MAX = 16 * 1024 * 1024;
/**
 * Headers of a request. Signed headers of the SDKs take about 1 KB, and session tokens up to 4 KB
 * more. The URL counts too, in which Grafana sends long selectors. @public
 */
export const REQUEST_HEADER_BYTES_MAX = 96 * 1024;
/** Levels of arrays and objects in a request's JSON. No operation needs more than 5. @public */
export const JSON_DEPTH_MAX = 32;
/**
 * Arrays, objects and their members in a request's JSON. The largest WriteRecords request has about
 * 180,000. @public
 */
export const JSON_VALUES_MAX = 250_000;
/** Difference between the time in a request's signature and the server's clock. @public */
export const SIGNATURE_SKEW_MS = 15 * 60_000;

/**
 * In-flight requests up to which fair queueing is skipped. It adds 10% to the smallest requests.
 */
export const REQUESTS_WITHOUT_TURNS = 16;
/** A larger body takes milliseconds, so it is queued whenever another request is running. */
export const BYTES_WITHOUT_TURNS = 128 * 1024;

/**
 * Time that a request may queue before its body is read, and again before it starts. It is then
 * throttled with ThrottlingException, SlowDown or 503. Common clients time out after five seconds
 * and retry. @public
 */
export const REQUEST_WAIT_MS_MAX = 2000;
/** Concurrent WriteRecords requests: more than one group commit covers on a slow disk. */
export const WRITES_BEGUN_MAX = 256;
/**
 * Time after which a Trino client gets an empty response while its query still runs. The client can
 * only cancel, or show progress, between responses. @public
 */
export const TRINO_CALL_WAIT_MS_MAX = 1000;
/**
 * Time that a query of a Trino client may queue for a worker before it fails with QUERY_QUEUE_FULL.
 * Unlike AWS SDKs, these clients do not send it again. @public
 */
export const TRINO_QUEUE_MS_MAX = 300_000;
/** Time for which a Trino client may retry a page that is unavailable, before the query fails. @public */
export const TRINO_PAGE_RETRY_MS_MAX = 5000;
/**
 * Time for which a client may read nothing of an Arrow or Parquet result before it is disconnected
 * and its query is cancelled. @public
 */
export const RESULT_SILENCE_MS_MAX = 60_000;
/** Concurrent S3 requests, at about 200 KB each. @public */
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
 * Invalid signatures allowed per access key and client address. Further requests fail with
 * ThrottlingException without being verified. The allowance lets a fleet with skewed clocks behind
 * one address correct them from the earlier responses. @public
 */
export const SIGNATURES_WRONG_MAX = 100;
/**
 * Requests per second that are still verified beyond that limit. Ten use 0.1% of a core. @public
 */
export const SIGNATURES_WRONG_PER_SECOND = 10;
/** Pairs of an address and a key whose wrong signatures are counted, at about 200 bytes each. */
export const WRONG_SIGNERS_MAX = 10_000;

// --- logging of rejected requests ---

/** Minimum interval between log lines for the same rejection. */
export const REFUSAL_LOG_INTERVAL_MS = 60_000;
/** Total log lines about rejections per interval. */
export const REFUSALS_LOGGED_MAX = 100;
/** Distinct rejections that are tracked to suppress repeats. */
export const REFUSALS_REMEMBERED_MAX = 1000;

// --- connections ---

/** Open connections of clients. An idle one takes about 15 KB. @public */
export const CONNECTIONS_MAX = 10_000;
/**
 * The listen backlog. The kernel silently drops further connections, which delays their requests by
 * seconds. Linux allows 4096 by default.
 */
export const CONNECTIONS_PENDING_MAX = 4096;
/**
 * Share of the open-file limit that client connections may use. The rest is for the WAL, objects,
 * DuckDB's files and, on a gateway, connections to members. @public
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

// --- request threads ---

/** Request threads that can be configured. */
export const REQUEST_THREADS_MAX = 64;
/** Request threads by default, however many CPUs there are. */
export const REQUEST_THREADS_DEFAULT_MAX = 16;
/** By default, there is at most one request thread for this much of the memory limit. */
export const MEMORY_BYTES_PER_REQUEST_THREAD = 512 * 1024 * 1024;
/**
 * CPUs that get no request thread by default: one for the main thread, and one for query workers,
 * sealing and the compiler.
 */
export const CPUS_WITHOUT_REQUEST_THREADS = 2;
/** Connections that the main thread always serves itself. */
export const CONNECTIONS_WITHOUT_THREADS = 2;
/** The same for connections that arrive one at a time, which suggests little load. */
export const QUIET_CONNECTIONS_WITHOUT_THREADS = 8;
/** A connection that follows another within this time is part of a burst. */
export const CONNECTION_BURST_MS = 100;
/** Connections on their way to one request thread. Further ones stay in the main thread. */
export const CONNECTIONS_IN_TRANSIT_MAX = 256;
/** The same at the connection limit, which each of them exceeds until it has arrived. */
export const EXCESS_CONNECTIONS_IN_TRANSIT_MAX = 8;
/** Time after the crash of a request thread for which it is not started again. */
export const REQUEST_THREAD_RESTART_MS = 10_000;
/** Time for which a scrape waits for a request thread, before it takes its previous metrics. */
export const THREAD_METRICS_WAIT_MS_MAX = 1000;
/** Body of a Query or WriteRecords request that a request thread verifies and decodes. */
export const THREAD_BODY_BYTES_MAX = 1024 * 1024;
/** WriteRecords requests of one request thread that the main thread is working on. */
export const THREAD_WRITES_BEGUN_MAX = 128;
/** Shared memory for the bodies of those requests. Further ones are forwarded undecoded. */
export const THREAD_WRITE_BODIES_BYTES_MAX = 24 * 1024 * 1024;
/** Time for which a request thread leaves a client to the main thread after a wrong signature. */
export const WRONG_SIGNER_FORWARDED_MS = 60_000;
/** Body that is forwarded together with its request's head. A larger one is streamed. */
export const FORWARDED_WHOLE_BYTES_MAX = 64 * 1024;
/** Bytes of a streamed body that may be on their way between two threads. */
export const FORWARDED_WINDOW_BYTES = 512 * 1024;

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
 * Samples in one remote read response. They take about 100 MB to send, and ten times as much while
 * they are collected. @public
 */
export const REMOTE_READ_SAMPLES_MAX = 5_000_000;
/**
 * Concurrent line protocol, remote write and OTLP requests in each of the two queues, for small and
 * for bulk writes. The batches of one queue take at most half of WRITES_IN_FLIGHT_MAX.
 */
export const LINE_REQUESTS_BEGUN_MAX = 32;
/** Bytes of a body that are parsed before yielding to the event loop: a few milliseconds at most. */
export const BODY_BYTES_PER_TURN = 64 * 1024;
/**
 * Uncompressed body up to which a line protocol, remote write or OTLP request does not queue
 * behind larger ones. @public
 */
export const SMALL_WRITE_BYTES_MAX = 32 * 1024;
/**
 * Fields of one line of line protocol, as they are sent. The widest record that can be stored takes
 * about half of this. @public
 */
export const LINE_FIELDS_BYTES_MAX = 4 * 1024 * 1024;
/**
 * Measurement and tags of a line, or labels of a Prometheus series, as they are sent. A series that
 * can be stored is much shorter. @public
 */
export const ENCODED_SERIES_BYTES_MAX = 64 * 1024;
/** Decompressed body of a Prometheus remote read request. @public */
export const REMOTE_READ_BODY_BYTES_MAX = 1024 * 1024;
/**
 * Body of an OTLP request, both compressed and decompressed. It is the largest body that a gateway
 * forwards. @public
 */
export const OTLP_BODY_BYTES_MAX = 32 * 1024 * 1024;
/**
 * One data point, resource or scope of an OTLP request, as protobuf. That is enough for a histogram
 * with more than 3,000 buckets. @public
 */
export const OTLP_MESSAGE_BYTES_MAX = 64 * 1024;
/** Levels of arrays and maps in the value of an OTLP attribute. @public */
export const OTLP_ATTRIBUTE_DEPTH_MAX = 8;
/**
 * Levels of arrays and objects in the JSON of an OTLP request. An attribute's value begins at level
 * 13, and each map within it takes four more. @public
 */
export const OTLP_JSON_DEPTH_MAX = 64;
/** Rejected lines, samples or data points that a response lists. The others are only counted. @public */
export const WRITE_ERRORS_LISTED_MAX = 20;
/** Bytes of an invalid line that the error message repeats. */
export const LINE_QUOTED_BYTES_MAX = 100;
/** Value of Retry-After for a throttled write. The WAL queue drains within milliseconds. */
export const RETRY_AFTER_SECONDS = 1;

// --- tables for other engines ---

/**
 * Time by which snapshots are backdated. An engine ignores snapshots newer than its transaction,
 * which may have started before it loads the table. @public
 */
export const SNAPSHOT_DATED_BACK_MS = 5 * 60_000;
/**
 * Lifetime of a snapshot and of the credentials for its files. Its rows occupy disk space for that
 * long, even if they are replaced or deleted. @public
 */
export const SNAPSHOT_TTL_MS = 6 * 3_600_000;
/**
 * Time after which an engine is told to retry while a table's files are still being written. DuckDB
 * times out after 30 seconds.
 */
export const SNAPSHOT_WAIT_MS_MAX = 25_000;
/** Interval at which expired snapshots are removed. */
export const SNAPSHOT_CHECK_MS = 60_000;
/**
 * Files in a snapshot of one table, each with about a million rows. Their statistics take a
 * kilobyte each in an engine's memory. @public
 */
export const SNAPSHOT_FILES_MAX = 50_000;
/** Tables and periods with a snapshot, beyond which no further period can be read. @public */
export const SNAPSHOT_PERIODS_MAX = 10_000;
/** Names per page of a catalog listing. @public */
export const CATALOG_PAGE_MAX = 1000;
