/**
 * The fast path for typical WriteRecords requests. It parses bytes directly into columns, with no
 * JSON tree and no object per record.
 *
 * It handles one plain form: known members in any order, each at most once and of the right type,
 * few escapes, numbers as digits, and any whitespace. For anything else (an unknown member, null, a
 * violated constraint, malformed JSON) `read` returns false, and the general reader parses the
 * request from the start. This reader therefore never rejects a request. Both give the same result
 * for the plain form.
 *
 * Invariant: if `read` returns true, the body is valid UTF-8 and JSON, and satisfies the
 * constraints of AWS's framework (api/timestream/constraints.ts).
 */
import { isUtf8 } from 'node:buffer';
import { isSameBytes } from '../../../base/bytes/byte-ranges.ts';
import { MEASURE_NAME_BYTES_MAX, RECORDS_PER_WRITE_MAX } from '../../../base/limits/write.ts';
import { parseInt64 } from '../../../base/numbers/int64.ts';
import { type DimensionSet, typeCode, unitCode } from '../../../ingest/api.ts';
import {
  byLength,
  LEFT_BRACE,
  LEFT_BRACKET,
  QUOTE,
  RIGHT_BRACE,
  RIGHT_BRACKET,
} from './byte-cursor.ts';
import { COMMON_ROW, type DecodedWrite, TIME_READ } from './decoded-write.ts';
import { DimensionCache } from './dimension-cache.ts';
import { MeasureReader } from './measure-reader.ts';
import {
  DIMENSIONS_GAP,
  type RecordTemplate,
  SCALAR_GAP,
  TIME_GAP,
  VERSION_GAP,
} from './record-template.ts';

/** The API allows 256 characters for a time, but an int64 has 20 at most. */
const TIME_BYTES_MAX = 20;

const REQUEST_MEMBERS = byLength(['DatabaseName', 'TableName', 'CommonAttributes', 'Records']);
const RECORD_MEMBERS = byLength([
  'Dimensions',
  'MeasureName',
  'MeasureValue',
  'MeasureValueType',
  'MeasureValues',
  'Time',
  'TimeUnit',
  'Version',
]);

export class FastReader extends MeasureReader {
  readonly #dimensions = new DimensionCache();
  /** The position of the array of dimensions that was looked up last, and its set. */
  #dimensionsAt = -1;
  #dimensionsFound: DimensionSet | undefined;

  /** Fills `decoded`. When it returns false, the content of `decoded` is meaningless. */
  read(body: Uint8Array, decoded: DecodedWrite): boolean {
    if (!isUtf8(body)) return false;
    this.open(body);
    this.decoded = decoded;
    decoded.begin(body);
    this.#dimensionsAt = -1;
    this.skipSpace();
    return this.#request() && this.at === body.length;
  }

  #request(): boolean {
    if (!this.take(LEFT_BRACE)) return false;
    let seen = 0;
    do {
      const name = this.takeName(REQUEST_MEMBERS);
      if (name === 0 || (seen & (1 << name)) !== 0) return false;
      seen |= 1 << name;
      if (!this.#requestMember(name)) return false;
    } while (this.another());
    if (!this.take(RIGHT_BRACE)) return false;
    const { databaseName, tableName, records } = this.decoded;
    return databaseName !== '' && tableName !== '' && records > 0;
  }

