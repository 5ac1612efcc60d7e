/** Limits of backups, and the intervals at which they work. */

// --- archiving for backups ---

/**
 * Interval at which new WAL entries are archived. Including the upload, the backup lags by less
 * than ten seconds.
 */
export const BACKUP_INTERVAL_MS = 5000;
/**
 * Interval at which a server checks that its backup is still there, also while it has nothing to
 * archive. @public
 */
export const BACKUP_INSPECTION_MS = 60_000;
/**
 * Time for which a starting server waits for its backup's store, to check the passphrase and the
 * owner. After that it starts anyway, and checks when the store answers. @public
 */
export const BACKUP_START_CHECK_MS_MAX = 10_000;
/** Pause between two attempts of a stopping server to archive its last writes. */
export const BACKUP_STOP_RETRY_MS = 1000;
/**
 * Size of the WAL that is retained for an unreachable backup, in addition to what the server needs
 * itself. Beyond it the backup starts over, and lacks the restore points in between. @public
 */
export const BACKUP_BACKLOG_BYTES_MAX = 4 * 1024 ** 3;
/** Size at which the timestamp index continues in a new file, so that old ones can be removed. */
export const BACKUP_INDEX_FILE_BYTES = 1024 * 1024;
/** Number of objects that are copied concurrently, which is enough to saturate a fast network. */
export const BACKUP_COPIES_AT_ONCE_MAX = 4;

/**
 * Idle timeout of a large upload to a backup. Buffers in the kernel and in proxies take megabytes
 * at once, and a slow line then needs minutes to drain them, in which it seems idle. @public
 */
export const BACKUP_UPLOAD_SILENCE_MS_MAX = 300_000;

// --- backup segments and checkpoints ---

/** Size of the log entries in one WAL segment, which a restore holds in memory. */
export const BACKUP_SEGMENT_BYTES = 8 * 1024 * 1024;
/** Number of restore points in one WAL segment, at about 40 bytes each. */
export const BACKUP_SEGMENT_ADVANCES_MAX = 50_000;
/** Number of WAL segments that a restore prefetches. */
export const BACKUP_SEGMENTS_AHEAD = 8;
/** Segments below this size are bundled, up to this size, because stores charge per request. */
export const BACKUP_BUNDLE_BYTES = 4 * 1024 * 1024;
/** Interval between checkpoints. Replaying the metadata records of this time takes under a second. */
export const BACKUP_CHECKPOINT_MS = 3_600_000;
/**
 * Uncompressed size of a checkpoint, a WAL segment or a listing in a backup. A file that claims to
 * be larger is damaged. @public
 */
export const BACKUP_FILE_BYTES_MAX = 1024 ** 3;
/** Size of the manifest of a backup. It is usually below one kilobyte. @public */
export const BACKUP_MANIFEST_BYTES_MAX = 1024 * 1024;
/** Size of the first line of a backup file, which is usually about 100 bytes. */
export const BACKUP_ENVELOPE_BYTES_MAX = 1024;
/**
 * The scrypt cost that a manifest may ask for. Each unit takes a kilobyte of memory, and Tessera
 * writes an eighth of this value.
 */
export const BACKUP_KEY_COST_MAX = 2 ** 18;

// --- expiry of backups ---

/**
 * Time for which a file of a backup stays after it was found to be unneeded. It is a little less
 * than the hour between two sweeps. @public
 */
export const BACKUP_GRACE_MS = 45 * 60_000;
/** Interval at which a writer replaces its lock, several times within the grace period. */
export const BACKUP_LOCK_RENEWAL_MS = 10 * 60_000;
/** Time that a cancelled sweep gets to finish the deletions that it has sent. */
export const BACKUP_SWEEP_STOP_MS = 4000;
/** Number of files that one sweep deletes or repairs, at about 100 bytes of memory each. */
export const BACKUP_SURVEYED_KEYS_MAX = 500_000;
/** Age from which a staging file in a backup directory counts as left by a killed process. */
export const BACKUP_STAGING_MS_MAX = 3_600_000;
/**
 * If the clock is set back by more than this, a backup starts a new chain. The members of a cluster
 * differ by less. @public
 */
export const BACKUP_CLOCK_TOLERANCE_MS = 120_000;

// --- verification of backups ---

/** Pause between two checks that the newest restore point has its files: an hour for 100,000 objects. */
export const BACKUP_CHECK_MS_PER_OBJECT = 36;
/** Interval at which a server reads a sample of its backup back. */
export const BACKUP_VERIFICATION_MS = 24 * 3_600_000;
/** Number of objects in that sample. If one is damaged, all objects are read back. */
export const BACKUP_VERIFIED_OBJECTS = 8;
/** Number of WAL segments in that sample. */
export const BACKUP_VERIFIED_SEGMENTS = 100;

// --- backups of files in buckets ---

/** Interval at which the users' buckets are scanned for changed files. */
export const BACKUP_FILES_MS = 30_000;
/** The pause after a scan is at least this many times as long as the scan. */
export const BACKUP_FILES_PAUSE_FACTOR = 100;
/** Number of files in users' buckets that a backup copies. Each change stores a full listing. @public */
export const BACKUP_FILES_MAX = 100_000;

// --- backups of clusters ---

/**
 * Interval at which a cluster records a restore point, if anything has been written. Each takes one
 * message to every shard owner.
 */
export const BACKUP_RESTORE_POINT_MS = 1000;
/** Number of attempts to find a restore point between two changes of the metadata. */
export const BACKUP_RESTORE_POINT_ATTEMPTS_MAX = 20;
/** Number of restore points that can wait to be archived. Later ones are merged. */
export const BACKUP_RESTORE_POINTS_QUEUED_MAX = 3600;
/** Number of segments after which the backup leader records its progress for a successor. */
export const BACKUP_PROGRESS_SEGMENTS = 32;
/** Time that a backup leader spends on its last entries when it hands over to another member. */
export const BACKUP_HANDOVER_MS_MAX = 1000;
/** Share of a NATS server's storage limit up to which entries are retained for the backup. @public */
export const BACKUP_NATS_SHARE_MAX = 0.8;

// --- restoring a table ---

/** Size of the chunks in which an object is uploaded. It is below the size limit of a request. */
export const RESTORE_CHUNK_BYTES = 4 * 1024 * 1024;
/**
 * Size of a restored table's columns, comments and tile boundaries as JSON. This is enough for
 * about 35,000 tiles. Restore a larger table with `--into`. @public
 */
export const RESTORE_DEFINITION_BYTES_MAX = 1000 * 1024;
/** Time after which an unfinished table restore counts as a deleted table. @public */
export const RESTORE_MS_MAX = 24 * 3_600_000;
