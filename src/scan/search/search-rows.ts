/**
 * Searches the sources of a fragment for the few rows that its statement needs. Tiles are narrowed
 * without copying, and rows of objects are fetched. Several threads can thus search, and one return
 * the rows.
 */
import { noOtherFields } from '../../base/fast-paths.ts';
import { SEARCHED_ROWS_MAX } from '../../base/limits/query.ts';
import { type SnapshotDescriptor, trimmedSnapshot } from '../../memory/api.ts';
import type { FragmentResult, RowsFragment } from '../fragment/fragment.ts';
import { openRows, type ReadContext, type ReadingThread } from '../fragment/open-tiles.ts';
import type { OpenTile } from '../kernel/rows/open-tile.ts';
import { RowSelection, type ScanFilters } from '../kernel/rows/row-selection.ts';
import { ScanOrdinals } from '../kernel/texts/text-ordinals.ts';
import { ordinalsFor } from '../read/object-groups.ts';
import { scanObject } from '../read/object-scan.ts';
import { FoundRows } from './found-rows.ts';
import { TopSearch } from './top-rows.ts';

const NO_FILTERS: ScanFilters = { time: {}, seriesFilters: [], rowFilters: [] };

/** Throws TooManyGroups if too many rows of objects pass. */
export async function searchRows(
  fragment: RowsFragment,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<FragmentResult> {
  const { sources, columns, filters = NO_FILTERS, top, foundBytesMax = 0, ...others } = fragment;
  const { kind: _kind, scanId: _id, found: _found, ...rest } = others;
  noOtherFields(rest);
  const objects = sources.filter((source) => source.kind === 'object');
  const deps = { thread, reading, ordinals: ordinalsFor(objects, thread) };
  const rows = new FoundRows(columns, foundBytesMax);
  let left: readonly SnapshotDescriptor[];
  if (top === undefined) {
    for (const object of objects)
      for await (const scan of scanObject(filters, object, deps)) rows.fetch(scan);
    left = await trimmed(await openRows(sources, thread, reading), filters, reading);
  } else {
    const search = new TopSearch(top, filters, deps);
    await search.rank(sources);
    await search.fetch(rows);
    left = (await search.tiles()).map(({ reader }) => reader.descriptor);
  }
  const tiles = left.map((found) => {
    return { generation: found.generation, statistics: found.statistics, found };
  });
  return { groups: rows.blocks, tiles };
}

/** Opens a fragment whose sources are all in memory, without the rows beyond its limit. */
export async function openNeededRows(
  { sources, filters = NO_FILTERS, top }: RowsFragment,
  thread: ReadingThread,
  reading: ReadContext,
): Promise<readonly OpenTile[]> {
  if (top === undefined) return await openRows(sources, thread, reading);
  const search = new TopSearch(top, filters, { thread, reading, ordinals: new ScanOrdinals() });
  await search.rank(sources);
  return await search.tiles();
}

/** Prunes the slices in which no row passes, until it is clear that many rows do. */
async function trimmed(
  tiles: readonly OpenTile[],
  filters: ScanFilters,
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
