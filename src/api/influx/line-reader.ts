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

import { BytesCache } from '../../base/bytes/bytes-cache.ts';
import {
  ENCODED_SERIES_BYTES_MAX,
  LINE_FIELDS_BYTES_MAX,
  LINE_QUOTED_BYTES_MAX,
} from '../../base/limits/requests.ts';
import { MEASURE_NAME_BYTES_MAX } from '../../base/limits/write.ts';
import { multiplyInt64, parseInt64 } from '../../base/numbers/int64.ts';
import { escapedName } from '../../base/rows/names.ts';
import type { TableEntry } from '../../catalog/api.ts';
import { unescapeName } from '../../codecs/line-protocol/api.ts';
import { seriesCaches } from '../../host/memory/series-cache-limits.ts';
import {
  ABSENT,
  type BatchWriter,
  chargeSeries,
  type RecordBatch,
  type Series,
  type SeriesForm,
} from '../../ingest/api.ts';
import type { BodyReader } from '../common/write-body.ts';
import type { WriteReport } from '../common/write-report.ts';
import { type FieldName, type FieldNode, FieldTrie } from './field-trie.ts';
import { guessedPrecision, type Precision } from './precision.ts';
import { decodeSeries, tableOf } from './series.ts';
import { FIELDS_TOO_LONG, ValueReader } from './value-reader.ts';

/** With version 0, the fields of a line are merged into the existing point. */
export const LINE_RULES = { version: 0n };

/** The maximum length of a fully escaped name. Longer ones are not cached. */
const NAME_SPELLING_BYTES_MAX = 2 * MEASURE_NAME_BYTES_MAX;

/**
 * Caches the repeated parts of lines. It is shared by all requests, so a series is decoded once.
 */
export class LineMemory {
  readonly series = new BytesCache<Series | string>(seriesCaches, chargeSeries);
  readonly fields = new FieldTrie(seriesCaches);
}

export interface LineRequest {
  readonly body: Uint8Array;
  readonly precision: Precision;
  /** The table of all lines; undefined when each measurement has a table of its own. */
  readonly table: string | undefined;
  /** Finds a table of the request's database. */
  readonly findTable?: (name: string) => TableEntry | undefined;
  /** The time, in nanoseconds, of lines that have none. */
  readonly now: { readonly lo: number; readonly hi: number };
  readonly writer: BatchWriter;
  readonly report: WriteReport;
}

export class LineReader extends ValueReader implements BodyReader {
  readonly #request: LineRequest;
  readonly #memory: LineMemory;
  /** The tables of the measurements so far. */
  readonly #tables = new Map<string, string>();
  #line = 0;
  /** The form whose table is selected. */
  #form: SeriesForm | undefined;

  constructor(request: LineRequest, memory: LineMemory) {
    super(request.body);
    this.#request = request;
    this.#memory = memory;
  }

  read(bytes: number): boolean {
    const { tokens } = this;
    const { writer } = this.#request;
    const { sent } = writer;
    const until = Math.min(this.bytes.length, tokens.at + bytes);
    while (tokens.at < until && writer.sent === sent) {
      const start = tokens.at;
      this.#line++;
      const series = this.#readSeries();
      if (typeof series === 'string') this.error = series;
      if (typeof series !== 'object' || !this.#readRecord(series)) this.#skipLine(start);
      this.#line += tokens.breaks;
      tokens.breaks = 0;
    }
    return tokens.at < this.bytes.length;
  }

  /** Returns an error as a string, and undefined for a line without a point. */
  #readSeries(): Series | string | undefined {
    const { tokens, view } = this;
    const cache = this.#memory.series;
    const follower = cache.follower(view, tokens.at);
    if (follower !== undefined) {
      tokens.at = cache.end;
      return follower;
    }
    if (!tokens.point()) return undefined;
    if (!tokens.series(ENCODED_SERIES_BYTES_MAX)) {
      return tokens.until - tokens.from === ENCODED_SERIES_BYTES_MAX
        ? `a measurement and tags of more than ${ENCODED_SERIES_BYTES_MAX} bytes`
        : 'missing fields';
    }
    // The key includes the space, so that it cannot be a prefix of a longer series.
    const { from, at } = tokens;
    const known = cache.lookUp(view, from, at);
    if (known !== undefined) return known;
    return this.isText() ? cache.remember(decodeSeries(tokens, view), view, from, at) : this.error;
  }

