/** Limits of what the processes of a cluster do for each other. */

// --- members of a cluster ---

/** Interval at which each member of a cell announces that it is alive. */
export const MEMBER_BEAT_MS = 100;
/**
 * Other members take over the shards of a member that has been silent for this long, so writes stop
 * for less than a second when a zone is lost. A member that was merely busy for so long loses its
 * shards, but no data.
 */
export const MEMBER_SILENCE_MS = 600;
/** Interval at which a member checks whether a shard needs an owner. */
export const SHARD_WATCH_MS = 50;
/** Time without arriving or leaving members after which shards move away from a healthy owner. */
export const SHARD_MOVE_AFTER_MS = 5000;
/**
 * Load that counts as much as a shard itself when members share out the shards: bytes written per
 * second, which is about a thousand rows of ten values.
 */
export const SHARD_LOAD_BYTES = 128 * 1024;
/** Time that a new owner has until it accepts rows. Then another member tries. */
export const SHARD_HELD_MS = 3000;
/** Pause between two attempts to find an owner for a shard. */
export const SHARD_RETRY_MS = 200;
/**
 * Time that a gateway waits for a connection to a member, which takes milliseconds if the network
 * works.
 */
export const GATEWAY_CONNECT_MS_MAX = 1000;
/**
 * Number of members that may fail while they handle one and the same request. The request itself
 * could be the reason, and there are three members.
 */
export const GATEWAY_BREAKS_MAX = 2;
/** Time for which a gateway avoids a member that did not accept a request. */
export const GATEWAY_AVOIDS_MS = 500;
/** Time that an owner has to store a forwarded request, which usually takes milliseconds. */
export const FORWARDED_WRITE_MS_MAX = 2000;
/**
 * Time that an owner has to answer, which usually takes less than a millisecond. Then it is asked
 * again, or its successor is.
 */
export const OWNER_ANSWER_MS_MAX = 500;
/** Time that a request for the next page waits for a member that has become silent. */
export const QUERY_SILENCE_MS_MAX = 5000;
/**
 * Time that a query waits for the newest rows to arrive in this member's copy, which usually takes
 * milliseconds. Then it reads them at another member. A copy lags for many seconds after the NATS
 * server from which it is read was cut off.
 */
export const COPY_LAG_MS_MAX = 1000;
/**
 * Time that a query waits for rows whose owner has failed or cannot make sure that it still is the
 * owner. NATS servers take up to nine seconds to choose new leaders, and meanwhile no owner can.
 * Writes wait as long.
 */
export const READ_BARRIER_MS_MAX = 12_000;

/**
 * Difference from the clocks of most members at which a member's clock counts as wrong. Clocks that
 * NTP keeps differ by milliseconds, and signatures are refused from 15 minutes on.
 */
export const CLOCK_OFF_MS_MAX = 60_000;
/** Interval at which a member compares its clock with those of the others. */
export const CLOCK_LOOK_MS = 1000;

// --- queries of a cluster ---

/**
 * Requests of one query that another process has at once: enough to keep two threads at work while
 * answers are on their way, and other queries get their turn.
 */
export const FRAGMENTS_PER_PROCESS_MAX = 4;
/**
 * Bytes of hot rows, with all their columns, that one process sends to a statement in another. Both
 * processes hold them in memory until the statement ends. Groupings do not need them
 * (query/execute/division.ts).
 */
export const REMOTE_ROWS_BYTES_MAX = 512 * 1024 * 1024;
/**
 * If another process wants to group fewer cells than this, it gets the rows themselves, which are
 * about 200 KB. It then has all that a small statement needs in its own main thread.
 */
export const ROWS_GROUPED_CELLS_MIN = 25_000;
/**
 * Attempts of a statement whose tiles change each time its rows have been brought, which rarely
 * happens even once.
 */
export const GATHER_TRIES_MAX = 10;

/**
 * Interval at which a worker removes its copies of objects that are gone from the bucket, as after
 * a permanent DELETE. Each look lists the objects, which costs a request for every thousand.
 */
export const STRAY_COPIES_MS_MAX = 10 * 60_000;

// --- NATS servers of a cluster ---

/**
 * The leader of a stream has heard from a majority of its replicas within this time, because it
 * contacts them once a second. The replicas choose another leader after four seconds of silence at
 * the earliest.
 */
export const NATS_LEADER_HEARD_MS_MAX = 3000;
/**
 * Time for which the servers have to report consistently that a stream does not exist. Servers that
 * have just started may report this until they have read their list of streams.
 */
export const NATS_MISSING_MS = 1000;
