/**
 * Executes statements that alter a table in the catalog. A change is rejected if it would break one
 * of the account's scheduled queries or batch loads, whose failure could go unnoticed for a long
 * time.
 */
import { ServiceError, validation } from '../base/errors.ts';
import {
  type AccountState,
  type AlterTable,
  type Catalog,
  type ChangeVeto,
  type ScheduledQueryEntry,
  VIEWS_FORMAT,
} from '../catalog/api.ts';
import { type ChangeTable, validateStatement } from '../query/execute/api.ts';
import { bindParameter } from '../query/parse/api.ts';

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
    const older = olderMembers(request.change.kind === 'create-view' ? VIEWS_FORMAT : undefined);
    if (older.length > 0) {
      const names = older.join(', ');
      throw validation(`Tables can be changed when all members run this version. Older: ${names}.`);
    }
    await catalog.forAccount(accountId).alterTable(request, rejectIfJobsBreak(request));
    await catalogBarrier();
  };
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
    const failing = [...before.scheduledQueries.values()].filter(
      (query) =>
        query.isEnabled &&
        isQueryValid(query, { state: before, table }) &&
        !isQueryValid(query, { state: after, table }),
    );
    if (failing.length === 0) return undefined;
    const names = failing.map(({ definition }) => definition.name).join(', ');
    return validation(
      `Scheduled queries would fail that use the old name: ${names}. ` +
        'Disable or delete them first, and recreate them afterwards.',
    );
  };
}

interface ValidationContext {
  readonly state: AccountState;
  /** A query whose SQL does not contain this name cannot read the table. */
  readonly table: string;
}

const UNRESTRICTED_CALLER = { require: () => {} };

function isQueryValid(
  { definition }: ScheduledQueryEntry,
  { state, table }: ValidationContext,
): boolean {
  const target = definition.targetConfiguration?.timestreamConfiguration;
  if (target && !state.databases.get(target.databaseName)?.tables.has(target.tableName)) {
    return false;
  }
  if (!definition.queryString.includes(table)) return true;
  try {
    const sql = bindParameter(definition.queryString, 'scheduled_runtime', 'now()');
    validateStatement(sql, { catalog: { state }, caller: UNRESTRICTED_CALLER });
    return true;
  } catch (error) {
    if (error instanceof ServiceError) return false;
    throw error;
  }
}
