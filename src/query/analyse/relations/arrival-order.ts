/**
 * Whatever sorts or picks the rows of a table by its time treats those of one time as if they had
 * followed each other in their order of arrival:
 *
 *     ORDER BY, ordered aggregates, ROWS frames,   get the arrival as their last sort key
 *       row_number, ntile, lag, lead
 *     first_value, array_agg and the like          sort each frame, which still has all peers
 *       over RANGE and GROUPS frames
 *     max_by, min_by                               get a key that includes the arrival
 *     ASOF JOIN                                    sees one right row of each time (asof-join.ts)
 *     INSERT, CREATE TABLE … AS, UNLOAD            sort their rows (copy-order.ts)
 *
 * The field of a time names the column with its arrival, which each relation passes on with it.
 * Tables that do not append rows have no such column, and nothing here affects them.
 */
import { literal } from '../build.ts';
import { columnExpression } from '../environment.ts';
import { instantOf } from '../expressions/instants.ts';
import { KEY_WITH_ARRIVAL, REVERSED_ARRIVAL, sortingItsFrame } from '../functions/arrival.ts';
import type { Field } from '../scope.ts';
import { isConstant } from '../tree.ts';
import type {
  AggregateCall,
  Column,
  Expression,
  ExpressionOf,
  SortKey,
  WindowCall,
} from '../typed.ts';
import { rowOf, TIMESTAMP } from '../types.ts';

/** Window functions that have no frame, and do not treat rows with equal keys as peers. */
const POSITIONAL = new Set(['row_number', 'ntile', 'lag', 'lead']);
const RANKS = new Set(['rank', 'dense_rank', 'percent_rank', 'cume_dist']);
/** Functions whose result depends on the order of the rows within a frame. */
const ORDER_DEPENDENT = new Set([
  'first_value',
  'last_value',
  'nth_value',
  'array_agg',
  'listagg',
  'map_agg',
  'multimap_agg',
  'map_union',
]);
/** Functions whose result does not decrease when the time among their arguments increases. */
const ORDER_PRESERVING = new Set([
  'at_timezone',
  'with_timezone',
  'bin',
  'date',
  'date_add',
  'date_trunc',
  'from_milliseconds',
  'from_nanoseconds',
  'from_unixtime',
  'to_iso8601',
  'to_milliseconds',
  'to_nanoseconds',
  'to_unixtime',
]);

/** Returns the distinct columns that a relation with these fields has to pass on. */
export function columnsWithArrival(
  fields: readonly Pick<Field, 'column' | 'arrival'>[],
): readonly Column[] {
  const all = [
    ...fields.map(({ column }) => column),
    ...fields.flatMap(({ arrival }) => arrival ?? []),
  ];
  return [...new Map(all.map((column) => [column.id, column])).values()];
}

export function arrivalOrNull(field: Field | undefined): Expression {
  return field?.arrival ? columnExpression(field.arrival) : literal(null, TIMESTAMP);
}

/**
 * Returns what orders the rows in which a value is equal, if the value is a time with an arrival,
 * or rises or falls with one, like `time + 1h` or `now() - time`.
 */
export function arrivalOf(value: Expression, sources: readonly Field[]): Expression | undefined {
  if (value.kind === 'column') {
    const arrival = sources.find(({ column }) => column.id === value.column)?.arrival;
    return arrival && columnExpression(arrival);
  }
  const { rising = [], falling } = monotonicOperands(value);
  for (const operand of rising) {
    const arrival = arrivalOf(operand, sources);
    if (arrival) return arrival;
  }
  const opposite = falling && arrivalOf(falling, sources);
  return (
    opposite && { kind: 'call', overload: REVERSED_ARRIVAL, type: TIMESTAMP, arguments: [opposite] }
  );
}

/** The operands with which a value rises, and the one with which it falls. */
interface MonotonicOperands {
  readonly rising?: readonly Expression[];
  readonly falling?: Expression | undefined;
}

