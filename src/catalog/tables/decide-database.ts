/**
 * Validates database requests against the state and builds their operations. These pure functions
 * are called again on the newer state if another process appends to the metadata log first.
 */

import { ServiceError, validation } from '../../base/errors.ts';
import { DATABASES_MAX } from '../../base/limits/catalog.ts';
import { tableNameError } from '../../base/rows/names.ts';
import type { CreateDatabase } from '../catalog.ts';
import type { AccountState } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import { missingDatabase } from '../missing.ts';
import type { DatabaseGiven } from '../operations.ts';
import { rulesOf } from '../rules/decide-rule.ts';
import { crossingViewError } from '../views/view-dependencies.ts';
import type { Retention } from './entries.ts';
import { checkTags } from './tags.ts';

export function checkName(what: 'database' | 'table', name: string): ServiceError | undefined {
  const error = tableNameError(what, name);
  return error === undefined ? undefined : validation(error);
}

export function decideCreateDatabase(
  state: AccountState,
  request: CreateDatabase,
  generated: { readonly kmsKeyArn: string; readonly atMs: number },
): Decision {
  const { name, tags = [], retention } = request;
  const error = checkName('database', name) ?? checkTags(new Map(), tags);
  if (error !== undefined) return error;
  const taken = conflictOrQuotaError(state, name);
  if (taken !== undefined) return taken;
  const id = state.next.database;
  const settings = { name, tags, ...generated, ...(retention && { retention }) };
  return { kind: 'database-created', id, isSeparate: true, ...settings };
}

/** Returns an error if the name is taken or the account's database quota is reached. */
function conflictOrQuotaError({ databases }: AccountState, name: string): ServiceError | undefined {
  if (databases.has(name)) {
    const message = `A database with the name ${name} already exists.`;
    return new ServiceError('ConflictException', message);
  }
  if (databases.size < DATABASES_MAX) return undefined;
  return new ServiceError(
    'ServiceQuotaExceededException',
    `The account has ${databases.size} databases, the most it can have.`,
  );
}

export function decideUpdateDatabase(
  state: AccountState,
  name: string,
  generated: { readonly kmsKeyArn: string; readonly atMs: number },
): Decision {
  const database = state.databases.get(name);
  if (database === undefined) return missingDatabase(name);
  if (database.kmsKeyArn === generated.kmsKeyArn) return undefined;
  return { kind: 'database-updated', id: database.id, ...generated };
}

export function decideDefaultRetention(
  state: AccountState,
  name: string,
  retention: Retention | undefined,
  atMs: number,
): Decision {
  const database = state.databases.get(name);
  if (database === undefined) return missingDatabase(name);
  if (JSON.stringify(database.retention) === JSON.stringify(retention)) return undefined;
  const { id, kmsKeyArn } = database;
  return { kind: 'database-updated', id, kmsKeyArn, retention: retention ?? null, atMs };
}

export function decideDeleteDatabase(state: AccountState, name: string): Decision {
  const database = state.databases.get(name);
  if (database === undefined) return missingDatabase(name);
  return database.tables.size > 0
    ? validation(`The database ${name} contains tables and cannot be deleted.`)
    : { kind: 'database-deleted', id: database.id };
}

export function decideGiveDatabase(
  source: AccountState,
  target: AccountState,
  name: string,
): Decision<DatabaseGiven> {
  const database = source.databases.get(name);
  if (database === undefined) return missingDatabase(name);
  if (source.account === target.account) return undefined;
  // A rule runs as a user of its account, and may read that account's other databases.
  const hasRules = rulesOf(source).some(({ database: own, rule }) =>
    [own, ...rule.reads.map((table) => table.database)].includes(name),
  );
  if (hasRules) return validation(`Drop the alerts and recording rules that use ${name} first.`);
  const { id } = database;
  const given = { id, from: source.account, to: target.account };
  const error = conflictOrQuotaError(target, name) ?? crossingViewError(source, name);
  return error ?? { kind: 'database-given', ...given };
}
