/**
 * Assembles an object from the column chunks of other Parquet files, which are copied byte for
 * byte:
 *
 *                     columns a, b     columns c, d
 *     row group 1     ┌─ file 1 ─┐     ┌─ file 2 ─┐
 *     row group 2     └──────────┘     └──────────┘
 *     row group 3     ──── an existing object ────
 *
 * An object of any width and length can therefore be encoded in pieces of bounded size, and a
 * mutation encodes only the row groups that it changes.
 */
import type { ColumnChunk, ColumnMetaData, FileMetaData, SchemaElement } from 'hyparquet';
import { assert, assertDefined } from '../../base/assert.ts';
import {
  footerBytes,
  footerOf,
  hasValues,
  MAGIC,
  movedBy,
  pagesOf,
} from '../../codecs/parquet/api.ts';
import { createWhole, type Disk, type DiskFile } from '../../host/files/disk.ts';
import type { ObjectLayout } from './object-layout.ts';

/** The values of one column in one row group. */
export interface StoredChunk {
  /** The path of the file to which the offsets of its metadata refer, or the bytes of such a file. */
  readonly source: string | Uint8Array;
  /** A Bloom filter that is not in the source. */
  readonly filter?: Uint8Array | undefined;
  /** The footer of that file, without its row groups. */
  readonly footer: Omit<FileMetaData, 'row_groups'>;
  readonly element: SchemaElement;
  readonly metadata: ColumnMetaData;
  /** False if all values are NULL. */
  readonly hasValues: boolean;
}

export interface StoredGroup {
  readonly rows: number;
  /** The chunks by field id. They may be in different files. */
  readonly chunks: Map<number, StoredChunk>;
}

/** Small chunks are collected and written together. */
const WRITE_BYTES = 1024 * 1024;
const WRITE_BUFFERS_MAX = 512;

export async function storedGroupsOf(disk: Disk, path: string): Promise<readonly StoredGroup[]> {
  const { row_groups: groups, ...footer } = await footerOf(disk, path);
  const elements = footer.schema.slice(1);
  return groups.map(({ num_rows: rows, columns }) => {
    const chunks = columns.map(({ meta_data }, at): [number, StoredChunk] => {
      const metadata = assertDefined(meta_data, 'the metadata of a column chunk');
      const element = assertDefined(elements[at], 'the schema element of a column chunk');
      assert(element.repetition_type === 'OPTIONAL', 'all chunks have definition levels');
      const chunk = { source: path, footer, element, metadata, hasValues: hasValues(metadata) };
      return [assertDefined(element.field_id, 'a field id'), chunk];
    });
    return { rows: Number(rows), chunks: new Map(chunks) };
  });
}

/**
 * Writes a file with the columns of the layout. Each group must have a chunk for each of them, of
 * the right type but under any name. Other chunks are left out.
 */
export async function assembleObject(
  disk: Disk,
  { path, layout }: { readonly path: string; readonly layout: ObjectLayout },
  groups: readonly StoredGroup[],
): Promise<void> {
  const grid = groups.map(({ rows, chunks }) =>
    layout.map(({ fieldId }) => {
      const chunk = assertDefined(chunks.get(fieldId), `a chunk of the field ${fieldId}`);
      assert(Number(chunk.metadata.num_values) === rows, 'a chunk has the rows of its group');
      return chunk;
    }),
  );
  await createWhole(disk, path, async (target) => {
    const output = new ChunkCopier(disk, target);
    try {
      await output.append(MAGIC);
      const rowGroups: FileMetaData['row_groups'] = [];
      for (const chunks of grid) rowGroups.push(await copyPages(output, layout, chunks));
      // Bloom filters follow all row groups.
      for (const [at, chunks] of grid.entries()) await copyFilters(output, rowGroups[at]!, chunks);
      const first = assertDefined(grid[0], 'a row group');
      for (const bytes of footerBytes(metadataOf(layout, first, rowGroups)))
        await output.append(bytes);
      await output.flush();
    } finally {
      await output.closeSources();
    }
  });
}

type RowGroup = FileMetaData['row_groups'][0];

