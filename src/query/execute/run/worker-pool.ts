/**
 * A fixed-size pool of *query workers*, the threads that run statements, so that a heavy query
 * never delays write acknowledgements in the main thread. run() executes a whole physical plan,
 * whose result is requested page by page. read() executes a *fragment*, one thread's share of a
 * plan. The caches also have their data decoded here.
 *
 *     run(plan) ───────► the least loaded worker ──► page(), page(), … or cancel()
 *     read(fragment) ──►            "            ──► groups or rows
 *
 * If a worker dies, its runs fail and a replacement is started. A worker that ignores a cancel is
 * also replaced, but may finish its runs. Every snapshot is released exactly once, after its last
 * reader. If the process uses too much memory (memory-watch.ts), the runs with a page in progress
 * are stopped.
 *
 * The pool has no queue. service/statement-pages.ts limits how many statements run concurrently.
 */

import { assertDefined } from '../../../base/assert.ts';
import {
  GIVE_WAY_MS_MAX,
  WORKER_POOL_STOP_MS_MAX,
  WORKERS_RETIRED_MAX,
} from '../../../base/limits/query.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { Logger } from '../../../host/logger.ts';
import type { MemoryBudget } from '../../../host/memory/memory-budget.ts';
import type { ProcessMemory } from '../../../host/memory/process-memory.ts';
import type { Timers } from '../../../host/timers.ts';
import type { PinObject } from '../../../magnetic/api.ts';
import type { LentMemory, MemoryStore, TileImage } from '../../../memory/api.ts';
import type { DecodableObject, Subplan } from '../../../operators/api.ts';
import type { ColumnImage, PackRequest, ReadRequest, ReadResult } from '../../../scan/api.ts';
import type { PhysicalPlan } from '../../physical/physical-plan.ts';
import type { Attempt } from '../../results/pages.ts';
import { MemoryWatch } from './memory-watch.ts';
import type { WorkerPoolMetrics } from './metrics.ts';
import { QueryWorker } from './query-worker.ts';
import type { Work } from './thread-run.ts';
import type { WorkerSettings } from './worker-protocol.ts';

export interface WorkerPoolSettings extends Omit<WorkerSettings, 'tempDir' | 'memoryCeiling'> {
  /**
   * An existing directory. Each worker has its own subdirectory, because engines would overwrite
   * each other's files.
   */
  readonly spillDir: string;
}

export interface WorkerPoolOptions {
  readonly workers: number;
  readonly settings: WorkerPoolSettings;
  readonly memory: MemoryStore;
  readonly logger: Logger;
  readonly timers: Timers;
  readonly processMemory: ProcessMemory;
  readonly budget: Pick<MemoryBudget, 'limitBytes' | 'reclaim' | 'backgroundBytes'>;
  readonly metrics: WorkerPoolMetrics;
  /** The module that the threads run, for tests. */
  readonly module?: URL;
}

const RESTART_MS = 5000;
const GIVE_WAY_POLL_MS = 10;
/** A fragment returns one page of unlimited size. */
const WHOLE = { rowsMax: Number.POSITIVE_INFINITY, bytesMax: Number.POSITIVE_INFINITY };

/** The subset of WorkerPool that runs statements, so that tests can substitute it. */
export type QueryPool = Pick<WorkerPool, 'workers' | 'summaryBytesMax' | 'run'>;

export class WorkerPool {
  readonly #options: WorkerPoolOptions;
  readonly #watch: MemoryWatch;
  readonly #workers: QueryWorker[] = [];
  /** Workers that were replaced and have not ended yet. */
  readonly #retired = new Set<QueryWorker>();
  /** Numbers of the pages that are being made, in the order in which they began. */
  readonly #pagesInProgress = new Set<number>();
  #lastPage = 0;
  #started = 0;
  #stopping = false;

  constructor(options: WorkerPoolOptions) {
    this.#options = options;
    this.#watch = this.#newWatch();
    for (let i = 0; i < options.workers; i++) this.#workers.push(this.#newWorker());
  }

