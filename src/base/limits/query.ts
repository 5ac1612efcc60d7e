/** Limits of statements, of their results, and of the memory and time that they take. */

// --- queries ---

/** Length of a statement, in UTF-8. @public */
export const QUERY_STRING_BYTES_MAX = 262_144;
/**
 * Length of a statement of a Trino client, in UTF-8. With parameters, 1000 rows of 130 doubles have
 * this length. @public
 */
export const TRINO_STATEMENT_BYTES_MAX = 4 * 1024 * 1024;
/**
 * Names, literals and symbols in a statement. A value in a list takes two or three of them. Only a
 * statement of a Trino client can be long enough to have more. @public
 */
export const STATEMENT_TOKENS_MAX = 500_000;
/**
 * Length from which the text of a prepared statement is compressed in the headers of the Trino
 * protocol. Python reads no header line above 64 KiB.
 */
export const PREPARED_PLAIN_CHARS_MAX = 64_000;
/**
 * Names, operations and literals in a statement that is longer than the Query API allows, apart
 * from the literals of long VALUES lists. DuckDB needs several kilobytes to plan each. @public
 */
export const LONG_STATEMENT_NODES_MAX = 50_000;
/** Values from which a VALUES list is passed to DuckDB as text, instead of as expressions. */
export const PACKED_VALUES_MIN = 2000;
/** Rows that such a list has at least, because each column takes several expressions. */
export const PACKED_ROWS_MIN = 20;
/** Rows on one page of a result, which is also the largest value of MaxRows. @public */
export const QUERY_ROWS_PER_PAGE_MAX = 1000;
/** JSON of one page of a result. A page may have fewer rows than MaxRows because of it. @public */
export const QUERY_PAGE_BYTES_MAX = 1024 * 1024;
/** A page with a single row that has long stored strings. JSON escapes take up to 6 bytes. @public */
export const LONG_ROW_BYTES_MAX = 16 * 1024 * 1024;
/** Uncompressed values in one row group of a Parquet result, which is built in memory. @public */
export const RESULT_ROW_GROUP_BYTES_MAX = 8 * 1024 * 1024;
/**
 * Row groups times columns of a Parquet result, which the server keeps in memory for the file's
 * footer. With 20 columns, that is about 40 GB of values. @public
 */
export const PARQUET_RESULT_CHUNKS_MAX = 100_000;
/** Interval at which queries with QueryInsights are accepted in an account and region. @public */
export const QUERY_INSIGHTS_INTERVAL_MS = 1000;
/**
 * Pages whose memory a query worker keeps for the next ones: two for each query that runs in it.
 */
export const SPARE_PAGES_MAX = 4;
/** Time that a statement may run before it is stopped with QueryExecutionException. @public */
export const QUERY_DURATION_MS_MAX = 3_600_000;
/**
 * Entries in the plan cache, at about 20 KB each: enough for a few dashboards. Statements that
 * differ only in constants share an entry. Longer statements, or those with more constants, rarely
 * repeat.
 */
export const PLAN_CACHE_ENTRIES_MAX = 500;
/** Statements like one that a request thread could not run, which it forwards without trying. */
export const THREAD_QUERY_SKIPS_MAX = 256;
/** Columns and measure names of all tables whose schemas a request thread keeps. */
export const THREAD_TABLE_NAMES_MAX = 50_000;
/** Maximum characters of a statement in the plan cache. */
export const PLAN_CACHE_CHARS_MAX = 8192;
/** Maximum constants of a statement in the plan cache. */
export const PLAN_CACHE_CONSTANTS_MAX = 100;
/** Longest statement that is planned without yielding to the event loop: about 10 ms. */
export const PLANNED_AT_ONCE_CHARS_MAX = 8192;
/** Tokens that are read before yielding to the event loop: a few milliseconds. */
export const TOKENS_PER_TURN = 20_000;
/** Attempts to plan a long statement while its tables change. The last one does not yield. */
export const PLANNING_TRIES_MAX = 3;
/**
 * Time after which a request for a running query returns an empty page and a token. The Java SDK
 * closes a connection after 30 seconds. @public
 */
export const QUERY_CALL_WAIT_MS_MAX = 20_000;
/**
 * Lower bound of that time for clients that disconnect earlier. A shorter time would make them poll
 * too often.
 */
