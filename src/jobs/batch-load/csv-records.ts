/**
 * Decodes CSV rows into records, directly from the bytes into the columns of a batch:
 *
 *   row  ─┬─ dimensions, measure name   cached by their bytes: decoded once per series
 *         ├─ time                       as nanoseconds
 *         └─ values                     cells; the set of present values is a path in a trie
 *
 * Empty fields and null markers are absent values. An invalid row is rejected with a reason that
 * quotes the first such value.
 */

import { BytesCache } from '../../base/bytes/bytes-cache.ts';
import { BATCH_LOAD_QUOTED_CHARS_MAX } from '../../base/limits/batch-load.ts';
import { MEASURE_VALUE_BYTES_MAX, SERIES_BYTES_MAX } from '../../base/limits/write.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import { parseDouble, readShortDouble } from '../../base/numbers/double-text.ts';
import { multiplyInt64, parseInt64 } from '../../base/numbers/int64.ts';
import { measureNameError } from '../../catalog/api.ts';
import type { CsvReader } from '../../codecs/csv/api.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import { nextTurn } from '../../host/timers.ts';
import { readTime, UTC } from '../../import/api.ts';
import {
  type BatchWriter,
  BIGINT,
  DimensionSet,
  DOUBLE,
  MeasureShapes,
  MULTI,
  type RecordBatch,
  readValue,
  SCALAR_SHAPES,
  type ShapeNode,
  TIMESTAMP,
  typeName,
  VARCHAR,
} from '../../ingest/api.ts';
import type { Cells } from '../../memory/api.ts';
import type { LoadPlan, PlannedMeasure } from './load-plan.ts';

interface Series {
  readonly dimensions: DimensionSet;
  /** The text of the measure name column, if there is one. */
  readonly measureName: string | undefined;
  /** The mappings that apply to its rows. */
  readonly measures: readonly BoundMeasure[];
  readonly error: string | undefined;
}

interface BoundMeasure extends Pick<PlannedMeasure, 'name' | 'type'> {
  readonly sources: readonly string[];
  readonly columns: Int32Array;
  readonly types: Uint8Array;
  readonly shapes: MeasureShapes;
}

export interface CsvRecordsOptions {
  readonly plan: LoadPlan;
  /** The columns of the file, which has all that the plan needs. */
  readonly header: readonly string[];
  /** Columns that are not in the file, with the value that all its rows have; undefined for none. */
  readonly fixed?: ReadonlyMap<string, string | undefined> | undefined;
  /** Whether a quoted empty string is an empty dimension rather than a missing one. */
  readonly hasEmptyTexts?: boolean;
  readonly writer: BatchWriter;
  /** Called for each row that cannot be parsed. */
  readonly onError: (reason: string, lines: readonly [number, number]) => void;
}

const ABSENT_LENGTH = 0xffff;
const QUOTE = 0x22;
export const NOTHING_MEASURED = 'All measures of the row are missing.';
const NO_DIMENSION = 'At least one dimension is required for a record.';

/** Rows to process before yielding to the event loop, if they are narrow: about 1 ms of work. */
const ROWS_PER_TURN_MAX = 250;
/** Values to process before yielding. It limits the work for wide rows. */
const VALUES_PER_TURN = 10_000;
/** Mappings of one row to apply before yielding. Each record may add a measure to the schema. */
const MAPPINGS_PER_TURN = 300;
/** The fixed cost of a record, in values. */
const RECORD_VALUES = 10;

