/**
 * Detects hot rows that lie above their tile's time range. Version 0.3.0 could write them after a
 * cut that NATS had not acknowledged. Queries miss or double-count them until a seal moves them.
 */
import { REPAIR_POLL_MS, REPAIR_WAIT_MS_MAX } from '../../base/limits/write.ts';
import type { Catalog } from '../../catalog/api.ts';
import type { Timers } from '../../host/timers.ts';
import type { MemoryStore, TimeExtent } from '../../memory/api.ts';
import { generationsOf, type Tile } from '../../tiles/api.ts';

export function hasMisplacedRows({ rectangle }: Tile, extent: TimeExtent | undefined): boolean {
  return extent !== undefined && extent.newest >= rectangle.timeHi;
}

/**
 * Waits until this process holds no misplaced rows. It gives up after a while, because their owner
 * may still run the old version.
 */
export async function waitForRepair(deps: {
  readonly catalog: Pick<Catalog, 'state'>;
  readonly memory: Pick<MemoryStore, 'hasGeneration' | 'extentOf'>;
  readonly timers: Pick<Timers, 'sleep'>;
}): Promise<void> {
  const { catalog, memory, timers } = deps;
  const isDamaged = (tile: Tile): boolean =>
    generationsOf(tile).some(
      (each) => memory.hasGeneration(each) && hasMisplacedRows(tile, memory.extentOf(each)),
    );
  for (let waitedMs = 0; waitedMs < REPAIR_WAIT_MS_MAX; waitedMs += REPAIR_POLL_MS) {
    const { tables, tiles } = catalog.state;
    if (![...tables.keys()].some((table) => tiles.resident(table).some(isDamaged))) return;
    await timers.sleep(REPAIR_POLL_MS);
  }
}
