/**
 * Marker tables (base/rows/metric-names.ts) are ordinary tables that are not listed, and that
 * follow the changes of their owners (decide-markers.ts). Version 0.5.0 commits the two separately,
 * so a crash may have left a marker table without an owner. It is deleted when it is in the way.
 */
import { MAGNETIC_RETENTION_DAYS_MAX } from '../../base/limits/catalog.ts';
import { isMarkerTable, ownerOf } from '../../base/rows/metric-names.ts';
import type { TableName } from '../catalog.ts';
import type { AccountState } from '../catalog-state.ts';
import type { DatabaseEntry, TableEntry } from '../tables/entries.ts';
import { retentionHorizonMs } from '../tables/retention.ts';
import { allViewsOf, isDownsampled } from '../views/materialized-views.ts';

const DAY_MS = 86_400_000;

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

/** Downsampled views hold no markers, so these are kept for as long as any of the views needs them. */
export function markerSettings(state: AccountState, owner: TableEntry) {
  const { retention, magneticWrites } = owner;
  const views = allViewsOf(state, owner).filter(isDownsampled);
  const longerMs = views.map(
    (view) => retentionHorizonMs(retention, 0) - retentionHorizonMs(view.retention, 0),
  );
  const days = retention.magneticDays + Math.ceil(Math.max(0, ...longerMs) / DAY_MS);
  return {
    retention: { ...retention, magneticDays: Math.min(days, MAGNETIC_RETENTION_DAYS_MAX) },
    magneticWrites,
  };
}
