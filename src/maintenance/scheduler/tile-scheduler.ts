/**
 * Runs tile maintenance: takes the next task that is due (due-tiles.ts) and executes it
 * (tile-work.ts). A process runs one task at a time, because it has one sealing thread. Mutations
 * and erasures queue their steps between the tasks. With workers, each compacts another tile.
 *
 * A flush under memory pressure precedes all other tasks. Those that only speed up queries (divide,
 * merge, join, compact, retile) are limited to a 50% duty cycle. After a failure, a tile is skipped
 * for a while; its rows stay where they are, so nothing is lost (failing-tiles.ts).
 */

import type { Nanos, TileId } from '../../base/brand.ts';
import { SerialQueue } from '../../base/concurrency/serial-queue.ts';
import { BackgroundTask } from '../../host/background-task.ts';
import type { Clock } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import type { Registry } from '../../host/metrics/metrics.ts';
import type { Timers } from '../../host/timers.ts';
import { RunFailure } from '../../operators/api.ts';
import { generationsOf, type TileObject } from '../../tiles/api.ts';
import { ExpiryClock, type ExpiryClockOptions } from '../expiry/expiry-clock.ts';
import { type TileTaskMetrics, tileTaskMetrics, type WorkKind } from '../metrics.ts';
import { DueTiles } from './due-tiles.ts';
import { FailingTiles } from './failing-tiles.ts';
import { JoinAbandoned, TileWork, type TileWorkOptions } from './tile-work.ts';

export interface TileSchedulerOptions
  extends Omit<TileWorkOptions, 'metrics'>,
    Pick<ExpiryClockOptions, 'keptIn'> {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  readonly registry?: Registry;
  /** Shared with ingest, which asks it before a write. */
  readonly failing?: FailingTiles;
  /** Resolves with a time that is known to have passed, for a process that has not kept its own. */
  readonly lastKnownMs?: () => Promise<number | undefined>;
}

/** Pause while there is no work. */
const PASS_MS = 1000;
/** Delay before a failed task is retried. */
const RETRY_MS = 30_000;
/** If workers decline or fail, a flush may have to wait until this process has run them all. */
const REMOTE_TASKS_MAX = 8;
const LOW_PRIORITY: ReadonlySet<WorkKind> = new Set<WorkKind>([
  'divide',
  'merge',
  'join',
  'compact',
  'retile',
]);

function isForWorkers(kind: WorkKind): boolean {
  return kind === 'compact' || kind === 'retile';
}

export class TileScheduler {
  readonly #options: TileSchedulerOptions;
  readonly #work: TileWork;
  readonly #metrics: TileTaskMetrics | undefined;
  readonly #expiry: ExpiryClock;
  readonly #due: DueTiles;
  readonly #failing: FailingTiles;
  #throttledUntilMs = 0;
  #stopWatching: (() => void) | undefined;
  #unsubscribe: (() => void) | undefined;
  readonly #tasks = new SerialQueue();
  readonly #passes: BackgroundTask;
  #isStopped = false;

