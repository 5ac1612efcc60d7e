/**
 * Lowers expressions to SQL. Each result is a literal, a name, a call or parenthesised, so it can
 * be used as an operand anywhere.
 *
 * The tables in analyse/functions define the SQL for operators, casts and functions. This file
 * generates only SQL syntax: three-valued logic, CASE, sub-queries, constructors and lambdas.
 */

import { assert, assertNever } from '../../base/assert.ts';
import { validation } from '../../base/errors.ts';
import type { FastPaths } from '../../base/fast-paths.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import { isRandom, WITH_VALUE } from '../analyse/expressions/random-operands.ts';
import { castText } from '../analyse/functions/casts.ts';
import {
  decidedBy,
  equalTo,
  ordered,
  unequalTo,
  withUnsignedZero,
} from '../analyse/functions/comparison.ts';
import { type Constants, constantsFor, type SqlTextOf } from '../analyse/functions/overload.ts';
import { withMemoryCheckEach, withMemoryCheckFor } from '../analyse/functions/sizes.ts';
import { applyLambda, boundAll, fieldText } from '../analyse/functions/sql-text.ts';
import type { Column, Comparison, Expression, ExpressionOf, Relation } from '../analyse/typed.ts';
import { BOOLEAN, physicalFieldNames, physicalType } from '../analyse/types.ts';
import { columnName } from '../plan/api.ts';
import { addedUpText } from './added-up.ts';
import { coalesceInTry, holdsFailingConstant, quietText } from './guards.ts';
import { nativeStringText } from './native-strings.ts';
import { type Item, inSteps } from './select.ts';
import { checkLength, literalText } from './text.ts';

/** Matches calls of random(), and the quoted strings and names that must be skipped. */
const RANDOM_CALLS = /'[^']*'|"[^"]*"|random\(\)/g;

const RANDOM_IN_LAMBDA =
  'TRY and TRY_CAST cannot contain a lambda that calls rand() or shuffle(). Put the TRY inside the lambda, or compute the array in a sub-query.';

export interface ExpressionContext {
  readonly constants: Constants;
  readonly fastPaths: FastPaths;
  /** Returns the SELECT of a sub-query with these columns. */
  readonly subquery: (relation: Relation, columns: readonly Column[]) => string;
  /**
   * Takes the text of a sub-query, and returns it or the name under which it is computed elsewhere.
   */
  readonly hoist: (text: string) => string;
  readonly inLambda?: true;
  /** Whether the expression is inside a TRY, and not inside a lambda in it. */
  readonly inTry?: true;
  /**
   * Takes a call that is not deterministic, and returns it or, inside a TRY, a name for its value.
   */
  readonly hoistVolatile: (text: string) => string;
  /** Returns an unused name. */
  readonly newName: () => string;
}

/** Throws ValidationException for a text that is too long (text.ts). */
export function expressionText(expression: Expression, context: ExpressionContext): string {
  return checkLength(textOf(expression, context));
}

function textOf(expression: Expression, context: ExpressionContext): string {
  const text = (operand: Expression): string => expressionText(operand, context);
  switch (expression.kind) {
    case 'literal':
      return literalText(expression.value, expression.type);
    case 'column':
      return columnName(expression.column);
    case 'argument':
      return argumentName(expression.argument);
    case 'parameter':
      return literalText(null, expression.type);
    case 'call':
      return (
        withValueText(expression, context) ??
        addedUpText(expression, text, context.fastPaths) ??
        callText(expression, expression.arguments, context)
      );
    case 'operation':
      return callText(expression, expression.operands, context);
    case 'cast':
      return castOf(expression, context);
    case 'between': {
      const { value, low, high } = expression;
      return `(${text(value)} BETWEEN ${text(low)} AND ${text(high)})`;
    }
    case 'in-list':
      return inListText(expression, text);
    case 'and':
    case 'or':
      return `(${expression.operands.map(text).join(` ${expression.kind.toUpperCase()} `)})`;
    case 'not':
      return `(NOT ${text(expression.value)})`;
    case 'is-null':
      return `(${text(expression.value)} IS NULL)`;
    case 'case':
      return hidden(expression, context, (inner) => caseText(expression, inner));
    case 'coalesce':
      return hidden(expression, context, (inner) => coalesceOf(expression, inner));
    case 'null-if':
      return `(CASE WHEN ${text(expression.equal)} THEN NULL ELSE ${text(expression.value)} END)`;
    case 'try':
      return tryText(expression.value, context);
    case 'row':
      return rowText(expression, context);
    case 'array':
      return arrayText(expression, expression.elements.map(text));
    case 'field':
      return fieldText(text(expression.value), expression.index, physicalType(expression.type));
    case 'lambda':
      return lambdaText(expression, context);
    case 'scalar-subquery':
      return context.hoist(`(${subqueryText(expression, context)})`);
    case 'exists':
      return context.hoist(`(EXISTS (${context.subquery(expression.query.relation, [])}))`);
    case 'quantified':
      return quantifiedOf(expression, context);
    default:
      return assertNever(expression, 'expression');
  }
}