async function copyPages(
  output: ChunkCopier,
  layout: ObjectLayout,
  chunks: readonly StoredChunk[],
): Promise<RowGroup> {
  const start = output.offset;
  const columns: ColumnChunk[] = [];
  let uncompressedBytes = 0n;
  for (const [at, { source, metadata }] of chunks.entries()) {
    const { bloom_filter_offset: _offset, bloom_filter_length: _length, ...rest } = metadata;
    // No reader of objects needs these statistics, and every query parses the footer.
    delete rest.encoding_stats;
    const pages = pagesOf(metadata);
    const renamed = { ...rest, path_in_schema: [layout[at]!.nameInFile] };
    columns.push(
      movedBy(BigInt(output.offset - pages.offset), { file_offset: 0n, meta_data: renamed }),
    );
    uncompressedBytes += metadata.total_uncompressed_size;
    await output.copy(source, pages);
  }
  return {
    columns,
    num_rows: assertDefined(chunks[0], 'a column').metadata.num_values,
    file_offset: BigInt(start),
    total_byte_size: uncompressedBytes,
    total_compressed_size: BigInt(output.offset - start),
  };
}

/** Copies the Bloom filters of the chunks, and records them in the group's metadata. */
async function copyFilters(
  output: ChunkCopier,
  { columns }: RowGroup,
  chunks: readonly StoredChunk[],
): Promise<void> {
  for (const [at, { source, filter, metadata }] of chunks.entries()) {
    const { bloom_filter_offset: offset = 0n, bloom_filter_length: stored } = metadata;
    const bytes = filter?.length ?? stored;
    if (bytes === undefined) continue;
    const copied = assertDefined(columns[at]?.meta_data, 'the metadata of a copied chunk');
    copied.bloom_filter_offset = BigInt(output.offset);
    copied.bloom_filter_length = bytes;
    await (filter ? output.append(filter) : output.copy(source, { offset: Number(offset), bytes }));
  }
}

function metadataOf(
  layout: ObjectLayout,
  chunks: readonly StoredChunk[],
  groups: FileMetaData['row_groups'],
): FileMetaData {
  const { footer } = assertDefined(chunks[0], 'a column');
  const root = { ...assertDefined(footer.schema[0], 'a schema'), num_children: layout.length };
  const elements = layout.map(({ nameInFile: name, fieldId }, at) => {
    return { ...chunks[at]!.element, name, field_id: fieldId };
  });
  const rows = groups.reduce((sum, group) => sum + group.num_rows, 0n);
  return { ...footer, schema: [root, ...elements], num_rows: rows, row_groups: groups };
}

/** Appends ranges of other files to a file. */
class ChunkCopier {
  /** The length of the file, including what is not written yet. */
  offset = 0;
  readonly #disk: Disk;
  readonly #target: DiskFile;
  readonly #sources = new Map<string, DiskFile>();
  #pending: Uint8Array[] = [];
  #written = 0;

  constructor(disk: Disk, target: DiskFile) {
    this.#disk = disk;
    this.#target = target;
  }

  async copy(
    source: StoredChunk['source'],
    range: { readonly offset: number; readonly bytes: number },
  ): Promise<void> {
    if (typeof source !== 'string')
      return await this.append(source.subarray(range.offset, range.offset + range.bytes));
    const file = this.#sources.get(source) ?? (await this.#disk.open(source, 'read'));
    this.#sources.set(source, file);
    for (let done = 0; done < range.bytes; done += WRITE_BYTES) {
      const bytes = new Uint8Array(Math.min(WRITE_BYTES, range.bytes - done));
      const read = await file.read(bytes, range.offset + done);
      assert(read === bytes.length, `${source} has all bytes of its column chunks`);
      await this.append(bytes);
    }
  }

  async append(bytes: Uint8Array): Promise<void> {
    this.#pending.push(bytes);
    this.offset += bytes.length;
    const isFull =
      this.offset - this.#written >= WRITE_BYTES || this.#pending.length >= WRITE_BUFFERS_MAX;
    if (isFull) await this.flush();
  }

  async flush(): Promise<void> {
    if (this.#pending.length > 0) await this.#target.write(this.#pending, this.#written);
    this.#pending = [];
    this.#written = this.offset;
  }

  async closeSources(): Promise<void> {
    for (const file of this.#sources.values()) await file.close();
  }
}
