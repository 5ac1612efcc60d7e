/**
 * The ports through which a member reaches its machine and the services around it. Production uses
 * processes/node-platform.ts; the simulation in test/sim/cell supplies deterministic
 * implementations.
 *
 * Logs, objects and the message bus are not here: they belong to Storage (storage/storage.ts).
 */

import type { Target } from '../backup/api.ts';
import type { BulkLoadsOptions } from '../bulk/api.ts';
import type { Clock } from '../host/clock.ts';
import type { BackupLocation } from '../host/config/backup-config.ts';
import type { StoreConfig } from '../host/config/config.ts';
import type { AlertDestination } from '../host/config/notification-config.ts';
import type { Disk } from '../host/files/disk.ts';
import type { DiskSpace, DiskSpaceOptions } from '../host/files/disk-space.ts';
import type { MemoryBudget } from '../host/memory/memory-budget.ts';
import type { HttpPost } from '../host/network/http-post.ts';
import type { Random } from '../host/random.ts';
import type { Timers } from '../host/timers.ts';
import type { MagneticStore, MagneticStoreOptions } from '../magnetic/api.ts';
import type { ThreadSealer } from '../maintenance/api.ts';
import type { WorkerPool } from '../query/execute/api.ts';
import type { Buckets } from '../substrate/buckets/api.ts';
import type { Receiver } from '../substrate/notifications/api.ts';

/** The free space of the disk that holds the data directory, as last measured. */
export type DiskUsage = Pick<
  DiskSpace,
  'isShort' | 'isLow' | 'spillLimit' | 'sealingLimit' | 'totalBytes' | 'shareWith'
>;

/** The pool that executes queries and decodes objects. */
export type QueryWorkers = Pick<WorkerPool, keyof WorkerPool>;

/** Writes Parquet files, one at a time. */
export type ObjectWriter = Pick<ThreadSealer, keyof ThreadSealer>;

export interface Platform {
  /** The system clock. Rows and retention use `ServerDeps.clock`, which may be a manual clock. */
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly disk: Disk;
  /** A simulation has small objects, which are read by ranges only with smaller limits. */
  readonly rangeLimits?: MagneticStoreOptions['rangeLimits'];
  /** Its loads have few rows too, and are written as objects only with smaller limits. */
  readonly bulkLimits?: BulkLoadsOptions['limits'];
  readonly memoryBudget: Pick<MemoryBudget, keyof MemoryBudget>;
  watchDisk(options: DiskSpaceOptions): Promise<DiskUsage>;
  startQueryWorkers(options: ConstructorParameters<typeof WorkerPool>[0]): QueryWorkers;
  startSealer(options: ConstructorParameters<typeof ThreadSealer>[0]): ObjectWriter;
  /** Gets the query code compiled before the first request arrives. Never rejects. */
  warmUp(deps: {
    readonly workerPool: QueryWorkers;
    readonly magnetic: MagneticStore;
  }): Promise<void>;
  /** Returns a client for other members, which sends these headers with every request. */
  memberClient(headers: Readonly<Record<string, string>>): HttpPost;
  /** Connects to the S3-compatible store that holds the users' buckets. */
  openBuckets(store: StoreConfig): Promise<Buckets & { close(): void }>;
  openBackupTarget(location: BackupLocation): Promise<Target>;
  /** Returns the configured receivers of notifications about scheduled queries. */
  openReceivers(): Promise<readonly Receiver[]>;
  /** Returns the receiver that sends alerts to one of the configured destinations. */
  openDestination(destination: AlertDestination): Promise<Receiver>;
  /** Terminates the process after a fatal error, without any cleanup. */
  exit(): void;
}
