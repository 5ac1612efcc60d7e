/**
 * Reads JSON objects as rows. It accepts one object per line, an array of objects, or multi-line
 * objects.
 *
 *   {"time": 1766044800, "place": {"city": "Köln"}, "tags": ["a"]}
 *
 *   time        place.city   tags           columns; nested keys are joined with a dot
 *   1766044800  Köln         ["a"]
 *
 * Commas, array brackets and comments between objects are ignored. Numbers keep all their digits.
 * The types of the values are reported as declarations (cell-types.ts).
 */

import {
  JSON_COLUMNS_MAX,
  JSON_KEY_CHARS_MAX,
  JSON_OBJECT_CHARS_MAX,
  JSON_ROW_DEPTH_MAX,
} from '../../base/limits/formats.ts';
import { type JsonBuilder, readJsonAs } from '../../base/text/json-reader.ts';
import { RescanBudget, Utf8Chunks } from '../../codecs/text/api.ts';
import { CellTypes } from '../infer/cell-types.ts';
import { endOfObject } from './json-object-end.ts';
import { type DeclaredColumn, type RowReader, type SourceRow, TooManyColumns } from './rows.ts';

const NO_TEXT = 'The row is not UTF-8 text.';
const TOO_DEEP = `The row is nested more than ${JSON_ROW_DEPTH_MAX} levels deep.`;
const TOO_LONG = `The row is longer than ${JSON_OBJECT_CHARS_MAX / 1024 / 1024} MB.`;
const KEY_TOO_LONG = `The row has a key of more than ${JSON_KEY_CHARS_MAX} characters.`;
const SHORT_ROW_CHARS = 64 * 1024;

