/** Finds the query within a statement. */
import type { AnalysedQuery, AnalysedStatement } from '../../analyse/api.ts';

export function innerOf(statement: AnalysedStatement): AnalysedStatement {
  return statement.kind === 'explain' ? innerOf(statement.statement) : statement;
}

/** Returns the query itself, or the one that UNLOAD, EXPLAIN or a change is about. */
export function queryOf(statement: AnalysedStatement): AnalysedQuery | undefined {
  const inner = innerOf(statement);
  return inner.kind === 'query' ? inner : 'query' in inner ? inner.query : undefined;
}
