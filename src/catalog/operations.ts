/**
 * The operations that change the catalog. They contain all IDs and times, so applying them is
 * deterministic. `decide-*.ts` builds operations, and fold-catalog.ts applies them.
 *
 * Each operation is stored as one record of the metadata log. Most have the same fields there, so
 * renaming a field here changes stored data (log/records.ts).
 */

import type { DatabaseId, GenerationId, ShardId, TableId, TileId } from '../base/brand.ts';
import type { ImportRecord } from '../base/rows/import-records.ts';
import type { MsRange } from '../base/time/ms-ranges.ts';
import type {
  DeletedRowsJson,
  ManifestContents,
  ManifestJson,
  TileCuts,
  TileObjectJson,
} from '../tiles/api.ts';
import type { AccountSettings } from './accounts/account-settings.ts';
import type { BatchLoadDefinition, BatchLoadStep, LoadModel } from './accounts/batch-load.ts';
import type { Placement } from './accounts/placement.ts';
import type { ScheduledQueryDefinition, ScheduledRun } from './accounts/scheduled-query.ts';
import type { UserEntry } from './accounts/user.ts';
import type { TableTraits } from './kinds/table-traits.ts';
import type { RuleEntry } from './rules/rule.ts';
import type { AccountKey, MagneticWrites, PartitionKey, Retention, Tag } from './tables/entries.ts';
import type { SchemaAdditions, SchemaJson } from './tables/table-schema.ts';
import type { TypeChange } from './tables/type-change.ts';
import type { ErasureProgress } from './tiles/erasures.ts';
import type { ReadSet } from './tiles/read-set.ts';
import type { CommittedInsert, OpenInsert } from './transactions/inserts.ts';
import type { TableLock } from './transactions/table-locks.ts';
import type {
  BinsReopened,
  Materialization,
  RefreshCommitted,
  RefreshFailure,
  RefreshStarted,
  ViewDefinition,
} from './views/view.ts';

interface OperationOf<Kind extends string> {
  readonly kind: Kind;
}

export interface DatabaseCreated extends OperationOf<'database-created'> {
  readonly id: DatabaseId;
  /** Absent in records from releases in which all accounts shared the same databases. */
  readonly isSeparate?: true;
  readonly name: string;
  readonly kmsKeyArn: string;
  readonly retention?: Retention;
  readonly tags: readonly Tag[];
  readonly atMs: number;
}

export interface DatabaseUpdated extends OperationOf<'database-updated'> {
  readonly id: DatabaseId;
  readonly kmsKeyArn: string;
  /** Absent if it is unchanged, and null if it is removed. */
  readonly retention?: Retention | null;
  readonly atMs: number;
}

export interface DatabaseDeleted extends OperationOf<'database-deleted'> {
  readonly id: DatabaseId;
}

export interface TableCreated extends OperationOf<'table-created'> {
  readonly id: TableId;
  readonly database: DatabaseId;
  readonly name: string;
  readonly retention: Retention;
  readonly magneticWrites: MagneticWrites;
  readonly partitionKey: PartitionKey;
  readonly tags: readonly Tag[];
  /** The tile that the table starts with. The tile's first generation has the same number. */
  readonly tile: TileId;
  readonly atMs: number;
}

/** Its tile has no generation, because nothing is written to a view. */
export interface ViewCreated extends OperationOf<'view-created'>, Omit<TableCreated, 'kind'> {
  readonly view: ViewDefinition;
  readonly comment?: string | undefined;
  readonly materialization?: Materialization;
  /** The bins that the view lacks from the start. Absent in records of 0.4.0. */
  readonly expired?: readonly MsRange[];
}

/** The properties of a table that CreateTable does not cover. */
export interface TableDefinition {
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly comment?: string | undefined;
  /** Without its measure names, which follow in `schema-extended` operations. */
  readonly schema: SchemaJson;
  readonly cuts: TileCuts;
  /** Present for CREATE TABLE, whose table has no history. */
  readonly isNew?: true;
}

/**
 * Creates a table that stays hidden until it is published (tables/decide-staged-table.ts). Its
 * tiles are empty, and have consecutive ids from `tile` on.
 */
export interface TableStaged extends OperationOf<'table-staged'>, Omit<TableCreated, 'kind'> {
  readonly definition: TableDefinition;
  /** From this time on, the table counts as deleted. */
  readonly expiresMs: number;
}

