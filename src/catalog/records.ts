/**
 * The records that describe changes of the catalog in the metadata log. They contain all ids and
 * times, so that applying them needs no clock and no decision. `decide-*.ts` makes records, and
 * catalog-state.ts applies them.
 *
 * A kind of record that has been released keeps its meaning. A changed kind gets a new version, and
 * the program continues to read the old one.
 */

import type { DatabaseId, GenerationId, ShardId, TableId, TileId } from '../base/brand.ts';
import type { DeletedRowsJson, TileCuts, TileObjectJson } from '../tiles/api.ts';
import type { AccountSettings } from './account-settings.ts';
import type { BatchLoadDefinition, BatchLoadStep, LoadModel } from './batch-load.ts';
import type { AccountKey, MagneticWrites, PartitionKey, Retention, Tag } from './entries.ts';
import type { ErasureProgress } from './erasures.ts';
import type { ReadSet } from './read-set.ts';
import type { ScheduledQueryDefinition, ScheduledRun } from './scheduled-query.ts';
import type { SchemaAdditions, SchemaJson } from './table-schema.ts';
import type { UserEntry } from './user.ts';

/**
 * This number rises with each kind of record, or column of rows without a schema, that every member
 * of a cluster has to know before one of them may write it. Members tell each other which one they
 * know.
 */
export const RECORDS_FORMAT = 7;
/** Members from this format on know all kinds of records that statements write. */
export const MUTATIONS_FORMAT = 5;
/** Members from this format on state their read sets, and take part in erasures. */
export const COMMIT_PROTOCOL_FORMAT = 6;
/** Members from this format on know the record that starts the restore of a table. */
export const TABLE_RESTORE_FORMAT = 7;

interface RecordOf<Kind extends string> {
  readonly v: 1;
  readonly kind: Kind;
}

export interface DatabaseCreated extends RecordOf<'database-created'> {
  readonly id: DatabaseId;
  /** Absent in records of programs in which all accounts had the same databases. */
  readonly isSeparate?: true;
  readonly name: string;
  readonly kmsKeyArn: string;
  readonly tags: readonly Tag[];
  readonly atMs: number;
}

