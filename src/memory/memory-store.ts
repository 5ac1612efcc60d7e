/**
 * Holds all hot tiles of the process, by generation. This file looks up the generation and enforces
 * the memory limit; tile-writer.ts writes to a generation, and snapshot.ts reads it.
 *
 *     generation ──► shard ──► WAL        owned locally, or replicated (shard.ts)
 *          └───────► arena                one for all shards
 *
 * Other modules decide the rest: ingest validates records and routes each row to its tile and
 * generation, and maintenance decides when tiles are sealed, split or dropped.
 */

import type { Registry } from 'prom-client';
import { assert } from '../base/assert.ts';
import type { GenerationId, LogIndex, Nanos, ShardId, TableId } from '../base/brand.ts';
import { ServiceError } from '../base/errors.ts';
import { smaller } from '../base/numbers/arithmetic.ts';
import { ALL_TIMES, type RowBounds } from '../base/types.ts';
import type { Log, LogFollower } from '../substrate/wal/api.ts';
import type { Rectangle } from '../tiles/api.ts';
import { type LentMemory, SharedArena } from './chunks/arena.ts';
import type { ColumnDefinition } from './chunks/packed-column.ts';
import { SharedBlocks } from './chunks/shared-blocks.ts';
import { SlabFeed, type Slabs } from './chunks/slabs.ts';
import type {
  EncodedSeries,
  GenerationUsage,
  MemoryStore,
  MemoryUsage,
  RecoveryOptions,
  RecoverySummary,
  RemoteTile,
  RowOfBatch,
  RowOutcome,
  RowsPerSeries,
  SeriesDefinition,
  SeriesTimes,
  TileImage,
  TileSnapshot,
  TimeExtent,
  WriteOutcome,
} from './contract.ts';
import { GenerationTotals } from './generation-totals.ts';
import { outcomeIn } from './log/batch-check.ts';
import { EntryEncoder } from './log/entry-encoder.ts';
import type { ColumnTypes, WriteBatch } from './log/write-batch.ts';
import { createMemoryMetrics, type MemoryMetrics } from './metrics.ts';
import { Shard, type ShardOptions } from './shard.ts';
import { snapshotsOf, takeLastRows, takeReplacedRows, takeSnapshot } from './snapshot/snapshot.ts';
import { HotTile } from './tile/hot-tile.ts';
import { SealedTile, type SealedTiles } from './tile/sealed-tile.ts';
import { extentOf, seriesWithin, spaceCutsOf } from './tile/tile-extent.ts';
import { tileOf } from './tile/tile-image.ts';
import { meets } from './tile/tile-overlap.ts';
import { TileWriter } from './tile/tile-writer.ts';

export interface MemoryStoreOptions {
  /** Writes are throttled once this much memory is in use. Rows read from WALs may exceed it. */
  readonly memoryLimitBytes: number;
  readonly registry?: Registry;
  /**
   * Opens and drops generations according to the current metadata. It is called when a WAL has an
   * entry of an unknown generation, or has been truncated past the applied position. Without this
   * function the generations are assumed to be up to date.
   */
  readonly catchUp?: () => Promise<void>;
  /**
   * Called when a shard's WAL stops accepting entries from this process, because it has failed or
   * another process has taken it over. The caller should disown() the shard, then follow it or own
   * it again.
   */
  readonly onLost?: (shard: ShardId) => void;
}

interface OpenTile {
  readonly shard: Shard;
  readonly writer: TileWriter;
}

export function createMemoryStore(options: MemoryStoreOptions): MemoryStore & SealedTiles {
  return new HotTiles(options);
}

class HotTiles implements MemoryStore {
  readonly #arena = new SharedArena();
  /** Memory of remote rows and cached objects, which does not count against the store's limit. */
  readonly #remoteArena = new SharedArena(this.#arena);
  readonly blocks = new SharedBlocks(this.#remoteArena);
  readonly #configuredLimitBytes: number;
  #limitBytes: number;
  readonly #shardOptions: ShardOptions;
  readonly #shards = new Map<ShardId, Shard>();
  readonly #encoder = new EntryEncoder();
  readonly #metrics: MemoryMetrics | undefined;
  readonly #generations = new Map<GenerationId, OpenTile>();
  readonly #totals = new GenerationTotals();
  readonly #changed = new Set<GenerationId>();

  constructor(options: MemoryStoreOptions) {
    this.#configuredLimitBytes = options.memoryLimitBytes;
    this.#limitBytes = options.memoryLimitBytes;
    this.#shardOptions = {
      catchUp: options.catchUp,
      onLost: options.onLost,
      isFull: () => this.isFull(),
      empty: (generation) => this.#empty(generation),
      onApplied: (tile) => {
        this.#totals.touch(tile);
        this.#changed.add(tile.id);
      },
    };
    this.#metrics =
      options.registry &&
      createMemoryMetrics(
        options.registry,
        () => this.usage(),
        () => this.#totals.current.replaced,
      );
  }