  #readRecord(series: Series): boolean {
    const { writer, table } = this.#request;
    if (table === undefined && series.form !== this.#form) this.#selectTable(series.form);
    const { batch } = writer;
    const fields = this.#readFields(batch);
    const isRead = fields !== undefined && this.#readTime(batch);
    if (isRead) writer.add(series, this.#memory.fields.shapeOf(fields), this.#line);
    else batch.discard();
    return isRead;
  }

  #selectTable(form: SeriesForm): void {
    const { measureName } = form;
    const { writer, findTable } = this.#request;
    const tables = this.#tables;
    if (!tables.has(measureName)) tables.set(measureName, tableOf(measureName, findTable));
    writer.select(tables.get(measureName)!);
    this.#form = form;
  }

  /** The node of all fields of the line; undefined, with `error` set, when they cannot be read. */
  #readFields(batch: RecordBatch): FieldNode | undefined {
    const { tokens } = this;
    const trie = this.#memory.fields;
    tokens.skipSpace();
    const first = batch.cellCount;
    const limit = tokens.at + LINE_FIELDS_BYTES_MAX;
    for (let node = trie.root(); tokens.at <= limit;) {
      let name = node.match(this.view, tokens.at);
      if (name !== undefined) tokens.at += name.length;
      else name = this.#otherName(node);
      const type = name === undefined ? ABSENT : this.value(batch);
      if (type === ABSENT) return undefined;
      const next = trie.child(node, name!, type);
      if (next.error !== undefined) return this.#fail(next.error);
      if (next.repeats === undefined) node = next;
      else batch.cells.copy(first + next.repeats, batch.cells, --batch.cellCount);
      if (!tokens.comma()) return node;
    }
    return this.#fail(FIELDS_TOO_LONG);
  }

  #otherName(node: FieldNode): FieldName | undefined {
    const { bytes, tokens } = this;
    const isName = tokens.fieldName();
    const { from, until } = tokens;
    if (!isName) return this.#fail(from === until ? 'missing fields' : 'missing field value');
    if (until - from > NAME_SPELLING_BYTES_MAX) return this.#fail('a field name that is too long');
    if (!this.isText()) return undefined;
    const name = escapedName(unescapeName(bytes.toString('utf8', from, until)));
    return this.#memory.fields.name(node, bytes.subarray(from, until + 1), name);
  }

  /** Reads the time, or fills in the server's, and the end of the line. */
  #readTime(batch: RecordBatch): boolean {
    const { bytes, tokens } = this;
    const { time, records: row } = batch;
    const { now } = this.#request;
    tokens.skipSpace();
    if (tokens.word(bytes.length) === 0) time.set(row, now.lo, now.hi);
    else if (!parseInt64(bytes, tokens.from, tokens.until, time.i32, row))
      this.error = 'bad timestamp';
    else if (!this.#toNanos(batch)) this.error = 'time outside range';
    if (this.error === '' && !tokens.endOfLine()) this.error = 'something behind the timestamp';
    return this.error === '';
  }

  /** Converts the time to nanoseconds; returns false on overflow. */
  #toNanos({ time, records: row }: RecordBatch): boolean {
    let { precision } = this.#request;
    if (precision.isGuessed) precision = guessedPrecision(Number(time.i64[row]));
    const { factor, secondFactor } = precision;
    return multiplyInt64(time.i32, row, factor) && multiplyInt64(time.i32, row, secondFactor);
  }

  #fail(error: string): undefined {
    this.error = error;
  }

  /** Advances to the next line, and reports this one if it has an error. */
  #skipLine(start: number): void {
    const { error, bytes } = this;
    const quoted = () =>
      bytes.toString('utf8', start, start + LINE_QUOTED_BYTES_MAX).split('\n')[0];
    if (error !== '')
      this.#request.report.malform(
        this.#line,
        () => `unable to parse '${quoted()}': ${error}`,
        error,
      );
    this.error = '';
    this.tokens.at = this.tokens.lineEnd() + 1;
  }
}
