/** Limits of statements, of their results, and of the memory and time that they take. */

// --- queries ---

/** Length of a statement, in UTF-8. @public */
export const QUERY_STRING_BYTES_MAX = 262_144;
/** Rows on one page of a result, which is also the largest value of MaxRows. @public */
export const QUERY_ROWS_PER_PAGE_MAX = 1000;
/** JSON of one page of a result. A page may have fewer rows than MaxRows because of it. @public */
export const QUERY_PAGE_BYTES_MAX = 1024 * 1024;
/** Interval at which queries with QueryInsights are accepted in an account and region. @public */
export const QUERY_INSIGHTS_INTERVAL_MS = 1000;
/**
 * Pages whose memory a query worker keeps for the next ones: two for each query that runs in it.
 */
export const SPARE_PAGES_MAX = 4;
/** Time that a statement may run before it is stopped with QueryExecutionException. @public */
export const QUERY_DURATION_MS_MAX = 3_600_000;
/**
 * Statements whose plans are remembered for others that differ only in constants: those of a few
 * dashboards, at about 20 KB each. Longer statements, or with more constants, are seldom repeated.
 */
export const FORMS_KEPT_MAX = 500;
/** Characters of a statement whose plan is remembered. */
export const FORM_CHARS_MAX = 8192;
/** Constants of a statement whose plan is remembered. */
export const FORM_CONSTANTS_MAX = 100;
/**
 * Time after which the request of a running query is answered with an empty page and a token.
 * The Java SDK closes a connection after 30 seconds. @public
 */
export const QUERY_CALL_WAIT_MS_MAX = 20_000;
/**
 * The shortest such time for clients that have closed their connections before it, because even
 * shorter times would make them send very many requests.
 */
export const QUERY_CALL_WAIT_MS_MIN = 1000;
/**
 * Time for which a query continues after its client has closed the connection, if the client can
 * ask for it again. SDKs repeat a request within 20 seconds, with the same ClientToken. @public
 */
export const QUERY_RETURN_MS_MAX = 60_000;
/**
 * Queries that run at once in one worker. More queries would only take turns on its thread. @public
 */
export const QUERIES_RUNNING_PER_WORKER = 2;
/**
 * Time that a query waits for a worker. Then it is refused with ThrottlingException, which SDKs
 * answer by sending it again. A query that has begun is not cut off. @public
 */
export const QUERY_LINE_MS_MAX = 2000;
/** Queries that wait for a worker. @public */
export const QUERIES_WAITING_MAX = 256;
/**
 * Results that are open at once. Each holds its last page (1 MiB) and memory of the engine. @public
 */
export const QUERIES_OPEN_MAX = 256;
/**
 * Last pages of ended queries that are kept for clients which repeat a request: 64 of the largest.
 */
export const QUERIES_ENDED_BYTES_MAX = 64 * 1024 * 1024;
/**
 * Time after which an unread result is closed and its page tokens expire, as in Timestream. @public
 */
export const QUERY_IDLE_MS_MAX = 3_600_000;
/**
 * Time that a worker has to end a cancelled query before the client is answered and the worker
 * replaced. DuckDB reacts to an interrupt between two vectors, but not while it plans.
 */
export const QUERY_CANCEL_MS_MAX = 10_000;
/** Time that a worker has for any answer at all, once it seems to hang. */
export const WORKER_SILENCE_MS_MAX = 10_000;
/** Time for which a stopping server waits for its workers, after it has cancelled their queries. */
export const WORKER_POOL_STOP_MS_MAX = 15_000;
/** Replaced workers that are still computing. Each holds memory and perhaps a core. */
export const WORKERS_RETIRED_MAX = 4;
/** Levels of nested expressions and sub-queries. @public */
export const SQL_DEPTH_MAX = 200;
/**
 * Characters of the DuckDB SQL that a statement is translated into. A statement of full length that
 * lists doubles becomes five times as long, 1.4 million characters; longer SQL repeats its own
 * parts. @public
 */
export const LOWERED_CHARS_MAX = 2 * 1024 * 1024;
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
 * value) count each time. A statement of full length has at most 130,000. @public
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
/** Named queries in one WITH. @public */
export const NAMED_QUERIES_MAX = 1000;
/** Combinations that combinations() returns, as in Presto. @public */
export const COMBINATIONS_MAX = 100_000;
/** Entries that sequence() and repeat() return, as in Presto. @public */
export const SEQUENCE_ENTRIES_MAX = 10_000;
/** Text that a function returns. It is four times what fits on a page of a result. @public */
export const TEXT_BYTES_MAX = 4 * 1024 * 1024;
/**
 * Array that a function returns. It is 4 million numbers, such as one for each second of a month
 * and a half. @public
 */