  get slabs(): Slabs {
    return this.#arena.slabs;
  }

  openGeneration(id: GenerationId, table: TableId, shardId: ShardId): void {
    const existing = this.#generations.get(id);
    if (existing !== undefined) {
      const { tile } = existing.writer;
      assert(tile.table === table, `generation ${id} belongs to table ${tile.table}`);
      return;
    }
    this.#open(this.#shard(shardId), { generation: id, table });
  }

  #open(shard: Shard, ids: { readonly generation: GenerationId; readonly table: TableId }): void {
    const writer = new TileWriter({
      tile: new HotTile(this.#arena, ids),
      shard,
      encoder: this.#encoder,
      metrics: this.#metrics,
    });
    shard.add(writer);
    this.#generations.set(ids.generation, { shard, writer });
  }

  hasGeneration(generation: GenerationId): boolean {
    return this.#generations.has(generation);
  }

  resolveSeries(generation: GenerationId, series: SeriesDefinition | EncodedSeries): number {
    const { tile } = this.#get(generation).writer;
    this.#totals.touch(tile);
    return 'values' in series ? tile.series.resolveEncoded(series) : tile.series.resolve(series);
  }

  async write(
    generation: GenerationId,
    batch: WriteBatch,
    columnTypes: ColumnTypes,
    isPartlyStored = false,
  ): Promise<WriteOutcome> {
    const { shard, writer } = this.#get(generation);
    if (shard.refusal !== undefined) throw shard.refusal;
    if (!isPartlyStored && this.isFull()) {
      throw new ServiceError(
        'ThrottlingException',
        'The memory store is full. Please try again later.',
      );
    }
    return await writer.write(batch, columnTypes);
  }

  async freeze(generation: GenerationId): Promise<void> {
    await this.#generations.get(generation)?.writer.freeze();
  }

  rejectQueuedWrites(generation: GenerationId): void {
    this.#generations.get(generation)?.writer.rejectQueuedWrites();
  }

  own(shard: ShardId, log: Log, options: RecoveryOptions = {}): Promise<RecoverySummary> {
    return this.#shard(shard).own(log, options);
  }

  disown(shard: ShardId): Promise<void> {
    return this.#shard(shard).disown();
  }

  isOwned(shard: ShardId): boolean {
    return this.#shards.get(shard)?.isOwned ?? false;
  }

  replicate(shard: ShardId, follower: LogFollower): Promise<void> {
    return this.#shard(shard).replicate(follower);
  }

  loggedBytes(shard: ShardId): number {
    return this.#shard(shard).logged.bytes;
  }

  applied(shard: ShardId): LogIndex {
    return this.#shard(shard).applied;
  }

  waitApplied(shard: ShardId, index: LogIndex, signal: AbortSignal): Promise<boolean> {
    return this.#shard(shard).waitApplied(index, signal);
  }

