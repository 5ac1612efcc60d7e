/** Connects the archiver to the logs, objects and metadata of a member. */

import {
  Archiver,
  type BackupMetrics,
  type BackupStatus,
  clusterIdentity,
  copyFromAny,
  directoryIdentity,
  FileCopies,
  localProgress,
  ObjectCopies,
} from '../../backup/api.ts';
import { assertDefined } from '../../base/assert.ts';
import type { LogIndex } from '../../base/brand.ts';
import { type Caller, isAdministrator } from '../../base/caller.ts';
import { FOREGROUND_OBJECTS_MAX } from '../../base/limits/manifests.ts';
import type { BackupConfig } from '../../host/config/backup-config.ts';
import { credentialsFileOf } from '../../host/credentials.ts';
import { type Disk, ifMissing, makeDurableDirectory, readWhole } from '../../host/files/disk.ts';
import { emptyDirectory } from '../../host/files/scratch-directory.ts';
import { asideKeyOf } from '../../magnetic/api.ts';
import { trustedClock } from '../../maintenance/api.ts';
import type { BackupReport } from '../../statements/api.ts';
import type { Objects } from '../../substrate/objects/api.ts';
import type { ServerDeps } from '../deps.ts';
import type { DiskUsage } from '../platform.ts';
import { backupDirOf, METADATA_LOG, SHARD_LOG } from '../storage/data-directory.ts';
import type { Storage } from '../storage/storage.ts';
import type { Stores } from '../storage/stores.ts';
import { ClusterBackup, type CommonArchiverOptions } from './cluster-backup.ts';

type BackedUpStores = Pick<Stores, 'metadata' | 'rows'> & {
  readonly metrics: BackupMetrics;
  readonly disk: DiskUsage;
  readonly foregroundObjectsMax?: number;
};

export class ServerBackup {
  readonly #deps: ServerDeps;
  readonly #storage: Storage;
  readonly #createdMs: number;
  #running: Pick<Archiver, 'status' | 'stop'> | undefined;

  constructor(deps: ServerDeps, storage: Storage) {
    this.#deps = deps;
    this.#storage = storage;
    this.#createdMs = deps.platform.clock.elapsedMs();
  }

  get status(): BackupStatus {
    const { config, platform } = this.#deps;
    if (config.backup === undefined) return { lagMs: 0 };
    return this.#running?.status ?? { lagMs: platform.clock.elapsedMs() - this.#createdMs };
  }

  /** Returns the rows of SHOW BACKUPS. Only the operator may see where the backup is. */
  reportsFor(caller: Caller): readonly BackupReport[] {
    const { backup, accountId } = this.#deps.config;
    if (backup === undefined) return [];
    const { error, ...status } = this.status;
    if (caller.accountId === accountId && isAdministrator(caller)) {
      return [{ ...status, target: backup.target, error }];
    }
    return [{ ...status, error: error && 'the backup is failing' }];
  }

  /** Does nothing if no backup is configured. */
  async start(stores: BackedUpStores): Promise<void> {
    const { backup } = this.#deps.config;
    if (backup === undefined) return;
    const { cluster } = this.#storage;
    const common = await this.#commonOptions(backup, stores);
    const { rows, metadata } = stores;
    this.#running =
      cluster === undefined
        ? this.#startArchiver(common, stores.disk)
        : new ClusterBackup({ cluster, rows, metadata, common });
  }

  /** Resolves with false if acknowledged writes could not be archived in time. */
  async stop(): Promise<boolean> {
    const { config, logger } = this.#deps;
    if (config.backup === undefined || this.#running === undefined) return true;
    if (await this.#running.stop(config.backup.stopTimeoutMs)) return true;
    logger.error(
      { reason: this.status.error ?? 'it has taken longer than --backup-stop-timeout' },
      'the backup may lack the last writes; they are stored, and the next start backs them up',
    );
    return false;
  }

  async #commonOptions(
    { location, retentionMs }: BackupConfig,
    { metadata, rows, metrics, foregroundObjectsMax = FOREGROUND_OBJECTS_MAX }: BackedUpStores,
  ): Promise<CommonArchiverOptions> {
    const { config, logger, platform } = this.#deps;
    const { disk, random, clock, timers } = platform;
    const { objects, cluster } = this.#storage;
    await makeDurableDirectory(disk, backupDirOf(config.dataDir), config.dataDir);
    const stagingDir = `${backupDirOf(config.dataDir)}/drafts`;
    await emptyDirectory(stagingDir);
    const identityStore = cluster
      ? clusterIdentity(objects)
      : directoryIdentity(disk, config.dataDir);
    const identity = await identityStore.readOrCreate(random);
    const lastKnownMs = this.#storage.backup?.progress?.untilMs ?? identity.ancestors.at(-1)?.atMs;
    const keptIn = { disk, directory: config.dataDir };
    const copies = new ObjectCopies({
      disk,
      random,
      source: objects,
      fetch: (key, path) => fetchObject(objects, disk, key, path),
      onCopied: metrics.bytes.inc,
      onLost: (key, reason) => logger.error({ key }, `an object ${reason}, so the backup lacks it`),
    });
    return {
      disk,
      random,
      clock,
      timers,
      logger,
      metrics,
      copies,
      retentionMs,
      stagingDir,
      foregroundObjectsMax,
      identityStore,
      identity,
      trustedClock: await trustedClock({ clock, logger, keptIn }, lastKnownMs),
      passphrase: location.passphrase,
      metadataLog: METADATA_LOG,
      openTarget: () => platform.openBackupTarget(location),
      hasData: () => metadata.state.tables.size > 0,
      trimLogs: () => rows.memory.trimLogs(),
      captureMetadata: () => ({ state: metadata.state, position: metadata.position }),
      readCredentials: () => readCredentialsFile(disk, config.dataDir),
    };
  }

  #startArchiver(common: CommonArchiverOptions, usage: DiskUsage): Archiver {
    const { backup, localLogs, bucketDir } = this.#storage;
    const { index, progress } = assertDefined(backup, 'the state of the backup');
    const logs = assertDefined(localLogs, 'logs');
    index.isDiskLow = () => usage.isLow;
    const onCopied = common.metrics.bytes.inc;
    const archiver = new Archiver({
      ...common,
      index,
      progress,
      progressStore: localProgress(common.disk, backupDirOf(this.#deps.config.dataDir)),
      files: new FileCopies({ ...common, directory: bucketDir, onCopied }),
      logs: () => [METADATA_LOG, SHARD_LOG],
      firstOf: (log) => logs.firstOf(log),
      endOf: (log) => logs.endOf(log),
      readLog: (log, from) => logs.read(log, from as LogIndex),
    });
    archiver.start();
    return archiver;
  }
}

/** A local file is copied and not linked, because the backup may be on the same disk. */
function fetchObject(objects: Objects, disk: Disk, key: string, path: string): Promise<boolean> {
  const paths = [key, asideKeyOf(key)].flatMap((one) => objects.localPath(one) ?? []);
  return paths.length === 0 ? objects.getFile(key, path) : copyFromAny(disk, paths, path);
}

/** Resolves with undefined if the access keys are not in the data directory. */
export async function readCredentialsFile(
  disk: Disk,
  dataDir: string,
): Promise<string | undefined> {
  const bytes = await readWhole(disk, credentialsFileOf(dataDir)).catch(ifMissing);
  return bytes && Buffer.from(bytes).toString();
}
