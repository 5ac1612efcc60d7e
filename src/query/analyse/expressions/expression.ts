/**
 * Analyses expressions: resolves names, finds types, and makes coercions explicit.
 *
 * Each kind of node has one function. Calls of functions are in calls.ts, operators in
 * operators.ts, literals in literals.ts.
 */

import { assertDefined, assertNever } from '../../../base/assert.ts';
import { textOf } from '../../parse/api.ts';
import type * as ast from '../../parse/ast.ts';
import { literal } from '../build.ts';
import { checkType } from '../complexity.ts';
import { columnExpression, type Environment } from '../environment.ts';
import { analysisError, misplacedCall, syntaxError } from '../errors.ts';
import { resolveField, resolveLambdaParameter, sameName } from '../scope.ts';
import type { CaseBranch, Expression } from '../typed.ts';
import {
  arrayOf,
  BOOLEAN,
  containsZone,
  displayType,
  rowOf,
  type SqlType,
  typeNamed,
  UNKNOWN,
  withoutZones,
} from '../types.ts';
import { callExpression, functionCall } from './calls.ts';
import { canCast } from './coercion.ts';
import { isComparison } from './conditions.ts';
import { decimalOperand } from './exact-numbers.ts';
import {
  doubleLiteral,
  integerLiteral,
  intervalLiteral,
  negativeIntegerLiteral,
  shortInterval,
  typedLiteral,
} from './literals.ts';
import { asInList } from './long-conditions.ts';
import { comparedOperands } from './open-bounds.ts';
import {
  between,
  condition,
  inList,
  like,
  logicalOperand,
  negation,
  operation,
  unified,
} from './operators.ts';
import { withOperand } from './random-operands.ts';
import { existsQuery, quantifiedQuery, scalarQuery } from './subqueries.ts';

export function analyseExpression(node: ast.Expression, env: Environment): Expression {
  const expression = typedExpression(node, env);
  checkType(expression.type, node.at);
  return expression;
}

function typedExpression(node: ast.Expression, env: Environment): Expression {
  const of = (operand: ast.Expression): Expression => analyseExpression(operand, env);
  if (isLiteral(node)) return literalExpression(node, env);
  switch (node.kind) {
    case 'parameter':
      return parameter(node, env);
    case 'identifier':
      return identifier(node, env);
    case 'dereference':
      return dereference(node, env);
    case 'subscript':
      return subscript(node, of);
    case 'call':
      return callExpression(node, env, analyseExpression);
    case 'binary':
      return binary(node, of);
    case 'unary':
      return unary(node, env);
    case 'logical':
      return logical(node, env);
    case 'not': {
      const { operand } = node;
      const value = logicalOperand(of(operand), 'Value of logical NOT expression', operand.at);
      return { kind: 'not', type: BOOLEAN, value };
    }
    case 'exists':
      return existsQuery(node, env);
    case 'subquery':
      return scalarQuery(node, env);
    case 'case':
      return caseExpression(node, env);
    case 'lazy':
      return lazyForm(node, of, env);
    case 'cast':
      return cast(node, of(node.operand), env);
    case 'extract':
      return functionCall({ name: extractName(node), args: [of(node.source)], at: node.at });
    case 'row': {
      const values = node.items.map(of);
      return { kind: 'row', type: rowOf(values.map(({ type }) => ({ type }))), values };
    }
    case 'array':
      return array(node, node.items.map(of));
    case 'lambda':
      throw syntaxError(node.at);
    case 'grouping':
      return grouping(node, env);
    default:
      return predicate(node, env);
  }
}

/** A subscript: the field of a row at a constant position, or the element of an array or a map. */
function subscript(
  { base, index, at }: ast.Subscript,
  of: (operand: ast.Expression) => Expression,
): Expression {
  const value = of(base);
  const { type } = value;
  if (type.kind !== 'row') return operation('subscript', [value, of(index)], at);
  if (index.kind !== 'integer-literal') {
    throw analysisError(index.at, 'Subscript expression on ROW requires a constant index');
  }
  const position = Number(index.text);
  if (position === 0) {
    throw analysisError(index.at, 'Invalid subscript index: 0. ROW indices start at 1');
  }
  const field = type.fields[position - 1];
  if (field === undefined) {
    const limit = `max value is ${type.fields.length}`;
    throw analysisError(index.at, `Subscript index out of bounds: ${index.text}, ${limit}`);
  }
  return { kind: 'field', type: field.type, value, index: position - 1 };
}

