/**
 * Executes the erasures requested by DELETE … PERMANENTLY (catalog/tiles/erasures.ts),
 * independently for each table:
 *
 *   every member     waits for its readers of the table, and drops its copies of old objects
 *   a shard's owner  seals all rows that are hot now, and truncates the shard's WAL. Rows of other
 *                    tables that cannot be sealed are logged again instead
 *   one member       when all have reported: deletes the table's unreferenced objects, and replaces
 *                    the metadata log by a snapshot, as old records have values of dimensions
 *
 * If the table's account has moved here, its old copies in other cells have to be gone too.
 *
 * The last step ends with a record, and each member logs the completed erasure when it applies that
 * record. The same member also removes deleted tables once they can no longer be restored.
 */

import type { ShardId, TableId } from '../../base/brand.ts';
import { PURGE_POLL_MS, PURGE_RETRY_MS } from '../../base/limits/write.ts';
import {
  type Catalog,
  type CatalogMetadata,
  type Erasure,
  type ErasureParty,
  erasureOf,
  isFenced,
  storedFiles,
} from '../../catalog/api.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Clock } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import type { Timers } from '../../host/timers.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import { allShards, generationsOf, shardOf, type Tile } from '../../tiles/api.ts';
import type { TileScheduler } from '../scheduler/tile-scheduler.ts';

/** Interval at which deleted tables are checked for expiry. */
const TABLES_MS = 60_000;

export interface ErasuresOptions {
  readonly catalog: Catalog;
  readonly memory: Pick<MemoryStore, 'usageOf' | 'trimLogs' | 'releaseEntries' | 'isOwned'>;
  readonly magnetic: Pick<MagneticStore, 'watchReaders' | 'dropCopiesOf' | 'beginErasure'>;
  readonly scheduler: Pick<TileScheduler, 'between' | 'cannotSeal' | 'logAgain'>;
  readonly metadata: Pick<CatalogMetadata, 'renew'>;
  /** The name of this member. */
  readonly member: string;
  /** Returns the names of all members that are running. */
  readonly runningMembers: () => readonly string[];
  /** Resolves when all other members have caught up with the metadata log. */
  readonly catalogBarrier: () => Promise<void>;
  /** Returns a cell that may have an old copy of the table. It removes that copy by itself. */
  readonly oldCopyIn?: (table: TableId) => string | undefined;
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'after' | 'every'>;
  /** How long deleted tables can be restored. */
  readonly keptMs: number;
  /** Whether this is the member that completes erasures and removes deleted tables. */
  readonly isOurs: () => boolean;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

export class Erasures {
  readonly #options: ErasuresOptions;
  #erasures: readonly Erasure[] = [];
  readonly #running = new Map<TableId, Promise<void>>();
  /** Functions that cancel the pending sleeps and the subscriptions. */
  readonly #cleanups = new Set<() => void>();
  #isStopped = false;

  constructor(options: ErasuresOptions) {
    this.#options = options;
  }

  start(): void {
    const { catalog, timers } = this.#options;
    this.#reconcile();
    this.#cleanups.add(catalog.onChange(() => this.#reconcile()));
    const removal = new BackgroundTask({ timers, intervalMs: TABLES_MS, run: () => this.settle() });
    this.#cleanups.add(() => void removal.stop());
    removal.start();
  }

  /** Removes the deleted tables that cannot be restored any more. */
  async settle(): Promise<void> {
    const { catalog, clock, isOurs, keptMs, logger } = this.#options;
    const untilMs = clock.nowMs() - keptMs;
    try {
      for (const { id, account, droppedMs } of catalog.state.tables.values()) {
        if (droppedMs === undefined || droppedMs > untilMs || !isOurs()) continue;
        if (!isFenced(catalog.state, account))
          await catalog.forAccount(account).removeDroppedTable(id);
      }
    } catch (err) {
      logger.warn({ err }, 'a deleted table could not be removed; retrying later');
    }
  }

