/**
 * Aggregates all tiles and objects of a fragment in one thread and into a single block. Its strings
 * then stay ordinals from the first row to the result, also those of its sub-queries.
 */

import { KERNEL_CELLS_PER_TURN } from '../../base/limits/query.ts';
import type { OpenTile } from '../kernel/rows/open-tile.ts';
import { RowSelection } from '../kernel/rows/row-selection.ts';
import { valueKeysOf } from '../kernel/scan-kernel.ts';
import { keyType } from '../kernel/states/aggregate-states.ts';
import type { TextSet } from '../kernel/texts/text-ordinals.ts';
import { VectorRun } from '../kernel/vector-run.ts';
import { ordinalsFor } from '../read/object-groups.ts';
import { scanObject } from '../read/object-scan.ts';
import { TooManyGroups } from '../run-failure.ts';
import type { GroupsFragment } from './fragment.ts';
import { openRows, type ReadContext, type ReadingThread } from './open-tiles.ts';

/** The cost of a row that may have a new string. Memory is checked once in each turn. */
const ROW_CELLS = 32;

/** Throws TooManyGroups. */
export async function wholeGroups(
  { kernel, sources, subqueries = [], blockBytesMax = Infinity }: GroupsFragment,
  tiles: readonly OpenTile[],
  thread: ReadingThread,
  reading: ReadContext,
): Promise<VectorRun> {
  const ordinals = ordinalsFor(sources, thread);
  ordinals.sets = await resultsOf(subqueries, thread, reading);
  const known = valueKeysOf(kernel)
    .filter((key) => keyType(key) === 'varchar')
    .map(({ column, functions }) => ordinals.of(column, functions).table.count);
  const run = new VectorRun(kernel, ordinals, 1 + Math.max(0, ...known));
  const checkMemory = (): void => {
    if (run.bytes > blockBytesMax) throw new TooManyGroups();
  };
  for (const object of sources.filter((source) => source.kind === 'object')) {
    for await (const group of scanObject(kernel, object, { thread, reading, ordinals })) {
      group.feed(run);
      checkMemory();
    }
  }
  let pausedAt = 0;
  for (const tile of tiles) {
    const selection = new RowSelection(tile, kernel, ordinals);
    for (let slice = 0; slice < tile.reader.sliceCount; slice++) {
      const rows = selection.rowsOf(slice);
      if (rows !== undefined) run.add(rows);
      run.rowsRead += tile.reader.rowUntil(slice) - tile.reader.rowFrom(slice);
      if ((run.rowsRead - pausedAt) * ROW_CELLS < KERNEL_CELLS_PER_TURN) continue;
      pausedAt = run.rowsRead;
      checkMemory();
      await reading.turn();
    }
  }
  return run;
}

async function resultsOf(
  subqueries: readonly GroupsFragment[],
  thread: ReadingThread,
  reading: ReadContext,
): Promise<ReadonlyMap<number, TextSet>> {
  const sets = new Map<number, TextSet>();
  for (const fragment of subqueries) {
    const tiles = await openRows(fragment.sources, thread, reading);
    sets.set(fragment.scanId, (await wholeGroups(fragment, tiles, thread, reading)).keys());
  }
  return sets;
}
