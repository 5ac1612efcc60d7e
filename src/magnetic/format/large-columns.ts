/**
 * Finds the columns of an object whose strings dominate the cost of decoding it into a tile. Very
 * many series are never decoded, because each is an object in the heap meanwhile.
 */

import { DECODED_KEY_BYTES_MAX, SMALL_TEXT_BYTES_MAX } from '../../base/limits/store.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { type LargeColumn, SERIES_KEYS } from '../../tiles/api.ts';
import type { ObjectReader } from '../read/object-reader.ts';
import type { StoredGroup } from './assemble-object.ts';
import type { ColumnContent } from './object-layout.ts';

/** Heap memory of a series while it is decoded, apart from its strings. */
const SERIES_BYTES = 500;
const DIMENSION_BYTES = 50;
/** Dictionary codes take at most this much of a column with few distinct strings. */
const CODE_BYTES = 2;

/** Returns the value of TileObject.largeColumns. */
export function largeColumnsOf(
  file: Pick<ObjectReader, 'rows' | 'uncompressedBytes'>,
  layout: readonly { readonly holds: ColumnContent }[],
  series: number,
): readonly LargeColumn[] {
  const textBytes = (column: ColumnContent): number =>
    withoutCodes(file.uncompressedBytes(column), file.rows);
  const columns = layout.map(({ holds }) => holds);
  const keys = columns.filter(
    (column) => column.kind === 'dimension' && file.uncompressedBytes(column) > 0,
  );
  const keyBytes = series * (SERIES_BYTES + DIMENSION_BYTES * keys.length) + sumOf(keys, textBytes);
  const large: LargeColumn[] = keyBytes > DECODED_KEY_BYTES_MAX ? [{ id: SERIES_KEYS }] : [];
  const measures = columns.flatMap((column) =>
    column.kind === 'measure' && column.type === 'varchar'
      ? { id: column.columnId, bytes: textBytes(column) }
      : [],
  );
  let total = 0;
  for (const { id, bytes } of measures.sort((a, b) => a.bytes - b.bytes)) {
    total += bytes;
    if (total > SMALL_TEXT_BYTES_MAX) large.push({ id, textMib: Math.ceil(bytes / 2 ** 20) });
  }
  return large.sort((a, b) => a.id - b.id);
}

/** Returns the size of the strings that a reader of all columns of a row group holds at once. */
export function groupTextBytes({ rows, chunks }: StoredGroup): number {
  return sumOf([...chunks.values()], ({ metadata }) =>
    metadata.type === 'BYTE_ARRAY'
      ? withoutCodes(Number(metadata.total_uncompressed_size), rows)
      : 0,
  );
}

function withoutCodes(uncompressedBytes: number, rows: number): number {
  return Math.max(0, uncompressedBytes - CODE_BYTES * rows);
}
