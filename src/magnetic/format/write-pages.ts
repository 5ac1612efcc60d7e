/**
 * Encodes columns of an object without DuckDB, but with the types that it gives them: numbers in
 * small pages, and strings as runs. The output holds only column chunks, for assembleObject().
 */
import type { SchemaElement } from 'hyparquet';
import { assertDefined } from '../../base/assert.ts';
import {
  BloomFilter,
  type Compress,
  encodeChunk,
  encodeRuns,
  hasValues,
  movedBy,
  type TextRuns,
  zstdEncoder,
} from '../../codecs/parquet/api.ts';
import type { Disk } from '../../host/files/disk.ts';
import type { StoredChunk, StoredGroup } from './assemble-object.ts';
import { type NamedColumn, TYPES } from './object-layout.ts';

export interface PagedColumn {
  readonly column: NamedColumn;
  /** The rows of all groups: 1 for each that is not NULL, and the halves of its value. */
  readonly buffer: { readonly hasValue: Uint8Array; readonly cells: Int32Array };
  /** The strings of each group, which are written instead. */
  readonly runs?: readonly TextRuns[];
}

const ELEMENTS: Readonly<
  Record<string, Omit<SchemaElement, 'name'> & { type: 'DOUBLE' | 'INT64' }>
> = {
  [TYPES.double]: { type: 'DOUBLE' },
  [TYPES.bigint]: { type: 'INT64', converted_type: 'INT_64' },
  [TYPES.timestamp]: {
    type: 'INT64',
    logical_type: { type: 'TIMESTAMP', isAdjustedToUTC: false, unit: 'NANOS' },
  },
};

const STRINGS = { type: 'BYTE_ARRAY', converted_type: 'UTF8' } as const;

const FOOTER: StoredChunk['footer'] = {
  version: 2,
  schema: [{ name: 'schema', repetition_type: 'REQUIRED' }],
  created_by: 'Tessera',
  num_rows: 0n,
  metadata_length: 0,
};

/** Whether writePages() can encode the column. On Node 20, which lacks the compressor, it cannot. */
export function canWritePages({ type }: NamedColumn): boolean {
  return (type in ELEMENTS || type === TYPES.varchar) && zstdEncoder() !== undefined;
}

/**
 * Writes the chunks of the columns to a new file, and adds them to the groups. The file is not
 * durable, and the caller removes it even after a failure.
 */
export async function writePages(
  disk: Disk,
  { path, columns }: { readonly path: string; readonly columns: readonly PagedColumn[] },
  groups: readonly StoredGroup[],
): Promise<void> {
  const compress = assertDefined(zstdEncoder(), 'a compressor');
  const file = await disk.open(path, 'create');
  try {
    let offset = 0;
    for (const { column, buffer, runs } of columns) {
      const start = offset;
      const parts: Uint8Array[] = [];
      let from = 0;
      for (const [group, { rows, chunks }] of groups.entries()) {
        const hasValue = buffer.hasValue.subarray(from, from + rows);
        const cells = buffer.cells.subarray(from * 2, (from + rows) * 2);
        const encoded = runs
          ? encodeRuns(runs[group]!, compress)
          : encodeNumbers({ column, buffer: { hasValue, cells } }, compress);
        const { bytes, chunk } = placedAt(offset, column, encoded);
        chunks.set(column.fieldId, { ...chunk, path });
        parts.push(bytes);
        offset += bytes.length;
        from += rows;
      }
      await file.write(parts, start);
    }
  } finally {
    await file.close();
  }
}

function encodeNumbers({ column, buffer }: PagedColumn, compress: Compress) {
  const { holds } = column;
  const { type } = assertDefined(ELEMENTS[column.type], 'a numeric type');
  const { bytes, metadata, distinct } = encodeChunk({ ...buffer, type }, compress);
  // Integers with few values are codes or identifiers, which users look up.
  const isLookedUp = holds.kind === 'measure' && holds.type === 'bigint';
  return { bytes, metadata, filter: isLookedUp && distinct ? filterOf(distinct) : undefined };
}

/** Returns the bytes of a chunk and of its Bloom filter, which will be at `offset` in their file. */
function placedAt(
  offset: number,
  { type, fieldId, nameInFile: name }: NamedColumn,
  { bytes, metadata: own, filter }: ReturnType<typeof encodeNumbers>,
) {
  const typed = ELEMENTS[type] ?? STRINGS;
  if (filter) {
    own.bloom_filter_offset = BigInt(bytes.length);
    own.bloom_filter_length = filter.length;
  }
  const moved = movedBy(BigInt(offset), { file_offset: 0n, meta_data: own });
  const metadata = assertDefined(moved.meta_data, 'the metadata of a chunk');
  const element: SchemaElement = { ...typed, repetition_type: 'OPTIONAL', name, field_id: fieldId };
  return {
    bytes: filter ? Buffer.concat([bytes, filter]) : bytes,
    chunk: { footer: FOOTER, element, metadata, hasValues: hasValues(metadata) },
  };
}

function filterOf({ buffer, byteOffset, byteLength }: Int32Array): Uint8Array {
  const filter = new BloomFilter(byteLength / 8);
  const view = new DataView(buffer, byteOffset, byteLength);
  for (let at = 0; at < byteLength; at += 8) filter.add(view, at, at + 8);
  return filter.encode();
}
