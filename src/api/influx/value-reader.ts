/**
 * Parses field values from the tokens of a request directly into the cells of a batch:
 *
 *   1.5  -2e3      DOUBLE       common ones, of at most 15 digits, are parsed in one pass
 *   5i  5u         BIGINT       unsigned ones above the largest bigint are rejected
 *   t  TRUE  false BOOLEAN
 *   "text"         VARCHAR      may contain line breaks
 *
 * `error` holds the reason if a value cannot be parsed.
 */
import { isUtf8 } from 'node:buffer';
import { dataViewOf } from '../../base/bytes/byte-ranges.ts';
import { LINE_FIELDS_BYTES_MAX } from '../../base/limits/requests.ts';
import { STRING_BYTES_MAX } from '../../base/limits/write.ts';
import { parseDouble, readShortDouble } from '../../base/numbers/double-text.ts';
import { parseInt64 } from '../../base/numbers/int64.ts';
import { isEnd, LineTokenizer } from '../../codecs/line-protocol/api.ts';
import { ABSENT, BIGINT, BOOLEAN, DOUBLE, type RecordBatch, VARCHAR } from '../../ingest/api.ts';
import type { Cells, TextList } from '../../memory/api.ts';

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
const TEXT_SPELLING_BYTES_MAX = 2 * STRING_BYTES_MAX + 1;

export const FIELDS_TOO_LONG = `fields of more than ${LINE_FIELDS_BYTES_MAX} bytes`;

export class ValueReader {
  protected readonly bytes: Buffer;
  protected readonly view: DataView;
  protected readonly tokens: LineTokenizer;
  /** The reason why the line cannot be read; empty if there is none. */
  protected error = '';
  readonly #isUtf8: boolean;

  constructor(body: Uint8Array) {
    this.bytes = Buffer.from(body.buffer, body.byteOffset, body.byteLength);
    this.view = dataViewOf(body);
    this.tokens = new LineTokenizer(this.bytes);
    this.#isUtf8 = isUtf8(body);
  }

  /** Reads the value into a new cell. Returns its type's code, or ABSENT with `error` set. */
  protected value(batch: RecordBatch): number {
    const { bytes, tokens } = this;
    const cell = batch.addCell();
    const { cells } = batch;
    const start = tokens.at;
    const end = readShortDouble(bytes, start, cells.f64, cell);
    if (end < 0) return tokens.isAtString ? this.#text(batch, cell) : this.#word(cells, cell);
    if (isEnd(bytes[end])) {
      tokens.at = end;
      return DOUBLE;
    }
    const isInteger = bytes[end] === LETTER_I && isEnd(bytes[end + 1]);
    if (!isInteger || !parseInt64(bytes, start, end, cells.i32, cell)) {
      return this.#word(cells, cell);
    }
    tokens.at = end + 1;
    return BIGINT;
  }

  /** Whether the last token is valid UTF-8. If not, `error` is set. */
  protected isText(): boolean {
    if (this.#isUtf8 || isUtf8(this.bytes.subarray(this.tokens.from, this.tokens.until)))
      return true;
    this.error = 'not valid UTF-8';
    return false;
  }

  /** Parses a value that is neither a short decimal nor a string. */
  #word(cells: Cells, cell: number): number {
    const { bytes, tokens } = this;
    if (tokens.word(LINE_FIELDS_BYTES_MAX) === LINE_FIELDS_BYTES_MAX)
      return this.#refuse(FIELDS_TOO_LONG);
    const { from: start, until: end } = tokens;
    if (end === start) return this.#refuse('missing field value');
    const suffix = bytes[end - 1];
    if (suffix === LETTER_I || suffix === LETTER_U) {
      if (!parseInt64(bytes, start, end - 1, cells.i32, cell)) {
        return this.#refuse('not an integer of 64 bits');
      }
      const isUnsigned = suffix === LETTER_U;
      if (isUnsigned && bytes[start] === MINUS) return this.#refuse('an unsigned integer below 0');
      return BIGINT;
    }
    if (end - start <= BOOLEAN_BYTES_MAX) {
      const truth = BOOLEANS.get(bytes.toString('latin1', start, end));
      if (truth !== undefined) {
        cells.set(cell, truth, 0);
        return BOOLEAN;
      }
    }
    const isSigned = bytes[start] === PLUS;
    if (!isSigned && parseDouble(bytes, start, end, cells.f64, cell)) return DOUBLE;
    return this.#refuse('invalid number');
  }

  #text({ cells, texts }: RecordBatch, cell: number): number {
    const { bytes, tokens } = this;
    // Without this limit a missing quote would have each line search the rest of the request.
    if (!tokens.string(TEXT_SPELLING_BYTES_MAX))
      return this.#refuse(`unbalanced quotes, or a text of more than ${STRING_BYTES_MAX} bytes`);
    const { from, until, escapes, at } = tokens;
    if (!isEnd(bytes[at])) return this.#refuse('something behind a text');
    if (until - from - escapes > STRING_BYTES_MAX)
      return this.#refuse(`a text of more than ${STRING_BYTES_MAX} bytes`);
    if (!this.isText()) return ABSENT;
    const text =
      escapes === 0 ? texts.addBytes(this.view, from, until - from) : addUnescaped(texts, tokens);
    cells.set(cell, text, 0);
    return VARCHAR;
  }

  #refuse(error: string): number {
    this.error = error;
    return ABSENT;
  }
}

function addUnescaped(texts: TextList, tokens: LineTokenizer): number {
  const start = texts.reserve(tokens.until - tokens.from);
  return texts.commit(tokens.copyString(texts.bytes, start));
}
