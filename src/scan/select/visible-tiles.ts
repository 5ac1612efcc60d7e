/**
 * Hides the effects of uncommitted statements on the objects of a tile, for
 * snapshot/table-snapshot.ts. The rows of a long INSERT can be written to objects before it
 * commits. Each row carries the id of its statement in a hidden column, and the rows that an upsert
 * has replaced are *retained* in the tile's `deleted` list. A snapshot must undo both:
 *
 *     objects that may have uncommitted rows           ──► read without those rows
 *     retained rows that uncommitted upserts replaced  ──► read as objects of the tile again
 *
 * The functions here are pure. They only attach a `visibility` to such objects, which is applied
 * when the rows are read (read/deletion-list.ts). All other objects stay as they are, and keep
 * their caches and summaries.
 */
import { LOAD_COLUMN_ID, REPLACED_COLUMN_ID } from '../../base/rows/hidden-columns.ts';
import { msRangeOf } from '../../base/time/ms-ranges.ts';
import { mayHaveSealed, type OpenInsert } from '../../catalog/api.ts';
import type { Tile, TileObject, Visibility } from '../../tiles/api.ts';

export function visibleTile(tile: Tile, uncommitted: readonly OpenInsert[]): Tile {
  const objects = tile.objects.map((object) => {
    const writers = object.columns.includes(LOAD_COLUMN_ID) ? writersOf(object, uncommitted) : [];
    return writers.length === 0 ? object : partOf(object, { uncommitted: idsOf(writers) });
  });
  for (const { object } of tile.deleted ?? []) {
    const visibility = replacedRowsOf(object, uncommitted);
    if (visibility !== undefined) objects.push(partOf(object, visibility));
  }
  return { ...tile, objects };
}

/**
 * Returns the rows of a retained object that uncommitted statements have replaced, or undefined if
 * it can have none.
 */
export function replacedRowsOf(
  object: TileObject,
  uncommitted: readonly OpenInsert[],
): Visibility | undefined {
  if (!object.columns.includes(REPLACED_COLUMN_ID)) return undefined;
  const upserts = writersOf(object, uncommitted).filter(({ isUpsert }) => isUpsert);
  if (upserts.length === 0) return undefined;
  return { uncommitted: idsOf(uncommitted), isOfReplacedRows: true };
}

/** Returns the statements that may have written rows to objects at the times of this one. */
function writersOf({ minTime, maxTime }: TileObject, inserts: readonly OpenInsert[]) {
  return inserts.filter((insert) => mayHaveSealed(insert, msRangeOf(minTime, maxTime)));
}

function idsOf(inserts: readonly OpenInsert[]): readonly string[] {
  return inserts.map(({ id }) => id);
}

/**
 * Restricts an object to its visible rows. Its summary describes all rows, so it is marked as
 * absent with a span of 0.
 */
function partOf(object: TileObject, visibility: Visibility): TileObject {
  const columns = object.columns.filter((id) => id !== REPLACED_COLUMN_ID);
  return { ...object, columns, summarySpanNanos: 0n, visibility };
}
