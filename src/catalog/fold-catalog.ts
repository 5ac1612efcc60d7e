/**
 * Applies a record to the catalog's state. This is a pure function, so a snapshot plus the records
 * after it give the same state in every process.
 *
 * It throws if the record does not apply: CommitConflict if its read set is stale, and any other
 * error for a bug. The metadata log then does not append the record, or skips it.
 */

import { assert } from '../base/assert.ts';
import { CHANGES_REMEMBERED_MAX, REPLACING_LOADS_MAX } from '../base/limits/write.ts';
import { generationsOf } from '../tiles/api.ts';
import { foldPlaced, foldReceived } from './accounts/fold-placement.ts';
import {
  type AccountState,
  accountState,
  type CatalogState,
  databaseOf,
  EMPTY_ACCOUNT,
  tableOf,
  withTable,
} from './catalog-state.ts';
import { changedAccount } from './fold-account.ts';
import { withMark } from './log/format-mark.ts';
import {
  type AccountRecord,
  type CatalogRecord,
  type DatabaseGiven,
  type RowsChanged,
  type TileSealedRecord,
  TRANSACTION_FORMAT,
} from './log/records.ts';
import { type AccountKey, type DatabaseEntry, OWN_ACCOUNT } from './tables/entries.ts';
import { withProgress, withRequest } from './tiles/erasures.ts';
import { foldTiles } from './tiles/fold-tiles.ts';
import type { EpochKey } from './tiles/read-set.ts';
import { checkReadSet } from './tiles/tile-commit.ts';
import { withInsertStep, withoutInsertsInto, withSealedRows } from './transactions/inserts.ts';
import { foldExpiry } from './views/fold-expiry.ts';
import { foldViews } from './views/fold-views.ts';

export function foldCatalog(state: CatalogState, record: CatalogRecord): CatalogState {
  switch (record.kind) {
    case 'schema-extended': {
      const table = tableOf(state, record.table);
      return withTable(state, { ...table, schema: table.schema.extended(record.additions) });
    }
    case 'shards-fixed':
      return { ...state, shards: record.shards };
    case 'shards-added': {
      assert(record.shards > state.shards, `there are ${state.shards} shards already`);
      const earlier = { belowTile: state.next.tile, shards: state.shards };
      return { ...state, shards: record.shards, earlierShards: [...state.earlierShards, earlier] };
    }
    case 'shard-owned': {
      const owners = new Map(state.owners).set(record.shard, record.owner);
      return withEpoch({ ...state, owners }, `shard ${record.shard}`, record.epoch);
    }
    case 'generation-opened':
    case 'generation-frozen':
    case 'tile-cut':
    case 'tile-divided':
    case 'tiles-merged':
    case 'tiles-offloaded':
    case 'manifest-inlined':
      checkReadSet(state, record);
      return foldTiles(state, record);
    case 'manifest-dropped':
      checkReadSet(state, record);
      return foldExpiry(foldTiles(state, record), record);
    case 'tile-sealed': {
      checkReadSet(state, record);
      const sealed = withSealedInserts(foldTiles(state, record), record);
      return withImports(foldExpiry(foldViews(sealed, record), record), record);
    }
    case 'rows-changed': {
      checkReadSet(state, record);
      const changed = foldViews(foldTiles(state, record), record);
      return withBookkeeping(withSchemaChange(withImports(changed, record), record), record);
    }
    case 'transaction':
      return record.records.reduce(foldCatalog, withMark(state, TRANSACTION_FORMAT));
    case 'format-marked':
      return withMark(state, record.v);
    case 'of-account':
      return foldAccount(state, record.account, record.record);
    case 'account-moved':
      return moveAccount(state, record.to);
    case 'account-placed':
      return foldPlaced(state, record);
    case 'account-received':
      return foldReceived(state, record);
    case 'database-given':
      return giveDatabase(state, record);
    default:
      return foldAccount(state, OWN_ACCOUNT, record);
  }
}

function withSealedInserts(state: CatalogState, { read, changed }: TileSealedRecord): CatalogState {
  if (state.inserts.open.length === 0 || read === undefined || changed === undefined) return state;
  return { ...state, inserts: withSealedRows(state.inserts, read.table, changed) };
}

/** Notes in the table's entry that imports have replaced rows, or that one has been undone. */
function withImports(state: CatalogState, record: TileSealedRecord | RowsChanged): CatalogState {
  const table = record.read && state.tables.get(record.read.table);
  if (table === undefined) return state;
  if (record.kind === 'rows-changed') {
    if (record.insertStep !== undefined) return state;
    if (record.restoredRows !== undefined)
      return withTable(state, { ...table, hasUndoneImport: true });
    // After a DELETE, a column without values may have some that UNDELETE has to restore.
    const { hasUndoneImport, ...rest } = table;
    return hasUndoneImport ? withTable(state, rest) : state;
  }
  if (record.replacing === undefined) return state;
  const loads = new Map(table.replacingLoads);
  for (const load of record.replacing.loads)
    loads.set(load, loads.get(load) ?? record.replacing.atMs);
  return withTable(state, { ...table, replacingLoads: [...loads].slice(-REPLACING_LOADS_MAX) });
}

function withSchemaChange(
  state: CatalogState,
  { droppedMeasure, typeChange }: RowsChanged,
): CatalogState {
  if (typeChange !== undefined) {
    const table = tableOf(state, typeChange.table);
    const hot = state.tiles.resident(table.id).flatMap(generationsOf);
    assert(hot.length === 0, 'no generation can have values of the old type');
    return withTable(state, { ...table, schema: table.schema.retyped(typeChange) });
  }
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
  const { insertStep } = record;
  const inserts = insertStep ? withInsertStep(state.inserts, insertStep) : state.inserts;
  const after = { ...state, changes, erasures, inserts };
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
  const folded = withAccount({ ...state, areSeparate, tables, tiles, shards, owners, next }, after);
  if (record.kind !== 'table-deleted') return folded;
  const inserts = withoutInsertsInto(folded.inserts, record.id);
  return withEpoch({ ...folded, inserts }, `table ${record.id}`, undefined);
}

/** Transfers all state of the default account to another account, which must have none. */
function moveAccount(state: CatalogState, to: AccountKey): CatalogState {
  assert(!state.accounts.has(to), `account ${to} has something of its own`);
  const entry = state.accounts.get(OWN_ACCOUNT) ?? EMPTY_ACCOUNT;
  const accounts = state.accounts.without(OWN_ACCOUNT).with(to, entry);
  const moved = { ...state, accounts, areSeparate: true };
  return [...entry.databases.values()].reduce((all, each) => withTablesOf(all, each, to), moved);
}

/** Transfers a database and its tables to another account, where the name must be free. */
function giveDatabase(state: CatalogState, { id, from, to }: DatabaseGiven): CatalogState {
  const source = accountState(state, from);
  const target = accountState(state, to);
  const database = databaseOf(source, id);
  const { name } = database;
  assert(!target.databases.has(name), `database ${name} exists`);
  const given = withAccount(state, {
    ...source,
    databases: source.databases.without(name),
    databaseNames: source.databaseNames.without(id),
  });
  const taken = withAccount(given, {
    ...target,
    databases: target.databases.with(name, database),
    databaseNames: target.databaseNames.with(id, name),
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

function withAccount(state: CatalogState, after: AccountState): CatalogState {
  const { account, databases, databaseNames, scheduledQueries, batchLoads, settings, users } =
    after;
  const entry = { databases, databaseNames, scheduledQueries, batchLoads, settings, users };
  return { ...state, accounts: state.accounts.with(account, entry) };
}
