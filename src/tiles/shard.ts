/**
 * Maps a tile to the shard that holds its hot rows. All generations of a tile share one WAL and one
 * owner. Rows never move between shards, so shards that are added only get tiles created later.
 */
import type { ShardId, TileId } from '../base/brand.ts';

export interface ShardLayout {
  /** The current number of shards. */
  readonly shards: number;
  /** One entry for each time that shards were added, the oldest first. */
  readonly earlierShards: readonly EarlierShards[];
}

/** The number of shards that applies to the tiles with an id below `belowTile`. */
export interface EarlierShards {
  readonly belowTile: TileId;
  readonly shards: number;
}

/** The only shard of a single server. In a cluster, its owner runs the singleton tasks. */
export const FIRST_SHARD = 0 as ShardId;

export function shardOf(tile: TileId, layout: ShardLayout): ShardId {
  for (const { belowTile, shards } of layout.earlierShards) {
    if (tile < belowTile) return (tile % shards) as ShardId;
  }
  return (tile % layout.shards) as ShardId;
}

export function allShards({ shards }: Pick<ShardLayout, 'shards'>): readonly ShardId[] {
  return Array.from({ length: shards }, (_, shard) => shard as ShardId);
}