  get workers(): number {
    return this.#workers.length;
  }

  /** Whether a worker can take background work while another one stays free for queries. */
  get isIdle(): boolean {
    return this.#workers.filter((worker) => worker.isAlive && worker.making === 0).length > 1;
  }

  /**
   * Makes background work wait for queries. Resolves when no page is in progress, or after a
   * limited time, so that such work also advances under constant load. It always pauses first, to
   * let a prepared statement start.
   */
  async giveWay(): Promise<void> {
    for (let waitedMs = 0; waitedMs < GIVE_WAY_MS_MAX; waitedMs += GIVE_WAY_POLL_MS) {
      await this.#options.timers.sleep(GIVE_WAY_POLL_MS);
      if (this.#pagesInProgress.size === 0 || this.#stopping) return;
    }
  }

  /** Size of each thread's summary cache. */
  get summaryBytesMax(): number {
    return this.#options.settings.summaryBytesMax;
  }

  /** Resolves when every worker can run statements. */
  async started(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.started()));
  }

  /**
   * Starts a plan in a worker. `release` is called once, when the statement's sources are no longer
   * being read. `pinObject` is needed if the run has to fetch files, or keep them on disk, as it
   * reads them.
   */
  run(plan: PhysicalPlan, release: () => void, pinObject?: PinObject): Attempt {
    return this.#start(this.#leastLoaded(), plan, release, pinObject);
  }

  /**
   * Runs a fragment, or another request with a single result. The caller must keep its sources
   * valid until the promise settles, which happens only after the worker has stopped reading them.
   * Resolves with undefined if the fragment gives up, for example on too many groups. Rejects with
   * RunFailure.
   */
  async read(
    fragment: ReadRequest | Subplan,
    signal?: AbortSignal,
    pinObject?: PinObject,
  ): Promise<ReadResult | undefined> {
    const worker = this.#leastLoaded();
    const readers = [`query worker ${this.#workers.indexOf(worker) + 1}`];
    let run: Attempt | undefined;
    const ended = new Promise<void>((resolve) => {
      run = this.#start(worker, fragment, resolve, pinObject);
    });
    const cancel = (): void => run?.cancel();
    signal?.addEventListener('abort', cancel, { once: true });
    try {
      const making = assertDefined(run, 'a run').page(WHOLE);
      if (signal?.aborted) cancel();
      const read = (await making)?.read;
      return read && { ...read, readers };
    } finally {
      signal?.removeEventListener('abort', cancel);
      await ended;
    }
  }

  /**
   * Decodes an object (a Parquet file) for the object cache, into memory that the memory store has
   * lent. Rejects with RunFailure. The worker no longer uses that memory when the promise settles.
   */
  async decode(
    { resident: object }: DecodableObject,
    lent: LentMemory,
    pinObject?: PinObject,
  ): Promise<TileImage> {
    const read = await this.read({ kind: 'decode', object, lent }, undefined, pinObject);
    return assertDefined(read?.tiles[0]?.image, 'the image of an object');
  }

  /** Packs a column for the column cache. Rejects with RunFailure. */
  async pack(request: PackRequest, pinObject?: PinObject): Promise<ColumnImage> {
    return assertDefined(
      (await this.read(request, undefined, pinObject))?.column,
      'the image of a column',
    );
  }

  #start(worker: QueryWorker, work: Work, release: () => void, pinObject?: PinObject): Attempt {
    const run = worker.start(work, release, pinObject);
    return {
      page: (request) => this.#counted(worker.page(run, request)),
      cancel: () => worker.cancel(run),
    };
  }

  /** Ends the threads. The time is limited, so that a thread that hangs cannot block the server. */
  async stop(): Promise<void> {
    this.#stopping = true;
    this.#watch.stop();
    const workers = this.#allWorkers();
    const stopped = Promise.all(workers.map((worker) => worker.stop()));
    let stopTimer = (): void => {};
    const timeUp = new Promise<'late'>((resolve) => {
      stopTimer = this.#options.timers.after(WORKER_POOL_STOP_MS_MAX, () => resolve('late'));
    });
    if ((await Promise.race([stopped, timeUp])) === 'late') {
      this.#options.logger.error('query workers did not stop in time; leaving them');
    }
    stopTimer();
  }

  /** Lists the page as in progress until it settles, for the memory watch and for giveWay(). */
  async #counted<Page>(page: Promise<Page>): Promise<Page> {
    const number = ++this.#lastPage;
    this.#pagesInProgress.add(number);
    try {
      return await page;
    } finally {
      this.#pagesInProgress.delete(number);
    }
  }

  /**
   * Returns the worker with the fewest pages in progress, breaking ties by the fewest open runs.
   * Returns a dead worker only if all are dead, so that the run fails immediately.
   */
  #leastLoaded(): QueryWorker {
    const alive = this.#workers.filter((worker) => worker.isAlive);
    const candidates = alive.length > 0 ? alive : this.#workers;
    return candidates.reduce((best, worker) => {
      return (worker.making - best.making || worker.runs - best.runs) < 0 ? worker : best;
    });
  }

  #newWatch(): MemoryWatch {
    const { settings, memory, processMemory, budget, timers, metrics, workers } = this.#options;
    return new MemoryWatch({
      process: processMemory,
      timers,
      queryBytesMax: workers * settings.memoryBytesMax,
      accountedBytes: () => memory.usage().reservedBytes + budget.backgroundBytes(),
      budget,
      pages: {
        oldest: () => this.#pagesInProgress.values().next().value,
        newest: () => this.#lastPage,
      },
      onChecked: (bytes) => metrics.memory.set(bytes),
      onExceeded: (bytes) => this.#stopForMemory(bytes),
    });
  }

  #stopForMemory(bytes: number): void {
    const stopped = sumOf(this.#allWorkers(), (worker) => worker.stopActiveRuns('out-of-memory'));
    this.#options.metrics.memoryStops.inc(stopped);
    this.#options.logger.error({ bytes, stopped }, 'queries hold too much memory; stopping them');
  }

  #allWorkers(): readonly QueryWorker[] {
    return [...this.#workers, ...this.#retired];
  }

  #newWorker(): QueryWorker {
    const { spillDir, ...settings } = this.#options.settings;
    const worker = new QueryWorker({
      settings: {
        ...settings,
        tempDir: `${spillDir}/${++this.#started}`,
        memoryCeiling: this.#watch.ceiling,
      },
      slabFeed: this.#options.memory.createSlabFeed(),
      timers: this.#options.timers,
      ...(this.#options.module && { module: this.#options.module }),
      onLate: () => this.#retire(worker),
      onExit: (error, died) => {
        if (!this.#retired.delete(worker)) this.#replace(worker, error, died);
      },
    });
    return worker;
  }

  /**
   * Replaces a worker that has ignored a cancel. If too many retired workers are still running, it
   * stays in the pool instead, and continues to get runs.
   */
  #retire(worker: QueryWorker): void {
    const index = this.#workers.indexOf(worker);
    if (this.#stopping || index < 0 || this.#retired.size >= WORKERS_RETIRED_MAX) return;
    this.#options.logger.error('query worker ignored a cancellation; starting another');
    this.#retired.add(worker);
    this.#workers[index] = this.#newWorker();
    worker.retire();
  }

  /**
   * Replaces a worker that has died. If it died while starting, the next one probably would too, so
   * that one is started after a delay.
   */
  #replace(worker: QueryWorker, error: Error | undefined, died: 'starting' | 'running'): void {
    if (this.#stopping) return;
    this.#options.logger.error({ err: error, died }, 'query worker ended; starting another');
    const succeed = (): void => {
      if (!this.#stopping) this.#workers[this.#workers.indexOf(worker)] = this.#newWorker();
    };
    if (died === 'running') succeed();
    else this.#options.timers.after(RESTART_MS, succeed);
  }
}
