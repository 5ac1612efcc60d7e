/**
 * Tells the sender of `DELETE … PERMANENTLY` where data of the erased rows may remain. A time bin of
 * a materialized view becomes *final* when its source rows expire. It is never computed again, so
 * the erasure does not reach it.
 * Downsampled views are the exception, because a DELETE changes them together with their table.
 */
import {
  type CatalogState,
  followingBins,
  isDownsampled,
  type MaterializedView,
  type TableEntry,
  viewsOf,
} from '../../catalog/api.ts';
import type { AnalysedChange, NamedChange } from '../../query/analyse/api.ts';
import type { ChangeDeps, StatementRun } from '../sent-statement.ts';

export function erasureWarning(
  change: AnalysedChange | NamedChange,
  { request }: StatementRun,
  { catalog, clock }: ChangeDeps,
): string | undefined {
  if (!('isPermanent' in change && change.isPermanent)) return undefined;
  const { state } = catalog;
  const table = catalog.forAccount(request.caller.accountId).findTable(change.table);
  const names = (table ? viewsAbove(state, table) : [])
    .filter(
      (view) => !isDownsampled(view) && followingBins(state, view, clock.nowMs()).hasFinalBins,
    )
    .map(({ database, name }) => `${database}.${name}`);
  if (names.length === 0) return undefined;
  return `Data of these rows may remain in ${names.join(', ')}, whose old bins no longer follow the table. If it must be erased, delete it there too.`;
}

/** Returns the views of a table, and the views of those. */
function viewsAbove(state: CatalogState, table: TableEntry): readonly MaterializedView[] {
  return viewsOf(state, table).flatMap((view) => [view, ...viewsAbove(state, view)]);
}
