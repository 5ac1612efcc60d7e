/**
 * Storage of a single server: a locked data directory with logs and objects (data-directory.ts), or
 * memory.
 */

import {
  type BackupWatermark,
  directoryIdentity,
  type Progress,
  readLocalProgress,
  TimestampIndex,
} from '../../backup/api.ts';
import type { ProbedStore } from '../../cluster/api.ts';
import { systemClock } from '../../host/clock.ts';
import { lockDirectory } from '../../host/files/directory-lock.ts';
import { type Disk, ifMissing, makeDurableDirectory } from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import {
  emptyDirectory,
  newTemporaryDirectory,
  removeDirectory,
} from '../../host/files/scratch-directory.ts';
import type { Logger } from '../../host/logger.ts';
import { systemProcesses } from '../../host/process/process-table.ts';
import { systemRandom } from '../../host/random.ts';
import { systemTimers } from '../../host/timers.ts';
import type { Bus } from '../../substrate/bus/api.ts';
import { type GuardedLog, guardOwnLog } from '../../substrate/metadata/api.ts';
import type { ServersState } from '../../substrate/nats/api.ts';
import {
  DirectoryObjects,
  InMemoryObjects,
  type RangedObjects,
} from '../../substrate/objects/api.ts';
import {
  examineLog,
  type FollowedLogs,
  InMemoryLogs,
  LocalLogs,
  type Log,
  type LogObserver,
  type Logs,
  readStoredLog,
} from '../../substrate/wal/api.ts';
import {
  asideDirOf,
  backupDirOf,
  bucketDirOf,
  extentDirOf,
  logDirOf,
  METADATA_LOG,
  magneticDirOf,
  objectDirOf,
  SHARD_LOG,
  shardLogName,
  spillDirOf,
} from './data-directory.ts';

/** What the members of a cluster share, in addition to logs and objects. */
export interface ClusterSubstrate {
  readonly store: ProbedStore;
  readonly bus: Bus;
  readonly logs: FollowedLogs;
  /** The zone whose loss would stop the metadata for some seconds; undefined when not known. */
  metadataZone(): Promise<string | undefined>;
  /** Whether each NATS server had all metadata at the last call of metadataZone(). */
  natsServers(): ReadonlyMap<string, boolean>;
  /** The last status that the NATS servers reported. */
  natsState(): ServersState;
  /** What the logs retain for the backup; absent when there is none. */
  readonly backupWatermark?: BackupWatermark;
}

export interface Storage {
  /** Opens the log of databases, tables, schemas and tiles. */
  openMetadataLog(): Promise<GuardedLog>;
  /**
   * For a damaged metadata log: the records that can be read, by index, and how to replace the log
   * by one that begins with `next`, or later. Absent when nothing survives the process.
   */
  readonly lostMetadataLog?: {
    records(): Promise<ReadonlyMap<number, Uint8Array>>;
    replace(next: number): Promise<void>;
  };
  /** The number of metadata records between two snapshots, if not the default. */
  readonly snapshotRecords?: number;
  readonly logs: Logs;
  /** What the members of a cluster share; absent for a single server. */
  readonly cluster?: ClusterSubstrate;
  readonly objects: RangedObjects;
  /** The staging directory for new objects, on the same file system as the objects. */
  readonly magneticDir: string;
  /** The directory of the buckets through which users exchange files with the server. */
  readonly bucketDir: string;
  /** The directory to which queries spill. It is emptied at startup. */
  readonly spillDir: string;
  /** The logs, if they are in the data directory. */
  readonly localLogs?: LocalLogs;
  /** What was copied to the backup; absent when there is none. */
  readonly backup?: BackupState;
  /** To be called when everything that uses the storage has been closed. */
  release(): Promise<void>;
}

export async function memoryStorage(observer: LogObserver): Promise<Storage> {
  const directory = await newTemporaryDirectory();
  const [magneticDir, spillDir] = [`${directory}/magnetic`, `${directory}/spill`];
  await emptyDirectory(magneticDir);
  await emptyDirectory(spillDir);
  const logs = new InMemoryLogs(observer);
  return {
    openMetadataLog: async () => guardOwnLog(await openMetadataLog(logs)),
    logs,
    objects: new InMemoryObjects(nodeDisk),
    magneticDir,
    bucketDir: bucketDirOf(directory),
    spillDir,
    release: () => removeDirectory(directory),
  };
}

export interface DirectoryStorageOptions {
  /** The absolute path of the data directory. */
  readonly dataDir: string;
  readonly observer: LogObserver;
  /** Whether to start without what is missing or damaged. */
  readonly acceptLoss: boolean;
  readonly logger: Logger;
  /** Whether a backup copies what is stored. */
  readonly hasBackup: boolean;
  /**
   * Called when another process has taken over the directory. Nothing may be written afterwards.
   */
  readonly onLockLost: (cause: Error) => void;
}

