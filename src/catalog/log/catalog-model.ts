/**
 * The catalog's MetadataModel: how records change the state, which record versions are supported,
 * and the snapshot format. Snapshots have version 14:
 *
 *     { databases: [DatabaseJson], account, scheduledQueries: [ScheduledQueryJson],
 *       batchLoads: [BatchLoadEntry], tables: [TableJson], tiles, next, shards, owners,
 *       accounts: [[digits, { databases, account, scheduledQueries, batchLoads, users }]],
 *       users: [UserEntry], areSeparate, changes: [{ id, rows, atMs }], epochs, erasures,
 *       earlierShards: [{ belowTile, shards }], inserts: { open, committed, upserts },
 *       placements: [[digits, Placement]], staged: [{ id, table, member, tiles }] }
 *
 * The first four fields belong to the default account, and those in `accounts` to the others. A
 * database's tables are derived from the table list. Maps are stored as lists of pairs.
 *
 * A state is written as the oldest version from 9 on that can hold it and that its mark allows
 * (format-mark.ts). Older versions remain readable. Each also lacks what the ones listed above it
 * lack:
 *
 *  13   no staged changes, records of imports or rules, and not marked for release 0.7.0
 *  12   no downsampled views and no placements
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

import type { ShardId } from '../../base/brand.ts';
import { PersistentMap } from '../../base/collections/persistent-map.ts';
import { type Lazy, LazyArray } from '../../base/text/lazy-json.ts';
import type { MetadataModel } from '../../substrate/metadata/api.ts';
import {
  type EarlierShards,
  filesNamedIn,
  type NamedFile,
  type TileIndexJson,
  tileIndexFromJson,
  tileIndexToJson,
} from '../../tiles/api.ts';
import type { Placement } from '../accounts/placement.ts';
import {
  type AccountEntry,
  type CatalogState,
  EMPTY_ACCOUNT,
  EMPTY_CATALOG,
} from '../catalog-state.ts';
import { foldCatalog } from '../fold-catalog.ts';
import { type AccountKey, OWN_ACCOUNT, type TableEntry } from '../tables/entries.ts';
import { type Erasure, withRequest } from '../tiles/erasures.ts';
import type { EpochKey } from '../tiles/read-set.ts';
import { objectsIn } from '../tiles/stored-objects.ts';
import {
  type AccountJson,
  accountFromJson,
  accountToJson,
  type TableJson,
  tableFromJson,
  tableToJson,
} from './account-json.ts';
import { RECORDS_FORMAT } from './compatibility.ts';
import { markOfSnapshot, snapshotVersionOf, TRANSACTION_FORMAT, withMark } from './format-mark.ts';
import { decodeOperation } from './record-codec.ts';
import { needsSnapshot12, needsSnapshot13 } from './record-versions.ts';
import type { CatalogRecord } from './records.ts';
import {
  type InsertsJson,
  insertsFromJson,
  insertsToJson,
  type StagedJson,
  stagedFromJson,
  stagedToJson,
} from './transactions-json.ts';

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
  readonly inserts?: InsertsJson;
  /** Present from version 13 on. */
  readonly placements?: readonly (readonly [AccountKey, Placement])[];
  /** Optional from version 14 on. */
  readonly staged?: readonly StagedJson[];
}

export const catalogModel: MetadataModel<CatalogState, CatalogRecord> = {
  initial: EMPTY_CATALOG,
  fold(state, record) {
    const marked = record.kind === 'transaction' ? withMark(state, TRANSACTION_FORMAT) : state;
    return foldCatalog(marked, decodeOperation(record));
  },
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
    'rows-changed': 3,
    'changes-staged': 1,
    'imports-recorded': 1,
    'tile-divided': 1,
    'stripes-ended': 1,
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
    'rule-defined': 1,
    'rule-dropped': 1,
    'user-changed': 1,
    'user-deleted': 1,
    'batch-load-created': 1,
    'batch-load-moved': 1,
    'batch-load-forgotten': 1,
    'of-account': 3,
    'account-moved': 1,
    'database-given': 1,
    'account-placed': 1,
    'account-received': 1,
    transaction: 1,
    'format-marked': RECORDS_FORMAT,
  },
  snapshot: {
    version: snapshotVersionOf(RECORDS_FORMAT),
    versionOf,
    toJson,
    fromJson: (json, version) => fromJson(json as CatalogJson, version),
  },
};

/**
 * Reads a snapshot only as far as the files that its tile index and staged changes name directly.
 */
export const namedFilesCodec = {
  version: catalogModel.snapshot.version,
  *fromJson(json: unknown): Generator<NamedFile> {
    const { tiles, staged = [] } = json as CatalogJson;
    yield* filesNamedIn(tiles);
    for (const difference of staged.flatMap((each) => each.tiles))
      for (const { key, bytes, crc32 } of objectsIn(difference)) yield { key, bytes, crc32 };
  },
};

function versionOf(state: CatalogState): number {
  if (state.markedFormat > 0) return snapshotVersionOf(state.markedFormat);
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
  const inserts = insertsToJson(state);
  return {
    ...own,
    tables: LazyArray.of(state.tables.values(), tableToJson),
    tiles: tileIndexToJson(state.tiles),
    next: state.next,
    shards: state.shards,
    owners: [...state.owners],
    accounts: new LazyArray(Object.entries(others)),
    areSeparate: state.areSeparate,
    changes: state.changes,
    epochs: [...state.epochs],
    erasures: state.erasures,
    ...(state.placements.size > 0 && { placements: [...state.placements] }),
    ...(state.earlierShards.length > 0 && { earlierShards: state.earlierShards }),
    ...(inserts && { inserts }),
    ...(state.staged.size > 0 && { staged: LazyArray.of(state.staged.values(), stagedToJson) }),
  };
}

function fromJson(json: CatalogJson, version: number): CatalogState {
  const tables = json.tables.map((table) => [table.id, tableFromJson(table)] as const);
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
    markedFormat: markOfSnapshot(version),
    changes: json.changes ?? [],
    epochs: new Map(json.epochs),
    erasures: json.erasures ?? erasuresOf(json.changes ?? []),
    ...insertsFromJson(json.inserts),
    staged: new Map(json.staged?.map((each) => [each.id, stagedFromJson(each)])),
    placements: new Map(json.placements),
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
