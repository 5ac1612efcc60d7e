/** Limits of the log, of objects, of metadata, of messages between processes and of backups. */

// --- log, objects and metadata ---

/**
 * Size of a log entry. The largest WriteRecords request (REQUEST_BODY_BYTES_MAX) fits three times,
 * and a reader can hold one entry in memory.
 */
export const LOG_ENTRY_BYTES_MAX = 16 * 1024 * 1024;
/**
 * Bytes of durable entries that are applied before the thread handles its messages: those of a few
 * hundred rows, which take a millisecond.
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
 * Bytes that may wait for the disk: 0.2 s at 300 MB/s. More is refused with ThrottlingException.
 */
export const LOG_QUEUE_BYTES_MAX = 64 * 1024 * 1024;
/** Size at which a new segment of the log begins. A log is trimmed by whole segments. */
export const LOG_SEGMENT_BYTES = 64 * 1024 * 1024;
/**
 * Bytes of the rows' log after which all series are defined again, so that a lost segment makes few
 * later rows unreadable. For a tile with many series it is LOG_SERIES_BYTES for each of them. A
 * definition takes about 128 bytes, so this costs at most 3 % of the log.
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
 * Bytes of each lane that are announced and not read yet: all that can be in flight, and one
 * message more. A slow reader requests the messages that it has missed.
 */
export const LOG_HEARD_BYTES_MAX = 8 * 1024 * 1024;
/**
 * For this time after its last entry, the owner of a cluster's log can be sure that it still is the
 * owner. A new owner waits for the same time before it acknowledges a write, which is about as long
 * as a take-over takes anyway. While there are queries but no writes, an empty message is stored at
 * this interval.
 */
export const LOG_LEASE_MS = 200;
/** Number of empty messages at which they are removed, unless earlier entries are still needed. */
export const LOG_EMPTY_MESSAGES_MAX = 10_000;
/** Bytes of an object's key. S3 allows 1024, some of which a cell's prefix needs. */
export const OBJECT_KEY_BYTES_MAX = 512;
/**
 * Bytes that are sent to a bucket in one request. S3 accepts 10,000 parts of 5 MB or more, which
 * allows objects of 80 GB. A slow line of 4 Mbit/s sends one part within OBJECT_SILENCE_MS_MAX.
 */
export const OBJECT_PART_BYTES = 8 * 1024 * 1024;
/**
 * Time that the object store has to accept a connection. It is expected to be in the same region.
 */
export const OBJECT_CONNECT_MS_MAX = 3000;
/**
 * Time for which the object store may be silent. Ceph takes 8 s to continue without a failed zone.
 */
export const OBJECT_SILENCE_MS_MAX = 20_000;
/**
 * Time for which a request to the object store is repeated. A store that restarts is back within 20
 * s.
 */
export const OBJECT_RETRY_MS_MAX = 60_000;
/**
 * Size of a metadata record, which describes a small change. Larger data belongs into an object.
 */
export const METADATA_RECORD_BYTES_MAX = 1024 * 1024;
/**
 * Number of metadata records after which a snapshot is written. They are replayed in well under a
 * second.
 */
export const METADATA_SNAPSHOT_RECORDS = 10_000;
/**
 * A snapshot is also written after this time, if anything has changed. It is what is left of the
 * metadata if all disks with their log are lost.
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
 * Interval at which a follower asks for the end of a log, in case it missed a message. It is the
 * longest delay in that case.
 */
export const METADATA_FOLLOW_CHECK_MS = 1000;
/**
 * Attempts of a change of metadata while other processes change them too. If all fail, there must
 * be an error.
 */
export const METADATA_CHANGE_TRIES_MAX = 100;
/** Requests to other processes that wait for a reply, which limits their memory. */
export const BUS_REQUESTS_MAX = 10_000;
/**
 * Time that a start waits for a NATS server. A cluster of them starts within a second or two.
 */
export const NATS_START_MS_MAX = 30_000;
/**
 * Time for which JetStream may leave a request without an answer. A stream whose leader has failed
 * takes up to nine seconds to choose another, and longer only when two of three zones are down.
 */
export const NATS_SILENCE_MS_MAX = 30_000;
/**
 * Time for one attempt of such a request. Answers take milliseconds, and creating a stream takes a
 * second.
 */
