/**
 * The tile index's metadata about an object of the magnetic store. It is enough to locate the
 * object's rows, and to prune the object without opening it.
 *
 * All rows of an object lie in the rectangle of its tile. Objects are immutable; a change to a tile
 * replaces them. The magnetic store determines where and in which format the rows are stored.
 */
import type { Nanos } from '../base/brand.ts';
import type { SeriesFacts } from './series-facts.ts';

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
  /** The measure names in the object, or undefined if there are too many to list. */
  readonly measureNames: readonly string[] | undefined;
  /**
   * The values of each low-cardinality dimension, by dimension id. A dimension without an entry may
   * have any value.
   */
  readonly dimensionValues: ReadonlyMap<number, readonly string[]>;
  /**
   * The span length of the object's summary; 0 if it has none. Absent for objects written by
   * version 0.3.0 or earlier.
   */
  readonly summarySpanNanos?: bigint;
  /**
   * The measure columns with many or long strings, and SERIES_KEYS if the series have them. Absent
   * if there are none, or if they are unknown.
   */
  readonly largeColumns?: readonly LargeColumn[];
  /** Absent if the object is small and has few series, or was written before version 0.5.0. */
  readonly series?: SeriesFacts;
  /** Where the directory of the object's series index is. Absent if it has no index. */
  readonly index?: CheckedRange;
  /**
   * A hash of the keys of all its series (same-series.ts). Absent if it has no index, or was
   * written before version 0.6.0.
   */
  readonly seriesDigest?: string;
  /** Absent if it was written before version 0.6.0. It can then be verified only as a whole. */
  readonly tail?: ObjectTail | undefined;
  /**
   * Present if the object's own file is a deletion list. The list holds row positions in this base
   * object, and the object consists of all other rows. Its time range, names and values may then
   * include some that only deleted rows have.
   */
  readonly base?: TileObject;
  /**
   * Present if a snapshot has only some of the rows. `rows` is then an upper bound, and nothing
   * that was computed from all rows applies. It is never stored.
   */
  readonly visibility?: Visibility;
}

/** Selects the rows that a snapshot has of an object. */
export interface Visibility {
  /** The ids of statements that have not committed. Their rows are left out. */
  readonly uncommitted: readonly string[];
  /** Present for retained rows, of which only those count that these statements have replaced. */
  readonly isOfReplacedRows?: true;
}

/** Some bytes of a file, and their CRC-32. */
export type CheckedRange = readonly [offset: number, bytes: number, crc32: number];

/**
 * Locates the end of an object's file, from which all its other parts can be found and verified
 * (magnetic/format/object-tail.ts).
 */
export interface ObjectTail {
  readonly offset: number;
  /** The CRC-32 of the bytes from the offset up to the footer. */
  readonly crc32: number;
  readonly footerAt: number;
  readonly footerCrc32: number;
  /** The size of the blocks that precede the tail, each of which has a checksum in it. */
  readonly blockBytes: number;
  /** The size of the series index, which ends with its directory; 0 if there is none. */
  readonly indexBytes: number;
}

export interface LargeColumn {
  readonly id: number;
  /** An upper bound on its distinct strings, in whole MiB. Without one, it is never decoded. */
  readonly textMib?: number;
}

/** Stands for the dimensions and the measure name in a list of column ids. */
export const SERIES_KEYS = -1;

/** Returns the object that remains after a deletion list is applied. */
export function thinned(
  base: TileObject,
  list: Pick<TileObject, 'key' | 'bytes' | 'crc32'>,
  rows: number,
): TileObject {
  const { key, bytes, crc32 } = list;
  return { ...base, key, bytes, crc32, rows, summarySpanNanos: 0n, tail: undefined, base };
}

/** Returns the objects whose files are needed to read this one. */
export function withBase<O extends { readonly base?: O | undefined }>(object: O): readonly O[] {
  return object.base === undefined ? [object] : [object, object.base];
}
