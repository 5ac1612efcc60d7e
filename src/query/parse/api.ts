/**
 * The SQL parser, which turns a string into a syntax tree.
 *
 * For invalid input it throws ParseError, which is also the error that the service returns. It
 * throws nothing else, whatever the input.
 */

import { runSteps, type Steps } from '../../base/concurrency/steps.ts';
import { validation } from '../../base/errors.ts';
import {
  LONG_STATEMENT_NODES_MAX,
  PACKED_ROWS_MIN,
  QUERY_STRING_BYTES_MAX,
  SQL_DEPTH_MAX,
} from '../../base/limits/query.ts';
import type { Expression, Position, Values } from './ast.ts';
import type { AnyStatement } from './ast-definitions.ts';
import { Cursor } from './cursor.ts';
import { parseValue, parseExpression as readExpression } from './expressions.ts';
import { tokenize, tokenizeInSteps, tooDeep } from './lexer.ts';
import { parseQuery } from './queries.ts';
import { parseWholeExpression, parseWholeStatement } from './statements.ts';

export type * from './ast.ts';
export type * from './ast-definitions.ts';
export { disabledFastPaths } from './hints.ts';
export { ParseError, type Token, tokenize, withinLimit } from './lexer.ts';
export { textOf } from './source-text.ts';

const GRAMMAR = { expression: readExpression, value: parseValue, query: parseQuery };

export function parseStatement(sql: string): AnyStatement {
  return runSteps(parseInSteps(sql));
}

export function* parseInSteps(sql: string): Steps<AnyStatement> {
  const tokens = yield* tokenizeInSteps(sql);
  yield;
  const statement = parseWholeStatement(new Cursor(sql, GRAMMAR, tokens));
  yield;
  checkTreeDepth(statement);
  if (sql.length > QUERY_STRING_BYTES_MAX) checkTreeSize(statement);
  return statement;
}

export function parseExpression(sql: string): Expression {
  const expression = parseWholeExpression(new Cursor(sql, GRAMMAR));
  checkTreeDepth(expression);
  return expression;
}

/**
 * Limits the height of a finished tree. Chains such as `a + b + …` are read in a loop, so that the
 * limit on the parser's recursion does not apply to them, but later stages walk the tree
 * recursively.
 *
 * This walk stops at the limit, and works for any kind of node.
 */
function checkTreeDepth(root: AnyStatement | Expression): void {
  checkDepth(root, 1, root.at);
}

/** The most frequent kinds of nodes that have no children. */
const LEAVES: ReadonlySet<unknown> = new Set<Expression['kind']>([
  'identifier',
  'integer-literal',
  'double-literal',
  'string-literal',
]);

/** `outer` is the position of the nearest enclosing node that has one. */
function checkDepth(value: object, depth: number, outer: Position): void {
  const isList = Array.isArray(value);
  const at = isList ? outer : ((value as { readonly at?: Position }).at ?? outer);
  if (depth > SQL_DEPTH_MAX) throw tooDeep(at);
  if (LEAVES.has((value as { readonly kind?: string }).kind)) return;
  const children: readonly unknown[] = isList ? value : Object.values(value);
  for (let i = children.length - 1; i >= 0; i--) {
    const child = children[i];
    if (child !== at && isBranch(child)) checkDepth(child, isList ? depth : depth + 1, at);
  }
}

/** A statement may be longer than the Query API allows for its data, but not for its logic. */
function checkTreeSize(statement: AnyStatement): void {
  if (nodesIn(statement) <= LONG_STATEMENT_NODES_MAX) return;
  throw validation(
    `A statement above ${QUERY_STRING_BYTES_MAX} characters cannot have more than ` +
      `${LONG_STATEMENT_NODES_MAX} names, operations and literals outside of VALUES lists. ` +
      'Write a long list as IN (VALUES …), or divide the statement.',
  );
}

/** The literals of a long VALUES list do not count (lower/packed-values.ts). */
function nodesIn(value: object): number {
  const { kind, rows } = value as Partial<Values>;
  const children =
    kind === 'values' && rows!.length >= PACKED_ROWS_MIN
      ? rows!.flatMap((row) => (row.kind === 'row' ? row.items : row)).filter(isComputed)
      : Object.values(value);
  let count = Array.isArray(value) ? 0 : 1;
  for (const child of children) if (isBranch(child)) count += nodesIn(child);
  return count;
}

/** Clients write a negative number with a sign, and NULL perhaps with a cast. */
function isComputed(value: Expression): boolean {
  const inner = value.kind === 'unary' || value.kind === 'cast' ? value.operand : value;
  return (
    !inner.kind.endsWith('-literal') || (value.kind === 'cast' && inner.kind !== 'null-literal')
  );
}

/** Whether the value is a node or a list of nodes, and not a position or a plain value. */
function isBranch(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false;
  return (value as { readonly kind?: string }).kind !== undefined || Array.isArray(value);
}

const PIECES =
  /'[^']*'|"[^"]*"|--[^\n]*|\/\*[\s\S]*?\*\/|@[A-Za-z_][A-Za-z0-9_@:]*|[A-Za-z0-9_][A-Za-z0-9_@:]*/g;

/**
 * Substitutes a value for a named parameter in a statement's text, which yields an ordinary
 * statement. Occurrences inside a string, a quoted name, a comment or a longer word are left
 * unchanged.
 *
 * `value` is the text of an expression, in parentheses if it needs them.
 */
export function bindParameter(sql: string, name: string, value: string): string {
  return sql.replace(PIECES, (piece) => (piece === `@${name}` ? value : piece));
}

/**
 * Adds an ORDER BY for the result column with this index to a valid query. One that has its own
 * order, or limits its rows, is returned unchanged.
 */
export function withDefaultOrder(sql: string, column: number): string {
  const statement = parseStatement(sql);
  if (statement.kind !== 'query-statement') return sql;
  const { orderBy, limit, offset } = statement.query;
  if (orderBy.length > 0 || limit !== undefined || offset !== undefined) return sql;
  const last = tokenize(sql).findLast(
    ({ kind, text }) => kind !== 'end' && !(kind === 'symbol' && text === ';'),
  );
  return `${sql.slice(0, last?.until)} ORDER BY ${column + 1}`;
}
export type { AnyStatement } from './ast-definitions.ts';
