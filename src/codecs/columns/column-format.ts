/**
 * The column batch, in which LoadColumns receives rows. Numbers are little-endian and unaligned. A
 * string is a u16 byte length followed by UTF-8, and may be empty.
 *
 *   u8              format version, 1 or 2
 *   u16             number of rows
 *   u16             number of series, at most one per row
 *   u16             number of value columns
 *   for each series
 *     u16           byte length of the following strings
 *     string        measure name
 *     string pairs  name and value of each dimension
 *   u16 × rows      index of the row's series
 *   i64 × rows      time, in nanoseconds since 1970
 *   for each column
 *     string        name of the multi-measure attribute; empty for single-measure records
 *     u8            type: 1 DOUBLE, 2 BIGINT, 3 VARCHAR, 4 BOOLEAN, 5 TIMESTAMP
 *     u8            0 if every row has a value, 1 if a validity bitmap follows
 *     bitmap        ceil(rows / 8) bytes; bit `row % 8` of byte `row / 8` is set for a value
 *     dictionary    only for VARCHAR: a u16 count, at most one per value, and that many strings
 *     values        only of the rows that have one: f64 (DOUBLE), i64 (BIGINT; TIMESTAMP in
 *                   nanoseconds), u16 dictionary index (VARCHAR), or u8 0 or 1 (BOOLEAN)
 *
 * A row is one record. It has either values in named columns, or one value in an unnamed column.
 * Columns may share a name if no row has a value in more than one of them.
 *
 * In version 2, a string of a dictionary has a u32 length, a double need not be finite, and a row
 * without values is stored. A batch has version 1 if it can, for servers up to 0.4.0.
 *
 * A series is self-contained, so that both sides can cache it by its bytes across batches.
 */

export const COLUMN_FORMAT_VERSION = 2;

/** The code of a type is its index plus one. */
export const COLUMN_TYPES = ['DOUBLE', 'BIGINT', 'VARCHAR', 'BOOLEAN', 'TIMESTAMP'] as const;
export type ValueType = (typeof COLUMN_TYPES)[number];

export const VALUE_BYTES: Readonly<Record<ValueType, number>> = {
  DOUBLE: 8,
  BIGINT: 8,
  VARCHAR: 2,
  BOOLEAN: 1,
  TIMESTAMP: 8,
};

/** The column name of the values of single-measure records. */
export const UNNAMED = '';

/** An encoded batch on its way to a server. */
export interface ColumnBatch {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** For each row, the number by which its producer identifies it. It is not transmitted. */
  readonly ids: Int32Array<ArrayBuffer>;
  /** The file of the rows and their positions in it, by which an append-only table knows them. */
  readonly origin?: FileOrigin & { readonly Positions: string };
}

export interface FileOrigin {
  readonly Origin: string;
  /** The fingerprint of the file, which is stored with its appended rows. */
  readonly Source?: string | undefined;
  /** False if the table has no rows of the origin from earlier imports or attempts. */
  readonly IsKnown?: boolean | undefined;
}

/** Writes the ascending positions of some rows as ranges, such as `2-40,42-42`. */
export function positionsText(ids: ArrayLike<number>, positionOf = (id: number) => id): string {
  const ranges: string[] = [];
  for (let at = 0; at < ids.length;) {
    const first = positionOf(ids[at++]!);
    let last = first;
    for (; at < ids.length && positionOf(ids[at]!) === last + 1; at++) last++;
    ranges.push(`${first}-${last}`);
  }
  return ranges.join(',');
}

/** Returns undefined unless the text has exactly `rows` positions. */
export function readPositions(text: string, rows: number): readonly number[] | undefined {
  const positions: number[] = [];
  for (const range of text.split(',', rows + 1)) {
    const [, first = 1, last = 0] = /^(\d{1,15})-(\d{1,15})$/.exec(range)?.map(Number) ?? [];
    if (last < first || positions.length + last - first >= rows) return undefined;
    for (let position = first; position <= last; position++) positions.push(position);
  }
  return positions.length === rows ? positions : undefined;
}