export interface DatabaseUpdated extends RecordOf<'database-updated'> {
  readonly id: DatabaseId;
  readonly kmsKeyArn: string;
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

/** What a table of a backup has beyond the settings of CreateTable. */
export interface RestoredDefinition {
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly comment?: string | undefined;
  /** Without its measure names, which follow in `schema-extended` records. */
  readonly schema: SchemaJson;
  readonly cuts: TileCuts;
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

/** Absent members stay as they are. */
export interface TableUpdated extends RecordOf<'table-updated'> {
  readonly id: TableId;
  readonly retention?: Retention;
  readonly magneticWrites?: MagneticWrites;
  readonly partitionKey?: PartitionKey;
  readonly atMs: number;
}

export interface TableDeleted extends RecordOf<'table-deleted'> {
  readonly id: TableId;
}

/** What a statement changes of what the catalog says of a table. */
export type TableChange =
  | {
      readonly kind: 'comment';
      /** The column's name in the schema; absent for a comment on the table itself. */
      readonly column?: string;
      /** An empty text removes the comment. */
      readonly comment: string;
    }
  | { readonly kind: 'rename-column'; readonly column: string; readonly to: string }
  /** The column's name, or a former one, which then is forgotten. */
  | { readonly kind: 'drop-column'; readonly column: string }
  /** Both are names. The account has a database of this name, and no such table in it. */
  | { readonly kind: 'rename'; readonly to: { readonly database: string; readonly table: string } };

export interface TableAltered extends RecordOf<'table-altered'> {
  readonly id: TableId;
  readonly change: TableChange;
  readonly atMs: number;
}

/** The table has no name any more. Its rows stay until another record deletes it. */
export interface TableDropped extends RecordOf<'table-dropped'> {
  readonly id: TableId;
  readonly atMs: number;
}

/** A dropped table has its name again, or one from a backup is complete. */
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
  /** Set when the query is disabled, because it would fail again and again. */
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

/** A task has another status, or is further than before. */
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
  /** What the author has read. It is absent in records of releases before the commit protocol. */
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
  /** Nanoseconds as decimal text. */
  readonly at: string;
  /** Ascending coordinates as decimal text. */
  readonly spaceCuts: readonly string[];
  /**
   * Ids of the parts above the cut, ascending in space. There is one more of them than there are
   * cuts.
   */
  readonly above: readonly TileId[];
}

/** Objects replace generations and other objects of the tile. */
export interface TileSealedRecord extends TileCommit<'tile-sealed'> {
  readonly tile: TileId;
  readonly generations: readonly GenerationId[];
  readonly removed: readonly string[];
  readonly added: readonly TileObjectJson[];
  /** Rows that can be had back from now on. An object of them may be among `removed`, and stays. */
  readonly deleted?: readonly DeletedRowsJson[];
  /** Which entries of `deleted` take the position of a removed one (tiles/tile-changes.ts). */
  readonly remainderOf?: Readonly<Record<string, string>>;
}

/**
 * A statement has changed rows: objects of any number of tiles give way to others. This is one
 * record, so that no query sees a part of the change.
 */
export interface RowsChanged extends TileCommit<'rows-changed'> {
  /** The number of changed rows. */
  readonly rows: number;
  /** The token by which a repeated statement is recognised; absent if its client gave none. */
  readonly id?: string;
  readonly atMs: number;
  /** The table whose rows are to go from all files, too, after a permanent DELETE. */
  readonly purged?: TableId;
  readonly tiles: readonly Pick<
    TileSealedRecord,
    'tile' | 'removed' | 'added' | 'deleted' | 'remainderOf'
  >[];
  readonly mutationId?: string;
  /** The number of rows that UNDO IMPORT has restored. */
  readonly restoredRows?: number;
  /** A measure name that leaves the schema. No object of the table has rows of it afterwards. */
  readonly droppedMeasure?: { readonly table: TableId; readonly name: string };
  /**
   * The following steps of garbage collection change no rows. They have this kind of record because
   * earlier releases ignore unknown fields but not unknown kinds, so one can still roll back.
   */
  readonly fence?: { readonly table: TableId; readonly epoch: number };
  readonly erasure?: ErasureProgress;
}

/** A tile is divided in time, between its objects. */
export interface TileDividedRecord extends TileCommit<'tile-divided'> {
  readonly tile: TileId;
  /** Ascending nanoseconds as decimal text. */
  readonly cuts: readonly string[];
  /** Id of the part above each cut. */
  readonly above: readonly TileId[];
}

/** Tile `a` takes over the objects of `b` and its place in time and space. */
export interface TilesMerged extends TileCommit<'tiles-merged'> {
  readonly a: TileId;
  readonly b: TileId;
}

/** Sets the number of shards that the tiles are divided into. There is only one such record. */
export interface ShardsFixed extends RecordOf<'shards-fixed'> {
  readonly shards: number;
}

/**
 * The member writes to the shard from here on. It has opened the shard's log before this record, so
 * that the previous owner can neither write to the shard nor change its tiles.
 */
export interface ShardOwned extends RecordOf<'shard-owned'> {
  readonly shard: ShardId;
  readonly owner: string;
  /** It is absent in records of releases before the commit protocol. */
  readonly epoch?: number;
}

export type TileRecord =
  | GenerationOpened
  | GenerationFrozenRecord
  | TileCutRecord
  | TileSealedRecord
  | RowsChanged
  | TileDividedRecord
  | TilesMerged;

/** Records about what belongs to an account. By itself each is about the server's own account. */
/** A user is new, or has other keys or policies than before. */
export interface UserChanged extends RecordOf<'user-changed'> {
  readonly user: UserEntry;
}

export interface UserDeleted extends RecordOf<'user-deleted'> {
  readonly name: string;
}

export type AccountRecord =
  | UserChanged
  | UserDeleted
  | ScheduledQueryRecord
  | BatchLoadRecord
  | DatabaseCreated
  | DatabaseUpdated
  | DatabaseDeleted
  | TableCreated
  | TableUpdated
  | TableAltered
  | TableDeleted
  | TableDropped
  | TableRestored
  | TableRestoreStarted
  | TagsChanged
  | AccountChanged;

/** A record about what belongs to another account than the server's own. */
export interface OfAccount extends RecordOf<'of-account'> {
  readonly account: AccountKey;
  readonly record: AccountRecord;
}

/** All that the server's own account had belongs to another account now. */
export interface AccountMoved extends RecordOf<'account-moved'> {
  readonly to: AccountKey;
}

/** A database with its tables belongs to another account now. */
export interface DatabaseGiven extends RecordOf<'database-given'> {
  readonly id: DatabaseId;
  readonly from: AccountKey;
  readonly to: AccountKey;
}

// @format metadata-record
export type CatalogRecord =
  | TileRecord
  | AccountRecord
  | OfAccount
  | AccountMoved
  | DatabaseGiven
  | SchemaExtended
  | ShardsFixed
  | ShardOwned;
