/**
 * Parses line protocol directly from bytes into batch columns, with no allocation of an object per
 * line.
 *
 *   line  =  series (looked up by its bytes)  fields (along a trie of names)  time
 *
 * Malformed lines are reported by number, and parsing resumes after the next line break. Empty
 * lines and comments are skipped. Each request has its own reader; all readers share a LineMemory
 * that caches the repeated parts of lines.
 */

import { BytesCache } from '../../base/bytes-cache.ts';
import { multiplyInt64, parseInt64 } from '../../base/int64.ts';
import {
  ENCODED_SERIES_BYTES_MAX,
  LINE_FIELDS_BYTES_MAX,
  LINE_QUOTED_BYTES_MAX,
} from '../../base/limits/requests.ts';
import { MEASURE_NAME_BYTES_MAX, RECORDS_PER_WRITE_MAX } from '../../base/limits/write.ts';
import { seriesCaches } from '../../host/series-cache-limits.ts';
import { ABSENT, chargeSeries, MULTI, NANOSECONDS, TIME_READ } from '../../ingest/api.ts';
import type { Batch, BatchSet } from '../common/batch.ts';
import type { WriteReport } from '../common/write-report.ts';
import { BYTE_ORDER_MARK, isByteOrderMark } from './encoding.ts';
import { type FieldName, type FieldNode, FieldTrie } from './field-trie.ts';
import { guessedPrecision, type Precision } from './precision.ts';
import { decodeSeries, type Series } from './series.ts';
import {
  BACKSLASH,
  COMMA,
  EQUALS,
  findUnescaped,
  HASH,
  NEWLINE,
  RETURN,
  SPACE,
  TAB,
  unescapeName,
} from './syntax.ts';
import { FIELDS_TOO_LONG, isEnd, ValueReader } from './value-reader.ts';

/** The maximum length of a fully escaped name. Longer ones are not cached. */
const NAME_SPELLING_BYTES_MAX = 2 * MEASURE_NAME_BYTES_MAX;

/**
 * Caches the repeated parts of lines. It is shared by all requests, so a series is decoded once.
 */
export class LineMemory {
  readonly series = new BytesCache<Series>(seriesCaches, chargeSeries);
  readonly fields = new FieldTrie(seriesCaches);
}

export interface LineRequest {
  readonly body: Uint8Array;
  readonly precision: Precision;
  /** The table of all lines; undefined when each measurement has a table of its own. */
  readonly table: string | undefined;
  /** The time, in nanoseconds, of lines that have none. */
  readonly now: { readonly lo: number; readonly hi: number };
  readonly batches: BatchSet;
  readonly report: WriteReport;
}

export class LineReader extends ValueReader {
  readonly #request: LineRequest;
  readonly #series: BytesCache<Series>;
  readonly #fields: FieldTrie;
  #line = 0;
  /** The line break that was found last. It is cached, because each field may need it. */
  #nextBreak = -1;
  /** The batch that was filled last. */
  #batch: Batch | undefined;
  #table = '';

  constructor(request: LineRequest, memory: LineMemory) {
    super();
    this.#request = request;
    this.#series = memory.series;
    this.#fields = memory.fields;
    this.begin(request.body);
  }

  get position(): number {
    return this.at;
  }

  /**
   * Returns the next full batch; after the last line, the partial ones, and then undefined. It also
   * returns undefined instead of starting a line at or after the offset `until`.
   */
  next(until = this.bytes.length): Batch | undefined {
    const { length } = this.bytes;
    while (this.at < length) {
      if (this.at >= until) return undefined;
      const batch = this.#readLine();
      if (batch !== undefined) return batch;
    }
    return this.#takeAny();
  }

