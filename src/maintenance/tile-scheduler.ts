/**
 * Schedules tile maintenance: picks each tile's next task (tile-policy.ts) and runs it
 * (tile-work.ts), one task at a time.
 *
 *   watched   tiles that have hot rows, changed recently, or are about to expire
 *   pass      run the most urgent task of any watched tile, then repeat; sleep if there is none
 *   relieve   highest priority: under memory pressure, seal the largest generation
 *
 * Tasks that only speed up queries (divide, merge, compact) are limited to a 50% duty cycle. After
 * a failure, a tile is skipped for a while; its rows stay where they are, so nothing is lost. All
 * tiles are watched after a restart.
 *
 * Tiles owned by another process are watched too, because ownership may move here, but no tasks run
 * on them.
 */

import { assertDefined } from '../base/assert.ts';
import type { GenerationId, Nanos, TileId } from '../base/brand.ts';
import { SerialQueue } from '../base/serial-queue.ts';
import type { CatalogChange } from '../catalog/api.ts';
import { BackgroundTask } from '../host/background-task.ts';
import { type Clock, nowNanos } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import type { Registry } from '../host/metrics.ts';
import type { Timers } from '../host/timers.ts';
import type { GenerationUsage, TimeExtent } from '../memory/api.ts';
import { RunFailure } from '../scan/api.ts';
import { generationsOf, storedIn, type Tile, type TileObject } from '../tiles/api.ts';
import { ExpiryClock, type ExpiryClockOptions } from './expiry-clock.ts';
import { type TileTaskMetrics, tileTaskMetrics, type WorkKind } from './metrics.ts';
import { horizons, nextTileTask, type TileFacts, type TileTask } from './tile-policy.ts';
import { TileWork, type TileWorkOptions } from './tile-work.ts';

export interface TileSchedulerOptions
  extends Omit<TileWorkOptions, 'metrics'>,
    Pick<ExpiryClockOptions, 'keptIn'> {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  readonly registry?: Registry;
}

/** Polling interval while there is no work. */
const PASS_MS = 1000;
/**
 * After each pass the scheduler idles for this multiple of the pass's duration, so scanning a large
 * number of tiles takes at most 2% of the time.
 */
const PASS_IDLE_FACTOR = 49;
/** Delay before a failed task is retried. */
const RETRY_MS = 30_000;
/** How long a generation's time extent is cached. Computing it scans all its series. */
const EXTENT_MS = 10_000;

/** Task kinds, most urgent first. */
const URGENCY: readonly TileTask['kind'][] = [
  'expire',
  'forget',
  'seal',
  'cut',
  'divide',
  'merge',
  'compact',
];
const LOW_PRIORITY: ReadonlySet<WorkKind> = new Set<WorkKind>(['divide', 'merge', 'compact']);

interface GenerationStats {
  readonly sinceNanos: bigint;
  readonly sinceElapsedMs: number;
  readonly sinceRows: number;
  extent: TimeExtent | undefined;
  extentMs: number;
  extentRows: number;
}

export class TileScheduler {
  readonly #options: TileSchedulerOptions;
  readonly #work: TileWork;
  readonly #metrics: TileTaskMetrics | undefined;
  readonly #expiry: ExpiryClock;
  readonly #watched = new Set<TileId>();
  readonly #stats = new Map<GenerationId, GenerationStats>();
  readonly #retryMs = new Map<TileId, number>();
  #throttledUntilMs = 0;
  #isUnderPressure = false;
  #unsubscribe: (() => void) | undefined;
  readonly #tasks = new SerialQueue();
  readonly #passes: BackgroundTask;
  #isStopped = false;