/** Absent fields are unchanged. */
export interface TableUpdated extends OperationOf<'table-updated'> {
  readonly id: TableId;
  readonly retention?: Retention;
  /** Pauses the deletion of the table's expired rows until this time. */
  readonly expiryResumesMs?: number;
  readonly magneticWrites?: MagneticWrites;
  readonly partitionKey?: PartitionKey;
  readonly traits?: TableTraits;
  /** Expired bins that a materialized view computes again, because it keeps them longer now. */
  readonly revived?: readonly MsRange[];
  /** Adds columns to a materialized view, which computes the `stale` bins again for them. */
  readonly extended?: Pick<Materialization, 'sourceColumns' | 'stale'> & {
    readonly view: ViewDefinition;
  };
  /** The comment of a materialized view that is replaced; empty if it has none. */
  readonly comment?: string;
  readonly atMs: number;
}

export interface TableDeleted extends OperationOf<'table-deleted'> {
  readonly id: TableId;
}

/** A change that a statement makes to a table's definition. */
export type TableChange =
  | {
      readonly kind: 'comment';
      /** The column's name in the schema; absent for a comment on the table itself. */
      readonly column?: string;
      /** An empty string removes the comment. */
      readonly comment: string;
    }
  | { readonly kind: 'rename-column'; readonly column: string; readonly to: string }
  /** The column's name, or a former name, in which case only that alias is removed. */
  | { readonly kind: 'drop-column'; readonly column: string }
  /** Replaces the query and the comment of a plain view. */
  | {
      readonly kind: 'define-view';
      readonly view: ViewDefinition;
      readonly comment?: string | undefined;
    }
  /** The target database must exist in the account and have no table with this name. */
  | { readonly kind: 'rename'; readonly to: { readonly database: string; readonly table: string } };

export interface TableAltered extends OperationOf<'table-altered'> {
  readonly id: TableId;
  readonly change: TableChange;
  readonly atMs: number;
}

/** Soft-deletes a table: its name is released, but its rows stay until `table-deleted`. */
export interface TableDropped extends OperationOf<'table-dropped'> {
  readonly id: TableId;
  readonly atMs: number;
}

/** A hidden table, which is either staged or soft-deleted, gets its name. */
export interface TablePublished extends OperationOf<'table-published'> {
  readonly id: TableId;
}

export interface SchemaExtended extends OperationOf<'schema-extended'> {
  readonly table: TableId;
  readonly additions: SchemaAdditions;
}

export interface ScheduledQueryCreated extends OperationOf<'scheduled-query-created'> {
  /** Id of the user for whom the query runs; absent for the account's owner. */
  readonly creator?: string;
  readonly id: string;
  readonly definition: ScheduledQueryDefinition;
  readonly tags: readonly Tag[];
  readonly clientToken?: string;
  readonly atMs: number;
}

export interface ScheduledQuerySwitched extends OperationOf<'scheduled-query-switched'> {
  readonly id: string;
  readonly isEnabled: boolean;
  readonly atMs: number;
}

export interface ScheduledQueryRan extends OperationOf<'scheduled-query-ran'> {
  readonly id: string;
  readonly run: ScheduledRun;
  /** Set when the query is disabled because it would keep failing. */
  readonly disables: boolean;
}

export interface ScheduledQueryDeleted extends OperationOf<'scheduled-query-deleted'> {
  readonly id: string;
}

export type ScheduledQueryOperation =
  ScheduledQueryCreated | ScheduledQuerySwitched | ScheduledQueryRan | ScheduledQueryDeleted;

/** Creates an alert or a recording rule, or replaces the one with its name. */
export interface RuleDefined extends OperationOf<'rule-defined'> {
  readonly database: DatabaseId;
  readonly rule: RuleEntry;
}

export interface RuleDropped extends OperationOf<'rule-dropped'> {
  readonly database: DatabaseId;
  readonly name: string;
}

export interface BatchLoadCreated extends OperationOf<'batch-load-created'> {
  /** Id of the user for whom the task runs; absent for the account's owner. */
  readonly creator?: string;
  readonly id: string;
  readonly definition: BatchLoadDefinition;
  readonly model: LoadModel;
  readonly clientToken?: string;
  /** Ids of old tasks that are not kept any longer. */
  readonly forgotten: readonly string[];
  readonly atMs: number;
}

/** Updates a task's status or progress. */
export interface BatchLoadMoved extends OperationOf<'batch-load-moved'> {
  readonly id: string;
  readonly step: BatchLoadStep;
  readonly atMs: number;
}

export interface BatchLoadForgotten extends OperationOf<'batch-load-forgotten'> {
  readonly id: string;
}

export type BatchLoadOperation = BatchLoadCreated | BatchLoadMoved | BatchLoadForgotten;

