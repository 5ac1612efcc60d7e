/**
 * The catalog's records in the metadata log. They contain all IDs and times, so applying them is
 * deterministic. `decide-*.ts` builds records, and fold-catalog.ts applies them.
 *
 * A released record kind never changes its meaning. A changed kind gets a new version, and the old
 * version remains readable.
 */

import type { DatabaseId, GenerationId, ShardId, TableId, TileId } from '../../base/brand.ts';
import type { MsRange } from '../../base/time/ms-ranges.ts';
import type {
  DeletedRowsJson,
  ManifestContents,
  ManifestJson,
  TileCuts,
  TileObjectJson,
} from '../../tiles/api.ts';
import type { AccountSettings } from '../accounts/account-settings.ts';
import type { BatchLoadDefinition, BatchLoadStep, LoadModel } from '../accounts/batch-load.ts';
import type { Placement } from '../accounts/placement.ts';
import type { ScheduledQueryDefinition, ScheduledRun } from '../accounts/scheduled-query.ts';
import type { UserEntry } from '../accounts/user.ts';
import type { TableTraits } from '../kinds/table-traits.ts';
import type {
  AccountKey,
  MagneticWrites,
  PartitionKey,
  Retention,
  Tag,
} from '../tables/entries.ts';
import type { SchemaAdditions, SchemaJson } from '../tables/table-schema.ts';
import type { TypeChange } from '../tables/type-change.ts';
import type { ErasureProgress } from '../tiles/erasures.ts';
import type { ReadSet } from '../tiles/read-set.ts';
import type { InsertStep } from '../transactions/inserts.ts';
import type {
  BinsReopened,
  Materialization,
  RefreshCommitted,
  RefreshFailure,
  RefreshStarted,
  ViewDefinition,
} from '../views/view.ts';

/**
 * Incremented for each new record kind, schemaless row column or use of the WAL that all members of
 * a cluster must support before any of them writes it, and at least once in each release. Members
 * advertise the format they support, and the metadata is marked with it (format-mark.ts).
 */
export const RECORDS_FORMAT = 12;
/** The first format that supports all record kinds written by statements. */
export const MUTATIONS_FORMAT = 5;
/** The first format in which members declare read sets and take part in erasures. */
export const COMMIT_PROTOCOL_FORMAT = 6;
/** The first format that supports the `table-restore-started` record. */
export const TABLE_RESTORE_FORMAT = 7;
/** The first format that reads snapshots of version 10, and the records that lead to them. */
export const SNAPSHOT_10_FORMAT = 8;
/**
 * The first format that supports views and type changes, and in which seals and mutations list the
 * changed times.
 */
export const VIEWS_FORMAT = 9;
/**
 * The first format that supports `manifest-dropped`, records that list the expired times, re-tiling
 * with its merges of tiles that have hot rows, and what record-versions.ts lists.
 */
export const EXPIRY_FORMAT = 10;
/** The first format that reads a WAL in which a frozen generation has been logged again. */
export const LOG_AGAIN_FORMAT = 11;
/** The first format that knows the hidden columns of appended rows, and probes for such rows. */
export const ARRIVAL_FORMAT = 11;
/** The first format that keeps the hot rows which an upsert replaces within their generation. */
export const REPLACED_ROWS_FORMAT = 11;
/** The first format that supports downsampled views, and more labels than a table can have in use. */
export const METRICS_FORMAT = 11;
/** The first format that supports moves of accounts. */
export const PLACEMENT_FORMAT = 11;
/** The first format that supports the `transaction` record. */
export const TRANSACTION_FORMAT = 11;

interface RecordOf<Kind extends string> {
  /** Release 0.4.0 refuses version 2, and 0.5.0 version 3, which have what they must not ignore. */
  readonly v: 1 | 2 | 3;
  readonly kind: Kind;
}

export interface DatabaseCreated extends RecordOf<'database-created'> {
  readonly id: DatabaseId;
  /** Absent in records from releases in which all accounts shared the same databases. */
  readonly isSeparate?: true;
  readonly name: string;
  readonly kmsKeyArn: string;
  readonly retention?: Retention;
  readonly tags: readonly Tag[];
  readonly atMs: number;
}

