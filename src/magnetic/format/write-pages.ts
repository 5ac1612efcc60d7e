/**
 * Encodes columns of an object without DuckDB, but with the types that it gives them: numbers in
 * small pages, and strings as runs. The results are column chunks for assembleObject().
 */
import type { SchemaElement } from 'hyparquet';
import { assertDefined } from '../../base/assert.ts';
import {
  BloomFilter,
  type Compress,
  encodeChunk,
  encodeRuns,
  hasValues,
  type LostTrials,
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

/** Whether encodePages() can encode the column. On Node 20, which lacks the compressor, it cannot. */
export function canWritePages({ type }: NamedColumn): boolean {
  return (type in ELEMENTS || type === TYPES.varchar) && zstdEncoder() !== undefined;
}

/** Encodes a column in memory, and adds its chunks to the groups. Returns their size. */
export function encodePages(paged: PagedColumn, groups: readonly StoredGroup[]): number {
  const { column, buffer, runs } = paged;
  const { type, fieldId, nameInFile: name } = column;
  const compress = assertDefined(zstdEncoder(), 'a compressor');
  const typed = ELEMENTS[type] ?? STRINGS;
  const element: SchemaElement = { ...typed, repetition_type: 'OPTIONAL', name, field_id: fieldId };
  const lost: LostTrials = new Map();
  let [from, size] = [0, 0];
  for (const [group, { rows, chunks }] of groups.entries()) {
    const hasValue = buffer.hasValue.subarray(from, from + rows);
    const cells = buffer.cells.subarray(from * 2, (from + rows) * 2);
    const { bytes, metadata, filter } = runs
      ? encodeRuns(runs[group]!, compress)
      : encodeNumbers({ column, buffer: { hasValue, cells } }, compress, lost);
    const about = { footer: FOOTER, element, metadata, hasValues: hasValues(metadata) };
    chunks.set(fieldId, { ...about, source: bytes, filter });
    size += bytes.length;
    from += rows;
  }
  return size;
}

/**
 * Moves the chunks that are in memory to a new file. The file is not durable, and the caller
 * removes it even after a failure.
 */
export async function moveToFile(disk: Disk, path: string, groups: readonly StoredGroup[]) {
  const file = await disk.open(path, 'create');
  try {
    let offset = 0;
    for (const { chunks } of groups) {
      for (const [fieldId, chunk] of chunks) {
        const { source, metadata: meta_data } = chunk;
        if (typeof source === 'string') continue;
        await file.write([source], offset);
        const moved = movedBy(BigInt(offset), { file_offset: 0n, meta_data }).meta_data!;
        chunks.set(fieldId, { ...chunk, source: path, metadata: moved });
        offset += source.length;
      }
    }
  } finally {
    await file.close();
  }
}

function encodeNumbers({ column, buffer }: PagedColumn, compress: Compress, lost: LostTrials) {
  const { holds } = column;
  const { type } = assertDefined(ELEMENTS[column.type], 'a numeric type');
  const { bytes, metadata, distinct } = encodeChunk({ ...buffer, type }, compress, lost);
  // Integers with few values are codes or identifiers, which users look up.
  const isLookedUp = holds.kind === 'measure' && holds.type === 'bigint';
  return { bytes, metadata, filter: isLookedUp && distinct ? filterOf(distinct) : undefined };
}

function filterOf({ buffer, byteOffset, byteLength }: Int32Array): Uint8Array {
  const filter = new BloomFilter(byteLength / 8);
  const view = new DataView(buffer, byteOffset, byteLength);
  for (let at = 0; at < byteLength; at += 8) filter.add(view, at, at + 8);
  return filter.encode();
}