/** Throws DirectoryLocked if another process uses the directory. */
export async function directoryStorage(options: DirectoryStorageOptions): Promise<Storage> {
  const { dataDir, acceptLoss } = options;
  const machine = { disk: nodeDisk, clock: systemClock, random: systemRandom };
  await makeDurableDirectory(nodeDisk, dataDir, dataDir);
  const lock = await lockDirectory({
    ...machine,
    directory: dataDir,
    processes: systemProcesses,
    timers: systemTimers,
    logger: options.logger,
    onLost: options.onLockLost,
  });
  const logDir = logDirOf(dataDir);
  const extents = extentDirOf(dataDir);
  const objectDir = objectDirOf(dataDir);
  const magneticDir = magneticDirOf(dataDir);
  const spillDir = spillDirOf(dataDir);
  const trace = await evidenceOfUse(nodeDisk, dataDir);
  await makeDurableDirectory(nodeDisk, logDir, dataDir);
  await makeDurableDirectory(nodeDisk, extents, dataDir);
  await makeDurableDirectory(nodeDisk, objectDir, dataDir);
  await makeDurableDirectory(nodeDisk, magneticDir, dataDir);
  await emptyDirectory(spillDir);
  const objects = await DirectoryObjects.open({ ...machine, directory: objectDir });
  const aside = asideDirOf(dataDir, new Date(systemClock.nowMs()));
  // Every directory has an identity, so that `tessera backup create` need not write to it.
  await directoryIdentity(nodeDisk, dataDir).readOrCreate(systemRandom);
  const backup = options.hasBackup ? await openBackupState(dataDir) : undefined;
  let hasMetadata = false;
  const logs = new LocalLogs({
    ...machine,
    directory: logDir,
    extents,
    lease: lock,
    observer: backup === undefined ? options.observer : both(backup, options.observer),
    keptFrom: (log) => backup?.index.retainedFrom(log) ?? Number.POSITIVE_INFINITY,
    asideFor: (log) => (acceptLoss && log !== METADATA_LOG ? `${aside}/log/${log}` : undefined),
    traceOf: async (log) => {
      if (log === METADATA_LOG) return trace;
      return hasMetadata ? 'there are databases and tables' : undefined;
    },
  });
  return {
    async openMetadataLog() {
      const log = await openMetadataLog(logs);
      hasMetadata = log.next > 0;
      return guardOwnLog(log);
    },
    lostMetadataLog: {
      records: () => storedRecords(`${logDir}/${METADATA_LOG}`),
      replace: (next) => logs.replace(METADATA_LOG, next, `${aside}/log/${METADATA_LOG}`),
    },
    logs,
    localLogs: logs,
    ...(backup && { backup }),
    objects,
    magneticDir,
    bucketDir: bucketDirOf(dataDir),
    spillDir,
    release: () => lock.release(),
  };
}

/** The timestamp index records an entry before anyone learns that it is durable. */
function both({ index: { observer } }: BackupState, other: LogObserver): LogObserver {
  return {
    ...other,
    recovered(recovery) {
      observer.recovered(recovery);
      other.recovered?.(recovery);
    },
    flushed(flush) {
      observer.flushed(flush);
      other.flushed?.(flush);
    },
  };
}

async function storedRecords(directory: string): Promise<ReadonlyMap<number, Uint8Array>> {
  const log = await examineLog(nodeDisk, directory);
  const records = new Map<number, Uint8Array>();
  for await (const { index, payload } of readStoredLog(nodeDisk, log, log.first)) {
    records.set(index, payload);
  }
  return records;
}

function openMetadataLog(logs: Logs): Promise<Log> {
  return logs.open(METADATA_LOG, { writer: `tessera-${process.pid}` });
}

/**
 * Returns the first evidence that the directory once had metadata, so that a partially restored one
 * is not mistaken for a new installation. The first start creates the metadata log before any of
 * the files checked here, and the WAL before the first metadata record. Data files are not checked.
 */
async function evidenceOfUse(disk: Disk, dataDir: string): Promise<string | undefined> {
  const logs = await namesIn(disk, logDirOf(dataDir));
  const rows = logs.find((name) => name.startsWith(shardLogName(0).slice(0, -1)));
  if (rows !== undefined) return `there is a log of rows (${rows})`;
  const magnetic = await namesIn(disk, magneticDirOf(dataDir));
  // A member of a cluster also has `files` there, and keeps its logs elsewhere.
  if (!magnetic.includes('drafts') || magnetic.includes('files')) return undefined;
  return `a server has worked in ${dataDir} before`;
}

async function namesIn(disk: Disk, directory: string): Promise<readonly string[]> {
  const entries = (await disk.list(directory).catch(ifMissing)) ?? [];
  return entries.map(({ name }) => name);
}

/** What a data directory records about its backup. */
interface BackupState {
  readonly index: TimestampIndex;
  readonly progress: Progress | undefined;
}

/** Must be called before the logs are opened, so that they retain what is not archived yet. */
async function openBackupState(dataDir: string): Promise<BackupState> {
  const directory = backupDirOf(dataDir);
  await makeDurableDirectory(nodeDisk, directory, dataDir);
  const progress = await readLocalProgress(nodeDisk, directory);
  const index = await TimestampIndex.open({
    directory,
    logs: [METADATA_LOG, SHARD_LOG],
    disk: nodeDisk,
    random: systemRandom,
    clock: systemClock,
    bootId: systemProcesses.self().space,
  });
  if (progress !== undefined) index.retain(progress.watermark);
  return { index, progress };
}
