/**
 * Schedules tile maintenance: picks each tile's next task (tile-policy.ts) and runs it
 * (tile-work.ts), one task at a time.
 *
 *   watched   tiles that have hot rows, changed recently, or are about to expire
 *   survey    queue the tiles that have the most urgent tasks; sleep if there are none. It
 *             looks at all watched tiles once a second, and in between only at the candidates
 *   pass      run the task of the next queued tile; survey again when the queue is empty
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
import type { Nanos, TileId } from '../base/brand.ts';
import { SerialQueue } from '../base/serial-queue.ts';
import type { CatalogChange } from '../catalog/api.ts';
import { BackgroundTask } from '../host/background-task.ts';
import { type Clock, nowNanos } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import type { Registry } from '../host/metrics.ts';
import type { Timers } from '../host/timers.ts';
import type { GenerationUsage } from '../memory/api.ts';
import { RunFailure } from '../scan/api.ts';
import { generationsOf, storedIn, type Tile, type TileObject } from '../tiles/api.ts';
import { ExpiryClock, type ExpiryClockOptions } from './expiry-clock.ts';
import { GenerationStats } from './generation-stats.ts';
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
/**
 * A survey queues one tile for this many that have a task. The cost of finding a task thus does not
 * grow with the backlog, and with a small one the most urgent task is always next.
 */
const TILES_PER_QUEUED = 100;
/** Delay before a failed task is retried. */
const RETRY_MS = 30_000;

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

/** What the choice of a task depends on besides its tile. */
interface Situation extends Pick<TileFacts, 'now' | 'expiryNow'> {
  readonly elapsedMs: number;
  /** Whether tasks that only speed up queries have to wait. */
  readonly isThrottled: boolean;
}

export class TileScheduler {
  readonly #options: TileSchedulerOptions;
  readonly #work: TileWork;
  readonly #metrics: TileTaskMetrics | undefined;
  readonly #expiry: ExpiryClock;
  readonly #watched = new Set<TileId>();
  readonly #stats: GenerationStats;
  readonly #retryMs = new Map<TileId, number>();
  /** The watched tiles that had a task at their last survey, or have changed since. */
  readonly #candidates = new Set<TileId>();
  /** The next tiles to work on. The most urgent comes last. */
  #queued: TileId[] = [];
  /** Until then, surveys look only at the candidates. */
  #fullSurveyMs = Number.NEGATIVE_INFINITY;
  /** The number of tiles that have a task. */
  #due = 0;
  #throttledUntilMs = 0;
  #isUnderPressure = false;
  #unsubscribe: (() => void) | undefined;
  readonly #tasks = new SerialQueue();
  readonly #passes: BackgroundTask;
  #isStopped = false;

