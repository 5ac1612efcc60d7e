/** Decodes the columns of a row group of a user's Parquet file, and assembles the nested ones. */
import type { ColumnMetaData, DecodedArray, ParquetParsers, RowGroup, SchemaTree } from 'hyparquet';
import { assembleColumn } from 'hyparquet/src/assemble.js';
import { DEFAULT_PARSERS } from 'hyparquet/src/convert.js';
import { isFlatColumn } from 'hyparquet/src/schema.js';
import type { AsyncPages } from 'hyparquet/src/types.js';
import { flatten } from 'hyparquet/src/utils.js';
import type { StoredFile } from '../../../base/bytes/bytes.ts';
import { readChunk } from './column-chunk.ts';
import type { FlatVector } from './flat-vector.ts';

const DAY_NANOS = 86_400_000_000_000n;
/** A byte-order mark at the start of a value belongs to the value. */
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true });
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));

class NotText extends Error {}

function textOf(bytes: Uint8Array): string {
  try {
    return utf8.decode(bytes);
  } catch {
    throw new NotText('a string is not UTF-8');
  }
}

/** Timestamps become nanoseconds, because JavaScript dates have only millisecond precision. */
const parsers: ParquetParsers = {
  ...DEFAULT_PARSERS,
  stringFromBytes: (bytes: Uint8Array) => bytes && textOf(bytes),
  timestampFromMilliseconds: (ms: bigint) => BigInt(ms) * 1_000_000n,
  timestampFromMicroseconds: (micros: bigint) => BigInt(micros) * 1000n,
  timestampFromNanoseconds: (nanos: bigint) => BigInt(nanos),
  dateFromDays: (days: number) => BigInt(days) * DAY_NANOS,
};

const binaryParsers: ParquetParsers = {
  ...parsers,
  stringFromBytes: (bytes: Uint8Array) => bytes && Array.from(bytes, (byte) => HEX[byte]).join(''),
};

/** Whether the file says nothing about the bytes of a leaf. Old writers store strings like that. */
function isUntyped(path: readonly SchemaTree[]): boolean {
  const { type, converted_type: converted, logical_type: logical } = path.at(-1)!.element;
  return type === 'BYTE_ARRAY' && converted === undefined && logical === undefined;
}

/** Returns the names of the columns whose untyped bytes are not all UTF-8. */
export async function binaryColumns(
  file: StoredFile,
  schema: SchemaTree,
  groups: readonly RowGroup[],
): Promise<ReadonlySet<string>> {
  const binary = new Set<string>();
  for (const column of schema.children) {
    if (!leafPaths([schema, column]).some(isUntyped)) continue;
    try {
      for (const group of groups)
        await readRowGroup(file, { ...schema, children: [column] }, group);
    } catch (error) {
      if (!((error as Error).cause instanceof NotText)) throw error;
      binary.add(column.element.name);
    }
  }
  return binary;
}

/** Returns the values of each top-level column. The bytes of `binary` ones are in hexadecimal. */
export async function readRowGroup(
  file: StoredFile,
  schema: SchemaTree,
  group: RowGroup,
  binary: ReadonlySet<string> = new Set(),
): Promise<readonly (DecodedArray | FlatVector)[]> {
  const rows = Number(group.num_rows);
  const chunks = new Map<string, ColumnMetaData>();
  for (const { file_path: otherFile, meta_data: metadata } of group.columns) {
    if (otherFile) throw new Error('its columns are stored in other files');
    if (metadata) chunks.set(JSON.stringify(metadata.path_in_schema), metadata);
  }
  const columns: (DecodedArray | FlatVector)[] = [];
  for (const column of schema.children) {
    const { name } = column.element;
    try {
      const leaves = new Map<string, AsyncPages>();
      let vector: FlatVector | undefined;
      for (const schemaPath of leafPaths([schema, column])) {
        const { path } = schemaPath.at(-1)!;
        const metadata = chunks.get(JSON.stringify(path));
        if (metadata === undefined) throw new Error('it is missing from a row group');
        const own = binary.has(name) && isUntyped(schemaPath) ? binaryParsers : parsers;
        const chunk = await readChunk(file, { metadata, schemaPath, rows }, own);
        // Only a flat column can be a vector.
        if ('cells' in chunk) vector = chunk;
        else leaves.set(path.join('.'), chunk);
      }
      if (isFlatColumn([schema, column])) columns.push(vector ?? flatten(leaves.get(name)!.data));
      else columns.push(assembleColumn(column, leaves, parsers, 0, rows));
    } catch (cause) {
      throw new Error(`column ${name}: ${reasonOf(cause)}`, { cause });
    }
  }
  return columns;
}

function leafPaths(path: SchemaTree[]): readonly SchemaTree[][] {
  const { children } = path.at(-1)!;
  return children.length === 0 ? [path] : children.flatMap((child) => leafPaths([...path, child]));
}

/** hyparquet runs into these errors on damaged input, and their messages would not help a user. */
export function reasonOf(error: unknown): string {
  const isInternal = error instanceof TypeError || error instanceof RangeError;
  return isInternal ? 'the data is damaged' : (error as Error).message;
}
