/**
 * Applies the data model of a batch load to CSV rows. A row yields one record for each mapping that
 * applies to it, and the records become column batches, in which their id is their line.
 *
 * Empty fields and null markers are absent values. An invalid row is rejected with a reason that
 * quotes the first such value.
 */

import { BytesCache } from '../../base/bytes/bytes-cache.ts';
import { BATCH_LOAD_QUOTED_CHARS_MAX } from '../../base/limits/batch-load.ts';
import { MEASURE_VALUE_BYTES_MAX } from '../../base/limits/write.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { multiplyInt64, parseInt64 } from '../../base/numbers/int64.ts';
import { measureNameError } from '../../catalog/api.ts';
import {
  type BuiltRecord,
  ColumnWriter,
  CsvColumns,
  EncodedSeries,
  UNNAMED,
  type ValueColumn,
  type ValueField,
  type ValueType,
} from '../../codecs/columns/api.ts';
import type { CsvReader } from '../../codecs/csv/api.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import { readTime, UTC } from '../../import/api.ts';
import { MULTI, NOTHING_MEASURED, readValue, typeName } from '../../ingest/api.ts';
import type { LoadPlan } from './load-plan.ts';

/** What the rows with the same dimensions and the same measure name column share. */
interface RowSeries {
  /** The size of the names and values of its dimensions. */
  readonly textBytes: number;
  /** The text of the measure name column, if there is one. */
  readonly measureName: string | undefined;
  /** The mappings that apply to the rows, and the series of each one that has had a record. */
  readonly measures: readonly BoundMeasure[];
  readonly encoded: (EncodedSeries | undefined)[];
  readonly error: string | undefined;
}

interface BoundMeasure {
  /** The measure name of its records, unless they take it from the row. */
  readonly name: string | undefined;
  readonly fields: readonly BoundField[];
}

interface BoundField extends ValueField {
  readonly source: string;
  readonly type: number;
}

export interface ModelRowsOptions {
  readonly plan: LoadPlan;
  /** The columns of the file, which has all that the plan needs. */
  readonly header: readonly string[];
  /** Columns that are not in the file, with the value that all its rows have; undefined for none. */
  readonly fixed?: ReadonlyMap<string, string | undefined> | undefined;
  /** Whether a quoted empty string is an empty dimension rather than a missing one. */
  readonly hasEmptyTexts?: boolean;
  /** Called for each row or record that cannot be parsed. */
  readonly onError: (reason: string, lines: readonly [number, number]) => void;
}

const QUOTE = '"';
const NO_DIMENSION = 'At least one dimension is required for a record.';

/** Rows to process before yielding to the event loop, if they are narrow: about 1 ms of work. */
const ROWS_PER_TURN_MAX = 1000;
/** Values to process before yielding. It limits the work for wide rows. */
const VALUES_PER_TURN = 20_000;
/** The fixed cost of a record, in values. */
const RECORD_VALUES = 10;
/** The heap memory of a RowSeries or of an EncodedSeries, without its text. */
const OBJECT_BYTES = 200;