  /** Unfinished erasures are in the metadata, and continue after the next start. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const end of this.#cleanups) end();
    await Promise.all(this.#running.values());
  }

  #reconcile(): void {
    const { catalog, clock, logger } = this.#options;
    const { erasures } = catalog.state;
    if (erasures === this.#erasures) return;
    for (const { table: id, sinceMs } of this.#erasures) {
      if (erasureOf(erasures, id) !== undefined) continue;
      const entry = catalog.tableById(id);
      const table = entry && `${entry.database}.${entry.name}`;
      const seconds = Math.max(0, Math.round((clock.nowMs() - sinceMs) / 1000));
      logger.info({ table, seconds }, 'permanently deleted rows are in no file any more');
    }
    this.#erasures = erasures;
    for (const { table } of erasures) {
      if (!this.#running.has(table)) this.#running.set(table, this.#run(table));
    }
  }

  async #run(table: TableId): Promise<void> {
    const { catalog, logger, isOurs, oldCopyIn } = this.#options;
    // Let the record's other listeners retire its objects first.
    await this.#sleep(0);
    let [cleaned, completed] = [0, 0];
    let awaitedCell: string | undefined;
    for (;;) {
      const erasure = erasureOf(catalog.state.erasures, table);
      if (erasure === undefined || this.#isStopped) break;
      try {
        const reported = await this.#eraseLocally(erasure);
        const request = this.#reportedByAll(erasureOf(catalog.state.erasures, table));
        if (isOurs() && request > cleaned && (await this.#clean(table))) cleaned = request;
        const cell = cleaned > completed ? oldCopyIn?.(table) : undefined;
        if (cell !== undefined && cell !== awaitedCell)
          logger.info({ cell }, 'an erasure waits until another cell has removed its old copy');
        awaitedCell = cell;
        if (cleaned > completed && cell === undefined) {
          await catalog.recordErasure({ table, request: cleaned });
          completed = cleaned;
        } else if (!reported) await this.#sleep(PURGE_POLL_MS);
      } catch (err) {
        logger.warn({ err }, 'permanently deleted rows could not be erased yet; retrying');
        await this.#sleep(PURGE_RETRY_MS);
      }
    }
    this.#running.delete(table);
  }

  /** Performs the local steps that are not reported yet. Resolves with whether it reported any. */
  async #eraseLocally({ table, requested, reports }: Erasure): Promise<boolean> {
    const { catalog, magnetic, member } = this.#options;
    const isDue = (party: ErasureParty): boolean => (reports[party] ?? 0) < requested;
    const areReadersDone = magnetic.watchReaders(table);
    const shards = this.#shards().filter((shard) => isDue(`shard ${shard}`));
    const by = (await this.#truncateLogs(table, shards)).map(
      (shard): ErasureParty => `shard ${shard}`,
    );
    if (isDue(`member ${member}`) && (await this.#until(areReadersDone))) {
      // Copies of offloaded objects go too, which costs less than reading every manifest.
      await magnetic.dropCopiesOf(table, storedFiles(catalog.state, [table]).objects);
      by.push(`member ${member}`);
    }
    if (by.length > 0) await catalog.recordErasure({ table, request: requested, by });
    return by.length > 0;
  }

  /** Resolves with the shards whose WAL no longer has any entry from before this call. */
  async #truncateLogs(table: TableId, shards: readonly ShardId[]): Promise<readonly ShardId[]> {
    const { catalog, memory } = this.#options;
    const { epochs } = catalog.state;
    const isOwned = (shard: ShardId): boolean =>
      memory.isOwned(shard) &&
      catalog.state.epochs.get(`shard ${shard}`) === epochs.get(`shard ${shard}`);
    const owned = shards.filter(isOwned);
    if (owned.length === 0) return [];
    const isLost = (): boolean => !owned.every(isOwned);
    // The table's own rows are sealed first. A copy of them could have values of an erased column.
    const sealOwn = this.#releaser(table);
    if (!(await this.#until(async () => (await sealOwn()) || isLost()))) return [];
    const areGone = await memory.releaseEntries();
    const releaseAll = this.#releaser();
    const isTruncated = await this.#until(async () => {
      await releaseAll();
      await memory.trimLogs();
      return areGone() || isLost();
    });
    return isTruncated && !isLost() ? owned : [];
  }

