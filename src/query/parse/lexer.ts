/**
 * Splits a statement into tokens.
 *
 *   measure_value::double     one word: `:` and `@` are identifier characters
 *   15m   72.5h   1day        one short interval: digits and a unit, no blank between
 *   1e3                       one double
 *   15 m                      an integer and a word
 *
 * Unrecognised input becomes a token of kind `invalid`, because the parser reports a statement's
 * first error, which may come earlier. Positions count code points, and only LF ends a line.
 */

import type { Steps } from '../../base/concurrency/steps.ts';
import { ServiceError } from '../../base/errors.ts';
import { SQL_DEPTH_MAX, STATEMENT_TOKENS_MAX, TOKENS_PER_TURN } from '../../base/limits/query.ts';
import type { Position, ShortIntervalUnit } from './ast.ts';

/** The capture groups hold a token's content, in the order in which contentOf() reads them. */
const TOKEN = new RegExp(
  [
    String.raw`[ \t\r\n]+|--[^\n]*|/\*[\s\S]*?\*/`,
    `([xX]|[uU]&|)'([^']*(?:''[^']*)*)'(?!')`,
    String.raw`((?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+(?![\w@:]))?)([\w@:]*)`,
    String.raw`((?![xX]'|[uU]&')[A-Za-z_][\w@:]*)`,
    String.raw`@([A-Za-z_][\w@:]*)`,
    `"([^"]*(?:""[^"]*)*)"(?!")`,
    String.raw`(<>|!=|<=|>=|\|\||->|/(?!\*)|[=<>+\-*%.,()[\];])`,
  ].join('|'),
  'y',
);

