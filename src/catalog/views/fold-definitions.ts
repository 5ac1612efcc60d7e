/** Applies to views and their sources the operations that create, update and delete tables. */
import { withoutAll } from '../../base/numbers/intervals.ts';
import { type AccountState, tableOf, withTable } from '../catalog-state.ts';
import type { TableUpdated, ViewCreated } from '../operations.ts';
import type { TableEntry } from '../tables/entries.ts';
import { withStale } from './fold-views.ts';
import { pendingBins, sourceOf } from './materialized-views.ts';
import { downsampledSchema, storedSchema } from './view.ts';
import { dependenciesOf } from './view-dependencies.ts';

/** Turns the table that has just been created into the view, and tells its source about it. */
export function withViewDefined(state: AccountState, operation: ViewCreated): AccountState {
  const { id, view, comment, materialization } = operation;
  const schema = materialization?.isDownsampled ? downsampledSchema() : storedSchema(view);
  const entry = { ...tableOf(state, id), view, comment, schema };
  if (materialization === undefined) return withTable(state, entry);
  const source = tableOf(state, materialization.source);
  const linked = withTable(state, { ...source, dependents: [...(source.dependents ?? []), id] });
  return withTable(linked, { ...entry, materialization, expired: operation.expired });
}

/** Removes a table that has been deleted for good from the views of its source, if it has one. */
export function withViewUnlinked(state: AccountState, deleted: TableEntry): AccountState {
  const source = sourceOf(state, deleted);
  if (source === undefined) return state;
  const { dependents = [], ...rest } = source;
  const others = dependents.filter((view) => view !== deleted.id);
  return withTable(state, others.length === 0 ? rest : { ...rest, dependents: others });
}

/** Notes in a view that is being dropped what its source must still provide to restore it. */
export function withDependencies({ tables }: AccountState, table: TableEntry): TableEntry {
  const { materialization: view } = table;
  const source = view && tables.get(view.source);
  if (view === undefined || source === undefined) return table;
  return { ...table, materialization: { ...view, droppedWith: dependenciesOf(view, source) } };
}

/** Adds the new columns of a materialized view, and the bins that a longer retention gives back. */
export function updatedView(before: TableEntry, operation: TableUpdated): TableEntry {
  const table = extendedView(before, operation);
  const { materialization, expired } = table;
  const { revived } = operation;
  if (revived === undefined || materialization === undefined) return table;
  return {
    ...table,
    materialization: withStale(materialization, revived),
    expired: expired && withoutAll(expired, revived),
  };
}

/** A refresh that is under way lacks the new columns, so it loses its claim. */
function extendedView(table: TableEntry, { extended }: TableUpdated): TableEntry {
  const { materialization: before } = table;
  if (extended === undefined || before === undefined) return table;
  const { view, sourceColumns, stale } = extended;
  const schema = table.schema.extended({ measures: [], attributes: storedSchema(view).attributes });
  const unclaimed = { ...before, sourceColumns, refreshing: undefined, isExtended: true } as const;
  const materialization = withStale(unclaimed, [...stale, ...pendingBins(before)]);
  return { ...table, view, schema, materialization };
}