/** Returns undefined for any other call than that which binds a random operand to a name. */
function withValueText(
  { overload, arguments: [value, lambda] }: ExpressionOf<'call'>,
  context: ExpressionContext,
): string | undefined {
  if (overload !== WITH_VALUE || value === undefined || lambda?.kind !== 'lambda') return undefined;
  const names = lambda.parameters.map(({ argument }) => argumentName(argument));
  const values = [expressionText(value, context)];
  // A lambda cannot contain a sub-query, so one that does not become a column is bound as well.
  const hoist = (text: string): string => {
    const column = context.hoist(text);
    if (column !== text) return column;
    const name = context.newName();
    names.push(name);
    values.push(text);
    return name;
  };
  // The body runs once for each row, so unlike that of other lambdas it may draw numbers in a TRY.
  const body = expressionText(lambda.body, { ...context, hoist });
  return boundAll(values, (bound) => applyLambda(`lambda ${names.join(', ')}: ${body}`, bound));
}

function arrayText(array: ExpressionOf<'array'>, elements: readonly string[]): string {
  const { type } = array;
  const parts = array.elements.map((each, at) => ({ text: elements[at] ?? '', type: each.type }));
  return withMemoryCheckFor(parts, `CAST([${elements.join(', ')}] AS ${physicalType(type)})`, type);
}

function argumentName(argument: number): string {
  return `x${argument}`;
}

/**
 * Whether the expression is NULL for every row: a literal, a cast from a value without a type, or a
 * call that propagates such a NULL.
 */
export function isWrittenNull(expression: Expression): boolean {
  if (expression.kind === 'call' || expression.kind === 'operation') {
    const operands = expression.kind === 'call' ? expression.arguments : expression.operands;
    return expression.overload.nulls === 'propagate' && operands.some(isWrittenNull);
  }
  if (expression.kind === 'cast') return expression.value.type.kind === 'unknown';
  return expression.kind === 'literal' && expression.value === null;
}

function callText(
  call: ExpressionOf<'call' | 'operation'>,
  operands: readonly Expression[],
  context: ExpressionContext,
): string {
  const { overload, type } = call;
  const { lower, nulls } = overload;
  const isNull = operands.some(isWrittenNull);
  // DuckDB forgets the type of a NULL literal, and with it the type of the call.
  if (isNull && nulls === 'propagate') return literalText(null, type);
  const hashed = hashedText(call);
  if (hashed !== undefined) return `fn_text_xxhash64(${expressionText(hashed, context)})`;
  const args = operands.map((operand) => expressionText(operand, context));
  const types = { arguments: operands.map((operand) => operand.type), result: type };
  assert(lower.kind === 'sql', `${overload.name} is a scalar function`);
  const general = lower.text(args, types, constantsFor(overload, context.constants));
  const called = nativeStringText(call, args[0] ?? '', general, context.fastPaths) ?? general;
  const text = isNull ? `CAST(${called} AS ${physicalType(type)})` : called;
  return overload.volatility === 'volatile' ? context.hoistVolatile(text) : text;
}

