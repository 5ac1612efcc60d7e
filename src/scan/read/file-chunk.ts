/**
 * Decodes one column of one row group (a *chunk*) from a Parquet file into pooled buffers.
 * row-group-reader.ts creates it for a column that is not in the column cache. Operators read it in
 * *vectors* of up to 1,024 rows, which are ranges of the decoded array and need no copy.
 */

import { ROW_BYTES, type RowGroup, type RowRange } from '../../codecs/parquet/api.ts';
import { type ObjectReader, returnBuffer, takeBuffer } from '../../magnetic/api.ts';
import type { ColumnChunk, ColumnDictionary, VectorCells } from '../kernel/rows/open-tile.ts';
import { NO_BYTES, NO_DICTIONARY } from '../kernel/rows/vector.ts';

export class FileChunk implements ColumnChunk {
  readonly dictionary: ColumnDictionary;
  readonly #buffers: ArrayBuffer[] = [];
  readonly #doubles: Float64Array;
  readonly #ints: Int32Array;
  readonly #bytes: Uint8Array;
  readonly #validBits: Uint8Array | undefined;

  /** Only the `needed` rows may be read. */
  constructor(file: ObjectReader, group: RowGroup, fieldId: number, needed: RowRange) {
    const rows = group.until - group.from;
    const allocate = (size: number): ArrayBuffer => {
      this.#buffers.push(takeBuffer(size));
      return this.#buffers.at(-1)!;
    };
    const memory = allocate(rows * ROW_BYTES);
    const values = file.decode(group, fieldId, { memory, needed, allocate });
    this.#doubles = new Float64Array(memory, 0, rows);
    this.#ints = new Int32Array(memory, 0, 2 * rows);
    this.#bytes = values.kind === 'boolean' ? values.bytes : NO_BYTES;
    this.#validBits = values.bits ?? undefined;
    this.dictionary = values.encoded ?? NO_DICTIONARY;
  }

  locate(first: number, cells: VectorCells): boolean {
    cells.doubles = this.#doubles;
    cells.ints = this.#ints;
    cells.bytes = this.#bytes;
    cells.base = first;
    cells.bits = this.#validBits;
    cells.firstBit = first;
    return true;
  }

  /**
   * Returns the values' buffer to the pool. Only the dictionary may be read afterwards, and
   * release() must not follow.
   */
  releaseValues(): void {
    returnBuffer(this.#buffers[0]!);
  }

  /**
   * Returns all buffers to the pool. Neither the values nor the dictionary may be read afterwards.
   */
  release(): void {
    for (const buffer of this.#buffers) returnBuffer(buffer);
  }
}
