/** Limits of the WAL, objects, metadata, and messaging between processes. */

// --- log, objects and metadata ---

/**
 * Size of a log entry. The largest WriteRecords request (REQUEST_BODY_BYTES_MAX) fits three times,
 * and a reader can hold one entry in memory.
 */
export const LOG_ENTRY_BYTES_MAX = 16 * 1024 * 1024;
/**
 * Bytes of durable entries that are applied before yielding to the event loop: a few hundred rows,
 * or about a millisecond.
 */
export const LOG_BYTES_PER_TURN = 32 * 1024;
/** Bytes of entries that are written and synced together, which takes about 30 ms at 300 MB/s. */
export const LOG_GROUP_BYTES_MAX = 8 * 1024 * 1024;
/**
 * Time for which a group waits for more entries while every turn of the event loop adds some.
 * Writing and syncing a group takes 0.2 to 0.5 ms of CPU time, as much as all other work for a
 * request of 100 records.
 */
export const LOG_GATHER_MS = 2;
/**
 * Bytes that may be queued for the disk: 0.2 s at 300 MB/s. Further writes get ThrottlingException.
 */
export const LOG_QUEUE_BYTES_MAX = 64 * 1024 * 1024;
/** Size at which a log rolls over to a new segment. Logs are truncated by whole segments. */
export const LOG_SEGMENT_BYTES = 64 * 1024 * 1024;
/**
 * WAL bytes after which all series definitions are repeated, so that a lost segment makes few later
 * rows unreadable. A tile with many series uses LOG_SERIES_BYTES per series instead. A definition
 * takes about 128 bytes, so the overhead is at most 3 %.
 */
export const LOG_DEFINITIONS_BYTES = 16 * 1024 * 1024;
/** See LOG_DEFINITIONS_BYTES. */
export const LOG_SERIES_BYTES = 4096;
/**
 * Bytes of entries that are sent to a cluster's log in one message. From this size on, syncing
 * costs the servers less than a tenth.
 */
export const LOG_MESSAGE_BYTES_AIM = 256 * 1024;
/**
 * Largest message to a cluster's log. A larger entry takes several messages: NATS acknowledged
 * messages of 32 MiB that it could not read again.
 */
export const LOG_MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
/**
 * Bytes that are sent to a cluster's log and not acknowledged yet. Sixteen messages keep three
 * servers busy. A reader may have to hold as much.
 */
export const LOG_FLIGHT_BYTES_MAX = 4 * 1024 * 1024;
/**
 * Bytes per lane that are announced but not yet read: everything that can be in flight, plus one
 * message. A slow reader fetches the messages that it has missed.
 */
export const LOG_HEARD_BYTES_MAX = 8 * 1024 * 1024;
/**
 * Ownership lease of a cluster's WAL, counted from the owner's last entry. A new owner waits this
 * long before it acknowledges a write, which is about as long as a failover takes anyway. While
 * there are queries but no writes, an empty message renews the lease at this interval.
 */
export const LOG_LEASE_MS = 200;
/** Number of empty messages at which they are removed, unless earlier entries are still needed. */
export const LOG_EMPTY_MESSAGES_MAX = 10_000;
/** Bytes of an object's key. S3 allows 1024, some of which a cell's prefix needs. */
export const OBJECT_KEY_BYTES_MAX = 512;
/**
 * Bytes that are sent to a bucket in one request. S3 accepts 10,000 parts of 5 MB or more, which
 * allows objects of 80 GB.
 */
export const OBJECT_PART_BYTES = 8 * 1024 * 1024;
/** Parts that one client of the object store uploads at once. Each is in memory meanwhile. */
export const OBJECT_PARTS_AT_ONCE_MAX = 4;
/** Connections to the object store: enough for all ranged reads, their repeats and the uploads. */
export const OBJECT_CONNECTIONS_MAX = 320;
/**
 * Time that the object store has to accept a connection. It is expected to be in the same region.
 */
export const OBJECT_CONNECT_MS_MAX = 3000;
/** Idle timeout of requests to the object store. Ceph takes 8 s to fail over from a lost zone. */
export const OBJECT_SILENCE_MS_MAX = 20_000;
/** Time for which a request to the object store is retried. A store restarts within 20 s. */
export const OBJECT_RETRY_MS_MAX = 60_000;
/**
 * Size of a metadata record, which describes one change of the catalog. A request whose change is
 * larger is refused. Background work divides its changes to fit. @public
 */
