/**
 * Encodes whole columns as a column batch (column-format.ts), for producers whose rows are vectors
 * already. The caller keeps the batch within the limits of the format.
 */

import { bytesOf, joined } from '../../base/bytes/bytes.ts';
import {
  COLUMN_FORMAT_VERSION,
  COLUMN_TYPES,
  VALUE_BYTES,
  type ValueType,
} from './column-format.ts';
import type { SeriesList } from './series-list.ts';
import { ByteOutput } from './value-column.ts';

/** A column with one cell for each row. */
export interface DenseColumn {
  readonly name: string;
  readonly type: ValueType;
  /** For each row, 1 if it has a value. Undefined if all have one. */
  readonly hasValue: Uint8Array | undefined;
  /** Two integers for each row: the halves of a number, or else a boolean or a code, and any. */
  readonly cells: Int32Array;
  /** Returns the string with a code, as text or in UTF-8. Only VARCHAR needs it. */
  readonly textOf?: ((code: number) => string | Uint8Array) | undefined;
}

export interface BatchParts {
  readonly series: SeriesList;
  readonly seriesIndexes: Uint16Array;
  /** The halves of each row's time. */
  readonly times: Int32Array;
  /** Results of encodeColumn(). */
  readonly columns: readonly (readonly Uint8Array[])[];
}

export function encodeBatch(parts: BatchParts, version?: number): Uint8Array<ArrayBuffer> {
  return joined(batchPieces(parts, version));
}

/** Returns the bytes of the batch in pieces, which refer to the memory of its parts. */
export function batchPieces(
  parts: BatchParts,
  version = COLUMN_FORMAT_VERSION,
): readonly Uint8Array[] {
  const { series, seriesIndexes, times } = parts;
  const columns = parts.columns.filter(({ length }) => length > 0);
  const counts = Uint16Array.of(seriesIndexes.length, series.count, columns.length);
  const head = [Uint8Array.of(version), bytesOf(counts), series.bytes];
  return [...head, bytesOf(seriesIndexes), bytesOf(times), ...columns.flat()];
}

/**
 * Returns the bytes of the column in pieces, which may refer to its cells. A column without any
 * value has none, and is left out of its batch.
 */
export function encodeColumn(
  column: DenseColumn,
  version = COLUMN_FORMAT_VERSION,
): readonly Uint8Array[] {
  const { name, type, cells } = column;
  const rows = cells.length / 2;
  const hasValue = column.hasValue?.includes(0) ? column.hasValue : undefined;
  if (rows === 0 || hasValue?.includes(1) === false) return [];
  const head = new ByteOutput(4 + 3 * name.length + Math.ceil(rows / 8));
  head.string(name);
  head.u8(COLUMN_TYPES.indexOf(type) + 1);
  head.u8(hasValue ? 1 : 0);
  if (hasValue) head.raw(bitmapOf(hasValue));
  const present = hasValue ? presentCells(cells, hasValue) : cells;
  if (VALUE_BYTES[type] === 8) return [head.written, bytesOf(present)];
  if (type === 'VARCHAR')
    return [head.written, ...encodeTexts(present, column.textOf!, version === 1 ? 2 : 4)];
  const booleans = new Uint8Array(present.length / 2);
  for (let at = 0; at < booleans.length; at++) booleans[at] = present[2 * at]!;
  return [head.written, booleans];
}

function encodeTexts(
  cells: Int32Array,
  textOf: (code: number) => string | Uint8Array,
  lengthBytes: 2 | 4,
): readonly Uint8Array[] {
  const indexes = new Uint16Array(cells.length / 2);
  const indexOfCode = new Map<number, number>();
  const texts: (string | Uint8Array)[] = [];
  let bytesMax = 2;
  for (let at = 0; at < indexes.length; at++) {
    const code = cells[2 * at]!;
    let index = at > 0 && code === cells[2 * at - 2] ? indexes[at - 1] : indexOfCode.get(code);
    if (index === undefined) {
      const text = textOf(code);
      index = texts.push(text) - 1;
      indexOfCode.set(code, index);
      bytesMax += 4 + text.length * (typeof text === 'string' ? 3 : 1);
    }
    indexes[at] = index;
  }
  const dictionary = new ByteOutput(bytesMax);
  dictionary.u16(texts.length);
  for (const text of texts) {
    if (typeof text === 'string') dictionary.string(text, lengthBytes);
    else dictionary.sized(text, lengthBytes);
  }
  return [dictionary.written, bytesOf(indexes)];
}

/** Packs flags into bits, beginning with the lowest bit of the first byte. */
export function bitmapOf(hasValue: Uint8Array): Uint8Array {
  const bitmap = new Uint8Array(Math.ceil(hasValue.length / 8));
  for (let row = 0; row < hasValue.length; row++) bitmap[row >> 3]! |= hasValue[row]! << (row & 7);
  return bitmap;
}

function presentCells(cells: Int32Array, hasValue: Uint8Array): Int32Array {
  const present = new Int32Array(cells.length);
  let end = 0;
  for (let row = 0; row < hasValue.length; row++) {
    // The next row overwrites a NULL, which saves a branch that could not be predicted.
    present[end] = cells[2 * row]!;
    present[end + 1] = cells[2 * row + 1]!;
    end += 2 * hasValue[row]!;
  }
  return present.subarray(0, end);
}
