/**
 * Reads columns of an object without an engine, one row group after the other:
 *
 *     footer ─► where the pages of each column are ─► decompressed ─► decoded (column-chunk.ts)
 */
import { type ColumnMetaData, parquetMetadata } from 'hyparquet';
import { assertDefined } from '../base/assert.ts';
import type { VectorView } from '../engine/api.ts';
import type { Disk, DiskFile } from '../host/disk.ts';
import { type Decompress, decodeChunk, ROW_BYTES } from './column-chunk.ts';
import { readTail } from './file-tail.ts';
import { type ColumnContent, objectColumn } from './object-layout.ts';
import { zstdDecoder } from './zstd.ts';

export interface RowGroup {
  /** Its rows among those of the object. */
  readonly from: number;
  readonly until: number;
  /** Its columns by their field ids. */
  readonly columns: ReadonlyMap<number, ColumnMetaData>;
}

/**
 * A decode buffer that no open object is using. It is reused because touching fresh memory takes as
 * long as decoding.
 */
let spare = new ArrayBuffer(0);

export class ObjectColumns {
  readonly groups: readonly RowGroup[];
  readonly #file: DiskFile;
  readonly #decompress: Decompress;
  #memory = spare;

  private constructor(file: DiskFile, groups: readonly RowGroup[], decompress: Decompress) {
    this.#file = file;
    this.#decompress = decompress;
    this.groups = groups;
    spare = new ArrayBuffer(0);
  }

  static async open(disk: Disk, path: string): Promise<ObjectColumns> {
    const decompress = await zstdDecoder();
    const file = await disk.open(path, 'read');
    try {
      return new ObjectColumns(file, await readGroups(file), decompress);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /**
   * Returns the values that a column of the object has in one of its groups. They are valid until
   * the next call, or until the object is closed.
   */
  async read({ from, until, columns }: RowGroup, held: ColumnContent): Promise<VectorView> {
    const column = assertDefined(columns.get(objectColumn(held).fieldId), 'a column of the object');
    const bytes = new Uint8Array(Number(column.total_compressed_size));
    await this.#file.read(bytes, Number(column.dictionary_page_offset ?? column.data_page_offset));
    const rows = until - from;
    if (this.#memory.byteLength < rows * ROW_BYTES)
      this.#memory = new ArrayBuffer(rows * ROW_BYTES);
    return decodeChunk(column, { bytes, rows, memory: this.#memory }, this.#decompress);
  }

  close(): Promise<void> {
    spare = this.#memory;
    return this.#file.close();
  }
}

async function readGroups(file: DiskFile): Promise<readonly RowGroup[]> {
  const tail = await readTail(file);
  const footer = await tail.bytes(tail.footerAt, (await file.size()) - tail.footerAt);
  const { schema, row_groups: groups } = parquetMetadata(footer, { geoparquet: false });
  const ids = schema.filter(({ type }) => type !== undefined).map(({ field_id: id }) => id);
  let rows = 0;
  return groups.map(({ num_rows: count, columns }) => {
    const from = rows;
    rows += Number(count);
    const byId = columns.flatMap(({ meta_data: column }, at) =>
      column === undefined ? [] : [[assertDefined(ids[at], 'a field id'), column] as const],
    );
    return { from, until: rows, columns: new Map(byId) };
  });
}