  constructor(options: TileSchedulerOptions) {
    this.#options = options;
    this.#expiry = new ExpiryClock(options);
    this.#passes = new BackgroundTask({
      timers: options.timers,
      intervalMs: PASS_MS,
      run: () => this.#passInBackground(),
    });
    const usage = () => ({
      tiles: options.catalog.state.tiles.tileCount,
      watched: this.#watched.size,
      kept: this.#expiry.keptTiles,
      clockAheadMs: this.#expiry.aheadMs(),
      oldestMs: this.#oldestMs(),
    });
    this.#metrics = options.registry && tileTaskMetrics(options.registry, usage);
    this.#work = new TileWork({ ...options, metrics: this.#metrics });
  }

  #oldestMs(): number {
    const { clock, memory } = this.#options;
    const nowMs = clock.elapsedMs();
    let sinceMs = nowMs;
    for (const [generation, stats] of this.#stats) {
      const hasRows = (memory.usageOf(generation)?.rows ?? 0) > 0;
      if (hasRows) sinceMs = Math.min(sinceMs, stats.sinceElapsedMs);
    }
    return nowMs - sinceMs;
  }

  start(): void {
    const { catalog } = this.#options;
    for (const table of catalog.state.tables.keys()) {
      for (const tile of catalog.state.tiles.within(table)) {
        this.#watched.add(tile.id);
        for (const generation of generationsOf(tile)) this.#statsOf(generation);
      }
    }
    this.#unsubscribe = catalog.onChange((change) => this.#follow(change));
    void this.#queue(() => this.#expiry.open(() => this.#newestStoredMs()));
    // A crash between a seal and the WAL truncation leaves obsolete entries.
    this.#trimInBackground();
    this.#passes.start();
  }

  /** Stops after the current task. Remaining work resumes at the next startup. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#unsubscribe?.();
    await this.#passes.stop();
    await this.#tasks.drained();
    await this.#options.sealer.stop();
  }

  /** Runs all due tasks now, without throttling. For callers that have just moved the clock. */
  settle(): Promise<void> {
    return this.#queue(async () => {
      this.#watchAll();
      this.#throttledUntilMs = 0;
      this.#retryMs.clear();
      // Cached extents may be stale.
      for (const stats of this.#stats.values()) stats.extentRows = -1;
      while (!this.#isStopped && (await this.#pass({ rests: false })));
    });
  }

  /** Seals replayed rows to free memory, when WAL replay finds more rows than fit. */
  makeSpace(): Promise<void> {
    return this.#queue(async () => {
      this.#watchAll();
      // The latest pass may have read the rows that a tile was waiting for.
      this.#retryMs.clear();
      while (!this.#isStopped && (await this.#flushUnderPressure()));
    });
  }

  /**
   * Runs `work` on the maintenance queue, after the most urgent pending task. Tasks that only speed
   * up queries are deferred, because they would replace the same objects.
   */
  between<T>(work: (tiles: TileWork) => Promise<T>): Promise<T> {
    void this.#queue(async () => {
      this.#throttledUntilMs = Math.max(
        this.#throttledUntilMs,
        this.#options.clock.elapsedMs() + PASS_MS,
      );
      if (!this.#isStopped) await this.#pass({ rests: true });
    });
    return new Promise((resolve, reject) => {
      void this.#queue(async () => {
        if (this.#isStopped) reject(new RunFailure('cancelled', 'the server stops'));
        else await work(this.#work).then(resolve, reject);
      });
    });
  }

  /** Retires objects that no tile references. */
  retire(objects: readonly TileObject[]): void {
    this.#work.retire(objects);
  }

  /** Runs passes until one finds nothing to do. Resolves with the pause before the next one. */
  async #passInBackground(): Promise<number> {
    const { clock } = this.#options;
    let idlePassMs = 0;
    if (!this.#tasks.isIdle) return PASS_MS;
    await this.#queue(async () => {
      for (let hasWorked = true; hasWorked && !this.#isStopped; ) {
        const startMs = clock.elapsedMs();
        hasWorked = await this.#pass({ rests: true });
        idlePassMs = clock.elapsedMs() - startMs;
      }
    });
    return Math.max(PASS_MS, idlePassMs * PASS_IDLE_FACTOR);
  }

  #queue(work: () => Promise<void>): Promise<void> {
    return this.#tasks
      .run(work)
      .catch((err) => this.#options.logger.error({ err }, 'tile maintenance pass failed'));
  }

  /** Also watches tiles whose next task depends only on time, such as those due to expire. */
  #watchAll(): void {
    const { state } = this.#options.catalog;
    for (const table of state.tables.values()) {
      const { kept } = horizons({ ...this.#times(), retention: table.retention });
      for (const tile of state.tiles.within(table.id)) {
        if (tile.rectangle.timeHi <= kept || tile.active !== undefined) this.#watched.add(tile.id);
      }
    }
  }

  #follow(change: CatalogChange): void {
    switch (change.kind) {
      case 'table-updated':
        for (const tile of this.#options.catalog.state.tiles.within(change.table.id)) {
          this.#watched.add(tile.id);
        }
        return;
      case 'schema-extended':
      case 'columns-renamed':
      case 'shard-owned':
        return;
      default:
        for (const id of change.tiles.touched) this.#watchWithLower(id);
        for (const { generation } of change.tiles.opened) this.#statsOf(generation);
        for (const generation of change.tiles.dropped) this.#stats.delete(generation);
        // The hot rows of a deleted table are never sealed, so no seal truncates the WAL.
        if (change.kind === 'table-deleted') this.#trimInBackground();
    }
  }

  #trimInBackground(): void {
    void this.#queue(async () => {
      await this.#options.memory.trimLogs();
    });
  }

  /** Watches the tile, and the one below it in time, which may be merged with it. */
  #watchWithLower(id: TileId): void {
    this.#watched.add(id);
    const { tiles } = this.#options.catalog.state;
    const tile = tiles.tile(id);
    if (tile === undefined) return;
    const { spaceLo, timeLo } = tile.rectangle;
    const lower = tiles.at(tile.table, spaceLo, timeLo - 1n);
    if (lower !== undefined) this.#watched.add(lower.id);
  }

  /** Does the most urgent work. Returns false when there is none. */
  async #pass({ rests }: { readonly rests: boolean }): Promise<boolean> {
    if (await this.#flushUnderPressure()) return true;
    await this.#expiry.store();
    this.#watchExpiring();
    const urgent = this.#mostUrgent(rests);
    if (urgent === undefined) return false;
    return await this.#runTask(urgent.tile.id, urgent.need.kind, rests, () =>
      this.#work.run(urgent.tile.id, urgent.need),
    );
  }

  #mostUrgent(rests: boolean): { readonly tile: Tile; readonly need: TileTask } | undefined {
    const { catalog, clock } = this.#options;
    const elapsedMs = clock.elapsedMs();
    const isThrottled = rests && elapsedMs < this.#throttledUntilMs;
    let best: { readonly tile: Tile; readonly need: TileTask } | undefined;
    for (const id of this.#watched) {
      const tile = catalog.state.tiles.tile(id);
      // The tiles of a table that is being restored must stay as they are until it is complete.
      if (tile === undefined || catalog.tableById(tile.table)?.isRestoring) {
        this.#watched.delete(id);
        continue;
      }
      if ((this.#retryMs.get(id) ?? 0) > elapsedMs) continue;
      const isOwned = this.#isOwned(id);
      if (!isOwned && generationsOf(tile).length > 0) continue;
      const need = nextTileTask(tile, this.#factsOf(tile));
      if (need === undefined) {
        // Deleted rows expire by time alone, so such tiles stay watched.
        const isAtRest = generationsOf(tile).length === 0 && tile.deleted === undefined;
        if (isAtRest) this.#watched.delete(id);
        continue;
      }
      if (!isOwned || (isThrottled && LOW_PRIORITY.has(need.kind))) continue;
      if (best === undefined || urgencyOf(need) < urgencyOf(best.need)) best = { tile, need };
    }
    return best;
  }

  #isOwned(id: TileId): boolean {
    return this.#options.isOwned?.(id) ?? true;
  }

  #factsOf(tile: Tile): TileFacts {
    const { catalog, clock, memory, settings } = this.#options;
    const { retention } = assertDefined(catalog.tableById(tile.table), `table ${tile.table}`);
    const usageOf: TileFacts['usageOf'] = (generation) =>
      assertDefined(memory.usageOf(generation), `generation ${generation}`);
    return {
      ...this.#times(),
      retention,
      settings,
      usageOf,
      extentOf: (generation) => this.#extentOf(generation),
      ageOf: (generation) => {
        const { sinceNanos, sinceElapsedMs } = this.#statsOf(generation);
        // The wall clock can be moved manually. The monotonic clock covers backward jumps.
        const passed = BigInt(Math.floor(clock.elapsedMs() - sinceElapsedMs)) * 1_000_000n;
        const byClock = nowNanos(clock) - sinceNanos;
        return byClock > passed ? byClock : passed;
      },
      rateOf: (generation) => {
        const { sinceElapsedMs, sinceRows } = this.#statsOf(generation);
        const seconds = Math.max(1, (clock.elapsedMs() - sinceElapsedMs) / 1000);
        return (usageOf(generation).rows - sinceRows) / seconds;
      },
      neighbourOf: (id) => {
        const above = catalog.state.tiles.mergeable(id);
        return above === undefined ? undefined : catalog.state.tiles.tile(above);
      },
    };
  }

  #statsOf(generation: GenerationId): GenerationStats {
    let stats = this.#stats.get(generation);
    if (stats === undefined) {
      const { clock, memory } = this.#options;
      stats = {
        sinceNanos: nowNanos(clock),
        sinceElapsedMs: clock.elapsedMs(),
        sinceRows: memory.usageOf(generation)?.rows ?? 0,
        extent: undefined,
        extentMs: Number.NEGATIVE_INFINITY,
        extentRows: -1,
      };
      this.#stats.set(generation, stats);
    }
    return stats;
  }

  #extentOf(generation: GenerationId): TimeExtent | undefined {
    const { memory, clock } = this.#options;
    const stats = this.#statsOf(generation);
    const rows = memory.usageOf(generation)?.rows ?? 0;
    const elapsedMs = clock.elapsedMs();
    const isFresh =
      stats.extentRows === rows ||
      (elapsedMs - stats.extentMs < EXTENT_MS && rows < stats.extentRows * 2);
    if (!isFresh) {
      stats.extent = memory.extentOf(generation);
      stats.extentMs = elapsedMs;
      stats.extentRows = rows;
    }
    return stats.extent;
  }

  #times(): Pick<TileFacts, 'now' | 'expiryNow'> {
    return { now: nowNanos(this.#options.clock), expiryNow: this.#expiry.now() };
  }

  /** Expired tiles are the oldest of their table, so this scans only a few. */
  #watchExpiring(): void {
    const { catalog } = this.#options;
    const { now, expiryNow } = this.#times();
    let keptTiles = 0;
    for (const { id, retention } of catalog.state.tables.values()) {
      const { kept } = horizons({ now, expiryNow, retention });
      const timeHi = horizons({ now, expiryNow: now, retention }).kept as Nanos;
      for (const tile of catalog.state.tiles.within(id, { timeHi })) {
        if (tile.rectangle.timeHi > timeHi || !hasRows(tile)) continue;
        if (tile.rectangle.timeHi <= kept) this.#watched.add(tile.id);
        else keptTiles++;
      }
    }
    this.#expiry.keep(keptTiles);
  }

  /** Returns the newest time of a stored row or of a change of a table. */
  #newestStoredMs(): number | undefined {
    const { catalog, memory } = this.#options;
    const times: number[] = [];
    for (const { id, updatedMs } of catalog.state.tables.values()) {
      times.push(updatedMs);
      for (const tile of catalog.state.tiles.within(id)) {
        const hot = generationsOf(tile).map((one) => memory.extentOf(one)?.newest);
        const newest = [...hot, ...tile.objects.map(({ maxTime }) => maxTime)];
        times.push(...newest.map((nanos) => (nanos === undefined ? 0 : Number(nanos) / 1e6)));
      }
    }
    return times.reduce<number | undefined>((a, b) => Math.max(a ?? b, b), undefined);
  }

  /**
   * Seals the largest generation under memory pressure. If the WAL has grown too long, seals the
   * generation that pins most of it; otherwise a rarely written table would block truncation for
   * all others.
   */
  async #flushUnderPressure(): Promise<boolean> {
    const { memory, settings } = this.#options;
    const { usedBytes, limitBytes } = memory.usage();
    const bound = this.#isUnderPressure ? settings.pressureEnd : settings.pressureBegin;
    this.#isUnderPressure = usedBytes >= limitBytes * bound;
    const tile = this.#isUnderPressure
      ? this.#heaviestTile(({ bytes }) => bytes)
      : this.#heaviestTile(({ logBytes }) => (logBytes > settings.logBytesMax ? logBytes : 0));
    if (tile === undefined) return false;
    return await this.#runTask(tile.id, 'relieve', false, () => this.#work.flushHotRows(tile.id));
  }

  /** Returns the tile with the heaviest generation, or undefined if all weights are zero. */
  #heaviestTile(weightOf: (usage: GenerationUsage) => number): Tile | undefined {
    const { catalog, memory, clock } = this.#options;
    const elapsedMs = clock.elapsedMs();
    let first: Tile | undefined;
    let most = 0;
    for (const id of this.#watched) {
      const tile = catalog.state.tiles.tile(id);
      if (tile === undefined || (this.#retryMs.get(id) ?? 0) > elapsedMs) continue;
      if (!this.#isOwned(id)) continue;
      for (const generation of generationsOf(tile)) {
        const usage = memory.usageOf(generation);
        const weight = usage === undefined ? 0 : weightOf(usage);
        if (weight <= most) continue;
        most = weight;
        first = tile;
      }
    }
    return first;
  }

  async #runTask(
    tile: TileId,
    kind: WorkKind,
    rests: boolean,
    work: () => Promise<void>,
  ): Promise<boolean> {
    const { catalog, clock, logger } = this.#options;
    const startMs = clock.elapsedMs();
    const { tiles } = catalog.state;
    try {
      await work();
      // Back off after a task that changed nothing, or it would be picked again in a busy loop.
      const isChanged = catalog.state.tiles.tile(tile) !== tiles.tile(tile);
      if (isChanged) this.#retryMs.delete(tile);
      else this.#retryMs.set(tile, clock.elapsedMs() + PASS_MS);
      const tookMs = clock.elapsedMs() - startMs;
      this.#metrics?.done(kind, tookMs / 1000);
      logger.info({ tile, kind, ms: Math.round(tookMs) }, 'tile work done');
      if (rests && LOW_PRIORITY.has(kind)) this.#throttledUntilMs = clock.elapsedMs() + tookMs;
    } catch (error) {
      this.#metrics?.failed(kind);
      this.#retryMs.set(tile, clock.elapsedMs() + RETRY_MS);
      logger.error({ err: error, tile, kind }, 'tile work failed; retrying later');
    }
    return true;
  }
}

function hasRows(tile: Tile): boolean {
  return storedIn(tile).length > 0 || generationsOf(tile).length > 0;
}

function urgencyOf({ kind }: TileTask): number {
  return URGENCY.indexOf(kind);
}