function isLiteral(node: ast.Expression): node is ast.Literal {
  return node.kind.endsWith('-literal');
}

function literalExpression(node: ast.Literal, { analysis }: Environment): Expression {
  switch (node.kind) {
    case 'null-literal':
      return literal(null, UNKNOWN);
    case 'boolean-literal':
      return literal(node.value, BOOLEAN);
    case 'integer-literal':
      return integerLiteral(node);
    case 'double-literal':
      return doubleLiteral(node);
    case 'string-literal':
      return literal(node.value, { kind: 'varchar', length: [...node.value].length }, node.at);
    case 'typed-literal':
      return typedLiteral(node, analysis);
    case 'interval-literal':
      return intervalLiteral(node);
    case 'short-interval-literal':
      return shortInterval(node);
    default:
      return assertNever(node, 'literal');
  }
}

type Predicate = ast.Quantified | ast.Between | ast.InList | ast.Like | ast.IsNull;

function predicate(node: Predicate, env: Environment): Expression {
  const of = (operand: ast.Expression): Expression => analyseExpression(operand, env);
  const { at } = node;
  switch (node.kind) {
    case 'quantified':
      return quantifiedQuery(node, of(node.left), env);
    case 'between': {
      const [value, low, high] = comparedOperands([node.operand, node.low, node.high], of);
      return withOperand(value!, env.analysis, (operand) => between(operand, low!, high!, at));
    }
    case 'in-list':
      return withOperand(of(node.operand), env.analysis, (value) => {
        const listed = inList(value, node.items.map(of), at);
        if (listed.kind === 'or') env.analysis.repetitions.add(value, node.items.length, at);
        return listed;
      });
    case 'like': {
      const escapedBy = node.escape && of(node.escape);
      return like(of(node.operand), of(node.pattern), escapedBy, at);
    }
    case 'is-null':
      return { kind: 'is-null', type: BOOLEAN, value: of(node.operand) };
    default:
      return assertNever(node, 'expression');
  }
}

function lazyForm(
  { form, operands, at }: ast.Lazy,
  of: (operand: ast.Expression) => Expression,
  { analysis }: Environment,
): Expression {
  const node = assertDefined(operands[0], 'an operand');
  const first = of(node);
  const others = (): readonly Expression[] => operands.slice(1).map(of);
  switch (form) {
    case 'if': {
      const displayed = (type: string) =>
        `IF condition must evaluate to a boolean: actual type ${type}`;
      const when = condition(first, node.at, displayed);
      const text = (type: string) => `Result types for IF must be the same: ${type}`;
      const { type, values } = unified([...others(), literal(null, UNKNOWN)].slice(0, 2), at, text);
      const [result = first, otherwise = first] = values;
      return { kind: 'case', type, branches: [{ when, result }], otherwise };
    }
    case 'coalesce': {
      const text = (type: string) => `All COALESCE operands must be the same type: ${type}`;
      return { kind: 'coalesce', ...unified([first, ...others()], at, text) };
    }
    case 'nullif':
      return withOperand(first, analysis, (value) => {
        analysis.repetitions.add(value, 1, at);
        const equal = operation('=', [value, ...others()], at);
        return { kind: 'null-if', type: value.type, value, equal };
      });
    case 'try':
      return { kind: 'try', type: first.type, value: first };
    default:
      return assertNever(form, 'form');
  }
}

/** Analyses a condition of WHERE, HAVING, ON or FILTER. */
export function analyseCondition(
  node: ast.Expression,
  env: Environment,
  clause: string,
): Expression {
  return condition(
    analyseExpression(node, env),
    node.at,
    (type) => `${clause} must evaluate to a boolean: actual type ${type}`,
  );
}

// --- names ---

