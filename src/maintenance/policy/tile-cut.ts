/** Decides where a hot tile is cut: just above its newest row, whether that is hot or sealed. */
import type { TileId } from '../../base/brand.ts';
import type { CatalogState, TileOperation } from '../../catalog/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import { generationsOf, storedIn, type Tile } from '../../tiles/api.ts';

/** Returns undefined if the tile has no rows, or has rows up to its end. */
export function cutTimeOf(tile: Tile | undefined, memory: MemoryStore): bigint | undefined {
  if (tile === undefined) return undefined;
  const times = [
    ...generationsOf(tile).map((one) => memory.extentOf(one)?.newest),
    ...storedIn(tile).map(({ maxTime }) => maxTime),
  ].filter((time) => time !== undefined);
  if (times.length === 0) return undefined;
  const at = times.reduce((a, b) => (a > b ? a : b)) + 1n;
  return at < tile.rectangle.timeHi ? at : undefined;
}

/** Returns the record of the cut, or undefined if the tile cannot be cut. */
export function cutRecord(
  state: CatalogState,
  memory: MemoryStore,
  { id, spaceCuts }: { readonly id: TileId; readonly spaceCuts: readonly bigint[] },
): TileOperation | undefined {
  const tile = state.tiles.tile(id);
  const at = cutTimeOf(tile, memory);
  if (tile === undefined || at === undefined) return undefined;
  const inside = spaceCuts.filter((cut) => cut > tile.rectangle.spaceLo);
  const first = state.next.tile;
  return {
    kind: 'tile-cut',
    tile: id,
    at: String(at),
    spaceCuts: inside.map(String),
    above: Array.from({ length: inside.length + 1 }, (_, index) => (first + index) as TileId),
  };
}
