/** Limits and timeouts of communication within a cluster. */

// --- members of a cluster ---

/**
 * Shards of a cluster. Each has two NATS streams, and a replica in every zone. @public
 */
export const SHARDS_MAX = 64;
/** Interval between the heartbeats of a member. */
export const MEMBER_HEARTBEAT_MS = 100;
/**
 * Heartbeat timeout, after which other members take over a member's shards. A member that was
 * merely busy loses its shards, but no data.
 */
export const MEMBER_SILENCE_MS = 600;
/**
 * How long a cluster waits for a stopped member of an earlier release before it finishes the
 * upgrade without it. @public
 */
export const MEMBER_UPGRADE_MS_MAX = 15 * 60_000;
/**
 * Time without a heartbeat after which the work of a worker is given up. One that uses all its
 * cores is often late, and slow fragments go to a second worker anyway.
 */
export const WORKER_SILENCE_MS = 5000;
/**
 * A member lists the others whose heartbeats it has received within this time. That is less than
 * the heartbeat timeout, so that a failover need not wait for these lists to change.
 */
export const MEMBER_HEARD_MS = MEMBER_SILENCE_MS - 2 * MEMBER_HEARTBEAT_MS;
/** Interval at which a process probes the ports of others, and a member the metadata log. */
export const PROBE_INTERVAL_MS = 1000;
/** Timeout of a probe of a member, which usually takes less than a millisecond. */
export const PROBE_MS_MAX = 2000;
/** Time without a response after which a member has lost the metadata log or the object store. */
export const DEPENDENCY_SILENCE_MS = 3000;
/** Time for which a partial failure, or its end, must last before shards move because of it. */
export const FAULT_LASTING_MS = 2000;
/** Time for which a member stays ready although it cannot reach an owner that others can reach. */
export const OWNER_UNREACHED_MS_MAX = 8000;
/** Time for which a shard waits for its assigned owner, before any member with its rows takes it. */
export const SHARD_ORPHANED_MS_MAX = 4000;
/** The longest that a member leaves a shard alone after repeated failures. */
export const TAKEOVER_BACKOFF_MS_MAX = 300_000;
/**
 * Time after which a process gives up a write or a Query call that it has forwarded, even though
 * the member answers its probes. The member would have responded within half of it.
 */
export const FORWARDED_CALL_MS_MAX = 60_000;
/** Interval at which a member checks whether a shard needs an owner. */
export const SHARD_WATCH_MS = 50;
/**
 * Time for which membership must be stable before shards are rebalanced away from a healthy owner.
 */
export const SHARD_MOVE_AFTER_MS = 5000;
/** Time after which a silent zone counts as removed, so that shards are balanced without it. */
export const ZONE_OUT_MS_MAX = 3_600_000;
/**
 * Write load that weighs as much as one shard during rebalancing, in bytes per second. That is
 * about a thousand rows of ten values.
 */
export const SHARD_LOAD_BYTES = 128 * 1024;
/** Time within which a new owner must accept rows before another member tries. */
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
/**
 * Age at which a gateway asks again which shard takes a table's newest rows. That changes with each
 * cut of its tile, which happens at most about every two minutes.
 */
export const TABLE_SHARD_AGE_MS_MAX = 10_000;
/** Pairs of access key and table whose shard a gateway remembers, at some 200 bytes each. */
export const TABLE_SHARDS_CACHED_MAX = 100_000;
/** Timeout for an owner to store a forwarded write, which usually takes milliseconds. */
export const FORWARDED_WRITE_MS_MAX = 2000;
/** Abandoned write attempts that a member remembers, at some 100 bytes each. */
export const REVOKED_WRITES_MAX = 50_000;
/** Fencing tokens of one write request, at 38 bytes each. */
export const WRITE_TOKENS_MAX = 100;
/**
 * Timeout for an owner's response, which usually takes less than a millisecond. The request is then
 * retried, at the same owner or its successor.
 */
export const OWNER_RESPONSE_MS_MAX = 500;
/** Time that a request for the next page waits for a member that has become silent. */
export const QUERY_SILENCE_MS_MAX = 5000;
/**
 * Time that a query waits for the local replica to catch up, which usually takes milliseconds. It
 * then reads from another member. A replica lags for many seconds after its NATS server is
 * partitioned.
 */
export const REPLICA_LAG_MS_MAX = 1000;
/**
 * Time that a query waits for rows whose owner has failed or cannot confirm its ownership. A NATS
 * leader election takes up to nine seconds, during which no owner can. Writes wait equally long.
 */
export const READ_BARRIER_MS_MAX = 12_000;
/** Attempts to forward rows to their owner, of which each that finds none waits SHARD_WATCH_MS. */
export const FORWARDING_ATTEMPTS_MAX = READ_BARRIER_MS_MAX / SHARD_WATCH_MS;

/**
 * Clock skew from most members at which a member's clock counts as wrong. NTP keeps clocks within
 * milliseconds, and signatures are rejected at 15 minutes.
 */
export const CLOCK_OFF_MS_MAX = 60_000;
/** Interval at which a member compares its clock with those of the others. */
export const CLOCK_POLL_MS = 1000;

// --- queries of a cluster ---

/**
 * Concurrent fragment requests of one query per remote process. This keeps two threads busy while
 * responses are in transit, without starving other queries.
 */
export const FRAGMENTS_PER_PROCESS_MAX = 4;
/** Subplans of one query. Each takes about a millisecond to plan. */
export const SUBPLANS_MAX = 256;
/** Bytes of hot rows, with all their columns, that a query sends along with its subplans. */
export const SENT_ROWS_BYTES_MAX = 256 * 1024 * 1024;
/** Subplans that a process runs at once. Each occupies one of the 16 threads of its pool. */
export const SUBPLANS_RUNNING_MAX = 8;
/** A fragment goes to a second process after twice the usual time, and after this at least. */
export const HEDGE_MS_MIN = 1000;
/** If no process has answered for this long, the query's own reads fragments too. */
export const READERS_SILENT_MS_MAX = 10_000;
/** That time is longer by this much for each row in the objects of the smallest subplan. */
export const SUBPLAN_SILENT_MS_PER_ROW = 0.001;
/** A member compacts objects itself if a worker has taken this long. */
export const REMOTE_COMPACTION_MS_MAX = 300_000;
/** A worker gets no compaction from a member for this long after it has failed one. */
export const COMPACTOR_BACKOFF_MS = 600_000;
/**
 * Bytes of hot rows, with all their columns, that one process sends to a statement in another. Both
 * processes hold them in memory until the statement ends. Aggregations that are
 * pushed down to the owner do not need them.
 */
export const REMOTE_ROWS_BYTES_MAX = 512 * 1024 * 1024;
/**
 * Attempts to take a table snapshot whose tiles change while remote rows are fetched. Even one
 * retry is rare.
 */
export const SNAPSHOT_TRIES_MAX = 10;

/**
 * Interval at which a worker removes local copies of deleted objects, such as after a permanent
 * DELETE. Each sweep lists the bucket, at one request per thousand objects.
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
