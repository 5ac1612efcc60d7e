/** Runs a scan for a reader that needs its rows by series and in order of time. */

import { isInMemory, rowsOf, type Scan } from '../../operators/api.ts';
import type { ReadingThread } from '../read/read-context.ts';
import { contextOf, type RunContext, timed } from './meters.ts';
import { type OpenedTiles, readObjectTiles } from './object-tiles.ts';
import { openRows } from './open-tiles.ts';

/**
 * Passes on the tiles in memory, and then those of one object after the other. The reader calls
 * their `drop`, and tests the series itself: the filter only spares the decoding of some. It can
 * end the scan by resolving with false.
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
