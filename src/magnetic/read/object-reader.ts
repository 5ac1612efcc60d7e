/**
 * Reads the columns of an object without an engine, for scans, cache fills and seals.
 *
 *     parts ─► fetched, if the file may lack them ─► pages of a chunk ─► decoded (codecs/parquet)
 *
 * A file in the disk cache has holes, which would read as zeros. A reader therefore names the parts
 * that it needs, and can read no others, even where the file is whole. Reads block the thread, so
 * it must not be one that serves connections.
 */

import { assert, assertDefined } from '../../base/assert.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import {
  type ChunkLocation,
  type DecodedChunk,
  type Decompress,
  decodeChunk,
  FOOTER_END_BYTES,
  footerBytesOf,
  mayContain,
  ROW_BYTES,
  type RowGroup,
  type RowRange,
  readRowGroups,
  zstdDecoder,
} from '../../codecs/parquet/api.ts';
import { BlockingFile } from '../../host/files/blocking-file.ts';
import { nextTurn } from '../../host/timers.ts';
import type { FetchFile } from '../cache/object-pins.ts';
import { type ColumnContent, objectColumn } from '../format/object-layout.ts';
import type { SummaryCache } from '../summary/summary-cache.ts';
import { returnBuffer, takeBuffer } from './chunk-buffers.ts';
import { isFooterOnly, type ObjectParts, PartSet } from './object-parts.ts';

/** How a thread gets at the files of objects. */
export interface FileAccess {
  /** Present if the files may lack some parts. */
  readonly fetch?: FetchFile | undefined;
  /** Without it, each footer and summary is read every time. */
  readonly summaries?: SummaryCache | undefined;
}

/** The memory of a decoded chunk. */
export interface ChunkMemory {
  /** It has ROW_BYTES for each row of the group. */
  readonly memory: ArrayBuffer;
  /** Provides memory for strings. */
  readonly allocate?: (bytes: number) => ArrayBuffer;
  /** If given, only these rows of the group may be accessed. */
  readonly needed?: RowRange | undefined;
}

export class ObjectReader {
  groups: readonly RowGroup[] = [];
  readonly #path: string;
  readonly #fetch: FetchFile | undefined;
  readonly #decompress: Decompress;
  readonly #parts = new PartSet();
  readonly #releases: (() => void)[] = [];
  #file: BlockingFile | undefined;
  #memory = new ArrayBuffer(0);

  private constructor(path: string, fetch: FetchFile | undefined, decompress: Decompress) {
    this.#path = path;
    this.#fetch = fetch;
    this.#decompress = decompress;
  }

  /** Without `parts`, all of the file may be read. The caller closes the reader. */
  static async open(
    path: string,
    { fetch, summaries, parts }: FileAccess & { readonly parts?: ObjectParts | undefined } = {},
  ): Promise<ObjectReader> {
    const reader = new ObjectReader(path, fetch, await zstdDecoder());
    try {
      const cached = summaries?.footerOf(path);
      if (!(cached && parts && isFooterOnly(parts)))
        await reader.fetch(parts && { fields: [], ...parts });
      reader.groups = cached ?? reader.#readFooter();
      if (cached === undefined) summaries?.keepFooter(path, reader.groups);
      return reader;
    } catch (error) {
      reader.close();
      throw error;
    }
  }

  /** Opens the object for the duration of `use`. */
  static async with<T>(
    path: string,
    use: (reader: ObjectReader) => Promise<T>,
    options?: Parameters<typeof ObjectReader.open>[1],
  ): Promise<T> {
    const reader = await ObjectReader.open(path, options);
    try {
      return await use(reader);
    } finally {
      reader.close();
    }
  }

  /** Makes further parts readable, until the reader is closed. */
  async fetch(parts?: ObjectParts): Promise<void> {
    const isRead = this.groups.length > 0 && parts !== undefined && isFooterOnly(parts);
    if (isRead || this.#parts.has(parts)) return;
    if (this.#fetch) this.#releases.push(await this.#fetch(this.#path, parts));
    this.#parts.add(parts);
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
   * Lets the thread handle its messages, and resolves with the values of a column in one row group.
   * They are valid until the next call, or until the reader is closed.
   */
  async read(group: RowGroup, held: ColumnContent, needed?: RowRange): Promise<DecodedChunk> {
    await nextTurn();
    const bytes = (group.until - group.from) * ROW_BYTES;
    if (this.#memory.byteLength < bytes) this.#replaceMemory(takeBuffer(bytes));
    return this.decode(group, objectColumn(held).fieldId, { memory: this.#memory, needed });
  }

  decode(group: RowGroup, fieldId: number, into: ChunkMemory): DecodedChunk {
    const location = this.#locate(group, fieldId);
    const bytes = new Uint8Array(takeBuffer(location.bytes), 0, location.bytes);
    this.#opened.read(bytes, location.offset);
    const pages = { ...into, bytes, rows: group.until - group.from };
    const values = decodeChunk(location, pages, this.#decompress);
    returnBuffer(bytes.buffer);
    return values;
  }

  /** Returns the pages of a column in one row group as they are stored, and where they begin. */
  pagesOf(group: RowGroup, held: ColumnContent) {
    const location = this.#locate(group, objectColumn(held).fieldId);
    const bytes = new Uint8Array(location.bytes);
    this.#opened.read(bytes, location.offset);
    return { ...location, bytes };
  }

  /** Returns false if the Bloom filter of a chunk has none of the values. */
  mayHave({ columns }: RowGroup, fieldId: number, values: readonly Uint8Array[]): boolean {
    assert(this.#parts.has({ filters: [fieldId] }), 'a Bloom filter is fetched before it is read');
    const filter = columns.get(fieldId)?.bloomFilter;
    const read = (into: Uint8Array, position: number) => this.#opened.read(into, position);
    return filter === undefined || values.some((value) => mayContain(filter, value, read));
  }

  close(): void {
    this.#replaceMemory(new ArrayBuffer(0));
    this.#file?.close();
    this.#file = undefined;
    for (const release of this.#releases.splice(0)) release();
  }

  get #opened(): BlockingFile {
    this.#file ??= new BlockingFile(this.#path);
    return this.#file;
  }

  #locate({ from, columns }: RowGroup, fieldId: number): ChunkLocation {
    if (!this.#parts.hasChunk(fieldId, from))
      assert(false, `field ${fieldId} has not been fetched`);
    return assertDefined(columns.get(fieldId), 'a column of the object');
  }

  #readFooter(): readonly RowGroup[] {
    const file = this.#opened;
    const size = file.size();
    const end = new Uint8Array(FOOTER_END_BYTES);
    file.read(end, size - end.length);
    const bytes = footerBytesOf(end);
    assert(bytes <= size, 'a footer lies within its file');
    const footer = new Uint8Array(bytes);
    file.read(footer, size - bytes);
    return readRowGroups(footer);
  }

  #replaceMemory(memory: ArrayBuffer): void {
    returnBuffer(this.#memory);
    this.#memory = memory;
  }
}
