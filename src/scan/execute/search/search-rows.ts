/**
 * Runs a *search*: a scan of which the statement needs only a few rows, because its filter is
 * selective or because it has ORDER BY … LIMIT. execute.ts calls it. Several threads can each
 * search some of the scan's tiles and objects (its *splits*), and the statement's own thread then
 * returns the rows.
 *
 *     split               what the search returns for it
 *     a tile in memory    a narrower descriptor of the same shared memory; no row is copied
 *     an object           encoded copies of the matching rows (found-rows.ts)
 */

import { assert } from '../../../base/assert.ts';
import { noOtherFields } from '../../../base/fast-paths.ts';
import { SEARCHED_ROWS_MAX } from '../../../base/limits/query.ts';
import { type SnapshotDescriptor, trimmedSnapshot } from '../../../memory/api.ts';
import { type Filter, type FragmentResult, rowsOf, type Scan } from '../../../operators/api.ts';
import type { OpenTile } from '../../kernel/rows/open-tile.ts';
import { RowSelection } from '../../kernel/rows/row-selection.ts';
import { ScanOrdinals } from '../../kernel/texts/text-ordinals.ts';
import { scanObject } from '../../read/object-scan.ts';
import type { ReadContext, ReadingThread } from '../../read/read-context.ts';
import { ordinalsFor } from '../../read/scan-ordinals.ts';
import { openRows } from '../open-tiles.ts';
import { FoundRows } from './found-rows.ts';
import { TopSearch } from './top-rows.ts';

/** Resolves with undefined if the rows found in objects exceed the scan's `foundBytesMax`. */
export async function searchRows(
  scan: Scan,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<FragmentResult | undefined> {
  // Every field is named, so that a new field of Scan fails to compile until it is handled here.
  const { splits, columns, filter, top, foundBytesMax = 0, ...others } = scan;
  const {
    kind: _kind,
    scanId: _id,
    gathered: _gathered,
    meter: _meter,
    streamedRows,
    isLimited: _isLimited,
    ...rest
  } = others;
  noOtherFields(rest);
  assert(streamedRows === undefined, 'only SQL reads a stream');
  const objects = splits.filter((split) => split.kind === 'object');
  const deps = { thread, reading, ordinals: ordinalsFor(objects, thread) };
  const rows = new FoundRows(columns, foundBytesMax);
  let left: readonly SnapshotDescriptor[];
  if (top === undefined) {
    for (const object of objects)
      for await (const group of scanObject({ read: filter, outputs: rows.outputs }, object, deps))
        if (!rows.fetch(group)) return undefined;
    left = await trimmed(await openRows(splits, thread, reading), filter, reading);
  } else {
    const search = new TopSearch(top, filter, deps);
    await search.rank(splits);
    if (!(await search.fetch(rows))) return undefined;
    left = (await search.tiles()).map(({ reader }) => reader.descriptor);
  }
  const tiles = left.map((found) => {
    return { generation: found.generation, statistics: found.statistics, found };
  });
  if (reading.meter) reading.meter.rows += rows.rows + rowsOf(left.map((each) => each.statistics));
  return { blocks: rows.blocks, tiles };
}

/**
 * Opens a scan whose splits are all in memory. If it has ORDER BY … LIMIT, the tiles are narrowed
 * to the rows that can be among the first ones.
 */
export async function openNeededRows(
  { splits, filter, top }: Scan,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<readonly OpenTile[]> {
  if (top === undefined) return await openRows(splits, thread, reading);
  const search = new TopSearch(top, filter, { thread, reading, ordinals: new ScanOrdinals() });
  await search.rank(splits);
  return await search.tiles();
}

/**
 * Removes from the tiles each slice (up to 1,024 rows of one series) in which no row passes the
 * filter. Once SEARCHED_ROWS_MAX rows have been kept, the remaining tiles are returned unchanged.
 * The reader of the result applies the filter again in either case.
 */
async function trimmed(
  tiles: readonly OpenTile[],
  filters: Filter,
  reading: ReadContext,
): Promise<readonly SnapshotDescriptor[]> {
  const found: SnapshotDescriptor[] = [];
  let rows = 0;
  for (const tile of tiles) {
    const { descriptor } = tile.reader;
    const isEnough = rows >= SEARCHED_ROWS_MAX;
    const left = isEnough
      ? descriptor
      : trimmedSnapshot(descriptor, new RowSelection(tile, filters));
    rows += left.statistics.rows;
    if (left.statistics.rows > 0) found.push(left);
    if (!isEnough) await reading.turn();
  }
  return found;
}