  snapshot(
    generation: GenerationId,
    request: RowBounds,
    rows?: RowsPerSeries,
    hiddenLoads?: readonly string[],
  ): TileSnapshot {
    const { tile } = this.#getComplete(generation).writer;
    const take = rows === 'last' ? takeLastRows : takeSnapshot;
    return take(this.#arena, tile, request, { hiddenLoads });
  }

  snapshotsOfReplaced(generation: GenerationId): readonly TileSnapshot[] {
    return takeReplacedRows(this.#arena, this.#getComplete(generation).writer.tile);
  }

  snapshotWithin(generation: GenerationId, rectangle: Rectangle): TileSnapshot {
    const { tile } = this.#getComplete(generation).writer;
    const times = {
      fromTime: rectangle.timeLo,
      untilTime: smaller(rectangle.timeHi, ALL_TIMES.untilTime) as Nanos,
    };
    return takeSnapshot(this.#arena, tile, times, { series: seriesWithin(tile, rectangle) });
  }

  lend(bytes: number): LentMemory {
    return this.#remoteArena.lend(bytes);
  }

  takeBack(lent: LentMemory, image?: TileImage): void {
    this.#remoteArena.takeBack(lent, image?.filledUnits);
  }

  newSealedTile(table: TableId, columns: readonly ColumnDefinition[]): SealedTile {
    return new SealedTile(table, columns, { arena: this.#remoteArena });
  }

  async adoptImage(image: TileImage): Promise<RemoteTile> {
    const tile = await tileOf(image, this.#remoteArena);
    return {
      bytes: tile.memory.bytes,
      snapshot: snapshotsOf(this.#remoteArena, tile, image.statistics.rows),
      outcomeOf: (row) => {
        const { series, chunks, dictionary } = tile;
        return outcomeIn({ series, chunks, dictionary, isSealed: true }, row);
      },
      drop: () => {
        if (!tile.isDropped) tile.drop();
      },
    };
  }

  drop(generation: GenerationId): void {
    const open = this.#generations.get(generation);
    if (open === undefined) return;
    this.#generations.delete(generation);
    this.#changed.delete(generation);
    open.shard.remove(generation);
    this.#end(open.writer);
  }

  forget(id: ShardId): boolean {
    const shard = this.#shard(id);
    if (!shard.forget()) return false;
    for (const [generation, { shard: of }] of [...this.#generations]) {
      if (of === shard) this.#empty(generation);
    }
    return true;
  }

  /** Replaces the generation by an empty one, as if none of its rows had been read. */
  #empty(generation: GenerationId): void {
    const { shard, writer } = this.#get(generation);
    this.#open(shard, { generation, table: writer.tile.table });
    if (writer.isFrozen) void this.freeze(generation);
    this.#end(writer);
  }

  #end(writer: TileWriter): void {
    this.#totals.remove(writer.tile);
    writer.tile.drop();
    writer.refuseWaiting(tableIsGone());
    // Otherwise, rows rejected by a lost WAL would block a freeze forever.
    writer.forgetInFlight();
  }

  async logAgain(generation: GenerationId): Promise<void> {
    const open = this.#generations.get(generation);
    await open?.shard.logAgain(open.writer);
  }

  async trimLogs(): Promise<void> {
    for (const shard of this.#shards.values()) await shard.trim();
  }

  async releaseEntries(): Promise<() => boolean> {
    const all = await Promise.all([...this.#shards.values()].map((each) => each.releaseEntries()));
    return () => all.every((areGone) => areGone());
  }

  isFull(share = 1): boolean {
    return this.#arena.usedBytes >= this.#limitBytes * share;
  }

  excessBytes(share: number): number {
    return Math.max(0, this.#arena.usedBytes - this.#limitBytes * share);
  }

  get freeBytes(): number {
    return Math.max(0, this.#limitBytes - this.#arena.usedBytes);
  }

  scaleLimit(share: number): void {
    this.#limitBytes = Math.floor(this.#configuredLimitBytes * share);
  }

  usage(): MemoryUsage {
    const { series, rows } = this.#totals.current;
    return {
      usedBytes: this.#arena.usedBytes,
      limboBytes: this.#arena.limboBytes,
      remoteBytes: this.#remoteArena.usedBytes,
      reservedBytes: this.#arena.reservedBytes,
      heapBytes: this.#arena.chargedBytes + this.#remoteArena.chargedBytes,
      limitBytes: this.#limitBytes,
      generations: this.#generations.size,
      series,
      rows,
    };
  }

  takeChanged(): readonly GenerationId[] {
    const changed = [...this.#changed];
    this.#changed.clear();
    return changed;
  }

  oldestGenerations(): readonly GenerationId[] {
    return [...this.#shards.values()].flatMap((shard) => shard.oldestGeneration ?? []);
  }

  usageOf(generation: GenerationId): GenerationUsage | undefined {
    const open = this.#generations.get(generation);
    if (open === undefined) return undefined;
    const { writer, shard } = open;
    const { series, chunks, memory, number, entries } = writer.tile;
    return {
      state: `${number}.${entries}`,
      rows: chunks.rows,
      series: series.count,
      bytes: memory.bytes,
      isOfUpserts: writer.tile.isOfUpserts,
      replacedDepth: writer.tile.replaced.depth,
      firstEntry: writer.firstEntry,
      logBytes: writer.logBytes,
      isDeferred: shard.isDeferred(generation),
    };
  }

  extentOf(generation: GenerationId): TimeExtent | undefined {
    return extentOf(this.#getComplete(generation).writer.tile);
  }

  meets(generation: GenerationId, times: SeriesTimes): boolean {
    return meets(this.#get(generation).writer.tile, times);
  }

  outcomeIn(generation: GenerationId, row: RowOfBatch): RowOutcome {
    const tile = this.#generations.get(generation)?.writer.tile;
    return tile && outcomeIn(tile, row);
  }

  spaceCuts(generation: GenerationId, parts: number): readonly bigint[] {
    return spaceCutsOf(this.#get(generation).writer.tile, parts);
  }

  createSlabFeed(): SlabFeed {
    return new SlabFeed(this.#arena.slabs);
  }

  #get(generation: GenerationId): OpenTile {
    const open = this.#generations.get(generation);
    if (open === undefined) throw tableIsGone();
    return open;
  }

  /**
   * Returns a generation whose rows are all in memory, which is not guaranteed during WAL replay.
   */
  #getComplete(generation: GenerationId): OpenTile {
    const open = this.#get(generation);
    assert(!open.shard.isDeferred(generation), `generation ${generation} has not been read yet`);
    return open;
  }

  #shard(id: ShardId): Shard {
    let shard = this.#shards.get(id);
    if (shard === undefined) {
      shard = new Shard(id, this.#shardOptions);
      this.#shards.set(id, shard);
    }
    return shard;
  }
}

/**
 * The error for a missing generation: its table may be deleted between any two steps of a request.
 */
function tableIsGone(): ServiceError {
  return new ServiceError('ResourceNotFoundException', 'The table does not exist.');
}