function parameter(node: ast.Parameter, { analysis }: Environment): Expression {
  if (!analysis.unbound.has(node.name)) analysis.unbound.set(node.name, UNKNOWN);
  return { kind: 'parameter', type: UNKNOWN, name: node.name };
}

function identifier({ name, at }: ast.Identifier, env: Environment): Expression {
  const bound = resolveLambdaParameter(env.lambda, name);
  if (bound) return { kind: 'argument', ...bound };
  const aliased = env.aliases?.get(name.toLowerCase());
  if (aliased) {
    env.analysis.repetitions.add(aliased, 1, at);
    return aliased;
  }
  const field = resolveField(env.scope, [name], at);
  if (field === undefined) throw analysisError(at, `Column '${name}' does not exist`);
  return columnExpression(field.column);
}

/** The column `t.x` if there is one, or else the field `x` of the row `t`. */
function dereference(node: ast.Dereference, env: Environment): Expression {
  const parts = dottedName(node);
  if (parts) {
    const isArgument = resolveLambdaParameter(env.lambda, parts[0] ?? '') !== undefined;
    const field = isArgument ? undefined : resolveField(env.scope, parts, node.at);
    if (field) return columnExpression(field.column);
    const prefixes = parts.length - 1;
    if (!isArgument && !namesAnything(parts.slice(0, prefixes), env)) {
      throw analysisError(node.at, `Column '${parts.join('.')}' does not exist`);
    }
  }
  const value = analyseExpression(node.base, env);
  return fieldOf(value, node);
}

function dottedName(node: ast.Expression): readonly string[] | undefined {
  if (node.kind === 'identifier') return [node.name];
  if (node.kind !== 'dereference') return undefined;
  const base = dottedName(node.base);
  return base && [...base, node.field.name];
}

/** Whether the name begins with a column, in which case the rest could name its fields. */
function namesAnything(parts: readonly string[], { scope, aliases }: Environment): boolean {
  if (aliases?.has((parts[0] ?? '').toLowerCase())) return true;
  const at = { line: 1, column: 1 };
  return parts.some((_, count) => resolveField(scope, parts.slice(0, count + 1), at) !== undefined);
}

function fieldOf(value: Expression, node: ast.Dereference): Expression {
  const fields: readonly { readonly name?: string; readonly type: SqlType }[] =
    value.type.kind === 'row' ? value.type.fields : [];
  const name = node.field.name;
  const named = (each: (typeof fields)[number]) => sameName(each.name ?? '', name);
  const index = fields.findIndex(named);
  if (fields.filter(named).length > 1) {
    throw analysisError(node.at, `Ambiguous row field reference: ${name}`);
  }
  const field = fields[index];
  if (field === undefined) {
    if (value.type.kind === 'row')
      throw analysisError(node.at, `Column '${textOf(node)}' does not exist`);
    throw analysisError(node.at, `Expression ${textOf(node.base)} is not of type ROW`);
  }
  return { kind: 'field', type: field.type, value, index };
}

// --- operators ---

function binary(
  { operator, left, right, at }: ast.Binary,
  of: (operand: ast.Expression) => Expression,
): Expression {
  const sides = [left, right];
  return operation(
    operator,
    isComparison(operator) ? comparedOperands(sides, of) : sides.map(of),
    at,
  );
}

function unary(node: ast.Unary, env: Environment): Expression {
  if (node.operator === '-') {
    const { operand } = node;
    const isDigits = operand.kind === 'integer-literal' && !operand.text.startsWith('-');
    if (isDigits) return negativeIntegerLiteral(operand);
    return negation(analyseExpression(operand, env), node.at);
  }
  const value = analyseExpression(node.operand, env);
  // A plus changes nothing, but it is allowed for the same types as a minus, which is checked here.
  negation(value, node.at);
  return value;
}

function logical({ operator, operands }: ast.Logical, env: Environment): Expression {
  const sides = operands.map((operand, at) =>
    logicalOperand(
      analyseExpression(operand, env),
      `${at === 0 ? 'Left' : 'Right'} side of logical expression`,
      operand.at,
    ),
  );
  const list = operator === 'or' ? asInList(sides) : undefined;
  return list ?? { kind: operator, type: BOOLEAN, operands: sides };
}

