/**
 * Gives columns of enclosing queries a new id where they need one.
 *
 * A correlated query refers to an outer column by its id in the outer query. DuckDB accepts that in
 * WHERE and in plain expressions, but not in a window call, and it attributes an aggregate of outer
 * columns to the outer query. In a LATERAL join, a result column with the outer id would also exist
 * on both sides. In these cases the outer column is first copied to a column of the inner query.
 */

import { type AnalysedRelation, columnExpression, type QueryScope } from '../environment.ts';
import { columnsWithArrival } from '../relations/arrival-order.ts';
import type { Scope } from '../scope.ts';
import { mapOperands, refersTo } from '../tree.ts';
import type { Column, ColumnId, ComputedColumn, Cte, Expression, Relation } from '../typed.ts';

type OuterScope = Pick<QueryScope, 'analysis' | 'outer'>;

export function outerColumns({ outer }: OuterScope): ReadonlySet<ColumnId> {
  const found = new Set<ColumnId>();
  for (let scope: Scope | undefined = outer; scope !== undefined; scope = scope.parent) {
    for (const { column } of scope.fields) found.add(column.id);
  }
  return found;
}

/**
 * Whether the relation uses columns of an enclosing query, itself or by a named query that does.
 */
export function isCorrelated(relation: Relation, scope: OuterScope): boolean {
  const outer = outerColumns(scope);
  if (outer.size === 0) return false;
  return refersTo(relation, (each) => outer.has(each) || scope.analysis.correlated.has(each));
}

/** Assigns an id to a relation that several others read. */
export function namedRelation({ relation, fields }: AnalysedRelation, scope: OuterScope): Cte {
  const columns = columnsWithArrival(fields);
  const correlated = isCorrelated(relation, scope);
  if (correlated) for (const { id } of columns) scope.analysis.correlated.add(id);
  return { cte: scope.analysis.cte(), relation, columns, correlated };
}

interface Stage<Call> {
  readonly input: Relation;
  readonly calls: readonly Call[];
}

/** Rewrites the calls and their input so that the calls use only that input's columns. */
export function withOwnColumns<Call>(
  { input, calls }: Stage<Call>,
  scope: QueryScope,
  map: (call: Call, replace: (expression: Expression) => Expression) => Call,
): Stage<Call> {
  const outer = outerColumns(scope);
  if (outer.size === 0) return { input, calls };
  const own = new Map<ColumnId, Column>();
  const additions: ComputedColumn[] = [];
  const replace = (expression: Expression): Expression => {
    if (expression.kind !== 'column' || !outer.has(expression.column)) {
      return mapOperands(expression, replace);
    }
    let column = own.get(expression.column);
    if (column === undefined) {
      column = scope.analysis.column(expression.type);
      own.set(expression.column, column);
      additions.push({ column, expression });
    }
    return columnExpression(column);
  };
  const replaced = calls.map((call) => map(call, replace));
  if (additions.length === 0) return { input, calls };
  return { input: { kind: 'extend', input, additions }, calls: replaced };
}
