/** The types of the memory store's public interface. Higher layers import them from api.ts. */

import type { GenerationId, LogIndex, Nanos, ShardId, TableId } from '../base/brand.ts';
import type { RowBounds } from '../base/types.ts';
import type { Log, LogFollower } from '../substrate/wal/api.ts';
import type { Rectangle } from '../tiles/api.ts';
import type { LentMemory } from './chunks/arena.ts';
import type { SharedBlocks } from './chunks/shared-blocks.ts';
import type { SlabFeed, Slabs } from './chunks/slabs.ts';
import type { TextList } from './log/text-list.ts';
import type { ColumnTypes, WriteBatch } from './log/write-batch.ts';

/**
 * A dimension by its id in the catalog (dense per table, 0 … 127) and the value of one record. The
 * name is the dimension's series key (catalog/tables/table-schema.ts), which never changes.
 */
export interface DimensionValue {
  readonly id: number;
  readonly name: string;
  readonly value: string;
}

/** The position of a series in its table's hash space (series-key.ts). */
export interface SpaceCoordinate {
  readonly high: number;
  readonly low: number;
}

/**
 * The time ranges in which a source, such as an object, has rows of each series. A range begins and
 * ends with a row, and may have others in between.
 */
export interface SeriesTimes {
  /** The series hashes (the low halves of their space coordinates), ascending. */
  readonly coordinates: Uint32Array;
  /**
   * For each hash, the index of its first range; the last element is the total number of ranges.
   */
  readonly starts: Int32Array;
  /** The first and last time of each range. The ranges of a hash are in time order. */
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

/** The same with the values as UTF-8, in the order of their ids. */
export interface EncodedSeries {
  readonly measureName: string;
  readonly dimensionIds: readonly number[];
  readonly values: TextList;
  readonly space: SpaceCoordinate;
}

/**
 * Why the version rule rejected a row: it has the same version as a stored row but a different
 * value, or it has a lower version.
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
  /** Number of rows that were stored or that duplicate a stored row. */
  readonly accepted: number;
  /** Indexes of the records that were accepted as duplicates and changed nothing. */
  readonly repeated: readonly number[];
  readonly rejected: readonly RejectedRow[];
}

/**
 * The result of checking a row against an existing one with the same series and time: it is a
 * duplicate (`repeat`) or is rejected. Undefined if there is no such row, or if the new row
 * replaces it.
 */
export type RowOutcome = 'repeat' | RejectedRow | undefined;

/** A row of a batch whose series is looked up by its definition. */
export interface RowOfBatch {
  readonly batch: WriteBatch;
  readonly row: number;
  readonly series: Pick<SeriesDefinition, 'dimensions' | 'measureName'>;
}

/** Which of the requested rows a snapshot has: all, or only the last one of each series. */
export type RowsPerSeries = 'all' | 'last';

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
  readonly layouts: { readonly directory: number; readonly size: number };
  /** The address of the directory of series keys, then one more than their highest dimension id. */
  readonly directories: Int32Array;
  readonly dictionary: {
    readonly directory: number;
    readonly size: number;
    /** The length of the longest string. */
    readonly longestBytes?: number;
    /** The first unused code of each page that is not full (intern-table.ts). */
    readonly gaps?: readonly number[];
    /** Results of TileSnapshot.codeOf(), which other threads cannot call. */
    readonly knownCodes?: ReadonlyMap<string, number>;
  };
  readonly statistics: SnapshotStatistics;
}

export interface TileSnapshot {
  readonly descriptor: SnapshotDescriptor;
  readonly statistics: SnapshotStatistics;
  /** Ids of the measure columns in which rows may have a value, in any order. */
  columns(): readonly number[];
  /** The dictionary code of a string: -1 if there is none, undefined if the tile was dropped. */
  codeOf(text: string): number | undefined;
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
  /** Replaces `texts` in the image of an object: all UTF-8, and the end of each string in it. */
  readonly packedTexts?: { readonly bytes: Uint8Array; readonly ends: Int32Array };
  /**
   * For each series: its measure name, its number of dimensions, then the id and value of each.
   * Strings are indexes into `texts`.
   */
  readonly series: Int32Array;
  /** The packed forms of the layouts, one after another (layout.ts). */
  readonly layouts: Int32Array;
  /** For each chunk its series, its layout, its number of rows and the address of its block. */
  readonly chunks: Int32Array;
  readonly slabs: readonly Int32Array[];
  /**
   * Present if the rows are in memory lent by the store: the number of filled units in each region.
   * `slabs` is then empty.
   */
  readonly filledUnits?: readonly number[];
  /** Statistics of the rows with all their columns. */
  readonly statistics: SnapshotStatistics;
}

