/**
 * Marker tables (base/metric-names.ts) are ordinary tables that are not listed, and that follow the
 * changes of their owners. Each such change is a second record, so a crash in between may leave a
 * marker table without an owner. It is deleted when it is in the way.
 */
import { isMarkerTable, ownerOf } from '../base/metric-names.ts';
import type { TableName } from './catalog.ts';
import type { AccountState } from './catalog-state.ts';
import type { DatabaseEntry, TableEntry } from './entries.ts';

/** The names of a database's tables in ascending order. */
export function listedTables(database: DatabaseEntry | undefined): readonly string[] {
  const names = database?.tables.sortedKeys ?? [];
  return names.some(isMarkerTable) ? names.filter((name) => !isMarkerTable(name)) : names;
}

/** Returns the part of a new table's name that has to be valid. Its owner may still be restoring. */
export function checkedPart(state: AccountState, { database, table }: TableName): string {
  const owner = ownerOf(table);
  for (const each of owner === table ? [] : state.tables.values()) {
    if (each.account === state.account && each.database === database && each.name === owner)
      return owner;
  }
  return table;
}

export function orphanedMarkers(state: AccountState, database: string): readonly TableName[] {
  const tables = state.databases.get(database)?.tables;
  const orphans = tables?.sortedKeys.filter(
    (name) => isMarkerTable(name) && !tables.has(ownerOf(name)),
  );
  return orphans?.map((table) => ({ database, table })) ?? [];
}

/** The settings that a marker table takes from its owner. */
export function sharedSettings({ retention, magneticWrites }: TableEntry) {
  return { retention, magneticWrites };
}