  constructor(options: TileSchedulerOptions) {
    this.#options = options;
    this.#stats = new GenerationStats(options);
    this.#expiry = new ExpiryClock(options);
    this.#passes = new BackgroundTask({
      timers: options.timers,
      intervalMs: PASS_MS,
      run: () => this.#passInBackground(),
    });
    const usage = () => ({
      tiles: options.catalog.state.tiles.tileCount,
      watched: this.#watched.size,
      due: this.#due,
      kept: this.#expiry.keptTiles,
      clockAheadMs: this.#expiry.aheadMs(),
      oldestMs: this.#stats.oldestMs(),
    });
    this.#metrics = options.registry && tileTaskMetrics(options.registry, usage);
    this.#work = new TileWork({ ...options, metrics: this.#metrics });
  }

  start(): void {
    const { catalog } = this.#options;
    for (const table of catalog.state.tables.keys()) {
      for (const tile of catalog.state.tiles.resident(table)) {
        this.#watch(tile.id);
        for (const generation of generationsOf(tile)) this.#stats.track(generation);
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
      this.#stats.expireExtents();
      this.#fullSurveyMs = Number.NEGATIVE_INFINITY;
      while (!this.#isStopped && (await this.#pass({ rests: false })));
    });
  }

  /** Seals replayed rows to free memory, when WAL replay finds more rows than fit. */
  makeSpace(): Promise<void> {
    return this.#queue(async () => {
      this.#watchAll();
      // The latest pass may have read the rows that a tile was waiting for.
      this.#retryMs.clear();
      while (!this.#isStopped && (await this.#flushUnderPressure({ checksLog: true })));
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
    const { now, expiryNow } = this.#times();
    for (const table of state.tables.values()) {
      const { kept } = horizons({ now, expiryNow, retention: table.retention });
      for (const tile of state.tiles.resident(table.id)) {
        if (tile.rectangle.timeHi <= kept || tile.active !== undefined) this.#watch(tile.id);
      }
    }
  }

  #follow(change: CatalogChange): void {
    switch (change.kind) {
      case 'table-updated':
        for (const tile of this.#options.catalog.state.tiles.resident(change.table.id)) {
          this.#watch(tile.id);
        }
        return;
      case 'schema-extended':
      case 'columns-renamed':
      case 'shards-added':
      case 'shard-owned':
        return;
      default:
        for (const id of change.tiles.touched) this.#watchWithLower(id);
        for (const { generation } of change.tiles.opened) this.#stats.track(generation);
        for (const generation of change.tiles.dropped) this.#stats.forget(generation);
        // The hot rows of a deleted table are never sealed, so no seal truncates the WAL.
        if (change.kind === 'table-deleted') this.#trimInBackground();
    }
  }

  #trimInBackground(): void {
    void this.#queue(async () => {
      await this.#options.memory.trimLogs();
    });
  }

  #watch(id: TileId): void {
    this.#watched.add(id);
    this.#candidates.add(id);
  }

  /** Watches the tile, and the one below it in time, which may be merged with it. */
  #watchWithLower(id: TileId): void {
    this.#watch(id);
    const { tiles } = this.#options.catalog.state;
    const tile = tiles.tile(id);
    if (tile === undefined) return;
    const { spaceLo, timeLo } = tile.rectangle;
    const lower = tiles.at(tile.table, spaceLo, timeLo - 1n);
    if (lower !== undefined) this.#watch(lower.id);
  }

  /** Does the most urgent work. Returns false when there is none. */
  async #pass({ rests }: { readonly rests: boolean }): Promise<boolean> {
    const { clock } = this.#options;
    const isFull = clock.elapsedMs() >= this.#fullSurveyMs;
    if (await this.#flushUnderPressure({ checksLog: isFull })) return true;
    if (isFull) {
      await this.#expiry.store();
      this.#watchExpiring();
      this.#survey(this.#watched, rests);
      this.#fullSurveyMs = clock.elapsedMs() + PASS_MS;
    } else if (this.#queued.length === 0) this.#survey(this.#candidates, rests);
    const id = this.#queued.pop();
    if (id === undefined) {
      this.#fullSurveyMs = Number.NEGATIVE_INFINITY;
      return false;
    }
    this.#due -= 1;
    // The tile may have changed since the survey.
    const task = this.#taskOf(id, this.#situation(rests));
    if (task === undefined) return true;
    return await this.#runTask(id, task.kind, rests, () => this.#work.run(id, task));
  }

  #survey(tiles: ReadonlySet<TileId>, rests: boolean): void {
    const situation = this.#situation(rests);
    const byUrgency = URGENCY.map((): TileId[] => []);
    for (const id of tiles) {
      const task = this.#taskOf(id, situation);
      if (task === undefined) this.#candidates.delete(id);
      else byUrgency[URGENCY.indexOf(task.kind)]!.push(id);
    }
    const due = byUrgency.flat();
    for (const id of due) this.#candidates.add(id);
    this.#due = due.length;
    this.#queued = due.slice(0, Math.ceil(due.length / TILES_PER_QUEUED)).reverse();
  }

  #situation(rests: boolean): Situation {
    const elapsedMs = this.#options.clock.elapsedMs();
    return {
      ...this.#times(),
      elapsedMs,
      isThrottled: rests && elapsedMs < this.#throttledUntilMs,
    };
  }

  /** Returns the task that may run on a tile now. Stops watching a tile that is at rest. */
  #taskOf(id: TileId, situation: Situation): TileTask | undefined {
    const { catalog } = this.#options;
    const tile = catalog.state.tiles.tile(id);
    // The tiles of a table that is being restored must stay as they are until it is complete.
    if (tile === undefined || catalog.tableById(tile.table)?.isRestoring) {
      this.#watched.delete(id);
      return undefined;
    }
    if ((this.#retryMs.get(id) ?? 0) > situation.elapsedMs) return undefined;
    const isOwned = this.#isOwned(id);
    if (!isOwned && generationsOf(tile).length > 0) return undefined;
    const task = nextTileTask(tile, this.#factsOf(tile, situation));
    if (task === undefined) {
      // Deleted rows expire by time alone, so such tiles stay watched.
      const isAtRest = generationsOf(tile).length === 0 && tile.deleted === undefined;
      if (isAtRest) this.#watched.delete(id);
      return undefined;
    }
    return isOwned && !(situation.isThrottled && LOW_PRIORITY.has(task.kind)) ? task : undefined;
  }

  #isOwned(id: TileId): boolean {
    return this.#options.isOwned?.(id) ?? true;
  }

  #factsOf(tile: Tile, { now, expiryNow }: Situation): TileFacts {
    const { catalog, memory, settings } = this.#options;
    const { retention } = assertDefined(catalog.tableById(tile.table), `table ${tile.table}`);
    const usageOf: TileFacts['usageOf'] = (generation) =>
      assertDefined(memory.usageOf(generation), `generation ${generation}`);
    return {
      now,
      expiryNow,
      retention,
      settings,
      usageOf,
      extentOf: (generation) => this.#stats.extentOf(generation),
      ageOf: (generation) => this.#stats.ageOf(generation, now),
      rateOf: (generation) => this.#stats.rateOf(generation),
      neighbourOf: (id) => {
        const above = catalog.state.tiles.mergeable(id);
        return above === undefined ? undefined : catalog.state.tiles.tile(above);
      },
    };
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
      for (const tile of catalog.state.tiles.resident(id, { timeHi })) {
        if (tile.rectangle.timeHi > timeHi || !hasRows(tile)) continue;
        if (tile.rectangle.timeHi <= kept) this.#watch(tile.id);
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
      for (const tile of catalog.state.tiles.resident(id)) {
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
  async #flushUnderPressure({ checksLog }: { readonly checksLog: boolean }): Promise<boolean> {
    const { memory, settings } = this.#options;
    const bound = this.#isUnderPressure ? settings.pressureEnd : settings.pressureBegin;
    this.#isUnderPressure = memory.isFull(bound);
    if (!this.#isUnderPressure && !checksLog) return false;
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
