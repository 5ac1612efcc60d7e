/**
 * Finds the rows in the file of an object that no reader may see: those in its deletion list, and
 * those that its snapshot hides. SQL gets the same rows from read-objects.ts.
 */
import { ROW_BYTES } from '../../codecs/parquet/api.ts';
import { viewOf } from '../../engine/api.ts';
import { type FileAccess, ObjectReader } from './object-reader.ts';
import type { ReadableObject } from './read-objects.ts';
import { invisibleRows, visibilityConditions } from './visible-rows.ts';

/** The only column of a deletion list has no field id. */
const POSITIONS = 0;

/** Resolves with 1 for each row that is excluded, or with undefined if none can be. */
export async function excludedRows(
  { path, base, visibility }: Pick<ReadableObject, 'path' | 'base' | 'visibility'>,
  access: FileAccess = {},
): Promise<Uint8Array | undefined> {
  const isDeleted =
    base && (await ObjectReader.with(path, async (list) => deletedRows(list, base.rows), access));
  if (visibility === undefined) return isDeleted;
  const fields = visibilityConditions(visibility).map(({ column }) => column.fieldId);
  const read = (file: ObjectReader) => invisibleRows(file, visibility);
  const isInvisible = await ObjectReader.with(base?.path ?? path, read, {
    ...access,
    parts: { fields },
  });
  return isDeleted ? isInvisible.map((flag, row) => flag | isDeleted[row]!) : isInvisible;
}

/** Returns 1 for each position in a deletion list, whose base has this many rows. */
function deletedRows(list: ObjectReader, rows: number): Uint8Array {
  const isDeleted = new Uint8Array(rows);
  for (const group of list.groups) {
    const count = group.until - group.from;
    const memory = new ArrayBuffer(count * ROW_BYTES);
    const { cells32 } = viewOf(list.decode(group, POSITIONS, { memory }), 'bigint');
    for (let row = 0; row < count; row++) isDeleted[cells32[2 * row]!] = 1;
  }
  return isDeleted;
}
