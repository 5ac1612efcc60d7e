/**
 * Renders values as SQL and limits the size of the generated SQL. This is the only place where user
 * input enters the SQL for DuckDB, and it always does so as a literal.
 */

import { assertNever } from '../../base/assert.ts';
import { validation } from '../../base/errors.ts';
import {
  LOWERED_BRACKETS_MAX,
  LOWERED_CHARS_MAX,
  LOWERED_LAMBDAS_ALL_MAX,
  LOWERED_LAMBDAS_MAX,
  SUBQUERIES_MAX,
  SUBQUERY_DEPTH_MAX,
  SYSTEM_VIEW_CHARS_MAX,
  WINDOWS_MAX,
} from '../../base/limits/query.ts';
import { textLiteral } from '../../base/text/sql-quotes.ts';
import type { LiteralValue } from '../analyse/typed.ts';
import { physicalType, type SqlType } from '../analyse/types.ts';

export function literalText(value: LiteralValue, type: SqlType): string {
  if (value === null) return `CAST(NULL AS ${physicalType(type)})`;
  switch (typeof value) {
    case 'boolean':
      return value ? 'true' : 'false';
    case 'string':
      return textLiteral(value);
    case 'bigint':
      return `CAST('${value}' AS BIGINT)`;
    case 'number':
      return type.kind === 'double' ? doubleText(value) : integerText(value);
    default:
      return assertNever(value, 'literal');
  }
}

function doubleText(value: number): string {
  return `CAST('${Object.is(value, -0) ? '-0.0' : value}' AS DOUBLE)`;
}

function integerText(value: number): string {
  return value >= 0 ? `${value}` : `CAST('${value}' AS INTEGER)`;
}

const TOO_DEEP =
  'The query nests its expressions too deeply. Compute inner ones in a sub-query or in WITH.';

const TOO_COMPLEX = 'The query is too complex. Compute what it repeats in a sub-query or in WITH.';

const TOO_MANY_WINDOWS = `A query cannot have more than ${WINDOWS_MAX} different windows`;

/** The shorter strings of a table's columns stay below LOWERED_CHARS_MAX together. */
const LISTED_CHARS_MIN = 1024;

const QUOTED = /'[^']*(?:''[^']*)*'|"[^"]*"/g;

/** Throws ValidationException for a text that is too long. */
export function checkLength(text: string): string {
  const excess = text.length - LOWERED_CHARS_MAX;
  if (excess <= 0) return text;
  if (excess <= SYSTEM_VIEW_CHARS_MAX && excess <= listedChars(text)) return text;
  throw validation(TOO_COMPLEX);
}

/**
 * Counts the characters of long strings, such as those in which system views list names, and
 * VALUES lists their literals (packed-values.ts). They are data, and cost the planning little.
 */
function listedChars(text: string): number {
  let chars = 0;
  for (const { 0: quoted } of text.matchAll(QUOTED)) {
    if (quoted.length > LISTED_CHARS_MIN) chars += quoted.length;
  }
  return chars;
}

/** `depth` is the number of sub-queries and lateral joins that are nested. */
export function checkSubqueryDepth(depth: number): void {
  if (depth <= SUBQUERY_DEPTH_MAX) return;
  throw validation(`Sub-queries cannot be nested deeper than ${SUBQUERY_DEPTH_MAX} levels`);
}

/** `count` is the number of sub-queries and lateral joins in the whole statement. */
export function checkSubqueryCount(count: number): void {
  if (count <= SUBQUERIES_MAX) return;
  throw validation(`A query cannot have more than ${SUBQUERIES_MAX} sub-queries`);
}

const TOKEN = /'[^']*'|"[^"]*"|\blist_transform\(|\bOVER \(|\blambda\b|\bCASE\b|\bEND\b|[([{)\]}]/g;

/**
 * Limits the generated SQL before DuckDB gets it (base/limits/query.ts): its length, how deep
 * brackets and lambdas are nested, and how many windows there are. The time of DuckDB's planning
 * grows with powers of these numbers, and planning cannot be interrupted.
 *
 * The length is checked while the text grows, because a lowering that repeats an operand would
 * double it at each level. The rest is checked at the end, in one pass over the text. Throws
 * ValidationException.
 */
export function checkText(sql: string): string {
  checkLength(sql);
  // The depth that each open bracket adds: one for itself, and the lambda that ends with it.
  const open: { weight: number; lambdas: number; windowAt?: number }[] = [];
  const windows = new Set<string>();
  let depth = 0;
  let lambdas = 0;
  let allLambdas = 0;
  for (const { 0: token, index } of sql.matchAll(TOKEN)) {
    const innermost = open.at(-1);
    switch (token) {
      case ')':
      case ']':
      case '}':
      case 'END':
        open.pop();
        depth -= innermost?.weight ?? 0;
        lambdas -= innermost?.lambdas ?? 0;
        if (innermost?.windowAt !== undefined) {
          windows.add(sql.slice(innermost.windowAt, index));
          if (windows.size > WINDOWS_MAX) throw validation(TOO_MANY_WINDOWS);
        }
        break;
      case 'lambda':
        lambdas++;
        if (++allLambdas > LOWERED_LAMBDAS_ALL_MAX) throw validation(TOO_COMPLEX);
        if (innermost) innermost.lambdas++;
        break;
      case 'OVER (':
        open.push({ weight: 1, lambdas: 0, windowAt: index });
        depth++;
        break;
      case '(':
      case '[':
      case '{':
      case 'CASE':
      case 'list_transform(': {
        const weight = token === 'list_transform(' ? 2 : 1;
        open.push({ weight, lambdas: 0 });
        depth += weight;
        break;
      }
    }
    if (depth > LOWERED_BRACKETS_MAX || lambdas > LOWERED_LAMBDAS_MAX) throw validation(TOO_DEEP);
  }
  return sql;
}
