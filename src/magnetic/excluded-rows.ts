/**
 * Finds the rows in the file of an object that no reader may see: those in its deletion list, and
 * those that its snapshot hides. SQL gets the same rows from read-objects.ts.
 */
import { assertDefined } from '../base/assert.ts';
import { decodeChunk, footerOf, pagesOf, ROW_BYTES, zstdDecoder } from '../codecs/parquet/api.ts';
import { viewOf } from '../engine/api.ts';
import { type Disk, readWhole } from '../host/disk.ts';
import { ObjectColumns } from './object-columns.ts';
import type { ReadableObject } from './read-objects.ts';
import { invisibleRows } from './visible-rows.ts';

/** Resolves with 1 for each row that is excluded, or with undefined if none can be. */
export async function excludedRows(
  disk: Disk,
  { path, base, visibility }: Pick<ReadableObject, 'path' | 'base' | 'visibility'>,
): Promise<Uint8Array | undefined> {
  const isDeleted = base && (await deletedRows(disk, path, base.rows));
  if (visibility === undefined) return isDeleted;
  const read = (file: ObjectColumns) => invisibleRows(file, visibility);
  const isInvisible = await ObjectColumns.with(disk, base?.path ?? path, read);
  return isDeleted ? isInvisible.map((flag, row) => flag | isDeleted[row]!) : isInvisible;
}

/** Returns 1 for each position in a deletion list, whose base has this many rows. */
async function deletedRows(disk: Disk, list: string, rows: number): Promise<Uint8Array> {
  const { row_groups: groups } = await footerOf(disk, list);
  const file = await readWhole(disk, list);
  const decompress = await zstdDecoder();
  const isDeleted = new Uint8Array(rows);
  for (const group of groups) {
    const column = assertDefined(group.columns[0]?.meta_data, 'the positions of a deletion list');
    const { offset, bytes } = pagesOf(column);
    const count = Number(group.num_rows);
    const memory = new ArrayBuffer(count * ROW_BYTES);
    const pages = { bytes: file.subarray(offset, offset + bytes), rows: count, memory };
    const { cells32 } = viewOf(decodeChunk(column, pages, decompress), 'bigint');
    for (let row = 0; row < count; row++) isDeleted[cells32[2 * row]!] = 1;
  }
  return isDeleted;
}
