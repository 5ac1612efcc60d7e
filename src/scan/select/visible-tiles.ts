/**
 * Shows the objects of a tile as they would be without the statements that have not committed:
 *
 *     objects that may have their rows        ──► without these rows
 *     retained rows that they have replaced   ──► objects of the tile again
 *
 * All other objects stay as they are, and keep their caches and summaries. Pure.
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

function writersOf({ minTime, maxTime }: TileObject, inserts: readonly OpenInsert[]) {
  return inserts.filter((insert) => mayHaveSealed(insert, msRangeOf(minTime, maxTime)));
}

function idsOf(inserts: readonly OpenInsert[]): readonly string[] {
  return inserts.map(({ id }) => id);
}

function partOf(object: TileObject, visibility: Visibility): TileObject {
  const columns = object.columns.filter((id) => id !== REPLACED_COLUMN_ID);
  return { ...object, columns, summarySpanNanos: 0n, visibility };
}
