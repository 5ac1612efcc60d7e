/**
 * Reads and writes Parquet footers, which hold the offset of every column chunk. This allows row
 * groups to be copied unchanged into another file with an adjusted footer.
 */
import {
  type ColumnChunk,
  type ColumnMetaData,
  type FileMetaData,
  parquetMetadata,
} from 'hyparquet';
import { ByteWriter } from 'hyparquet-writer';
import { writeMetadata } from 'hyparquet-writer/src/metadata.js';
import type { Disk } from '../../host/files/disk.ts';
import { readTail } from './file-tail.ts';

/** The first and the last bytes of a file. */
export const MAGIC = Buffer.from('PAR1');

export interface Footer extends FileMetaData {
  readonly bytes: number;
  readonly footerAt: number;
}

/** Statistics stay as they are in the file, as dates would lose digits. */
const RAW = {
  timestampFromNanoseconds: (value: bigint) => value,
  timestampFromMicroseconds: (value: bigint) => value,
  stringFromBytes: (value: Uint8Array) => value,
};

export async function footerOf(disk: Disk, path: string): Promise<Footer> {
  const file = await disk.open(path, 'read');
  try {
    const bytes = await file.size();
    const { footerAt, bytes: read } = await readTail(file);
    const footer = await read(footerAt, bytes - footerAt);
    const metadata = parquetMetadata(footer.slice().buffer, { parsers: RAW, geoparquet: false });
    return { ...metadata, bytes, footerAt };
  } finally {
    await file.close();
  }
}

/** The writer declares its own types for the same structure. */
type WrittenMetadata = Parameters<typeof writeMetadata>[1];

/** Returns the last bytes of a file: the footer, its length and the magic bytes. */
export function footerBytes(metadata: FileMetaData | WrittenMetadata): readonly Uint8Array[] {
  const writer = new ByteWriter();
  writeMetadata(writer, metadata as WrittenMetadata, Number.POSITIVE_INFINITY);
  return [new Uint8Array(writer.getBuffer()), MAGIC];
}

/** Returns the column chunk's metadata with all offsets moved by `shift` bytes. */
export function movedBy(shift: bigint, column: ColumnChunk): ColumnChunk {
  const { meta_data: about } = column;
  if (about === undefined) return column;
  const { dictionary_page_offset: dictionary, bloom_filter_offset: filter } = about;
  return {
    ...column,
    meta_data: {
      ...about,
      data_page_offset: about.data_page_offset + shift,
      ...(dictionary !== undefined && { dictionary_page_offset: dictionary + shift }),
      ...(filter !== undefined && { bloom_filter_offset: filter + shift }),
    },
  };
}

/** Returns where the pages of a column chunk are in its file. */
export function pagesOf(column: ColumnMetaData): {
  readonly offset: number;
  readonly bytes: number;
} {
  const offset = Number(column.dictionary_page_offset ?? column.data_page_offset);
  return { offset, bytes: Number(column.total_compressed_size) };
}

/** Whether the column chunk may have a value other than NULL. */
export function hasValues({ num_values: rows, statistics }: ColumnMetaData): boolean {
  return rows > (statistics?.null_count ?? 0n);
}
