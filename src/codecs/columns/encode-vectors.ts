/**
 * Encodes whole columns as a column batch (column-format.ts), for producers whose rows are vectors
 * already. The caller keeps the batch within the limits of the format.
 */

import { joined } from '../../base/bytes/bytes.ts';
import {
  COLUMN_FORMAT_VERSION,
  COLUMN_TYPES,
  VALUE_BYTES,
  type ValueType,
} from './column-format.ts';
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

const ASCII_MAX = 0x7f;
const encoder = new TextEncoder();

/** Builds the series dictionary of a batch. It may list a series more than once. */
export class SeriesList {
  /** Stands for this list in an EncodedSeries, which then does not keep its memory. */
  readonly token = {};
  count = 0;
  /** The size of the complete series. */
  size = 0;
  #bytes = new Uint8Array(1024);
  #end = 2;

  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.size);
  }

  /** The size of the strings that have been added to the current series. */
  get openBytes(): number {
    return this.#end - this.size - 2;
  }

  /** Adds the measure name, or the name or the value of a dimension, to the current series. */
  addText(text: string): void {
    const bytes = this.#reserve(2 + 3 * text.length);
    const start = this.#end + 2;
    let length = 0;
    while (length < text.length && text.charCodeAt(length) <= ASCII_MAX)
      bytes[start + length] = text.charCodeAt(length++);
    if (length < text.length) length = encoder.encodeInto(text, bytes.subarray(start)).written;
    this.#setLength(this.#end, length);
    this.#end = start + length;
  }

  /** Completes the current series, and returns its index. */
  close(): number {
    this.#setLength(this.size, this.openBytes);
    this.size = this.#end;
    this.#end += 2;
    return this.count++;
  }

  /** Adds a whole series, given as the bytes of an EncodedSeries, and returns its index. */
  add(series: Uint8Array): number {
    this.#reserve(series.length).set(series, this.#end);
    this.#end += series.length;
    return this.close();
  }

  #setLength(at: number, length: number): void {
    this.#bytes[at] = length;
    this.#bytes[at + 1] = length >>> 8;
  }

  #reserve(more: number): Uint8Array {
    if (this.#end + more > this.#bytes.length) {
      const larger = new Uint8Array(2 * (this.#end + more));
      larger.set(this.#bytes);
      this.#bytes = larger;
    }
    return this.#bytes;
  }
}

/** `columns` are results of encodeColumn(), and `times` has the halves of each row's time. */
export function encodeBatch(
  parts: {
    readonly series: SeriesList;
    readonly seriesIndexes: Uint16Array;
    readonly times: Int32Array;
    readonly columns: readonly (readonly Uint8Array[])[];
  },
  version = COLUMN_FORMAT_VERSION,
): Uint8Array<ArrayBuffer> {
  const { series, seriesIndexes, times } = parts;
  const columns = parts.columns.filter(({ length }) => length > 0);
  const counts = Uint16Array.of(seriesIndexes.length, series.count, columns.length);
  const head = [Uint8Array.of(version), bytesOf(counts), series.bytes];
  return joined([...head, bytesOf(seriesIndexes), bytesOf(times), ...columns.flat()]);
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
    if (hasValue[row] === 0) continue;
    present[end++] = cells[2 * row]!;
    present[end++] = cells[2 * row + 1]!;
  }
  return present.subarray(0, end);
}

/** Typed arrays are little-endian on all supported platforms. */
function bytesOf({ buffer, byteOffset, byteLength }: ArrayBufferView): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}
