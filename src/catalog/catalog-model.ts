/**
 * The catalog's MetadataModel: how records change the state, which record versions are supported,
 * and the snapshot format. Snapshots have version 12:
 *
 *     { databases: [DatabaseJson], account, scheduledQueries: [ScheduledQueryJson],
 *       batchLoads: [BatchLoadEntry], tables: [TableJson], tiles, next, shards, owners,
 *       accounts: [[digits, { databases, account, scheduledQueries, batchLoads, users }]],
 *       users: [UserEntry], areSeparate, changes: [{ id, rows, atMs }], epochs, erasures,
 *       earlierShards: [{ belowTile, shards }], inserts: { open, committed, upserts } }
 *
 * The first four fields belong to the default account, and those in `accounts` to the others. A
 * database's tables are derived from the table list. Maps are stored as lists of pairs.
 *
 * A state is written as the oldest version from 9 on that can hold it, so that earlier releases can
 * read it. Older versions remain readable. Each also lacks what the ones listed above it lack:
 *
 *  11   no table traits, calendar bins or retentions of databases
 *  10   no views
 *   9   no added shards and no manifests
 *   8   no deletion lists
 *   7   no comments
 *   6   no deleted rows and no mutation history
 *   5   all accounts share the same databases
 *   4   no batch load tasks
 *   3   no scheduled queries
 *   2   no shards
 *   1   a different tile format, detected from its shape
 */

import type { DatabaseId, ShardId, TableId } from '../base/brand.ts';
import { type Lazy, LazyArray } from '../base/lazy-json.ts';
import { PersistentMap } from '../base/persistent-map.ts';
import type { MetadataModel } from '../substrate/metadata/api.ts';
import {
  type EarlierShards,
  filesNamedIn,
  type TileIndexJson,
  tileIndexFromJson,
  tileIndexToJson,
} from '../tiles/api.ts';
import type { AccountSettings } from './account-settings.ts';
import type { BatchLoadEntry } from './batch-load.ts';
import {
  type AccountEntry,
  type CatalogState,
  EMPTY_ACCOUNT,
  EMPTY_CATALOG,
} from './catalog-state.ts';
import { type AccountKey, type DatabaseEntry, OWN_ACCOUNT, type TableEntry } from './entries.ts';
import { type Erasure, withRequest } from './erasures.ts';
import { foldCatalog } from './fold-catalog.ts';
import { type Inserts, NO_INSERTS } from './inserts.ts';
import type { EpochKey } from './read-set.ts';
import { needsSnapshot12, needsSnapshot13 } from './record-versions.ts';
import type { CatalogRecord } from './records.ts';
import type { ScheduledQueryEntry } from './scheduled-query.ts';
import { type SchemaJson, TableSchema } from './table-schema.ts';
import type { UserEntry } from './user.ts';

type TagsJson = readonly (readonly [key: string, value: string])[];
type DatabaseJson = Omit<DatabaseEntry, 'tables' | 'tags'> & { readonly tags: TagsJson };
type TableJson = Omit<TableEntry, 'account' | 'schema' | 'tags'> & {
  readonly account?: AccountKey;
  readonly tags: TagsJson;
  readonly schema: SchemaJson;
};

type ScheduledQueryJson = Omit<ScheduledQueryEntry, 'tags'> & { readonly tags: TagsJson };

interface AccountJson {
  readonly databases: readonly DatabaseJson[];
  readonly account: AccountSettings;
  /** Present from version 4 on. */
  readonly scheduledQueries?: readonly ScheduledQueryJson[];
  /** Present from version 5 on. */
  readonly batchLoads?: readonly BatchLoadEntry[];
  /** Present from version 6 on. */
  readonly users?: readonly UserEntry[];
}

// @format metadata-snapshot
interface CatalogJson extends AccountJson {
  readonly tables: readonly TableJson[];
  readonly tiles: TileIndexJson;
  readonly next: CatalogState['next'];
  /** Present from version 3 on. */
  readonly shards?: number;
  readonly owners?: readonly (readonly [ShardId, string])[];
  /** Present from version 6 on, as is `account` in tables. */
  readonly accounts?: readonly (readonly [AccountKey, AccountJson])[];
  readonly areSeparate?: boolean;
  /** Present from version 7 on. */
  readonly changes?: CatalogState['changes'];
  /** These are optional in version 9, and releases before the commit protocol ignore them. */
  readonly epochs?: readonly (readonly [EpochKey, number])[];
  readonly erasures?: readonly Erasure[];
  /** Present from version 10 on. */
  readonly earlierShards?: readonly EarlierShards[];
  /** Optional in every version. Releases before 0.5.0 ignore it. */
  readonly inserts?: Inserts;
}

export const catalogModel: MetadataModel<CatalogState, CatalogRecord> = {
  initial: EMPTY_CATALOG,
  fold: foldCatalog,
  versions: {
    'database-created': 2,
    'database-updated': 2,
    'database-deleted': 1,
    'table-created': 2,
    'view-created': 3,
    'table-updated': 2,
    'table-altered': 1,
    'table-deleted': 1,
    'table-dropped': 1,
    'table-restored': 1,
    'table-restore-started': 2,
    'schema-extended': 1,
    'tags-changed': 1,
    'account-changed': 1,
    'generation-opened': 1,
    'generation-frozen': 1,
    'tile-cut': 1,
    'tile-sealed': 2,
    'rows-changed': 2,
    'tile-divided': 1,
    'tiles-merged': 2,
    'tiles-offloaded': 1,
    'manifest-inlined': 1,
    'manifest-dropped': 1,
    'shards-fixed': 1,
    'shards-added': 1,
    'shard-owned': 1,
    'scheduled-query-created': 1,
    'scheduled-query-switched': 1,
    'scheduled-query-ran': 1,
    'scheduled-query-deleted': 1,
    'user-changed': 1,
    'user-deleted': 1,
    'batch-load-created': 1,
    'batch-load-moved': 1,
    'batch-load-forgotten': 1,
    'of-account': 3,
    'account-moved': 1,
    'database-given': 1,
  },
  snapshot: {
    version: 13,
    versionOf,
    toJson,
    fromJson: (json) => fromJson(json as CatalogJson),
  },
};

