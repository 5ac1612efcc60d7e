/**
 * A new data directory as the destination of a restore. A marker file exists until the restore is
 * complete. With it a server refuses the directory, and another restore may start over in it.
 *
 * The backup of a cluster has a log for each shard. Their entries are restored into a single log,
 * which is possible because each entry names the generation that it belongs to.
 */
import { utimes } from 'node:fs/promises';
import {
  directoryIdentity,
  type Identity,
  type RestoreDestination,
  restoredIdentity,
} from '../../backup/api.ts';
import type { LogIndex } from '../../base/brand.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { type CatalogState, catalogModel } from '../../catalog/api.ts';
import { systemClock } from '../../host/clock.ts';
import { credentialsFileOf } from '../../host/credentials.ts';
import { lockDirectory } from '../../host/files/directory-lock.ts';
import {
  ifMissing,
  makeDurableDirectory,
  parentDirectory,
  replaceWhole,
} from '../../host/files/disk.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { removeDirectory } from '../../host/files/scratch-directory.ts';
import type { Logger } from '../../host/logger.ts';
import { systemProcesses } from '../../host/process/process-table.ts';
import { systemRandom } from '../../host/random.ts';
import { systemTimers } from '../../host/timers.ts';
import { restartFromSnapshot } from '../../substrate/metadata/api.ts';
import type { Log } from '../../substrate/wal/api.ts';
import { bucketDirOf, METADATA_LOG, SHARD_LOG } from '../storage/data-directory.ts';
import { directoryStorage, type Storage } from '../storage/storage.ts';

export interface OpenDestination extends RestoreDestination {
  close(): Promise<void>;
}

/**
 * empty         it does not exist, or has only what a new file system has
 * interrupted   a restore into it has not finished
 * other files   it has files, but no database
 */
export type DirectoryContents = 'empty' | 'interrupted' | 'other files' | 'database';

const MARKER = 'restore-incomplete';
const CREDENTIALS = 'credentials.json';
const DATABASE_ENTRIES = ['log', 'extents', 'objects'];
/** The directories that a restore creates. */
const RESTORED_ENTRIES = [...DATABASE_ENTRIES, 'buckets', 'backup', 'magnetic', 'spill'];
/** What a new volume contains, and what a killed process leaves. */
const IGNORED_ENTRY = /^(lost\+found|\.snapshots?|\.zfs|\.DS_Store|lock-.*)$/;

export async function contentsOf(dataDir: string): Promise<DirectoryContents> {
  const names = await entriesOf(dataDir);
  if (names.includes(MARKER)) return 'interrupted';
  if (names.some((name) => DATABASE_ENTRIES.includes(name))) return 'database';
  return names.every((name) => IGNORED_ENTRY.test(name)) ? 'empty' : 'other files';
}

/** The directory must not contain a database. Throws DirectoryLocked. */
export async function newDataDirectory(
  dataDir: string,
  { identity, logger }: { readonly identity: Identity; readonly logger: Logger },
): Promise<OpenDestination> {
  await markAsIncomplete(dataDir);
  let lockError: Error | undefined;
  const storage = await directoryStorage({
    dataDir,
    logger,
    observer: {},
    acceptLoss: false,
    hasBackup: false,
    onLockLost: (cause) => {
      lockError = cause;
    },
  });
  let rows: Promise<Log> | undefined;
  const openRows = async (first: number): Promise<Log> => {
    await storage.localLogs?.begin(SHARD_LOG, first);
    return await storage.logs.open(SHARD_LOG, { writer: `restore-${process.pid}` });
  };
  return {
    stagingDir: storage.magneticDir,
    takeObject: (key, staged) => storage.objects.putFileIfAbsent(key, staged),
    async openLog(_, first) {
      rows ??= openRows(first);
      return await rows;
    },
    takeFile: (file, staged) => moveIntoBucket(dataDir, file, staged),
    async commit({ state, position, credentials, isPartial }) {
      // Access keys that the operator has provided take precedence.
      if (credentials !== undefined && !(await entriesOf(dataDir)).includes(CREDENTIALS)) {
        await replaceWhole(nodeDisk, credentialsFileOf(dataDir), Buffer.from(credentials));
      }
      const restoredEnds = { [METADATA_LOG]: position, [SHARD_LOG]: (await rows)?.next ?? 0 };
      await directoryIdentity(nodeDisk, dataDir).write({
        ...restoredIdentity(identity, isPartial),
        restoredEnds,
      });
      const unsharded = { ...state, shards: 1, earlierShards: [], owners: new Map() };
      await writeMetadata(storage, unsharded, position);
      if (lockError !== undefined) throw lockError;
      await nodeDisk.remove(`${dataDir}/${MARKER}`);
      await nodeDisk.syncDirectory(dataDir);
    },
    close: () => storage.release(),
  };
}

async function entriesOf(dataDir: string): Promise<readonly string[]> {
  return ((await nodeDisk.list(dataDir).catch(ifMissing)) ?? []).map(({ name }) => name);
}

/** Creates the marker, or removes what an interrupted restore has left. */
async function markAsIncomplete(dataDir: string): Promise<void> {
  await makeDurableDirectory(nodeDisk, dataDir, dataDir);
  const lock = await lockDirectory({
    directory: dataDir,
    disk: nodeDisk,
    clock: systemClock,
    random: systemRandom,
    timers: systemTimers,
    processes: systemProcesses,
    onLost: () => {},
  });
  try {
    const contents = await contentsOf(dataDir);
    if (contents === 'database') throw new UnusableDependency(`${dataDir} contains a database`);
    if (contents !== 'interrupted') {
      return await replaceWhole(nodeDisk, `${dataDir}/${MARKER}`, new Uint8Array(0));
    }
    for (const name of RESTORED_ENTRIES) await removeDirectory(`${dataDir}/${name}`);
  } finally {
    await lock.release();
  }
}

async function moveIntoBucket(
  dataDir: string,
  { path, modifiedMs }: Parameters<RestoreDestination['takeFile']>[0],
  staged: string,
): Promise<void> {
  const destination = `${bucketDirOf(dataDir)}/${path}`;
  await makeDurableDirectory(nodeDisk, parentDirectory(destination), dataDir);
  // A bucket's metadata about a file are valid only as long as the file has this time.
  await utimes(staged, modifiedMs / 1000, modifiedMs / 1000);
  await nodeDisk.rename(staged, destination);
  await nodeDisk.syncDirectory(parentDirectory(destination));
}

async function writeMetadata(storage: Storage, state: CatalogState, position: number) {
  const { objects, localLogs } = storage;
  await localLogs?.begin(METADATA_LOG, position as LogIndex);
  const log = await storage.openMetadataLog();
  await restartFromSnapshot(log, { model: catalogModel, prefix: METADATA_LOG, objects }, state);
  await log.close();
}
