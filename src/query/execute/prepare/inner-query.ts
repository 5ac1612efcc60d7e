/** Tells the statements that have a query from those whose rows the catalog has. */
import { validation } from '../../../base/errors.ts';
import type { AnalysedQuery, AnalysedStatement } from '../../analyse/api.ts';
import type { CatalogLookup } from '../../resolve/catalog-lookup.ts';
import type { FixedResult } from '../../results/fixed-pages.ts';
import { catalogRows, type HotTiles } from '../../../statements/show/catalog-rows.ts';

export function innerOf(statement: AnalysedStatement): AnalysedStatement {
  return statement.kind === 'explain' ? innerOf(statement.statement) : statement;
}

/** Returns the query itself, or the one that UNLOAD, EXPLAIN or a change is about. */
export function queryOf(statement: AnalysedStatement): AnalysedQuery | undefined {
  const inner = innerOf(statement);
  return inner.kind === 'query' ? inner : 'query' in inner ? inner.query : undefined;
}

export function fixedResult(
  statement: AnalysedStatement,
  lookup: CatalogLookup,
  memory?: HotTiles,
): FixedResult {
  switch (statement.kind) {
    case 'explain':
      throw validation(`not supported yet: EXPLAIN of ${statement.statement.kind}`);
    case 'unload':
    case 'change':
    case 'named-change':
    case 'alter-table':
    case 'definition':
    case 'insert':
    case 'query':
      throw new Error('a query is no fixed result');
    default:
      return catalogRows(statement, lookup, memory);
  }
}