export interface DatabaseUpdated extends RecordOf<'database-updated'> {
  readonly id: DatabaseId;
  readonly kmsKeyArn: string;
  /** Absent if it is unchanged, and null if it is removed. */
  readonly retention?: Retention | null;
  readonly atMs: number;
}

export interface DatabaseDeleted extends RecordOf<'database-deleted'> {
  readonly id: DatabaseId;
}

export interface TableCreated extends RecordOf<'table-created'> {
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
export interface ViewCreated extends RecordOf<'view-created'>, Omit<TableCreated, 'kind'> {
  readonly view: ViewDefinition;
  readonly comment?: string | undefined;
  readonly materialization?: Materialization;
  /** The bins that the view lacks from the start. Absent in records of 0.4.0. */
  readonly expired?: readonly MsRange[];
}

/** The properties of a backed-up table that CreateTable does not cover. */
export interface RestoredDefinition {
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly comment?: string | undefined;
  /** Without its measure names, which follow in `schema-extended` records. */
  readonly schema: SchemaJson;
  readonly cuts: TileCuts;
  /** Present for CREATE TABLE, whose table has no history. */
  readonly isNew?: true;
}

/**
 * Creates a table that stays hidden until a `table-restored` record (decide-table-restore.ts). Its
 * tiles are empty, and have consecutive ids from `tile` on.
 */
export interface TableRestoreStarted
  extends RecordOf<'table-restore-started'>,
    Omit<TableCreated, 'kind'> {
  readonly definition: RestoredDefinition;
  /** From this time on, the table counts as deleted. */
  readonly expiresMs: number;
}

/** Absent fields are unchanged. */
export interface TableUpdated extends RecordOf<'table-updated'> {
  readonly id: TableId;
  readonly retention?: Retention;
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

export interface TableDeleted extends RecordOf<'table-deleted'> {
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

export interface TableAltered extends RecordOf<'table-altered'> {
  readonly id: TableId;
  readonly change: TableChange;
  readonly atMs: number;
}

/** Soft-deletes a table: its name is released, but its rows stay until `table-deleted`. */
export interface TableDropped extends RecordOf<'table-dropped'> {
  readonly id: TableId;
  readonly atMs: number;
}

/** A soft-deleted table is restored, or a restore from a backup is complete. */
export interface TableRestored extends RecordOf<'table-restored'> {
  readonly id: TableId;
}

export interface SchemaExtended extends RecordOf<'schema-extended'> {
  readonly table: TableId;
  readonly additions: SchemaAdditions;
}

export interface ScheduledQueryCreated extends RecordOf<'scheduled-query-created'> {
  /** Id of the user for whom the query runs; absent for the account's owner. */
  readonly creator?: string;
  readonly id: string;
  readonly definition: ScheduledQueryDefinition;
  readonly tags: readonly Tag[];
  readonly clientToken?: string;
  readonly atMs: number;
}

export interface ScheduledQuerySwitched extends RecordOf<'scheduled-query-switched'> {
  readonly id: string;
  readonly isEnabled: boolean;
  readonly atMs: number;
}

export interface ScheduledQueryRan extends RecordOf<'scheduled-query-ran'> {
  readonly id: string;
  readonly run: ScheduledRun;
  /** Set when the query is disabled because it would keep failing. */
  readonly disables: boolean;
}

export interface ScheduledQueryDeleted extends RecordOf<'scheduled-query-deleted'> {
  readonly id: string;
}

export type ScheduledQueryRecord =
  | ScheduledQueryCreated
  | ScheduledQuerySwitched
  | ScheduledQueryRan
  | ScheduledQueryDeleted;

export interface BatchLoadCreated extends RecordOf<'batch-load-created'> {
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
export interface BatchLoadMoved extends RecordOf<'batch-load-moved'> {
  readonly id: string;
  readonly step: BatchLoadStep;
  readonly atMs: number;
}

export interface BatchLoadForgotten extends RecordOf<'batch-load-forgotten'> {
  readonly id: string;
}

export type BatchLoadRecord = BatchLoadCreated | BatchLoadMoved | BatchLoadForgotten;

export type TaggedResource =
  | { readonly kind: 'scheduled-query'; readonly id: string }
  | { readonly kind: 'database'; readonly id: DatabaseId }
  | { readonly kind: 'table'; readonly id: TableId };

export interface TagsChanged extends RecordOf<'tags-changed'> {
  readonly resource: TaggedResource;
  readonly set: readonly Tag[];
  readonly removed: readonly string[];
}

export interface AccountChanged extends RecordOf<'account-changed'> {
  readonly settings: AccountSettings;
}

interface TileCommit<Kind extends string> extends RecordOf<Kind> {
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
export interface GenerationFrozenRecord extends TileCommit<'generation-frozen'> {
  readonly tile: TileId;
}

/**
 * A tile is cut above its newest row. The part below `at` keeps the tile's id and rows; the part
 * above is empty, and is divided in space.
 */
export interface TileCutRecord extends TileCommit<'tile-cut'> {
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

/** Objects replace generations and other objects of the tile. */
export interface TileSealedRecord extends TileCommit<'tile-sealed'> {
  /** Version 2 marks an expiry that makes bins final, which 0.4.0 would apply differently. */
  readonly v: 1 | 2;
  readonly tile: TileId;
  readonly generations: readonly GenerationId[];
  readonly removed: readonly string[];
  readonly added: readonly TileObjectJson[];
  /** Rows that become restorable. An object listed both here and in `removed` is retained. */
  readonly deleted?: readonly DeletedRowsJson[];
  /** Which entries of `deleted` take the position of a removed one (tiles/tile-changes.ts). */
  readonly remainderOf?: Readonly<Record<string, string>>;
  /** The times at which the objects have got other rows. Absent for a compaction or an expiry. */
  readonly changed?: readonly MsRange[];
  /** The times of the rows that this record deletes because they have expired. */
  readonly expired?: readonly MsRange[];
  /** What 0.4.0 wrote instead. It stands for all times up to the end of the tile. */
  readonly isExpiry?: true;
  /** The imports whose rows have replaced others. */
  readonly replacing?: { readonly loads: readonly string[]; readonly atMs: number };
}

/**
 * Commits a mutation: replaces objects in any number of tiles. It is a single record, so queries
 * see the change atomically.
 */
export interface RowsChanged extends TileCommit<'rows-changed'> {
  /** Version 2 has `reopened`, which 0.4.0 must not ignore. */
  readonly v: 1 | 2;
  /** The number of changed rows. */
  readonly rows: number;
  /** The idempotency token that identifies retries; absent if the client gave none. */
  readonly id?: string;
  readonly atMs: number;
  /** For a permanent DELETE, the table whose deleted rows must be erased from all files. */
  readonly purged?: TableId;
  readonly tiles: readonly Pick<
    TileSealedRecord,
    'tile' | 'removed' | 'added' | 'deleted' | 'remainderOf'
  >[];
  /** The times at which rows have changed. */
  readonly changed?: readonly MsRange[];
  /** Claims bins of a materialized view for a refresh. Such a record changes no tile. */
  readonly refreshStarted?: RefreshStarted;
  /** Present if the record replaces the stored rows of these bins. */
  readonly refreshCommitted?: RefreshCommitted;
  /** Publishes why a refresh has failed. Such a record changes no tile. */
  readonly refreshFailed?: RefreshFailure & { readonly view: TableId };
  /** Repairs a materialized view of 0.4.0. Such a record changes no tile. */
  readonly reopened?: BinsReopened;
  readonly mutationId?: string;
  /** The number of rows that UNDO IMPORT has restored. */
  readonly restoredRows?: number;
  /** A measure name that leaves the schema. No object of the table has rows of it afterwards. */
  readonly droppedMeasure?: { readonly table: TableId; readonly name: string };
  /** All objects have values of the new type afterwards. The table must have no generation. */
  readonly typeChange?: TypeChange;
  /** Opens or ends the run of an INSERT. Such a record changes no tile. */
  readonly insertStep?: InsertStep;
  /**
   * The following garbage collection steps change no rows. They reuse this record kind to allow a
   * rollback: earlier releases ignore unknown fields, but not unknown kinds.
   */
  readonly fence?: { readonly table: TableId; readonly epoch: number };
  readonly erasure?: ErasureProgress;
}

/** A tile is divided in time, between its objects. */
export interface TileDividedRecord extends TileCommit<'tile-divided'> {
  readonly tile: TileId;
  /** Ascending nanoseconds as decimal strings. */
  readonly cuts: readonly string[];
  /** Id of the part above each cut. */
  readonly above: readonly TileId[];
}

/** Tile `a` takes over the objects of `b` and its place in time and space. */
export interface TilesMerged extends TileCommit<'tiles-merged'> {
  /** In version 2, `a` has an active generation, which is frozen. Version 0.4.0 cannot apply that. */
  readonly v: 1 | 2;
  readonly a: TileId;
  readonly b: TileId;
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
 * The tiles of a manifest become resident. They are in the record, so applying it reads nothing.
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

/** Makes the releases with a lower RECORDS_FORMAT refuse the metadata (format-mark.ts). */
export interface FormatMarked {
  /** The format, which thus is a version that these releases do not know. */
  readonly v: number;
  readonly kind: 'format-marked';
}

/** Sets the number of shards with which a cluster starts. */
export interface ShardsFixed extends RecordOf<'shards-fixed'> {
  readonly shards: number;
}

/** Raises the number of shards for the tiles created from now on. Others keep their shard. */
export interface ShardsAdded extends RecordOf<'shards-added'> {
  /** The new total. */
  readonly shards: number;
}

/**
 * Makes the member the shard's writer. It opens the shard's WAL before appending this record, so
 * the previous owner can neither write to the shard nor change its tiles.
 */
export interface ShardOwned extends RecordOf<'shard-owned'> {
  readonly shard: ShardId;
  readonly owner: string;
  /** Absent in records from releases before the commit protocol. */
  readonly epoch?: number;
}

export type TileRecord =
  | GenerationOpened
  | GenerationFrozenRecord
  | TileCutRecord
  | TileSealedRecord
  | RowsChanged
  | TileDividedRecord
  | TilesMerged
  | TilesOffloaded
  | ManifestInlined
  | ManifestDropped;

/** Creates a user, or changes its keys or policies. */
export interface UserChanged extends RecordOf<'user-changed'> {
  readonly user: UserEntry;
}

export interface UserDeleted extends RecordOf<'user-deleted'> {
  readonly name: string;
}

/** Account-scoped records apply to the default account unless wrapped in OfAccount. */
export type AccountRecord =
  | UserChanged
  | UserDeleted
  | ScheduledQueryRecord
  | BatchLoadRecord
  | DatabaseCreated
  | DatabaseUpdated
  | DatabaseDeleted
  | TableCreated
  | ViewCreated
  | TableUpdated
  | TableAltered
  | TableDeleted
  | TableDropped
  | TableRestored
  | TableRestoreStarted
  | TagsChanged
  | AccountChanged;

/** Wraps a record that applies to an account other than the default one. */
export interface OfAccount extends RecordOf<'of-account'> {
  readonly account: AccountKey;
  readonly record: AccountRecord;
}

/** Transfers all state of the default account to another account. */
export interface AccountMoved extends RecordOf<'account-moved'> {
  readonly to: AccountKey;
}

/** Transfers a database and its tables to another account. */
export interface DatabaseGiven extends RecordOf<'database-given'> {
  readonly id: DatabaseId;
  readonly from: AccountKey;
  readonly to: AccountKey;
}

export interface AccountPlaced extends RecordOf<'account-placed'> {
  readonly account: AccountKey;
  readonly placement: Placement;
}

/** A part of the JSON text of an AccountDefinition, which takes effect with its last part. */
export interface AccountReceived extends RecordOf<'account-received'> {
  readonly account: AccountKey;
  readonly text: string;
  readonly isLast: boolean;
}

/** Records of different tables that apply in order, and either all or not at all. */
export interface Transaction<Part extends SingleRecord = SingleRecord>
  extends RecordOf<'transaction'> {
  readonly records: readonly Part[];
}

export function transactionOf<Part extends SingleRecord>(
  records: readonly Part[],
): Part | Transaction<Part> | undefined {
  return records.length > 1 ? { v: 1, kind: 'transaction', records } : records[0];
}

export function recordsIn<Part extends SingleRecord>(
  record: Part | Transaction<Part>,
): readonly Part[] {
  return record.kind === 'transaction' ? record.records : [record];
}

// @format metadata-record
export type CatalogRecord = SingleRecord | Transaction;

export type SingleRecord =
  | TileRecord
  | AccountRecord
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
