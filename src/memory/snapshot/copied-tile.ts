/** Copies rows out of memory that is about to be reused. */
import { ALL_TIMES } from '../../base/types.ts';
import { SharedArena } from '../chunks/arena.ts';
import { imageOf, tileOf } from '../tile/tile-image.ts';
import { takeSnapshot } from './snapshot.ts';
import { TileReader } from './tile-reader.ts';

/** Returns the same rows in memory of their own, which is freed with the reader. */
export async function copiedTile(reader: TileReader): Promise<TileReader> {
  const arena = new SharedArena();
  const tile = await tileOf(imageOf(reader), arena);
  return new TileReader(arena.slabs, takeSnapshot(arena, tile, ALL_TIMES).descriptor);
}
