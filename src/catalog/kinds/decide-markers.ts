/**
 * Staleness markers are stored in a companion table. When a metrics table or one of its views
 * changes, this derives the matching operation for the companion, so that both commit together.
 */
import { markersOf } from '../../base/rows/metric-names.ts';
import { type AccountState, findTable } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import type { AccountOperation } from '../operations.ts';
import { decideAlterTable } from '../tables/decide-alter-table.ts';
import {
  decideDeleteTable,
  decideUndeleteTable,
  decideUpdateTable,
} from '../tables/decide-table.ts';
import type { TableEntry } from '../tables/entries.ts';
import { isDownsampled, sourceOf } from '../views/materialized-views.ts';
import { markerSettings } from './marker-tables.ts';

interface Change {
  readonly operation: AccountOperation;
  readonly before: AccountState;
  /** Returns a state to which the operation has been applied. */
  readonly after: () => AccountState;
  readonly atMs: number;
}

/** Returns undefined if there is no marker table, or if it lacks what has changed. */
export function decideMarkers(change: Change): AccountOperation | undefined {
  const decision = following(change);
  return decision instanceof Error ? undefined : decision;
}

function following(change: Change): Decision {
  const { operation, before, after, atMs } = change;
  switch (operation.kind) {
    case 'view-created':
    case 'table-updated':
      return newSettings(after().tables.get(operation.id), change);
    case 'table-altered': {
      const name = markerName(before.tables.get(operation.id)!);
      const own = operation.change;
      if (own.kind === 'rename-column' || own.kind === 'drop-column')
        return decideAlterTable(after(), { ...name, change: own }, atMs);
      const renamed = own.kind === 'rename' ? after().tables.get(operation.id) : undefined;
      return (
        renamed &&
        decideAlterTable(
          after(),
          { ...name, change: { kind: 'rename', to: markerName(renamed) } },
          atMs,
        )
      );
    }
    case 'table-published':
      return decideUndeleteTable(after(), markerName(before.tables.get(operation.id)!));
    case 'table-dropped':
    case 'table-deleted': {
      const table = before.tables.get(operation.id)!;
      if (table.view !== undefined) return newSettings(table, change);
      const state = after();
      // The markers of this name may be those of a newer table.
      if (table.droppedMs !== undefined || findTable(state, nameOf(table))) return undefined;
      const keptMs = operation.kind === 'table-dropped' ? operation.atMs : undefined;
      return decideDeleteTable(state, markerName(table), keptMs);
    }
    default:
      return undefined;
  }
}

function newSettings(changed: TableEntry | undefined, { after, atMs }: Change): Decision {
  const state = after();
  const owner = changed && isDownsampled(changed) ? sourceOf(state, changed) : changed;
  if (owner === undefined || findTable(state, nameOf(owner))?.id !== owner.id) return undefined;
  // The markers stay restorable for as long as the rows or bins that they belong to.
  const expiryPauseMs = (changed?.expiryResumesMs ?? atMs) - atMs;
  const settings = { ...markerSettings(state, owner), expiryPauseMs };
  return decideUpdateTable(state, { ...markerName(owner), ...settings }, atMs);
}

function nameOf({ database, name }: TableEntry) {
  return { database, table: name };
}

function markerName(owner: TableEntry) {
  return markersOf(nameOf(owner));
}
