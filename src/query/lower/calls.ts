/**
 * Lowers calls of aggregates and window functions.
 *
 * The function tables map each aggregate to DuckDB aggregates and any SQL around them. The call's
 * own clauses (DISTINCT, ORDER BY, FILTER, OVER) are added here. In DuckDB, IGNORE NULLS goes
 * inside the parentheses.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import { isRandom } from '../analyse/expressions/random-operands.ts';
import { type AggregatePart, constantsFor } from '../analyse/functions/overload.ts';
import { bound, raise } from '../analyse/functions/sql-text.ts';
import { structuralKey } from '../analyse/structural-key.ts';
import type {
  AggregateCall,
  Expression,
  Frame,
  FrameBound,
  SortKey,
  WindowCall,
} from '../analyse/typed.ts';
import { physicalType } from '../analyse/types.ts';
import { type EvaluationOrder, opaqueText } from './evaluation-order.ts';
import { type ExpressionContext, expressionText, isWrittenNull } from './expression.ts';
import { isConstant } from './select.ts';

export function directionText(key: SortKey): string {
  return `${key.descending ? ' DESC' : ' ASC'} NULLS ${key.nullsFirst ? 'FIRST' : 'LAST'}`;
}

export function aggregateText(
  call: AggregateCall,
  context: ExpressionContext,
  order: EvaluationOrder,
): string {
  return assembled(call, { context, order }, '');
}

export function windowText(
  call: WindowCall,
  context: ExpressionContext,
  order: EvaluationOrder,
): string {
  const over = ` OVER (${overText(call, context)})`;
  if (call.overload.kind === 'window') return `${windowCallText(call, context)}${over}`;
  return assembled({ ...call, orderBy: [] }, { context, order }, over);
}

/**
 * A random operand becomes a column of the input. One call may consist of several of DuckDB's,
 * which must see the same value, and DuckDB fails if two windows have equal keys that are volatile.
 */
function operandText(operand: Expression, context: ExpressionContext): string {
  const text = expressionText(operand, context);
  return isRandom(operand) ? context.hoist(text) : text;
}

/** The SQL of a call's arguments, of the keys of its ORDER BY, and of its FILTER. */
interface CallTexts {
  readonly args: readonly string[];
  readonly orders: readonly string[];
  readonly filter: string | undefined;
}

function assembled(
  call: AggregateCall,
  { context, order }: { readonly context: ExpressionContext; readonly order: EvaluationOrder },
  over: string,
): string {
  const { lower } = call.overload;
  assert(lower.kind === 'aggregate-sql', `${call.overload.name} is an aggregate`);
  const own = callTexts(call, context, order);
  const { parts, finish } = lower.call(own.args, ...typesOf(call, context));
  const texts = parts.map((part) => `${partText(part, call, own)}${over}`);
  const text = finish ? finish(texts) : (texts[0] ?? '');
  // DuckDB forgets the result type of a finishing function that is passed a NULL literal.
  const isUntyped = finish !== undefined && call.arguments.some(isWrittenNull);
  return isUntyped ? `CAST(${text} AS ${physicalType(call.column.type)})` : text;
}

function callTexts(
  call: AggregateCall,
  context: ExpressionContext,
  order: EvaluationOrder,
): CallTexts {
  const filter = call.filter && operandText(call.filter, context);
  // DuckDB computes the operands for all rows, including those that the filter excludes.
  const filteredText = (operand: Expression): string => {
    if (filter === undefined || !order.pinsFailing(operand)) return operandText(operand, context);
    const text = opaqueText([filter], expressionText(operand, context));
    return isRandom(operand) ? context.hoist(text) : text;
  };
  const args = call.arguments.map(filteredText);
  const orders = call.orderBy.flatMap((key) => {
    const isKey = (each: Expression) => structuralKey(each) === structuralKey(key.expression);
    const argument = call.distinct ? args[call.arguments.findIndex(isKey)] : undefined;
    const text = argument ?? filteredText(key.expression);
    return isConstant(text) ? [] : [`${text}${directionText(key)}`];
  });
  return { args, orders, filter };
}

/** What a function's lowering is passed besides the arguments. */
function typesOf(
  { arguments: args, column, overload, distinct }: AggregateCall,
  context: ExpressionContext,
) {
  const types = { arguments: args.map(({ type }) => type), result: column.type, distinct };
  return [types, constantsFor(overload, context.constants)] as const;
}

function partText(part: AggregatePart, call: AggregateCall, texts: CallTexts): string {
  const orders = [...texts.orders];
  // An aggregate of several values at once, such as a list of rows, is ordered by the whole value
  // when it is DISTINCT. The value begins with the key of the order.
  if (part.orderBy !== undefined)
    orders.push(call.distinct ? assertDefined(part.args[0], 'what is gathered') : part.orderBy);
  const filters = [part.filter, texts.filter].filter((each) => each !== undefined);
  const distinct = call.distinct || part.distinct ? 'DISTINCT ' : '';
  const order = orders.length === 0 ? '' : ` ORDER BY ${orders.join(', ')}`;
  const filter = filters.length === 0 ? '' : ` FILTER (WHERE ${filters.join(' AND ')})`;
  return `${part.name}(${distinct}${part.args.join(', ')}${order})${filter}`;
}

function windowCallText(call: WindowCall, context: ExpressionContext): string {
  const { lower } = call.overload;
  assert(lower.kind === 'sql', `${call.overload.name} is a window function`);
  const args = call.arguments.map((each) => operandText(each, context));
  const text = lower.text(args, ...typesOf(call, context));
  if (!call.ignoreNulls) return text;
  assert(text.endsWith(')'), 'a window call ends with its arguments');
  return `${text.slice(0, -1)} IGNORE NULLS)`;
}

function overText(call: WindowCall, context: ExpressionContext): string {
  const partitions = call.partitionBy.map((key) => operandText(key, context));
  const orders = call.orderBy.map(
    (key) => `${operandText(key.expression, context)}${directionText(key)}`,
  );
  return [
    partitions.length === 0 ? '' : `PARTITION BY ${partitions.join(', ')}`,
    orders.length === 0 ? '' : `ORDER BY ${orders.join(', ')}`,
    call.frame === undefined ? '' : frameText(call.frame, context),
  ]
    .filter((text) => text !== '')
    .join(' ');
}

function frameText({ unit, start, end }: Frame, context: ExpressionContext): string {
  const text = (bound: FrameBound, edge: string): string =>
    'offset' in bound
      ? `${offsetText(bound.offset, unit, edge, context)} ${bound.kind.toUpperCase()}`
      : bound.kind.toUpperCase().replace('-', ' ');
  return `${unit.toUpperCase()} BETWEEN ${text(start, 'starting')} AND ${text(end, 'ending')}`;
}

function offsetText(
  offset: Expression,
  unit: Frame['unit'],
  edge: string,
  context: ExpressionContext,
): string {
  const text = expressionText(offset, context);
  if (offset.kind === 'literal' && offset.value !== null && Number(offset.value) >= 0) return text;
  const failing = (reason: string) => raise(reason, physicalType(offset.type));
  const isRange = unit === 'range';
  const name = isRange ? 'Window frame offset value' : `Window frame ${edge} offset`;
  const either = failing(`${name} must not be negative or null`);
  const missing = isRange ? either : failing(`${name} must not be null`);
  const negative = isRange ? either : failing(`${name} must not be negative`);
  return bound(
    text,
    (x) => `(CASE WHEN ${x} IS NULL THEN ${missing} WHEN ${x} < 0 THEN ${negative} ELSE ${x} END)`,
  );
}
