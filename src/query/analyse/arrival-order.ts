/**
 * Whatever sorts the rows of a table by its time keeps those of one time in their order of arrival,
 * or in the reverse of it if it sorts them in descending order.
 */
import { columnExpression } from './environment.ts';
import type { Field } from './scope.ts';
import type { AggregateCall, Column, SortKey, WindowCall } from './typed.ts';

/** Window functions that do not treat rows with equal keys as peers. */
const POSITIONAL = new Set(['row_number', 'ntile', 'lag', 'lead']);

/** Returns the distinct columns that a relation with these fields has to pass on. */
export function columnsWithArrival(fields: readonly Field[]): readonly Column[] {
  const all = [
    ...fields.map(({ column }) => column),
    ...fields.flatMap(({ arrival }) => arrival ?? []),
  ];
  return [...new Map(all.map((column) => [column.id, column])).values()];
}

/** Returns the keys that order the rows which are equal in `keys`. */
export function tieBreakers(
  keys: readonly SortKey[],
  sources: readonly Field[],
): readonly SortKey[] {
  return keys.flatMap(({ expression, descending }) => {
    if (expression.kind !== 'column') return [];
    const arrival = sources.find(({ column }) => column.id === expression.column)?.arrival;
    // The rows without a value are the oldest.
    const nullsFirst = !descending;
    return arrival ? { expression: columnExpression(arrival), descending, nullsFirst } : [];
  });
}

export function aggregateInOrder(call: AggregateCall, sources: readonly Field[]): AggregateCall {
  return call.distinct ? call : withTieBreakers(call, sources);
}

export function windowInOrder(call: WindowCall, sources: readonly Field[]): WindowCall {
  const { overload, frame } = call;
  const isPositional =
    POSITIONAL.has(overload.name) || (frame?.unit === 'rows' && !/rank|cume/.test(overload.name));
  return isPositional ? withTieBreakers(call, sources) : call;
}

function withTieBreakers<Call extends AggregateCall>(call: Call, sources: readonly Field[]): Call {
  const further = tieBreakers(call.orderBy, sources);
  return further.length === 0 ? call : { ...call, orderBy: [...call.orderBy, ...further] };
}
