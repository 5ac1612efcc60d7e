/** The types by which the layers above use the memory store. They import them from api.ts. */

import type { GenerationId, LogIndex, Nanos, ShardId, TableId } from '../base/brand.ts';
import type { Log, LogFollower } from '../substrate/wal/api.ts';
import type { Rectangle } from '../tiles/api.ts';
import type { LentMemory, SlabFeed, Slabs } from './chunks/arena.ts';
import type { ColumnTypes, WriteBatch } from './log/write-batch.ts';

/**
 * A dimension by its id in the catalog (dense per table, 0 … 127) and the value of one record. The
 * name is the dimension's series key (catalog/table-schema.ts), which never changes.
 */
export interface DimensionValue {
  readonly id: number;
  readonly name: string;
  readonly value: string;
}

/** Where a series lies in the space of its table (series-key.ts). */
export interface SpaceCoordinate {
  readonly high: number;
  readonly low: number;
}

/**
 * When something, such as an object, has rows of which series. A stretch begins and ends with a
 * row, and may have others in between.
 */
export interface SeriesTimes {
  /** The lower halves of the series' coordinates in space, ascending. */
  readonly places: Uint32Array;
  /** For each place the number of its first stretch, and at the end the number of stretches. */
  readonly starts: Int32Array;
  /** The first and the last time of each stretch. Those of a place are in the order of time. */
  readonly times: BigInt64Array;
}

export interface SeriesDefinition {
  /** The dimensions in any order; their ids are distinct. */
  readonly dimensions: readonly DimensionValue[];
  readonly measureName: string;
  /** The partition key's value: the measure name by default, '' for a missing dimension. */
  readonly partitionKey: string;
  /** The result of spaceOf() for this definition, if the caller knows it. */
  readonly space?: SpaceCoordinate;
}

/**
 * Why the version rule refused a row: it has the version of a stored row with another value, or a
 * lower one.
 */
export type RejectionReason = 'same-version' | 'lower-version';

export interface RejectedRow {
  readonly row: number;
  readonly recordIndex: number;
  readonly reason: RejectionReason;
  readonly version: bigint;
  readonly existingVersion: bigint;
}

export interface WriteOutcome {
  /** Number of rows that were stored or that repeat a stored row. */
  readonly accepted: number;
  /** Indexes of the records whose rows are accepted and changed nothing. */
  readonly repeated: readonly number[];
  readonly rejected: readonly RejectedRow[];
}

/**
 * What becomes of a row because of another one of its series and time: it repeats that one or loses
 * to it. Undefined if there is none, or if the row replaces it.
 */
export type RowOutcome = 'repeat' | RejectedRow | undefined;

/** A row of a batch whose series is looked up by its definition. */
export interface RowOfBatch {
  readonly batch: WriteBatch;
  readonly row: number;
  readonly series: Pick<SeriesDefinition, 'dimensions' | 'measureName'>;
}

export interface SnapshotRequest {
  /** The range of times is half-open: fromTime ≤ time < untilTime. */
  readonly fromTime: Nanos;
  readonly untilTime: Nanos;
  /** Dimension id → allowed values; a series must match all of them. */
  readonly dimensions?: ReadonlyMap<number, readonly string[]>;
  readonly measureNames?: readonly string[];
}

export interface SnapshotStatistics {
  readonly rows: number;
  /** Bytes of the rows with all their columns, for estimates of cost. */
  readonly bytes: number;
  readonly series: number;
  readonly slices: number;
  /** Undefined when there are no rows. */
  readonly minTime: Nanos | undefined;
  readonly maxTime: Nanos | undefined;
}

export interface SnapshotDescriptor {
  /** Number of the tile, unique among all tiles that this thread has ever had in memory. */
  readonly tile: number;
  readonly generation: GenerationId;
  readonly table: TableId;
  readonly slices: Int32Array;
  /** For each layout the number of its columns, then each column packed (shape.ts). */
  readonly layouts: Int32Array;
  /** Directories of the code columns of the series: measure name, then dimension 0, 1 … */
  readonly directories: Int32Array;
  readonly dictionary: { readonly directory: number; readonly size: number };
  readonly statistics: SnapshotStatistics;
}

export interface TileSnapshot {
  readonly descriptor: SnapshotDescriptor;
  readonly statistics: SnapshotStatistics;
  /** Ids of the measure columns in which rows may have a value, in any order. */
  columns(): readonly number[];
  /**
   * Ends the snapshot; call it only when no reader will touch the rows again. Further calls do
   * nothing.
   */
  release(): void;
}

/**
 * Rows of a snapshot for another process, or rows of an object that a thread has decoded
 * (tile-image.ts). An image can be posted to a thread, and serialized by node:v8.
 */