function monotonicOperands(value: Expression): MonotonicOperands {
  switch (value.kind) {
    case 'cast':
    case 'try':
      return { rising: [value.value] };
    case 'coalesce':
      return { rising: value.values };
    case 'call': {
      const { overload, arguments: args } = value;
      if (overload.name === 'date_diff') return { rising: args.slice(2), falling: args[1] };
      return ORDER_PRESERVING.has(overload.name) ? { rising: args } : {};
    }
    case 'operation':
      return ofArithmetic(value);
    default:
      return {};
  }
}

function ofArithmetic({ operator, operands }: ExpressionOf<'operation'>): MonotonicOperands {
  const [left, right] = operands;
  if (operator === 'negate') return { falling: left };
  if (operator === '+') return { rising: operands };
  if (operator === '-') return { rising: operands.slice(0, 1), falling: right };
  const isScaled = /[*/]/.test(operator) && right?.kind === 'literal' && Number(right.value) > 0;
  return isScaled ? { rising: operands.slice(0, 1) } : {};
}

/** The rows without an arrival are the oldest. */
export function arrivalKey(expression: Expression, descending: boolean): SortKey {
  return { expression, descending, nullsFirst: !descending };
}

/** Returns the keys that order the rows which are equal in `keys`. */
export function tieBreakers(
  keys: readonly SortKey[],
  sources: readonly Field[],
): readonly SortKey[] {
  return keys.flatMap(({ expression, descending }) => {
    const arrival = arrivalOf(expression, sources);
    return arrival ? arrivalKey(arrival, descending) : [];
  });
}

export function aggregateInOrder(written: AggregateCall, sources: readonly Field[]): AggregateCall {
  const call = pickingByArrival(written, sources);
  const further = call.distinct ? [] : tieBreakers(call.orderBy, sources);
  return further.length === 0 ? call : { ...call, orderBy: [...call.orderBy, ...further] };
}

export function windowInOrder(written: WindowCall, sources: readonly Field[]): WindowCall {
  const call = pickingByArrival(written, sources);
  const { overload, frame, distinct } = call;
  const further = RANKS.has(overload.name) ? [] : tieBreakers(call.orderBy, sources);
  if (further.length === 0) return call;
  const orderBy = [...call.orderBy, ...further];
  if (POSITIONAL.has(overload.name) || frame?.unit === 'rows') return { ...call, orderBy };
  if (!ORDER_DEPENDENT.has(overload.name) || distinct) return call;
  const keys = orderBy.filter(({ expression }) => !isConstant(expression));
  return {
    ...call,
    overload: sortingItsFrame(overload, keys),
    arguments: [...call.arguments, ...keys.map(({ expression }) => expression)],
  };
}

/** Adds the arrival to the key of max_by and min_by. */
function pickingByArrival<Call extends AggregateCall>(call: Call, sources: readonly Field[]): Call {
  const [, key, count] = call.arguments;
  if (key === undefined || !/^(max|min)_by$/.test(call.overload.name)) return call;
  // With the arrival among its arguments, DISTINCT would let equal rows into the array.
  const arrival = call.distinct && count ? undefined : arrivalOf(key, sources);
  if (arrival === undefined) return call;
  return { ...call, arguments: call.arguments.with(1, keyWithArrival(instantOf(key), arrival)) };
}

export function keyWithArrival(key: Expression, arrival: Expression): Expression {
  const type = rowOf([{ type: key.type }, { type: TIMESTAMP }]);
  return { kind: 'call', overload: KEY_WITH_ARRIVAL, type, arguments: [key, arrival] };
}

/** Returns the key of max_by or min_by as it was written, and its arrival if it has one. */
export function splitKey(key: Expression): readonly [key: Expression, arrival?: Expression] {
  const hasArrival = key.kind === 'call' && key.overload.id === KEY_WITH_ARRIVAL.id;
  return hasArrival ? [key.arguments[0]!, key.arguments[1]!] : [key];
}
