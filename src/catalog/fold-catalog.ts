/**
 * Applies an operation to the catalog's state. This is a pure function, so a snapshot plus the
 * operations after it give the same state in every process.
 *
 * It throws if the operation does not apply: CommitConflict if its read set is stale, and any other
 * error for a bug. The metadata log then does not append its record, or skips it.
 */

import { assert } from '../base/assert.ts';
import type { TableId } from '../base/brand.ts';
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
import type {
  DatabaseGiven,
  ImportsRecorded,
  MutationCommitted,
  OfAccount,
  Operation,
  TileSealed,
} from './operations.ts';
import { type AccountKey, type DatabaseEntry, OWN_ACCOUNT } from './tables/entries.ts';
import { withImports, withoutImport } from './tables/imported-files.ts';
import { withProgress, withRequest } from './tiles/erasures.ts';
import { foldTiles } from './tiles/fold-tiles.ts';
import type { EpochKey } from './tiles/read-set.ts';
import { checkReadSet } from './tiles/tile-commit.ts';
import {
  foldStaged,
  wholeCommit,
  withoutCommitted,
  withStagedEmptied,
} from './transactions/fold-staged.ts';
import { foldTransactions, withoutTransactionsOn } from './transactions/fold-transactions.ts';
import { withSealedRows } from './transactions/inserts.ts';
import { foldExpiry } from './views/fold-expiry.ts';
import { foldRefreshes, foldViews } from './views/fold-views.ts';

export function foldCatalog(state: CatalogState, operation: Operation): CatalogState {
  switch (operation.kind) {
    case 'schema-extended': {
      const table = tableOf(state, operation.table);
      return withTable(state, { ...table, schema: table.schema.extended(operation.additions) });
    }
    case 'shards-fixed':
      return { ...state, shards: operation.shards };
    case 'shards-added': {
      assert(operation.shards > state.shards, `there are ${state.shards} shards already`);
      const earlier = { belowTile: state.next.tile, shards: state.shards };
      return {
        ...state,
        shards: operation.shards,
        earlierShards: [...state.earlierShards, earlier],
      };
    }
    case 'shard-owned': {
      const owners = new Map(state.owners).set(operation.shard, operation.owner);
      return withEpoch({ ...state, owners }, `shard ${operation.shard}`, operation.epoch);
    }
    case 'generation-opened':
    case 'generation-frozen':
    case 'tile-cut':
    case 'tile-divided':
    case 'stripes-ended':
    case 'tiles-merged':
    case 'tiles-offloaded':
    case 'manifest-inlined':
    case 'objects-added':
      checkReadSet(state, operation);
      return foldTiles(state, operation);
    case 'manifest-dropped':
      checkReadSet(state, operation);
      return foldExpiry(foldTiles(state, operation), operation);
    case 'tile-sealed': {
      checkReadSet(state, operation);
      const sealed = withSealedInserts(foldTiles(state, operation), operation);
      const folded = foldExpiry(foldViews(sealed, operation), operation);
      return withReplacingLoads(folded, operation.read?.table, operation.replacing);
    }
    case 'changes-staged':
      checkReadSet(state, operation);
      return foldStaged(state, operation);
    case 'mutation-committed':
      return foldMutation(state, wholeCommit(state, operation));
    case 'imports-recorded':
      return foldImports(state, operation);
    case 'insert-opened':
    case 'table-locked':
      return foldTransactions(state, operation);
    case 'transaction-ended':
      checkReadSet(state, operation);
      return foldTransactions(foldViews(state, operation), operation);
    case 'refresh-started':
    case 'refresh-failed':
    case 'bins-reopened':
      return foldRefreshes(state, operation);
    case 'commits-fenced': {
      const { table, epoch } = operation;
      return withEpoch(withStagedEmptied(state, table), `table ${table}`, epoch);
    }
    case 'erasure-progressed':
      return { ...state, erasures: withProgress(state.erasures, operation.progress) };
    case 'batch':
      return operation.operations.reduce(foldCatalog, state);
    case 'format-marked':
      return withMark(state, operation.format);
    case 'account-moved':
      return moveAccount(state, operation.to);
    case 'account-placed':
      return foldPlaced(state, operation);
    case 'account-received':
      return foldReceived(state, operation);
    case 'database-given':
      return giveDatabase(state, operation);
    default:
      return foldAccount(state, operation);
  }
}

