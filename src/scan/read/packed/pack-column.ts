/**
 * Reads one column of a Parquet object, and converts it to the compact format of the column cache
 * (packed-format.ts). It runs in a query worker at the request of cache/column-cache.ts, and
 * returns plain buffers that are then copied into shared memory.
 */

import type { DecodedChunk } from '../../../codecs/parquet/api.ts';
import { movable } from '../../../host/threads/thread-messages.ts';
import { type ColumnContent, ObjectReader, objectColumn } from '../../../magnetic/api.ts';
import type { CellKind, PackedColumn } from '../../../operators/api.ts';
import { TextTable } from '../../kernel/texts/text-table.ts';
import type { ReadContext, ReadingThread } from '../read-context.ts';
import { packChunk } from './pack-chunk.ts';
import { PAGE_TEXTS } from './packed-format.ts';
import { packPage } from './packed-texts.ts';

export interface PackRequest {
  readonly kind: 'pack';
  readonly path: string;
  /** The column to pack. It must exist in the file. */
  readonly column: ColumnContent;
}

/** A column that is not in shared memory yet. */
export type ColumnImage = PackedColumn<readonly Uint8Array[]>;

export async function packColumn(
  { path, column }: PackRequest,
  { summaries }: Pick<ReadingThread, 'summaries'>,
  reading: Pick<ReadContext, 'turn' | 'fetch'>,
): Promise<ColumnImage> {
  const kind = kindOf(column);
  const table = new TextTable();
  const [chunks, pages]: [Uint8Array[], Uint8Array[]] = [[], []];
  let values = 0;
  const parts = { fields: [objectColumn(column).fieldId] };
  const file = await ObjectReader.open(path, { summaries, fetch: reading.fetch, parts });
  try {
    for (const group of file.groups) {
      const decoded = await file.read(group, column);
      const cells = cellsOf(decoded, table);
      const validBits = decoded.bits ?? undefined;
      const packed = packChunk({ kind, rows: decoded.rows, cells, validBits });
      chunks.push(movable(packed.bytes));
      values += packed.values;
      await reading.turn();
    }
  } finally {
    file.close();
  }
  for (let first = 0; first < table.count; first += PAGE_TEXTS) {
    pages.push(movable(packPage(table, first)));
    await reading.turn();
  }
  return { kind, values, texts: table.count, chunks, pages };
}

/** Returns how a column's values are stored. Strings are stored as codes of a dictionary. */
export function kindOf(column: ColumnContent): CellKind {
  if (column.kind === 'time' || column.kind === 'version') return 'integer';
  if (column.kind !== 'measure' || column.type === 'varchar') return 'code';
  return column.type === 'double' || column.type === 'boolean' ? column.type : 'integer';
}

function cellsOf(chunk: DecodedChunk, table: TextTable): Int32Array {
  if (chunk.kind === 'bigint') return chunk.cells32;
  if (chunk.kind === 'double') return new Int32Array(chunk.doubles.buffer, 0, 2 * chunk.rows);
  return chunk.kind === 'boolean' ? new Int32Array(chunk.bytes) : recoded(chunk, table);
}

/**
 * Each row group of a file has its own dictionary. This replaces its codes, in place, with those of
 * one dictionary for the whole column, which is collected in `table`.
 */
function recoded({ encoded, bits, rows }: DecodedChunk, table: TextTable): Int32Array {
  const { indexes, count } = encoded!;
  const codes = new Int32Array(count);
  for (let at = 0; at < count; at++) codes[at] = table.ofUtf8(encoded!.utf8(at)) - 1;
  for (let row = 0; row < rows; row++) {
    if (bits === null || (bits[row >> 3]! >> (row & 7)) & 1) indexes[row] = codes[indexes[row]!]!;
  }
  return indexes;
}
