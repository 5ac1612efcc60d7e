/**
 * A streaming CSV parser for UTF-8 chunks that allocates no object per row or field:
 *
 *   bytes    … 7,"a ""b""",0.5⏎ …       the fields of the row are ranges of bytes
 *              ↑  ↑        ↑
 *   starts     0  1        2             and ends, up to `fields`
 *
 *   reader.add(chunk);                   for each chunk
 *   while (reader.next()) …              reader.fields, reader.text(0), reader.line
 *   reader.end();                        after the last chunk, and then next() again
 *
 * Lines end with LF, CR LF or CR, and quoted fields may contain line breaks. Empty lines are
 * counted but yield no row. A leading byte-order mark is skipped. A malformed row sets `fault`, and
 * parsing resumes on the next line, because a missing quote could otherwise swallow the rest of the
 * file.
 *
 * Parsing is linear: an incomplete row is rescanned only once its buffered size has doubled. Fields
 * are unescaped in place, in the reader's own copy of the bytes.
 */

import { assert } from '../../base/assert.ts';
import { CSV_COLUMNS_MAX, CSV_ROW_BYTES_MAX } from '../../base/limits/formats.ts';
import { RescanBudget } from '../text/api.ts';

/** The CSV dialect. Separator, quote and escape are one character each. */
export interface CsvFormat {
  readonly separator: string;
  /** Encloses fields that contain special characters. A doubled quote is a literal quote. */
  readonly quote?: string;
  /** Escapes the next character, inside and outside quotes. */
  readonly escape?: string;
  /** A field equal to this string is NULL. */
  readonly nullMarker?: string;
  /** Whether to trim spaces and tabs around a value, even inside its quotes. */
  readonly trims?: boolean;
}

const TAB = 0x09;
const NEWLINE = 0x0a;
const RETURN = 0x0d;
const SPACE = 0x20;
const BYTE_ORDER_MARK = [0xef, 0xbb, 0xbf];
/** Bytes from this value upwards belong to multi-byte characters. */
const BEYOND_ASCII = 0x80;

const TOO_LONG = `The row is longer than ${CSV_ROW_BYTES_MAX / 1024 / 1024} MB.`;
const TOO_WIDE = `The row has more than ${CSV_COLUMNS_MAX} columns.`;
const NOT_CLOSED = 'A quoted value is not closed until the end of the file.';
const OPEN_AT_LINE_END = 'A value is not complete at the end of its line.';
const TEXT_AFTER_QUOTE = 'There is text between a closing quote and the next separator.';
const NO_TEXT = 'The row is not UTF-8 text.';

