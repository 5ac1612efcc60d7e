/**
 * Views count all times of a tile with a generation as changing, because other members cannot see
 * its rows. Its owner can. Old rows can therefore expire from a tile that is always being written,
 * as one with a row in the far future and restorable rows is.
 */
import { floorMs } from '../../base/time/ms-ranges.ts';
import type { KnownHotRows } from '../../catalog/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import type { Tile } from '../../tiles/api.ts';

/** This process must own the tile. Rows that are written later are too recent to expire. */
export function knownHotRows(
  memory: Pick<MemoryStore, 'extentOf'>,
  { id, active, frozen }: Tile,
): KnownHotRows | undefined {
  const extent = active === undefined || frozen.length > 0 ? undefined : memory.extentOf(active);
  return extent && { tile: id, fromMs: floorMs(extent.oldest) };
}
