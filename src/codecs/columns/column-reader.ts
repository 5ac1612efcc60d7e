/**
 * Validates a column batch (column-format.ts) and locates its contents. Once a reader exists, every
 * offset and index in the batch is in range. The rules for names and records are not checked here.
 */
import { type ServiceError, validation } from '../../base/errors.ts';
import {
  COLUMN_BATCH_COLUMNS_MAX,
  COLUMN_BATCH_NAME_BYTES_MAX,
  COLUMN_BATCH_ROWS_MAX,
  COLUMN_BATCH_SERIES_BYTES_MAX,
} from '../../base/limits/batch-load.ts';
import type { BuiltRecord } from './built-record.ts';
import {
  COLUMN_FORMAT_VERSION,
  COLUMN_TYPES,
  UNNAMED,
  VALUE_BYTES,
  type ValueType,
} from './column-format.ts';

/** Bytes that are validated between two pauses, which is at most a few milliseconds of work. */
const BYTES_PER_STEP = 64 * 1024;

/** The number of bits that are set in each byte. */
const SET_BITS = new Uint8Array(256);
for (let byte = 1; byte < 256; byte++) SET_BITS[byte] = SET_BITS[byte >> 1]! + (byte & 1);

const NO_TEXTS = new Int32Array(0);
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export interface BatchColumn {
  readonly name: string;
  readonly type: ValueType;
  /** The offset of the validity bitmap, or -1 if every row has a value. */
  readonly bitmapAt: number;
  readonly valuesAt: number;
  readonly valueBytes: number;
  /** The number of rows that have a value. */
  readonly values: number;
  /** Empty in a reader from ofChecked(). */
  readonly dictionary: readonly string[];
  /** For each string of the dictionary, the offset of its UTF-8 bytes and the offset after them. */
  readonly textRanges: Int32Array;
}

export class ColumnReader {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  version = 1;
  rows = 0;
  /** The offset of each series, followed by that of the rows' series indexes. */
  readonly seriesOffsets: number[] = [];
  seriesIndexesAt = 0;
  timesAt = 0;
  readonly columns: BatchColumn[] = [];
  #at = 0;
  #pausedAt = 0;
  readonly #isChecked: boolean;

