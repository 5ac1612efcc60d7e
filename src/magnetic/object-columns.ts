/**
 * Reads columns of an object without an engine, one row group after the other:
 *
 *     footer ─► where the pages of each column are ─► decompressed ─► decoded (codecs/parquet)
 */
import { sumOf } from '../base/arithmetic.ts';
import { assertDefined } from '../base/assert.ts';
import {
  type DecodedChunk,
  type Decompress,
  decodeChunk,
  ROW_BYTES,
  type RowGroup,
  type RowRange,
  readRowGroups,
  readTail,
  zstdDecoder,
} from '../codecs/parquet/api.ts';
import type { Disk, DiskFile } from '../host/disk.ts';
import { type ColumnContent, objectColumn } from './object-layout.ts';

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

  /** The footer is not read if the object's row groups are passed in. */
  static async open(
    disk: Disk,
    path: string,
    groups?: readonly RowGroup[],
  ): Promise<ObjectColumns> {
    const decompress = await zstdDecoder();
    const file = await disk.open(path, 'read');
    try {
      return new ObjectColumns(file, groups ?? (await readGroups(file)), decompress);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  /** Opens the object for the duration of `use`. */
  static async with<T>(
    disk: Disk,
    path: string,
    use: (file: ObjectColumns) => Promise<T>,
  ): Promise<T> {
    const file = await ObjectColumns.open(disk, path);
    try {
      return await use(file);
    } finally {
      await file.close();
    }
  }

  get rows(): number {
    return this.groups.at(-1)?.until ?? 0;
  }

  /** Returns the row groups in which the column has a value other than NULL. */
  groupsWith(held: ColumnContent): readonly RowGroup[] {
    const { fieldId } = objectColumn(held);
    return this.groups.filter(({ columns }) => columns.get(fieldId)?.hasValues);
  }

  /** Returns the size of the column's encoded values before compression. */
  uncompressedBytes(held: ColumnContent): number {
    const { fieldId } = objectColumn(held);
    return sumOf(this.groups, ({ columns }) => columns.get(fieldId)?.uncompressedBytes ?? 0);
  }

  /**
   * Returns the values that a column of the object has in one of its groups. They are valid until
   * the next call, or until the object is closed. If `needed` is given, only these rows of the
   * group may be accessed.
   */
  async read(group: RowGroup, held: ColumnContent, needed?: RowRange): Promise<DecodedChunk> {
    const { bytes, ...column } = await this.readPages(group, held);
    const rows = group.until - group.from;
    if (this.#memory.byteLength < rows * ROW_BYTES)
      this.#memory = new ArrayBuffer(rows * ROW_BYTES);
    return decodeChunk(column, { bytes, rows, memory: this.#memory, needed }, this.#decompress);
  }

  /** Returns the pages of a column in one row group as they are stored, and where they begin. */
  async readPages({ columns }: RowGroup, held: ColumnContent) {
    const column = assertDefined(columns.get(objectColumn(held).fieldId), 'a column of the object');
    const bytes = new Uint8Array(column.bytes);
    await this.#file.read(bytes, column.offset);
    return { ...column, bytes };
  }

  close(): Promise<void> {
    spare = this.#memory;
    return this.#file.close();
  }
}

async function readGroups(file: DiskFile): Promise<readonly RowGroup[]> {
  const tail = await readTail(file);
  const footer = await tail.bytes(tail.footerAt, (await file.size()) - tail.footerAt);
  return readRowGroups(footer);
}
