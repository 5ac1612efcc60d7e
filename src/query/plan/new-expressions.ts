/**
 * Builds the typed expressions and relations that the planner's rewrites add to a statement.
 * Functions and operators are resolved by name, and their arguments get the same implicit casts as
 * in the analyser. The arguments must fit an overload, or an assertion fails.
 */
import { assert } from '../../base/assert.ts';
import { coerce } from '../analyse/build.ts';
import { resolveOperator } from '../analyse/functions/operators.ts';
import { resolveFunction } from '../analyse/functions/registry.ts';
import type { ResolvedCall } from '../analyse/functions/resolve.ts';
import type {
  AggregateCall,
  Column,
  Comparison,
  ComputedColumn,
  Expression,
  Relation,
  UnnestedArray,
} from '../analyse/typed.ts';
import type { SqlType } from '../analyse/types.ts';

/** Allocates a column with a new id. */
export type NewColumn = (type: SqlType) => Column;

export function columnOf({ id, type }: Column): Expression {
  return { kind: 'column', column: id, type };
}

export function callOf(name: string, args: readonly Expression[]): Expression {
  const { overload, result, values } = resolved(name, args);
  return { kind: 'call', overload, arguments: values, type: result };
}

export function operationOf(
  operator: Comparison | '+' | '-' | '/',
  ...operands: readonly Expression[]
): Expression {
  const found = resolveOperator(
    operator,
    operands.map(({ type }) => type),
  );
  assert(found.kind === 'resolved', `${operator} takes such operands`);
  return {
    kind: 'operation',
    operator,
    overload: found.overload,
    type: found.result,
    operands: operands.map((operand, at) => coerce(operand, found.arguments[at] ?? operand.type)),
  };
}

export function aggregateOf(
  name: string,
  args: readonly Expression[],
  newColumn: NewColumn,
): AggregateCall {
  const { overload, result, values } = resolved(name, args);
  const column = newColumn(result);
  return { column, overload, arguments: values, distinct: false, orderBy: [] };
}

export function extended(input: Relation, additions: readonly ComputedColumn[]): Relation {
  return additions.length === 0 ? input : { kind: 'extend', input, additions };
}

/** Repeats each row of the input for each element of its array. */
export function unnested(input: Relation, array: UnnestedArray): Relation {
  const right = { kind: 'unnest', arrays: [array] } as const;
  return { kind: 'join', type: 'inner', lateral: true, left: input, right };
}

function resolved(
  name: string,
  args: readonly Expression[],
): Pick<ResolvedCall, 'overload' | 'result'> & { readonly values: readonly Expression[] } {
  const found = resolveFunction(
    name,
    args.map(({ type }) => type),
  );
  assert(found.kind === 'resolved', `${name} takes such arguments`);
  const { overload, result, arguments: types } = found;
  return { overload, result, values: args.map((arg, at) => coerce(arg, types[at] ?? arg.type)) };
}
