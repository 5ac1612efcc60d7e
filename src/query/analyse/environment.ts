/**
 * The environment in which an expression is analysed: the names it can refer to, and whether it may
 * aggregate.
 */
import type { Query, Window } from '../parse/ast.ts';
import type { Analysis } from './analysis.ts';
import type { CallCollector } from './expressions/call-collector.ts';
import type { Field, LambdaScope, Scope } from './scope.ts';
import type { Column, CteId, Expression, Relation } from './typed.ts';

/** Whether aggregate, grouping and window calls are allowed. */
export type CallContext =
  | { readonly kind: 'free'; readonly calls: CallCollector; readonly barsWindows?: string }
  /** Inside the arguments of an aggregate, no such calls are allowed. */
  | { readonly kind: 'in-aggregate'; readonly name: string }
  /** Inside the arguments of a window call, aggregates are allowed and window calls are not. */
  | { readonly kind: 'in-window'; readonly calls: CallCollector }
  /** In a clause that comes before grouping, such as `WHERE clause`, no such calls are allowed. */
  | { readonly kind: 'barred'; readonly clause: string };

export interface NamedQueryScope {
  readonly name: string;
  readonly cte: CteId;
  readonly fields: readonly Field[];
  readonly parent?: NamedQueryScope;
}

/** An analysed query: a relation, and its columns with their names. */
export interface AnalysedRelation {
  readonly relation: Relation;
  readonly fields: readonly Field[];
}

export interface QueryScope {
  readonly analysis: Analysis;
  /** The columns of the enclosing query, for correlated sub-queries. */
  readonly outer?: Scope;
  readonly queries?: NamedQueryScope;
}

export interface Environment {
  readonly analysis: Analysis;
  readonly scope: Scope;
  readonly queries?: NamedQueryScope;
  readonly lambda?: LambdaScope;
  readonly callContext: CallContext;
  /**
   * The names of the select list in lower case, for ORDER BY only. They take precedence over
   * columns.
   */
  readonly aliases?: ReadonlyMap<string, Expression>;
  /** The windows of the WINDOW clause, by name in lower case. */
  readonly windows?: ReadonlyMap<string, Window>;
  /**
   * Analyses a sub-query. It is passed in because relations/query.ts imports the files that analyse
   * expressions.
   */
  readonly analyseQuery: (query: Query, scope: QueryScope) => AnalysedRelation;
}

export function subqueryScope({ analysis, scope, queries }: Environment): QueryScope {
  return { analysis, outer: scope, ...(queries && { queries }) };
}

export function columnExpression(column: Column): Expression {
  return { kind: 'column', type: column.type, column: column.id };
}
