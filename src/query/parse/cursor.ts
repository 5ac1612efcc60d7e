/**
 * A position in the token list, with the lookahead methods that the grammar uses.
 *
 * Expressions contain queries and queries contain expressions. To avoid an import cycle, the
 * grammar's entry functions are passed in and called through the cursor.
 *
 * The cursor never backtracks: the grammar decides by lookahead. The cursor tracks the recursion
 * depth, which SQL_DEPTH_MAX limits. It cannot be used after an error.
 */
import { assertDefined } from '../../base/assert.ts';
import { SQL_DEPTH_MAX } from '../../base/limits/query.ts';
import type { Expression, Position, Query } from './ast.ts';
import { describeToken, ParseError, RESERVED, type Token, tokenize, tooDeep } from './lexer.ts';
import { setText } from './source-text.ts';

export interface Grammar {
  readonly expression: (cursor: Cursor) => Expression;
  /** Reads an expression without NOT, AND, OR and predicates, except in parentheses. */
  readonly value: (cursor: Cursor) => Expression;
  readonly query: (cursor: Cursor) => Query;
}

export class Cursor {
  readonly #sql: string;
  readonly #tokens: readonly Token[];
  readonly #grammar: Grammar;
  /** For each token that is an opening parenthesis, the index of its partner. */
  #closings: Int32Array | undefined;
  #qualifiers: ReadonlySet<string> | undefined;
  #index = 0;
  #depth = 0;

  constructor(sql: string, grammar: Grammar, tokens = tokenize(sql)) {
    this.#sql = sql;
    this.#tokens = tokens;
    this.#grammar = grammar;
  }

  /** A cursor for another text, which the grammar reads in place of this one. */
  reading(sql: string): Cursor {
    return new Cursor(sql, this.#grammar);
  }

  expression(): Expression {
    const first = this.peek();
    return this.noted(first, this.#grammar.expression(this));
  }

  value(): Expression {
    return this.#grammar.value(this);
  }

  query(): Query {
    this.enter();
    const query = this.#grammar.query(this);
    this.leave();
    return query;
  }

  /** Whether the word, in upper case, stands before a dot anywhere in the statement. */
  hasQualifier(word: string): boolean {
    const tokens = this.#tokens;
    this.#qualifiers ??= new Set(
      tokens.flatMap(({ text }, at) => (tokens[at + 1]?.text === '.' ? text.toUpperCase() : [])),
    );
    return this.#qualifiers.has(word);
  }

  /** Records the source text of an expression that begins with the token and ends here. */
  noted<E extends Expression>(first: Token, expression: E): E {
    setText(expression, this.textFrom(first));
    return expression;
  }

  /** Returns the source text from the token to the last one that has been read. */
  textFrom(first: Token): string {
    return this.#sql.slice(first.from, this.#tokens[this.#index - 1]?.until);
  }

  /** All recursion whose depth depends on the text happens between enter() and leave(). */
  enter(): void {
    if (++this.#depth > SQL_DEPTH_MAX) throw tooDeep(this.at);
  }

  leave(): void {
    this.#depth--;
  }

  get at(): Position {
    return this.peek().at;
  }

  /** The token `ahead` places from here, or the end token if there are fewer. */
  peek(ahead = 0): Token {
    const last = this.#tokens.length - 1;
    return assertDefined(this.#tokens[Math.min(this.#index + ahead, last)], 'token');
  }

  next(): Token {
    const token = this.peek();
    if (this.#index < this.#tokens.length - 1) this.#index++;
    return token;
  }

  isWord(word: string, ahead = 0): boolean {
    return this.peek(ahead).word === word;
  }

  isAnyWord(words: ReadonlySet<string>, ahead = 0): boolean {
    return words.has(this.peek(ahead).word);
  }

  takeWord(word: string): boolean {
    if (!this.isWord(word)) return false;
    this.next();
    return true;
  }

  expectWord(word: string): Token {
    if (!this.isWord(word)) throw this.error(word);
    return this.next();
  }

  isSymbol(symbol: string, ahead = 0): boolean {
    const token = this.peek(ahead);
    return token.kind === 'symbol' && token.text === symbol;
  }

  takeSymbol(symbol: string): boolean {
    if (!this.isSymbol(symbol)) return false;
    this.next();
    return true;
  }

  expectSymbol(symbol: string): Token {
    if (!this.isSymbol(symbol)) throw this.error(`'${symbol}'`);
    return this.next();
  }

  isIdentifier(ahead = 0): boolean {
    const token = this.peek(ahead);
    return token.kind === 'quoted' || (token.kind === 'word' && !RESERVED.has(token.word));
  }

  isString(ahead = 0): boolean {
    const { kind } = this.peek(ahead);
    return kind === 'string' || kind === 'unicode-string';
  }

  isEnd(): boolean {
    return this.peek().kind === 'end';
  }

  /** Reads one or more items that are separated by commas. */
  list<T>(item: (cursor: Cursor) => T): readonly T[] {
    const items = [item(this)];
    while (this.takeSymbol(',')) items.push(item(this));
    return items;
  }

  /** Reads one or more items in parentheses. */
  enclosedList<T>(item: (cursor: Cursor) => T): readonly T[] {
    this.expectSymbol('(');
    const items = this.list(item);
    this.expectSymbol(')');
    return items;
  }

  /** Reads a list in parentheses that may be empty. */
  enclosedListOrNone<T>(item: (cursor: Cursor) => T): readonly T[] {
    if (!(this.isSymbol('(') && this.isSymbol(')', 1))) return this.enclosedList(item);
    this.next();
    this.next();
    return [];
  }

  /** Given how far ahead a parenthesis opens, returns how far ahead it closes. */
  closing(ahead: number): number {
    this.#closings ??= matchParentheses(this.#tokens);
    return (this.#closings[this.#index + ahead] ?? 0) - this.#index;
  }

  error(expected: string): ParseError {
    const token = this.peek();
    return new ParseError(token.at, `expected ${expected}, found ${describeToken(token)}`);
  }
}

/** Finds the matching closing parenthesis of each opening one, or the end if it is never closed. */
function matchParentheses(tokens: readonly Token[]): Int32Array {
  const closings = new Int32Array(tokens.length).fill(tokens.length - 1);
  const open: number[] = [];
  tokens.forEach(({ kind, text }, index) => {
    if (kind !== 'symbol') return;
    if (text === '(') open.push(index);
    else if (text === ')') {
      const opening = open.pop();
      if (opening !== undefined) closings[opening] = index;
    }
  });
  return closings;
}