  #readLine(): Batch | undefined {
    const start = this.at;
    this.#line++;
    const series = this.#seriesAt();
    if (series === undefined) {
      this.#endLine(start);
      return undefined;
    }
    const table = this.#request.table ?? series.table;
    if (this.#table !== table) {
      const taken = this.#request.batches.isCrowded ? this.#takeAny() : undefined;
      if (taken !== undefined) {
        // The line is read again when a batch has been taken.
        this.at = start;
        this.#line--;
        return taken;
      }
      this.#batch = this.#request.batches.of(table);
      this.#table = table;
      this.decoded = this.#batch.decoded;
    }
    return this.#readRecord(series, start);
  }

  /** The series of a record that has been started; undefined for a line without one. */
  #seriesAt(): Series | undefined {
    const known = this.#series.follower(this.view, this.at);
    if (known !== undefined) {
      this.at = this.#series.end;
      return this.#usable(known);
    }
    // Concatenated files also have byte-order marks between lines.
    while (isByteOrderMark(this.bytes, this.at)) this.at += BYTE_ORDER_MARK.length;
    this.#skipSpace();
    const byte = this.bytes[this.at];
    if (byte === HASH || byte === NEWLINE || byte === RETURN || byte === undefined)
      return undefined;
    return this.#otherSeries();
  }

  #otherSeries(): Series | undefined {
    const { bytes, view } = this;
    const from = this.at;
    const limit = from + ENCODED_SERIES_BYTES_MAX;
    const space = findUnescaped(
      bytes,
      { from, end: Math.min(this.#lineEnd(), limit) },
      SPACE,
      SPACE,
    );
    if (space === limit) {
      this.error = `a measurement and tags of more than ${ENCODED_SERIES_BYTES_MAX} bytes`;
      return undefined;
    }
    if (bytes[space] !== SPACE) {
      this.#skipEscapedBreaks(limit);
      this.error = 'missing fields';
      return undefined;
    }
    // Include the space in the key, so that it cannot be a prefix of a longer series.
    const end = space + 1;
    let series = this.#series.lookUp(view, from, end);
    if (series === undefined) {
      if (!this.isText(from, space)) {
        this.error = 'not valid UTF-8';
        return undefined;
      }
      series = decodeSeries(bytes, from, space);
      this.#series.remember(series, view, from, end);
    }
    this.at = end;
    return this.#usable(series);
  }

  #usable(series: Series): Series | undefined {
    if (series.error === undefined) return series;
    this.error = series.error;
    return undefined;
  }

  #readRecord(series: Series, start: number): Batch | undefined {
    const { decoded } = this;
    const row = decoded.records;
    const { cellCount } = decoded;
    const texts = decoded.texts.length;
    decoded.beginRow(row);
    this.textBytes = 0;
    const fields = this.#readFields();
    if (fields === undefined || !this.#readTime(row)) {
      decoded.cellCount = cellCount;
      decoded.texts.length = texts;
      this.#endLine(start);
      return undefined;
    }
    decoded.dimensions[row] = series.dimensions;
    decoded.measureName[row] = series.measurement;
    decoded.measureType[row] = MULTI;
    decoded.measures[row] = this.#fields.shapeOf(fields);
    decoded.valueBytes[row] = fields.fixedBytes + this.textBytes;
    decoded.timeState[row] = TIME_READ;
    decoded.timeUnit[row] = NANOSECONDS;
    // Version 0 means that the fields are merged into the existing point.
    decoded.versionMin = 0;
    decoded.hasVersion[row] = 1;
    decoded.version.i32[row * 2] = 0;
    decoded.version.i32[row * 2 + 1] = 0;
    const batch = this.#batch!;
    batch.position[row] = this.#line;
    this.#line += this.breaks;
    this.breaks = 0;
    decoded.records = row + 1;
    return row + 1 === RECORDS_PER_WRITE_MAX ? this.#take(batch) : undefined;
  }

  /** The node of all fields of the line; undefined, with `error` set, when they cannot be read. */
  #readFields(): FieldNode | undefined {
    this.#skipSpace();
    const first = this.decoded.cellCount;
    const limit = this.at + LINE_FIELDS_BYTES_MAX;
    let node = this.#fields.root();
    for (;;) {
      let name = node.match(this.view, this.at);
      if (name !== undefined) this.at += name.length;
      else {
        name = this.#otherName(node);
        if (name === undefined) return undefined;
      }
      const type = this.value();
      if (type === ABSENT) return undefined;
      const next = this.#fields.child(node, name, type);
      if (next.error !== undefined) {
        this.error = next.error;
        return undefined;
      }
      if (next.repeats === undefined) node = next;
      else this.#replaceCell(first + next.repeats);
      if (this.bytes[this.at] !== COMMA) return node;
      if (++this.at > limit) {
        this.error = FIELDS_TOO_LONG;
        return undefined;
      }
    }
  }

  /** Overwrites this cell with the last one. */
  #replaceCell(cell: number): void {
    const { cells } = this.decoded;
    const last = --this.decoded.cellCount;
    cells.i32.copyWithin(cell * 2, last * 2, last * 2 + 2);
  }

  #otherName(node: FieldNode): FieldName | undefined {
    const { bytes } = this;
    const from = this.at;
    const equals = findUnescaped(bytes, { from, end: this.#lineEnd() }, EQUALS, SPACE);
    const isName = findUnescaped(bytes, { from, end: equals }, COMMA, COMMA) === equals;
    if (bytes[equals] !== EQUALS || from === equals || !isName) {
      const isAbsent = from === equals;
      this.error = isAbsent ? 'missing fields' : 'missing field value';
      return undefined;
    }
    if (equals - from > NAME_SPELLING_BYTES_MAX) {
      this.error = 'a field name that is too long';
      return undefined;
    }
    this.at = equals + 1;
    const name = this.textOf(from, equals);
    if (name === undefined) return undefined;
    return this.#fields.name(node, bytes.subarray(from, equals + 1), unescapeName(name));
  }

  /** Reads the time, or fills in the server's, and the end of the line. */
  #readTime(row: number): boolean {
    const { time } = this.decoded;
    this.#skipSpace();
    const start = this.at;
    if (isEnd(this.bytes[start])) {
      const { now } = this.#request;
      time.i32[row * 2] = now.lo;
      time.i32[row * 2 + 1] = now.hi;
    } else {
      let end = start;
      while (!isEnd(this.bytes[end])) end++;
      this.at = end;
      if (!parseInt64(this.bytes, start, end, time.i32, row)) this.error = 'bad timestamp';
      else if (!this.#toNanos(row)) this.error = 'time outside range';
      if (this.error !== '') return false;
      this.#skipSpace();
    }
    if (this.bytes[this.at] === RETURN) this.at++;
    if (this.bytes[this.at] !== NEWLINE && this.at < this.bytes.length) {
      this.error = 'something behind the timestamp';
      return false;
    }
    this.at++;
    return true;
  }

  /** Converts the time to nanoseconds; returns false on overflow. */
  #toNanos(row: number): boolean {
    const { time } = this.decoded;
    let { precision } = this.#request;
    if (precision.isGuessed) precision = guessedPrecision(Number(time.i64[row]));
    const { factor, secondFactor } = precision;
    return multiplyInt64(time.i32, row, factor) && multiplyInt64(time.i32, row, secondFactor);
  }

  /** Advances to the next line, and reports this one if it has an error. */
  #endLine(start: number): void {
    if (this.error !== '') {
      this.#request.report.malform(this.#line, () => this.#errorMessage(start), this.error);
      this.error = '';
    }
    this.#line += this.breaks;
    this.breaks = 0;
    this.at = this.#lineEnd() + 1;
  }

  /** Skips escaped line breaks, which are part of a name. */
  #skipEscapedBreaks(limit: number): void {
    const length = Math.min(this.bytes.length, limit);
    for (let end = this.#lineEnd(); end < length; end = this.#lineEnd()) {
      if (this.bytes[end - 1] !== BACKSLASH) return;
      this.at = end + 1;
      this.breaks++;
    }
  }

  #errorMessage(start: number): string {
    const end = Math.min(this.#endFrom(start), start + LINE_QUOTED_BYTES_MAX);
    return `unable to parse '${this.bytes.toString('utf8', start, end)}': ${this.error}`;
  }

  #lineEnd(): number {
    if (this.#nextBreak < this.at) this.#nextBreak = this.#endFrom(this.at);
    return this.#nextBreak;
  }

  #endFrom(at: number): number {
    const end = this.bytes.indexOf(NEWLINE, at);
    return end < 0 ? this.bytes.length : end;
  }

  #skipSpace(): void {
    const { bytes } = this;
    let byte = bytes[this.at];
    while (byte === SPACE || byte === TAB) byte = bytes[++this.at];
  }

  #takeAny(): Batch | undefined {
    this.#table = '';
    return this.#request.batches.takeAny();
  }

  #take(batch: Batch): Batch {
    this.#table = '';
    this.#request.batches.close(batch);
    return batch;
  }
}
