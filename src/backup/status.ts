/** What a server reports about its backup in metrics, in findings and in SHOW BACKUPS. */

export interface BackupStatus {
  /** For how long an acknowledged write has not been restorable. It is 0 if all of them are. */
  readonly lagMs: number;
  /** Why the newest write cannot be restored, if that is more than the usual delay. */
  readonly error?: string | undefined;
  readonly timeline?: string | undefined;
  /** The backup leader, in a cluster. */
  readonly member?: string | undefined;
  /** Undefined while it is not known that the backup has a restore point of this server. */
  readonly contents?: BackupContents | undefined;
}

export interface BackupContents {
  /** Every time from `fromMs` to `untilMs` can be restored. */
  readonly fromMs: number;
  readonly untilMs: number;
  /** The size of the repository when it was last measured, plus what has been added since. */
  readonly bytes: number;
  /** When a sample of the rows was last read back; undefined if that has not happened yet. */
  readonly verifiedMs: number | undefined;
}

export interface BackupMetrics {
  /** Counts the bytes that are uploaded; `total` returns their sum. */
  readonly bytes: { inc(bytes: number): void; total(): number };
  readonly failures: { inc(): void };
}
