/**
 * Where a server alone keeps its state: in a locked data folder with logs and objects
 * (data-folder.ts), or in memory.
 */

import { type BackupWatermark, directoryIdentity } from '../backup/api.ts';
import { systemClock } from '../host/clock.ts';
import { makeDurableFolder } from '../host/disk.ts';
import { lockFolder } from '../host/folder-lock.ts';
import type { Logger } from '../host/logger.ts';
import { nodeDisk } from '../host/node-disk.ts';
import { systemProcesses } from '../host/process-table.ts';
import { systemRandom } from '../host/random.ts';
import { emptyFolder, newTemporaryFolder, removeFolder } from '../host/scratch-folder.ts';
import { systemTimers } from '../host/timers.ts';
import type { Bus } from '../substrate/bus/api.ts';
import {
  examineLog,
  type FollowedLogs,
  InMemoryLogs,
  LocalLogs,
  type Log,
  type LogObserver,
  type Logs,
  readStoredLog,
} from '../substrate/log/api.ts';
import { type GuardedLog, guardOwnLog } from '../substrate/metadata/api.ts';
import type { ServersState } from '../substrate/nats/api.ts';
import { DirectoryObjects, InMemoryObjects, type Objects } from '../substrate/objects/api.ts';
import { type BackupState, openBackupState } from './backup-state.ts';
import {
  asideFolderOf,
  bucketFolderOf,
  extentFolderOf,
  logFolderOf,
  METADATA_LOG,
  magneticFolderOf,
  objectFolderOf,
  spillFolderOf,
} from './data-folder.ts';
import { traceInFolder } from './traces.ts';

/** What the members of a cluster share beside logs and objects. */
export interface ClusterSubstrate {
  readonly bus: Bus;
  readonly logs: FollowedLogs;
  /** The zone whose loss would stop the metadata for some seconds; undefined when not known. */
  metadataZone(): Promise<string | undefined>;
  /** Whether each NATS server had all metadata when metadataZone() was last asked for. */
  natsServers(): ReadonlyMap<string, boolean>;
  /** What the NATS servers say of themselves, as far as that is known. */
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
  /** What the members of a cluster share; absent for a server alone. */
  readonly cluster?: ClusterSubstrate;
  readonly objects: Objects;
  /** The folder for objects that are being written, on the file system of the objects. */
  readonly magneticFolder: string;
  /** The folder of the buckets through which users exchange files with the server. */
  readonly bucketFolder: string;
  /** The folder to which queries spill. It is empty at the start. */
  readonly spillFolder: string;
  /** The logs, where they are in the data folder. */
  readonly localLogs?: LocalLogs;
  /** What was copied to the backup; absent when there is none. */
  readonly backup?: BackupState;
  /** To be called when everything that uses the storage has been closed. */
  release(): Promise<void>;
}

export async function memoryStorage(observer: LogObserver): Promise<Storage> {
  const folder = await newTemporaryFolder();
  const [magneticFolder, spillFolder] = [`${folder}/magnetic`, `${folder}/spill`];
  await emptyFolder(magneticFolder);
  await emptyFolder(spillFolder);
  const logs = new InMemoryLogs(observer);
  return {
    openMetadataLog: async () => guardOwnLog(await openMetadataLog(logs)),
    logs,
    objects: new InMemoryObjects(nodeDisk),
    magneticFolder,
    bucketFolder: bucketFolderOf(folder),
    spillFolder,
    release: () => removeFolder(folder),
  };
}

export interface FolderStorageOptions {
  /** The absolute path of the data folder. */
  readonly dataDir: string;
  readonly observer: LogObserver;
  /** Whether to start without what is missing or damaged. */
  readonly acceptLoss: boolean;
  readonly logger: Logger;
  /** Whether a backup copies what is stored. */
  readonly hasBackup: boolean;
  /** Called when another process has taken the folder: nothing may be written any more. */
  readonly onLockLost: (cause: Error) => void;
}

/** Throws FolderLocked when another process uses the folder. */
export async function folderStorage(options: FolderStorageOptions): Promise<Storage> {
  const { dataDir, acceptLoss } = options;
  const machine = { disk: nodeDisk, clock: systemClock, random: systemRandom };
  await makeDurableFolder(nodeDisk, dataDir, dataDir);
  const lock = await lockFolder({
    ...machine,
    folder: dataDir,
    processes: systemProcesses,
    timers: systemTimers,
    logger: options.logger,
    onLost: options.onLockLost,
  });
  const logFolder = logFolderOf(dataDir);
  const extents = extentFolderOf(dataDir);
  const objectFolder = objectFolderOf(dataDir);
  const magneticFolder = magneticFolderOf(dataDir);
  const spillFolder = spillFolderOf(dataDir);
  const trace = await traceInFolder(nodeDisk, dataDir);
  await makeDurableFolder(nodeDisk, logFolder, dataDir);
  await makeDurableFolder(nodeDisk, extents, dataDir);
  await makeDurableFolder(nodeDisk, objectFolder, dataDir);
  await makeDurableFolder(nodeDisk, magneticFolder, dataDir);
  await emptyFolder(spillFolder);
  const objects = await DirectoryObjects.open({ ...machine, folder: objectFolder });
  const aside = asideFolderOf(dataDir, new Date(systemClock.nowMs()));
  // Every directory has an identity, so that `tessera backup create` need not write to it.
  await directoryIdentity(nodeDisk, dataDir).readOrCreate(systemRandom);
  const backup = options.hasBackup ? await openBackupState(dataDir) : undefined;
  let hasMetadata = false;
  const logs = new LocalLogs({
    ...machine,
    folder: logFolder,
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
      records: () => storedRecords(`${logFolder}/${METADATA_LOG}`),
      replace: (next) => logs.replace(METADATA_LOG, next, `${aside}/log/${METADATA_LOG}`),
    },
    logs,
    localLogs: logs,
    ...(backup && { backup }),
    objects,
    magneticFolder,
    bucketFolder: bucketFolderOf(dataDir),
    spillFolder,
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

async function storedRecords(folder: string): Promise<ReadonlyMap<number, Uint8Array>> {
  const log = await examineLog(nodeDisk, folder);
  const records = new Map<number, Uint8Array>();
  for await (const { index, payload } of readStoredLog(nodeDisk, log, log.first)) {
    records.set(index, payload);
  }
  return records;
}

function openMetadataLog(logs: Logs): Promise<Log> {
  return logs.open(METADATA_LOG, { writer: `tessera-${process.pid}` });
}