export class ModelRows {
  /** Has the records of the rows that have been read. */
  readonly writer = new ColumnWriter();
  /** The number of rows after which the caller should yield to the event loop. */
  readonly rowsPerTurn: number;
  readonly #options: ModelRowsOptions;
  readonly #columns: CsvColumns<BoundField, RowSeries>;
  readonly #series = new BytesCache<RowSeries>(seriesCaches, ({ measures, textBytes }, account) =>
    account.charge(OBJECT_BYTES + measures.length * (OBJECT_BYTES + textBytes)),
  );
  readonly #timeAt: number;
  /** The series columns: their positions, or their constant values if they are not in the file. */
  readonly #seriesSources: readonly (number | string)[];
  /** The mappings by the measure name that selects them; undefined is the key for all rows. */
  readonly #measures = new Map<string | undefined, BoundMeasure[]>();
  /** Error messages by cause, so that all rows with the same error share one message. */
  readonly #reasons = new Map<string, string>();

  constructor(options: ModelRowsOptions) {
    const { plan, header } = options;
    // If a name occurs twice, its first column is used.
    const indexes = new Map(header.map((name, at) => [name, at] as const).reverse());
    const indexOf = (source: string): number => indexes.get(source) ?? -1;
    this.#options = options;
    this.#timeAt = indexOf(plan.timeColumn);
    const named = plan.measureNameColumn === undefined ? [] : [plan.measureNameColumn];
    const sources = [...plan.dimensions.map(({ source }) => source), ...named];
    this.#seriesSources = sources.map((source) =>
      options.fixed?.has(source) ? (options.fixed.get(source) ?? '') : indexOf(source),
    );
    for (const measure of plan.measures) {
      const fields = measure.values.map(({ source, name, type }) => {
        const column = measure.type === MULTI ? name : UNNAMED;
        const values = this.writer.column(column, typeName(type).toUpperCase() as ValueType);
        const hasPlainNumbers = values.type === 'DOUBLE' || values.type === 'BIGINT';
        return { at: indexOf(source), values, hasPlainNumbers, source, type };
      });
      const selected = this.#measures.get(measure.selects) ?? [];
      this.#measures.set(measure.selects, selected);
      selected.push({ name: measure.name, fields });
    }
    this.#columns = new CsvColumns(this.writer, {
      timeAt: this.#timeAt,
      seriesFields: this.#seriesSources.filter((source) => typeof source === 'number'),
      quote: QUOTE,
      seriesCache: this.#series,
      readTime: (bytes, start, end) => this.#readTime(bytes, start, end, this.writer.time),
      readValue: (reader, field) => this.#readValue(reader, field),
      readSeries: (reader) => this.#readSeries(reader),
    });
    const mappedValues = [...this.#measures.values()].reduce((most, selected) => {
      return Math.max(
        most,
        sumOf(selected, ({ fields }) => RECORD_VALUES + fields.length),
      );
    }, 0);
    const rowValues = Math.max(header.length, sources.length + mappedValues);
    this.rowsPerTurn = Math.min(ROWS_PER_TURN_MAX, Math.ceil(VALUES_PER_TURN / rowValues));
  }

  /** It must be called when the reader has got further bytes, or is another one. */
  forgetRows(): void {
    this.#columns.forgetRows();
  }

  /** Makes later errors quote values of later rows. */
  forgetErrors(): void {
    this.#reasons.clear();
  }

  /** Frees the memory in which it remembers series. */
  forgetSeries(): void {
    this.#series.clear();
  }

  /** Adds the records of the reader's row to the writer. Returns their number, with rejected ones. */
  read(reader: CsvReader): number {
    const error = reader.fault ?? this.#widthError(reader);
    if (error !== undefined) return this.#reject(reader, error);
    const series = this.#columns.seriesOf(reader)!;
    if (series.error !== undefined) return this.#reject(reader, series.error);
    let records = 0;
    for (let at = 0; at < series.measures.length; at++)
      records += this.#readRecord(reader, series, at);
    if (records > 0) return records;
    const isMapped = series.measures.length > 0;
    const unmapped = `No mapping has the measure name '${series.measureName}'.`;
    return this.#reject(reader, isMapped ? NOTHING_MEASURED : unmapped);
  }

  /** Applies one mapping. Returns 0 if the row has none of its values, and otherwise 1. */
  #readRecord(reader: CsvReader, series: RowSeries, at: number): number {
    const { name, fields } = series.measures[at]!;
    if (!this.#columns.beginRow(reader)) return this.#reject(reader, this.#timeError(reader));
    for (const field of fields)
      if (!this.#columns.addValue(reader, field))
        return this.#reject(reader, this.#valueError(reader, field));
    if (this.writer.isRowEmpty) return 0;
    series.encoded[at] ??= new EncodedSeries(
      name ?? series.measureName ?? '',
      this.#dimensionsOf(reader),
    );
    const error = this.writer.endRow(series.encoded[at], reader.line);
    return error === undefined ? 1 : this.#reject(reader, error);
  }

  /**
   * Reports a rejected row and returns 1. Returns 0 for a blank row, which spreadsheets often add.
   */
  #reject(reader: CsvReader, reason: string): number {
    if (reader.fault === undefined && isEmpty(reader)) return 0;
    this.#options.onError(reason, [reader.line, reader.lastLine]);
    return 1;
  }

  /** A separator too many is common at the end of lines; other differences shift the values. */
  #widthError(reader: CsvReader): string | undefined {
    const { header } = this.#options;
    const { fields, starts, ends } = reader;
    if (fields === header.length) return undefined;
    let last = fields;
    while (last > header.length && ends[last - 1]! <= starts[last - 1]!) last--;
    if (last === header.length) return undefined;
    return this.#reason('width', () => {
      return `The row has ${fields} columns, but the header has ${header.length}.`;
    });
  }

  #readSeries(reader: CsvReader): RowSeries {
    const { plan } = this.#options;
    const dimensions = this.#dimensionsOf(reader);
    const column = plan.measureNameColumn;
    const measureName =
      column === undefined ? undefined : (this.#seriesText(reader, plan.dimensions.length) ?? '');
    let error = dimensions.length === 0 ? NO_DIMENSION : undefined;
    if (measureName === '') error ??= `The measure name column '${column}' is empty.`;
    else if (measureName !== undefined) error ??= measureNameError(measureName);
    // A valid model does not mix mappings for all rows with those for one measure name.
    const measures = this.#measures.get(measureName) ?? this.#measures.get(undefined) ?? [];
    const textBytes = sumOf(dimensions, ({ Name, Value }) => Name.length + Value.length);
    return { textBytes, measureName, measures, encoded: new Array(measures.length), error };
  }

  #dimensionsOf(reader: CsvReader): BuiltRecord['Dimensions'] {
    return this.#options.plan.dimensions.flatMap(({ name: Name }, at) => {
      const Value = this.#seriesText(reader, at);
      return Value === undefined ? [] : [{ Name, Value }];
    });
  }

  /** Returns the value of one of the series columns, or undefined if it is missing. */
  #seriesText(reader: CsvReader, at: number): string | undefined {
    const field = this.#seriesSources[at]!;
    if (typeof field === 'string') return field || undefined;
    const [start, end] = [reader.starts[field]!, reader.ends[field]!];
    const isQuoted = end === start && reader.bytes[start - 1] === QUOTE.charCodeAt(0);
    return end > start || (isQuoted && this.#options.hasEmptyTexts)
      ? reader.text(field)
      : undefined;
  }

  /** Unlike WriteRecords, a load accepts timestamps before 1970. */
  #readTime(bytes: Uint8Array, start: number, end: number, column: ValueColumn): boolean {
    const { i32, count } = column;
    return parseInt64(bytes, start, end, i32, count)
      ? multiplyInt64(i32, count, this.#options.plan.nanosPerUnit)
      : readTimeText(bytes, start, end, column);
  }

  #readValue(reader: CsvReader, { at, values, type }: BoundField) {
    const { bytes } = reader;
    const [start, end] = [reader.starts[at]!, reader.ends[at]!];
    if (!(end > start)) return 'missing';
    let isRead: boolean;
    if (values.type === 'TIMESTAMP') isRead = this.#readTime(bytes, start, end, values);
    else if (values.type === 'VARCHAR')
      isRead = end - start <= MEASURE_VALUE_BYTES_MAX && values.set(reader.text(at)) === undefined;
    else {
      // Programs write a column of integers as decimals when one of them is missing.
      const until = values.type === 'BIGINT' ? endOfWhole(bytes, start, end) : end;
      isRead = readValue(bytes, start, until, { cells: values, cell: values.count, type });
    }
    return isRead ? 'set' : 'invalid';
  }

  #timeError({ bytes, starts, ends }: CsvReader): string {
    return this.#reason('time', () => {
      const { timeColumn, timeUnit } = this.#options.plan;
      const [start, end] = [starts[this.#timeAt]!, ends[this.#timeAt]!];
      const found = end > start ? `is ${quoted(bytes, start, end)}` : 'is empty';
      const unit = timeUnit.toLowerCase();
      return `Invalid time for record: '${timeColumn}' ${found}, not a whole number of ${unit}.`;
    });
  }

  #valueError(
    { bytes, starts, ends }: CsvReader,
    { at, values, source, type }: BoundField,
  ): string {
    return this.#reason(`value ${at} ${values.type}`, () => {
      const value = quoted(bytes, starts[at]!, ends[at]!);
      const isComma = values.type === 'DOUBLE' && /^"[-+]?\d+,\d+"$/.test(value);
      return (
        `Invalid value for ${typeName(type)} measure value type in '${source}', such as ` +
        `${value}.${isComma ? ' Decimals need a point instead of the comma.' : ''}`
      );
    });
  }

  #reason(about: string, make: () => string): string {
    let reason = this.#reasons.get(about);
    if (reason === undefined) {
      reason = make();
      this.#reasons.set(about, reason);
    }
    return reason;
  }
}