  constructor(options: TileSchedulerOptions) {
    this.#options = options;
    this.#expiry = new ExpiryClock(options);
    this.#failing = options.failing ?? new FailingTiles(options);
    this.#due = new DueTiles({
      ...options,
      expiry: this.#expiry,
      isOwned: options.isOwned ?? (() => true),
      onIdle: (tile) => this.#failing.forget(tile),
      onError: (tile, err) => {
        this.#due.backOff(tile, RETRY_MS);
        options.logger.error({ err, tile }, 'tile maintenance pass failed');
      },
    });
    this.#passes = new BackgroundTask({
      timers: options.timers,
      intervalMs: PASS_MS,
      run: () => this.#passInBackground(),
    });
    const usage = () => ({
      ...this.#due.usage(),
      tiles: options.catalog.state.tiles.tileCount,
      kept: this.#expiry.keptTiles,
      clockAheadMs: this.#expiry.aheadMs(),
    });
    this.#metrics =
      options.registry && tileTaskMetrics(options.registry, usage, () => this.#failing.byTable());
    this.#work = new TileWork({ ...options, metrics: this.#metrics });
  }

  start(): void {
    this.#stopWatching ??= this.#due.watch();
    this.#unsubscribe = this.#options.catalog.onChange((change) => {
      // The hot rows of a deleted table are never sealed, so no seal truncates the WAL.
      if (change.kind === 'table-deleted') this.#trimInBackground();
      // A move waits for the seals of the generations that it freezes, while its account is paused.
      const isFrozen = 'tiles' in change && change.tiles.frozen.length > 0;
      if (isFrozen && this.#options.catalog.state.placements.size > 0)
        void this.#queue(async () => void (this.#isStopped || (await this.#pass({ rests: true }))));
    });
    void this.#queue(() => this.#expiry.open(this.#options.lastKnownMs));
    // A crash between a seal and the WAL truncation leaves obsolete entries.
    this.#trimInBackground();
    this.#passes.start();
  }

  /** Stops after the current task. Remaining work resumes at the next startup. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#options.remote?.stop();
    this.#stopWatching?.();
    this.#unsubscribe?.();
    await this.#passes.stop();
    await this.#tasks.drained();
    await this.#options.sealer.stop();
  }

  /** Runs all due tasks now, without throttling. For callers that have just moved the clock. */
  settle(): Promise<void> {
    return this.#queue(async () => {
      if (this.#isStopped) return;
      this.#stopWatching ??= this.#due.watch();
      this.#throttledUntilMs = 0;
      this.#due.hurry();
      while (!this.#isStopped && ((await this.#pass({ rests: false })) || this.#due.isBehind));
    });
  }

  /** Returns the time by which rows expire (maintenance/expiry/expiry-clock.ts). */
  trustedNow(): Nanos {
    return this.#expiry.now();
  }

  /** Seals replayed rows to free memory, when WAL replay finds more rows than fit. */
  makeSpace(): Promise<void> {
    return this.#queue(async () => {
      // The latest pass may have read the rows that a tile was waiting for.
      this.#due.hurry();
      this.#due.weighAll();
      while (!this.#isStopped && (await this.#flushEarly()));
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

  /** Whether the last seal of the tile has failed. It is retried in the background. */
  cannotSeal(tile: TileId): boolean {
    return this.#failing.cannotSeal(tile);
  }

  /** Makes the tile's hot rows independent of the WAL's current entries. Resolves with success. */
  logAgain(tile: TileId): Promise<boolean> {
    return this.between(() => this.#logAgain(tile));
  }

  /** Retires objects that no tile references. */
  retire(objects: readonly TileObject[]): void {
    this.#work.objects.retire(objects);
  }

  /** Runs passes until one finds nothing to do. Resolves with the pause before the next one. */
  async #passInBackground(): Promise<number> {
    // Each pass is queued by itself, so that a backlog does not hold up mutations.
    for (let hasWorked = this.#tasks.isIdle; hasWorked && !this.#isStopped;) {
      hasWorked = false;
      await this.#queue(async () => {
        hasWorked = !this.#isStopped && (await this.#pass({ rests: true }));
      });
    }
    if (this.#due.isBehind && this.#tasks.isIdle) return 0;
    const restMs = this.#throttledUntilMs - this.#options.clock.elapsedMs();
    return restMs > 0 ? Math.min(Math.ceil(restMs), PASS_MS) : PASS_MS;
  }

  #queue(work: () => Promise<void>): Promise<void> {
    return this.#tasks
      .run(work)
      .catch((err) => this.#options.logger.error({ err }, 'tile maintenance pass failed'));
  }

  #trimInBackground(): void {
    void this.#queue(async () => {
      await this.#options.memory.trimLogs();
    });
  }

  /** Runs the next task. Returns false when there is none. */
  async #pass({ rests }: { readonly rests: boolean }): Promise<boolean> {
    await this.#expiry.store();
    this.#due.update();
    if (await this.#flushEarly()) return true;
    const isThrottled = rests && this.#options.clock.elapsedMs() < this.#throttledUntilMs;
    const next = this.#due.nextTask((kind) => !(isThrottled && LOW_PRIORITY.has(kind)));
    if (next === undefined) return false;
    const workers = isForWorkers(next[1].kind)
      ? (this.#options.remote?.idleWorkers.length ?? 0)
      : 0;
    const tasks = [next];
    while (tasks.length < Math.min(workers, REMOTE_TASKS_MAX)) {
      const further = this.#due.nextTask(isForWorkers);
      if (further === undefined) break;
      tasks.push(further);
    }
    await Promise.all(
      tasks.map(([id, task]) =>
        this.#runTask(id, task.kind, rests && workers === 0, async () => {
          // A cut holds writes, which must not wait while the metadata log elects a leader.
          if (task.kind === 'cut') await this.#options.catalog.catchUp();
          await this.#work.run(id, task);
        }),
      ),
    );
    return true;
  }

  /** Returns false unless memory or a WAL is too full, and there is a tile to seal. */
  async #flushEarly(): Promise<boolean> {
    const id = this.#due.nextFlush();
    if (id === undefined) return false;
    await this.#runTask(id, 'relieve', false, () => this.#work.flushHotRows(id));
    return true;
  }

  async #runTask(
    tile: TileId,
    kind: WorkKind,
    rests: boolean,
    work: () => Promise<void>,
  ): Promise<void> {
    const { catalog, clock, logger } = this.#options;
    const startMs = clock.elapsedMs();
    const before = catalog.state.tiles.tile(tile);
    try {
      await work();
      // Back off after a task that changed nothing, or it would be picked again in a busy loop.
      if (catalog.state.tiles.tile(tile) === before) this.#due.backOff(tile, PASS_MS);
      else this.#failing.succeeded(tile, kind);
      const tookMs = clock.elapsedMs() - startMs;
      this.#metrics?.done(kind, tookMs / 1000);
      logger.info({ tile, kind, ms: Math.round(tookMs) }, 'tile work done');
      if (rests && LOW_PRIORITY.has(kind)) this.#throttledUntilMs = clock.elapsedMs() + tookMs;
    } catch (error) {
      this.#due.backOff(tile, RETRY_MS);
      if (error instanceof JoinAbandoned) return logger.warn({ tile }, error.message);
      this.#metrics?.failed(kind);
      this.#failing.failed(tile, kind);
      const entry = before && catalog.tableById(before.table);
      const table = entry && `${entry.database}.${entry.name}`;
      logger.error({ err: error, table, tile, kind }, 'tile work failed; retrying later');
      if (this.#failing.isStuck(tile) && this.#keepsLongLog(tile)) await this.#logAgain(tile);
    }
  }

  #keepsLongLog(id: TileId): boolean {
    const { catalog, memory, settings } = this.#options;
    const tile = catalog.state.tiles.tile(id);
    return (tile === undefined ? [] : generationsOf(tile)).some(
      (generation) => (memory.usageOf(generation)?.logBytes ?? 0) > settings.logBytesMax,
    );
  }

  async #logAgain(tile: TileId): Promise<boolean> {
    const { logger, catalog } = this.#options;
    if (!catalog.compatibility.allows('logging-again')) return false;
    try {
      await this.#work.logAgain(tile);
      logger.info({ tile }, 'rows that cannot be sealed have been logged again');
      return true;
    } catch (err) {
      logger.warn({ err, tile }, 'rows that cannot be sealed could not be logged again');
      return false;
    }
  }
}