export const QUERY_CALL_WAIT_MS_MIN = 1000;
/**
 * Time for which a query keeps running after its client disconnects, if a retry can resume it. SDKs
 * retry within 20 seconds, with the same ClientToken. @public
 */
export const QUERY_RETURN_MS_MAX = 60_000;
/** Concurrent queries per worker. More would only share the same thread. @public */
export const QUERIES_RUNNING_PER_WORKER = 2;
/**
 * Concurrent queries whose SQL streams through the disk cache. Others of this kind wait. Each
 * occupies a thread of the process's pool, and needs further ones to fetch and read files. @public
 */
export const QUERIES_STREAMING_MAX = 4;
/**
 * Time that a query may queue for a worker before it fails with ThrottlingException, which SDKs
 * retry. It does not apply once the query is running. @public
 */
export const QUERY_QUEUE_MS_MAX = 2000;
/** Queries that wait for a worker. @public */
export const QUERIES_WAITING_MAX = 256;
/**
 * Results that are open at once. Each holds its last page (1 MiB) and memory of the engine. @public
 */
export const QUERIES_OPEN_MAX = 256;
/** Final pages of finished queries that are kept for client retries: 64 of the largest size. */
export const QUERIES_ENDED_BYTES_MAX = 64 * 1024 * 1024;
/**
 * Time after which an unread result is closed and its page tokens expire, as in Timestream. @public
 */
export const QUERY_IDLE_MS_MAX = 3_600_000;
/**
 * Time for a worker to stop a cancelled query before the client gets a response and the worker is
 * replaced. DuckDB checks for interrupts between vectors, but not during planning.
 */
export const QUERY_CANCEL_MS_MAX = 10_000;
/** Timeout for any response from a worker that appears to hang. */
export const WORKER_SILENCE_MS_MAX = 10_000;
/** Time for which a stopping server waits for its workers, after it has cancelled their queries. */
export const WORKER_POOL_STOP_MS_MAX = 15_000;
/** Replaced workers that are still computing. Each holds memory and perhaps a core. */
export const WORKERS_RETIRED_MAX = 4;
/** Levels of nested expressions and sub-queries. @public */
export const SQL_DEPTH_MAX = 200;
/**
 * Characters of the DuckDB SQL that a statement is translated into, apart from long strings and the
 * literals of long VALUES lists. An IN list of doubles becomes five times as long. @public
 */
export const LOWERED_CHARS_MAX = 2 * 1024 * 1024;
/**
 * Characters of the names and comments that one system view lists, after the statement's conditions
 * on databases and tables. That is about 250,000 columns. @public
 */
export const SYSTEM_VIEW_CHARS_MAX = 16 * 1024 * 1024;
/**
 * Nested brackets in this DuckDB SQL, in which a bound value counts twice. Planning cannot be
 * interrupted, and its time grows with the cube of this number: 240 take half a second, 400 three.
 * @public
 */
export const LOWERED_BRACKETS_MAX = 240;
/**
 * Levels of expressions in DuckDB, which allows 1000 by default. A bracket may take up to six
 * levels.
 */
export const ENGINE_EXPRESSION_DEPTH_MAX = 4000;
/**
 * Nested lambda expressions. Each level doubles the time of planning: 12 take 10 ms, 20 take 600.
 * @public
 */
export const LOWERED_LAMBDAS_MAX = 12;
/**
 * Lambda expressions in one statement. The time of planning grows with their square: 1000 take less
 * than a second. @public
 */
export const LOWERED_LAMBDAS_ALL_MAX = 1000;
/**
 * Nested sub-queries. Each level doubles the time of planning: 12 take 10 ms, 20 take 4 s. @public
 */
export const SUBQUERY_DEPTH_MAX = 12;
/**
 * Sub-queries in one statement. The time of planning grows with their cube: 200 take 50 ms, 800 two
 * seconds. @public
 */
export const SUBQUERIES_MAX = 300;
/**
 * Levels of arrays, rows and maps in one type. The time of casts and comparisons grows with their
 * square. @public
 */
export const TYPE_DEPTH_MAX = 12;
/**
 * Fields of a row, including those of rows in it. Casting 1000 takes half a second, 5000 four.
 * @public
 */
