/** Reads the tokens of an expression on demand, since a colon may be part of a name or a symbol. */
import { type ServiceError, validation } from '../../base/errors.ts';
import { PROMQL_DEPTH_MAX } from '../../base/limits/promql.ts';
import { positionIn } from '../errors.ts';
import { parseDuration } from '../numbers.ts';

export const METRIC_NAME = /[a-zA-Z_:][\w:]*/y;
export const WORD = /[a-zA-Z_]\w*/y;

const BLANKS = /(?:[ \t\r\n]|#[^\r\n]*)*/y;
const NUMERIC = /0x\w*|\.?\d(?:e[-+]|[\w.])*/iy;
const DECIMAL = /^(\d+(_\d+)*(\.(\d+(_\d+)*)?)?|\.\d+(_\d+)*)(e[-+]?\d+(_\d+)*)?$/i;
const HEXADECIMAL = /^0x(_?[\da-f])+$/i;
const STRING = /"(?:[^"\\\n]|\\.)*"|'(?:[^'\\\n]|\\.)*'|`[^`]*`/y;
/** A run of escaped bytes, a code point, or one character. */
const ESCAPE = /((?:\\x\p{AHex}{2}|\\[0-3][0-7]{2})+)|\\(u\p{AHex}{4}|U\p{AHex}{8})|\\(.)/gu;
const CONTROLS = new Map([...'abtnvfr'].map((name, at) => [name, String.fromCharCode(7 + at)]));

export class Cursor {
  /** The offset of the next token. */
  at = 0;
  readonly #text: string;
  #depth = 0;

  constructor(text: string) {
    this.#text = text;
    this.#advance(0);
  }

  get isAtEnd(): boolean {
    return this.at === this.#text.length;
  }

  /** Returns the next token if it is this symbol, or if the sticky pattern matches it. */
  peek(token: string | RegExp): string | undefined {
    if (typeof token === 'string') return this.#text.startsWith(token, this.at) ? token : undefined;
    token.lastIndex = this.at;
    return token.exec(this.#text)?.[0];
  }

  take(token: string | RegExp): string | undefined {
    const text = this.peek(token);
    if (text !== undefined) this.#advance(text.length);
    return text;
  }

  /** Returns the keyword in lower case. */
  takeKeyword(...keywords: readonly string[]): string | undefined {
    const word = this.peek(METRIC_NAME)?.toLowerCase();
    return word && keywords.includes(word) && this.take(METRIC_NAME) ? word : undefined;
  }

  expect(symbol: string): void {
    if (!this.take(symbol)) throw this.unexpected(`"${symbol}"`);
  }

  /** Reads items up to the closing symbol. A comma may follow the last one. */
  list<T>(close: string, item: () => T): T[] {
    const items: T[] = [];
    while (!this.take(close)) {
      items.push(item());
      if (!(this.take(',') || this.peek(close))) throw this.unexpected(`"," or "${close}"`);
    }
    return items;
  }

  /** A duration is a number of seconds. */
  takeNumber(): number | undefined {
    const { at } = this;
    const word = this.takeKeyword('inf', 'nan');
    if (word !== undefined) return word === 'inf' ? Infinity : Number.NaN;
    const text = this.take(NUMERIC);
    if (text === undefined) return undefined;
    if (/^0[0-7]+$/.test(text)) return Number.parseInt(text, 8);
    const isNumber = DECIMAL.test(text) || HEXADECIMAL.test(text);
    const value = isNumber ? Number(text.replaceAll('_', '')) : Number(parseDuration(text)) / 1000;
    if (Number.isFinite(value)) return value;
    throw this.error(`bad number or duration syntax: "${text}"`, at);
  }

  /** Escaped bytes that are not UTF-8 become unpaired surrogates, which match no stored text. */
  takeString(): string | undefined {
    const { at } = this;
    const quote = this.peek(/["'`]/y);
    if (quote === undefined) return undefined;
    const content = this.take(STRING)?.slice(1, -1);
    if (content === undefined) throw this.error('unterminated quoted string');
    if (quote === '`') return content;
    return content.replace(ESCAPE, (whole, bytes?: string, point?: string, character = '') => {
      if (bytes !== undefined) return decodeBytes(bytes);
      const code = Number.parseInt(point?.slice(1) ?? '', 16);
      if (code < 0xd800 || (code > 0xdfff && code <= 0x10ffff)) return String.fromCodePoint(code);
      const plain = character === quote || character === '\\' ? character : CONTROLS.get(character);
      if (plain === undefined) throw this.error(`unknown escape sequence ${whole}`, at);
      return plain;
    });
  }

  /** Limits recursion. */
  nested<T>(parse: () => T): T {
    this.checkDepth(++this.#depth);
    const result = parse();
    this.#depth--;
    return result;
  }

  checkDepth(depth: number): void {
    if (depth > PROMQL_DEPTH_MAX)
      throw this.error(`the expression is nested more than ${PROMQL_DEPTH_MAX} levels deep`);
  }

  unexpected(expected?: string): ServiceError {
    const found = this.isAtEnd ? 'end of input' : JSON.stringify(this.peek(/\w{1,40}|./suy));
    return this.error(`unexpected ${found}${expected ? `, expected ${expected}` : ''}`);
  }

  error(message: string, at = this.at): ServiceError {
    return validation(`${positionIn(this.#text, at)}: parse error: ${message}`);
  }

  #advance(length: number): void {
    this.at += length;
    this.at += this.peek(BLANKS)!.length;
  }
}

function decodeBytes(escapes: string): string {
  const parts = escapes.split('\\').slice(1);
  const bytes = parts.map((part) => Number(part.startsWith('x') ? `0${part}` : `0o${part}`));
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(new Uint8Array(bytes));
  } catch {
    return bytes.map((byte) => String.fromCharCode(byte < 0x80 ? byte : 0xdc00 + byte)).join('');
  }
}