export const NATS_ATTEMPT_MS_MAX = 2000;
/**
 * The oldest version of nats-server that is known to keep acknowledged messages when servers
 * crash, lose power, or are started again after all their disks were full. Version 2.11 deletes the
 * streams then, and 2.9.10 may hang for ever on a full disk while it leads the others.
 */
export const NATS_VERSION_SAFE = [2, 12, 15] as const;
/** Message size (`max_payload`) that the NATS servers must allow. @public */
export const NATS_PAYLOAD_BYTES_MIN = 8 * 1024 * 1024;

// --- backups ---

/**
 * Interval at which new entries of the logs are copied. With the time for sending them, a copy is
 * less than ten seconds behind.
 */
export const BACKUP_EVERY_MS = 5000;
/**
 * Interval at which a moment of a cluster is noted that can be brought back, if anything is new.
 * Each look takes one message to every owner.
 */
export const BACKUP_MOMENT_MS = 1000;
/** Attempts to find such a moment between two changes of the metadata, which take milliseconds. */
export const BACKUP_MOMENT_TRIES_MAX = 20;
/** Moments of a cluster that wait for the backup: those of an hour. Later ones are united. */
export const BACKUP_MOMENTS_WAITING_MAX = 3600;
/** Parts after which a cluster's backup records how far it is, for the next member that copies. */
export const BACKUP_PARTS_RECORDED = 32;
/**
 * Part of its limit that a NATS server's store may take while it keeps entries for the backup only.
 * @public
 */
export const BACKUP_NATS_SHARE_MAX = 0.8;
/** Interval at which the files of users' buckets are looked at, to copy those that have changed. */
export const BACKUP_FILES_MS = 30_000;
/** The next look is this many times as far away as one takes, so that it costs a hundredth. */
export const BACKUP_FILES_REST = 100;
/** Files of users' buckets that a backup copies. Each change makes a list of all. @public */
export const BACKUP_FILES_MAX = 100_000;
/** Bytes of log entries that are sent at once, and that a restore holds in memory. */
export const BACKUP_PART_BYTES = 8 * 1024 * 1024;
/** Size below which parts are put together later, and up to which. Stores charge for each file. */
export const BACKUP_BUNDLE_BYTES = 4 * 1024 * 1024;
/** Moments that one part of a backup describes, at about 40 bytes each. */
export const BACKUP_PART_MOMENTS_MAX = 50_000;
/** Objects that are copied at once, which is enough to use a fast network. */
export const BACKUP_COPIES_AT_ONCE_MAX = 4;
/**
 * Interval at which the metadata are copied as a whole. A restore replays the records of this time,
 * which takes less than a second.
 */
export const BACKUP_POINT_MS = 3_600_000;
/**
 * Bytes of the logs that are kept for a backup that cannot be reached, beside what a server needs
 * itself. Beyond them the backup begins anew, and lacks the moments in between. @public
 */
export const BACKUP_WAITING_BYTES_MAX = 4 * 1024 ** 3;
/** Size at which the file of moments is continued by another, so that copied ones can be removed. */
export const BACKUP_MOMENTS_FILE_BYTES = 1024 * 1024;
/** The longest that a server that is told to stop waits for its last entries to be copied. */
export const BACKUP_STOP_MS_MAX = 1000;
/** Parts that are read ahead of the one that is being restored. Each takes up to 8 MB of memory. */
export const BACKUP_PARTS_AHEAD = 8;
/** Interval at which a backup is read back and compared with the source. */
export const BACKUP_PROOF_MS = 24 * 3_600_000;
/** Objects and parts that are read back each time, because all of them may be terabytes. */
export const BACKUP_PROVED_OBJECTS = 8;
export const BACKUP_PROVED_PARTS = 100;

// --- room of NATS servers ---

/** Interval at which members look how full the NATS servers and their streams are. */
export const NATS_ROOM_LOOK_MS = 10_000;
/** The interval of these looks when a server or stream has used NATS_ROOM_NEAR_SHARE of its limit. */
export const NATS_ROOM_NEAR_LOOK_MS = 1000;
export const NATS_ROOM_NEAR_SHARE = 0.5;
/**
 * Part of their limit from which on writes are refused when two NATS servers, or a stream with a
 * limit of its own, have reached it. The rest is for metadata, with which rows leave the store.
 * @public
 */
export const NATS_ROOM_SHARE_MAX = 0.95;
/** Pause before a metadata record whose outcome is unknown is sent again after a further failure. */
export const METADATA_RESEND_MS = 1000;