  /**
   * Returns a function that frees the WAL entries of the rows that are hot now, and resolves with
   * whether none are left. With `only`, it is limited to that table, and to sealing.
   */
  #releaser(only?: TableId): () => Promise<boolean> {
    const { scheduler } = this.#options;
    const chosen = this.#hotTiles().filter(({ table }) => only === undefined || table === only);
    const old = new Set(chosen.flatMap(generationsOf));
    const left = () =>
      this.#hotTiles().filter((tile) => generationsOf(tile).some((each) => old.has(each)));
    const reported = new Set<TableId>();
    return async () => {
      for (const tile of left()) {
        if (this.#isStopped) break;
        if (!scheduler.cannotSeal(tile.id))
          await scheduler.between((work) => work.flushHotRows(tile.id));
        else if (only === undefined && (await scheduler.logAgain(tile.id)))
          for (const generation of generationsOf(tile)) old.delete(generation);
        else if (!reported.has(tile.table)) this.#warnOfWait(tile.table, reported);
      }
      return left().length === 0;
    };
  }

  /** The scheduler retries the seal. Until then the rows are only in the WAL, which must stay. */
  #warnOfWait(id: TableId, reported: Set<TableId>): void {
    const { catalog, logger } = this.#options;
    const entry = catalog.tableById(id);
    const table = entry && `${entry.database}.${entry.name}`;
    reported.add(id);
    logger.warn({ table }, 'an erasure waits, because rows of this table cannot be sealed');
  }

  /** Returns the newest request that all running members and all shards have carried out. */
  #reportedByAll(erasure: Erasure | undefined): number {
    const parties = [
      ...this.#options.runningMembers().map((name): ErasureParty => `member ${name}`),
      ...this.#shards().map((shard): ErasureParty => `shard ${shard}`),
    ];
    return Math.min(...parties.map((party) => erasure?.reports[party] ?? 0));
  }

  /** Deletes the old objects and records. Resolves with false if the process stops first. */
  async #clean(table: TableId): Promise<boolean> {
    const { catalog, magnetic, metadata, catalogBarrier } = this.#options;
    // Staged changes may have been computed from the erased rows, and would keep their objects.
    if (catalog.compatibility.allows('staged-changes')) await catalog.fenceCommits(table);
    if (!(await this.#until(await magnetic.beginErasure(table)))) return false;
    const removeRecords = await metadata.renew();
    await catalogBarrier();
    return await this.#until(removeRecords);
  }

  #shards(): readonly ShardId[] {
    return allShards(this.#options.catalog.state);
  }

  /** Returns the tiles with hot rows that this process owns. */
  #hotTiles(): readonly Tile[] {
    const { catalog, memory } = this.#options;
    const { tables, tiles } = catalog.state;
    const all = [...tables.keys()].flatMap((table) => tiles.resident(table));
    return all.filter(
      (tile) =>
        memory.isOwned(shardOf(tile.id, catalog.state)) &&
        generationsOf(tile).some((generation) => (memory.usageOf(generation)?.rows ?? 0) > 0),
    );
  }

  /** Polls a condition. Resolves with false if the process stops before it holds. */
  async #until(condition: () => boolean | Promise<boolean>): Promise<boolean> {
    while (!this.#isStopped) {
      if (await condition()) return true;
      await this.#sleep(PURGE_POLL_MS);
    }
    return false;
  }

  /** Resolves after the time, or as soon as the process stops. */
  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => {
      if (this.#isStopped) return resolve();
      const end = (): void => {
        cancel();
        this.#cleanups.delete(end);
        resolve();
      };
      const cancel = this.#options.timers.after(ms, end);
      this.#cleanups.add(end);
    });
  }
}
