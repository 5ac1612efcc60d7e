/**
 * Lowers calls of aggregates and window functions.
 *
 * The function tables map each aggregate to DuckDB aggregates and any SQL around them. The call's
 * own clauses (DISTINCT, ORDER BY, FILTER, OVER) are added here. In DuckDB, IGNORE NULLS goes
 * inside the parentheses.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import { type AggregatePart, constantsFor } from '../analyse/functions/overload.ts';
import { bound, raise } from '../analyse/functions/sql-text.ts';
import { structuralKey } from '../analyse/structural-key.ts';
import { anyWithin, isVolatileCall } from '../analyse/tree.ts';
import type {
  AggregateCall,
  Expression,
  Frame,
  FrameBound,
  SortKey,
  WindowCall,
} from '../analyse/typed.ts';
import { physicalType } from '../analyse/types.ts';
import { type ExpressionContext, expressionText, isWrittenNull } from './expression.ts';
import { isConstant } from './select.ts';

function sortKeyText(key: SortKey, context: ExpressionContext): string {
  return `${expressionText(key.expression, context)}${directionText(key)}`;
}

export function directionText(key: SortKey): string {
  return `${key.descending ? ' DESC' : ' ASC'} NULLS ${key.nullsFirst ? 'FIRST' : 'LAST'}`;
}

export function aggregateText(call: AggregateCall, context: ExpressionContext): string {
  return assembled(call, context, '');
}

export function windowText(call: WindowCall, context: ExpressionContext): string {
  const over = ` OVER (${overText(call, context)})`;
  if (call.overload.kind === 'window') return `${windowCallText(call, context)}${over}`;
  return assembled({ ...call, orderBy: [] }, context, over);
}

/** The fields that aggregate calls and window calls share. */
type Call = Omit<AggregateCall, 'filter'> & { readonly filter?: Expression };

function assembled(call: Call, context: ExpressionContext, over: string): string {
  const { lower } = call.overload;
  assert(lower.kind === 'aggregate-sql', `${call.overload.name} is an aggregate`);
  const [args, types, constants] = argumentsOf(call, context);
  const { parts, finish } = lower.call(args, types, constants);
  const texts = parts.map((part) => `${partText(part, call, args, context)}${over}`);
  const text = finish ? finish(texts) : (texts[0] ?? '');
  // DuckDB forgets the result type of a finishing function that is passed a NULL literal.
  const isUntyped = finish !== undefined && call.arguments.some(isWrittenNull);
  return isUntyped ? `CAST(${text} AS ${physicalType(call.column.type)})` : text;
}

/** The arguments that are passed to a function's lowering. */
function argumentsOf(
  { arguments: args, column, overload, distinct }: Call,
  context: ExpressionContext,
) {
  const types = { arguments: args.map(({ type }) => type), result: column.type, distinct };
  const texts = args.map((each) => {
    const text = expressionText(each, context);
    // The order of a DISTINCT aggregate repeats its argument, which must then have the same value.
    return distinct && anyWithin(each, isVolatileCall) ? context.hoist(text) : text;
  });
  return [texts, types, constantsFor(overload, context.constants)] as const;
}

function partText(
  part: AggregatePart,
  call: Call,
  args: readonly string[],
  context: ExpressionContext,
): string {
  const orders = call.orderBy.flatMap((key) => {
    const isKey = (each: Expression) => structuralKey(each) === structuralKey(key.expression);
    const argument = call.distinct ? args[call.arguments.findIndex(isKey)] : undefined;
    const text = argument ?? expressionText(key.expression, context);
    return isConstant(text) ? [] : [`${text}${directionText(key)}`];
  });
  // An aggregate of several values at once, such as a list of rows, is ordered by the whole value
  // when it is DISTINCT. The value begins with the key of the order.
  if (part.orderBy !== undefined)
    orders.push(call.distinct ? assertDefined(part.args[0], 'what is gathered') : part.orderBy);
  const filters = part.filter === undefined ? [] : [part.filter];
  if (call.filter !== undefined) filters.push(expressionText(call.filter, context));
  const distinct = call.distinct || part.distinct ? 'DISTINCT ' : '';
  const order = orders.length === 0 ? '' : ` ORDER BY ${orders.join(', ')}`;
  const filter = filters.length === 0 ? '' : ` FILTER (WHERE ${filters.join(' AND ')})`;
  return `${part.name}(${distinct}${part.args.join(', ')}${order})${filter}`;
}

function windowCallText(call: WindowCall, context: ExpressionContext): string {
  const { lower } = call.overload;
  assert(lower.kind === 'sql', `${call.overload.name} is a window function`);
  const text = lower.text(...argumentsOf(call, context));
  if (!call.ignoreNulls) return text;
  assert(text.endsWith(')'), 'a window call ends with its arguments');
  return `${text.slice(0, -1)} IGNORE NULLS)`;
}

function overText(call: WindowCall, context: ExpressionContext): string {
  const partitions = call.partitionBy.map((key) => expressionText(key, context));
  const orders = call.orderBy.map((key) => sortKeyText(key, context));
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
