/** Finds the records and states that earlier releases would accept, but misread. */

import { isMarkerTable } from '../../base/rows/metric-names.ts';
import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { AccountOperation } from '../operations.ts';
import type { Feature } from './compatibility.ts';

/** Release 0.4.0 refuses records of version 2, and 0.5.0 those of version 3. */
export function recordVersionOf(operation: AccountOperation): 1 | 2 | 3 {
  if (operation.kind === 'view-created' && operation.materialization?.isDownsampled) return 3;
  return needsVersion2(operation) ? 2 : 1;
}

/** Returns the feature that has to be allowed before the operation is appended, if there is one. */
export function featureNeededBy(operation: AccountOperation): Feature | undefined {
  if (operation.kind === 'rule-defined') return 'rules';
  const version = recordVersionOf(operation);
  if (version === 1) return undefined;
  return version === 2 ? 'extended-definitions' : 'downsampled-views';
}

function needsVersion2(operation: AccountOperation): boolean {
  switch (operation.kind) {
    case 'database-created':
    case 'database-updated':
      return operation.retention !== undefined;
    case 'table-created':
      return isMarkerTable(operation.name);
    case 'table-staged':
      return operation.definition.schema.traits !== undefined || isMarkerTable(operation.name);
    case 'table-updated':
      return (operation.traits ?? operation.extended) !== undefined;
    case 'view-created':
      return operation.materialization?.calendar !== undefined;
    default:
      return false;
  }
}

export function needsSnapshot12({ tables, accounts }: CatalogState): boolean {
  for (const { name, schema, materialization } of tables.values()) {
    if (isMarkerTable(name)) return true;
    if (!schema.kind.isPlain || schema.dimensionId(SLOT_DIMENSION) !== undefined) return true;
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