function caseExpression(node: ast.Case, env: Environment): Expression {
  if (node.operand === undefined) return branchesOf(node, undefined, env);
  const value = analyseExpression(node.operand, env);
  return withOperand(value, env.analysis, (operand) => branchesOf(node, operand, env));
}

function branchesOf(node: ast.Case, operand: Expression | undefined, env: Environment): Expression {
  if (operand) env.analysis.repetitions.add(operand, node.branches.length, node.at);
  const whens = node.branches.map(({ when }) => {
    const value = analyseExpression(when, env);
    if (operand) return operation('=', [operand, value], when.at);
    return condition(
      value,
      when.at,
      (type) => `CASE WHEN clause must evaluate to a boolean (actual: ${type})`,
    );
  });
  const thens = node.branches.map(({ result }) => analyseExpression(result, env));
  const otherwise = node.otherwise
    ? analyseExpression(node.otherwise, env)
    : literal(null, UNKNOWN);
  const text = (type: string) => `All CASE results must be the same type: ${type}`;
  const { type, values } = unified([...thens, otherwise], node.at, text);
  const branches: CaseBranch[] = whens.map((when, at) => ({
    when,
    result: values[at] ?? otherwise,
  }));
  return { kind: 'case', type, branches, otherwise: values.at(-1) ?? otherwise };
}

function cast(node: ast.Cast, value: Expression, env: Environment): Expression {
  const { type: written, at } = node;
  if (written.kind === 'named-type' && written.name === 'decimal') {
    // There is no decimal type, so a double with the same number of decimal places is used.
    const [, digits = 0] = written.arguments;
    const type = { ...written, name: 'double', arguments: [] };
    const scale = typeof digits === 'number' ? digits : 0;
    const exact = decimalOperand(value, { scale, isTry: node.safe, at });
    return functionCall({
      name: 'round',
      args: [exact ?? cast({ ...node, type }, value, env), literal(scale, { kind: 'integer' })],
      at,
    });
  }
  const named = typeNamed(written);
  const addsZone = containsZone(named) && !containsZone(value.type);
  const type = addsZone && !env.analysis.hasTimeZones ? withoutZones(named) : named;
  if (!canCast(value.type, type)) {
    throw analysisError(node.at, `Cannot cast ${displayType(value.type)} to ${displayType(type)}`);
  }
  if (value.kind === 'literal' && value.value === null) return literal(null, type);
  return { kind: 'cast', mode: node.safe ? 'try' : 'cast', type, value };
}

function array(node: ast.Constructor, elements: readonly Expression[]): Expression {
  if (elements.length === 0) return { kind: 'array', type: arrayOf(UNKNOWN), elements };
  const text = (type: string) => `All ARRAY elements must be the same type: ${type}`;
  const { type, values } = unified(elements, node.at, text);
  return { kind: 'array', type: arrayOf(type), elements: values };
}

const EXTRACTED = new Set([
  'year',
  'quarter',
  'month',
  'week',
  'day',
  'day_of_month',
  'day_of_week',
  'dow',
  'day_of_year',
  'doy',
  'year_of_week',
  'yow',
  'hour',
  'minute',
  'second',
  'timezone_hour',
  'timezone_minute',
]);

/** The name of the function that does the same as EXTRACT of a field. */
function extractName({ field, at }: ast.Extract): string {
  const name = field.toLowerCase();
  if (!EXTRACTED.has(name)) throw analysisError(at, `Invalid EXTRACT field: ${field}`);
  return name;
}

/** Like an aggregate, grouping() cannot refer to the names of the select list. */
function grouping(node: ast.Grouping, { aliases: _, ...env }: Environment): Expression {
  const { callContext, analysis } = env;
  if (callContext.kind !== 'free' && callContext.kind !== 'in-window') {
    const clause = callContext.kind === 'barred' ? callContext.clause : 'Aggregation arguments';
    throw misplacedCall(node.at, clause, textOf(node));
  }
  const operands = node.columns.map((column) => analyseExpression(column, env));
  const type: SqlType = { kind: 'bigint' };
  return columnExpression(
    callContext.calls.grouping({ operands, node }, () => analysis.column(type)),
  );
}
