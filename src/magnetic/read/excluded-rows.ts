/**
 * Finds the rows in the file of an object that no reader may see: those in its deletion list, and
 * those that its snapshot hides. SQL gets the same rows from read-objects.ts.
 */
import { ROW_BYTES } from '../../codecs/parquet/api.ts';
import { viewOf } from '../../engine/api.ts';
import { type FileAccess, ObjectReader } from './object-reader.ts';
import type { ReadableObject } from './read-objects.ts';
import { invisibleRows, visibilityConditions } from './visible-rows.ts';

/** The positions in a deletion list or a position file have no field id. */
const POSITIONS = 0;

/** Resolves with 1 for each row that is excluded, or with undefined if none can be. */
export async function excludedRows(
  { path, base, visibility }: Pick<ReadableObject, 'path' | 'base' | 'visibility'>,
  access: FileAccess = {},
): Promise<Uint8Array | undefined> {
  const isDeleted = base && (await listedRows(path, base.rows, access));
  if (visibility === undefined) return isDeleted;
  const fields = visibilityConditions(visibility).map(({ column }) => column.fieldId);
  const read = (file: ObjectReader) => invisibleRows(file, visibility);
  const isInvisible = await ObjectReader.with(base?.path ?? path, read, {
    ...access,
    parts: { fields },
  });
  return isDeleted ? isInvisible.map((flag, row) => flag | isDeleted[row]!) : isInvisible;
}

/**
 * Resolves with 1 for each position in a deletion list or a position file, whose object has this
 * many rows.
 */
export function listedRows(path: string, rows: number, access?: FileAccess): Promise<Uint8Array> {
  return ObjectReader.with(path, async (list) => flagsOf(list, rows), access);
}

function flagsOf(list: ObjectReader, rows: number): Uint8Array {
  const isDeleted = new Uint8Array(rows);
  for (const group of list.groups) {
    const count = group.until - group.from;
    const memory = new ArrayBuffer(count * ROW_BYTES);
    const { cells32 } = viewOf(list.decode(group, POSITIONS, { memory }), 'bigint');
    for (let row = 0; row < count; row++) isDeleted[cells32[2 * row]!] = 1;
  }
  return isDeleted;
}
