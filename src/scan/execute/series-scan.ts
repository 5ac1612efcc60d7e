/**
 * Reads all inputs of a scan as tiles, in which rows come by series and in order of time. Window
 * functions and ASOF joins need that order (by-series/open-partitions.ts). Objects that are not
 * cached are decoded into temporary tiles.
 */

import { isInMemory, rowsOf, type Scan } from '../../operators/api.ts';
import type { ReadingThread } from '../read/read-context.ts';
import { contextOf, type RunContext, timed } from './meters.ts';
import { type OpenedTiles, readObjectTiles } from './object-tiles.ts';
import { openRows } from './open-tiles.ts';

/**
 * Calls `use` once with all tiles that are in memory, and then with the tiles of one object after
 * the other. `use` must call their `drop` to free them. It must also apply the scan's filter, which
 * serves here only to avoid decoding some series. After an object, it can end the scan by resolving
 * with false.
 */
export function scanBySeries(
  scan: Scan,
  thread: ReadingThread,
  context: RunContext,
  use: (opened: OpenedTiles & { readonly isInMemory: boolean }) => Promise<unknown>,
): Promise<void> {
  const { splits, filter } = scan;
  const reading = contextOf(scan, context);
  const pass = async (opened: OpenedTiles, inMemory = false): Promise<boolean> => {
    if (reading.meter)
      reading.meter.rows += rowsOf(opened.tiles.map(({ reader }) => reader.descriptor.statistics));
    return (await use({ ...opened, isInMemory: inMemory })) !== false;
  };
  return timed(reading.meter, async () => {
    await pass({ tiles: await openRows(splits, thread, reading) }, true);
    for (const split of splits) {
      if ((split.kind !== 'object' && split.kind !== 'overlap') || isInMemory(split)) continue;
      const options = { thread, reading, seriesFilters: filter.seriesFilters };
      if (!(await readObjectTiles(split, options, pass))) return;
    }
  });
}
