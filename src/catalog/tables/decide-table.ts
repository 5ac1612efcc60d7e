/** Validates table requests and builds their operations; see decide-database.ts. */

import type { TableId } from '../../base/brand.ts';
import { ServiceError, validation } from '../../base/errors.ts';
import {
  MAGNETIC_RETENTION_DAYS_DEFAULT,
  MEMORY_RETENTION_HOURS_DEFAULT,
  TABLES_MAX,
} from '../../base/limits/catalog.ts';
import { ownerOf } from '../../base/rows/metric-names.ts';
import type { CreateTable, PartitionKeyRequest, TableName, UpdateTable } from '../catalog.ts';
import { type AccountState, findTable } from '../catalog-state.ts';
import type { Decision } from '../decision.ts';
import { decideKindChange } from '../kinds/kind-changes.ts';
import { checkedPart } from '../kinds/marker-tables.ts';
import { missingDatabase, missingTable } from '../missing.ts';
import { neededByRulesError } from '../rules/decide-rule.ts';
import { isPlainView, retentionChange } from '../views/materialized-views.ts';
import { dependencyError, lostSourceError } from '../views/view-dependencies.ts';
import { checkName } from './decide-database.ts';
import type { DatabaseEntry, PartitionKey, Retention, TableEntry } from './entries.ts';
import { checkTags } from './tags.ts';

export const DEFAULT_RETENTION: Retention = {
  memoryHours: MEMORY_RETENTION_HOURS_DEFAULT,
  magneticDays: MAGNETIC_RETENTION_DAYS_DEFAULT,
};

export function decideCreateTable(
  state: AccountState,
  request: CreateTable,
  atMs: number,
): Decision {
  const { table: name, tags = [] } = request;
  const error = checkName('table', checkedPart(state, request)) ?? checkTags(new Map(), tags);
  if (error !== undefined) return error;
  const database = state.databases.get(request.database);
  if (database === undefined) return missingDatabase(request.database);
  const taken = takenError(state, database, name);
  if (taken !== undefined) return taken;
  return {
    kind: 'table-created',
    id: state.next.table,
    database: database.id,
    name,
    retention: request.retention ?? database.retention ?? DEFAULT_RETENTION,
    magneticWrites: request.magneticWrites ?? { enabled: false },
    partitionKey: newPartitionKey(request.partitionKey),
    tags,
    tile: state.next.tile,
    atMs,
  };
}

export function existingTable({ database, table }: TableName): ServiceError {
  const message = `A table with the name ${table} already exists in database ${database}.`;
  return new ServiceError('ConflictException', message);
}

/** Returns an error if the name is taken or the account's table quota is reached. */
export function takenError(
  state: AccountState,
  database: DatabaseEntry,
  name: string,
): ServiceError | undefined {
  if (database.tables.has(name)) return existingTable({ database: database.name, table: name });
  let tables = 0;
  for (const each of state.databases.values()) tables += each.tables.size;
  if (tables < TABLES_MAX) return undefined;
  const message = `The account has ${tables} tables, the most it can have.`;
  return new ServiceError('ServiceQuotaExceededException', message);
}

export function decideUpdateTable(
  state: AccountState,
  request: UpdateTable,
  atMs: number,
): Decision {
  const { retention, magneticWrites } = request;
  const table = requireTable(state, request);
  if (table instanceof ServiceError) return table;
  if (isPlainView(table)) return validation('A plain view has no rows, and so no settings.');
  const kindChange = decideKindChange(table, request);
  if (kindChange instanceof ServiceError) return kindChange;
  const partitionKey =
    request.partitionKey && changedPartitionKey(table.partitionKey, request.partitionKey);
  if (partitionKey instanceof ServiceError) return partitionKey;
  if (!retention && !magneticWrites && !partitionKey && !kindChange) return undefined;
  return {
    kind: 'table-updated',
    id: table.id,
    ...(retention && retentionChange(table, { ...request, retention }, atMs)),
    ...(magneticWrites && { magneticWrites }),
    ...(partitionKey && { partitionKey }),
    ...kindChange,
    atMs,
  };
}

/** If `keptMs` (the current time) is given, the table is soft-deleted and can be restored. */
export function decideDeleteTable(
  state: AccountState,
  name: TableName,
  keptMs: number | undefined,
): Decision {
  const table = requireTable(state, name);
  if (table instanceof ServiceError) return table;
  const { id } = table;
  const refused = `Table ${name.database}.${name.table} cannot be deleted`;
  const error =
    dependencyError(state, { before: table }, refused) ?? neededByRulesError(state, name, refused);
  if (error !== undefined) return error;
  if (keptMs === undefined || isPlainView(table)) return { kind: 'table-deleted', id };
  return { kind: 'table-dropped', id, atMs: keptMs };
}

/** Restores the most recently deleted table with this name. */
export function decideUndeleteTable(state: AccountState, name: TableName): Decision {
  const database = state.databases.get(name.database);
  if (database === undefined) return missingDatabase(name.database);
  const taken = takenError(state, database, name.table);
  if (taken !== undefined) return taken;
  const dropped = [...state.tables.values()].filter(
    (table) =>
      table.droppedMs !== undefined &&
      !table.isStaged &&
      // A marker table that is older than its owner has belonged to another table of that name.
      table.id > (database.tables.get(ownerOf(name.table)) ?? -1) &&
      table.account === state.account &&
      table.database === name.database &&
      table.name === name.table,
  );
  const last = dropped.sort((a, b) => (a.droppedMs ?? 0) - (b.droppedMs ?? 0)).at(-1);
  if (last !== undefined) {
    return lostSourceError(state, last) ?? { kind: 'table-published', id: last.id };
  }
  return validation(`There is no deleted table ${name.database}.${name.table} to bring back.`);
}

/** Permanently removes a soft-deleted table. */
export function decideForgetTable(state: AccountState, id: TableId): Decision {
  const isDropped = state.tables.get(id)?.droppedMs !== undefined;
  return isDropped ? { kind: 'table-deleted', id } : undefined;
}

export function decideDiscardTable(state: AccountState, id: TableId): Decision {
  const table = state.tables.get(id);
  if (table === undefined || dependencyError(state, { before: table }, '')) return undefined;
  return { kind: 'table-deleted', id };
}

/**
 * Returns the table, or the error that names what is missing: the database first, then the table.
 */
export function requireTable(state: AccountState, name: TableName): TableEntry | ServiceError {
  const table = findTable(state, name);
  if (table !== undefined) return table;
  return state.databases.has(name.database)
    ? missingTable(name.table)
    : missingDatabase(name.database);
}

function newPartitionKey(key: PartitionKeyRequest = { kind: 'measure' }): PartitionKey {
  return key.kind === 'measure' ? key : { ...key, enforcement: key.enforcement ?? 'REQUIRED' };
}

function changedPartitionKey(
  current: PartitionKey,
  requested: PartitionKeyRequest,
): PartitionKey | ServiceError {
  if (current.kind === 'measure' && requested.kind === 'measure') return current;
  const renamed =
    current.kind !== 'dimension' ||
    requested.kind !== 'dimension' ||
    current.name !== requested.name;
  return renamed
    ? validation(
        'The type and the name of a partition key cannot be changed after the table was created; ' +
          'only EnforcementInRecord can.',
      )
    : { ...current, enforcement: requested.enforcement ?? current.enforcement };
}
