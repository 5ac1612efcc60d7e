/** Seals the hot rows of the tiles that a load is about to add objects to. */
import type { TableId } from '../base/brand.ts';
import type { CatalogState } from '../catalog/api.ts';
import { generationsOf, type Rectangle, type Tile } from '../tiles/api.ts';
import type { LoadContext } from './load-context.ts';

const REMOTE_SEAL_POLL_MS = 50;
const REMOTE_SEAL_POLLS_MAX = 100;

/** Writes may have opened new generations by the time it resolves. */
export async function sealTiles(context: LoadContext, table: TableId, region: Rectangle) {
  const { catalog, isOwned, timers, signal } = context;
  const tilesIn = ({ tiles }: CatalogState) => tiles.resident(table, region);
  const hot = tilesIn(catalog.state).filter((tile) => generationsOf(tile).length > 0);
  for (const tile of hot)
    await (isOwned(tile.id) ? sealOwn(context, tile, region) : freeze(context, tile));
  const ended = new Set(hot.filter(({ id }) => !isOwned(id)).flatMap(generationsOf));
  for (let polls = 0; polls < REMOTE_SEAL_POLLS_MAX && !signal.aborted; polls++) {
    if (
      !tilesIn(catalog.state)
        .flatMap(generationsOf)
        .some((each) => ended.has(each))
    )
      return;
    await timers.sleep(REMOTE_SEAL_POLL_MS);
  }
}

/** If the tile has newer rows than the load, a cut sends further ones of them to the next tile. */
function sealOwn({ scheduler, memory }: LoadContext, tile: Tile, { timeHi }: Rectangle) {
  const newest = generationsOf(tile).flatMap((each) => memory.extentOf(each)?.newest ?? []);
  const hasNewer = newest.some((time) => time + 1n >= timeHi);
  return scheduler.between((work) => (hasNewer ? work.flushHotRows(tile.id) : work.seal(tile.id)));
}

/** The member that owns the tile seals a frozen generation by itself. */
function freeze({ catalog }: LoadContext, { id, active }: Tile) {
  return catalog.commit(({ tiles }) =>
    active !== undefined && tiles.tile(id)?.active === active
      ? { kind: 'generation-frozen', tile: id }
      : undefined,
  );
}