export interface TileImage {
  readonly generation: GenerationId;
  readonly table: TableId;
  readonly texts: readonly string[];
  /**
   * For each series its measure name, its number of dimensions, then id and value of each. Texts
   * are numbers.
   */
  readonly series: Int32Array;
  readonly layouts: Int32Array;
  /** For each chunk its series, its layout, its number of rows and the address of its block. */
  readonly chunks: Int32Array;
  readonly slabs: readonly Int32Array[];
  /**
   * Present if the rows lie in memory that the store has lent: how much of each slab they fill.
   * Then `slabs` is empty.
   */
  readonly filledUnits?: readonly number[];
  /** Statistics of the rows with all their columns. */
  readonly statistics: SnapshotStatistics;
}

/**
 * Rows brought from another process or decoded from an object, which are readable here for a while.
 */
export interface RemoteTile {
  /** Shared memory of the rows. */
  readonly bytes: number;
  snapshot(request: SnapshotRequest): TileSnapshot;
  /** Judges a row by those that lie here. The row must not amend others. */
  outcomeOf(row: RowOfBatch): RowOutcome;
  /** Frees the memory of the rows as soon as no snapshot sees them any more. */
  drop(): void;
}

export interface RecoveryOptions {
  readonly onProgress?: (progress: RecoverySummary) => void;
  /**
   * Seals generations until there is room in memory. It is called while a log is taken over that
   * has more rows than fit; meanwhile the shard counts as owned and takes no writes. Without this
   * function all rows are read into memory, whatever the limit.
   */
  readonly makeSpace?: () => Promise<void>;
}

export interface RecoverySummary {
  readonly entries: number;
  readonly rows: number;
  readonly bytes: number;
  /**
   * Entries of generations that are not open, because they are sealed or their table was deleted.
   */
  readonly skippedEntries: number;
}

/** The size of a generation, by which tasks decide when to seal it and where to cut its tile. */
export interface GenerationUsage {
  /** The rows are the same for as long as this is, in this process. */
  readonly state: string;
  readonly rows: number;
  readonly series: number;
  /** Shared memory of the rows. */
  readonly bytes: number;
  /** The oldest entry of the log that the generation needs; undefined when it needs none. */
  readonly firstEntry: LogIndex | undefined;
  /** Bytes of the log from that entry on, which the generation keeps from being trimmed. */
  readonly logBytes: number;
}

export interface TimeExtent {
  readonly oldest: Nanos;
  readonly newest: Nanos;
}

export interface MemoryUsage {
  /** Bytes in blocks of generations, or in blocks that snapshots may still read. */
  readonly usedBytes: number;
  /** Used bytes of replaced or dropped blocks, which are kept only for snapshots. */
  readonly limboBytes: number;
  /** Bytes of the rows that `bring()` has made readable. */
  readonly remoteBytes: number;
  readonly reservedBytes: number;
  readonly limitBytes: number;
  readonly generations: number;
  readonly series: number;
  readonly rows: number;
}

