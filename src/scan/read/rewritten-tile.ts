/**
 * Copies the rows of an object that have been written again (rewritten-rows.ts) into a small tile
 * in this thread's memory. The scan of the object skips those rows. execute/open-tiles.ts instead
 * deduplicates this tile with the later rows, because the version in the object may still be the
 * one that wins.
 *
 * A first pass finds the rows from the time column. A second copies their times, measures and
 * versions, from only the row groups that have any.
 */

import { CHUNK_ROWS_MAX } from '../../base/limits/store.ts';
import { ALL_TIMES, type StoredType } from '../../base/types.ts';
import { ObjectReader } from '../../magnetic/api.ts';
import { type SealedCells, SealedTile, TileReader } from '../../memory/api.ts';
import type { KernelColumn, ObjectSplit } from '../../operators/api.ts';
import { fieldIdOf, tileFields } from '../../operators/api.ts';
import type { OpenTile } from '../kernel/rows/open-tile.ts';
import { TIME, Vector } from '../kernel/rows/vector.ts';
import type { Files } from './read-context.ts';
import { type RewrittenRow, RewrittenRows } from './rewritten-rows.ts';
import { type GroupRows, RowGroupReader } from './row-group-reader.ts';

interface FoundGroup extends GroupRows {
  readonly found: readonly RewrittenRow[];
}

/** Resolves with undefined if no row was written again. The object must have no deletion list. */
export async function rewrittenTile(
  source: ObjectSplit,
  slabs: TileReader['slabs'],
  files: Files,
): Promise<OpenTile | undefined> {
  const { table, columns, path } = source.resident;
  const uncached = (ids: readonly number[]) => ids.filter((id) => !source.cached?.has(id));
  const rewritten = await RewrittenRows.of(source, slabs, files);
  const file = await ObjectReader.open(path, {
    ...files,
    parts: { fields: uncached([fieldIdOf(TIME)]) },
  });
  const stored = new RowGroupReader(source, slabs, file);
  try {
    const groups = file.groups.flatMap((group, ordinal): FoundGroup | [] => {
      const rows = { group, ordinal, ranges: [{ from: 0, until: group.until - group.from }] };
      stored.moveTo(rows);
      const found = rewritten.among(rows, stored);
      return found.length === 0 ? [] : { ...rows, found };
    });
    if (groups.length === 0) return undefined;
    const fields = uncached(tileFields(source.resident, true));
    await file.fetch({ fields, groups: groups.map(({ group }) => group.from) });
    const tile = new SealedTile(table, columns);
    tile.begin(seriesIn(groups));
    for (const rows of groups) {
      const { group, found } = rows;
      stored.moveTo(rows);
      copy(stored, TIME, found, tile);
      for (const { id: columnId, type } of columns)
        copy(stored, { kind: 'measure', columnId, type }, found, tile);
      const needed = { from: found[0]!.position, until: found.at(-1)!.position + 1 };
      const versions = await file.read(group, { kind: 'version' }, needed);
      for (const { position: from } of found)
        tile.fill('version', versions, { from, until: from + 1 });
    }
    const opened = tile.open(ALL_TIMES);
    const reader = new TileReader(opened.slabs, opened.tile);
    const { dictionary } = reader;
    return { index: 0, place: source.place, reader, dictionary, ranges: undefined };
  } finally {
    stored.close();
    file.close();
  }
}

function seriesIn(groups: readonly FoundGroup[]) {
  const counts = new Map<RewrittenRow['series'], number>();
  for (const { series } of groups.flatMap(({ found }) => found))
    counts.set(series, (counts.get(series) ?? 0) + 1);
  return Array.from(counts, ([definition, rows]) => ({ definition, rows }));
}

/** Appends to the tile the values that one column has in these rows of the current row group. */
function copy(
  stored: RowGroupReader,
  column: KernelColumn,
  rows: readonly RewrittenRow[],
  tile: SealedTile,
): void {
  const isMeasure = column.kind === 'measure';
  const cells = new Vector();
  for (const { position } of rows) {
    const row = position % CHUNK_ROWS_MAX;
    const isNull = !cells.locate(stored, position - row, column) || cells.isNull(row);
    const vector = vectorOf(cells, isMeasure ? column.type : 'timestamp', isNull);
    const from = cells.base + row;
    tile.fill(isMeasure ? column.columnId : 'time', vector, { from, until: from + 1 });
  }
}

/** Adapts a vector to SealedTile.fill(). All values of eight bytes are copied as integers. */
function vectorOf(cells: Vector, type: StoredType, isAbsent: boolean): SealedCells {
  const { ints, bytes, dictionary } = cells;
  const [allValid, isNull] = [!isAbsent, () => isAbsent];
  if (type === 'boolean') return { kind: type, allValid, isNull, bytes };
  if (type !== 'varchar') return { kind: 'bigint', allValid, isNull, cells32: ints };
  return { kind: type, allValid, isNull, text: (cell) => dictionary.text(ints[cell]!) };
}
