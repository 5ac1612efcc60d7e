/** Limits of the ranged reads of objects that are in a bucket. */

const KB = 1024;

/** The size of one request. Larger ranges are read in parallel, as one connection is slow. */
export const RANGE_BYTES_MAX = 1024 * KB;

/** The bytes that the requests of a process may hold in memory. */
export const RANGE_BYTES_IN_FLIGHT_MAX = 32 * 1024 * KB;

/** What a smaller request counts for, so that at most 256 are in flight. */
export const RANGE_WEIGHT_BYTES_MIN = 128 * KB;

/** The share of these bytes that one query may take. The rest lets the next one begin at once. */
export const RANGE_QUERY_SHARE_MAX = 3 / 4;

/** The share that all background work together may take. */
export const RANGE_BACKGROUND_SHARE_MAX = 1 / 4;

/** A request is sent again if it takes this many times as long as usual. */
export const RANGE_REPEAT_FACTOR = 4;

/** The time for which a request is never sent again, however quick the store usually is. */
export const RANGE_REPEAT_MS_MIN = 100;

/** The share of the requests that may be sent again, so that a slow store is not overloaded. */
export const RANGE_REPEATED_SHARE_MAX = 1 / 10;

/** The smallest part of an object that has a checksum of its own. */
export const CHECKED_BLOCK_BYTES_MIN = 4 * KB;

/** The checksums of one object. A large object has larger blocks. */
export const CHECKED_BLOCKS_MAX = 4096;

/** An object of at most this size is fetched whole, which spares a round trip. */
export const WHOLE_OBJECT_BYTES_MAX = 64 * KB;

/** A series index of at most this size is fetched in one request. */
export const WHOLE_INDEX_BYTES_MAX = 1024 * KB;

/** Objects that are fetched ahead of one reader, if the disk cache has room for them. */
export const OBJECTS_AHEAD_MAX = 192;