export interface MemoryStore {
  /**
   * Makes the generation known, and does nothing if it is known already. It needs no record in the
   * log. Ids of generations ascend in the order of their creation.
   */
  openGeneration(generation: GenerationId, table: TableId, shard: ShardId): void;
  hasGeneration(generation: GenerationId): boolean;
  /**
   * Returns the dense id of a series within the generation, and assigns one on first sight. This
   * costs a few dictionary look-ups, so ingest keeps its own cache; ids stay valid until the
   * generation is dropped.
   */
  resolveSeries(generation: GenerationId, definition: SeriesDefinition): number;
  /**
   * Checks the rows against the version rule, appends the accepted ones to the log as one entry,
   * applies the entry, and resolves. Every snapshot taken from then on holds all of these rows. A
   * batch must fit one entry of the log (LOG_ENTRY_BYTES_MAX).
   *
   * The promise rejects
   * - when the log fails: the shard then refuses all writes until it is owned anew;
   * - with ThrottlingException when memory, the queue of the log or that of the generation is full;
   * - with TileChanged when the rows have to be routed again: then none of the batch was taken;
   * - with NotOwner when another process owns the shard. If this is found out during the write,
   *   rows may have reached the log: the new owner then has them, and accepts them again as
   *   repeats.
   */
  write(
    generation: GenerationId,
    batch: WriteBatch,
    columnTypes: ColumnTypes,
  ): Promise<WriteOutcome>;
  /**
   * Makes the generation refuse all writes from now on; those that wait for their turn fail with
   * TileChanged. Resolves when no write to it is in flight any more. Further calls do nothing.
   */
  freeze(generation: GenerationId): Promise<void>;
  /**
   * Refuses the writes that wait for their turn with TileChanged. If the caller also holds back new
   * writes, extentOf() then covers all rows that can still come into the generation.
   */
  turnAway(generation: GenerationId): void;
  /**
   * Makes this process the one that writes to the shard: applies the entries of the newly opened
   * log that the shard lacks (after a start, all of them), and takes writes from then on. A log
   * that the shard had before is given up. Rejects with NotOwner when a later call overtakes this
   * one.
   *
   * Where processes share the logs, the new owner is recorded in the metadata after opening the log
   * and before this call. Changes of generations by an earlier owner are then either known here, or
   * refused.
   */
  own(shard: ShardId, log: Log, options?: RecoveryOptions): Promise<RecoverySummary>;
  /**
   * Takes no more writes to the shard, and resolves when all writes under way are decided; rows
   * that the log refused are dropped. Then the shard can be replicated or owned again, and its log
   * can be closed. Further calls do nothing.
   */
  disown(shard: ShardId): Promise<void>;
  isOwned(shard: ShardId): boolean;
  /**
   * Applies the entries that the shard's owner writes, from the shard's current position on; does
   * nothing while the shard is owned here. Resolves when the follower is closed, or some time after
   * this process took the shard over; rejects when the log cannot be read. Frozen generations are
   * included until they are dropped.
   */
  replicate(shard: ShardId, follower: LogFollower): Promise<void>;
  /**
   * Forgets the rows of a shard but not its generations; the next follower begins with the oldest
   * entry. Returns false, and does nothing, while the shard is owned here or about to be. Close its
   * followers before calling this.
   */
  forget(shard: ShardId): boolean;
  /** Bytes of all entries that this process has written or applied. The number only grows. */
  loggedBytes(shard: ShardId): number;
  /**
   * The index below which all entries are applied. For an owner these are all entries that it has
   * acknowledged.
   */
  applied(shard: ShardId): LogIndex;
  /**
   * Resolves with true when all entries below `index` are applied, with false if aborted before.
   */
  waitApplied(shard: ShardId, index: LogIndex, signal: AbortSignal): Promise<boolean>;
  /**
   * The rows that match at this moment. Release the snapshot, or replaced memory is never reused.
   */
  snapshot(generation: GenerationId, request: SnapshotRequest): TileSnapshot;
  /** Takes a snapshot of those rows of the generation that lie in the rectangle. */
  snapshotWithin(generation: GenerationId, rectangle: Rectangle): TileSnapshot;
  /**
   * Makes rows of another process, or of an object, readable here, beside the generations. Their
   * memory does not count against the store's limit; the caller has to limit it.
   */
  bring(image: TileImage): Promise<RemoteTile>;
  /**
   * Lends memory for about so many bytes of rows to a thread that makes an image in it. Give it
   * back before the image is brought, or when the thread has failed.
   */
  lend(bytes: number): LentMemory;
  takeBack(lent: LentMemory, image?: TileImage): void;
  /** Frees the generation's memory as soon as no snapshot sees it any more. */
  drop(generation: GenerationId): void;
  /**
   * Lets the logs of the shards that are owned here delete entries that no open generation needs.
   */
  trimLogs(): Promise<void>;
  /**
   * Has all entries that these logs have now deleted as soon as no open generation needs them, and
   * not only together with later ones. Resolves with a function that tells whether they are gone.
   */
  giveUpEntries(): Promise<() => boolean>;
  /** Undefined when the generation is not open. */
  usageOf(generation: GenerationId): GenerationUsage | undefined;
  /**
   * The time range of the generation's rows, including those in flight; undefined without rows. The
   * call walks over all series.
   */
  extentOf(generation: GenerationId): TimeExtent | undefined;
  /**
   * Whether the generation may have a row of the same series and time; false only if it has none.
   * The call walks over all series.
   */
  meets(generation: GenerationId, times: SeriesTimes): boolean;
  /**
   * Judges a row that does not amend others by the rows of the generation, but for those in flight.
   * Undefined as well when the generation is not open.
   */
  fateIn(generation: GenerationId, row: RowOfBatch): RowOutcome;
  /**
   * Space coordinates that cut the generation's rows into parts of about the same size, ascending;
   * fewer than asked when single series are larger than a part.
   */
  spaceCuts(generation: GenerationId, parts: number): readonly bigint[];
  /** Whether writes are being refused for lack of memory. */
  isFull(share?: number): boolean;
  /** Bytes that rows can take before writes are refused. */
  readonly freeBytes: number;
  usage(): MemoryUsage;
  /** Creates a record of the slabs that one receiver (a worker thread) has been sent. */
  createSlabFeed(): SlabFeed;
  /** The slabs, for readers on the main thread. */
  readonly slabs: Slabs;
}
