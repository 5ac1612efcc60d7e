/**
 * The conditions under which a mutation may change the type of a measure. Hot rows cannot be
 * converted, so the table must have no generation at the commit. A write that opens one afterwards
 * has seen the new schema.
 */

import { ServiceError, validation } from '../base/errors.ts';
import {
  accountState,
  type CatalogState,
  dependencyError,
  type TypeChange,
} from '../catalog/api.ts';
import { generationsOf } from '../tiles/api.ts';
import type { RowsChange } from './change-rows.ts';
import { dependentQueriesError } from './dependent-queries.ts';

/** Throws if the plan no longer fits the table, or if a view or a job needs the old type. */
export function checkTypeChange(
  state: CatalogState,
  { table: planned }: RowsChange,
  change: TypeChange,
): void {
  const table = state.tables.get(planned.id);
  if (table === undefined) return;
  const { name, kind } = change;
  const [before, now] = [planned.schema, table.schema];
  // The new column gets the next id, which the plan has used.
  const isSame =
    kind === 'measure'
      ? now.measures.get(name)?.type === before.measures.get(name)?.type
      : now.attributes === before.attributes;
  if (!isSame)
    throw validation('Columns of the table changed while the statement ran. Nothing was changed.');
  const after = { ...table, schema: now.retyped(change) };
  const account = accountState(state, table.account);
  const misreadBy =
    kind === 'measure' ? [table.name, `'${name}'`, `::${now.measures.get(name)?.type}`] : undefined;
  const refused = `${kind === 'column' ? 'Column' : 'Measure'} '${name}' cannot change its type`;
  const error =
    dependencyError(state, { before: table, after }, refused) ??
    dependentQueriesError(
      {
        before: account,
        after: { ...account, tables: state.tables.with(table.id, after) },
        table: { database: table.database, table: table.name },
        misreadBy,
      },
      'type',
    );
  if (error !== undefined) throw error;
}

export function hasGenerations({ tiles }: CatalogState, { table }: TypeChange): boolean {
  return tiles.resident(table).some((tile) => generationsOf(tile).length > 0);
}

export function keptWritingError(): ServiceError {
  const text = 'The table kept receiving writes. Pause its clients, and run the statement again.';
  return new ServiceError('ConflictException', `${text} Nothing was changed.`);
}
