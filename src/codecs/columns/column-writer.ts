/**
 * Encodes rows as column batches (column-format.ts), and starts a new batch before a limit of the
 * format or of a request is reached.
 *
 *   writer.beginRow();
 *   writer.time.set(nanos);
 *   column.set(value); writer.include(column);      for each value
 *   writer.endRow(series, id);                      unless the row is abandoned
 */

import { bytesOf } from '../../base/bytes/bytes.ts';
import {
  COLUMN_BATCH_COLUMNS_MAX,
  COLUMN_BATCH_NAME_BYTES_MAX,
  COLUMN_BATCH_ROWS_MAX,
} from '../../base/limits/batch-load.ts';
import {
  ATTRIBUTES_PER_TABLE_MAX,
  LABEL_BYTES_MAX,
  ROW_BYTES_MAX,
} from '../../base/limits/write.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { BuiltRecord } from './built-record.ts';
import {
  COLUMN_FORMAT_VERSION,
  type ColumnBatch,
  UNNAMED,
  type ValueType,
} from './column-format.ts';
import { EncodedSeries, SeriesList } from './series-list.ts';
import { ByteOutput, ValueColumn } from './value-column.ts';

/** With one more row and all bitmaps, a batch of this size still fits in a request of 5 MB. */
const BATCH_BYTES = 1024 * 1024;
const BATCHES_HELD_MAX = 8;
const HEADER_BYTES = 7;

type Dimensions = BuiltRecord['Dimensions'];

export class ColumnWriter {
  readonly time = new ValueColumn('time', 'TIMESTAMP');
  /** All columns in the order of their creation, which is their order in a batch. */
  readonly #columns: ValueColumn[] = [];
  readonly #columnsByName = new Map<string, ValueColumn[]>();
  readonly #seriesCache = new WeakMap<Dimensions, Map<string, EncodedSeries>>();
  /** The columns of the current row. Only the first `#width` entries count. */
  readonly #row: ValueColumn[] = [];
  #width = 0;
  readonly #series = new SeriesList();
  readonly #seriesIndexes = new Uint16Array(COLUMN_BATCH_ROWS_MAX);
  readonly #ids = new Int32Array(COLUMN_BATCH_ROWS_MAX);
  #rows = 0;
  #usedColumns = 0;
  /** The size of the batch without its series. */
  #bytes = HEADER_BYTES;
  #batches: ColumnBatch[] = [];

  #hasEmptyRow = false;
  /** Whether rows without values are stored too. */
  keepsEmpty = false;

  /** Whether the current row has no value. */
  get isRowEmpty(): boolean {
    return this.#width === 0;
  }

  /** Whether so many bytes have collected that they should be taken, as happens with long rows. */
  get isLarge(): boolean {
    return this.#batches.length >= BATCHES_HELD_MAX;
  }

  column(name: string, type: ValueType): ValueColumn {
    const namesakes = this.#columnsByName.get(name) ?? [];
    for (const column of namesakes) if (column.type === type) return column;
    const column = new ValueColumn(name, type);
    this.#columnsByName.set(name, [...namesakes, column]);
    this.#columns.push(column);
    return column;
  }

  /** Series are cached by the identity of `dimensions`. */
  series(measureName: string, dimensions: Dimensions): EncodedSeries {
    let byName = this.#seriesCache.get(dimensions);
    if (byName === undefined) {
      byName = new Map();
      this.#seriesCache.set(dimensions, byName);
    }
    let series = byName.get(measureName);
    if (series === undefined) {
      series = new EncodedSeries(measureName, dimensions);
      byName.set(measureName, series);
    }
    return series;
  }

  beginRow(): void {
    this.#width = 0;
  }

  include(column: ValueColumn): void {
    this.#row[this.#width++] = column;
  }