/** Numbers that JSON.parse() would alter: long ones, and those with a zero fraction or exponent. */
const CHANGED_NUMBER = /[0-9]{16}|\.0+[,}\]\s]|[0-9][eE][-+0-9]/;
/** NaN and Infinity, which are invalid JSON but are written by Python. */
const NO_NUMBER = /([:[,]\s*)(-?(?:NaN|Infinity))(?=\s*[,}\]])/g;
const SEPARATOR = /[,\]\s]/;
const BETWEEN = /[[\],\s\uFEFF]*/y;
/** A comment or a Markdown code fence. */
const COMMENT = /^(?:\/\/|#|```)/;

type Json = string | boolean | null | readonly Json[] | ReadonlyMap<string, Json> | JsonNumber;
class JsonNumber {
  readonly digits: string;
  constructor(digits: string) {
    this.digits = digits;
  }
}

export class JsonRows implements RowReader {
  readonly columns: string[];
  readonly #indexes: Map<string, number>;
  /** The columns known in advance, by their names in lower case. */
  readonly #expected: ReadonlyMap<string, string>;
  readonly #types: CellTypes[] = [];
  readonly #chunks = new Utf8Chunks();
  /** The buffered text, the read position in it, and that position's line number. */
  #text = '';
  #at = 0;
  #line = 1;
  /** The cached end of the line, stale if before #at. For an incomplete line, the buffer's end. */
  #lineEnd = -1;
  /** The number of characters before the buffered text. */
  #charsBefore = 0;
  /** The number of characters from #at that must be buffered before parsing is retried. */
  #charsNeeded = 0;
  #hasEnded = false;
  #isSkipping = false;
  readonly #rescans = new RescanBudget(JSON_OBJECT_CHARS_MAX);
  /** Whether a line holds several objects, so that rows end at closing braces, not line breaks. */
  #isPacked = false;

  /** `columns` are the columns known in advance. Others are appended as they are found. */
  constructor(columns: readonly string[] = []) {
    this.columns = [...columns];
    this.#indexes = new Map(columns.map((name, at) => [name, at]));
    this.#expected = new Map(columns.map((name) => [name.toLowerCase(), name]));
  }

  get declared(): ReadonlyMap<string, DeclaredColumn> {
    const declared = new Map<string, DeclaredColumn>();
    for (const [at, name] of this.columns.entries()) {
      const type = this.#types[at]?.typeBelow(0);
      if (type === undefined) continue;
      declared.set(name, { source: 'file', type, mayHoldTimestamps: type === 'varchar' });
    }
    return declared;
  }

  add(chunk: Uint8Array): void {
    const text = this.#chunks.add(chunk);
    if (this.#at > 0) this.#text = this.#text.slice(this.#at);
    this.#text += text.includes('\r') ? withNewlines(text) : text;
    this.#charsBefore += this.#at;
    this.#at = 0;
    this.#lineEnd = -1;
  }

  end(): void {
    this.#hasEnded = true;
  }

  next(): SourceRow | undefined {
    if (!this.#hasEnded && this.#buffered < this.#charsNeeded) return undefined;
    const row = this.#nextRow();
    // A long incomplete row is scanned again only once its buffered length has doubled.
    const isWaiting = row === undefined && this.#buffered > SHORT_ROW_CHARS;
    this.#charsNeeded = isWaiting ? Math.min(2 * this.#buffered, JSON_OBJECT_CHARS_MAX) : 0;
    return row;
  }

  get #buffered(): number {
    return this.#text.length - this.#at;
  }

  #nextRow(): SourceRow | undefined {
    for (;;) {
      if (this.#isSkipping) this.#skipLine();
      this.#passBetween();
      const end = this.#endOfLine();
      if (this.#buffered === 0) return undefined;
      const isObject = this.#text[this.#at] === '{';
      if (end === this.#text.length && !this.#hasEnded && !(isObject && this.#isPacked)) {
        if (this.#buffered < JSON_OBJECT_CHARS_MAX) return undefined;
        this.#isPacked = isObject;
      }
      const line = this.#line;
      if (isObject) {
        const row = this.#object(end);
        if (row === undefined) return undefined;
        const isDamaged = row.cells.some((cell) => this.#chunks.isDamaged(cell));
        return isDamaged ? { line, cells: [], fault: NO_TEXT } : { line, ...row };
      }
      const text = this.#text.slice(this.#at, end);
      this.#skipLine();
      if (COMMENT.test(text)) continue;
      return { line, cells: [], fault: `There is no JSON object but ${quoted(text)}.` };
    }
  }

  /** Discards the rest of the line, including what has not been added yet. */
  #skipLine(): void {
    this.#at = this.#endOfLine();
    this.#isSkipping = this.#buffered === 0;
  }

  /** Skips the brackets, commas and whitespace between objects. */
  #passBetween(): void {
    BETWEEN.lastIndex = this.#at;
    BETWEEN.test(this.#text);
    this.#pass(BETWEEN.lastIndex);
  }

  /** Advances to the given offset, counting lines. */
  #pass(until: number): void {
    for (let end = this.#endOfLine(); end < until; end = this.#endOfLine()) {
      this.#line++;
      this.#at = end + 1;
    }
    this.#at = until;
  }

  /** Finds the end of the line. The result is cached, because one line can be the whole file. */
  #endOfLine(): number {
    if (this.#lineEnd < this.#at) {
      const newline = this.#text.indexOf('\n', this.#at);
      this.#lineEnd = newline < 0 ? this.#text.length : newline;
    }
    return this.#lineEnd;
  }

  /** Reads the object at the current position. Returns undefined if it is still incomplete. */
  #object(endOfLine: number): Omit<SourceRow, 'line'> | undefined {
    const start = this.#at;
    // A short line cannot be nested too deeply, so it needs no scan.
    if (!this.#isPacked && endOfLine - start <= 2 * JSON_ROW_DEPTH_MAX) {
      const value = parsed(withoutSeparators(this.#text.slice(start, endOfLine)));
      if (value !== undefined) return this.#row(value, endOfLine);
    }
    const isMultiline = this.#rescans.allowsLineBreaks(this.#charsBefore + start);
    const until = isMultiline ? this.#text.length : endOfLine;
    const { kind, at: end } = endOfObject(this.#text, start, until);
    const isTooLong = kind === 'incomplete' && end - start >= JSON_OBJECT_CHARS_MAX;
    const canGrow = kind === 'incomplete' && end === this.#text.length && !this.#hasEnded;
    if (canGrow && !isTooLong) return undefined;
    const value = kind === 'closed' ? parsed(this.#text.slice(start, end)) : undefined;
    if (value !== undefined) {
      // A single character after the object is the comma that ends a line of an array.
      this.#isPacked = endOfLine - end > 1;
      return this.#row(value, end);
    }
    // Skip only this line, because the object may merely lack a bracket.
    if (end > endOfLine) this.#rescans.spend(this.#charsBefore + start, this.#charsBefore + end);
    const invalid = `This is no valid JSON: ${quoted(this.#text.slice(start, endOfLine))}.`;
    this.#skipLine();
    if (kind === 'too-deep') return { cells: [], fault: TOO_DEEP };
    return { cells: [], fault: isTooLong ? TOO_LONG : invalid };
  }

  #row(value: object, end: number): Omit<SourceRow, 'line'> {
    this.#pass(end);
    const cells = new Array<string | null>(this.columns.length).fill(null);
    return this.#fill(cells, '', value) ? { cells } : { cells: [], fault: KEY_TOO_LONG };
  }

  /** Returns false if a key is too long. */
  #fill(cells: (string | null)[], prefix: string, object: unknown): boolean {
    const members = object instanceof Map ? object : Object.entries(object as object);
    for (const [name, value] of members as Iterable<readonly [string, unknown]>) {
      const path = prefix + name;
      if (path.length > JSON_KEY_CHARS_MAX) return false;
      if (isObject(value)) {
        if (!this.#fill(cells, `${path}.`, value)) return false;
      } else if (value !== null) {
        const index = this.#indexes.get(path) ?? this.#newIndex(path, prefix, object);
        while (cells.length <= index) cells.push(null);
        const text = textOf(value);
        cells[index] = text;
        this.#noteType(index, value, text);
      }
    }
    return true;
  }

  /** A JSON file has no header to discount, so all values count as being in line 1. */
  #noteType(index: number, value: unknown, text: string): void {
    this.#types[index] ??= new CellTypes();
    const types = this.#types[index];
    if (typeof value === 'number' || value instanceof JsonNumber) types.number = 1;
    else if (typeof value === 'boolean') types.boolean = 1;
    else types.addString(text, 1);
  }

  /** Adds a column, unless the key is an expected column in another case. */
  #newIndex(path: string, prefix: string, object: unknown): number {
    const expected = this.#expected.get(path.toLowerCase());
    if (expected !== undefined) {
      const key = expected.slice(prefix.length);
      const hasBoth =
        object instanceof Map ? object.has(key) : Object.hasOwn(object as object, key);
      if (!hasBoth) return this.#indexes.get(expected)!;
    }
    if (this.columns.length >= JSON_COLUMNS_MAX) throw new TooManyColumns(JSON_COLUMNS_MAX);
    this.#indexes.set(path, this.columns.length);
    return this.columns.push(path) - 1;
  }
}

const FORM: JsonBuilder<Json> = {
  depthMax: JSON_ROW_DEPTH_MAX,
  scalar: (value) => value,
  number: (digits) => new JsonNumber(digits),
  array: (items) => items,
  object: (members) => members,
  invalid: () => new SyntaxError(),
  tooDeep: () => new SyntaxError(),
};

/** Returns undefined if the text is not valid JSON. */
function parsed(text: string): object | undefined {
  try {
    return CHANGED_NUMBER.test(text) ? (readJsonAs(text, FORM) as object) : JSON.parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    const other = text.replace(NO_NUMBER, '$1"$2"');
    return other === text ? undefined : parsed(other);
  }
}

function withNewlines(text: string): string {
  return text.replace(/\r\n?/g, '\n');
}

function isObject(value: unknown): value is object {
  if (value instanceof Map) return true;
  const isPlain = typeof value === 'object' && value !== null;
  return isPlain && !Array.isArray(value) && !(value instanceof JsonNumber);
}

function textOf(value: unknown): string {
  if (typeof value === 'string') return value;
  if (value instanceof JsonNumber) return value.digits;
  if (Array.isArray(value)) return `[${value.map((item) => nestedText(item)).join(',')}]`;
  return String(value);
}

function nestedText(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value);
  if (!isObject(value)) return textOf(value);
  const members = value instanceof Map ? [...value] : Object.entries(value);
  return `{${members.map(([name, item]) => `${JSON.stringify(name)}:${nestedText(item)}`).join(',')}}`;
}

/** Drops the comma or the bracket that follows an element of an array. */
function withoutSeparators(line: string): string {
  let end = line.length;
  while (SEPARATOR.test(line[end - 1] ?? '')) end--;
  return line.slice(0, end);
}

function quoted(text: string): string {
  return text.length > 60 ? `'${text.slice(0, 60)}…'` : `'${text}'`;
}
