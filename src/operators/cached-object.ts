/**
 * Describes an object (a Parquet file of sealed rows) to the thread that reads it, and estimates
 * the work and the memory of decoding it. The planner puts these descriptions into scans, and the
 * caches in scan/cache/ use the estimates to decide what fits.
 *
 * An object can be held in memory in two forms, whose types are both defined here:
 *
 *     object cache   decoded into a tile, the layout of recent rows: by series, in order of time
 *     column cache   single columns in the order of the file, packed into few bytes
 *
 * A *large column* has many or long strings, so its size cannot be estimated from the number of
 * rows. The functions here have no side effects.
 */

import { assertDefined } from '../base/assert.ts';
import type { TableId } from '../base/brand.ts';
import { hash32 } from '../base/bytes/hash.ts';
import { sumOf } from '../base/numbers/arithmetic.ts';
import type { StoredType } from '../base/types.ts';
import type { TableEntry } from '../catalog/api.ts';
import type { MagneticStore, ReadableObject, StoredFile } from '../magnetic/api.ts';
import type { LentMemory, RowOfBatch, SealedSeries, TileImage } from '../memory/api.ts';
import { MEASURE_NAME_ID, SERIES_KEYS, type TileObject } from '../tiles/api.ts';

/**
 * What a thread has to know to decode the requested columns of an object. Despite the name, the
 * object need not be in a cache.
 */
export interface CachedObject extends ReadableObject {
  readonly table: TableId;
  readonly minTime: bigint;
  readonly maxTime: bigint;
  /** An upper bound on its series, if they may be many. */
  readonly series?: number | undefined;
  /** Whether the file with its rows is known to have a summary. */
  readonly hasSummary?: boolean;
  /** The dimensions that the object has, with their series keys. */
  readonly dimensions: readonly { readonly id: number; readonly name: string }[];
  /** The requested measure columns that exist in the object. */
  readonly columns: readonly CachedColumn[];
}

interface CachedColumn {
  readonly id: number;
  readonly type: StoredType;
  /**
   * The size of its distinct strings, if the column is large (magnetic/format/large-columns.ts).
   */
  readonly textBytes?: number;
}

/**
 * The times that are needed of each series, by `seriesHashOf()`. A reader can compute these hashes
 * one key column at a time, without building the series that it does not need.
 */
export type Points = ReadonlyMap<number, readonly bigint[]>;

/** Returns the sum of `keyHashOf()` over the series' key, as a signed 32-bit integer. */
export function seriesHashOf({ dimensions, measureName }: SealedSeries['definition']): number {
  const first = keyHashOf(MEASURE_NAME_ID, measureName);
  return dimensions.reduce((sum, { id, value }) => (sum + keyHashOf(id, value)) | 0, first);
}

/** Hashes the value of a dimension, or with MEASURE_NAME_ID the measure name. */
export function keyHashOf(id: number, value: string): number {
  return hash32(value, id - MEASURE_NAME_ID) | 0;
}

/** An object to decode. If `points` is present, rows far from all of them need not be decoded. */
export interface ObjectPart extends CachedObject {
  readonly points?: Points;
}

/** Returns a string that identifies a series, for use as the key of a map. */
export function seriesKeyOf({ dimensions, measureName }: RowOfBatch['series']): string {
  const sorted = dimensions.toSorted((a, b) => a.id - b.id);
  return JSON.stringify([measureName, ...sorted.flatMap(({ id, value }) => [id, value])]);
}

/** An object's description (`resident`) and its file, so that any process can fetch and read it. */
export interface DecodableObject {
  readonly file: StoredFile;
  readonly resident: CachedObject;
}

/** Instructs a thread to decode an object into memory that the memory store has lent. */
export interface DecodeRequest {
  readonly kind: 'decode';
  readonly object: ObjectPart;
  readonly lent: LentMemory;
}

/** A decoded object that is not yet in shared memory. */
export interface DecodedObject {
  readonly image: TileImage;
  readonly columns: CachedObject['columns'];
}

/** Describes an object of the tile index for a scan that reads the measures in `deps.columns`. */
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
  // If the tile index has not counted the series, they are few, unless their keys are large.
  const series = object.series?.count ?? (isDecodable(object, []) ? undefined : object.rows);
  const hasSummary = ((object.base ?? object).summarySpanNanos ?? 0n) > 0n;
  const about = { table: table.id, minTime, maxTime, dimensions, series, hasSummary };
  const cached = { ...magnetic.readable(object), ...about, columns: columnsIn(object, columns) };
  return { file: fileOf(object), resident: cached };
}

