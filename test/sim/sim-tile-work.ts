/** Runs maintenance tasks on tiles of the simulation's choice, whether they are due or not. */
import type { Random } from '../../src/host/random.ts';
import { generationsOf, type Tile } from '../../src/tiles/api.ts';
import type { World } from './world.ts';

export async function workOnRandomTiles(world: World, name: string, random: Random): Promise<void> {
  const { catalog } = world;
  const { id: table } = catalog.own.table({ database: 'sim', table: name });
  for (let repeats = 1 + random.integer(3); repeats > 0; repeats--) {
    const tiles = catalog.state.tiles.within(table);
    // Tiles with hot rows are few among many.
    const hot = tiles.filter((tile) => generationsOf(tile).length > 0);
    const some = hot.length > 0 && random.integer(4) > 0 ? hot : tiles;
    const tile = some[random.integer(some.length)];
    if (tile !== undefined) await workOn(world, tile, random);
  }
}

/** Seals the tile with the most hot generations. */
export async function sealBusiestTile(world: World, table: string): Promise<void> {
  const { catalog, work } = world;
  const { id } = catalog.own.table({ database: 'sim', table });
  const [tile] = catalog.state.tiles
    .within(id)
    .toSorted((a, b) => generationsOf(b).length - generationsOf(a).length);
  if (tile !== undefined) await work.seal(tile.id, { roll: true });
}

async function workOn(world: World, { id, objects }: Tile, random: Random): Promise<void> {
  const { work } = world;
  const kind = random.integer(10);
  if (kind < 2) return await work.seal(id, { roll: true, slots: ['0', '1', '2'] });
  if (kind < 4) return await work.seal(id, { roll: true });
  if (kind < 5) return await work.seal(id);
  if (kind < 8) return await work.run(id, { kind: 'cut', parts: 1 + random.integer(4) });
  if (kind < 9 && objects.length > 0) {
    const keys = objects.map(({ key }) => key).slice(random.integer(objects.length));
    if (keys.length % 3 === 0) return await work.run(id, { kind: 'compact', keys });
    return await work.run(id, { kind: 'retile', keys, slots: ['0', '1', '2'] });
  }
  const above = world.catalog.state.tiles.tile(id)
    ? world.catalog.state.tiles.mergeable(id)
    : undefined;
  if (above !== undefined) await work.run(id, { kind: 'merge', above });
}