export type TaggedResource =
  | { readonly kind: 'scheduled-query'; readonly id: string }
  | { readonly kind: 'database'; readonly id: DatabaseId }
  | { readonly kind: 'table'; readonly id: TableId };

export interface TagsChanged extends OperationOf<'tags-changed'> {
  readonly resource: TaggedResource;
  readonly set: readonly Tag[];
  readonly removed: readonly string[];
}

export interface AccountChanged extends OperationOf<'account-changed'> {
  readonly settings: AccountSettings;
}

interface TileCommit<Kind extends string> extends OperationOf<Kind> {
  /** The commit's read set. Absent in records from releases before the commit protocol. */
  readonly read?: ReadSet;
}

/**
 * `generation` accepts the tile's writes from now on. The active generation, if there is one, is
 * frozen.
 */
export interface GenerationOpened extends TileCommit<'generation-opened'> {
  readonly tile: TileId;
  readonly generation: GenerationId;
}

/** The tile's active generation is frozen, and the next write opens a new one. */
export interface GenerationFrozen extends TileCommit<'generation-frozen'> {
  readonly tile: TileId;
}

/**
 * A tile is cut above its newest row. The part below `at` keeps the tile's id and rows; the part
 * above is empty, and is divided in space.
 */
export interface TileCut extends TileCommit<'tile-cut'> {
  readonly tile: TileId;
  /** Nanoseconds as a decimal string. */
  readonly at: string;
  /** Ascending coordinates as decimal strings. */
  readonly spaceCuts: readonly string[];
  /**
   * Ids of the parts above the cut, ascending in space. There is one more of them than there are
   * cuts.
   */
  readonly above: readonly TileId[];
}

/** The stripes of a table end, and one empty tile follows them (tiles/stripes.ts). */
export interface StripesEnded extends TileCommit<'stripes-ended'> {
  readonly tiles: readonly TileId[];
  /** Nanoseconds as a decimal string. */
  readonly at: string;
  readonly above: TileId;
}

/** How the objects of one tile change. */
export interface TileDifference {
  readonly tile: TileId;
  readonly removed: readonly string[];
  readonly added: readonly TileObjectJson[];
  /** Rows that become restorable. An object listed both here and in `removed` is retained. */
  readonly deleted?: readonly DeletedRowsJson[];
  /** Which entries of `deleted` take the position of a removed one (tiles/tile-changes.ts). */
  readonly remainderOf?: Readonly<Record<string, string>>;
}

/** Objects replace generations and other objects of the tile. */
export interface TileSealed extends TileCommit<'tile-sealed'>, TileDifference {
  readonly generations: readonly GenerationId[];
  /** The times at which the objects have got other rows. Absent for a compaction or an expiry. */
  readonly changed?: readonly MsRange[];
  /** The times of the rows that are deleted because they have expired. */
  readonly expired?: readonly MsRange[] | 'all-until-tile-end';
  /** Present if the expiry makes bins of materialized views final. */
  readonly finalizesBins?: true;
  /** The imports whose rows have replaced others. */
  readonly replacing?: { readonly loads: readonly string[]; readonly atMs: number };
}

/** What a mutation does besides replacing objects. */
export type MutationEffect =
  /** The deleted rows must be erased from all files (tiles/erasures.ts). */
  | { readonly kind: 'erasure'; readonly table: TableId }
  /** A measure name leaves the schema. No object of the table has rows of it afterwards. */
  | { readonly kind: 'measure-dropped'; readonly table: TableId; readonly name: string }
  /** All objects have values of the new type afterwards. The table must have no generation. */
  | { readonly kind: 'type-changed'; readonly change: TypeChange }
  /** The table forgets the files of this import. */
  | { readonly kind: 'import-undone'; readonly table: TableId; readonly load: string }
  /** The new objects replace the stored rows of these bins of a materialized view. */
  | { readonly kind: 'view-refreshed'; readonly refresh: RefreshCommitted };

/** Replaces objects in any number of tiles of one table. Queries see the change atomically. */
export interface MutationCommitted extends TileCommit<'mutation-committed'> {
  /** With `staged`, each overrides what is staged for its tile, and an empty one cancels that. */
  readonly tiles: readonly TileDifference[];
  /** The id of staged changes that are committed too (transactions/staged-changes.ts). */
  readonly staged?: string;
  /** The times at which rows have changed. */
  readonly changed?: readonly MsRange[];
  readonly atMs: number;
  readonly mutationId?: string;
  /** The number of changed rows. */
  readonly rows: number;
  /** The number of rows that UNDO IMPORT has restored. */
  readonly restoredRows?: number;
  /** The idempotency key that identifies retries; absent if the client gave no token. */
  readonly key?: string;
  readonly effect?: MutationEffect;
}

