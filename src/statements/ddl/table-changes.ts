/**
 * Executes statements that alter a table in the catalog. A change is rejected if it would break one
 * of the account's scheduled queries or batch loads, whose failure could go unnoticed for a long
 * time.
 */
import { validation } from '../../base/errors.ts';
import type { AlterTable, Catalog, ChangeVeto, Feature } from '../../catalog/api.ts';
import { scheduledQueriesError } from '../../mutations/dependent-queries.ts';
import type { ChangeTable } from '../../query/execute/api.ts';

export interface TableChangesOptions {
  readonly catalog: Catalog;
  /** Resolves when all other members have caught up with the metadata log. */
  readonly catalogBarrier: () => Promise<void>;
}

export function tableChanges(options: TableChangesOptions): ChangeTable {
  const { catalog, catalogBarrier } = options;
  return async (request, { caller: { accountId } }) => {
    catalog.compatibility.require(featureOf(request));
    await catalog.forAccount(accountId).alterTable(request, rejectIfJobsBreak(request));
    await catalogBarrier();
  };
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
    return scheduledQueriesError({ before, after, table }, 'name');
  };
}
