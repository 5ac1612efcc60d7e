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
/** Minimum share of memory for rows and queries, even if it cuts into the fixed overhead. */
export const DIVIDED_MEMORY_SHARE_MIN = 0.25;
/** Minimum memory that a server needs to start. @public */
export const PROCESS_MEMORY_BYTES_MIN = 512 * 1024 * 1024;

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
