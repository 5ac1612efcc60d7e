/**
 * The catalog's interface, implemented by folded-catalog.ts and folded-account.ts.
 *
 * Names are case-sensitive. Client errors are thrown as ServiceError, with Timestream's wording
 * where it is known. Outcomes that ingest must expect (a type conflict, a full schema, a deleted
 * table) are return values.
 */

import type { GenerationId, LogIndex, ShardId, TableId, TileId } from '../base/brand.ts';
import type { AccountSettings, AccountSettingsUpdate } from './accounts/account-settings.ts';
import type {
  BatchLoadEntry,
  BatchLoadStatus,
  BatchLoadStep,
  CreateBatchLoad,
} from './accounts/batch-load.ts';
import type { SavedView } from './accounts/saved-view.ts';
import type {
  ScheduledQueryDefinition,
  ScheduledQueryEntry,
  ScheduledRun,
} from './accounts/scheduled-query.ts';
import type { SharedPolicy, UserEntry } from './accounts/user.ts';
import type { AccountState, CatalogState } from './catalog-state.ts';
import type { Decision } from './decision.ts';
import type { TableTraits } from './kinds/table-traits.ts';
import type { Compatibility } from './log/compatibility.ts';
import type { Commit, Operation, TableChange } from './operations.ts';
import type { RuleChange } from './rules/rule.ts';
import type {
  DatabaseEntry,
  MagneticWrites,
  Retention,
  TableEntry,
  Tag,
  Tags,
} from './tables/entries.ts';
import type { DescribedMetric } from './tables/metric-descriptions.ts';
import type { ExtendOutcome } from './tables/schema-additions.ts';
import type { SchemaAdditions } from './tables/table-schema.ts';
import type { NameCounts } from './tables/unused-names.ts';
import type { ErasureProgress } from './tiles/erasures.ts';
import type { CommitsSince } from './transactions/recent-commits.ts';
import type { CreateView, DropView } from './views/view.ts';

export interface CreateDatabase {
  readonly name: string;
  /** A key id, key ARN, alias or alias ARN; without it, the service's own key is used. */
  readonly kmsKeyId?: string;
  readonly tags?: readonly Tag[];
  /** The default for its tables. */
  readonly retention?: Retention | undefined;
  /** The region that the caller addresses, which becomes part of the key's ARN. */
  readonly region: string;
}

export interface UpdateDatabase {
  readonly name: string;
  readonly kmsKeyId: string;
  readonly region: string;
}

export interface TableName {
  readonly database: string;
  readonly table: string;
}

/** Without `enforcement` a new table gets REQUIRED, and an existing one keeps its value. */
export type PartitionKeyRequest =
  | { readonly kind: 'measure' }
  | {
      readonly kind: 'dimension';
      readonly name: string;
      readonly enforcement?: 'REQUIRED' | 'OPTIONAL';
    };

export interface CreateTable extends TableName {
  readonly retention?: Retention;
  readonly magneticWrites?: MagneticWrites;
  readonly partitionKey?: PartitionKeyRequest;
  readonly tags?: readonly Tag[];
}

export interface StageTable extends CreateTable {
  /** A TableDefinition. It is validated here, because it may come from a client. */
  readonly definition: unknown;
}

export interface UpdateTable extends TableName {
  readonly traits?: Pick<
    TableTraits,
    'isAppendOnly' | 'futureHours' | 'seriesPerMetric' | 'seriesPerJob'
  >;
  readonly retention?: Retention;
  /** For how long expiry deletes no rows of the table if `retention` is shorter than the current one. */
  readonly expiryPauseMs?: number;
  readonly magneticWrites?: MagneticWrites;
  readonly partitionKey?: PartitionKeyRequest;
}

export interface AlterTable extends TableName {
  readonly change:
    | Exclude<TableChange, { kind: 'define-view' }>
    | { readonly kind: 'undelete' }
    | CreateView
    | DropView;
}

/** Vetoes a change, given the states before and after it, by returning an error. */
export type ChangeVeto = (before: AccountState, after: AccountState) => Error | undefined;

export interface CreateScheduledQuery {
  /** Id of the user for whom the query runs; undefined for the account's owner. */
  readonly creator?: string | undefined;
  readonly definition: ScheduledQueryDefinition;
  readonly tags?: readonly Tag[];
  readonly clientToken?: string;
  /** Whether it runs only after it has been enabled. */
  readonly isDisabled?: boolean;
}

/** A finished run of a scheduled query. */
export interface FinishedRun {
  readonly run: ScheduledRun;
  /** Whether this run disables the query. */
  readonly disables: boolean;
  /** The `scheduledMs` that the query had when the run began. */
  readonly scheduledMs: number;
}

/** Returns the new state of the user, or an error that rejects the change. */
export type ChangeUser = (
  user: UserEntry | undefined,
  state: AccountState,
) => UserEntry | 'deleted' | Error;

/** Returns the new policies, or an error that rejects the change. */
export type ChangePolicies = (
  policies: readonly SharedPolicy[],
  state: AccountState,
) => readonly SharedPolicy[] | Error;

export interface PageRequest {
  readonly max?: number;
  readonly token?: string;
}

