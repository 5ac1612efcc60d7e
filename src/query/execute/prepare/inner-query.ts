/**
 * Finds the query inside a statement such as EXPLAIN, UNLOAD or INSERT, so that callers can plan or
 * validate it like a plain SELECT.
 */
import type { AnalysedQuery, AnalysedStatement } from '../../analyse/api.ts';

/** Returns the statement without any EXPLAIN around it. */
export function innerOf(statement: AnalysedStatement): AnalysedStatement {
  return statement.kind === 'explain' ? innerOf(statement.statement) : statement;
}

/** Returns the statement if it is a query, or else the query that it contains, if it has one. */
export function queryOf(statement: AnalysedStatement): AnalysedQuery | undefined {
  const inner = innerOf(statement);
  return inner.kind === 'query' ? inner : 'query' in inner ? inner.query : undefined;
}