export const ROW_FIELDS_MAX = 1000;
/**
 * Different windows in one statement. The time of planning grows with their cube: 200 take half a
 * second, 400 three. @public
 */
export const WINDOWS_MAX = 200;
/**
 * Nodes of a statement's syntax tree. Operands that the analysis repeats (NULLIF, a CASE of a
 * value) count each time. A statement of the Query API has at most 130,000. @public
 */
export const TREE_NODES_MAX = 200_000;
/**
 * Columns of one SELECT. The widest table has about 1150, and `*` over joins multiplies them.
 * @public
 */
export const SELECT_COLUMNS_MAX = 10_000;
/** Grouping sets in one SELECT, as in Presto. CUBE doubles their number with each key. @public */
export const GROUPING_SETS_MAX = 2048;
/** Keys in all grouping sets of one SELECT together. ROLLUP over n keys has n²/2. @public */
export const GROUPING_KEYS_MAX = 65_536;
/**
 * SELECTs that one statement combines by UNION, INTERSECT and EXCEPT. Planning 500 takes about a
 * second, 2000 ten. @public
 */
export const SET_PARTS_MAX = 500;
/**
 * Conditions that a DELETE, UNDELETE or UPDATE joins by AND and OR. DuckDB plans them again for
 * each object, in quadratic time. An IN list counts as one. @public
 */
export const MUTATION_CONDITIONS_MAX = 5000;
/**
 * Rows that the sub-queries of a DELETE or UPDATE return together, or that a MERGE with a DELETE
 * clause affects. They are kept in a local file, which is read for each object. @public
 */
export const SPOOLED_ROWS_MAX = 100_000_000;
/**
 * Sub-queries of a DELETE or UPDATE. One query computes them all, and its memory grows with the
 * square of their number. A correlated one counts once for each table that it reads. @public
 */
export const SPOOLED_SUBQUERIES_MAX = 40;
/** WHEN clauses of a MERGE. Each adds a branch to the expression of every column. @public */
export const MERGE_CLAUSES_MAX = 100;
/** Named queries in one WITH. @public */
export const NAMED_QUERIES_MAX = 1000;
/** Combinations that combinations() returns, as in Presto. @public */
export const COMBINATIONS_MAX = 100_000;
/** Entries that sequence() and repeat() return, as in Presto. @public */
export const SEQUENCE_ENTRIES_MAX = 10_000;
/** Bins in the time range that FILL completes. @public */
export const FILL_BINS_MAX = 100_000;
/** Rows that FILL produces: the bins of its time range times the number of series. @public */
export const FILL_ROWS_MAX = 5_000_000;
/** Size of a string that a function returns: four times the size of a result page. @public */
export const TEXT_BYTES_MAX = 4 * 1024 * 1024;
/**
 * Array that a function returns. It is 4 million numbers, such as one for each second of a month
 * and a half. @public
 */
export const ARRAY_BYTES_MAX = 64 * 1024 * 1024;
/** Total bytes of the strings that a TypeScript function produces for one vector of 2048 rows. */
export const STEP_TEXT_BYTES_MAX = 256 * 1024 * 1024;
/**
 * Size up to which a value is built without checking free memory. One vector of 2048 such values
 * takes at most 32 MB.
 */
export const VALUE_BYTES_UNCHECKED = 16 * 1024;
/**
 * Memory that the process may use beyond the limit of its queries: results being sent, the workers'
 * own objects, and pages that the allocator holds back.
 */
export const QUERY_MEMORY_MARGIN_BYTES = 384 * 1024 * 1024;
/** Interval at which the process's memory is checked, which takes some microseconds. */
export const QUERY_MEMORY_CHECK_MS = 200;
/** Time that queries which were stopped for lack of memory have to free it. */
export const QUERY_MEMORY_GRACE_MS = 2000;
/**
 * Elements that array_sort() with a comparator accepts. It compares every pair, which takes about
 * two seconds. @public
 */
export const ARRAY_COMPARED_MAX = 5_000;

// --- engine ---

/**
 * Statements that run in one DuckDB instance. Each holds a thread of libuv's pool while it
 * computes. Far fewer are admitted, so this only protects the process from errors in the admission.
 */