/** Keeps only the fields that other processes need to locate the file. */
function fileOf({ key, bytes, crc32, tail, base }: StoredFile): StoredFile {
  return { key, bytes, crc32, tail, ...(base && { base: fileOf(base) }) };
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

/** Returns the subset of `columns` that exists in the object, with the sizes of large ones. */
export function columnsIn(
  object: Pick<TileObject, 'columns' | 'largeColumns'>,
  columns: CachedObject['columns'],
): CachedObject['columns'] {
  const present = columns.filter(({ id }) => object.columns.includes(id));
  if (object.largeColumns === undefined) return present;
  const large = new Map(object.largeColumns.map(({ id, textMib }) => [id, textMib]));
  return present.map(({ id, type }) => {
    if (!large.has(id)) return { id, type };
    return { id, type, textBytes: (large.get(id) ?? Number.POSITIVE_INFINITY) * 2 ** 20 };
  });
}

/**
 * Whether these measure columns of an object may be decoded together into a tile. That is not so if
 * its series keys are large, or if the strings of its large columns exceed `textBytesMax`.
 *
 * An object with a `visibility`, of which this snapshot sees only some rows, is never decoded: the
 * cache identifies a tile by its file, and would return it to other snapshots too.
 */
export function isDecodable(
  object: Pick<TileObject, 'columns' | 'largeColumns' | 'visibility'>,
  columns: CachedObject['columns'],
  textBytesMax = 0,
): boolean {
  if (object.visibility !== undefined) return false;
  if (object.largeColumns === undefined) return true;
  if (object.largeColumns.some(({ id }) => id === SERIES_KEYS)) return false;
  return textBytesOf(columnsIn(object, columns)) <= textBytesMax;
}

/** Returns the size of the distinct strings in the large columns among `columns`. */
export function textBytesOf(columns: CachedObject['columns']): number {
  return sumOf(columns, ({ textBytes = 0 }) => textBytes);
}

/** Decoding and interning this many bytes of distinct strings takes as long as decoding a value. */
const TEXT_CELL_BYTES = 4;
/** Strings take this many times their size in a dictionary, with its directory and hash table. */
const DICTIONARY_GROWTH = 1.5;

/** Estimates the work of decoding, in values: the times, the requested columns, and strings. */
export function cachedCells({ rows, columns }: Pick<CachedObject, 'rows' | 'columns'>): number {
  return rows * (1 + columns.length) + textBytesOf(columns) / TEXT_CELL_BYTES;
}

/** Estimates the size of the decoded rows: 8 bytes for each time, version and value. */
export function chunkBytes({ rows, columns }: Pick<CachedObject, 'rows' | 'columns'>): number {
  return rows * 8 * (2 + columns.length);
}

/** Estimates the size of the decoded object. Its series are negligible. */
export function cachedBytes(object: Pick<CachedObject, 'rows' | 'columns'>): number {
  return chunkBytes(object) + textBytesOf(object.columns) * DICTIONARY_GROWTH;
}

/**
 * The memory that each series takes while an object is decoded: its definition in the heap of the
 * decoding thread, its entries in the tile's indexes, and the unused rows of its last chunk.
 */
const DECODING_SERIES_BYTES = 1000;

/** Estimates the memory that decoding a whole object needs at its peak. */
export function decodingBytes(object: CachedObject): number {
  return chunkBytes(object) + (object.series ?? 0) * DECODING_SERIES_BYTES;
}

/** How a packed column stores its values. A `code` is a string's number in the dictionary. */
export type CellKind = 'double' | 'integer' | 'code' | 'boolean';

/**
 * One column of an object in the format of the column cache (scan/read/packed/packed-format.ts).
 */
export interface PackedColumn<Blocks = Int32Array> {
  readonly kind: CellKind;
  /** The number of rows that are not NULL, and of distinct strings. */
  readonly values: number;
  readonly texts: number;
  /** One block of values for each row group. */
  readonly chunks: Blocks;
  /** The blocks of the dictionary, if the column has strings. */
  readonly pages: Blocks;
}

/** A packed column in shared memory. Its blocks are given by their addresses there. */
export interface ColumnInCache extends PackedColumn {
  /** Identifies this entry of the cache. An id is never reused within a process. */
  readonly id: number;
  readonly bytes: number;
}

/** The cached columns of an object, by field id. */
export type ColumnsInCache = ReadonlyMap<number, ColumnInCache>;