export const METADATA_RECORD_BYTES_MAX = 1024 * 1024;
/** Size up to which a mutation is committed by a single record. A larger one is staged first. */
export const COMMIT_RECORD_BYTES_MAX = 960 * 1024;
/**
 * Size at which a record of staged changes is full. Other changes of the catalog wait while it is
 * appended, and it needs room for the description of one more object.
 */
export const STAGING_RECORD_BYTES = 256 * 1024;
/**
 * The part of a seal's record that describes objects. The rest has room for REPLACING_LOADS_MAX ids
 * of loads, the changed times and the read set.
 */
export const SEAL_ENTRIES_BYTES_MAX = 900 * 1024;
/** Objects or generations that one record removes unread, and cuts with which one divides a tile. */
export const RECORD_ITEMS_MAX = 2048;
/** Characters of an error message that a record keeps of a failed run or task. */
export const RECORDED_MESSAGE_CHARS_MAX = 2048;
/**
 * Number of metadata records after which a snapshot is written. They are replayed in well under a
 * second.
 */
export const METADATA_SNAPSHOT_RECORDS = 10_000;
/** Bytes of records after which a snapshot is written too. They are replayed in a second or two. */
export const METADATA_SNAPSHOT_BYTES = 32 * 1024 * 1024;
/**
 * A snapshot is also written after this time if anything has changed. It is all that remains of the
 * metadata if every disk that holds the metadata log is lost.
 */
export const METADATA_SAVE_MS = 10 * 60_000;
/**
 * Records before a snapshot that stay in a log with followers: seconds of the fastest writing. A
 * follower that is further behind has to start again from the snapshot.
 */
export const METADATA_KEPT_RECORDS = 5000;
/**
 * Bytes of the newest records that are kept in memory for followers, which is usually the whole
 * log.
 */
export const METADATA_CACHED_BYTES_MAX = 16 * 1024 * 1024;
/**
 * Interval at which a follower polls the end of a log, which bounds its lag after a missed message.
 */
export const METADATA_FOLLOW_CHECK_MS = 1000;
/**
 * Attempts of a metadata change that conflicts with other processes. Exhausting them indicates a
 * fault.
 */
export const METADATA_CHANGE_TRIES_MAX = 100;
/** Requests to other processes that wait for a reply, which limits their memory. */
export const BUS_REQUESTS_MAX = 10_000;
/**
 * Time that a start waits for a NATS server. A cluster of them starts within a second or two.
 */
export const NATS_START_MS_MAX = 30_000;
/**
 * Total timeout of a JetStream request. A leader election takes up to nine seconds, and longer only
 * when two of three zones are down.
 */
export const NATS_SILENCE_MS_MAX = 30_000;
/** Timeout of one attempt. Responses take milliseconds, and creating a stream takes a second. */
export const NATS_ATTEMPT_MS_MAX = 2000;
/**
 * The oldest version of nats-server that is known to keep acknowledged messages when servers
 * crash, lose power, or are started again after all their disks were full. Version 2.11 deletes the
 * streams then, and 2.9.10 may hang for ever on a full disk while it leads the others.
 */
export const NATS_VERSION_SAFE = [2, 12, 15] as const;
/** Message size (`max_payload`) that the NATS servers must allow. @public */
export const NATS_PAYLOAD_BYTES_MIN = 8 * 1024 * 1024;

// --- capacity of NATS servers ---

/** Interval at which members poll the storage usage of the NATS servers and their streams. */
export const NATS_CAPACITY_POLL_MS = 10_000;
/** The polling interval once a server or stream has used NATS_NEARLY_FULL_SHARE of its limit. */
export const NATS_NEARLY_FULL_POLL_MS = 1000;
export const NATS_NEARLY_FULL_SHARE = 0.5;
/**
 * Writes are throttled when two NATS servers, or a stream with its own limit, reach this share of
 * their storage limit. The rest is reserved for the metadata that moves rows out of NATS. @public
 */
export const NATS_USED_SHARE_MAX = 0.95;
/** Pause before a metadata record whose outcome is unknown is sent again after a further failure. */
export const METADATA_RESEND_MS = 1000;
