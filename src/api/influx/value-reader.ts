/**
 * A cursor over a request's bytes that parses field values directly into cells:
 *
 *   1.5  -2e3      DOUBLE       common ones, of at most 15 digits, are parsed in one pass
 *   5i  5u         BIGINT       unsigned ones above the largest bigint are rejected
 *   t  TRUE  false BOOLEAN
 *   "text"         VARCHAR      may contain line breaks
 *
 * `error` holds the reason if a value cannot be parsed. Reading past the end is harmless.
 */
import { isUtf8 } from 'node:buffer';
import { parseDouble, readShortDouble } from '../../base/double-text.ts';
import { parseInt64 } from '../../base/int64.ts';
import { LINE_FIELDS_BYTES_MAX } from '../../base/limits/requests.ts';
import { MEASURE_VALUE_BYTES_MAX as TEXT_BYTES_MAX } from '../../base/limits/write.ts';
import { ABSENT, BIGINT, BOOLEAN, DecodedWrite, DOUBLE, VARCHAR } from '../../ingest/api.ts';
import { BACKSLASH, COMMA, NEWLINE, QUOTE, RETURN, SPACE, unescapeString } from './syntax.ts';

const PLUS = 0x2b;
const MINUS = 0x2d;
const LETTER_I = 0x69;
const LETTER_U = 0x75;

const BOOLEANS: ReadonlyMap<string, number> = new Map([
  ...['t', 'T', 'true', 'True', 'TRUE'].map((word) => [word, 1] as const),
  ...['f', 'F', 'false', 'False', 'FALSE'].map((word) => [word, 0] as const),
]);
const BOOLEAN_BYTES_MAX = 5;
/** The maximum length of a fully escaped string, including its closing quote. */
const TEXT_SPELLING_BYTES_MAX = 2 * TEXT_BYTES_MAX + 1;

export const FIELDS_TOO_LONG = `fields of more than ${LINE_FIELDS_BYTES_MAX} bytes`;

export class ValueReader {
  protected bytes: Buffer = Buffer.alloc(0);
  protected view: DataView = new DataView(new ArrayBuffer(0));
  protected at = 0;
  /** The reason why the line cannot be read; empty if there is none. */
  protected error = '';
  protected decoded = new DecodedWrite();
  /** Total bytes of the line's string values. */
  protected textBytes = 0;
  /** Line breaks within the line's string values. */
  protected breaks = 0;
  #isUtf8 = true;

  protected begin(body: Uint8Array): void {
    this.bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
    this.view = new DataView(body.buffer, body.byteOffset, body.byteLength);
    this.at = 0;
    this.#isUtf8 = isUtf8(body);
  }

  /** Reads the value into a new cell. Returns its type's code, or ABSENT with `error` set. */
  protected value(): number {
    const { bytes, decoded } = this;
    const cell = decoded.addCell();
    const start = this.at;
    const end = readShortDouble(bytes, start, decoded.cells.f64, cell);
    if (end < 0) return this.#other(cell);
    if (isEnd(bytes[end])) {
      this.at = end;
      return DOUBLE;
    }
    const isInteger = bytes[end] === LETTER_I && isEnd(bytes[end + 1]);
    if (!isInteger || !parseInt64(bytes, start, end, decoded.cells.i32, cell)) {
      return this.#other(cell);
    }
    this.at = end + 1;
    return BIGINT;
  }

  /** Decodes UTF-8. Returns undefined, with `error` set, when the bytes are not valid. */
  protected textOf(start: number, end: number): string | undefined {
    if (this.isText(start, end)) return this.bytes.toString('utf8', start, end);
    this.error = 'not valid UTF-8';
    return undefined;
  }

  protected isText(start: number, end: number): boolean {
    return this.#isUtf8 || isUtf8(this.bytes.subarray(start, end));
  }

  /** Parses a value that is not a short decimal. */
  #other(cell: number): number {
    const { bytes, decoded } = this;
    const start = this.at;
    if (bytes[start] === QUOTE) return this.#text(cell);
    let end = start;
    const limit = start + LINE_FIELDS_BYTES_MAX;
    while (end < limit && !isEnd(bytes[end])) end++;
    this.at = end;
    if (end === limit) return this.#refuse(FIELDS_TOO_LONG);
    if (end === start) return this.#refuse('missing field value');
    const suffix = bytes[end - 1];
    if (suffix === LETTER_I || suffix === LETTER_U) {
      if (!parseInt64(bytes, start, end - 1, decoded.cells.i32, cell)) {
        return this.#refuse('not an integer of 64 bits');
      }
      const isUnsigned = suffix === LETTER_U;
      if (isUnsigned && bytes[start] === MINUS) return this.#refuse('an unsigned integer below 0');
      return BIGINT;
    }
    if (end - start <= BOOLEAN_BYTES_MAX) {
      const truth = BOOLEANS.get(bytes.toString('latin1', start, end));
      if (truth !== undefined) {
        this.#setLow(cell, truth);
        return BOOLEAN;
      }
    }
    const isSigned = bytes[start] === PLUS;
    if (!isSigned && parseDouble(bytes, start, end, decoded.cells.f64, cell)) return DOUBLE;
    return this.#refuse('invalid number');
  }

  #text(cell: number): number {
    const { bytes, decoded } = this;
    const start = this.at + 1;
    // Without this limit a missing quote would have each line search the rest of the request.
    const limit = Math.min(bytes.length, start + TEXT_SPELLING_BYTES_MAX);
    let end = start;
    let escapes = 0;
    let breaks = 0;
    for (; end < limit; end++) {
      const byte = bytes[end];
      if (byte === QUOTE) break;
      if (byte === NEWLINE) breaks++;
      else if (byte === BACKSLASH && (bytes[end + 1] === QUOTE || bytes[end + 1] === BACKSLASH)) {
        escapes++;
        end++;
      }
    }
    if (bytes[end] !== QUOTE) {
      return this.#refuse(`unbalanced quotes, or a text of more than ${TEXT_BYTES_MAX} bytes`);
    }
    this.at = end + 1;
    this.breaks += breaks;
    if (!isEnd(bytes[this.at])) return this.#refuse('something behind a text');
    const length = end - start - escapes;
    if (length > TEXT_BYTES_MAX) {
      return this.#refuse(`a text of more than ${TEXT_BYTES_MAX} bytes`);
    }
    const text = this.textOf(start, end);
    if (text === undefined) return ABSENT;
    this.#setLow(cell, decoded.texts.push(escapes > 0 ? unescapeString(text) : text) - 1);
    this.textBytes += length;
    return VARCHAR;
  }

  #setLow(cell: number, value: number): void {
    const { i32 } = this.decoded.cells;
    i32[cell * 2] = value;
    i32[cell * 2 + 1] = 0;
  }

  #refuse(error: string): number {
    this.error = error;
    return ABSENT;
  }
}

/** Whether a value ends before this byte. */
export function isEnd(byte: number | undefined): boolean {
  return (
    byte === COMMA || byte === SPACE || byte === NEWLINE || byte === RETURN || byte === undefined
  );
}
