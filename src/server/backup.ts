/** Connects the copier of a backup with what it copies. */

import {
  type BackupMetrics,
  Copier,
  copyFromAny,
  FileCopies,
  type MetadataCopy,
  ObjectCopies,
  progressInFolder,
  type SharedReport,
} from '../backup/api.ts';
import { known } from '../base/assert.ts';
import type { LogIndex } from '../base/brand.ts';
import { catalogModel, storedObjects } from '../catalog/api.ts';
import { credentialsFileOf } from '../host/credentials.ts';
import { type Disk, ifMissing, makeDurableFolder, readWhole } from '../host/disk.ts';
import { asideKeyOf } from '../magnetic/api.ts';
import type { BackupReport } from '../query/execute/api.ts';
import { encodeSnapshot } from '../substrate/metadata/api.ts';
import type { Objects } from '../substrate/objects/api.ts';
import type { BackupMemory } from './backup-memory.ts';
import { ClusterBackup, lagMs } from './cluster-backup.ts';
import { backupFolderOf, METADATA_LOG, SHARD_LOG } from './data-folder.ts';
import type { Parts } from './parts.ts';
import type { DiskUsage, Platform } from './platform.ts';
import type { Storage } from './storage.ts';
import type { Stores } from './stores.ts';

interface RunningBackup {
  /** Since when stored data have been waiting to be copied by this process. */
  readonly behindSinceMs: number | undefined;
  /** Undefined while the process that copies, in a cluster, is not known. */
  readonly report:
    | (Partial<Pick<SharedReport, 'member'>> & Omit<SharedReport, 'member'>)
    | undefined;
  /** Copies what is left, and ends the backup. */
  stop(): Promise<void>;
}

type CopiedStores = Pick<Stores, 'metadata' | 'rows'> & {
  readonly metrics: BackupMetrics;
  readonly disk: DiskUsage;
};

export class ServerBackup {
  readonly #parts: Parts;
  readonly #storage: Storage;
  #running: RunningBackup | undefined;

  constructor(parts: Parts, storage: Storage) {
    this.#parts = parts;
    this.#storage = storage;
  }

  /** For how long stored data have been waiting for this process to copy them. */
  get lagMs(): number {
    return lagMs(this.#running ?? this.#storage.backup?.moments, this.#parts.platform.clock);
  }

  /** What SHOW BACKUPS answers. */
  get reports(): readonly BackupReport[] {
    const { backup } = this.#parts.config;
    if (backup === undefined) return [];
    const { member, behindMs = 0, copied } = this.#running?.report ?? {};
    return [{ target: backup.target, member, behindMs, copied }];
  }

  /** Does nothing when no backup is wanted. */
  async start(stores: CopiedStores): Promise<void> {
    const { backup: memory, cluster, objects } = this.#storage;
    const common = await commonOptions(this.#parts, objects, stores);
    if (common === undefined) return;
    const { rows, metadata } = stores;
    const { platform } = this.#parts;
    this.#running =
      cluster === undefined
        ? memory && startAlone(this.#storage, memory, { stores, common, platform })
        : new ClusterBackup({ cluster, objects, rows, metadata, common, random: platform.random });
  }

  async stop(): Promise<void> {
    await this.#running?.stop();
  }
}

type CommonOptions = NonNullable<Awaited<ReturnType<typeof commonOptions>>>;

/** What is copied in the same way in a cluster. */
async function commonOptions(
  { config, logger, platform }: Parts,
  objects: Objects,
  { metadata, rows, metrics }: CopiedStores,
) {
  if (config.backup === undefined) return undefined;
  const { place, keptMs } = config.backup;
  const folder = backupFolderOf(config.dataDir);
  const { disk, random, clock, timers } = platform;
  await makeDurableFolder(disk, folder, config.dataDir);
  const machine = { disk, random, timers };
  const fetch = (key: string, path: string) => fetchObject(objects, disk, key, path);
  const onLost = (key: string, what: string): void =>
    logger.error({ key }, `an object ${what}, so the backup lacks it`);
  return {
    files: undefined,
    clock,
    timers,
    keptMs,
    metrics,
    logger,
    openTarget: () => platform.openBackupTarget(place, folder),
    trimLogs: () => rows.memory.trimLogs(),
    copyMetadata: () => metadataCopy(metadata),
    readCredentials: () => credentialsIn(disk, config.dataDir),
    copies: new ObjectCopies({
      ...{ ...machine, onLost, fetch, source: objects, onCopied: metrics.bytes.inc },
    }),
  };
}

/** A file must not be linked, because the backup may be on the same disk. */
function fetchObject(objects: Objects, disk: Disk, key: string, path: string): Promise<boolean> {
  const paths = [key, asideKeyOf(key)].flatMap((one) => objects.localPath(one) ?? []);
  return paths.length === 0 ? objects.getFile(key, path) : copyFromAny(disk, paths, path);
}

function startAlone(
  { localLogs, bucketFolder }: Storage,
  { moments, progress, folder, server }: BackupMemory,
  {
    stores,
    common,
    platform,
  }: { readonly stores: CopiedStores; readonly common: CommonOptions; readonly platform: Platform },
): RunningBackup {
  const { disk, random, clock } = platform;
  moments.isDiskLow = () => stores.disk.isLow;
  const logs = known(localLogs, 'logs');
  const files = new FileCopies({
    folder: bucketFolder,
    server,
    disk,
    random,
    clock,
    logger: common.logger,
    onCopied: common.metrics.bytes.inc,
  });
  const copier = new Copier({
    ...{ ...common, moments, progress, server, files },
    store: progressInFolder(disk, folder),
    logs: [METADATA_LOG, SHARD_LOG],
    metadataLog: METADATA_LOG,
    firstOf: (log) => logs.firstOf(log),
    readLog: (log, from) => logs.read(log, from as LogIndex),
  });
  copier.start();
  return {
    get behindSinceMs() {
      return moments.behindSinceMs;
    },
    get report() {
      return { behindMs: lagMs(moments, clock), copied: copier.report };
    },
    stop: () => copier.stop(),
  };
}

function metadataCopy({ state, position }: Stores['metadata']): MetadataCopy {
  const objects = storedObjects(state);
  return { position, objects, ...encodeSnapshot(catalogModel.snapshot, state, position) };
}

/** Undefined when the access keys are not in the data folder. */
async function credentialsIn(disk: Disk, dataDir: string): Promise<string | undefined> {
  const bytes = await readWhole(disk, credentialsFileOf(dataDir)).catch(ifMissing);
  return bytes && Buffer.from(bytes).toString();
}
