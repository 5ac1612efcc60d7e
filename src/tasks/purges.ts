/**
 * Removes rows that were deleted permanently from all files of this process:
 *
 *   the log       is divided ─► all hot rows of now become objects ─► its entries are trimmed
 *   the metadata  keep only their state, which does not name such rows any more
 *   objects       that the table does not need any more are deleted when nobody reads them
 *
 * Tables that were deleted go when they cannot be had back any more.
 *
 * The log says when permanently deleted rows are gone. Every member of a cluster does this for what
 * it owns. The metadata remember what is to be done, and a start does it again, as nobody knows how
 * far an earlier process came.
 */
import type { GenerationId, TableId } from '../base/brand.ts';
import { PURGE_POLL_MS, PURGES_REPEATED_MS_MAX } from '../base/limits/write.ts';
import type { Catalog, CatalogRecord, CatalogState } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import type { Timers } from '../host/timers.ts';
import type { MagneticStore } from '../magnetic/api.ts';
import type { MemoryStore } from '../memory/api.ts';
import type { Metadata } from '../substrate/metadata/api.ts';
import { generationsOf, type Tile } from '../tiles/api.ts';
import type { TileKeeper } from './tile-keeper.ts';

/** How often tables are looked for. */
const TABLES_MS = 60_000;

export interface PurgesOptions {
  readonly catalog: Catalog;
  readonly memory: Pick<MemoryStore, 'usageOf' | 'trimLogs' | 'giveUpEntries'>;
  readonly magnetic: Pick<MagneticStore, 'purge'>;
  readonly keeper: Pick<TileKeeper, 'between'>;
  readonly isOwned: (tile: Tile['id']) => boolean;
  readonly metadata: Pick<Metadata<CatalogState, CatalogRecord>, 'renew'>;
  /** Resolves when all other members know what is recorded. */
  readonly told: () => Promise<void>;
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'sleep' | 'every'>;
  /** Deleted tables can be had back for so long. */
  readonly keptMs: number;
  /** Whether this process removes them, and has the metadata forget what they were. */
  readonly isOurs: () => boolean;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
}

export class Purges {
  readonly #options: PurgesOptions;
  #seen: CatalogState['changes'] = [];
  #work: Promise<void> = Promise.resolve();
  #isStopped = false;
  #ending: (() => void)[] = [];

  constructor(options: PurgesOptions) {
    this.#options = options;
  }

  start(): void {
    const { catalog, timers } = this.#options;
    this.#look();
    this.#ending = [
      catalog.onChange(() => this.#look()),
      timers.every(TABLES_MS, () => void this.settle()),
    ];
  }

  /** Removes the tables whose time is over. */
  async settle(): Promise<void> {
    await this.#logged(this.#forgetTables());
  }

  /** What is left is done by the next start. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    for (const end of this.#ending) end();
    await this.#work;
  }

  #look(): void {
    const { changes } = this.#options.catalog.state;
    if (changes === this.#seen) return;
    const seen = new Set(this.#seen);
    this.#seen = changes;
    const sinceMs = this.#options.clock.nowMs() - PURGES_REPEATED_MS_MAX;
    const tables = changes.flatMap((change) =>
      change.purged === undefined || change.atMs < sinceMs || seen.has(change) ? [] : change.purged,
    );
    for (const table of new Set(tables)) {
      this.#work = this.#work.then(() => this.#logged(this.#purge(table)));
    }
  }

  async #logged(work: Promise<void>): Promise<void> {
    try {
      await work;
    } catch (err) {
      const what = 'deleted data could not be removed from all files; the next start does it';
      this.#options.logger.warn({ err }, what);
    }
  }

  async #forgetTables(): Promise<void> {
    const { catalog, clock, isOurs, keptMs } = this.#options;
    const untilMs = clock.nowMs() - keptMs;
    for (const { id, account, droppedMs } of catalog.state.tables.values()) {
      if (droppedMs === undefined || droppedMs > untilMs || !isOurs()) continue;
      await catalog.forAccount(account).forgetTable(id);
    }
  }

  async #purge(id: TableId): Promise<void> {
    const { catalog, clock, logger, magnetic, memory, metadata, timers } = this.#options;
    const startMs = clock.elapsedMs();
    const table = catalog.tableById(id);
    const areGone = await memory.giveUpEntries();
    const removeRecords = this.#options.isOurs() ? await metadata.renew() : async () => true;
    await this.#options.told();
    const old = new Set(this.#hotTiles().flatMap(generationsOf));
    for (;;) {
      if (this.#isStopped) return;
      await this.#seal(old);
      await memory.trimLogs();
      const isDone = await magnetic.purge(id);
      if (isDone && areGone() && (await removeRecords())) break;
      await timers.sleep(PURGE_POLL_MS);
    }
    const seconds = Math.round((clock.elapsedMs() - startMs) / 1000);
    const name = table && `${table.database}.${table.name}`;
    logger.info({ table: name, seconds }, 'permanently deleted rows are in no file any more');
  }

  async #seal(old: ReadonlySet<GenerationId>): Promise<void> {
    for (const tile of this.#hotTiles()) {
      if (this.#isStopped) return;
      if (!generationsOf(tile).some((generation) => old.has(generation))) continue;
      await this.#options.keeper.between((work) => work.relieve(tile.id));
    }
  }

  /** Returns the tiles with hot rows that this process owns. */
  #hotTiles(): readonly Tile[] {
    const { catalog, memory, isOwned } = this.#options;
    const { tables, tiles } = catalog.state;
    const all = [...tables.keys()].flatMap((table) => tiles.within(table));
    return all.filter(
      (tile) =>
        isOwned(tile.id) &&
        generationsOf(tile).some((generation) => (memory.usageOf(generation)?.rows ?? 0) > 0),
    );
  }
}
