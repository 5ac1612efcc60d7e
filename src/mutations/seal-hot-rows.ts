/** Seals the hot rows that a mutation may affect, because it changes only objects. */

import type { GenerationId, TileId } from '../base/brand.ts';
import type { Catalog, CatalogState, TileOperation } from '../catalog/api.ts';
import type { Timers } from '../host/timers.ts';
import type { TileScheduler } from '../maintenance/api.ts';
import type { MemoryStore } from '../memory/api.ts';
import { prunedEntries } from '../scan/api.ts';
import { generationsOf, type Tile } from '../tiles/api.ts';
import type { RowsChange } from './change-rows.ts';
import { movesRows } from './mutation-steps.ts';

interface SealingDeps {
  readonly catalog: Catalog;
  readonly memory: Pick<MemoryStore, 'snapshot'>;
  readonly scheduler: Pick<TileScheduler, 'between'>;
  readonly isOwned: (tile: TileId) => boolean;
  readonly timers: Pick<Timers, 'sleep'>;
}

const REMOTE_SEAL_POLL_MS = 100;

/** Returns the tiles that may have both hot rows and rows of the statement. */
export function residentTiles(
  { tiles }: CatalogState,
  { table, request }: RowsChange,
): readonly Tile[] {
  return prunedEntries(tiles, table, request).tiles;
}

/** Whether the memory store, which must hold the tile, has rows of it that may be changed. */
export function hasHotRows(
  memory: Pick<MemoryStore, 'snapshot'>,
  tile: Tile,
  { request }: RowsChange,
): boolean {
  return generationsOf(tile).some((generation) => {
    const rows = memory.snapshot(generation, request);
    rows.release();
    return rows.statistics.rows > 0;
  });
}

/**
 * For a tile owned by another member, freezing the generation makes that member seal it. A change
 * of type also ends generations without rows, and opens no new ones. `checkpoint` may throw to give
 * up.
 */
export async function sealHotRows(
  deps: SealingDeps,
  change: RowsChange,
  checkpoint: () => void,
): Promise<void> {
  const { catalog, scheduler, isOwned, timers } = deps;
  const endsAll = change.typeChange !== undefined || change.excludesWriters;
  const onlyRestores = change.steps.every(({ kind }) => kind === 'undelete');
  // Moved rows can be ordered with an INSERT only in tiles that it does not write to.
  const leavesWriters = change.steps.some(movesRows);
  const hot = new Set<GenerationId>();
  for (const tile of residentTiles(catalog.state, change)) {
    // UNDELETE only affects tiles that have deleted rows.
    if (onlyRestores && tile.deleted === undefined) continue;
    const mayStay = !endsAll && !leavesWriters && isOwned(tile.id);
    if (mayStay && !hasHotRows(deps.memory, tile, change)) continue;
    for (const generation of generationsOf(tile)) hot.add(generation);
  }
  for (;;) {
    checkpoint();
    const tiles = residentTiles(catalog.state, change);
    const next = tiles.filter((tile) => generationsOf(tile).some((one) => hot.has(one)));
    if (next.length === 0) return;
    for (const { id } of next) {
      if (isOwned(id))
        await scheduler.between((work) => (endsAll ? work.seal(id) : work.flushHotRows(id)));
      else await catalog.commit((state) => frozenRecord(state.tiles.tile(id), hot));
    }
    if (next.some(({ id }) => !isOwned(id))) await timers.sleep(REMOTE_SEAL_POLL_MS);
  }
}

/** Returns a record that freezes the tile's active generation, if it is one of `generations`. */
function frozenRecord(
  tile: Tile | undefined,
  generations: ReadonlySet<GenerationId>,
): TileOperation | undefined {
  const isHot = tile?.active !== undefined && generations.has(tile.active);
  return isHot ? { kind: 'generation-frozen', tile: tile.id } : undefined;
}
