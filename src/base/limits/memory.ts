/** Memory limits of the process and its components. */

// --- memory of the process ---

/**
 * Fixed overhead of a server besides rows, queries and the object cache: code, threads and their
 * heaps, in-flight requests, and memory retained by allocators.
 */
export const SERVER_MEMORY_BYTES = 320 * 1024 * 1024;
/**
 * Memory of the DuckDB instance that seals tiles. With less it cannot write objects, so that no
 * memory would ever be freed.
 */
export const SEAL_ENGINE_BYTES_MIN = 128 * 1024 * 1024;
/** Memory that is set aside for each request thread: its code, heap and buffers. @public */
export const REQUEST_THREAD_MEMORY_BYTES = 64 * 1024 * 1024;
/** A replay may always exceed the memory store by this factor, as the last writes before it may have. */
export const REPLAY_MEMORY_STORE_FACTOR = 1.5;
/** Minimum share of memory for rows and queries, even if it cuts into the fixed overhead. */
export const DIVIDED_MEMORY_SHARE_MIN = 0.25;
/** Minimum memory that a server needs to start. @public */
export const PROCESS_MEMORY_BYTES_MIN = 512 * 1024 * 1024;

// --- memory pressure ---

/** Interval at which the budget checks the resident size and threads report their memory. */
export const MEMORY_CHECK_MS = 200;
/** Minimum interval between two requests to reclaim memory, each of which costs milliseconds. */
export const MEMORY_RECLAIM_MS = 1000;
/** Share of the memory limit from which garbage is collected early and caches stop borrowing. */
export const MEMORY_PRESSURE_HIGH = 0.8;
/** Share of the memory limit from which caches are emptied. The rest absorbs growth between checks. */
export const MEMORY_PRESSURE_CRITICAL = 0.92;
/** A level of pressure ends this far below its threshold, so that caches do not refill at once. */
export const MEMORY_PRESSURE_HYSTERESIS = 0.03;
/** Share of its limit that the memory store keeps under sustained pressure, so that writes continue. */
export const MEMORY_STORE_PRESSURE_SHARE = 0.5;
/** Share of the resident size that allocators may retain as free pages before they are trimmed. */
export const MEMORY_RETAINED_SHARE_MAX = 0.04;
/** Share of their allowance from which running queries make the caches give way. */
export const QUERY_RECLAIM_SHARE = 0.75;
/** Number of threads that can report their memory, which is far more than a server starts. */
export const MEMORY_THREADS_MAX = 1024;

// --- JavaScript heaps ---

/**
 * Share of the memory limit for the young generation of the main thread. Those of the worker
 * threads get the same share together.
 */
export const YOUNG_GENERATION_SHARE = 1 / 32;
/** Share of the memory limit for garbage in the old generations of all threads. */
export const OLD_GARBAGE_SHARE = 1 / 8;
/**
 * Range of the growth of an old generation between two collections. Request bodies are off-heap but
 * count as growth, so with little of it a small heap is collected every hundred writes.
 */
export const HEAP_GROWTH_PERCENT_MIN = 25;
export const HEAP_GROWTH_PERCENT_MAX = 200;
/**
 * Growth of a heap, as a share of the memory limit, from which a forced collection pays off. It is
 * larger for the main thread, where a collection delays all requests.
 */
export const GARBAGE_COLLECTED_SHARES_MIN = { main: 1 / 16, worker: 1 / 64 } as const;

// --- unread results ---

/**
 * Replaced or sealed rows stay in the memory store while an open result pins them. When they reach
 * this share of the store's limit and the store is half full, idle results are closed, least
 * recently used first. Their page tokens expire.
 */
export const RESULTS_HELD_SHARE_MAX = 0.1;
/** Share of the memory store's limit that must be in use before unread results are closed. */
export const RESULTS_HELD_PRESSURE = 0.5;
/**
 * Time for which a result stays open without requests when rows held by results fill the memory
 * store.
 */
export const RESULT_UNREAD_MS_MAX = 30_000;
/**
 * Share of the store's limit at which writes have priority, and half of the open results are
 * closed.
 */
export const RESULTS_HELD_FULL = 0.7;
/**
 * Interval at which this is checked while results are open. Fast writers can fill a tenth of a
 * store in this time.
 */
export const RESULTS_HELD_CHECK_MS = 100;