/** The difference of a tile, or a part of it. An empty one removes what is staged for the tile. */
export interface StagedDifference extends TileDifference {
  /** For any part but the first, the number of keys and objects in the parts before it. */
  readonly offset?: number;
}

/** Records a part of a mutation without applying it. The first one creates the entry `id`. */
export interface ChangesStaged extends TileCommit<'changes-staged'> {
  readonly id: string;
  readonly table: TableId;
  /** The process that runs the transaction. */
  readonly member: string;
  readonly atMs: number;
  readonly tiles: readonly StagedDifference[];
}

/** Fills tiles that no query reads yet: those of a staged table, or of an arriving account. */
export interface ObjectsAdded extends TileCommit<'objects-added'> {
  /** A deletion list removes its base, which has been added just before. */
  readonly tiles: readonly TileDifference[];
  readonly atMs: number;
}

/** Opens the run of an INSERT, or replaces the entry with its id. */
export interface InsertOpened extends OperationOf<'insert-opened'> {
  readonly insert: OpenInsert;
  readonly atMs: number;
}

/** The lock needs an id that no open INSERT has, because both are stored in one list. */
export interface TableLocked extends OperationOf<'table-locked'> {
  readonly lock: TableLock;
  readonly atMs: number;
}

/**
 * Ends whatever has this id, which may be nothing: an INSERT, a lock, or staged changes. The new
 * objects of staged changes become garbage, so they must not be committed afterwards.
 */
export interface TransactionEnded extends TileCommit<'transaction-ended'> {
  readonly id: string;
  readonly atMs: number;
  /** Present if an INSERT with an idempotency key commits. */
  readonly committed?: CommittedInsert;
  /** The times at which sealed rows of the read set's table become visible. */
  readonly changed?: readonly MsRange[];
}

/** Adds records of imported files, and notes which rows the imports of such records have stored. */
export interface ImportsRecorded extends OperationOf<'imports-recorded'> {
  readonly table: TableId;
  readonly begun: readonly ImportRecord[];
  readonly progress: readonly Pick<ImportRecord, 'load' | 'file' | 'stored'>[];
  readonly atMs: number;
}

/** Claims bins of a materialized view for a refresh. */
export interface ViewRefreshStarted extends OperationOf<'refresh-started'> {
  readonly refresh: RefreshStarted;
  readonly atMs: number;
}

/** Publishes why a refresh has failed. */
export interface ViewRefreshFailed extends OperationOf<'refresh-failed'> {
  readonly failure: RefreshFailure & { readonly view: TableId };
  readonly atMs: number;
}

/** Repairs a materialized view of 0.4.0 (views/reopened-bins.ts). */
export interface ViewBinsReopened extends OperationOf<'bins-reopened'> {
  readonly reopened: BinsReopened;
  readonly atMs: number;
}

/** Raises the epoch of a table, which fails the commits in progress (tiles/read-set.ts). */
export interface CommitsFenced extends OperationOf<'commits-fenced'> {
  readonly table: TableId;
  readonly epoch: number;
  readonly atMs: number;
}

export interface ErasureProgressed extends OperationOf<'erasure-progressed'> {
  readonly progress: ErasureProgress;
  readonly atMs: number;
}

/** The steps of transactions, refreshes and garbage collection that change no tile. */
export type ProgressOperation =
  | InsertOpened
  | TableLocked
  | TransactionEnded
  | ViewRefreshStarted
  | ViewRefreshFailed
  | ViewBinsReopened
  | CommitsFenced
  | ErasureProgressed;

/** A tile is divided in time, between its objects. */
export interface TileDivided extends TileCommit<'tile-divided'> {
  readonly tile: TileId;
  /** Ascending nanoseconds as decimal strings. */
  readonly cuts: readonly string[];
  /** Id of the part above each cut. */
  readonly above: readonly TileId[];
}

/** Tile `a` takes over the objects of `b` and its place in time and space. */
export interface TilesMerged extends TileCommit<'tiles-merged'> {
  readonly a: TileId;
  readonly b: TileId;
  /** Present if `a` has an active generation, which is frozen. */
  readonly freezes?: true;
}

/**
 * A manifest replaces the tiles in its rectangle, which are those of the read set, and the smaller
 * manifests there.
 */
export interface TilesOffloaded extends TileCommit<'tiles-offloaded'> {
  readonly read: ReadSet;
  /** Decimal strings. */
  readonly rectangle: readonly [spaceLo: string, spaceHi: string, timeLo: string, timeHi: string];
  readonly manifest: ManifestJson;
  /** The keys of the smaller manifests. */
  readonly replaced: readonly string[];
}