/** Reads a snapshot only as far as the files that its tile index names directly. */
export const namedFilesCodec = {
  version: catalogModel.snapshot.version,
  fromJson: (json: unknown) => filesNamedIn((json as CatalogJson).tiles),
};

function versionOf(state: CatalogState): number {
  if (needsSnapshot13(state)) return 13;
  if (needsSnapshot12(state)) return 12;
  const { tables, earlierShards, tiles } = state;
  for (const { view } of tables.values()) if (view !== undefined) return 11;
  return earlierShards.length + tiles.manifests.size > 0 ? 10 : 9;
}

function toJson(
  state: CatalogState,
): Lazy<Omit<CatalogJson, 'tiles'>> & { readonly tiles: Lazy<TileIndexJson> } {
  const { [OWN_ACCOUNT]: own = accountToJson(EMPTY_ACCOUNT), ...others } = Object.fromEntries(
    [...state.accounts].map(([key, part]) => [key, accountToJson(part)]),
  );
  const { open, committed, upserts = [] } = state.inserts;
  return {
    ...own,
    tables: LazyArray.of(state.tables.values(), ({ schema, tags, ...table }) => ({
      ...table,
      tags: [...tags],
      schema: schema.toJson(),
    })),
    tiles: tileIndexToJson(state.tiles),
    next: state.next,
    shards: state.shards,
    owners: [...state.owners],
    accounts: new LazyArray(Object.entries(others)),
    areSeparate: state.areSeparate,
    changes: state.changes,
    epochs: [...state.epochs],
    erasures: state.erasures,
    ...(state.earlierShards.length > 0 && { earlierShards: state.earlierShards }),
    ...(open.length + committed.length + upserts.length > 0 && { inserts: state.inserts }),
  };
}

function accountToJson(part: AccountEntry) {
  return {
    databases: [...part.databases.values()].map(({ tables: _, tags, ...database }) => ({
      ...database,
      tags: [...tags],
    })),
    account: part.settings,
    scheduledQueries: LazyArray.of(part.scheduledQueries.values(), ({ tags, ...query }) => ({
      ...query,
      tags: [...tags],
    })),
    batchLoads: new LazyArray(part.batchLoads.values()),
    users: [...part.users.values()],
  };
}

function fromJson(json: CatalogJson): CatalogState {
  const tables = json.tables.map((table): [TableId, TableEntry] => [
    table.id,
    {
      ...table,
      account: table.account ?? OWN_ACCOUNT,
      tags: new Map(table.tags),
      schema: TableSchema.fromJson(table.schema),
    },
  ]);
  const tablesOf = new Map<string, TableEntry[]>();
  for (const [, table] of tables) {
    if (table.droppedMs !== undefined) continue;
    const key = `${table.account}/${table.database}`;
    const others = tablesOf.get(key);
    if (others === undefined) tablesOf.set(key, [table]);
    else others.push(table);
  }
  const accounts = [[OWN_ACCOUNT, json] as const, ...(json.accounts ?? [])].map(
    ([key, part]): [AccountKey, AccountEntry] => [
      key,
      accountFromJson(part, (database) => tablesOf.get(`${key}/${database}`) ?? []),
    ],
  );
  return {
    accounts: PersistentMap.of(accounts),
    areSeparate: json.areSeparate ?? false,
    changes: json.changes ?? [],
    epochs: new Map(json.epochs),
    erasures: json.erasures ?? erasuresOf(json.changes ?? []),
    inserts: json.inserts ?? NO_INSERTS,
    tables: PersistentMap.of(tables),
    tiles: tileIndexFromJson(json.tiles),
    next: json.next,
    shards: json.shards ?? 1,
    earlierShards: json.earlierShards ?? [],
    owners: new Map(json.owners),
  };
}

/** Earlier releases do not record which erasures are complete, so all of them are rerun. */
function erasuresOf(changes: CatalogState['changes']): readonly Erasure[] {
  return changes.reduce<readonly Erasure[]>(
    (all, { purged, atMs }) => (purged === undefined ? all : withRequest(all, purged, atMs)),
    [],
  );
}

function accountFromJson(
  json: AccountJson,
  tablesOf: (database: string) => readonly TableEntry[],
): AccountEntry {
  const databases = json.databases.map((database): [string, DatabaseEntry] => {
    const tables = tablesOf(database.name).map(({ name, id }): [string, TableId] => [name, id]);
    const entry = { ...database, tags: new Map(database.tags), tables: PersistentMap.of(tables) };
    return [database.name, entry];
  });
  const names = json.databases.map(({ id, name }): [DatabaseId, string] => [id, name]);
  const queries = (json.scheduledQueries ?? []).map((query): [string, ScheduledQueryEntry] => [
    query.id,
    { ...query, tags: new Map(query.tags) },
  ]);
  return {
    databases: PersistentMap.of(databases),
    databaseNames: PersistentMap.of(names),
    scheduledQueries: PersistentMap.of(queries),
    batchLoads: PersistentMap.of((json.batchLoads ?? []).map((task) => [task.id, task] as const)),
    settings: json.account,
    users: PersistentMap.of((json.users ?? []).map((user) => [user.name, user] as const)),
  };
}