export interface Page<Item> {
  readonly items: readonly Item[];
  /** Absent on the last page. */
  readonly token?: string;
}

/** How an operation changes tiles, generations and objects. */
export interface TileChanges {
  /** Tiles that were changed, created or removed. */
  readonly touched: readonly TileId[];
  /** Generations that accept writes from now on. */
  readonly opened: readonly TileGeneration[];
  /** Generations that accept no more writes. */
  readonly frozen: readonly GenerationId[];
  /** Generations whose rows are in objects now, or deleted. */
  readonly dropped: readonly GenerationId[];
  /**
   * Keys of objects and manifests that the index no longer names. The manifests of a deleted table
   * stand for their objects too.
   */
  readonly retired: readonly string[];
  /** Present if the tiles have only moved into or out of a manifest. */
  readonly isMove?: true;
  /** Present if the retired objects are those of staged changes that have been discarded. */
  readonly wereStaged?: true;
}

export interface TileGeneration {
  readonly generation: GenerationId;
  readonly tile: TileId;
  readonly table: TableId;
}

/** The events that catalog listeners receive, synchronously and in order. */
export type CatalogChange =
  | {
      readonly kind: 'table-created';
      readonly table: TableEntry;
      readonly tiles: TileChanges;
    }
  | {
      readonly kind: 'table-deleted';
      readonly table: TableEntry;
      readonly tiles: TileChanges;
    }
  | {
      readonly kind: 'tiles-changed';
      readonly tiles: TileChanges;
      /** The table whose stored rows a mutation or the refresh of a view has changed. */
      readonly mutated?: TableId;
      /** The table in which a measure has been dropped, or has got another type. */
      readonly retyped?: TableId;
      /** The materialized view whose refresh or repair has been committed. */
      readonly refreshed?: TableId;
    }
  | { readonly kind: 'table-updated'; readonly table: TableEntry }
  | { readonly kind: 'schema-extended'; readonly table: TableEntry }
  /** Column names in writes may now resolve to different columns. */
  | { readonly kind: 'columns-renamed'; readonly table: TableEntry }
  | { readonly kind: 'shards-added'; readonly shards: number }
  | { readonly kind: 'shard-owned'; readonly shard: ShardId; readonly owner: string };

/** One account's view of the catalog. Other accounts' names and ARNs are not visible. */
export interface AccountCatalog {
  /** The twelve digits of the account. */
  readonly accountId: string;
  /** The newest state. Keep a reference to it during a statement, to see one consistent catalog. */
  readonly state: AccountState;
  /** As in Catalog. */
  readonly position: LogIndex;

  /** Undefined when there is no database with this name. */
  findDatabase(name: string): DatabaseEntry | undefined;
  findTable(name: TableName): TableEntry | undefined;
  /** Throws ResourceNotFoundException naming the missing database or table. */
  database(name: string): DatabaseEntry;
  table(name: TableName): TableEntry;

  createDatabase(request: CreateDatabase): Promise<DatabaseEntry>;
  updateDatabase(request: UpdateDatabase): Promise<DatabaseEntry>;
  /** Existing tables keep their retention. */
  setDefaultRetention(database: string, retention: Retention | undefined): Promise<void>;
  deleteDatabase(name: string): Promise<void>;
  listDatabases(page: PageRequest): Page<DatabaseEntry>;
  /** Transfers the database and its tables to another account. No data is moved. */
  giveDatabase(name: string, accountId: string): Promise<void>;

  createTable(request: CreateTable): Promise<TableEntry>;
  updateTable(request: UpdateTable): Promise<TableEntry>;
  alterTable(request: AlterTable, refuse?: ChangeVeto): Promise<void>;
  deleteTable(name: TableName): Promise<void>;
  /** Adds the descriptions that the table lacks, as far as it has space for them. */
  describeMetrics(name: TableName, metrics: readonly DescribedMetric[]): Promise<void>;
  /** Lets the table and its markers have this many more names (tables/unused-names.ts). */
  setUnusedNames(name: TableName, counts: NameCounts): Promise<void>;
  /** Permanently removes a soft-deleted table. */
  removeDroppedTable(id: TableId): Promise<void>;
  /** Deletes a table so that it cannot be restored, unless a materialized view reads it. */
  discardTable(id: TableId): Promise<void>;
  /** Creates a table that stays hidden until it is published (tables/decide-staged-table.ts). */
  stageTable(request: StageTable): Promise<TableEntry>;
  publishTable(id: TableId): Promise<void>;
  /** The tables of one database, or of all. */
  listTables(database: string | undefined, page: PageRequest): Page<TableEntry>;

  /** The scheduled query with this ARN. Throws ResourceNotFoundException. */
  scheduledQuery(arn: string): ScheduledQueryEntry;
  createScheduledQuery(request: CreateScheduledQuery): Promise<ScheduledQueryEntry>;
  switchScheduledQuery(id: string, isEnabled: boolean): Promise<void>;
  deleteScheduledQuery(id: string): Promise<void>;
  listScheduledQueries(page: PageRequest): Page<ScheduledQueryEntry>;
  /** Resolves with false if another process has recorded the same run, or the query is deleted. */
  recordScheduledRun(id: string, run: FinishedRun): Promise<boolean>;