export const ARRAY_BYTES_MAX = 64 * 1024 * 1024;
/** Bytes of texts that a function in TypeScript makes for the 2048 rows of one step, together. */
export const STEP_TEXT_BYTES_MAX = 256 * 1024 * 1024;
/**
 * Bytes of a value that is made without checking the free memory. The 2048 values of one step then
 * take at most 32 MB.
 */
export const VALUE_BYTES_UNASKED = 16 * 1024;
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
/** Rows from which on a scan is read as runs, because it would take several hand-overs otherwise. */
export const SCAN_RUN_ROWS_MIN = 8192;
/** Rows that the engine gets of a scan at a time. More would not fit the caches of a processor. */
export const SCAN_RUN_ROWS_MAX = 32_768;
/** Values that it gets at a time, which are 2 MB, or 4 MB of texts, for each thread that waits. */
export const SCAN_CELLS_MAX = 262_144;

// --- reading rows ---

/**
 * Cells that a statement has decoded although SQL could read them, so that later ones find them in
 * memory: about a second. More are decoded while SQL answers.
 */
export const DECODED_CELLS_MAX = 20_000_000;
/**
 * Cells up to which SQL computes percentiles and numbers of different values, although it keeps all
 * values for that: some hundred megabytes.
 */
export const SQL_VALUES_MAX = 20_000_000;
/** Number of statements that must have read an object before it is decoded and kept in memory. */
export const OBJECT_CACHE_USES_MIN = 2;
/**
 * Bytes of rows that are copied into the memory store before the thread handles its messages: one
 * or two milliseconds, as the copy is the first use of its memory.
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
 * Cells that a statement may read in the main thread: about a millisecond. Waking a worker and
 * receiving its answer takes a fifth of that on a quiet machine, and several times as long on a
 * busy one.
 */
export const IN_PLACE_CELLS_MAX = 400_000;
/** Cells that it may read there if the estimate was wrong: 5 ms, in several turns. */
export const IN_PLACE_CELLS_GUESSED_MAX = 2_000_000;
/** Cells of a result that may be converted to text there: about a millisecond. */
export const IN_PLACE_RESULT_CELLS_MAX = 10_000;
/**
 * Cells that a kernel reads before the thread handles its messages: one or two milliseconds. SQL in
 * the same thread waits for as long, several times in each statement.
 */
export const KERNEL_CELLS_PER_TURN = 500_000;
/**
 * Rows that are read of an object although nobody wants them, if they lie between wanted ones: that
 * takes as long as another statement for what comes after them.
 */
export const EXTRACT_GAP_ROWS_MAX = 20_000;
/**
 * Rows that a statement may extract of objects instead of leaving them to SQL, which takes ten
 * milliseconds before it has read any.
 */
export const EXTRACTED_ROWS_MAX = 100_000;
/** Cells of summaries that are merged before the thread handles its messages: a millisecond. */
export const SUMMARY_CELLS_PER_TURN = 10_000;
/**
 * Memory for the summaries that a thread keeps from statement to statement, and its largest share
 * of the memory for decoded objects. A column of an object of a million rows takes up to 100 KB,
 * and a fifth of that packed.
 */
export const SUMMARIES_KEPT_BYTES_MAX = 64 * 1024 * 1024;
export const SUMMARIES_KEPT_SHARE_MAX = 1 / 8;
/**
 * Rows from which SQL uses all processors: some ten milliseconds of work. Starting the threads and
 * ending them takes one.
 */
export const LARGE_SQL_ROWS_MIN = 300_000;
/**
 * Cells from which a second thread reads a share: about three milliseconds. Asking a thread and
 * merging its groups takes half a millisecond.
 */
export const FRAGMENT_CELLS_MIN = 1_500_000;
/**
 * Cells of one share at most. Threads change between statements after each share, so this is how
 * long the statements wait for each other: about 40 ms. Smaller shares take longer together, as
 * each has groups of its own.
 */
export const FRAGMENT_CELLS_MAX = 16_000_000;
/**
 * Rows that a thread finds for a statement before it leaves the rest of its share to the thread
 * that returns them: ten pages.
 */
export const SEARCHED_ROWS_MAX = 10_000;
/**
 * Cells that a kernel reads in the time in which one column of a cell of a summary is merged: about
 * 25 ns.
 */
export const SUMMED_CELLS = 10;
/**
 * Groups times aggregates that a kernel holds at once, of up to 32 bytes each. Larger groupings are
 * left to DuckDB, which can use the disk.
 */
export const KERNEL_STATES_MAX = 4 * 1024 * 1024;

/**
 * Parts of the expressions that a kernel computes, each of which takes up to 20 KB. Longer ones are
 * left to DuckDB.
 */
export const KERNEL_FRAGMENTS_MAX = 200;

/**
 * Series, counted in each tile, of which the main thread looks at the times to see that no two of a
 * partition alternate. This takes up to 5 ms. With more of them DuckDB sorts the rows.
 */
export const ORDERED_SERIES_MAX = 20_000;
