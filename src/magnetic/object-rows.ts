/**
 * Reads the rows that objectsRelation() would select from one object, without an engine:
 *
 *     row group ─► positions that are not deleted and satisfy the predicate ─► batches of columns
 *
 * Series are never enumerated, so memory depends neither on their number nor on the object's size.
 */

import { sumOf } from '../base/arithmetic.ts';
import { assertDefined } from '../base/assert.ts';
import { STREAMED_BATCH_BYTES } from '../base/limits/store.ts';
import { ALL_TIMES, type RowBounds } from '../base/types.ts';
import { ROW_BYTES, type RowGroup } from '../codecs/parquet/api.ts';
import { type EncodedTexts, type VectorView, viewOf } from '../engine/api.ts';
import type { Disk } from '../host/disk.ts';
import { excludedRows } from './excluded-rows.ts';
import { ObjectColumns } from './object-columns.ts';
import type { ColumnContent, KeyColumn } from './object-layout.ts';
import type { ReadableObject } from './read-objects.ts';

/** Some rows of an object. They own their memory, and stay valid after its file is gone. */
export interface RowBatch {
  readonly rows: number;
  /** The requested columns. One that has only NULLs is undefined. */
  readonly columns: readonly (BatchColumn | undefined)[];
  /** The estimated size of a row's strings. */
  readonly rowTextBytes: number;
}

export interface BatchColumn {
  /** Both halves of each number, each boolean as 0 or 1, or the index of each string in `texts`. */
  readonly cells: Int32Array;
  readonly texts: EncodedTexts | undefined;
  /** 1 for each row that is NULL; undefined if none is. */
  readonly nulls: Uint8Array | undefined;
}

export interface RowsRead {
  readonly object: ReadableObject;
  readonly columns: readonly ColumnContent[];
  readonly where: RowBounds;
}

export async function* objectRows(
  disk: Disk,
  { object, columns, where }: RowsRead,
): AsyncGenerator<RowBatch, void> {
  const { path, rows } = object.base ?? object;
  const isDeleted = await excludedRows(disk, object);
  const file = await ObjectColumns.open(disk, path);
  try {
    const texts = columns.filter(
      (column) => column.kind === 'measure' && column.type === 'varchar',
    );
    const rowTextBytes = sumOf(texts, (column) => file.uncompressedBytes(column)) / rows;
    const rowsMax = Math.ceil(STREAMED_BATCH_BYTES / (ROW_BYTES * (1 + columns.length)));
    for (const group of file.groups) {
      const selected = await selectedRows(file, group, where, isDeleted);
      for (let from = 0; from < selected.length; from += rowsMax) {
        const positions = selected.subarray(from, from + rowsMax);
        const read: (BatchColumn | undefined)[] = [];
        for (const column of columns) {
          const vector = await vectorOf(file, group, column, positions);
          read.push(vector && gathered(vector, positions));
        }
        yield { rows: positions.length, columns: read, rowTextBytes };
      }
    }
  } finally {
    await file.close();
  }
}

/** Returns the ascending positions within the group. */
async function selectedRows(
  file: ObjectColumns,
  group: RowGroup,
  { fromTime, untilTime, measureNames, dimensions = new Map() }: RowBounds,
  isDeleted: Uint8Array | undefined,
): Promise<Int32Array> {
  let positions: Int32Array = new Int32Array(group.until - group.from);
  for (let row = 0; row < positions.length; row++) positions[row] = row;
  if (isDeleted) positions = passing(positions, (row) => isDeleted[group.from + row] === 0);
  const keys = Array.from(dimensions, ([dimensionId, values]): [KeyColumn, readonly string[]] => [
    { kind: 'dimension', dimensionId },
    values,
  ]);
  if (measureNames !== undefined) keys.push([{ kind: 'measure-name' }, measureNames]);
  for (const [key, values] of keys) {
    const vector = await vectorOf(file, group, key, positions);
    positions = passing(positions, vector ? isOneOf(vector, new Set(values)) : () => false);
  }
  if (fromTime === ALL_TIMES.fromTime && untilTime === ALL_TIMES.untilTime) return positions;
  const vector = await vectorOf(file, group, { kind: 'time' }, positions);
  if (vector === undefined) return positions;
  const { bigints: times } = viewOf(vector, 'bigint');
  return passing(positions, (row) => fromTime <= times[row]! && times[row]! < untilTime);
}

/** Narrows the positions in place. */
function passing(positions: Int32Array, passes: (row: number) => boolean): Int32Array {
  let count = 0;
  for (const row of positions) if (passes(row)) positions[count++] = row;
  return positions.subarray(0, count);
}

/** The test decodes the string of each run of rows once. */
function isOneOf(vector: VectorView, values: ReadonlySet<string>): (row: number) => boolean {
  const texts = viewOf(vector, 'varchar');
  const { indexes } = assertDefined(texts.encoded, 'the strings of a page');
  let [index, passes] = [-1, false];
  return (row) => {
    if (texts.isNull(row)) return false;
    if (indexes[row] !== index) [index, passes] = [indexes[row]!, values.has(texts.text(row))];
    return passes;
  };
}

/** Resolves with undefined if there are no positions, or the group has only NULLs in the column. */
async function vectorOf(
  file: ObjectColumns,
  group: RowGroup,
  column: ColumnContent,
  positions: Int32Array,
): Promise<VectorView | undefined> {
  if (positions.length === 0 || !file.groupsWith(column).includes(group)) return undefined;
  return await file.read(group, column, { from: positions[0]!, until: positions.at(-1)! + 1 });
}

function gathered(vector: VectorView, positions: Int32Array): BatchColumn {
  const rows = positions.length;
  let nulls: Uint8Array | undefined;
  if (!vector.allValid) {
    nulls = new Uint8Array(rows);
    for (let at = 0; at < rows; at++) if (vector.isNull(positions[at]!)) nulls[at] = 1;
  }
  if (vector.kind === 'varchar' || vector.kind === 'boolean') {
    const texts = vector.kind === 'varchar' ? vector.encoded : undefined;
    const values = texts?.indexes ?? viewOf(vector, 'boolean').bytes;
    const cells = new Int32Array(rows);
    for (let at = 0; at < rows; at++) cells[at] = nulls?.[at] ? -1 : values[positions[at]!]!;
    return { cells, texts, nulls };
  }
  const numbers = vector.kind === 'double' ? vector.doubles : viewOf(vector, 'bigint').bigints;
  const halves = new Int32Array(numbers.buffer, numbers.byteOffset, 2 * numbers.length);
  const cells = new Int32Array(2 * rows);
  for (let at = 0; at < rows; at++) {
    cells[2 * at] = halves[2 * positions[at]!]!;
    cells[2 * at + 1] = halves[2 * positions[at]! + 1]!;
  }
  return { cells, texts: undefined, nulls };
}
