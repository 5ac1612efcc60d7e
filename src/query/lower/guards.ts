/**
 * Works around slow paths and two bugs in DuckDB. A third bug, that repeated expressions are
 * evaluated up front even if they are never reached, is avoided by a setting
 * (engine/open-database.ts).
 *
 *   - DuckDB computes a constant condition of a CASE while planning. If that fails, the query
 *     fails, even if the CASE is never reached or is inside a TRY: `TRY(IF(1 / 0 > 1, x, y))`. Many
 *     functions are written as a CASE of their operands. In the body of a lambda, such a failure
 *     waits until a row reaches it, so an expression with such a constant is put into a lambda.
 *   - If a failure interrupts a coalesce() inside a TRY, the coalesce() gives wrong values when TRY
 *     evaluates the rows again one by one. A CASE does not, so it is used instead inside a TRY.
 */

import type { Constants } from '../analyse/functions/overload.ts';
import { bound, ERROR_MARK } from '../analyse/functions/sql-text.ts';
import { anyWithin, isConstant, operandsOf } from '../analyse/tree.ts';
import type { Expression, ExpressionOf } from '../analyse/typed.ts';
import { innerTypes } from '../analyse/types.ts';
import { PARSING } from '../functions/api.ts';
import { BUCKET, foldToNanos } from '../plan/api.ts';

/** Whether a part of the expression is the same for all rows and may fail. */
export function holdsFailingConstant(expression: Expression, constants: Constants): boolean {
  const nature = natureOf(expression, constants);
  return nature === 'failing' || nature === 'holds-failing';
}

/**
 * fixed: a constant that cannot fail; failing: a constant that may fail; varying: not a constant;
 * holds-failing: not a constant, but a part of it is one that may fail.
 */
type Constness = 'fixed' | 'failing' | 'varying' | 'holds-failing';

function natureOf(expression: Expression, constants: Constants): Constness {
  switch (expression.kind) {
    case 'literal':
      return 'fixed';
    case 'column':
    case 'argument':
    case 'parameter':
    case 'scalar-subquery':
    case 'exists':
    case 'quantified':
      return 'varying';
    default: {
      const natures = operandsOf(expression).map((each) => natureOf(each, constants));
      const fails = natures.includes('failing') || natures.includes('holds-failing');
      if (natures.includes('varying') || natures.includes('holds-failing')) {
        return fails ? 'holds-failing' : 'varying';
      }
      return fails || mayFail(expression, constants) ? 'failing' : 'fixed';
    }
  }
}

/** Whether the expression may fail for some rows and not for others. Sub-queries are left out. */
export function failsInSomeRows(expression: Expression, constants: Constants): boolean {
  if (expression.kind === 'try' || isConstant(expression)) return false;
  const isQuiet = expression.kind === 'cast' && expression.mode === 'try';
  if (!isQuiet && mayFail(expression, constants)) return true;
  return operandsOf(expression).some((operand) => failsInSomeRows(operand, constants));
}

const NEVER_FAIL = new Set(['=', '<>', '<', '<=', '>', '>=', 'is distinct from', '||', 'like']);

/** Whether an expression may fail although its operands do not. True unless it is known to be safe. */
function mayFail(expression: Expression, constants: Constants): boolean {
  if (foldToNanos(expression, constants) !== undefined) return false;
  switch (expression.kind) {
    case 'cast':
      return !isSafeCast(expression);
    case 'operation':
      if (expression.operands.length > 2 || expression.operator === 'subscript') return true;
      return expression.type.kind !== 'double' && !NEVER_FAIL.has(expression.operator);
    case 'call':
      return expression.overload !== BUCKET;
    default:
      return false;
  }
}

function isSafeCast({ value, type }: ExpressionOf<'cast'>): boolean {
  const from = value.type.kind;
  if (from === 'unknown' || from === type.kind) return true;
  if (from !== 'integer' && from !== 'bigint') return false;
  return type.kind === 'double' || (type.kind === 'bigint' && from === 'integer');
}

export function coalesceInTry(texts: readonly string[]): string {
  return texts.reduceRight((rest, text) =>
    bound(text, (value) => `(CASE WHEN ${value} IS NOT NULL THEN ${value} ELSE ${rest} END)`),
  );
}

/** Matches quoted strings and names, casts that raise an error, and function names. */
const FAILING = new RegExp(`'[^']*'|"[^"]*"|\\bCAST(?=\\(+'${ERROR_MARK})|\\bfn_\\w+`, 'g');

/**
 * Returns the SQL of a TRY operand, rewritten to yield NULL instead of failing where that is
 * equivalent. DuckDB takes 50 microseconds per row that fails in a TRY, a thousand times the usual
 * cost.
 */
export function quietText(tried: Expression, text: string, constants: Constants): string {
  // A lambda over a list would make one element NULL.
  if (!passesNull(tried, constants) || /\blambda (?!bound_)/.test(text)) return text;
  return text.replace(FAILING, (word) =>
    word === 'CAST' || PARSING.test(word) ? `try_${word}` : word,
  );
}

/** Whether the expression is NULL as soon as any part of it that may fail is. */
function passesNull(expression: Expression, constants: Constants): boolean {
  const isNested = ({ type }: Expression) => innerTypes(type).length > 0;
  const isSafe = (part: Expression) =>
    !anyWithin(part, (each) => mayFail(each, constants) || isNested(each) || 'query' in each);
  if (isSafe(expression)) return true;
  const parts = operandsOf(expression);
  const isPassed =
    expression.kind === 'case'
      ? expression.branches.every(({ when }) => isSafe(when))
      : expression.kind === 'cast'
        ? ![expression, ...parts].some(isNested)
        : 'overload' in expression && expression.overload.nulls === 'propagate';
  return (
    expression.kind === 'column' || (isPassed && parts.every((part) => passesNull(part, constants)))
  );
}