export const ENGINE_STATEMENTS_MAX = 64;
/** Minimum rows for which a scan is read as runs, which saves several hand-offs. */
export const SCAN_RUN_ROWS_MIN = 8192;
/** Rows that a scan passes to the engine at a time. More would not fit in the CPU caches. */
export const SCAN_RUN_ROWS_MAX = 32_768;
/** Values that a scan passes at a time: 2 MB, or 4 MB of strings, per waiting thread. */
export const SCAN_CELLS_MAX = 262_144;

// --- reading rows ---

/**
 * Time for which the background decoding of an object waits for running queries. It is about what
 * decoding takes, so a server under constant load spends half of one thread on filling its cache.
 */
export const GIVE_WAY_MS_MAX = 250;
/** Number of statements that must read an object before it enters the object cache. */
export const OBJECT_CACHE_USES_MIN = 2;
/**
 * Bytes copied into the memory store before yielding to the event loop: one or two milliseconds,
 * because the copy first touches that memory.
 */
export const TILE_COPY_BYTES_PER_TURN = 1024 * 1024;
/**
 * Memory for the times of series in objects whose tile has hot rows, too. An object of a thousand
 * series takes 24 KB.
 */
export const SERIES_TIMES_BYTES_MAX = 32 * 1024 * 1024;
/**
 * Series of a generation that are looked up in the objects of its tile, in the main thread for each
 * statement: this takes 0.1 ms for each object.
 */
export const OVERLAP_SERIES_MAX = 2000;
/** Objects whose uses are counted. The least recently used ones are forgotten. */
export const OBJECTS_COUNTED_MAX = 10_000;

/**
 * Cells that a kernel reads before yielding to the event loop: one or two milliseconds. SQL in the
 * same thread waits that long several times per statement.
 */
export const KERNEL_CELLS_PER_TURN = 500_000;
/** Series that are built of one large object to compare them with late rows: about 15 MB. */
export const EXTRACTED_SERIES_MAX = 25_000;
/** Summary cells that are merged before yielding to the event loop: a millisecond. */
export const SUMMARY_CELLS_PER_TURN = 10_000;
/**
 * Size of a thread's summary cache, and its largest share of the object cache's budget. One column
 * of an object with a million rows takes up to 100 KB, or a fifth of that when packed.
 */
export const SUMMARIES_KEPT_BYTES_MAX = 64 * 1024 * 1024;
export const SUMMARIES_KEPT_SHARE_MAX = 1 / 8;
/**
 * Size of the last-value cache, as a share of the object cache's budget. A series with ten measures
 * takes about 1 KB.
 */
export const LAST_VALUES_SHARE_MAX = 1 / 4;
/** Objects that one update of the last-value cache adds. Their files are pinned meanwhile. */
export const LAST_VALUE_OBJECTS_PER_UPDATE = 64;
/** A table leaves the last-value cache after this many updates without a query in between. */
export const LAST_VALUE_UPDATES_UNUSED_MAX = 64;
/** Queries that do not try to cache a table's last values again after an attempt has failed. */
export const LAST_VALUE_REQUESTS_SKIPPED = 100;
/**
 * Matching rows that a thread collects before it leaves the rest of its fragment to the thread that
 * returns the result: ten pages.
 */
export const SEARCHED_ROWS_MAX = 10_000;

/** Each query worker caches ordinals of strings in this fraction of its share of the memory. */
export const ORDINAL_CACHE_SHARE = 1 / 4;
/** The largest size of that cache. */
export const ORDINAL_CACHE_BYTES_MAX = 512 * 1024 * 1024;

/**
 * Nodes in the expressions that a kernel evaluates, at up to 20 KB each. Larger expressions are
 * left to DuckDB.
 */
export const KERNEL_EXPRESSION_NODES_MAX = 200;

/**
 * Maximum size of a regular expression that runs in DuckDB: its length, and its number of character
 * ranges with repetitions expanded. RE2 rejects more repetitions. Larger ones run in JavaScript.
 */
export const RE2_PATTERN_SIZE_MAX = 1000;

/** Keys of the small side of a join, up to which they prune the large side. @public */
export const JOIN_KEYS_MAX = 10_000;
/** Lookup tables whose keys one statement reads for that. */
export const JOIN_PROBES_MAX = 8;