/**
 * The tiles of a manifest become resident. They are included, so applying it reads nothing.
 */
export interface ManifestInlined extends TileCommit<'manifest-inlined'> {
  readonly key: string;
  readonly contents: ManifestContents;
}

/** A manifest that is lost has expired with all its rows. An empty tile takes its place. */
export interface ManifestDropped extends TileCommit<'manifest-dropped'> {
  readonly key: string;
  readonly tile: TileId;
}

/** Makes the releases with a lower format refuse the metadata (log/format-mark.ts). */
export interface FormatMarked extends OperationOf<'format-marked'> {
  readonly format: number;
}

/** Sets the number of shards with which a cluster starts. */
export interface ShardsFixed extends OperationOf<'shards-fixed'> {
  readonly shards: number;
}

/** Raises the number of shards for the tiles created from now on. Others keep their shard. */
export interface ShardsAdded extends OperationOf<'shards-added'> {
  /** The new total. */
  readonly shards: number;
}

/**
 * Makes the member the shard's writer. It opens the shard's WAL before appending this record, so
 * the previous owner can neither write to the shard nor change its tiles.
 */
export interface ShardOwned extends OperationOf<'shard-owned'> {
  readonly shard: ShardId;
  readonly owner: string;
  /** Absent in records from releases before the commit protocol. */
  readonly epoch?: number;
}

/** The operations that change the tile index. */
export type TileOperation =
  | GenerationOpened
  | GenerationFrozen
  | TileCut
  | TileSealed
  | MutationCommitted
  | ObjectsAdded
  | TileDivided
  | StripesEnded
  | TilesMerged
  | TilesOffloaded
  | ManifestInlined
  | ManifestDropped;

/** Creates a user, or changes its keys or policies. */
export interface UserChanged extends OperationOf<'user-changed'> {
  readonly user: UserEntry;
}

export interface UserDeleted extends OperationOf<'user-deleted'> {
  readonly name: string;
}

/** The operations on the state of one account. OfAccount says which account that is. */
export type AccountOperation =
  | UserChanged
  | UserDeleted
  | ScheduledQueryOperation
  | RuleDefined
  | RuleDropped
  | BatchLoadOperation
  | DatabaseCreated
  | DatabaseUpdated
  | DatabaseDeleted
  | TableCreated
  | ViewCreated
  | TableUpdated
  | TableAltered
  | TableDeleted
  | TableDropped
  | TablePublished
  | TableStaged
  | TagsChanged
  | AccountChanged;

export type OfAccount = AccountOperation & { readonly account: AccountKey };

/** Transfers all state of the default account to another account. */
export interface AccountMoved extends OperationOf<'account-moved'> {
  readonly to: AccountKey;
}

/** Transfers a database and its tables to another account. */
export interface DatabaseGiven extends OperationOf<'database-given'> {
  readonly id: DatabaseId;
  readonly from: AccountKey;
  readonly to: AccountKey;
}

export interface AccountPlaced extends OperationOf<'account-placed'> {
  readonly account: AccountKey;
  readonly placement: Placement;
}

/** A part of the JSON text of an AccountDefinition, which takes effect with its last part. */
export interface AccountReceived extends OperationOf<'account-received'> {
  readonly account: AccountKey;
  readonly text: string;
  readonly isLast: boolean;
}

/** Operations of different tables that apply in order, and either all or not at all. */
export interface Batch<Part extends SingleOperation = SingleOperation>
  extends OperationOf<'batch'> {
  readonly operations: readonly Part[];
}

/** Returns a single operation as it is, and undefined for none. */
export function batchOf<Part extends SingleOperation>(
  operations: readonly Part[],
): Part | Batch<Part> | undefined {
  return operations.length > 1 ? { kind: 'batch', operations } : operations[0];
}

export function operationsIn<Part extends SingleOperation>(
  operation: Part | Batch<Part>,
): readonly Part[] {
  return operation.kind === 'batch' ? operation.operations : [operation];
}

/** The operations on the rows of a table, which Catalog.commit() takes. */
export type TableOperation = TileOperation | ChangesStaged | ImportsRecorded | ProgressOperation;
export type Commit = TableOperation | Batch<TableOperation>;

export type SingleOperation =
  | TableOperation
  | OfAccount
  | AccountMoved
  | AccountPlaced
  | AccountReceived
  | DatabaseGiven
  | SchemaExtended
  | FormatMarked
  | ShardsFixed
  | ShardsAdded
  | ShardOwned;

export type Operation = SingleOperation | Batch;