  /** Adds the current row. Returns an error message instead if it cannot be encoded. */
  endRow(series: EncodedSeries, id: number): string | undefined {
    const error = this.#rowError(series);
    if (error !== undefined) return error;
    const row = this.#rows++;
    this.#ids[row] = id;
    this.#seriesIndexes[row] = this.#series.indexOf(series);
    let bytes = this.#bytes + 2 + this.time.commit(row);
    for (let at = 0; at < this.#width; at++) {
      const column = this.#row[at]!;
      if (column.count === 0) this.#usedColumns++;
      bytes += column.commit(row);
    }
    this.#bytes = bytes;
    this.#hasEmptyRow ||= this.keepsEmpty && this.#width === 0;
    const isWide = this.#usedColumns > COLUMN_BATCH_COLUMNS_MAX - ATTRIBUTES_PER_TABLE_MAX;
    const isLong = bytes + this.#series.size > BATCH_BYTES;
    if (isWide || isLong || row + 1 === COLUMN_BATCH_ROWS_MAX) this.#closeBatch();
    return undefined;
  }

  /** Adds a record. Returns an error message instead if it cannot be encoded. */
  addRecord(record: BuiltRecord, id: number): string | undefined {
    const { MeasureValueType: Type, MeasureValue: Value = '', MeasureValues = [] } = record;
    this.beginRow();
    const timeError = this.time.set(record.Time);
    if (timeError !== undefined) return `The time ${timeError}.`;
    for (const value of Type === 'MULTI' ? MeasureValues : [{ Name: UNNAMED, Value, Type }]) {
      const column = this.column(value.Name, value.Type);
      const error = column.set(value.Value);
      if (error !== undefined) return `The value of ${value.Name || record.MeasureName} ${error}.`;
      this.include(column);
    }
    return this.endRow(this.series(record.MeasureName, record.Dimensions), id);
  }

  /** Returns the rows that were added since the last call. */
  take(): ColumnBatch[] {
    if (this.#rows > 0) this.#closeBatch();
    const batches = this.#batches;
    this.#batches = [];
    return batches;
  }

  #rowError(series: EncodedSeries): string | undefined {
    if (series.isTooLarge) {
      return `The dimensions and the measure name take more than ${LABEL_BYTES_MAX} bytes.`;
    }
    if (this.#width > ATTRIBUTES_PER_TABLE_MAX) {
      return `A multi-measure record can have at most ${ATTRIBUTES_PER_TABLE_MAX} measure values.`;
    }
    let chars = 0;
    for (let at = 0; at < this.#width; at++) {
      chars += this.#row[at]!.textLength;
      if (!this.#row[at]!.hasLongName) continue;
      return `The name of a measure is longer than ${COLUMN_BATCH_NAME_BYTES_MAX} bytes.`;
    }
    if (3 * chars <= ROW_BYTES_MAX) return undefined;
    const size = sumOf(this.#row.slice(0, this.#width), ({ textBytes }) => textBytes);
    return size > ROW_BYTES_MAX ? `The measures take more than ${ROW_BYTES_MAX} bytes.` : undefined;
  }

  #closeBatch(): void {
    const rows = this.#rows;
    const bitmapBytes = this.#usedColumns * Math.ceil(rows / 8);
    const output = new ByteOutput(this.#bytes + this.#series.size + bitmapBytes);
    const isNewer = this.#hasEmptyRow || this.#columns.some((column) => column.version > 1);
    const version = isNewer ? COLUMN_FORMAT_VERSION : 1;
    this.#hasEmptyRow = false;
    output.u8(version);
    output.u16(rows);
    output.u16(this.#series.count);
    output.u16(this.#usedColumns);
    output.raw(this.#series.bytes);
    output.raw(bytesOf(this.#seriesIndexes.subarray(0, rows)));
    this.time.writeValuesTo(output);
    for (const column of this.#columns) if (column.count > 0) column.writeTo(output, rows, version);
    this.#batches.push({ bytes: output.written, ids: this.#ids.slice(0, rows) });
    this.#series.clear();
    this.#rows = 0;
    this.#usedColumns = 0;
    this.#bytes = HEADER_BYTES;
  }
}
