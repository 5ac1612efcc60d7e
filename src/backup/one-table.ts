/** Reduces the metadata of a restored moment to one table, so that only its rows are needed. */

import {
  type CatalogRecord,
  type CatalogState,
  catalogModel,
  type TableEntry,
} from '../catalog/api.ts';
import { foldOrSkip } from '../substrate/metadata/api.ts';

/** The most that the API allows. */
const MAGNETIC_DAYS_MAX = 73_000;

/** Finds a table of the server's own account by its written name, `database.table`. */
export function tableNamed({ tables }: CatalogState, written: string): TableEntry | undefined {
  return [...tables.values()].find(
    ({ account, database, name, droppedMs }) =>
      account === '' && droppedMs === undefined && `${database}.${name}` === written,
  );
}

/** Rows of the table that have expired since the moment can be read again. */
export function withOneTable(state: CatalogState, { id, retention }: TableEntry): CatalogState {
  const others = [...state.tables.values()].filter((table) => table.id !== id);
  const records: readonly CatalogRecord[] = [
    ...others.map(({ account, id: other }): CatalogRecord => {
      const record = { v: 1, kind: 'table-deleted', id: other } as const;
      return { v: 1, kind: 'of-account', account, record };
    }),
    {
      ...{ v: 1, kind: 'table-updated', id, atMs: 0 },
      retention: { ...retention, magneticDays: MAGNETIC_DAYS_MAX },
    },
  ];
  return records.reduce((all, record) => foldOrSkip(catalogModel, all, record), state);
}
