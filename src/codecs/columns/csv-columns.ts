/**
 * Converts the fields of CSV rows to the columns of a writer. Plain numbers, repeated times and
 * known series go from bytes to cells without becoming strings. Imports and batch loads accept
 * different spellings, so each supplies a dialect that reads everything else.
 *
 *   columns.beginRow(reader);
 *   columns.addValue(reader, field);                   for each value
 *   writer.endRow(series, id);                         with a series from seriesOf()
 */
import { RepeatedField } from '../../base/bytes/byte-ranges.ts';
import { type BytesCache, ENTRY_BYTES_MAX } from '../../base/bytes/bytes-cache.ts';
import { parseDouble, readShortDouble } from '../../base/numbers/double-text.ts';
import { parseInt64 } from '../../base/numbers/int64.ts';
import type { CsvReader } from '../csv/api.ts';
import type { ColumnWriter } from './column-writer.ts';
import type { ValueColumn } from './value-column.ts';

/** A field of the rows that holds a measure value. */
export interface ValueField {
  /** Its index in a row. */
  readonly at: number;
  readonly values: ValueColumn;
  /** Whether the dialect would read a number such as `-12.5` literally, and need not be asked. */
  readonly hasPlainNumbers: boolean;
}

/** The functions are called for the reader's current row, which must have all its fields. */
export interface CsvDialect<Field extends ValueField, Series> {
  readonly timeAt: number;
  /** The fields on which a row's series depends. */
  readonly seriesFields: readonly number[];
  /** The quote character, which distinguishes an empty string from a missing one. */
  readonly quote: string;
  readonly seriesCache: BytesCache<Series>;
  /** Sets the writer's next time. Returns false if it cannot. */
  readTime(bytes: Uint8Array, start: number, end: number): boolean;
  /** Sets the field's next value, unless the row has none, or an invalid one. */
  readValue(reader: CsvReader, field: Field): 'set' | 'missing' | 'invalid';
  /** The result is cached unless it is undefined. */
  readSeries(reader: CsvReader): Series | undefined;
}

/** Longer numbers and those with exponents are left to the dialect. */
const NUMBER_BYTES_MAX = 24;
const EXPONENT = 0x65;
const LOWER_CASE = 0x20;
/** Stands for the length of a quoted empty field in a series key. */
const EMPTY_STRING = 0xffff;

const key = new Uint8Array(ENTRY_BYTES_MAX);
const keyView = new DataView(key.buffer);

export class CsvColumns<Field extends ValueField, Series> {
  readonly #writer: ColumnWriter;
  readonly #dialect: CsvDialect<Field, Series>;
  readonly #quote: number;
  readonly #lastTime = new RepeatedField();
  readonly #timeHalves = new Int32Array(2);

  constructor(writer: ColumnWriter, dialect: CsvDialect<Field, Series>) {
    this.#writer = writer;
    this.#dialect = dialect;
    this.#quote = dialect.quote.charCodeAt(0);
  }

  /** It must be called when the bytes of earlier rows may have changed. */
  forgetRows(): void {
    this.#lastTime.forget();
  }

  /** Begins a row of the writer with the time of the reader's. Returns false if it is unreadable. */
  beginRow({ bytes, starts, ends }: CsvReader): boolean {
    const { timeAt } = this.#dialect;
    const { i32, count } = this.#writer.time;
    const halves = this.#timeHalves;
    this.#writer.beginRow();
    if (this.#lastTime.repeats(bytes, starts[timeAt]!, ends[timeAt]!)) {
      i32[2 * count] = halves[0]!;
      i32[2 * count + 1] = halves[1]!;
      return true;
    }
    const isRead = this.#dialect.readTime(bytes, starts[timeAt]!, ends[timeAt]!);
    if (!isRead) this.#lastTime.forget();
    halves[0] = i32[2 * count]!;
    halves[1] = i32[2 * count + 1]!;
    return isRead;
  }

  /** Adds the value to the writer's row unless it is missing. Returns false if it is invalid. */
  addValue(reader: CsvReader, field: Field): boolean {
    if (!field.hasPlainNumbers || !readNumber(reader, field)) {
      const outcome = this.#dialect.readValue(reader, field);
      if (outcome !== 'set') return outcome === 'missing';
    }
    this.#writer.include(field.values);
    return true;
  }

  seriesOf(reader: CsvReader): Series | undefined {
    const { seriesCache: cache } = this.#dialect;
    const end = this.#writeKey(reader);
    if (end < 0) return this.#dialect.readSeries(reader);
    const cached = cache.follower(keyView, 0) ?? cache.lookUp(keyView, 0, end);
    if (cached !== undefined) return cached;
    const series = this.#dialect.readSeries(reader);
    if (series !== undefined) cache.remember(series, keyView, 0, end);
    return series;
  }

  /** Writes each field with a length prefix, and returns the key's length or -1 if too long. */
  #writeKey({ bytes, starts, ends }: CsvReader): number {
    let to = 0;
    for (const field of this.#dialect.seriesFields) {
      const start = starts[field]!;
      const end = ends[field]!;
      if (to + 2 + Math.max(0, end - start) > key.length) return -1;
      const isEmptyString = end === start && bytes[start - 1] === this.#quote;
      const length = isEmptyString ? EMPTY_STRING : Math.max(0, end - start);
      key[to++] = length & 0xff;
      key[to++] = length >>> 8;
      for (let at = start; at < end; at++) key[to++] = bytes[at]!;
    }
    return to;
  }
}

function readNumber({ bytes, starts, ends, fields }: CsvReader, field: ValueField): boolean {
  const { at, values } = field;
  if (at < 0 || at >= fields) return false;
  const start = starts[at]!;
  const end = ends[at]!;
  if (end <= start || end - start > NUMBER_BYTES_MAX) return false;
  if (values.type === 'BIGINT') return parseInt64(bytes, start, end, values.i32, values.count);
  if (readShortDouble(bytes, start, values.f64, values.count) === end) return true;
  for (let i = start; i < end; i++) if ((bytes[i]! | LOWER_CASE) === EXPONENT) return false;
  return parseDouble(bytes, start, end, values.f64, values.count);
}
