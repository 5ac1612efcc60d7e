/**
 * What the tile index knows of an object of the magnetic store. This is enough to find its rows,
 * and to see without opening it that it has none for a predicate.
 *
 * All rows of an object lie in the rectangle of its tile. Objects never change; a tile that changes
 * gets others. The magnetic store knows where and in which form the rows are stored.
 */
import type { Nanos } from '../base/brand.ts';

export interface TileObject {
  /** The name of the object in the object store. */
  readonly key: string;
  readonly rows: number;
  readonly bytes: number;
  /** The CRC-32 of all bytes of the object. */
  readonly crc32: number;
  /** The times of the first and the last row. */
  readonly minTime: Nanos;
  readonly maxTime: Nanos;
  /** Ids of the dimensions that rows in it have, ascending. */
  readonly dimensions: readonly number[];
  /** Ids of the measure columns that rows in it have, ascending. */
  readonly columns: readonly number[];
  /** The measure names in the object, or undefined when they are many. */
  readonly measureNames: readonly string[] | undefined;
  /**
   * The values of each dimension that has few, by dimension id. A dimension without an entry may
   * have any.
   */
  readonly dimensionValues: ReadonlyMap<number, readonly string[]>;
  /**
   * For how long spans of time the object's summary adds its rows up; 0 if it has no summary. It is
   * not known of objects that version 0.3.0 or an earlier one has written.
   */
  readonly summarySpanNanos?: bigint;
  /**
   * Present if the object's own file is a deletion list. The list has positions of rows in this
   * other object, and the object has all rows but these. Its times, names and values may then
   * include some that only deleted rows have.
   */
  readonly base?: TileObject;
}

/** Returns what is left of an object without the rows that a deletion list names. */
export function thinned(
  base: TileObject,
  list: Pick<TileObject, 'key' | 'bytes' | 'crc32'>,
  rows: number,
): TileObject {
  const { key, bytes, crc32 } = list;
  return { ...base, key, bytes, crc32, rows, summarySpanNanos: 0n, base };
}

/** Returns the objects whose files are needed to read this one. */
export function withBase<O extends { readonly base?: O | undefined }>(object: O): readonly O[] {
  return object.base === undefined ? [object] : [object, object.base];
}