  private constructor(bytes: Uint8Array, isChecked = false) {
    this.bytes = bytes;
    this.#isChecked = isChecked;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  }

  /** Throws ValidationException for a malformed batch. A server yields its thread in `pause`. */
  static async open(bytes: Uint8Array, pause?: () => Promise<void>): Promise<ColumnReader> {
    const reader = new ColumnReader(bytes);
    for (const _ of reader.#read()) await pause?.();
    return reader;
  }

  /** Locates the contents of a batch that is known to be valid, and decodes no strings. */
  static ofChecked(bytes: Uint8Array): ColumnReader {
    const reader = new ColumnReader(bytes, true);
    Array.from(reader.#read());
    return reader;
  }

  /** Returns a reader with its own copy of the bytes. */
  detached(): ColumnReader {
    const { version, rows, seriesOffsets, seriesIndexesAt, timesAt, columns } = this;
    const places = { version, rows, seriesOffsets, seriesIndexesAt, timesAt, columns };
    return Object.assign(new ColumnReader(new Uint8Array(this.bytes)), places);
  }

  hasValue({ bitmapAt }: Pick<BatchColumn, 'bitmapAt'>, row: number): boolean {
    return bitmapAt < 0 || (this.bytes[bitmapAt + (row >> 3)]! & (1 << (row & 7))) !== 0;
  }

  seriesIndex(row: number): number {
    return this.view.getUint16(this.seriesIndexesAt + 2 * row, true);
  }

  /** Decodes a series. Throws ValidationException if its strings are malformed. */
  series(index: number): Pick<BuiltRecord, 'MeasureName' | 'Dimensions'> {
    const end = this.seriesOffsets[index + 1]!;
    this.#at = this.seriesOffsets[index]! + 2;
    const MeasureName = this.#string();
    const Dimensions: BuiltRecord['Dimensions'] = [];
    while (this.#at < end) Dimensions.push({ Name: this.#string(), Value: this.#string() });
    if (this.#at > end) throw malformed(`the strings of series ${index} exceed its length`);
    return { Dimensions, MeasureName };
  }

  *#read(): Generator<void> {
    const version = this.#u8();
    if (version < 1 || version > COLUMN_FORMAT_VERSION)
      throw malformed(`version ${version} is not supported`);
    this.version = version;
    const rows = this.#count('rows', COLUMN_BATCH_ROWS_MAX);
    const series = this.#count('series', rows);
    const columns = this.#count('columns', COLUMN_BATCH_COLUMNS_MAX);
    this.rows = rows;
    for (let index = 0; index < series; index++) {
      this.seriesOffsets.push(this.#at);
      this.#skip(this.#count('bytes in a series', COLUMN_BATCH_SERIES_BYTES_MAX));
    }
    this.seriesOffsets.push(this.#at);
    this.seriesIndexesAt = this.#skip(2 * rows);
    if (!this.#isChecked) this.#checkSeriesIndexes(series);
    this.timesAt = this.#skip(8 * rows);
    for (let index = 0; index < columns; index++) {
      this.columns.push(yield* this.#column(index));
      if (this.#isPauseDue()) yield;
    }
    if (this.#at < this.bytes.length) throw malformed('there are bytes after the last column');
  }

  #checkSeriesIndexes(series: number): void {
    for (let row = 0; row < this.rows; row++) {
      if (this.seriesIndex(row) >= series) throw malformed(`row ${row} has an unknown series`);
    }
  }

  *#column(index: number): Generator<void, BatchColumn> {
    const name = this.#string(COLUMN_BATCH_NAME_BYTES_MAX);
    const type = COLUMN_TYPES[this.#u8() - 1];
    if (type === undefined) throw malformed(`column ${index} has an unknown type`);
    const hasBitmap = this.#u8();
    if (hasBitmap > 1) throw malformed(`column ${index} has an unknown validity encoding`);
    const bitmapAt = hasBitmap === 1 ? this.#skip(Math.ceil(this.rows / 8)) : -1;
    const values = bitmapAt < 0 ? this.rows : this.#countValues(bitmapAt);
    const dictionary: string[] = [];
    const strings = type === 'VARCHAR' ? this.#count('strings in a dictionary', values) : 0;
    const textRanges = strings === 0 ? NO_TEXTS : new Int32Array(2 * strings);
    for (let code = 0; code < strings; code++) {
      const bytes = this.version === 1 ? this.#count('bytes', 0xffff) : this.#u32();
      textRanges[2 * code] = this.#at;
      if (this.#isChecked) this.#skip(bytes);
      else dictionary.push(this.#text(bytes));
      textRanges[2 * code + 1] = this.#at;
      if (this.#isPauseDue()) yield;
    }
    const valueBytes = VALUE_BYTES[type];
    const valuesAt = this.#skip(values * valueBytes);
    const column = { name, type, bitmapAt, valuesAt, valueBytes, values, dictionary, textRanges };
    if (!this.#isChecked && !this.#hasValidValues(column))
      throw malformed(`column ${index} has an invalid ${type}`);
    return column;
  }

  #countValues(bitmapAt: number): number {
    const { bytes, rows } = this;
    const end = bitmapAt + (rows >> 3);
    let values = rows % 8 === 0 ? 0 : SET_BITS[bytes[end]! & ((1 << (rows % 8)) - 1)]!;
    for (let at = bitmapAt; at < end; at++) values += SET_BITS[bytes[at]!]!;
    return values;
  }

  #hasValidValues({ type, valuesAt, dictionary }: BatchColumn): boolean {
    const { view } = this;
    const end = this.#at;
    let at = valuesAt;
    if (type === 'DOUBLE' && this.version === 1)
      while (at < end && Number.isFinite(view.getFloat64(at, true))) at += 8;
    else if (type === 'BOOLEAN') while (at < end && view.getUint8(at) <= 1) at++;
    else if (type !== 'VARCHAR') return true;
    else while (at < end && view.getUint16(at, true) < dictionary.length) at += 2;
    return at === end;
  }

  #isPauseDue(): boolean {
    if (this.#at - this.#pausedAt < BYTES_PER_STEP) return false;
    this.#pausedAt = this.#at;
    return true;
  }

  /** Advances past some bytes, and returns their offset. */
  #skip(length: number): number {
    const at = this.#at;
    if (at + length > this.bytes.length) throw malformed('it ends too early');
    this.#at += length;
    return at;
  }

  #u8(): number {
    return this.bytes[this.#skip(1)]!;
  }

  #count(what: string, max: number): number {
    const count = this.view.getUint16(this.#skip(2), true);
    if (count > max) throw malformed(`it has ${count} ${what}, but at most ${max} are allowed`);
    return count;
  }

  #string(bytesMax = 0xffff): string {
    return this.#text(this.#count('bytes in a name', bytesMax));
  }

  #u32(): number {
    return this.view.getUint32(this.#skip(4), true);
  }

  #text(bytes: number): string {
    const at = this.#skip(bytes);
    try {
      return decoder.decode(this.bytes.subarray(at, this.#at));
    } catch {
      throw malformed(`the string at offset ${at} is not UTF-8`);
    }
  }
}

function malformed(problem: string): ServiceError {
  return validation(`The column batch is malformed: ${problem}.`);
}

/** Converts a batch of a ColumnWriter to WriteRecords records, with times in nanoseconds. */
export async function recordsOf(bytes: Uint8Array): Promise<BuiltRecord[]> {
  const reader = await ColumnReader.open(bytes);
  const { view, columns } = reader;
  const series = reader.seriesOffsets.slice(1).map((_, index) => reader.series(index));
  const offsets = columns.map(({ valuesAt }) => valuesAt);
  return Array.from({ length: reader.rows }, (_, row): BuiltRecord => {
    const MeasureValues: NonNullable<BuiltRecord['MeasureValues']> = [];
    for (const [at, column] of columns.entries()) {
      if (!reader.hasValue(column, row)) continue;
      const Value = valueText(view, offsets[at]!, column);
      MeasureValues.push({ Name: column.name, Value, Type: column.type });
      offsets[at]! += column.valueBytes;
    }
    const { Dimensions, MeasureName } = series[reader.seriesIndex(row)]!;
    const Time = String(view.getBigInt64(reader.timesAt + 8 * row, true));
    const [first] = MeasureValues;
    return first?.Name === UNNAMED
      ? { Dimensions, MeasureName, MeasureValue: first.Value, MeasureValueType: first.Type, Time }
      : { Dimensions, MeasureName, MeasureValues, MeasureValueType: 'MULTI', Time };
  });
}

function valueText(view: DataView, at: number, { type, dictionary }: BatchColumn): string {
  if (type === 'VARCHAR') return dictionary[view.getUint16(at, true)]!;
  if (type === 'BOOLEAN') return String(view.getUint8(at) === 1);
  if (type !== 'DOUBLE') return String(view.getBigInt64(at, true));
  const value = view.getFloat64(at, true);
  return Object.is(value, -0) ? '-0' : String(value);
}
