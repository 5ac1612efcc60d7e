/** Finds the scheduled queries and rules that a change of a table would break, possibly unnoticed. */

import { ServiceError, validation } from '../base/errors.ts';
import {
  type AccountState,
  brokenRulesError,
  type RuleEntry,
  rulesReading,
  type ScheduledQueryEntry,
  shownColumns,
  type TableName,
} from '../catalog/api.ts';
import { bindParameter, parseStatement } from '../query/parse/api.ts';
import { analysed } from '../query/resolve/api.ts';

interface Alteration {
  readonly before: AccountState;
  readonly after: AccountState;
  readonly table: TableName;
  /** A query that has all of these texts stays valid, but would no longer find its values. */
  readonly misreadBy?: readonly string[] | undefined;
}

/** `what` is the property of a table or a column that changes. */
export function dependentQueriesError(
  alteration: Alteration,
  what: 'name' | 'type',
): ServiceError | undefined {
  const { before, table } = alteration;
  const broken = rulesReading(before, table).filter(({ rule }) => isBroken(rule, alteration));
  return (
    scheduledQueriesError(alteration, what) ??
    brokenRulesError(broken, `The column cannot change its ${what}, or be dropped`)
  );
}

function isBroken({ sql, schema, promql }: RuleEntry, alteration: Alteration): boolean {
  const { before, after, table, misreadBy } = alteration;
  if (misreadBy?.every((text) => sql.includes(text))) return true;
  // In PromQL, an unknown label or metric is no error, and simply matches nothing.
  if (/\bpromql\s*\(/i.test(sql)) {
    const kept = new Set(typedColumns(after, table).map((column) => column.join()));
    const lost = typedColumns(before, table).filter((column) => !kept.has(column.join()));
    if (lost.some(([name]) => sql.includes(name))) return true;
  }
  return !promql && isValid(sql, before, schema) && !isValid(sql, after, schema);
}

function typedColumns(state: AccountState, { database, table }: TableName) {
  const id = state.databases.get(database)?.tables.get(table);
  const schema = id === undefined ? undefined : state.tables.get(id)?.schema;
  return schema ? shownColumns(schema).map(({ name, type }) => [name, type] as const) : [];
}

function scheduledQueriesError(
  { before, after, table: { table }, misreadBy }: Alteration,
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
  return isValid(bindParameter(definition.queryString, 'scheduled_runtime', 'now()'), state);
}

function isValid(sql: string, state: AccountState, schema?: string): boolean {
  try {
    analysed(parseStatement(sql), { state, caller: UNRESTRICTED_CALLER, schema });
    return true;
  } catch (error) {
    if (error instanceof ServiceError) return false;
    throw error;
  }
}