/** Returned when the row continues in the next chunk. */
const UNFINISHED = -1;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export class CsvReader {
  /** Holds the fields of the row until the next call of `add` or `next`. */
  bytes: Uint8Array;
  starts = new Int32Array(64);
  /** A field's end is less than its start if the field is the null marker. */
  ends = new Int32Array(64);
  fields = 0;
  /** The 1-based numbers of the row's first and last line. */
  line = 0;
  lastLine = 0;
  /** The error message if the row is malformed, in which case its fields are undefined. */
  fault: string | undefined;

  readonly #separator: Uint8Array;
  readonly #quote: Uint8Array;
  readonly #escape: Uint8Array;
  readonly #nullMarker: Uint8Array | undefined;
  readonly #trims: boolean;
  /** 1 for each byte that may end an unquoted field or needs special handling. */
  readonly #plainStops: Uint8Array;
  readonly #quotedStops: Uint8Array;
  /** 1 for each byte that needs special handling at the start of a field. */
  readonly #openings = new Uint8Array(256);

  /** The read position, and the end of the buffered bytes. */
  #at = 0;
  #until = 0;
  /** The number of bytes from #at that must be buffered before parsing is retried. */
  #bytesNeeded = BYTE_ORDER_MARK.length;
  #bytesBefore = 0;
  #hasEnded = false;
  #isSkipping = false;
  readonly #rescans = new RescanBudget(CSV_ROW_BYTES_MAX);
  /** The number of line breaks inside the row. */
  #breaks = 0;
  #isAscii = true;
  /** The row's start offset, and its lazily decoded text. */
  #start = 0;
  #text: string | undefined;
  /** The indexes of the fields with escapes. Quoted fields are stored as bitwise complements. */
  readonly #escaped: number[] = [];

  /**
   * `linesBefore` is the number of preceding lines, if reading starts in the middle of a file.
   * `memory` may be the `bytes` of a reader that is no longer used.
   */
  constructor(format: CsvFormat, linesBefore = 0, memory: Uint8Array = new Uint8Array(128 * 1024)) {
    this.bytes = memory;
    this.#separator = encoder.encode(format.separator);
    this.#quote = encoder.encode(format.quote ?? '');
    this.#escape = encoder.encode(format.escape ?? '');
    assert(this.#separator.length > 0, 'a CSV file needs a separator');
    this.#nullMarker =
      format.nullMarker === undefined ? undefined : encoder.encode(format.nullMarker);
    this.#trims = format.trims ?? false;
    this.lastLine = linesBefore;
    this.#plainStops = stopsAt(this.#separator, this.#escape);
    this.#quotedStops = stopsAt(this.#quote, this.#escape);
    if (this.#quote[0] !== undefined) this.#openings[this.#quote[0]] = 1;
    if (this.#trims) this.#openings[SPACE] = this.#openings[TAB] = 1;
  }

  /** The file offset of the end of the row. */
  get position(): number {
    return this.#bytesBefore + this.#at;
  }

  /** Whether all bytes so far belong to rows that have been returned. */
  get isDrained(): boolean {
    return this.#at === this.#until && !this.#isSkipping;
  }

  /** Appends the next chunk. It is copied, so the caller may reuse it. */
  add(chunk: Uint8Array): void {
    // One more byte is needed for the line break that ends the last line.
    if (this.#until + chunk.length >= this.bytes.length) this.#makeSpace(chunk.length + 1);
    this.bytes.set(chunk, this.#until);
    this.#until += chunk.length;
  }

  /** Signals the end of the input. */
  end(): void {
    this.#hasEnded = true;
  }

  /** Reads the next row. Returns false if the row is incomplete or the input is exhausted. */
  next(): boolean {
    this.fault = undefined;
    for (;;) {
      const has = this.#until - this.#at;
      if (this.#hasEnded ? has === 0 && !this.#isSkipping : has < this.#bytesNeeded) return false;
      if (this.position === 0 && this.lastLine === 0) this.#passByteOrderMark();
      const start = this.#at;
      this.#start = start;
      this.#text = undefined;
      let end = this.#isSkipping ? this.#skip() : this.#readRow();
      if (end === UNFINISHED) {
        if (!this.#isSkipping) this.#waitOrSkip();
        if (this.fault !== TOO_LONG) continue;
      }
      if (this.fault !== undefined && this.#breaks > 0) end = this.#endOfFirstLine(end);
      this.#at = end;
      this.#bytesNeeded = 1;
      this.line = this.lastLine + 1;
      this.lastLine = this.line + this.#breaks;
      if (this.fields > 0 || this.fault !== undefined) {
        this.#finish(start);
        return true;
      }
    }
  }

  isNull(field: number): boolean {
    return this.ends[field]! < this.starts[field]!;
  }

  /** Returns a field as a string, which is empty for the null marker. */
  text(field: number): string {
    const start = this.starts[field]!;
    const end = this.ends[field]!;
    if (end <= start) return '';
    if (!this.#isAscii) return decoder.decode(this.bytes.subarray(start, end));
    // Decoding an ASCII row once and slicing it is several times faster than decoding each field.
    this.#text ??= decoder.decode(this.bytes.subarray(this.#start, this.#at));
    return this.#text.slice(start - this.#start, end - this.#start);
  }

  #makeSpace(bytes: number): void {
    const { bytes: old } = this;
    const rest = this.#until - this.#at;
    if (rest + bytes > old.length) this.bytes = new Uint8Array(2 * (rest + bytes));
    this.bytes.set(old.subarray(this.#at, this.#until));
    this.#bytesBefore += this.#at;
    this.#at = 0;
    this.#until = rest;
  }

  #passByteOrderMark(): void {
    if (BYTE_ORDER_MARK.every((byte, at) => this.bytes[at] === byte)) {
      this.#at += BYTE_ORDER_MARK.length;
    }
  }

  /** Waits for more input to complete the row, or skips the row if it is too long. */
  #waitOrSkip(): void {
    const has = this.#until - this.#at;
    this.#bytesNeeded = Math.min(2 * has, CSV_ROW_BYTES_MAX) + 1;
    this.fault = undefined;
    if (has <= CSV_ROW_BYTES_MAX) return;
    if (this.#breaks > 0) {
      this.fault = TOO_LONG;
      return;
    }
    this.#isSkipping = true;
    this.#at = this.#until;
    this.#bytesNeeded = 1;
  }

  /** Discards all but the first line of the row, so that the other lines are parsed again. */
  #endOfFirstLine(end: number): number {
    this.#rescans.spend(
      this.position,
      this.#bytesBefore + (end === UNFINISHED ? this.#until : end),
    );
    this.#breaks = 0;
    let at = this.#at;
    while (!isBreak(this.bytes[at]!)) at++;
    return this.#endOfLine(at);
  }

  /** Skips the rest of an oversized row, up to the next line break. */
  #skip(): number {
    const { bytes } = this;
    bytes[this.#until] = NEWLINE;
    while (!isBreak(bytes[this.#at]!)) this.#at++;
    const end = this.#endOfLine(this.#at);
    // Keep a trailing CR until it is known whether an LF follows.
    this.#bytesNeeded = this.#until - this.#at + 1;
    if (end === UNFINISHED) return UNFINISHED;
    this.#isSkipping = false;
    this.fault = TOO_LONG;
    return end;
  }

  /** Returns the offset after the row's line break. A row without fields is an empty line. */
  #readRow(): number {
    const { bytes } = this;
    let { starts, ends } = this;
    const separator = this.#separator[0]!;
    const hasShortSeparator = this.#separator.length === 1;
    const stops = this.#plainStops;
    const openings = this.#openings;
    this.#beginRow();
    let at = this.#at;
    for (let field = 0; ; field++) {
      if (field === starts.length) {
        if (!this.#growFields()) field--;
        ({ starts, ends } = this);
      }
      if (openings[bytes[at]!] === 0) {
        starts[field] = at;
        while (stops[bytes[at]!] === 0) at++;
        ends[field] = at;
        if (bytes[at] === separator && hasShortSeparator) {
          at++;
          continue;
        }
        if (bytes[at] !== NEWLINE) at = this.#plain(field, at);
      } else {
        at = this.#special(field, at);
      }
      if (isBreak(bytes[at]!)) {
        this.fields = field === 0 && starts[0] === at ? 0 : field + 1;
        return this.#endOfLine(at);
      }
      at += this.#separator.length;
    }
  }

  #beginRow(): void {
    this.fault = undefined;
    this.#isAscii = true;
    this.#breaks = 0;
    // Setting the length of an array is slow even when it is 0.
    if (this.#escaped.length > 0) this.#escaped.length = 0;
    this.bytes[this.#until] = NEWLINE;
  }

  /** Reads a possibly quoted field and returns the offset of its terminator. */
  #special(field: number, start: number): number {
    const { bytes } = this;
    let at = start;
    if (this.#trims) while (isBlank(bytes[at]!) && !this.#isAt(this.#separator, at)) at++;
    this.starts[field] = at;
    if (!this.#isAt(this.#quote, at)) return this.#plain(field, at);
    const closed = this.#quoted(field, at + this.#quote.length);
    const end = this.ends[field]!;
    at = this.#plain(field, closed);
    this.ends[field] = end;
    for (let rest = closed; rest < at; rest++) {
      if (!this.#trims || !isBlank(bytes[rest]!)) this.fault = TEXT_AFTER_QUOTE;
    }
    return at;
  }

  /** Reads the rest of an unquoted field and returns the offset of its terminator. */
  #plain(field: number, from: number): number {
    const { bytes } = this;
    const stops = this.#plainStops;
    let at = from;
    for (;;) {
      while (stops[bytes[at]!] === 0) at++;
      if (isBreak(bytes[at]!) || this.#isAt(this.#separator, at)) break;
      if (this.#isAt(this.#escape, at)) {
        this.#escaped.push(field);
        at += this.#escape.length;
        if (at === this.#until || this.#isForbiddenBreak(at)) break;
      }
      at = this.#pass(at);
    }
    this.ends[field] = at;
    return at;
  }

  /**
   * Reads a quoted field from after its opening quote, and returns the offset after the closing
   * one.
   */
  #quoted(field: number, from: number): number {
    const { bytes } = this;
    const stops = this.#quotedStops;
    const quote = this.#quote;
    this.starts[field] = from;
    let at = from;
    for (;;) {
      while (stops[bytes[at]!] === 0) at++;
      const isQuote = this.#isAt(quote, at);
      if (isQuote && !this.#isAt(quote, at + quote.length)) {
        this.ends[field] = at;
        return at + quote.length;
      }
      if (isQuote || this.#isAt(this.#escape, at)) {
        this.#escaped.push(~field);
        at += isQuote ? quote.length : this.#escape.length;
      }
      if (at >= this.#until) {
        this.ends[field] = this.#until;
        this.fault = NOT_CLOSED;
        return this.#until;
      }
      if (this.#isForbiddenBreak(at)) return at;
      at = this.#pass(at);
    }
  }

  /** Fails the row at a line break inside a value, if the budget for rescans is spent. */
  #isForbiddenBreak(at: number): boolean {
    if (!isBreak(this.bytes[at]!) || this.#rescans.allowsLineBreaks(this.position)) return false;
    this.fault = OPEN_AT_LINE_END;
    return true;
  }

  /** Advances past a byte or line break that is part of a field's value. */
  #pass(at: number): number {
    const byte = this.bytes[at]!;
    if (byte >= BEYOND_ASCII) this.#isAscii = false;
    if (!isBreak(byte)) return at + 1;
    this.#breaks++;
    const next = at + 1;
    const hasTwo = byte === RETURN && this.bytes[next] === NEWLINE && next < this.#until;
    return hasTwo ? next + 1 : next;
  }

  /** Returns the offset after a line break. The end of the file counts as one. */
  #endOfLine(at: number): number {
    const next = at + 1;
    if (next < this.#until) {
      return this.bytes[at] === RETURN && this.bytes[next] === NEWLINE ? next + 1 : next;
    }
    if (this.#hasEnded) return this.#until;
    // It is not yet known whether an LF follows the CR.
    return next === this.#until && this.bytes[at] === NEWLINE ? next : UNFINISHED;
  }

  #isAt(token: Uint8Array, at: number): boolean {
    if (token[0] !== this.bytes[at]) return false;
    for (let i = 1; i < token.length; i++) if (token[i] !== this.bytes[at + i]) return false;
    return true;
  }

  /** Grows the field arrays. Returns false if the row has too many fields. */
  #growFields(): boolean {
    const { starts, ends } = this;
    if (starts.length >= CSV_COLUMNS_MAX) {
      this.fault = TOO_WIDE;
      return false;
    }
    this.starts = new Int32Array(2 * starts.length);
    this.starts.set(starts);
    this.ends = new Int32Array(2 * ends.length);
    this.ends.set(ends);
    return true;
  }

  /** Validates the completed row, then unescapes and trims its fields and marks nulls. */
  #finish(start: number): void {
    if (this.#at - start > CSV_ROW_BYTES_MAX) this.fault ??= TOO_LONG;
    if (!this.#isAscii && !isText(this.bytes.subarray(start, this.#at))) this.fault ??= NO_TEXT;
    if (this.fault !== undefined) {
      this.fields = 0;
      return;
    }
    if (this.#escaped.length > 0) for (const each of new Set(this.#escaped)) this.#unescape(each);
    if (this.#trims) this.#trimFields();
    if (this.#nullMarker !== undefined) this.#markNulls(this.#nullMarker);
  }

  #unescape(escaped: number): void {
    const { bytes } = this;
    const field = escaped < 0 ? ~escaped : escaped;
    const end = this.ends[field]!;
    let to = this.starts[field]!;
    for (let at = to; at < end;) {
      const isQuote = escaped < 0 && this.#isAt(this.#quote, at);
      if (isQuote) at += this.#quote.length;
      else if (this.#isAt(this.#escape, at)) at += this.#escape.length;
      if (at < end) bytes[to++] = bytes[at++]!;
    }
    this.ends[field] = to;
  }

  #trimFields(): void {
    const { bytes, starts, ends } = this;
    for (let field = 0; field < this.fields; field++) {
      let start = starts[field]!;
      let end = ends[field]!;
      while (start < end && isBlank(bytes[start]!)) start++;
      while (start < end && isBlank(bytes[end - 1]!)) end--;
      starts[field] = start;
      ends[field] = end;
    }
  }

  #markNulls(marker: Uint8Array): void {
    const { starts, ends } = this;
    for (let field = 0; field < this.fields; field++) {
      const start = starts[field]!;
      if (ends[field]! - start !== marker.length || !this.#isAt(marker, start)) continue;
      ends[field] = start - 1;
    }
  }
}

const BREAKS = [[NEWLINE], [RETURN]];

/** Builds a lookup table with 1 for the tokens' first bytes, line breaks and non-ASCII bytes. */
function stopsAt(...tokens: readonly Uint8Array[]): Uint8Array {
  const stops = new Uint8Array(256).fill(1, BEYOND_ASCII);
  for (const [first] of [...tokens, ...BREAKS]) if (first !== undefined) stops[first] = 1;
  return stops;
}

function isBreak(byte: number): boolean {
  return byte === NEWLINE || byte === RETURN;
}

function isBlank(byte: number): boolean {
  return byte === SPACE || byte === TAB;
}

function isText(bytes: Uint8Array): boolean {
  try {
    decoder.decode(bytes);
    return true;
  } catch {
    return false;
  }
}
