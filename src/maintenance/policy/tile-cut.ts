/** Decides where a hot tile is cut: above its newest row, whether that is hot or sealed. */
import type { Nanos, TileId } from '../../base/brand.ts';
import type { CatalogState, TileOperation } from '../../catalog/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import {
  generationsOf,
  type ShardLayout,
  shardOf,
  storedIn,
  type Tile,
  WHOLE_PLANE,
} from '../../tiles/api.ts';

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

export interface CutRequest {
  readonly id: TileId;
  readonly spaceCuts: readonly bigint[];
  /** The earliest time for the cut. By default it lies just above the newest row. */
  readonly notBefore?: Nanos | undefined;
}

/** Returns the record of the cut, or undefined if the tile cannot be cut. */
export function cutRecord(
  state: CatalogState,
  memory: MemoryStore,
  { id, spaceCuts, notBefore = WHOLE_PLANE.timeLo }: CutRequest,
): TileOperation | undefined {
  const tile = state.tiles.tile(id);
  const earliest = cutTimeOf(tile, memory);
  if (tile === undefined || earliest === undefined || notBefore >= tile.rectangle.timeHi)
    return undefined;
  const at = (earliest > notBefore ? earliest : notBefore) as Nanos;
  const inside = spaceCuts.filter((cut) => cut > tile.rectangle.spaceLo);
  const others = state.tiles
    .resident(tile.table, { timeLo: at, timeHi: (at + 1n) as Nanos })
    .filter((other) => other.id !== id && other.active !== undefined);
  const above = spreadIds(state, inside.length + 1, others);
  return { kind: 'tile-cut', tile: id, at: String(at), spaceCuts: inside.map(String), above };
}

/**
 * Chooses the ids of new tiles, which decide their shards. Ids are skipped so that each goes to a
 * shard with the fewest of the tiles that take the table's writes at the same time.
 */
export function spreadIds(
  state: ShardLayout & { readonly next: { readonly tile: TileId } },
  count: number,
  others: readonly Pick<Tile, 'id'>[],
): readonly TileId[] {
  const used = new Array<number>(state.shards).fill(0);
  for (const { id } of others) used[shardOf(id, state)]! += 1;
  const ids: TileId[] = [];
  for (let id = state.next.tile; ids.length < count; id++) {
    const shard = shardOf(id, state);
    if (used[shard]! > Math.min(...used)) continue;
    used[shard]! += 1;
    ids.push(id);
  }
  return ids;
}