/**
 * Returns `s` if the call is `from_big_endian_64(xxhash64(bytes of s))`, the usual way to turn a
 * string into a number. One function computes that without converting the bytes four times.
 */
function hashedText(call: Expression): Expression | undefined {
  const argumentOf = (each: Expression | undefined, name: string) =>
    each?.kind === 'call' && each.overload.name === name ? each.arguments[0] : undefined;
  const bytes = argumentOf(argumentOf(call, 'from_big_endian_64'), 'xxhash64');
  const text = bytes?.kind === 'cast' ? bytes.value : argumentOf(bytes, 'to_utf8');
  return text?.type.kind === 'varchar' ? text : undefined;
}

function castOf(expression: ExpressionOf<'cast'>, context: ExpressionContext): string {
  const { mode, value, type } = expression;
  const cast = (text: string): string => castText(text, value.type, type);
  const changes = cast('x') !== 'x';
  if (mode === 'try' && changes) return tryText({ ...expression, mode: 'cast' }, context);
  return cast(expressionText(value, context));
}

/** Hides an expression from DuckDB's constant folding during planning (guards.ts). */
function hidden(
  expression: Expression,
  context: ExpressionContext,
  textIn: (inner: ExpressionContext) => string,
): string {
  const shows = context.inLambda || !holdsFailingConstant(expression, context.constants);
  if (shows) return textIn(context);
  const text = textIn({ ...context, inLambda: true });
  return `list_transform([1], lambda ${context.newName()}: ${text})[1]`;
}

function caseText(
  { branches, otherwise }: ExpressionOf<'case'>,
  context: ExpressionContext,
): string {
  const text = (operand: Expression): string => expressionText(operand, context);
  const lines = branches.map(({ when, result }) => `WHEN ${text(when)} THEN ${text(result)}`);
  return `(CASE ${lines.join(' ')} ELSE ${text(otherwise)} END)`;
}

function coalesceOf({ values }: ExpressionOf<'coalesce'>, context: ExpressionContext): string {
  const texts = values.map((value) => expressionText(value, context));
  return context.inTry ? coalesceInTry(texts) : `coalesce(${texts.join(', ')})`;
}

/**
 * DuckDB's TRY accepts neither sub-queries nor calls that are not deterministic. A sub-query
 * becomes a column of the input or, where there is none, is computed beside the TRY like the
 * columns: `(SELECT TRY(… u9 …) FROM (SELECT (sub-query) AS u9))`. A random number is bound to the
 * parameter of a lambda around the TRY. Throws ValidationException if a lambda inside the TRY needs
 * a random number for each element.
 */
function tryText(value: Expression, context: ExpressionContext): string {
  const hoisted: Item[] = [];
  const calls: { readonly name: string; readonly text: string }[] = [];
  const inner: ExpressionContext = {
    ...context,
    inTry: true,
    hoist: (text) => {
      const column = context.hoist(text);
      if (column !== text) return column;
      const name = context.newName();
      hoisted.push({ name, text });
      return name;
    },
    hoistVolatile: (text) => {
      // The call is moved out of all the TRYs around it.
      if (context.inTry) return context.hoistVolatile(text);
      const bind = (call: string): string => {
        const name = context.newName();
        calls.push({ name, text: call });
        return name;
      };
      // The call itself draws one number. Any other is drawn per element by a lambda in an operand,
      // so the whole call is evaluated before the TRY.
      if (countRandomCalls(text) > 1) return bind(text);
      return text.replace(RANDOM_CALLS, (match) => (match === 'random()' ? bind(match) : match));
    },
  };
  const triedIn = (within: ExpressionContext) =>
    quietText(value, expressionText(value, within), context.constants);
  const tried = hidden(value, inner, (within) => `TRY(${triedIn(within)})`);
  if (countRandomCalls(tried) > 0) throw validation(RANDOM_IN_LAMBDA);
  // A call may be an operand of a later one, so the first is bound outermost.
  const text = calls.reduceRight(
    (body, call) => `list_transform([${call.text}], lambda ${call.name}: ${body})[1]`,
    tried,
  );
  if (hoisted.length === 0) return text;
  const outer = `(SELECT 1 AS z) AS ${context.newName()}`;
  const source = inSteps(hoisted).reduce((from, items) => {
    const list = items.map((item) => `${item.text} AS ${item.name}`);
    return `(SELECT *, ${list.join(', ')} FROM ${from}) AS ${context.newName()}`;
  }, outer);
  return context.hoist(`(SELECT ${text} FROM ${source})`);
}