export class CsvRecords {
  /** The number of rows after which the caller should yield to the event loop. */
  readonly rowsPerTurn: number;
  readonly #options: CsvRecordsOptions;
  readonly #time: number;
  readonly #seriesColumns: Int32Array;
  /** The series columns: their positions, or their constant values if they are not in the file. */
  readonly #seriesSources: readonly (number | string)[];
  readonly #dimensionNames: readonly string[];
  /** The mappings by the measure name that selects them; undefined is the key for all rows. */
  readonly #measures = new Map<string | undefined, BoundMeasure[]>();
  readonly #series = new BytesCache<Series>(seriesCaches, ({ dimensions }, account) =>
    dimensions.chargeTo(account),
  );
  readonly #hasEmptyTexts: boolean;
  readonly #key = new Uint8Array(4 * SERIES_BYTES_MAX);
  readonly #keyView = new DataView(this.#key.buffer);
  /** Error messages by cause, so that all rows with the same error share one message. */
  readonly #reasons = new Map<string, string>();
  #error: string | undefined;

  constructor(options: CsvRecordsOptions) {
    const { plan, header } = options;
    // If a name occurs twice, its first column is used.
    const indexes = new Map(header.map((name, at) => [name, at] as const).reverse());
    const indexOf = (source: string): number => indexes.get(source) ?? -1;
    this.#options = options;
    this.#hasEmptyTexts = options.hasEmptyTexts ?? false;
    this.#time = indexOf(plan.timeColumn);
    this.#dimensionNames = plan.dimensions.map(({ name }) => name);
    const named = plan.measureNameColumn === undefined ? [] : [plan.measureNameColumn];
    const sources = [...plan.dimensions.map(({ source }) => source), ...named];
    this.#seriesSources = sources.map((source) =>
      options.fixed?.has(source) ? (options.fixed.get(source) ?? '') : indexOf(source),
    );
    this.#seriesColumns = Int32Array.from(
      this.#seriesSources.filter((source) => typeof source === 'number'),
    );
    for (const { selects, name, type, values } of plan.measures) {
      const selected = this.#measures.get(selects) ?? [];
      this.#measures.set(selects, selected);
      selected.push({
        name,
        type,
        sources: values.map(({ source }) => source),
        columns: new Int32Array(values.map(({ source }) => indexOf(source))),
        types: new Uint8Array(values.map(({ type }) => type)),
        shapes: new MeasureShapes(values),
      });
    }
    const mappedValues = [...this.#measures.values()].reduce((most, selected) => {
      return Math.max(
        most,
        sumOf(selected, ({ columns }) => RECORD_VALUES + columns.length),
      );
    }, 0);
    const rowValues = Math.max(header.length, sources.length + mappedValues);
    this.rowsPerTurn = Math.min(ROWS_PER_TURN_MAX, Math.ceil(VALUES_PER_TURN / rowValues));
  }

  /**
   * Adds the records of the reader's row to the writer, and returns how many there are. The result
   * is a promise if there are too many for one turn of the event loop.
   */
  read(reader: CsvReader): number | Promise<number> {
    const error = reader.fault ?? this.#widthError(reader);
    if (error !== undefined) return this.#reject(reader, error);
    const series = this.#seriesOf(reader);
    if (series.error !== undefined) return this.#reject(reader, series.error);
    if (series.measures.length > MAPPINGS_PER_TURN) return this.#readInTurns(reader, series);
    return this.#readRecords(reader, series, 0) || this.#reject(reader, this.#missing(series));
  }

  async #readInTurns(reader: CsvReader, series: Series): Promise<number> {
    let records = 0;
    for (let from = 0; from < series.measures.length; from += MAPPINGS_PER_TURN) {
      await this.#options.writer.waitForCapacity();
      await nextTurn();
      records += this.#readRecords(reader, series, from);
    }
    return records || this.#reject(reader, this.#missing(series));
  }

  /** Applies one turn's mappings. Returns the number of records, including rejected ones. */
  #readRecords(reader: CsvReader, series: Series, from: number): number {
    const until = Math.min(series.measures.length, from + MAPPINGS_PER_TURN);
    let records = 0;
    for (let i = from; i < until; i++) {
      if (this.#readRecord(reader, series, series.measures[i]!)) records++;
      else if (this.#error !== undefined) records += this.#reject(reader, this.#error);
    }
    return records;
  }

  /** Says why a row has no record at all. */
  #missing({ measureName, measures }: Series): string {
    return measures.length > 0
      ? NOTHING_MEASURED
      : `No mapping has the measure name '${measureName}'.`;
  }

  /**
   * Reports a rejected row and returns 1. Returns 0 for a blank row, which spreadsheets often add.
   */
  #reject(reader: CsvReader, reason: string): number {
    this.#error = undefined;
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

  #seriesOf(reader: CsvReader): Series {
    const end = this.#writeKey(reader);
    if (end < 0) return this.#decodeSeries(reader);
    const view = this.#keyView;
    const known = this.#series.lookUp(view, 0, end);
    if (known !== undefined) return known;
    const series = this.#decodeSeries(reader);
    this.#series.remember(series, view, 0, end);
    return series;
  }

  /** Writes each field with a length prefix, so that no key is a prefix of another. */
  #writeKey(reader: CsvReader): number {
    const { bytes, starts, ends } = reader;
    const key = this.#key;
    const columns = this.#seriesColumns;
    let to = 0;
    for (let i = 0; i < columns.length; i++) {
      const start = starts[columns[i]!]!;
      const end = ends[columns[i]!]!;
      const length = this.#isPresent(reader, columns[i]!) ? end - start : ABSENT_LENGTH;
      if (length !== ABSENT_LENGTH && to + length + 2 > key.length) return -1;
      key[to++] = length & 0xff;
      key[to++] = length >>> 8;
      for (let at = start; at < end; at++) key[to++] = bytes[at]!;
    }
    return to;
  }

  #isPresent({ bytes, starts, ends }: CsvReader, column: number): boolean {
    const start = starts[column]!;
    const end = ends[column]!;
    return end > start || (end === start && this.#hasEmptyTexts && bytes[start - 1] === QUOTE);
  }

  #decodeSeries(reader: CsvReader): Series {
    const sources = this.#seriesSources;
    const texts = sources.map((source) =>
      typeof source === 'number' ? reader.text(source) : source,
    );
    const all = this.#dimensionNames;
    const isPresent = (_: string, at: number): boolean => {
      const source = sources[at]!;
      return typeof source === 'number' ? this.#isPresent(reader, source) : source !== '';
    };
    const names = all.every(isPresent) ? all : all.filter(isPresent);
    const values = texts.slice(0, all.length).filter(isPresent);
    const column = this.#options.plan.measureNameColumn;
    const measureName = column === undefined ? undefined : texts.at(-1);
    let error = names.length === 0 ? NO_DIMENSION : undefined;
    if (measureName === '') error ??= `The measure name column '${column}' is empty.`;
    else if (measureName !== undefined) error ??= measureNameError(measureName);
    // A valid model does not mix mappings for all rows with those for one measure name.
    const measures = this.#measures.get(measureName) ?? this.#measures.get(undefined) ?? [];
    return { dimensions: DimensionSet.of(names, values), measureName, measures, error };
  }

  /** Returns false if there is no such record, or its `#error` says why it cannot be read. */
  #readRecord(reader: CsvReader, series: Series, measure: BoundMeasure): boolean {
    const { writer } = this.#options;
    const { batch } = writer;
    const node = this.#readTime(reader, batch)
      ? this.#readValues(reader, batch, measure)
      : undefined;
    if (node === undefined || node.shape.length === 0) {
      batch.discard();
      return false;
    }
    const named = series.dimensions.seriesOf(measure.name ?? series.measureName ?? '');
    const shape = measure.type === MULTI ? node.shape : SCALAR_SHAPES[measure.type]!;
    writer.add(named, shape, reader.line, reader.lastLine);
    return true;
  }

  #readTime({ bytes, starts, ends }: CsvReader, { time, records: row }: RecordBatch): boolean {
    const { plan } = this.#options;
    const start = starts[this.#time]!;
    const end = ends[this.#time]!;
    const cells = time.i32;
    if (parseInt64(bytes, start, end, cells, row) && multiplyInt64(cells, row, plan.nanosPerUnit)) {
      return true;
    }
    if (readTimeText(bytes, start, end, time, row)) return true;
    this.#error = this.#reason('time', () => {
      const found = end > start ? `is ${quoted(bytes, start, end)}` : 'is empty';
      const unit = plan.timeUnit.toLowerCase();
      return `Invalid time for record: '${plan.timeColumn}' ${found}, not a whole number of ${unit}.`;
    });
    return false;
  }

  /** Returns the shape of the present values, or undefined if one of them is invalid. */
  #readValues(
    reader: CsvReader,
    batch: RecordBatch,
    { columns, types, shapes, sources }: BoundMeasure,
  ): ShapeNode | undefined {
    const { bytes, starts, ends } = reader;
    let node = shapes.root();
    for (let i = 0; i < columns.length; i++) {
      const column = columns[i]!;
      const start = starts[column]!;
      const end = ends[column]!;
      if (end <= start) {
        node = node.without ?? shapes.extend(node, false);
        continue;
      }
      node = node.with ?? shapes.extend(node, true);
      const cell = batch.addCell();
      const isRead =
        types[i] === DOUBLE
          ? readShortDouble(bytes, start, batch.cells.f64, cell) === end ||
            parseDouble(bytes, start, end, batch.cells.f64, cell)
          : this.#readOther(reader, column, { batch, cell, type: types[i]! });
      if (isRead) continue;
      this.#error = this.#reason(`value ${column} ${types[i]}`, () => {
        const value = quoted(bytes, start, end);
        const isComma = types[i] === DOUBLE && /^"[-+]?\d+,\d+"$/.test(value);
        return (
          `Invalid value for ${typeName(types[i]!)} measure value type in '${sources[i]}', such as ` +
          `${value}.${isComma ? ' Decimals need a point instead of the comma.' : ''}`
        );
      });
      return undefined;
    }
    return node;
  }

  #readOther(
    reader: CsvReader,
    column: number,
    { batch, cell, type }: { batch: RecordBatch; cell: number; type: number },
  ): boolean {
    const { bytes } = reader;
    const start = reader.starts[column]!;
    const end = reader.ends[column]!;
    const { cells } = batch;
    if (type === VARCHAR) {
      if (end - start > MEASURE_VALUE_BYTES_MAX) return false;
      cells.i32[cell * 2] = batch.texts.add(reader.text(column));
      cells.i32[cell * 2 + 1] = 0;
      return true;
    }
    // Programs write a column of integers as decimals when one of them is missing.
    const until = type === BIGINT ? endOfWhole(bytes, start, end) : end;
    if (type !== TIMESTAMP) return readValue(bytes, start, until, { cells, cell, type });
    // Unlike WriteRecords, a load accepts timestamps before 1970.
    return parseInt64(bytes, start, end, cells.i32, cell)
      ? multiplyInt64(cells.i32, cell, this.#options.plan.nanosPerUnit)
      : readTimeText(bytes, start, end, cells, cell);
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
  { i64 }: Pick<Cells, 'i64'>,
  cell: number,
): boolean {
  const length = end - start;
  if (bytes[start + YEAR_DIGITS] !== DASH || length < TIME_LENGTH_MIN) return false;
  if (length > BATCH_LOAD_QUOTED_CHARS_MAX) return false;
  const text = Buffer.from(bytes.buffer, bytes.byteOffset + start, length).toString();
  const read = readTime(text, { zone: UTC });
  if (!('nanos' in read)) return false;
  i64[cell] = BigInt(read.nanos);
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
