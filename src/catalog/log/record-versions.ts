/** Finds the records and states that earlier releases would accept, but misread. */

import { isMarkerTable } from '../../base/rows/metric-names.ts';
import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { AccountRecord } from './records.ts';

/** Such a record has version 2, and waits until no member of release 0.4.0 runs. */
export function needsVersion2(record: AccountRecord): boolean {
  switch (record.kind) {
    case 'database-created':
    case 'database-updated':
      return record.retention !== undefined;
    case 'table-created':
      return isMarkerTable(record.name);
    case 'table-restore-started':
      return record.definition.schema.traits !== undefined || isMarkerTable(record.name);
    case 'table-updated':
      return (record.traits ?? record.extended) !== undefined;
    case 'view-created':
      return record.materialization?.calendar !== undefined;
    default:
      return false;
  }
}

export function needsSnapshot12({ tables, accounts }: CatalogState): boolean {
  for (const { name, schema, materialization } of tables.values()) {
    if (isMarkerTable(name)) return true;
    if (schema.traits || schema.dimensionId(SLOT_DIMENSION) !== undefined) return true;
    if (materialization?.calendar || materialization?.isExtended) return true;
  }
  for (const { databases } of accounts.values())
    for (const { retention } of databases.values()) if (retention) return true;
  return false;
}

export function needsSnapshot13({ tables, placements }: CatalogState): boolean {
  if (placements.size > 0) return true;
  return [...tables.values()].some(({ materialization }) => materialization?.isDownsampled);
}
