/** Finds the scheduled queries that a change of a table would break, possibly unnoticed. */

import { ServiceError, validation } from '../base/errors.ts';
import type { AccountState, ScheduledQueryEntry } from '../catalog/api.ts';
import { bindParameter, parseStatement } from '../query/parse/api.ts';
import { analysed } from '../query/resolve/api.ts';

interface Alteration {
  readonly before: AccountState;
  readonly after: AccountState;
  readonly table: string;
  /** A query that has all of these texts stays valid, but would no longer find its values. */
  readonly misreadBy?: readonly string[] | undefined;
}

export function scheduledQueriesError(
  { before, after, table, misreadBy }: Alteration,
  what: 'name' | 'type',
): ServiceError | undefined {
  const failing = [...before.scheduledQueries.values()].filter(
    (query) =>
      query.isEnabled &&
      isQueryValid(query, { state: before, table }) &&
      (misreadBy?.every((text) => query.definition.queryString.includes(text)) ||
        !isQueryValid(query, { state: after, table })),
  );
  if (failing.length === 0) return undefined;
  const names = failing.map(({ definition }) => definition.name).join(', ');
  return validation(
    `Scheduled queries would fail that use the old ${what}: ${names}. ` +
      'Disable or delete them first, and recreate them afterwards.',
  );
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
    analysed(parseStatement(sql), { state, caller: UNRESTRICTED_CALLER });
    return true;
  } catch (error) {
    if (error instanceof ServiceError) return false;
    throw error;
  }
}
