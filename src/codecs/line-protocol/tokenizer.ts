/**
 * Finds the tokens of line protocol in bytes, without allocating or decoding anything. The caller
 * follows the grammar, and may move `at` past a token that it has recognized by its bytes.
 *
 *   point()  series()  ( fieldName()  string() | word()  comma() )…  word()  endOfLine()
 *               └─ measurement()  tag()…
 *
 * Reading past the end is harmless.
 */

import { dataViewOf } from '../../base/bytes/byte-ranges.ts';
import {
  BACKSLASH,
  COMMA,
  EQUALS,
  findUnescaped,
  HASH,
  isEnd,
  NEWLINE,
  QUOTE,
  RETURN,
  SPACE,
  TAB,
} from './syntax.ts';

export class LineTokenizer {
  readonly bytes: Uint8Array;
  at = 0;
  /** The range of the last token, with its escapes but without its delimiters. */
  from = 0;
  until = 0;
  /** The offset of the equals sign of the last tag, or of its end if it has none. */
  equals = 0;
  /** The number of escapes in the last string. */
  escapes = 0;
  /** The line breaks within tokens since the caller has reset this. */
  breaks = 0;
  /** The line break that was found last. It is cached, because each field may need it. */
  #nextBreak = -1;
  readonly #view: DataView;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.#view = dataViewOf(bytes);
  }

  /** Moves to the start of a point. Returns false if the line is empty or a comment. */
  point(): boolean {
    const { bytes } = this;
    // Concatenated files also have byte-order marks between lines.
    while (bytes[this.at] === 0xef && bytes[this.at + 1] === 0xbb && bytes[this.at + 2] === 0xbf)
      this.at += 3;
    this.skipSpace();
    const byte = bytes[this.at];
    return byte !== HASH && byte !== NEWLINE && byte !== RETURN && byte !== undefined;
  }

  /** Reads the measurement with its tags, and a space. Returns false if there is no such space. */
  series(bytesMax: number): boolean {
    const limit = this.at + bytesMax;
    this.from = this.at;
    this.until = findUnescaped(this.bytes, this.at, Math.min(this.lineEnd(), limit), SPACE);
    if (this.until === limit) return false;
    const isFound = this.bytes[this.until] === SPACE;
    if (isFound) this.at = this.until + 1;
    else this.#skipEscapedBreaks(limit);
    return isFound;
  }

  /** Selects the measurement of the series that starts at `from` and has just been read. */
  measurement(from: number): void {
    this.from = from;
    this.until = findUnescaped(this.bytes, from, this.at - 1, COMMA);
  }

  /** Selects the next tag of that series. Returns false if there is none. */
  tag(): boolean {
    if (this.until === this.at - 1) return false;
    this.from = this.until + 1;
    this.until = findUnescaped(this.bytes, this.from, this.at - 1, COMMA);
    this.equals = findUnescaped(this.bytes, this.from, this.until, EQUALS);
    return true;
  }

  /** Whether the value of the selected tag has an equals sign that is not escaped. */
  get hasBareEquals(): boolean {
    return findUnescaped(this.bytes, this.equals + 1, this.until, EQUALS) < this.until;
  }

  /** Reads the name of a field and its equals sign. Returns false if either is missing. */
  fieldName(): boolean {
    const { bytes, at } = this;
    const until = findUnescaped(bytes, at, this.lineEnd(), EQUALS, SPACE);
    this.from = at;
    this.until = until;
    if (until === at || bytes[until] !== EQUALS || findUnescaped(bytes, at, until, COMMA) < until)
      return false;
    this.at = until + 1;
    return true;
  }

  get isAtString(): boolean {
    return this.bytes[this.at] === QUOTE;
  }

  /** Reads a quoted string. Returns false if it does not end within this many bytes. */
  string(bytesMax: number): boolean {
    const { bytes } = this;
    const from = this.at + 1;
    const limit = Math.min(bytes.length, from + bytesMax);
    const view = this.#view;
    let end = from;
    let escapes = 0;
    let breaks = 0;
    while (end + 4 <= limit && isPlainWord(view.getInt32(end, true))) end += 4;
    for (; end < limit; end++) {
      const byte = bytes[end]!;
      if (byte > QUOTE && byte !== BACKSLASH) continue;
      if (byte === QUOTE) break;
      if (byte === NEWLINE) breaks++;
      else if (isEscape(bytes, end)) {
        escapes++;
        end++;
      }
    }
    if (bytes[end] !== QUOTE) return false;
    this.from = from;
    this.until = end;
    this.at = end + 1;
    this.escapes = escapes;
    this.breaks += breaks;
    return true;
  }

  /** Writes the last string without its escapes to `out[to]`, and returns its length. */
  copyString(out: Uint8Array, to: number): number {
    const { bytes, from, until } = this;
    let end = to;
    for (let at = from; at < until; at++) out[end++] = bytes[isEscape(bytes, at) ? ++at : at]!;
    return end - to;
  }

  /** Reads a number, a boolean or a timestamp, or its first bytes. Returns their number. */
  word(bytesMax: number): number {
    const { bytes, at } = this;
    let end = at;
    while (end < at + bytesMax && !isEnd(bytes[end])) end++;
    this.from = at;
    this.until = end;
    this.at = end;
    return end - at;
  }

  /** Reads the comma before another field, if there is one. */
  comma(): boolean {
    if (this.bytes[this.at] !== COMMA) return false;
    this.at++;
    return true;
  }

  /** Moves to the next line. Returns false if something else than white space comes first. */
  endOfLine(): boolean {
    this.skipSpace();
    if (this.bytes[this.at] === RETURN) this.at++;
    if (this.at < this.bytes.length && this.bytes[this.at] !== NEWLINE) return false;
    this.at++;
    return true;
  }

  skipSpace(): void {
    const { bytes } = this;
    let byte = bytes[this.at];
    while (byte === SPACE || byte === TAB) byte = bytes[++this.at];
  }

  /** The offset of the next line break, or of the end. */
  lineEnd(): number {
    if (this.#nextBreak < this.at) {
      const found = this.bytes.indexOf(NEWLINE, this.at);
      this.#nextBreak = found < 0 ? this.bytes.length : found;
    }
    return this.#nextBreak;
  }

  /** Skips escaped line breaks, which are part of a name. */
  #skipEscapedBreaks(limit: number): void {
    const length = Math.min(this.bytes.length, limit);
    for (let end = this.lineEnd(); end < length; end = this.lineEnd()) {
      if (this.bytes[end - 1] !== BACKSLASH) return;
      this.at = end + 1;
      this.breaks++;
    }
  }
}

/** In a string, a backslash escapes only a quote or another backslash. */
function isEscape(bytes: Uint8Array, at: number): boolean {
  return bytes[at] === BACKSLASH && (bytes[at + 1] === QUOTE || bytes[at + 1] === BACKSLASH);
}

const ONES = 0x0101_0101;

/** Whether none of four bytes is a quote, a backslash or a line feed. */
function isPlainWord(word: number): boolean {
  return (borrows(word, QUOTE) | borrows(word, BACKSLASH) | borrows(word, NEWLINE)) === 0;
}

/** Returns 0 unless one of the word's bytes has this value. */
function borrows(word: number, byte: number): number {
  const differences = word ^ (byte * ONES);
  return (differences - ONES) & ~differences & (ONES << 7);
}
