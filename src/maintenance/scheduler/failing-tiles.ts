/**
 * Tracks the tiles whose maintenance keeps failing, for example because an object that a seal has
 * to merge is damaged. A tile counts as failing from its first failure until a task of it succeeds,
 * or none is due any more.
 *
 * Rows that cannot be sealed stay in the memory store and in the WAL, which all tables share. Their
 * tile is *stuck* if other tiles have been sealed since. It then gets no more rows once memory is
 * short, and its rows are logged again when they keep too much of the WAL from being truncated.
 * While the object store is unavailable, no tile is stuck, and all may use all memory.
 */
import type { TableId, TileId } from '../../base/brand.ts';
import { ServiceError } from '../../base/errors.ts';
import type { Catalog } from '../../catalog/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import type { WorkKind } from '../metrics.ts';
import type { TileSettings } from '../policy/tile-settings.ts';

export interface FailingTilesOptions {
  readonly catalog: Pick<Catalog, 'state'>;
  readonly memory: Pick<MemoryStore, 'isFull'>;
  readonly settings: Pick<TileSettings, 'pressureBegin'>;
}

interface Failure {
  /** Whether it is the hot rows that cannot be written. */
  readonly isSeal: boolean;
  /** The number of seals that had succeeded before the first failure. */
  readonly sealsBefore: number;
}

export class FailingTiles {
  readonly #options: FailingTilesOptions;
  readonly #failures = new Map<TileId, Failure>();
  #seals = 0;

  constructor(options: FailingTilesOptions) {
    this.#options = options;
  }

  failed(id: TileId, kind: WorkKind): void {
    const sealsBefore = this.#failures.get(id)?.sealsBefore ?? this.#seals;
    this.#failures.set(id, { isSeal: isSeal(kind), sealsBefore });
  }

  succeeded(id: TileId, kind: WorkKind): void {
    if (isSeal(kind)) this.#seals += 1;
    this.forget(id);
  }

  /** Call it for a tile that is gone, has no task, or belongs to another process. */
  forget(id: TileId): void {
    this.#failures.delete(id);
  }

  /** Whether the task that has failed last was to seal the tile's hot rows. */
  cannotSeal(id: TileId): boolean {
    return this.#failures.get(id)?.isSeal === true;
  }

  isStuck(id: TileId): boolean {
    const failure = this.#failures.get(id);
    return failure?.isSeal === true && failure.sealsBefore < this.#seals;
  }

  /** Returns the number of failing tiles of each table, by its full name. */
  byTable(): ReadonlyMap<string, number> {
    const counts = new Map<string, number>();
    for (const id of this.#failures.keys()) {
      const name = this.#nameOf(this.#options.catalog.state.tiles.tile(id)?.table);
      if (name !== undefined) counts.set(name, (counts.get(name) ?? 0) + 1);
    }
    return counts;
  }

  /** Throws ThrottlingException if the tile must not get more rows. */
  checkWrite(tile: { readonly id: TileId; readonly table: TableId }): void {
    const { memory, settings } = this.#options;
    if (!this.isStuck(tile.id) || !memory.isFull(settings.pressureBegin)) return;
    throw new ServiceError(
      'ThrottlingException',
      `Rows of ${this.#nameOf(tile.table)} in this time range cannot be moved to the magnetic ` +
        'store, and memory is short. The log of the server has the cause.',
    );
  }

  #nameOf(id: TableId | undefined): string | undefined {
    const table = id === undefined ? undefined : this.#options.catalog.state.tables.get(id);
    return table && `${table.database}.${table.name}`;
  }
}

function isSeal(kind: WorkKind): boolean {
  return kind === 'seal' || kind === 'relieve';
}
