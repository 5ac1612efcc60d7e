/**
 * Executes statements that alter a table in the catalog. A change is rejected if it would break one
 * of the account's scheduled queries, rules or batch loads, whose failure could go unnoticed for a long
 * time.
 */
import { tableResource } from '../../base/caller.ts';
import { validation } from '../../base/errors.ts';
import {
  type AlterTable,
  type ChangeVeto,
  decideAlterTable,
  extensibleQuery,
  type Feature,
  type TableEntry,
} from '../../catalog/api.ts';
import { dependentQueriesError } from '../../mutations/api.ts';
import type { AlteredTable } from '../../query/analyse/api.ts';
import { CHANGE_ACTIONS } from '../../query/execute/api.ts';
import { type CatalogLookup, isExtensionOf } from '../../query/resolve/api.ts';
import type { ChangeDeps, StatementRun } from '../sent-statement.ts';
import { inTransaction } from '../sent-statement.ts';
import { expiryPauseMs } from './shortened-retention.ts';

const OPERATIONS: Partial<Record<AlterTable['change']['kind'], string>> = {
  'drop-column': CHANGE_ACTIONS.delete,
  'create-view': 'CreateTable',
  'drop-view': 'DeleteTable',
};

/** Throws if the catalog would reject the change in its current state. */
export function planAlteration({ table, change }: AlteredTable, lookup: CatalogLookup): AlterTable {
  const request = { ...table.ref, change: asExtension(change, lookup.entry(table.ref)) };
  const decision = decideAlterTable(lookup.state, request, 0);
  if (decision instanceof Error) throw decision;
  return request;
}

/** Resolves when the change is durable and visible on all members. */
export async function runAlteration(
  request: AlterTable,
  run: StatementRun & { readonly signal: AbortSignal },
  deps: ChangeDeps,
): Promise<void> {
  const { catalog } = deps;
  const operations = [OPERATIONS[request.change.kind] ?? 'UpdateTable'];
  const account = catalog.forAccount(run.request.caller.accountId);
  await inTransaction(deps, run, { operations, resource: tableResource(request) }, (own) => {
    catalog.compatibility.require(featureOf(request));
    const paused = withExpiryPause(request, deps);
    return own.alter(() => account.alterTable(paused, rejectIfJobsBreak(request)));
  });
}

/** Notes that a materialized view only gets further columns, which the catalog cannot tell. */
function asExtension(change: AlterTable['change'], existing: TableEntry | undefined) {
  const before = existing && extensibleQuery(existing);
  if (change.kind !== 'create-view' || !change.materialized || !before) return change;
  if (change.materialized.isDownsampled || !isExtensionOf(change.sql, before)) return change;
  return { ...change, materialized: { ...change.materialized, extends: before } };
}

/** Replacing a materialized view can shorten its retention. */
function withExpiryPause(request: AlterTable, deps: ChangeDeps): AlterTable {
  const { change } = request;
  if (change.kind !== 'create-view' || !change.materialized) return request;
  const materialized = { ...change.materialized, expiryPauseMs: expiryPauseMs(deps) };
  return { ...request, change: { ...change, materialized } };
}

function featureOf({ change }: AlterTable): Feature {
  if (change.kind !== 'create-view') return 'statements';
  if (change.materialized?.isDownsampled) return 'downsampled-views';
  return change.materialized ? 'materialized-views' : 'views';
}

const NAME_CHANGES: ReadonlySet<AlterTable['change']['kind']> = new Set([
  'rename',
  'rename-column',
  'drop-column',
]);

function rejectIfJobsBreak({ database, table, change }: AlterTable): ChangeVeto {
  return (before, after) => {
    if (!NAME_CHANGES.has(change.kind)) return undefined;
    const isLoading = [...before.batchLoads.values()].some(
      ({ definition, status }) =>
        definition.targetDatabaseName === database &&
        definition.targetTableName === table &&
        status !== 'SUCCEEDED' &&
        status !== 'FAILED',
    );
    if (change.kind === 'rename' && isLoading) {
      return validation('A batch load into the table has not ended. Rename the table afterwards.');
    }
    return dependentQueriesError({ before, after, table: { database, table } }, 'name');
  };
}
