/**
 * Describes an object to the thread that decodes it, and estimates the memory that it takes once it
 * is decoded. Pure.
 */
import { assertDefined } from '../../base/assert.ts';
import type { TableId } from '../../base/brand.ts';
import type { StoredType } from '../../base/types.ts';
import type { TableEntry } from '../../catalog/api.ts';
import type { MagneticStore, ReadableObject, StoredFile } from '../../magnetic/api.ts';
import type { LentMemory, TileImage } from '../../memory/api.ts';
import type { TileObject } from '../../tiles/api.ts';

/** An object to decode into the layout of a hot tile, with the requested columns. */
export interface CachedObject extends ReadableObject {
  readonly table: TableId;
  readonly minTime: bigint;
  readonly maxTime: bigint;
  /** The dimensions that the object has, with their series keys. */
  readonly dimensions: readonly { readonly id: number; readonly name: string }[];
  /** The requested measure columns that exist in the object. */
  readonly columns: readonly { readonly id: number; readonly type: StoredType }[];
}

/** An object (`resident`) with its file, so that the file can be fetched and pinned locally. */
export interface DecodableObject {
  readonly file: StoredFile;
  readonly resident: CachedObject;
}

/** Instructs a thread to decode an object into memory that the memory store has lent. */
export interface DecodeRequest {
  readonly kind: 'decode';
  readonly object: CachedObject;
  readonly lent: LentMemory;
}

/** A decoded object that is not yet in shared memory. */
export interface DecodedObject {
  readonly image: TileImage;
  readonly columns: CachedObject['columns'];
}

export function decodableObject(
  object: TileObject,
  deps: Pick<CachedObject, 'columns'> & {
    readonly table: TableEntry;
    readonly magnetic: Pick<MagneticStore, 'readable'>;
  },
): DecodableObject {
  const { table, columns, magnetic } = deps;
  const dimensions = object.dimensions.map((id) => ({
    id,
    name: assertDefined(table.schema.seriesKey(id), `dimension ${id}`),
  }));
  const { minTime, maxTime } = object;
  const about = { table: table.id, minTime, maxTime, dimensions };
  const cached = { ...magnetic.readable(object), ...about, columns: columnsIn(object, columns) };
  return { file: fileOf(object), resident: cached };
}

/** Keeps only the fields that other processes need to locate the file. */
function fileOf({ key, bytes, crc32, base }: StoredFile): StoredFile {
  return { key, bytes, crc32, ...(base && { base: fileOf(base) }) };
}

/** Returns the object with the local paths of its files. */
export function withLocalPaths<O extends DecodableObject>(object: O, magnetic: MagneticStore): O {
  const { file, resident } = object;
  const base = resident.base && { ...resident.base, path: magnetic.path(file.base!.key) };
  return {
    ...object,
    resident: { ...resident, path: magnetic.path(file.key), ...(base && { base }) },
  };
}

/** Returns all measure columns of a table. */
export function measuresOf({ schema }: TableEntry): CachedObject['columns'] {
  return schema.columns.flatMap((column) =>
    column.kind === 'measure_value' || column.kind === 'multi'
      ? [{ id: column.columnId, type: column.type }]
      : [],
  );
}

/** Returns the subset of `columns` that exists in the object. */
export function columnsIn(
  object: TileObject,
  columns: CachedObject['columns'],
): CachedObject['columns'] {
  return columns.filter(({ id }) => object.columns.includes(id));
}

/** Returns how many values are decoded: the times and the requested columns. */
export function cachedCells({ rows, columns }: Pick<CachedObject, 'rows' | 'columns'>): number {
  return rows * (1 + columns.length);
}

/**
 * Estimates the size of the decoded object: 8 bytes for each time, version and value. Series and
 * strings are negligible in comparison.
 */
export function cachedBytes({ rows, columns }: Pick<CachedObject, 'rows' | 'columns'>): number {
  return rows * 8 * (2 + columns.length);
}
