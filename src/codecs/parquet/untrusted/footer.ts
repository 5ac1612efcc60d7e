/**
 * Reads the footer of a user's Parquet file. hyparquet allocates whatever the footer declares, so
 * its structure is checked before it is parsed, and its counts before any row is read.
 */
import { type FileMetaData, parquetMetadata, type RowGroup } from 'hyparquet';
import type { StoredFile } from '../../../base/bytes/bytes.ts';
import { readRange } from '../../../base/bytes/bytes.ts';
import {
  PARQUET_CHUNK_VALUES_MAX,
  PARQUET_FOOTER_BYTES_MAX,
  PARQUET_GROUP_VALUES_MAX,
} from '../../../base/limits/formats.ts';
import { STRUCTURE, ThriftReader } from '../thrift-reader.ts';

/** The file ends with the length of the footer and the magic bytes. */
const TRAILER_BYTES = 8;

export async function readFooter(file: StoredFile): Promise<FileMetaData> {
  const end = file.size - TRAILER_BYTES;
  const trailer = await readRange(file, Math.max(0, end), file.size);
  if (end < 0 || String.fromCharCode(...trailer.subarray(4)) !== 'PAR1') {
    throw new Error('it does not end like a Parquet file, so it may be truncated');
  }
  const length = new DataView(trailer.buffer).getUint32(0, true);
  if (length > end) throw new Error('its footer is longer than the file');
  if (length > PARQUET_FOOTER_BYTES_MAX) {
    throw new Error(`its footer is larger than ${PARQUET_FOOTER_BYTES_MAX / 1024 / 1024} MB`);
  }
  const footer = await file.slice(end - length, file.size).arrayBuffer();
  const damaged = (problem: string) => new Error(`its footer ${problem}`);
  new ThriftReader(new Uint8Array(footer), 0, damaged).skip(STRUCTURE);
  const metadata = parquetMetadata(footer, { geoparquet: false });
  for (const group of metadata.row_groups) checkCounts(group);
  return metadata;
}

function checkCounts({ num_rows: rows, columns }: RowGroup): void {
  const counts = columns.map(({ meta_data: chunk }) =>
    Math.max(Number(rows), Number(chunk?.num_values)),
  );
  if (!(rows >= 0) || counts.some(Number.isNaN)) throw new Error('its footer is damaged');
  const advice = 'write it with smaller row groups';
  if (counts.some((count) => count > PARQUET_CHUNK_VALUES_MAX)) {
    throw new Error(
      `a row group has more than ${PARQUET_CHUNK_VALUES_MAX} values in one column; ${advice}`,
    );
  }
  if (counts.reduce((sum, count) => sum + count, 0) > PARQUET_GROUP_VALUES_MAX) {
    throw new Error(`a row group has more than ${PARQUET_GROUP_VALUES_MAX} values; ${advice}`);
  }
}