function countRandomCalls(text: string): number {
  return text.match(RANDOM_CALLS)?.filter((match) => match === 'random()').length ?? 0;
}

function rowText({ values, type }: ExpressionOf<'row'>, context: ExpressionContext): string {
  assert(type.kind === 'row', 'a row has a row type');
  const names = physicalFieldNames(type.fields);
  const fields = values.map(
    (value, at) => `${quotedName(names[at] ?? '')} := ${expressionText(value, context)}`,
  );
  return `struct_pack(${fields.join(', ')})`;
}

function lambdaText(lambda: ExpressionOf<'lambda'>, context: ExpressionContext): string {
  const names = lambda.parameters.map(({ argument }) => argumentName(argument));
  // Calls inside the lambda may use its parameters, so they cannot be moved out of it.
  const { inTry: _, ...outside } = context;
  const inner = { ...outside, inLambda: true, hoistVolatile: (text: string) => text } as const;
  const body = expressionText(lambda.body, inner);
  const [first] = names;
  // The elements themselves need no new memory.
  const reservesMemory = first !== undefined && lambda.body.kind !== 'argument';
  const made = reservesMemory ? withMemoryCheckEach(first, body, lambda.body.type) : body;
  return `lambda ${names.join(', ')}: ${made}`;
}

function quantifiedOf(expression: ExpressionOf<'quantified'>, context: ExpressionContext): string {
  // The comparison is hoisted out of a TRY with all its inputs. The TRY is still NULL if the value
  // fails.
  const within = context.inTry ? { ...context, hoistVolatile: context.hoist } : context;
  const written = expressionText(expression.value, within);
  // The SQL below repeats the value. Inside a TRY, its random numbers are columns already.
  const value = isRandom(expression.value) && !context.inTry ? context.hoist(written) : written;
  const fails = context.inTry && expression.value.kind !== 'column';
  const compared = fails ? `TRY(${value})` : value;
  const texts = { value: compared, query: subqueryText(expression, context) };
  const text = quantifiedText(expression, texts, context);
  const result = context.hoist(text);
  if (!fails) return result;
  return `(CASE WHEN ${value} IS NULL THEN ${result} ELSE ${result} END)`;
}

function inListText(
  { value, options }: ExpressionOf<'in-list'>,
  text: (operand: Expression) => string,
): string {
  const tested = value.type.kind === 'double' ? withUnsignedZero(text(value)) : text(value);
  return `(${tested} IN (${options.map(text).join(', ')}))`;
}

function subqueryText(
  expression: ExpressionOf<'scalar-subquery' | 'quantified'>,
  context: ExpressionContext,
): string {
  return context.subquery(expression.query.relation, [expression.query.column]);
}

interface QuantifiedTexts {
  readonly value: string;
  readonly query: string;
}

/**
 * Lowers `value operator ANY|ALL (query)`, IN and NOT IN.
 *
 * DuckDB supports this form and runs it as a semi-join, but it compares NaN, and NULLs inside
 * arrays and rows, differently. So as few values as possible are compared pairwise against a list
 * of the query's rows. In a correlated sub-query DuckDB would read a CTE once per value.
 */
