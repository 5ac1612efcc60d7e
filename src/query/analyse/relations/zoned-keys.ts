/**
 * Times with a zone as keys of GROUP BY, DISTINCT, PARTITION BY and set operations. DuckDB would
 * compare both parts of the pair, and so keep values apart that the client takes for equal.
 */
import { assert } from '../../../base/assert.ts';
import type { Position } from '../../parse/ast.ts';
import type { Analysis } from '../analysis.ts';
import { coerce, literal } from '../build.ts';
import { columnExpression } from '../environment.ts';
import { instantOf } from '../expressions/instants.ts';
import { operation } from '../expressions/operators.ts';
import { resolveFunction } from '../functions/registry.ts';
import type {
  AggregateCall,
  Column,
  Expression,
  Relation,
  RelationOf,
  WindowCall,
} from '../typed.ts';
import { BIGINT, BOOLEAN, TIMESTAMP } from '../types.ts';

export function isZoned({ type }: Column | Expression): boolean {
  return type.kind === 'timestamptz';
}

/**
 * The key by which a value is grouped. For a time with a zone, it is the instant. A Timestream
 * client sees only the local time, and so groups by it: one day of several zones is one group.
 */
export function keyOf(value: Expression, analysis: Analysis): Expression {
  if (!isZoned(value)) return value;
  return analysis.seesInstants ? instantOf(value) : coerce(value, TIMESTAMP);
}

/** The aggregate that picks the time with a zone which stands for its group. */
export function representative(zoned: Expression, analysis: Analysis): AggregateCall {
  return callOf('min', [zoned], analysis);
}

/** The same for the rows of a window partition. */
export function representativeOver(
  zoned: Column,
  partitionBy: readonly Column[],
  analysis: Analysis,
): WindowCall {
  const call = representative(columnExpression(zoned), analysis);
  return windowOf(call, partitionBy.map(columnExpression));
}

/** Completes DISTINCT or UNION, which has removed only the rows that are identical. */
export function withDistinctKeys(
  input: Relation,
  columns: readonly Column[],
  { analysis, at }: { readonly analysis: Analysis; readonly at: Position },
): Relation {
  if (!columns.some(isZoned)) return input;
  const number = numbering(columns, [], analysis);
  const condition = operation('=', [columnExpression(number.column), literal(1n, BIGINT)], at);
  return kept({ kind: 'window', input, calls: [number] }, condition, columns);
}

/**
 * Rewrites a set operation that has times with a zone. INTERSECT and EXCEPT number the equal rows
 * of the left side, and compare each number with the count of such rows on the right side.
 */
export function withZonedKeys(
  set: RelationOf<'set'>,
  context: { readonly analysis: Analysis; readonly at: Position },
): Relation {
  const { analysis, at } = context;
  const { columns, operator, all } = set;
  if (!columns.some(isZoned)) return set;
  if (operator === 'union') return all ? set : withDistinctKeys(set, columns, context);
  const { union, isRight } = bothSides(set, analysis);
  const number = numbering(columns, [isRight], analysis);
  const count = windowOf(callOf('count_if', [isRight], analysis), keysOf(columns, analysis));
  const [nth, matches] = [columnExpression(number.column), columnExpression(count.column)];
  const operands: Expression[] = [
    { kind: 'not', type: BOOLEAN, value: isRight },
    operation(operator === 'intersect' ? '<=' : '>', [nth, matches], at),
    ...(all ? [] : [operation('=', [nth, literal(1n, BIGINT)], at)]),
  ];
  const condition: Expression = { kind: 'and', type: BOOLEAN, operands };
  return kept({ kind: 'window', input: union, calls: [number, count] }, condition, columns);
}

/** All rows of both inputs, with a column that tells their side. */
function bothSides(set: RelationOf<'set'>, analysis: Analysis) {
  const marked = (input: Relation, isRight: boolean) => {
    const column = analysis.column(BOOLEAN);
    const additions = [{ column, expression: literal(isRight, BOOLEAN) }];
    return { relation: { kind: 'extend', input, additions } as const, id: column.id };
  };
  const [left, right] = [marked(set.left, false), marked(set.right, true)];
  const side = analysis.column(BOOLEAN);
  const union: Relation = {
    kind: 'set',
    operator: 'union',
    all: true,
    columns: [...set.columns, side],
    left: left.relation,
    leftColumns: [...set.leftColumns, left.id],
    right: right.relation,
    rightColumns: [...set.rightColumns, right.id],
  };
  return { union, isRight: columnExpression(side) };
}

/** Numbers the rows that have equal keys. Their order makes the result repeatable. */
function numbering(
  columns: readonly Column[],
  furtherKeys: readonly Expression[],
  analysis: Analysis,
): WindowCall {
  const keys = [...keysOf(columns, analysis), ...furtherKeys];
  const orderBy = columns.filter(isZoned).map((column) => ({
    expression: columnExpression(column),
    descending: false,
    nullsFirst: false,
  }));
  return { ...windowOf(callOf('row_number', [], analysis), keys), orderBy };
}

function keysOf(columns: readonly Column[], analysis: Analysis): readonly Expression[] {
  return columns.map((column) => keyOf(columnExpression(column), analysis));
}

function kept(input: Relation, condition: Expression, columns: readonly Column[]): Relation {
  return { kind: 'project', input: { kind: 'filter', input, condition }, columns };
}

function windowOf(call: AggregateCall, partitionBy: readonly Expression[]): WindowCall {
  return { ...call, ignoreNulls: false, partitionBy };
}

function callOf(name: string, args: readonly Expression[], analysis: Analysis): AggregateCall {
  const types = args.map(({ type }) => type);
  const resolution = resolveFunction(name, types);
  assert(resolution.kind === 'resolved', `an overload of ${name}`);
  const { overload, result } = resolution;
  const column = analysis.column(result);
  return { column, overload, arguments: args, distinct: false, orderBy: [] };
}
