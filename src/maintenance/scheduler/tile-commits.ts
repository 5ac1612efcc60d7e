/** Reads the tiles that this process may work on, and commits the records of their maintenance. */

import { assertDefined } from '../../base/assert.ts';
import type { TileId } from '../../base/brand.ts';
import { RECORD_ITEMS_MAX } from '../../base/limits/substrate.ts';
import { unionOf } from '../../base/numbers/intervals.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import {
  type Catalog,
  type CatalogState,
  feedsViews,
  isExpiryPaused,
  isNeededByView,
  type ReadSet,
  readSetOf,
  retentionHorizonMs,
  storedRetention,
  type TableEntry,
  type TileOperation,
} from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { MagneticStore, ObjectHold } from '../../magnetic/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import { shardOf, type Tile } from '../../tiles/api.ts';
import { knownHotRows } from './known-hot-rows.ts';

export interface TileCommitOptions {
  readonly catalog: Catalog;
  readonly magnetic: Pick<MagneticStore, 'reading'>;
  readonly memory: Pick<MemoryStore, 'extentOf'>;
  readonly clock: Pick<Clock, 'nowMs'>;
  /**
   * Whether this process may work on the tile; by default it may work on all. It may if its memory
   * store owns the tile's shard, and so has all of its rows. The epoch in the read set proves that
   * no other process has owned the shard between reading and committing.
   */
  readonly isOwned?: (tile: TileId) => boolean;
}

/** A consistent snapshot of a tile and its table, with the corresponding read set. */
export interface TileRead {
  readonly table: TableEntry;
  readonly tile: Tile;
  readonly read: ReadSet;
  /** The tile that this process has to own in order to commit, if that is another one. */
  readonly owned?: TileId;
}

/** A tile whose objects may be read. */
export interface HeldTile extends TileRead {
  readonly held: ObjectHold;
}

export type SealRecord = Extract<TileOperation, { kind: 'tile-sealed' }>;

export class TileCommits {
  readonly #options: TileCommitOptions;

  constructor(options: TileCommitOptions) {
    this.#options = options;
  }

  /** Commits a record. Its default read set is taken from the state passed to `decide`. */
  commit(id: TileId, decide: (state: CatalogState) => TileOperation | undefined): Promise<boolean> {
    return this.#options.catalog.commit((state) => {
      const current = this.read(id, state);
      const record = current && decide(state);
      return record && { read: current.read, ...record };
    });
  }

  /** Runs `work` while the tile's objects are held, unless read() would return nothing. */
  reading(id: TileId, work: (tile: HeldTile) => Promise<unknown>): Promise<void> {
    return this.#options.magnetic.reading(this.#options.catalog, async (held) => {
      const found = this.read(id, held.state);
      if (found !== undefined) await work({ ...found, held });
    });
  }

  /** Returns undefined if the tile is gone, or if this process does not own it. */
  read(id: TileId, state = this.#options.catalog.state): TileRead | undefined {
    const tile = state.tiles.tile(id);
    if (tile === undefined || this.#options.isOwned?.(id) === false) return undefined;
    const table = assertDefined(state.tables.get(tile.table), `table ${tile.table}`);
    const read = readSetOf(state, {
      table: table.id,
      tiles: [id],
      shard: shardOf(id, state),
    });
    return { table, tile, read };
  }

  /**
   * Adds to a record the times from which it deletes rows. Returns undefined if they must stay
   * after all, because the retention or a view has changed since the task was picked.
   */
  asExpiry(
    state: CatalogState,
    record: SealRecord,
    times: readonly MsRange[],
  ): SealRecord | undefined {
    const { table, tile } = this.read(record.tile, state) ?? {};
    if (table === undefined || tile === undefined || this.awaitsUpgrade(table)) return undefined;
    const known = feedsViews(table) ? knownHotRows(this.#options.memory, tile) : undefined;
    const exact = unionOf(times);
    const nowMs = this.#options.clock.nowMs();
    const horizonMs = retentionHorizonMs(storedRetention(state, table), nowMs);
    const mustStay = (range: MsRange) =>
      range[1] > horizonMs + 1 || isNeededByView(state, table, range, nowMs, known);
    if (isExpiryPaused(table, nowMs) || exact.some(mustStay)) return undefined;
    return {
      ...record,
      expired: unionOf(exact, RECORD_ITEMS_MAX),
      ...(feedsViews(table) && { finalizesBins: true }),
    };
  }

  awaitsUpgrade(table: TableEntry): boolean {
    return feedsViews(table) && !this.#options.catalog.compatibility.allows('final-bins');
  }
}
