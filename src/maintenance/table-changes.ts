/**
 * Carries out statements that change what the catalog says of a table. They are refused while the
 * account has scheduled queries or batch loads that would fail by the change, as nobody may look at
 * these for long.
 */
import { ServiceError, validation } from '../base/errors.ts';
import type {
  AccountState,
  AlterTable,
  Catalog,
  RefuseChange,
  ScheduledQueryEntry,
} from '../catalog/api.ts';
import { type ChangeTable, validateStatement } from '../query/execute/api.ts';
import { bindParameter } from '../query/parse/api.ts';

export interface TableChangesOptions {
  readonly catalog: Catalog;
  /** Names of the members of a cluster that could not read the record. */
  readonly olderMembers: () => readonly string[];
  /** Resolves when all other members know what is recorded. */
  readonly told: () => Promise<void>;
}

export function tableChanges(options: TableChangesOptions): ChangeTable {
  const { catalog, olderMembers, told } = options;
  return async (request, { caller: { accountId } }) => {
    const older = olderMembers();
    if (older.length > 0) {
      const names = older.join(', ');
      throw validation(`Tables can be changed when all members run this version. Older: ${names}.`);
    }
    await catalog.forAccount(accountId).alterTable(request, unlessTasksFail(request));
    await told();
  };
}

function unlessTasksFail({ database, table, change }: AlterTable): RefuseChange {
  return (before, after) => {
    if (change.kind === 'comment' || change.kind === 'undelete') return undefined;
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
        works(query, { state: before, table }) &&
        !works(query, { state: after, table }),
    );
    if (failing.length === 0) return undefined;
    const names = failing.map(({ definition }) => definition.name).join(', ');
    return validation(
      `Scheduled queries would fail that use the old name: ${names}. ` +
        'Disable or delete them first, and create them anew afterwards.',
    );
  };
}

interface Around {
  readonly state: AccountState;
  /** A query that does not have this name in its text does not read the table. */
  readonly table: string;
}

const ANYONE = { require: () => {} };

function works({ definition }: ScheduledQueryEntry, { state, table }: Around): boolean {
  const target = definition.targetConfiguration?.timestreamConfiguration;
  if (target && !state.databases.get(target.databaseName)?.tables.has(target.tableName)) {
    return false;
  }
  if (!definition.queryString.includes(table)) return true;
  try {
    const sql = bindParameter(definition.queryString, 'scheduled_runtime', 'now()');
    validateStatement(sql, { catalog: { state }, caller: ANYONE });
    return true;
  } catch (error) {
    if (error instanceof ServiceError) return false;
    throw error;
  }
}