  #requestMember(name: number): boolean {
    switch (name) {
      case 'DatabaseName'.length:
        this.decoded.databaseName = this.#name();
        return this.decoded.databaseName !== '';
      case 'TableName'.length:
        this.decoded.tableName = this.#name();
        return this.decoded.tableName !== '';
      case 'CommonAttributes'.length:
        return this.#record(COMMON_ROW);
      default:
        return this.#records();
    }
  }

  #records(): boolean {
    if (!this.take(LEFT_BRACKET)) return false;
    let row = 0;
    do {
      if (row === RECORDS_PER_WRITE_MAX) return false;
      if (!this.#record(row++)) return false;
    } while (this.another());
    this.decoded.records = row;
    return this.take(RIGHT_BRACKET);
  }

  #record(row: number): boolean {
    const { recent } = this.templates;
    for (let i = 0; i < recent.length; i++) {
      const template = recent[i]!;
      if (!this.#readAlong(template, row)) continue;
      if (i > 0) {
        recent[i] = recent[0]!;
        recent[0] = template;
      }
      return true;
    }
    return this.#scanRecord(row);
  }

  /** Returns false, and consumes nothing, when the record is not spelled as the template is. */
  #readAlong(template: RecordTemplate, row: number): boolean {
    const { decoded, view } = this;
    const { text, ends, gaps } = template;
    const { length } = this.bytes;
    const start = this.at;
    const { cellCount } = decoded;
    const texts = decoded.texts.length;
    decoded.beginRow(row);
    let from = 0;
    for (let i = 0; ; i++) {
      const end = ends[i]!;
      const next = this.at + end - from;
      if (next > length || !isSameBytes(text, from, view, this.at, end - from)) break;
      this.at = next;
      if (i === gaps.length) {
        template.fill(decoded, row);
        return true;
      }
      if (!this.#gap(gaps[i]!, row)) break;
      from = end;
    }
    this.at = start;
    decoded.cellCount = cellCount;
    if (decoded.texts.length > texts) decoded.texts.length = texts;
    return false;
  }

  #gap(gap: number, row: number): boolean {
    switch (gap) {
      case DIMENSIONS_GAP:
        return this.#dimensionSet(row);
      case SCALAR_GAP:
        return this.#scalar(row);
      case TIME_GAP:
        return this.#time(row);
      case VERSION_GAP:
        return this.#version(row);
      default:
        return this.measureValue(gap);
    }
  }

  #scanRecord(row: number): boolean {
    const { decoded, templates } = this;
    const start = this.at;
    decoded.beginRow(row);
    templates.begin();
    if (!this.take(LEFT_BRACE)) return false;
    if (this.take(RIGHT_BRACE)) return true;
    let seen = 0;
    do {
      const name = this.takeName(RECORD_MEMBERS);
      if (name === 0 || (seen & (1 << name)) !== 0) return false;
      seen |= 1 << name;
      if (!this.#recordMember(name, row)) return false;
    } while (this.another());
    if (this.bytes[this.at] !== RIGHT_BRACE) return false;
    templates.learn(this.bytes, { start, end: ++this.at }, decoded, row);
    return true;
  }

  #recordMember(name: number, row: number): boolean {
    const { decoded } = this;
    switch (name) {
      case 'Dimensions'.length:
        return this.#member(DIMENSIONS_GAP, row);
      case 'MeasureName'.length: {
        const measureName = this.#name();
        decoded.measureName[row] = measureName;
        return measureName !== '';
      }
      case 'MeasureValue'.length:
        return this.#member(SCALAR_GAP, row);
      case 'MeasureValueType'.length: {
        const type = typeCode(this.#name());
        decoded.measureType[row] = type;
        return type !== 0;
      }
      case 'MeasureValues'.length:
        return this.measureValues(row);
      case 'Time'.length:
        return this.#member(TIME_GAP, row);
      case 'TimeUnit'.length: {
        const unit = unitCode(this.#name());
        decoded.timeUnit[row] = unit;
        return unit !== 0;
      }
      default:
        return this.#member(VERSION_GAP, row);
    }
  }

  /** Reads the value of a member that differs from record to record. */
  #member(gap: number, row: number): boolean {
    const start = this.at;
    if (!this.#gap(gap, row)) return false;
    this.templates.note(gap, start, this.at);
    return true;
  }

  #dimensionSet(row: number): boolean {
    if (this.bytes[this.at] !== LEFT_BRACKET) return false;
    // Every candidate template needs the same array, so look it up once.
    if (this.at !== this.#dimensionsAt) {
      this.#dimensionsAt = this.at;
      this.#dimensionsFound = this.#dimensions.find(this.bytes, this.view, this.at);
    }
    this.at = this.#dimensions.end;
    this.decoded.dimensions[row] = this.#dimensionsFound;
    return this.#dimensionsFound !== undefined;
  }

  /** Reads an unescaped string through the name cache; '' if there is none or it is too long. */
  #name(): string {
    const start = this.at + 1;
    const end = this.#plainString();
    return end < 0 || end - start > MEASURE_NAME_BYTES_MAX
      ? ''
      : this.names.find(this.bytes, start, end);
  }

  #scalar(row: number): boolean {
    const start = this.at + 1;
    const end = this.#plainString();
    this.decoded.scalarStart[row] = start;
    this.decoded.scalarEnd[row] = end;
    return this.isValueLength(end - start);
  }

  #time(row: number): boolean {
    const { decoded } = this;
    const start = this.at + 1;
    const end = this.#plainString();
    if (end < 0 || end - start > TIME_BYTES_MAX) return false;
    decoded.timeState[row] = TIME_READ;
    return parseInt64(this.bytes, start, end, decoded.time.i32, row);
  }

  /** Consumes a string without escapes. Returns the position of its closing quote, or -1. */
  #plainString(): number {
    if (this.bytes[this.at] !== QUOTE) return -1;
    const end = this.plainStringEnd(this.at + 1);
    this.at = end + 1;
    return end;
  }

  /** Reads digits that do not begin with zero. The general reader takes all other numbers. */
  #version(row: number): boolean {
    const { bytes, decoded } = this;
    const start = this.at;
    let end = start;
    while (bytes[end]! >= 0x30 && bytes[end]! <= 0x39) end++;
    this.at = end;
    decoded.hasVersion[row] = 1;
    return bytes[start] !== 0x30 && parseInt64(bytes, start, end, decoded.version.i32, row);
  }
}
