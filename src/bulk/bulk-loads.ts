/**
 * The threads and the memory that the bulk loads of a process share. Both exist only while large
 * loads are running. The threads have a low priority, and are separate from the one that seals the
 * memory store, so that live writes never wait for a load.
 */
import type { Counter } from 'prom-client';
import {
  BULK_IDLE_MS,
  BULK_LOADS_AT_ONCE_MAX,
  BULK_MEMORY_BYTES_PER_THREAD,
  BULK_ROWS_MIN,
  BULK_RUN_BYTES_MAX,
  BULK_RUN_MEMORY_SHARE,
  BULK_THREADS_MAX,
} from '../base/limits/bulk.ts';
import type { MemoryConsumers } from '../host/memory/memory-budget.ts';
import type { Registry } from '../host/metrics/metrics.ts';
import { BatchSeries } from '../ingest/api.ts';
import type { BulkDeps, LoadSealer } from './load-context.ts';
import { bulkRowCounter } from './metrics.ts';

export interface BulkLimits {
  readonly threads: number;
  readonly runBytesMax: number;
  /** A load with fewer rows takes the write path. */
  readonly rowsMin: number;
}

export function bulkLimits(processBytesMax: number, cpus: number): BulkLimits {
  const affordable = Math.floor(processBytesMax / BULK_MEMORY_BYTES_PER_THREAD);
  return {
    threads: Math.max(1, Math.min(affordable, cpus, BULK_THREADS_MAX)),
    runBytesMax: Math.min(BULK_RUN_BYTES_MAX, Math.floor(processBytesMax * BULK_RUN_MEMORY_SHARE)),
    rowsMin: BULK_ROWS_MIN,
  };
}

export interface BulkLoadsOptions extends BulkDeps {
  readonly limits: BulkLimits;
  /** `thread` counts from 0. */
  readonly startSealer: (thread: number) => LoadSealer;
  readonly registry?: Registry;
  readonly memoryBudget?: MemoryConsumers;
}

/** The right of one load to use the threads, with its share of the memory. */
export interface LoadLease {
  readonly threads: number;
  /** Resolves with the memory for a run. It waits while the load has one more than there are threads. */
  takeMemory(): Promise<SharedArrayBuffer>;
  giveBack(memory: SharedArrayBuffer): void;
  count(rows: Readonly<Record<'written' | 'repeated' | 'left_over', number>>): void;
  release(): void;
}

interface Thread {
  readonly sealer: LoadSealer;
  jobs: number;
}

export class BulkLoads {
  readonly deps: BulkDeps;
  readonly limits: BulkLimits;
  readonly batchSeries = new BatchSeries();
  /** Runs each job on the thread that has the fewest. */
  readonly sealer: LoadSealer;
  readonly #options: BulkLoadsOptions;
  readonly #rows: Counter<'outcome'>;
  readonly #threads: Thread[] = [];
  /** Shared memory is freed only when every thread has collected its garbage, so it is reused. */
  readonly #spareMemory: SharedArrayBuffer[] = [];
  #memoryBytes = 0;
  #leases = 0;
  #cancelIdling = (): void => {};
  #isStopped = false;

  constructor(options: BulkLoadsOptions) {
    this.#options = options;
    this.deps = options;
    this.limits = options.limits;
    this.sealer = {
      seal: (job, pinObject) => this.#run((sealer) => sealer.seal(job, pinObject)),
      spill: (job) => this.#run((sealer) => sealer.spill(job)),
      stop: () => this.stop(),
    };
    this.#rows = bulkRowCounter(options.registry);
    options.memoryBudget?.add({ name: 'bulk_loads', bytes: () => this.#memoryBytes });
  }

  /** Returns undefined while too many other loads have one. */
  lease(): LoadLease | undefined {
    if (this.#leases === BULK_LOADS_AT_ONCE_MAX || this.#isStopped) return undefined;
    this.#leases++;
    this.#cancelIdling();
    const { threads } = this.limits;
    let taken = 0;
    let waiting: ((memory: SharedArrayBuffer) => void) | undefined;
    return {
      threads,
      takeMemory: () =>
        new Promise((resolve) => {
          if (taken > threads) waiting = resolve;
          else resolve(this.#memory());
          taken++;
        }),
      giveBack: (memory) => {
        taken--;
        if (waiting) waiting(memory);
        else this.#spareMemory.push(memory);
        waiting = undefined;
      },
      count: (rows) => {
        for (const [outcome, count] of Object.entries(rows)) this.#rows.inc({ outcome }, count);
      },
      release: () => {
        if (--this.#leases > 0 || this.#isStopped) return;
        this.#cancelIdling = this.deps.timers.after(BULK_IDLE_MS, () => void this.#free());
      },
    };
  }

  /** Resolves when the running jobs have ended. Later ones fail. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancelIdling();
    await this.#free();
  }

  #memory(): SharedArrayBuffer {
    if (this.#spareMemory.length === 0) this.#memoryBytes += this.limits.runBytesMax;
    return this.#spareMemory.pop() ?? new SharedArrayBuffer(this.limits.runBytesMax);
  }

  async #run<T>(job: (sealer: LoadSealer) => Promise<T>): Promise<T> {
    if (this.#isStopped) throw new Error('the threads of bulk loads were stopped');
    const threads = this.#threads;
    if (threads.length < this.limits.threads && threads.every(({ jobs }) => jobs > 0))
      threads.push({ sealer: this.#options.startSealer(threads.length), jobs: 0 });
    const thread = threads.reduce((best, each) => (each.jobs < best.jobs ? each : best));
    thread.jobs++;
    return await job(thread.sealer).finally(() => thread.jobs--);
  }

  async #free(): Promise<void> {
    this.#memoryBytes -= this.#spareMemory.splice(0).length * this.limits.runBytesMax;
    await Promise.all(this.#threads.splice(0).map(({ sealer }) => sealer.stop()));
  }
}
