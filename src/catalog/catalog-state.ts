/**
 * The catalog's immutable state, which fold-catalog.ts builds from operations.
 *
 *     accounts  ── key ──► AccountEntry { databases: name ► DatabaseEntry { tables: name ► id } }
 *     tables    ── id ───► TableEntry
 *     tiles     ── id ───► TileIndex, changed together with its table by the same operation
 *
 * Names are scoped to an account, while IDs are global. An account sees an AccountState, which
 * gives no access to other accounts' names.
 *
 * IDs increase and are never reused, so a new table with the name of a deleted one is a different
 * table.
 */

import { assertDefined } from '../base/assert.ts';
import type { DatabaseId, ShardId, TableId, TileId } from '../base/brand.ts';
import { PersistentMap } from '../base/collections/persistent-map.ts';
import { type ShardLayout, TileIndex } from '../tiles/api.ts';
import { type AccountSettings, INITIAL_ACCOUNT_SETTINGS } from './accounts/account-settings.ts';
import type { BatchLoads } from './accounts/fold-batch-loads.ts';
import type { ScheduledQueries } from './accounts/fold-scheduled-queries.ts';
import type { Placement } from './accounts/placement.ts';
import type { UserEntry } from './accounts/user.ts';
import type { AccountKey, DatabaseEntry, TableEntry } from './tables/entries.ts';
import type { Erasure } from './tiles/erasures.ts';
import type { EpochKey } from './tiles/read-set.ts';
import { type Inserts, NO_INSERTS } from './transactions/inserts.ts';
import type { StagedChanges } from './transactions/staged-changes.ts';
import type { TableLock } from './transactions/table-locks.ts';

/** The state shared by all accounts. */
interface SharedState extends ShardLayout {
  readonly tables: PersistentMap<TableId, TableEntry>;
  readonly tiles: TileIndex;
  /** The member that owns each shard, in a cluster. */
  readonly owners: ReadonlyMap<ShardId, string>;
  /**
   * The ids of the next new database, of the next new table, and of the next new tile or
   * generation.
   */
  readonly next: {
    readonly database: DatabaseId;
    readonly table: TableId;
    readonly tile: TileId;
  };
}

/** The state of one account. */
export interface AccountEntry {
  readonly databases: PersistentMap<string, DatabaseEntry>;
  readonly databaseNames: PersistentMap<DatabaseId, string>;
  /** Scheduled queries by id. */
  readonly scheduledQueries: ScheduledQueries;
  /** Batch load tasks by id. */
  readonly batchLoads: BatchLoads;
  readonly settings: AccountSettings;
  /** Users by name. */
  readonly users: PersistentMap<string, UserEntry>;
}

export interface CatalogState extends SharedState {
  /** An account without any state has no entry. */
  readonly accounts: PersistentMap<AccountKey, AccountEntry>;
  /** Whether the catalog has started to use per-account databases. */
  readonly areSeparate: boolean;
  /** Releases with a lower format refuse this state; 0 if it has no mark (log/format-mark.ts). */
  readonly markedFormat: number;
  /** Recent mutations, used to deduplicate retries. */
  readonly changes: readonly CompletedMutation[];
  readonly epochs: ReadonlyMap<EpochKey, number>;
  /** The pending erasures. */
  readonly erasures: readonly Erasure[];
  /** The accounts that are moving or have moved, to or from this cell. */
  readonly placements: ReadonlyMap<AccountKey, Placement>;
  readonly inserts: Inserts;
  readonly locks: readonly TableLock[];
  /** The mutations that are being recorded in parts, by their id. */
  readonly staged: ReadonlyMap<string, StagedChanges>;
}

export interface CompletedMutation {
  /** Absent if the client gave no token. */
  readonly id?: string;
  readonly atMs: number;
  readonly rows: number;
  readonly mutationId?: string;
  readonly restoredRows?: number;
  /** The table whose rows were deleted permanently. */
  readonly purged?: TableId;
}

/** The catalog as one account sees it. */
export interface AccountState extends SharedState, AccountEntry {
  readonly account: AccountKey;
  readonly inserts: Inserts;
}