function quantifiedText(
  { operator, quantifier, query, isCorrelated }: ExpressionOf<'quantified'>,
  { value, query: text }: QuantifiedTexts,
  { newName, constants, fastPaths }: ExpressionContext,
): string {
  const { type, id } = query.column;
  const [name, isAny] = [columnName(id), quantifier === 'any'];
  const types = { arguments: [type, type], result: BOOLEAN };
  const isMembership = operator === (isAny ? '=' : '<>');
  const native = (right: string) => `(${value} ${operator} ${quantifier.toUpperCase()} (${right}))`;
  const rows = (list: string, rest = '') => `SELECT ${list} FROM (${text}) AS t0 ${rest}`;
  const paired = (right: string): string => {
    const [both, each] = [newName(), newName()];
    const compared = comparisonOf(operator)([`${both}.v`, each], types, constants);
    const outcome = decidedBy(`list_transform(${both}.l, lambda ${each}: ${compared})`, isAny);
    const list = `(SELECT list(${name}) FROM (${right}) AS t0)`;
    return `list_transform([{'v': ${value}, 'l': ${list}}], lambda ${both}: ${outcome})[1]`;
  };
  // If a correlated sub-query has a volatile function, as every streamed scan does, DuckDB takes
  // the NULLs of all its evaluations into account. So only a decisive result is taken from it.
  const withOwnNulls = (compared: string): string => {
    if (!isCorrelated) return compared;
    const kinds = rows(`sign(count(*)) + sign(count(*) - count(${name}))`);
    const without = `WHEN 0 THEN ${!isAny} WHEN 1 THEN CASE WHEN ${value} IS NOT NULL THEN ${!isAny} END`;
    return `(CASE WHEN ${compared} IS ${isAny} THEN ${isAny} ELSE CASE (${kinds}) ${without} END END)`;
  };
  // The forms for these cases repeat the sub-query, and each copy would draw its own numbers.
  const isRepeated = isCorrelated || type.kind === 'array' || type.kind === 'row';
  if (isRepeated && isRandom({ kind: 'exists', type: BOOLEAN, query })) return paired(text);
  if (type.kind !== 'double' && type.kind !== 'array' && type.kind !== 'row')
    return withOwnNulls(native(text));
  if (!fastPaths.allows('subquery_comparison')) return paired(rows(`DISTINCT ${name}`));
  fastPaths.recordUse('subquery_comparison');
  if (type.kind === 'double') {
    if (isMembership) {
      // NaN equals nothing, but DuckDB takes it for equal to NaN. So the bits of the doubles are
      // compared, and a NaN among the rows becomes a value that matches nothing. It has to remain a
      // row, because `NULL IN (…)` is false only if there is none.
      const key = `CASE WHEN isnan(${name}) THEN ${NEGATIVE_ZERO_BITS} ELSE ${bitsOf(name)} END`;
      return withOwnNulls(
        `(${bitsOf(value)} ${operator} ${quantifier.toUpperCase()} (${rows(key)}))`,
      );
    }
    const extremes = `unnest([min(${name}), max(${name})]) AS ${name}`;
    return paired(rows(extremes, `GROUP BY isnan(${name})`));
  }
  if (!isMembership) return paired(text);
  const isPlain = (each: string) => `(${equalTo([each, each], types, constants)} IS TRUE)`;
  const found = `${native(rows(name, `WHERE ${isPlain(name)}`))} IS ${isAny}`;
  const others = paired(rows(`DISTINCT ${name}`, `WHERE NOT ${isPlain(name)}`));
  const cases = `WHEN NOT ${isPlain(value)} THEN ${paired(text)} WHEN ${found} THEN ${isAny}`;
  return `(CASE ${cases} ELSE ${others} END)`;
}

/** Returns SQL for the bits of a double. Adding zero turns -0.0 into 0.0, which it equals. */
function bitsOf(double: string): string {
  return `CAST(CAST(CAST(${double} AS DOUBLE) + 0.0::DOUBLE AS BIT) AS UBIGINT)`;
}

/** The bits of -0.0, which bitsOf() never yields. */
const NEGATIVE_ZERO_BITS = `CAST(${2n ** 63n} AS UBIGINT)`;

function comparisonOf(operator: Comparison): SqlTextOf {
  switch (operator) {
    case '=':
      return equalTo;
    case '<>':
      return unequalTo;
    case '<':
    case '<=':
    case '>':
    case '>=':
      return ordered(operator);
    default:
      return assertNever(operator, 'comparison');
  }
}
