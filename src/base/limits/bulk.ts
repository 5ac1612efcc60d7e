/** Limits of the bulk writer, which stores large loads directly as objects. */

// --- bulk loads ---

/** Rows from which a load is written directly to the magnetic store. @public */
export const BULK_ROWS_MIN = 50_000;
/** Size from which a load of long rows is written in the same way. @public */
export const BULK_BYTES_MIN = 16 * 1024 * 1024;
/** Time for which the first rows of an INSERT wait for more. Those of a slow query are then stored. */
export const BULK_UNDECIDED_MS_MAX = 1000;
/**
 * Share of a full object below which a load's rows for one tile go through the memory store, where
 * they can wait for more.
 */
export const BULK_TILE_SHARE_MIN = 1 / 64;
/** Share of the memory limit that the rows of one object may take before they are sorted. */
export const BULK_RUN_MEMORY_SHARE = 1 / 20;
/** The most that they take on a large machine, which is about the size of the largest object. */
export const BULK_RUN_BYTES_MAX = 256 * 1024 * 1024;
/** Memory limit for each thread that writes the objects of loads. There is at least one. @public */
export const BULK_MEMORY_BYTES_PER_THREAD = 768 * 1024 * 1024;
/** Threads that write the objects of loads. One load cannot keep more of them busy. @public */
export const BULK_THREADS_MAX = 8;
/** Loads that one process writes directly at once. Others use the memory store meanwhile. @public */
export const BULK_LOADS_AT_ONCE_MAX = 2;
/** Time after which the threads and the memory of loads are freed if no further one has begun. */
export const BULK_IDLE_MS = 2000;
/** Rows of a large fleet that are sorted together, in full objects. They wait on the local disk. */
export const BULK_WINDOW_OBJECTS_MAX = 256;
/** Rows in a block of a file with such rows. An object reads whole blocks of each file. */
export const BULK_SPILLED_BLOCK_ROWS = 2048;
/** Size of the rows of one object that a member sends to a worker. It writes larger ones itself. */
export const REMOTE_LOAD_BYTES_MAX = 128 * 1024 * 1024;
/** Attempts to add objects to a tile that others write to. Its rows then use the memory store. */
export const BULK_COMMIT_TRIES_MAX = 6;
/** Longest time for which a request of a LoadColumns stream waits for the server to catch up. */
export const LOAD_STREAM_WAIT_MS = 1000;
/** Bytes of a stream's batches that may wait for the bulk writer before its client has to. */
export const LOAD_STREAM_QUEUED_BYTES_MAX = 8 * 1024 * 1024;
/** Time without a request after which a server forgets a stream and its unwritten rows. @public */
export const LOAD_STREAM_IDLE_MS = 30_000;
/** LoadColumns streams that one server has open. Further ones are written batch by batch. @public */
export const LOAD_STREAMS_MAX = 16;
