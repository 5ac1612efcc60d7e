/**
 * How a record changes the catalog's state. This depends on nothing else: a snapshot plus the
 * records after it give the same state in every process.
 *
 * Folding throws if a record does not apply: CommitConflict if its read set is out of date, and
 * otherwise because of a bug. The metadata log then does not append the record, or skips it.
 */

import { assert } from '../base/assert.ts';
import { CHANGES_REMEMBERED_MAX } from '../base/limits/write.ts';
import {
  type AccountState,
  accountState,
  type CatalogState,
  databaseOf,
  EMPTY_ACCOUNT,
  tableOf,
  withTable,
} from './catalog-state.ts';
import { type AccountKey, type DatabaseEntry, OWN_ACCOUNT } from './entries.ts';
import { withProgress, withRequest } from './erasures.ts';
import { changedAccount } from './fold-account.ts';
import { foldTiles } from './fold-tiles.ts';
import type { EpochKey } from './read-set.ts';
import type { AccountRecord, CatalogRecord, DatabaseGiven, RowsChanged } from './records.ts';
import { checkReadSet } from './tile-commit.ts';

export function foldCatalog(state: CatalogState, record: CatalogRecord): CatalogState {
  switch (record.kind) {
    case 'schema-extended': {
      const table = tableOf(state, record.table);
      return withTable(state, { ...table, schema: table.schema.extended(record.additions) });
    }
    case 'shards-fixed':
      return { ...state, shards: record.shards };
    case 'shard-owned': {
      const owners = new Map(state.owners).set(record.shard, record.owner);
      return withEpoch({ ...state, owners }, `shard ${record.shard}`, record.epoch);
    }
    case 'generation-opened':
    case 'generation-frozen':
    case 'tile-cut':
    case 'tile-sealed':
    case 'tile-divided':
    case 'tiles-merged':
      checkReadSet(state, record);
      return foldTiles(state, record);
    case 'rows-changed':
      checkReadSet(state, record);
      return withBookkeeping(withoutMeasure(foldTiles(state, record), record), record);
    case 'of-account':
      return foldAccount(state, record.account, record.record);
    case 'account-moved':
      return moveAccount(state, record.to);
    case 'database-given':
      return giveDatabase(state, record);
    default:
      return foldAccount(state, OWN_ACCOUNT, record);
  }
}

function withoutMeasure(state: CatalogState, { droppedMeasure }: RowsChanged): CatalogState {
  if (droppedMeasure === undefined) return state;
  const table = tableOf(state, droppedMeasure.table);
  return withTable(state, { ...table, schema: table.schema.withoutMeasure(droppedMeasure.name) });
}

function withBookkeeping(state: CatalogState, record: RowsChanged): CatalogState {
  const { id, rows, atMs, mutationId, restoredRows, purged, fence, erasure } = record;
  let { changes, erasures } = state;
  if (id !== undefined || purged !== undefined) {
    const done = {
      rows,
      atMs,
      ...(id && { id }),
      ...(purged && { purged }),
      ...(mutationId && { mutationId }),
      ...(restoredRows && { restoredRows }),
    };
    changes = [...changes, done].slice(-CHANGES_REMEMBERED_MAX);
  }
  if (purged !== undefined) erasures = withRequest(erasures, purged, atMs);
  if (erasure !== undefined) erasures = withProgress(erasures, erasure);
  const after = { ...state, changes, erasures };
  return fence === undefined ? after : withEpoch(after, `table ${fence.table}`, fence.epoch);
}

function withEpoch(state: CatalogState, key: EpochKey, epoch: number | undefined): CatalogState {
  const epochs = new Map(state.epochs);
  if (epoch === undefined) epochs.delete(key);
  else epochs.set(key, epoch);
  return { ...state, epochs };
}

function foldAccount(
  state: CatalogState,
  account: AccountKey,
  record: AccountRecord,
): CatalogState {
  const after = changedAccount(accountState(state, account), record);
  const { tables, tiles, shards, owners, next } = after;
  const isSeparate = record.kind === 'database-created' && record.isSeparate === true;
  const areSeparate = state.areSeparate || isSeparate;
  const folded = withPart({ ...state, areSeparate, tables, tiles, shards, owners, next }, after);
  return record.kind === 'table-deleted'
    ? withEpoch(folded, `table ${record.id}`, undefined)
    : folded;
}

/** Gives all that belongs to the server's own account to another one, which has nothing yet. */
function moveAccount(state: CatalogState, to: AccountKey): CatalogState {
  assert(!state.accounts.has(to), `account ${to} has something of its own`);
  const part = state.accounts.get(OWN_ACCOUNT) ?? EMPTY_ACCOUNT;
  const accounts = state.accounts.without(OWN_ACCOUNT).with(to, part);
  const moved = { ...state, accounts, areSeparate: true };
  return [...part.databases.values()].reduce((all, each) => withTablesOf(all, each, to), moved);
}

/** Gives a database with its tables to another account, in which the name is free. */
function giveDatabase(state: CatalogState, { id, from, to }: DatabaseGiven): CatalogState {
  const giver = accountState(state, from);
  const taker = accountState(state, to);
  const database = databaseOf(giver, id);
  const { name } = database;
  assert(!taker.databases.has(name), `database ${name} exists`);
  const given = withPart(state, {
    ...giver,
    databases: giver.databases.without(name),
    databaseNames: giver.databaseNames.without(id),
  });
  const taken = withPart(given, {
    ...taker,
    databases: taker.databases.with(name, database),
    databaseNames: taker.databaseNames.with(id, name),
  });
  return withTablesOf(taken, database, to);
}

function withTablesOf(
  state: CatalogState,
  database: DatabaseEntry,
  account: AccountKey,
): CatalogState {
  const tables = [...database.tables.values()].map((id) => tableOf(state, id));
  return tables.reduce((all, table) => withTable(all, { ...table, account }), state);
}

function withPart(state: CatalogState, after: AccountState): CatalogState {
  const { account, databases, databaseNames, scheduledQueries, batchLoads, settings, users } =
    after;
  const part = { databases, databaseNames, scheduledQueries, batchLoads, settings, users };
  return { ...state, accounts: state.accounts.with(account, part) };
}