const DASH = 0x2d;
const YEAR_DIGITS = 4;
/** Length of a date with hours, minutes and seconds. Times without them may be meant otherwise. */
const TIME_LENGTH_MIN = 19;

/** Parses a timestamp in the format of query results and UNLOAD: 2026-12-18 08:00:00.000000000. */
function readTimeText(
  bytes: Uint8Array,
  start: number,
  end: number,
  { i64, count }: ValueColumn,
): boolean {
  const length = end - start;
  if (bytes[start + YEAR_DIGITS] !== DASH || length < TIME_LENGTH_MIN) return false;
  if (length > BATCH_LOAD_QUOTED_CHARS_MAX) return false;
  const text = Buffer.from(bytes.buffer, bytes.byteOffset + start, length).toString();
  const read = readTime(text, { zone: UTC });
  if (!('nanos' in read)) return false;
  i64[count] = BigInt(read.nanos);
  return true;
}

const POINT = 0x2e;
const ZERO = 0x30;

/** The end of a whole number without the zeros behind its decimal point. */
function endOfWhole(bytes: Uint8Array, start: number, end: number): number {
  let at = end;
  while (at > start && bytes[at - 1] === ZERO) at--;
  return at > start + 1 && at < end && bytes[at - 1] === POINT ? at - 1 : end;
}

function quoted(bytes: Uint8Array, start: number, end: number): string {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString();
  const isLong = text.length > BATCH_LOAD_QUOTED_CHARS_MAX;
  return JSON.stringify(isLong ? `${text.slice(0, BATCH_LOAD_QUOTED_CHARS_MAX)}…` : text);
}

function isEmpty(reader: CsvReader): boolean {
  for (let field = 0; field < reader.fields; field++) {
    if (reader.text(field).trim() !== '') return false;
  }
  return true;
}