export const EMPTY_ACCOUNT: AccountEntry = {
  databases: PersistentMap.empty(),
  databaseNames: PersistentMap.empty(),
  scheduledQueries: PersistentMap.empty(),
  batchLoads: PersistentMap.empty(),
  settings: INITIAL_ACCOUNT_SETTINGS,
  users: PersistentMap.empty(),
};

export const EMPTY_CATALOG: CatalogState = {
  accounts: PersistentMap.empty(),
  areSeparate: false,
  markedFormat: 0,
  changes: [],
  epochs: new Map(),
  erasures: [],
  placements: new Map(),
  inserts: NO_INSERTS,
  locks: [],
  staged: new Map(),
  tables: PersistentMap.empty(),
  tiles: TileIndex.empty,
  shards: 1,
  earlierShards: [],
  owners: new Map(),
  next: { database: 1 as DatabaseId, table: 1 as TableId, tile: 1 as TileId },
};

export function accountState(state: CatalogState, account: AccountKey): AccountState {
  const { tables, tiles, shards, earlierShards, owners, next, inserts } = state;
  const entry = state.accounts.get(account) ?? EMPTY_ACCOUNT;
  return { ...entry, account, tables, tiles, shards, earlierShards, owners, next, inserts };
}

/** Returns a state that is just enough to plan statements on one table. */
export function stateWithTable(table: TableEntry): AccountState {
  const database: DatabaseEntry = {
    id: EMPTY_CATALOG.next.database,
    name: table.database,
    kmsKeyArn: '',
    createdMs: table.createdMs,
    updatedMs: table.createdMs,
    tags: new Map(),
    tables: PersistentMap.of([[table.name, table.id]]),
  };
  return {
    ...accountState(EMPTY_CATALOG, table.account),
    databases: PersistentMap.of([[database.name, database]]),
    tables: PersistentMap.of([[table.id, table]]),
  };
}

/** Returns a catalog with these tables and their databases, and without users, jobs or erasures. */
export function onlyTables(state: CatalogState, tables: readonly TableEntry[]): CatalogState {
  const ids = new Set(tables.map(({ id }) => id));
  const accounts = [...state.accounts].map(([key, { databases, databaseNames }]) => {
    const reduced = [...databases].map(([name, { rules: _, ...database }]) => {
      const kept = [...database.tables].filter(([, id]) => ids.has(id));
      return [name, { ...database, tables: PersistentMap.of(kept) }] as const;
    });
    return [
      key,
      { ...EMPTY_ACCOUNT, databases: PersistentMap.of(reduced), databaseNames },
    ] as const;
  });
  return {
    ...state,
    accounts: PersistentMap.of(accounts),
    tables: PersistentMap.of(tables.map((table) => [table.id, table] as const)),
    tiles: TileIndex.fromTrees([...state.tiles.trees].filter(([id]) => ids.has(id))),
    erasures: [],
    placements: new Map(),
    inserts: { open: state.inserts.open.filter(({ table }) => ids.has(table)), committed: [] },
    locks: [],
    staged: new Map(),
  };
}

export function databaseOf(state: AccountState, id: DatabaseId): DatabaseEntry {
  const name = assertDefined(state.databaseNames.get(id), `database ${id}`);
  return assertDefined(state.databases.get(name), `database ${name}`);
}

export function tableOf(state: Pick<SharedState, 'tables'>, id: TableId): TableEntry {
  return assertDefined(state.tables.get(id), `table ${id}`);
}

/** Includes deleted tables that can still be restored. */
export function tablesOfAccount(
  { tables }: CatalogState,
  account: AccountKey,
): readonly TableEntry[] {
  return [...tables.values()].filter((table) => table.account === account);
}

/** The table with this name, if there is one. */
export function findTable(
  state: AccountState,
  name: { readonly database: string; readonly table: string },
): TableEntry | undefined {
  const id = state.databases.get(name.database)?.tables.get(name.table);
  return id === undefined ? undefined : tableOf(state, id);
}

export function withTable<State extends Pick<SharedState, 'tables'>>(
  state: State,
  table: TableEntry,
): State {
  return { ...state, tables: state.tables.with(table.id, table) };
}
