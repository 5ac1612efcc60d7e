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
 */
import { type JsonBuilder, readJsonAs } from '../base/json-reader.ts';
import { JSON_OBJECT_CHARS_MAX, JSON_ROW_DEPTH_MAX } from '../base/limits/formats.ts';
import type { RowReader, SourceRow } from './rows.ts';
import { Utf8Chunks } from './utf8-chunks.ts';

const NO_TEXT = 'The row is not UTF-8 text.';

/** Numbers that JSON.parse() would alter: long ones, and those with a zero fraction or exponent. */
const CHANGED_NUMBER = /[0-9]{16}|\.0+[,}\]\s]|[0-9][eE][-+0-9]/;
/** NaN and Infinity, which are invalid JSON but are written by Python. */
const NO_NUMBER = /(?<=[:[,]\s*)-?(?:NaN|Infinity)(?=\s*[,}\]])/g;
const BETWEEN = /[[\],\s\uFEFF]*/y;
/** A comment or a Markdown code fence. */
const COMMENT = /^(?:\/\/|#|```)/;

type Json = string | null | readonly Json[] | ReadonlyMap<string, Json> | JsonNumber;
class JsonNumber {
  readonly digits: string;
  constructor(digits: string) {
    this.digits = digits;
  }
}

export class JsonRows implements RowReader {
  readonly columns: string[];
  readonly #indexes: Map<string, number>;
  readonly #chunks = new Utf8Chunks();
  /** The buffered text, the read position in it, and that position's line number. */
  #text = '';
  #at = 0;
  #line = 1;
  /** The cached end of the line, stale if before #at. For an incomplete line, the buffer's end. */
  #lineEnd = -1;
  #hasEnded = false;
  /** Whether a line holds several objects, so that rows end at closing braces, not line breaks. */
  #isPacked = false;

  /** `columns` are the columns known in advance. Others are appended as they are found. */
  constructor(columns: readonly string[] = []) {
    this.columns = [...columns];
    this.#indexes = new Map(columns.map((name, at) => [name, at]));
  }

  add(chunk: Uint8Array): void {
    const text = this.#chunks.add(chunk);
    this.#text = this.#text.slice(this.#at) + (text.includes('\r') ? withNewlines(text) : text);
    this.#at = 0;
    this.#lineEnd = -1;
  }

  end(): void {
    this.#hasEnded = true;
  }

  next(): SourceRow | undefined {
    for (;;) {
      this.#passBetween();
      const end = this.#endOfLine();
      if (this.#at === this.#text.length) return undefined;
      const isObject = this.#text[this.#at] === '{';
      if (end === this.#text.length && !this.#hasEnded && !(isObject && this.#isPacked)) {
        if (!isObject || this.#text.length - this.#at < JSON_OBJECT_CHARS_MAX) return undefined;
        this.#isPacked = true;
      }
      const line = this.#line;
      if (isObject) {
        const row = this.#object(end);
        if (row === undefined) return undefined;
        const isDamaged = row.cells.some((cell) => this.#chunks.isDamaged(cell));
        return isDamaged ? { line, cells: [], fault: NO_TEXT } : { line, ...row };
      }
      const text = this.#text.slice(this.#at, end);
      this.#pass(end);
      if (COMMENT.test(text)) continue;
      return { line, cells: [], fault: `There is no JSON object but ${quoted(text)}.` };
    }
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
    if (!this.#isPacked) {
      const text = this.#text.slice(this.#at, endOfLine);
      const value = parsed(/[,\]\s]$/.test(text) ? text.replace(/[,\]\s]+$/, '') : text);
      if (value !== undefined) return this.#row(value, endOfLine);
    }
    const end = endOfObject(this.#text, this.#at);
    const isWaiting = end === undefined && !this.#hasEnded;
    if (isWaiting && this.#text.length - this.#at < JSON_OBJECT_CHARS_MAX) return undefined;
    const value = end === undefined ? undefined : parsed(this.#text.slice(this.#at, end));
    if (value !== undefined) {
      this.#isPacked = end! < endOfLine;
      return this.#row(value, end!);
    }
    // Skip only this line, because the object may merely lack a bracket.
    const fault = `This is no valid JSON: ${quoted(this.#text.slice(this.#at, endOfLine))}.`;
    this.#pass(endOfLine);
    return { cells: [], fault };
  }

  #row(value: object, end: number): Omit<SourceRow, 'line'> {
    this.#pass(end);
    const cells = new Array<string | null>(this.columns.length).fill(null);
    this.#fill(cells, '', value);
    return { cells };
  }

  #fill(cells: (string | null)[], prefix: string, object: unknown): void {
    const members = object instanceof Map ? object : Object.entries(object as object);
    for (const [name, value] of members as Iterable<readonly [string, unknown]>) {
      const path = prefix + name;
      if (isObject(value)) this.#fill(cells, `${path}.`, value);
      else if (value !== null) cells[this.#indexOf(path, cells)] = textOf(value);
    }
  }

  #indexOf(name: string, cells: (string | null)[]): number {
    let index = this.#indexes.get(name);
    if (index === undefined) {
      index = this.columns.push(name) - 1;
      this.#indexes.set(name, index);
    }
    while (cells.length <= index) cells.push(null);
    return index;
  }
}

const FORM: JsonBuilder<Json> = {
  depthMax: JSON_ROW_DEPTH_MAX,
  scalar: (value) => (typeof value === 'boolean' ? String(value) : value),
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
    const other = text.replace(NO_NUMBER, '"$&"');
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

/** Returns the offset after the brace that closes the object at `start`. */
function endOfObject(text: string, start: number): number | undefined {
  const marks = /["{}]/g;
  marks.lastIndex = start;
  let depth = 0;
  for (let mark = marks.exec(text); mark !== null; mark = marks.exec(text)) {
    if (mark[0] === '{') depth++;
    else if (mark[0] === '}') {
      if (--depth === 0) return marks.lastIndex;
    } else {
      const closing = /(?:[^"\\]|\\.)*"/sy;
      closing.lastIndex = marks.lastIndex;
      if (!closing.test(text)) return undefined;
      marks.lastIndex = closing.lastIndex;
    }
  }
  return undefined;
}

function quoted(text: string): string {
  return text.length > 60 ? `'${text.slice(0, 60)}…'` : `'${text}'`;
}
