/**
 * Executes statements that alter a table in the catalog. A change is rejected if it would break one
 * of the account's scheduled queries or batch loads, whose failure could go unnoticed for a long
 * time.
 */
import { validation } from '../../base/errors.ts';
import {
  type AlterTable,
  type Catalog,
  type ChangeVeto,
  EXPIRY_FORMAT,
  METRICS_FORMAT,
  VIEWS_FORMAT,
} from '../../catalog/api.ts';
import type { ChangeTable } from '../../query/execute/api.ts';
import { scheduledQueriesError } from '../../mutations/dependent-queries.ts';

export interface TableChangesOptions {
  readonly catalog: Catalog;
  /** Returns the cluster members whose version is too old to read the record. */
  readonly olderMembers: (format?: number) => readonly string[];
  /** Resolves when all other members have caught up with the metadata log. */
  readonly catalogBarrier: () => Promise<void>;
}

export function tableChanges(options: TableChangesOptions): ChangeTable {
  const { catalog, olderMembers, catalogBarrier } = options;
  return async (request, { caller: { accountId } }) => {
    const format = formatOf(request);
    const older = olderMembers(format);
    if (older.length > 0) {
      const names = older.join(', ');
      throw validation(
        format !== undefined && format >= EXPIRY_FORMAT
          ? `Materialized views can be created when all members run this version without --compatible-with. Older: ${names}.`
          : `Tables can be changed when all members run this version. Older: ${names}.`,
      );
    }
    await catalog.forAccount(accountId).alterTable(request, rejectIfJobsBreak(request));
    await catalogBarrier();
  };
}

function formatOf({ change }: AlterTable): number | undefined {
  if (change.kind !== 'create-view') return undefined;
  if (change.materialized?.isDownsampled) return METRICS_FORMAT;
  return change.materialized ? EXPIRY_FORMAT : VIEWS_FORMAT;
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
