/**
 * Runs batch load tasks that are new, resumed, or left unfinished by a stopped process.
 *
 *   every second: a waiting task and a free slot? ──► run ──► finished | stopped | retry
 *
 * If several processes share the catalog, only one runs the tasks. After a failover, its successor
 * resumes from the last recorded positions.
 */
import { BATCH_LOADS_AT_ONCE_MAX } from '../../base/limits/batch-load.ts';
import type { AccountCatalog, BatchLoadEntry, Catalog } from '../../catalog/api.ts';
import type { Logger } from '../../host/logger.ts';
import type { Registry } from '../../host/metrics/metrics.ts';
import type { BucketsOf } from '../../substrate/buckets/api.ts';
import { JobRunner } from '../job-runner.ts';
import { type BatchLoadCounter, batchLoadCounter } from '../metrics.ts';
import { type LoadDeps, LoadRun } from './load-run.ts';

/** Delay before an aborted run is retried. */
const RETRY_MS = 10_000;
const WAITING: ReadonlySet<string> = new Set(['CREATED', 'IN_PROGRESS', 'PENDING_RESUME']);

export interface BatchLoadSchedulerOptions extends Omit<LoadDeps, 'catalog' | 'buckets'> {
  readonly catalog: Catalog;
  readonly buckets: BucketsOf;
  /** Whether this process runs the tasks. */
  readonly isOurs: () => boolean;
  /** Whether this cell serves the account; by default it serves all. */
  readonly isHere?: (accountId: string) => boolean;
  readonly logger: Pick<Logger, 'info' | 'error'>;
  readonly registry: Registry;
}

export class BatchLoadScheduler {
  readonly #options: BatchLoadSchedulerOptions;
  readonly #ended: BatchLoadCounter;
  readonly #running = new JobRunner(() => this.#poll(), BATCH_LOADS_AT_ONCE_MAX);
  /** When to retry each task, on the monotonic clock. */
  readonly #retryMs = new Map<string, number>();

  constructor(options: BatchLoadSchedulerOptions) {
    this.#options = options;
    this.#ended = batchLoadCounter(options.registry);
  }

  start(): void {
    this.#running.start(this.#options.timers);
  }

  /** Stops the scheduler. Running tasks resume after the next start. */
  stop(): Promise<void> {
    return this.#running.stop();
  }

  /** Runs all pending tasks to completion. Used after the clock is advanced manually. */
  settle(): Promise<void> {
    return this.#running.settle();
  }

  #poll(): void {
    const { catalog, clock, isOurs } = this.#options;
    if (!isOurs()) {
      this.#running.giveUp();
      return;
    }
    const tasks = this.#running.inTurn(catalog.accounts()).flatMap((account) =>
      [...account.state.batchLoads.values()]
        .filter(({ status }) => WAITING.has(status))
        .sort((a, b) => a.createdMs - b.createdMs)
        .map((task) => ({ account, task })),
    );
    for (const { account, task } of tasks) {
      if (!this.#running.isOpenFor(account.accountId)) continue;
      if (this.#running.has(task.id) || this.#options.isHere?.(account.accountId) === false)
        continue;
      if ((this.#retryMs.get(task.id) ?? 0) > clock.elapsedMs()) continue;
      void this.#running.add(task.id, account.accountId, () => this.#run(task, account));
    }
  }

  /** Runs the task once. Never throws: an aborted run is retried. */
  async #run(task: BatchLoadEntry, account: AccountCatalog): Promise<void> {
    const { clock, logger } = this.#options;
    const { signal } = this.#running;
    const { id } = task;
    const buckets = this.#options.buckets(account.accountId);
    const deps = { ...this.#options, catalog: account, buckets };
    logger.info({ task: id }, 'batch load task started');
    try {
      const { status, progress, message } = await new LoadRun(task, deps, signal).run();
      this.#retryMs.delete(id);
      this.#ended.inc({ status });
      const fields = { task: id, status, ...progress, ...(message && { message }) };
      logger.info(fields, 'batch load task ended');
    } catch (err) {
      if (signal.aborted) return;
      this.#retryMs.set(id, clock.elapsedMs() + RETRY_MS);
      logger.error({ err, task: id }, 'a batch load task failed unexpectedly; it will be resumed');
    }
  }
}