/** Rows fetched from another process or decoded from an object, readable locally until dropped. */
export interface RemoteTile {
  /** All memory of the tile: rows, strings, series and indexes. */
  readonly bytes: number;
  snapshot(request: RowBounds): TileSnapshot;
  /** Runs the conflict check for a row against this tile. An amendment loses to any row. */
  outcomeOf(row: RowOfBatch): RowOutcome;
  /** Frees the memory of the rows once no snapshot sees them. */
  drop(): void;
}

export interface RecoveryOptions {
  readonly onProgress?: (progress: RecoverySummary) => void;
  /**
   * Frees memory by sealing generations. It is called during the replay of a WAL that has more rows
   * than fit; meanwhile the shard counts as owned but accepts no writes. Without this function all
   * rows are read into memory, regardless of the limit.
   */
  readonly makeSpace?: () => Promise<void>;
  /** Called after each entry of a generation that exceeds the limit by itself. It may throw. */
  readonly onOverflow?: (() => void) | undefined;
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

/**
 * The size of a generation. Maintenance uses it to decide when to seal and where to cut the tile.
 */
export interface GenerationUsage {
  /** A change token, valid within this process: the rows are unchanged as long as it is. */
  readonly state: string;
  readonly rows: number;
  readonly series: number;
  /** All memory of the generation: rows, strings, series, indexes, layouts and shapes. */
  readonly bytes: number;
  /** Whether statements or loads have stored all rows, and some of them to replace others. */
  readonly isOfUpserts?: boolean;
  /** The number of snapshots of replaced rows. */
  readonly replacedDepth?: number;
  /** The oldest WAL entry that the generation needs; undefined if it needs none. */
  readonly firstEntry: LogIndex | undefined;
  /** Bytes of the WAL from that entry on, which the generation keeps from being truncated. */
  readonly logBytes: number;
  /** Set while WAL replay has deferred the generation, so that its rows are only in the WAL. */
  readonly isDeferred?: boolean;
}

export interface TimeExtent {
  readonly oldest: Nanos;
  readonly newest: Nanos;
}

export interface MemoryUsage {
  /** All memory of the generations, in the slabs or outside, and blocks that snapshots still see. */
  readonly usedBytes: number;
  /** Used bytes of replaced or dropped blocks, which are kept only for snapshots. */
  readonly limboBytes: number;
  /** Bytes of remote rows and cached objects. */
  readonly remoteBytes: number;
  /** Bytes of all slabs, used or not. */
  readonly reservedBytes: number;
  /** The used and remote bytes that are not in slabs, but in the main thread's heap or buffers. */
  readonly heapBytes: number;
  readonly limitBytes: number;
  readonly generations: number;
  readonly series: number;
  readonly rows: number;
}

export interface MemoryStore {
  /**
   * Registers the generation; does nothing if it is already open. This writes no WAL record.
   * Generation ids ascend in order of creation.
   */
  openGeneration(generation: GenerationId, table: TableId, shard: ShardId): void;
  hasGeneration(generation: GenerationId): boolean;
  /**
   * Returns the dense id of a series within the generation, and assigns one on first sight. This
   * costs a few dictionary look-ups, so ingest keeps its own cache; ids stay valid until the
   * generation is dropped.
   */
  resolveSeries(generation: GenerationId, series: SeriesDefinition | EncodedSeries): number;
  /**
   * Checks the rows against the version rule, appends the accepted ones to the WAL as one entry,
   * applies the entry, and resolves. Every later snapshot contains all of these rows.
   *
   * The promise rejects
   * - with ValidationException if the entry would exceed LOG_ENTRY_BYTES_MAX;
   * - if the WAL fails. The shard then rejects all writes until own() is called again;
   * - with ThrottlingException if memory, the WAL's queue or the generation's queue is full;
   * - with TileChanged if the rows must be routed again. None of the batch was written;
   * - with NotOwner if another process owns the shard. If this is detected during the write, rows
   *   may have reached the WAL. The new owner then has them, and accepts a retry as duplicates.
   *
   * With `isPartlyStored`, other rows of the request are stored already. The batch is then accepted
   * even if memory is full, so that a request which is throttled for memory stores nothing.
   */
  write(
    generation: GenerationId,
    batch: WriteBatch,
    columnTypes: ColumnTypes,
    isPartlyStored?: boolean,
  ): Promise<WriteOutcome>;
  /**
   * Makes the generation reject all further writes; queued writes fail with TileChanged. Resolves
   * when no write to it is in flight. Idempotent.
   */
  freeze(generation: GenerationId): Promise<void>;
  /**
   * Rejects the queued writes with TileChanged. If the caller also holds back new writes,
   * extentOf() then covers all rows that can still enter the generation.
   */
  rejectQueuedWrites(generation: GenerationId): void;
  /**
   * Makes this process the shard's writer: replays the entries of the newly opened WAL that the
   * shard lacks (all of them after a start), then accepts writes. Any previous WAL of the shard is
   * released. Rejects with NotOwner if a later call supersedes this one.
   *
   * If processes share the WALs, record the new owner in the metadata after opening the WAL and
   * before this call. An earlier owner's changes to generations are then either visible here or
   * rejected.
   */
  own(shard: ShardId, log: Log, options?: RecoveryOptions): Promise<RecoverySummary>;
  /**
   * Stops accepting writes to the shard, and resolves when all writes in flight have settled; rows
   * that the WAL rejected are dropped. The shard can then be replicated or owned again, and its WAL
   * can be closed. Idempotent.
   */
  disown(shard: ShardId): Promise<void>;
  isOwned(shard: ShardId): boolean;
  /**
   * Applies the entries that the shard's owner writes, from the shard's current position on; does
   * nothing while this process owns the shard. Resolves when the follower is closed, or some time
   * after this process takes the shard over; rejects if the WAL cannot be read. Frozen generations
   * are included until they are dropped.
   */
  replicate(shard: ShardId, follower: LogFollower): Promise<void>;
  /**
   * Discards the rows of a shard but not its generations; the next follower starts at the oldest
   * entry. Returns false, and does nothing, if this process owns the shard or is about to. Close
   * the shard's followers first.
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
   * Takes a snapshot of the matching rows, without those that the loads with the ids `hiddenLoads`
   * have stored. Release it, or replaced memory is never reused.
   */
  snapshot(
    generation: GenerationId,
    request: RowBounds,
    rows?: RowsPerSeries,
    hiddenLoads?: readonly string[],
  ): TileSnapshot;
  /**
   * Takes snapshots of the rows that upserts have replaced, oldest first, each with unique keys.
   */
  snapshotsOfReplaced(generation: GenerationId): readonly TileSnapshot[];
  /** Takes a snapshot of the generation's rows within the rectangle. */
  snapshotWithin(generation: GenerationId, rectangle: Rectangle): TileSnapshot;
  /**
   * Loads rows of another process, or of an object, as a local tile outside the generations. Its
   * memory does not count against the store's limit; the caller must bound it.
   */
  adoptImage(image: TileImage): Promise<RemoteTile>;
  /**
   * Lends about `bytes` of memory to a thread that builds an image in it. Call takeBack() before
   * loading the image, or when the thread has failed.
   */
  lend(bytes: number): LentMemory;
  takeBack(lent: LentMemory, image?: TileImage): void;
  /** Memory for caches. Like that of adopted images, it does not count towards the limit. */
  readonly blocks: SharedBlocks;
  /** Frees the generation's memory as soon as no snapshot sees it any more. */
  drop(generation: GenerationId): void;
  /**
   * Appends the rows of a frozen and drained generation to its WAL once more, so that it no longer
   * needs the earlier entries. Only one call for a generation may run at a time.
   */
  logAgain(generation: GenerationId): Promise<void>;
  /** Truncates the WALs of locally owned shards up to the oldest entry that a generation needs. */
  trimLogs(): Promise<void>;
  /**
   * Rotates these WALs, so that their current entries are deleted as soon as no open generation
   * needs them, independently of later entries. Resolves with a function that reports whether they
   * are gone.
   */
  releaseEntries(): Promise<() => boolean>;
  /** Returns the generations that have got rows since the last call. Only maintenance calls it. */
  takeChanged(): readonly GenerationId[];
  /** For each shard, the generation that needs the oldest entry of its WAL. */
  oldestGenerations(): readonly GenerationId[];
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
   * Runs the conflict check for a row against the generation. An amendment loses to any row. Rows
   * in flight are ignored. Also returns undefined if the generation is not open.
   */
  outcomeIn(generation: GenerationId, row: RowOfBatch): RowOutcome;
  /**
   * Ascending space coordinates that cut the generation's rows into ranges of similar size. There
   * are fewer than requested if a single series is larger than a range.
   */
  spaceCuts(generation: GenerationId, parts: number): readonly bigint[];
  /** Whether writes are being throttled for lack of memory. */
  isFull(share?: number): boolean;
  /** Returns the bytes in use beyond a share of the limit. */
  excessBytes(share: number): number;
  /** Bytes still available before writes are throttled. */
  readonly freeBytes: number;
  /** Sets the limit to a share of the configured one, so that the store gives way to other needs. */
  scaleLimit(share: number): void;
  usage(): MemoryUsage;
  /** Creates a record of the slabs that one receiver (a worker thread) has been sent. */
  createSlabFeed(): SlabFeed;
  /** The slabs, for readers on the main thread. */
  readonly slabs: Slabs;
}
