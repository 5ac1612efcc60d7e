/** Adapts the links between views and their sources when tables are copied to another catalog. */
import type { TableId } from '../../base/brand.ts';
import type { TableEntry } from '../tables/entries.ts';
import { NON_FINITE_COLUMN } from './view.ts';

/** Returns the links of a table with new ids, without those to views that are not copied. */
export function movedViewLinks(
  { materialization, dependents }: Pick<TableEntry, 'materialization' | 'dependents'>,
  copied: ReadonlySet<TableId>,
  idOf: (id: TableId) => TableId,
) {
  return {
    ...(materialization && {
      materialization: { ...materialization, source: idOf(materialization.source) },
    }),
    ...(dependents && { dependents: dependents.filter((id) => copied.has(id)).map(idOf) }),
  };
}

/**
 * Returns a table with the same stored rows that neither is a view nor has any. The name of
 * NON_FINITE_COLUMN is reserved, so an ordinary table must not have it.
 */
export function asOrdinaryTable({
  view,
  materialization,
  dependents: _,
  ...table
}: TableEntry): TableEntry {
  const { schema } = table;
  if (view === undefined || schema.column(NON_FINITE_COLUMN) === undefined) return table;
  if (!materialization?.hasNonFinite)
    return { ...table, schema: schema.dropped(NON_FINITE_COLUMN) };
  let name = 'non_finite';
  while (schema.columns.some((column) => column.name.toLowerCase() === name)) name += '_';
  return { ...table, schema: schema.renamed(NON_FINITE_COLUMN, name) };
}