/** An unterminated construct turns the rest of the statement into one invalid token. */
const UNTERMINATED = [
  [/(?:[xX]|[uU]&)?'/y, 'a string without an end'],
  [/"/y, 'a quoted name without an end'],
  [/\/\*/y, 'a comment without an end'],
] as const;

/**
 * Reads at most `tokensMax` tokens, by default one more than a statement may have. The last token
 * is always of kind `end`.
 */
export function tokenize(sql: string, tokensMax = STATEMENT_TOKENS_MAX + 1): readonly Token[] {
  const tokens: Token[] = [];
  tokens.push(readTokens(sql, START, tokens, tokensMax));
  return tokens;
}

/** Throws ValidationException if the statement has too many tokens. */
export function* tokenizeInSteps(sql: string): Steps<readonly Token[]> {
  const tokens: Token[] = [];
  let end = readTokens(sql, START, tokens, TOKENS_PER_TURN);
  while (end.from < sql.length && tokens.length <= STATEMENT_TOKENS_MAX) {
    yield;
    end = readTokens(sql, end, tokens, tokens.length + TOKENS_PER_TURN);
  }
  tokens.push(end);
  return withinLimit(tokens);
}

/** Returns all tokens of a statement. Throws ValidationException if they are too many. */
export function withinLimit(tokens: readonly Token[]): readonly Token[] {
  if (tokens.length - 1 <= STATEMENT_TOKENS_MAX) return tokens;
  throw new ServiceError(
    'ValidationException',
    `The statement has more than ${STATEMENT_TOKENS_MAX} names, literals and symbols. ` +
      'Send fewer rows or values with each statement.',
  );
}

const START: Pick<Token, 'at' | 'from'> = { at: { line: 1, column: 1 }, from: 0 };

/** Appends tokens until there are `tokensMax`. Returns an `end` token for where it stopped. */
function readTokens(sql: string, start: typeof START, tokens: Token[], tokensMax: number): Token {
  let { from } = start;
  let { line, column } = start.at;
  while (from < sql.length && tokens.length < tokensMax) {
    const first = sql.charAt(from);
    if (first === ' ' || first === ',' || first === '(' || first === ')' || first === '=') {
      // These characters are frequent, and begin no longer token.
      if (first !== ' ') tokens.push(symbolAt(first, { line, column }, from));
      from++;
      column++;
      continue;
    }
    TOKEN.lastIndex = from;
    const match = TOKEN.exec(sql);
    const content = match ? contentOf(match) : unknownAt(sql, from);
    const until = match ? TOKEN.lastIndex : from + (content?.length ?? 0);
    if (content !== undefined) {
      const { kind, text, word = '', unit } = content;
      tokens.push({ kind, text, word, unit, at: { line, column }, from, until });
    }
    for (; from < until; from++) {
      if (sql[from] === '\n') {
        line++;
        column = 1;
        continue;
      }
      if (sql.codePointAt(from)! > 0xffff) from++;
      column++;
    }
  }
  const at = { line, column };
  return { kind: 'end', text: '', word: '', unit: undefined, at, from, until: from };
}

function symbolAt(text: string, at: Position, from: number): Token {
  return { kind: 'symbol', text, word: '', unit: undefined, at, from, until: from + 1 };
}

interface Content extends Pick<Token, 'kind' | 'text'> {
  readonly word?: string;
  readonly unit?: ShortIntervalUnit;
  /** The length of unrecognised input, in characters. */
  readonly length?: number;
}

/** Returns undefined for blanks and comments. */
function contentOf(match: RegExpExecArray): Content | undefined {
  const [, prefix, string, number, suffix = '', word, parameter, quoted, symbol] = match;
  if (word !== undefined) return { kind: 'word', text: word, word: word.toUpperCase() };
  if (symbol !== undefined) return { kind: 'symbol', text: symbol };
  if (number !== undefined) return numberOf(number, suffix);
  if (parameter !== undefined) return { kind: 'parameter', text: parameter };
  if (quoted === '') return { kind: 'invalid', text: 'a name without characters' };
  if (quoted !== undefined) return { kind: 'quoted', text: quoted.replaceAll('""', '"') };
  if (string === undefined) return undefined;
  const kind = prefix === '' ? 'string' : /x/i.test(prefix ?? '') ? 'binary' : 'unicode-string';
  return { kind, text: string.replaceAll("''", "'") };
}

function numberOf(number: string, suffix: string): Content {
  if (suffix === '') return { kind: /^\d+$/.test(number) ? 'integer' : 'double', text: number };
  const unit = /^\d+(\.\d+)?$/.test(number) ? shortIntervalUnit(suffix) : undefined;
  if (unit === undefined) return { kind: 'invalid', text: `'${number}${suffix}'` };
  return { kind: 'short-interval', text: number, unit };
}

function unknownAt(sql: string, from: number): Content {
  for (const [beginning, text] of UNTERMINATED) {
    beginning.lastIndex = from;
    if (beginning.test(sql)) return { kind: 'invalid', text, length: sql.length - from };
  }
  const character = String.fromCodePoint(sql.codePointAt(from) ?? 0);
  return { kind: 'invalid', text: `'${character}'`, length: character.length };
}

/** The vocabulary: token kinds, reserved words and the units of short intervals. */
export type TokenKind =
  /** An unquoted identifier or a keyword. The parser decides which. */
  | 'word'
  | 'quoted'
  | 'string'
  /** U&'…', not yet decoded, because an UESCAPE may follow. */
  | 'unicode-string'
  | 'binary'
  | 'integer'
  | 'double'
  | 'short-interval'
  | 'parameter'
  | 'symbol'
  | 'end'
  /** Unrecognised input; `text` gives the reason. It is reported only if the parser reaches it. */
  | 'invalid';

export interface Token {
  readonly kind: TokenKind;
  /**
   * The text without quotes, with doubled quotes made single. Of a short interval it is the digits,
   * and of `@x` the `x`.
   */
  readonly text: string;
  /** A word in upper case, or '' for any other token. */
  readonly word: string;
  /** The unit, if the token is a short interval. */
  readonly unit: ShortIntervalUnit | undefined;
  readonly at: Position;
  /** Offsets in the statement of the first character, and of the one behind the last. */
  readonly from: number;
  readonly until: number;
}

/** Words that can be names only in quotes. */
export const RESERVED: ReadonlySet<string> = new Set(
  `ALTER AND AS BETWEEN BY CASE CAST CONSTRAINT CREATE CROSS CUBE CURRENT_DATE CURRENT_TIME
  CURRENT_TIMESTAMP CURRENT_USER DEALLOCATE DELETE DESCRIBE DISTINCT DROP ELSE END ESCAPE EXCEPT
  EXECUTE EXISTS EXTRACT FALSE FOR FROM FULL GROUP GROUPING HAVING IN INNER INSERT INTERSECT INTO
  IS JOIN LEFT LIKE LOCALTIME LOCALTIMESTAMP NATURAL NORMALIZE NOT NULL ON OR ORDER OUTER PREPARE
  RECURSIVE RIGHT ROLLUP SELECT TABLE THEN TRUE UESCAPE UNION UNNEST USING VALUES WHEN WHERE
  WITH`.split(/\s+/),
);

/**
 * The units of short intervals. `m` is minutes; months have no short form, and weeks are no unit at
 * all.
 */
const UNITS: Readonly<Record<string, ShortIntervalUnit>> = {
  ns: 'nanosecond',
  us: 'microsecond',
  ms: 'millisecond',
  s: 'second',
  m: 'minute',
  h: 'hour',
  d: 'day',
  y: 'year',
  nanosecond: 'nanosecond',
  microsecond: 'microsecond',
  millisecond: 'millisecond',
  second: 'second',
  minute: 'minute',
  hour: 'hour',
  day: 'day',
  month: 'month',
  year: 'year',
};

export function shortIntervalUnit(text: string): ShortIntervalUnit | undefined {
  const unit = text.toLowerCase();
  return Object.hasOwn(UNITS, unit) ? UNITS[unit] : undefined;
}

/** Describes the token for an error hint. */
export function describeToken(token: Token): string {
  switch (token.kind) {
    case 'end':
      return 'the end';
    case 'string':
    case 'unicode-string':
    case 'binary':
      return 'a string';
    case 'parameter':
      return `@${token.text}`;
    case 'quoted':
      return `"${token.text}"`;
    case 'invalid':
      return token.text;
    default:
      return token.kind === 'symbol' ? `'${token.text}'` : token.text;
  }
}

/**
 * The error for input that is not a valid statement. Timestream's message gives only the position.
 * What was expected there is stored separately, for the log, the console and the tests.
 */
export class ParseError extends ServiceError {
  readonly line: number;
  readonly column: number;
  /** What was expected, such as `expected ')', found FROM`. */
  readonly hint: string;

  constructor(at: Position, hint: string) {
    super('ValidationException', `The query syntax is invalid at line ${at.line}:${at.column}`);
    this.line = at.line;
    this.column = at.column;
    this.hint = hint;
  }
}

/** The statement may be valid SQL, so the message says what is wrong with it. */
export function tooDeep(at: Position): ParseError {
  const error = new ParseError(at, `nested deeper than ${SQL_DEPTH_MAX} levels`);
  error.message += `: ${error.hint}`;
  return error;
}
