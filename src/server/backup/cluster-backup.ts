/**
 * The backup of a cluster. The owner of the first shard is the backup leader, and archives the logs
 * of all shards. When ownership moves, the new owner continues where the previous one stopped.
 *
 * For a moment, two members may both believe that they lead. One of them then finds that its next
 * segment exists already, and reloads the progress from the repository. The same mechanism lets the
 * last members of a cluster that is shutting down archive their writes, although none owns a shard.
 */

import {
  Archiver,
  type ArchiverOptions,
  type BackupStatus,
  type BackupWatermark,
  ClusterIndex,
  ClusterProgress,
} from '../../backup/api.ts';
import { assertDefined } from '../../base/assert.ts';
import type { LogIndex } from '../../base/brand.ts';
import {
  BACKUP_HANDOVER_MS_MAX,
  BACKUP_RESTORE_POINT_ATTEMPTS_MAX,
  BACKUP_RESTORE_POINT_MS,
} from '../../base/limits/backup.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { FollowedLogs, LogBounds, LogEntry } from '../../substrate/wal/api.ts';
import { LogTrimmed } from '../../substrate/wal/api.ts';
import { METADATA_LOG, shardLogName } from '../storage/data-directory.ts';
import { LogReaders } from '../storage/log-readers.ts';
import { isFirst, type Rows } from '../storage/rows.ts';
import type { ClusterSubstrate } from '../storage/storage.ts';
import type { Stores } from '../storage/stores.ts';

/** The options of the archiver that are the same for a single server and in a cluster. */
export type CommonArchiverOptions = Omit<
  ArchiverOptions,
  'index' | 'progress' | 'progressStore' | 'logs' | 'firstOf' | 'readLog' | 'files'
>;

export interface ClusterBackupOptions {
  readonly cluster: ClusterSubstrate;
  readonly rows: Rows;
  readonly metadata: Stores['metadata'];
  readonly common: CommonArchiverOptions;
}

type LogEnds = ReadonlyMap<string, number>;

export class ClusterBackup {
  readonly #options: ClusterBackupOptions;
  readonly #watermark: BackupWatermark;
  #leading: Pick<Archiver, 'status' | 'stop'> | undefined;
  readonly #election: BackgroundTask;

  constructor(options: ClusterBackupOptions) {
    this.#options = options;
    this.#watermark = assertDefined(options.cluster.backupWatermark, 'the watermark of the backup');
    this.#election = new BackgroundTask({
      timers: options.common.timers,
      intervalMs: BACKUP_RESTORE_POINT_MS,
      runsAtStart: true,
      run: () => this.#reconcile(),
    }).start();
  }

  /** Every member reports what the leader says. */
  get status(): BackupStatus {
    const own = this.#leading?.status;
    return own ? { ...own, member: this.#options.rows.name } : this.#watermark.leaderStatus;
  }

  /** While other members keep running, they archive this one's writes, and there is no need to wait. */
  async stop(timeoutMs: number): Promise<boolean> {
    const { rows } = this.#options;
    await this.#election.stop();
    await this.#leading?.stop(BACKUP_HANDOVER_MS_MAX);
    if (rows.members().some(({ name, state }) => name !== rows.name && state === 'running')) {
      return true;
    }
    this.#leading = this.#lead(() => this.#endsInNats());
    return await this.#leading.stop(timeoutMs);
  }

  async #reconcile(): Promise<void> {
    const leading = this.#leading;
    const isLeader = isFirst(this.#options.rows.memory);
    if (isLeader === (leading !== undefined)) return;
    if (leading === undefined) {
      this.#leading = this.#lead(() => this.#endsAtOwners());
      return;
    }
    this.#leading = undefined;
    await leading.stop(BACKUP_HANDOVER_MS_MAX);
  }

  #lead(rowEnds: () => Promise<LogEnds>): Pick<Archiver, 'status' | 'stop'> {
    const { cluster, rows, metadata, common } = this.#options;
    const watermark = this.#watermark;
    const readers = new LogReaders(cluster.logs);
    const source = {
      logs: () => [METADATA_LOG, ...this.#shardLogs],
      ends: () => this.#consistentEnds(rowEnds),
      firstOf: async (log: string) =>
        log === METADATA_LOG ? metadata.position : (await boundsOf(cluster.logs, log)).first,
      readLog: (log: string, from: number): AsyncIterable<LogEntry> =>
        log === METADATA_LOG
          ? metadata.records(from as LogIndex)
          : readers.read(log, from as LogIndex),
    };
    const index = new ClusterIndex({
      ...common,
      ...source,
      retain: (first) => watermark.retain(first),
      changeToken: () => `${metadata.position} ${rows.written?.changeToken()}`,
    });
    const { timeline } = common.identity;
    const entryAt = (log: string, at: number) => firstEntry(source.readLog(log, at));
    const progressStore = new ClusterProgress({ timeline, ends: source.ends, entryAt });
    const ofCluster = { index, progressStore, progress: undefined, files: undefined };
    const archiver = new Archiver({ ...common, ...source, ...ofCluster });
    common.logger.info({ timeline }, 'this member is the backup leader');
    watermark.lead(() => archiver.status);
    archiver.start();
    return {
      get status() {
        return archiver.status;
      },
      async stop(timeoutMs) {
        const isArchived = await archiver.stop(timeoutMs);
        index.stop();
        watermark.resign();
        await readers.close().catch((err: unknown) => common.logger.info({ err }, 'closing a log'));
        return isArchived;
      },
    };
  }

  get #shardLogs(): readonly string[] {
    return Array.from({ length: this.#options.rows.shards }, (_, shard) => shardLogName(shard));
  }

  async #endsAtOwners(): Promise<LogEnds> {
    const ends = await assertDefined(this.#options.rows.written, 'the ends of the logs').ends();
    return new Map([...ends].map(([shard, end]) => [shardLogName(shard), end]));
  }

  /** This takes longer than asking the owners, but also works when there are none. */
  async #endsInNats(): Promise<LogEnds> {
    const { logs } = this.#options.cluster;
    const endOf = async (log: string) => [log, (await boundsOf(logs, log)).durable] as const;
    return new Map(await Promise.all(this.#shardLogs.map(endOf)));
  }

  /**
   * A metadata record can move rows into an object, or open the generation that they belong to. So
   * the ends of the shards' logs count only if the metadata have not changed meanwhile.
   */
  async #consistentEnds(rowEnds: () => Promise<LogEnds>): Promise<LogEnds> {
    const { metadata } = this.#options;
    for (let attempt = 0; attempt < BACKUP_RESTORE_POINT_ATTEMPTS_MAX; attempt++) {
      const { position } = metadata;
      const ends = [...(await rowEnds())].sort(([a], [b]) => (a < b ? -1 : 1));
      await metadata.catchUp();
      if (metadata.position === position) return new Map([...ends, [METADATA_LOG, position]]);
    }
    throw new Error('the metadata change too often to find a restore point between two changes');
  }
}

async function boundsOf(logs: FollowedLogs, log: string): Promise<LogBounds> {
  const follower = await logs.follow(log);
  return await follower.bounds().finally(() => follower.close());
}

async function firstEntry(entries: AsyncIterable<LogEntry>): Promise<LogEntry | undefined> {
  try {
    for await (const entry of entries) return entry;
  } catch (error) {
    if (!(error instanceof LogTrimmed)) throw error;
  }
  return undefined;
}