function foldMutation(state: CatalogState, mutation: MutationCommitted): CatalogState {
  checkReadSet(state, mutation);
  const changed = foldViews(foldTiles(withoutCommitted(state, mutation), mutation), mutation);
  return withCompletion(withEffect(withUndoneImport(changed, mutation), mutation), mutation);
}

function foldImports(state: CatalogState, operation: ImportsRecorded): CatalogState {
  const { table, begun, atMs } = operation;
  const recorded = withTable(state, withImports(tableOf(state, table), operation));
  const loads = begun.filter(({ replaces }) => replaces).map(({ load }) => load);
  return loads.length === 0 ? recorded : withReplacingLoads(recorded, table, { loads, atMs });
}

function withSealedInserts(state: CatalogState, { read, changed }: TileSealed): CatalogState {
  if (state.inserts.open.length === 0 || read === undefined || changed === undefined) return state;
  return { ...state, inserts: withSealedRows(state.inserts, read.table, changed) };
}

/** Notes in the table's entry that imports have replaced rows. */
function withReplacingLoads(
  state: CatalogState,
  id: TableId | undefined,
  replacing: TileSealed['replacing'],
): CatalogState {
  const table = id === undefined ? undefined : state.tables.get(id);
  if (table === undefined || replacing === undefined) return state;
  const loads = new Map(table.replacingLoads);
  for (const load of replacing.loads) loads.set(load, loads.get(load) ?? replacing.atMs);
  return withTable(state, { ...table, replacingLoads: [...loads].slice(-REPLACING_LOADS_MAX) });
}

/** Notes in the table's entry whether its latest mutation has undone an import. */
function withUndoneImport(
  state: CatalogState,
  { read, restoredRows }: MutationCommitted,
): CatalogState {
  const table = read && state.tables.get(read.table);
  if (table === undefined) return state;
  if (restoredRows !== undefined) return withTable(state, { ...table, hasUndoneImport: true });
  // After a DELETE, a column without values may have some that UNDELETE has to restore.
  const { hasUndoneImport, ...rest } = table;
  return hasUndoneImport ? withTable(state, rest) : state;
}

/** The effect of a refresh is applied together with the other changes of views. */
function withEffect(state: CatalogState, { effect, atMs }: MutationCommitted): CatalogState {
  switch (effect?.kind) {
    case 'erasure':
      return { ...state, erasures: withRequest(state.erasures, effect.table, atMs) };
    case 'type-changed': {
      const table = tableOf(state, effect.change.table);
      const hot = state.tiles.resident(table.id).flatMap(generationsOf);
      assert(hot.length === 0, 'no generation can have values of the old type');
      return withTable(state, { ...table, schema: table.schema.retyped(effect.change) });
    }
    case 'measure-dropped': {
      const table = tableOf(state, effect.table);
      return withTable(state, { ...table, schema: table.schema.withoutMeasure(effect.name) });
    }
    case 'import-undone':
      return withTable(state, withoutImport(tableOf(state, effect.table), effect.load));
    default:
      return state;
  }
}

/** Remembers a mutation if it may be retried, or if UNDELETE has to know that it erased rows. */
function withCompletion(state: CatalogState, mutation: MutationCommitted): CatalogState {
  const { key, rows, atMs, mutationId, restoredRows, effect } = mutation;
  const purged = effect?.kind === 'erasure' ? effect.table : undefined;
  if (key === undefined && purged === undefined) return state;
  const done = {
    rows,
    atMs,
    ...(key && { id: key }),
    ...(purged && { purged }),
    ...(mutationId && { mutationId }),
    ...(restoredRows && { restoredRows }),
  };
  return { ...state, changes: [...state.changes, done].slice(-CHANGES_REMEMBERED_MAX) };
}

function withEpoch(state: CatalogState, key: EpochKey, epoch: number | undefined): CatalogState {
  const epochs = new Map(state.epochs);
  if (epoch === undefined) epochs.delete(key);
  else epochs.set(key, epoch);
  return { ...state, epochs };
}

function foldAccount(state: CatalogState, operation: OfAccount): CatalogState {
  const after = changedAccount(accountState(state, operation.account), operation);
  const { tables, tiles, shards, owners, next } = after;
  const isSeparate = operation.kind === 'database-created' && operation.isSeparate === true;
  const areSeparate = state.areSeparate || isSeparate;
  const folded = withAccount({ ...state, areSeparate, tables, tiles, shards, owners, next }, after);
  if (operation.kind !== 'table-deleted') return folded;
  return withEpoch(withoutTransactionsOn(folded, operation.id), `table ${operation.id}`, undefined);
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
