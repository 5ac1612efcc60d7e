/**
 * Returns the shard that holds a tile's hot rows. All generations of a tile share one WAL and one
 * owner. The number of shards is fixed at installation, because rows never move between shards.
 */
import type { ShardId, TileId } from '../base/brand.ts';

export function shardOf(tile: TileId, shards: number): ShardId {
  return (tile % shards) as ShardId;
}
