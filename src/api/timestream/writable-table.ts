/** Finds the target of an operation that will write rows, so that a view is refused up front. */
import { validation } from '../../base/errors.ts';
import type { AccountCatalog, TableEntry, TableName } from '../../catalog/api.ts';

/** Throws ResourceNotFoundException and ValidationException. */
export function writableTable(catalog: AccountCatalog, name: TableName): TableEntry {
  const entry = catalog.table(name);
  if (entry.view === undefined) return entry;
  throw validation(`${name.database}.${name.table} is a view, so records cannot be written to it.`);
}