  /** Creates, replaces, pauses or drops an alert or a recording rule. */
  changeRule(change: RuleChange): Promise<void>;

  /** Throws ResourceNotFoundException. */
  batchLoad(id: string): BatchLoadEntry;
  createBatchLoad(request: CreateBatchLoad): Promise<BatchLoadEntry>;
  /** The newest tasks come first. */
  listBatchLoads(status: BatchLoadStatus | undefined, page: PageRequest): Page<BatchLoadEntry>;
  resumeBatchLoad(id: string): Promise<void>;
  /** Records a task's progress. Does nothing for a finished task. */
  updateBatchLoad(id: string, step: BatchLoadStep): Promise<void>;
  forgetBatchLoad(id: string): Promise<void>;

  tagResource(arn: string, tags: readonly Tag[]): Promise<void>;
  untagResource(arn: string, keys: readonly string[]): Promise<void>;
  tags(arn: string): Tags;
  /** The resource's tags, one page at a time. */
  listTags(arn: string, page: PageRequest): Page<Tag>;

  updateAccountSettings(update: AccountSettingsUpdate): Promise<AccountSettings>;

  /** Creates, updates or deletes the user with this name, as `decide` determines. */
  changeUser(name: string, decide: ChangeUser): Promise<void>;
  /** Replaces the account's shared policies with the result of `decide`. */
  changePolicies(decide: ChangePolicies): Promise<void>;
  /** Saves a console view, replacing the one with the same kind and name. */
  saveView(view: Omit<SavedView, 'changedMs'>): Promise<void>;
  /** Does nothing if there is no such view. */
  deleteView(view: Pick<SavedView, 'kind' | 'name'>): Promise<void>;
}

/** The catalog of all accounts. */
export interface Catalog {
  /** The newest state. */
  readonly state: CatalogState;
  /** The number of metadata records in `state`. A position means the same in every process. */
  readonly position: LogIndex;
  /** The server's default account (`--account-id`). */
  readonly own: AccountCatalog;
  /** What the releases of the other members allow this process to do. */
  readonly compatibility: Compatibility;
  /** Finds an account by its 12-digit ID, or by the `account` of a table. */
  forAccount(account: string): AccountCatalog;
  /** The default account and all others that have state, for background jobs. */
  accounts(): readonly AccountCatalog[];
  /** Undefined for a table that was deleted, or that this process does not know yet. */
  tableById(id: TableId): TableEntry | undefined;
  /** Returns undefined if this process no longer remembers that position, or has started later. */
  commitsSince(table: TableId, position: LogIndex): CommitsSince | undefined;

  /** Resolves when the additions are durable. Idempotent: only missing names are logged. */
  extendSchema(table: TableId, additions: SchemaAdditions): Promise<ExtendOutcome>;

  /**
   * Commits a change to a table's tiles (tiles/tile-commit.ts), or a step of a transaction.
   * `decide` returns an operation for the latest state, or undefined to change nothing; it may be
   * called several times. An operation on tiles that has no read set gets one from that state.
   *
   * Resolves with whether it was committed. If the metadata log does not respond, this
   * waits until the outcome is known, so a rejection means that nothing changed. With
   * `leavesUnknown` it rejects instead, which is safe only if nothing depends on the outcome.
   */
  commit(
    decide: (state: CatalogState) => Commit | undefined,
    options?: { readonly leavesUnknown?: boolean },
  ): Promise<boolean>;

  /** Whether commit() can take it as it is. A larger mutation has to be staged first. */
  fitsRecord(commit: Commit): boolean;

  /** Fails all commits in progress on the table, and discards what they have staged. */
  fenceCommits(table: TableId): Promise<void>;

  recordErasure(progress: ErasureProgress): Promise<void>;

  /**
   * Makes the releases with a lower format refuse the metadata. Resolves with false if that is so
   * already, or if this format has no mark.
   */
  markFormat(format: number): Promise<boolean>;

  /** Sets the number of shards if it has not been set yet, and returns the number that applies. */
  fixShards(shards: number): Promise<number>;
  /**
   * Raises the number of shards to this total, unless it is at least that already, and returns the
   * number that applies. The feature `added-shards` must be allowed.
   */
  addShards(total: number): Promise<number>;
  /** Records that a member owns the shard. The member must already have opened the shard's WAL. */
  ownShard(shard: ShardId, owner: string): Promise<void>;
  /**
   * Migrates databases that predate per-account databases to the only account being served. Does
   * nothing if there are none, or if that account is the default one.
   */
  migrateSharedDatabases(served: readonly string[]): Promise<void>;
  /** Appends an operation even if its account is fenced, which only a move may do. */
  changeForMove(decide: (state: CatalogState) => Decision<Operation>): Promise<CatalogState>;
  /** Resolves when this process knows every change that any process recorded before the call. */
  catchUp(): Promise<void>;

  /** Calls the listener for each change. Returns an unsubscribe function. */
  onChange(listener: (change: CatalogChange) => void): () => void;
}
