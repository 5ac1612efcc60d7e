/**
 * Runs scheduled queries when they are due, with bounded concurrency and never two runs of one
 * query at once. Runs missed during downtime are caught up; if there are many, only the most recent
 * ones.
 *
 *   due-times.ts ──► due-queries.ts ──► run, when there is capacity ──► recorded in the catalog
 *        ▲                                                                     │
 *        └─────────────────────────────────────────────────────────────────────┘
 *
 * If several processes share the catalog, only one runs the queries. A failover may execute a run
 * twice. The target then has the rows of one of them, and only one is recorded and notified.
 *
 * Refreshes of materialized views are run like one further query, which is due while any is stale.
 */

import { Shares } from '../../base/concurrency/shares.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  SCHEDULED_RUN_TRIES_MAX,
  SCHEDULED_RUNS_AT_ONCE_MIN,
  SCHEDULED_RUNS_WAITING_MAX,
} from '../../base/limits/catalog.ts';
import { floorMs } from '../../base/time/ms-ranges.ts';
import type { ScheduledQueryEntry } from '../../catalog/api.ts';
import type { Logger } from '../../host/logger.ts';
import type { Registry } from '../../host/metrics/metrics.ts';
import type { Timers } from '../../host/timers.ts';
import { StaleViews, type StaleViewsOptions } from '../../views/api.ts';
import { JobRunner } from '../job-runner.ts';
import {
  partialBinsGauge,
  type ScheduledRunCounter,
  scheduleBacklogGauges,
  scheduledRunCounter,
} from '../metrics.ts';
import { eventOfRun, type QueryNotifications } from '../notifications/query-notifications.ts';
import { DueQueries } from './due-queries.ts';
import { DueTimes, nextRunOf } from './due-times.ts';
import {
  type RunContext,
  type RunOutcome,
  runScheduledQuery,
  type ScheduledRunDeps,
} from './scheduled-run.ts';

/** Delay before retrying a run that could not be executed or recorded. */
const RETRY_MS = 30_000;
/** The job id of refreshes. No scheduled query has it, because their ids contain no spaces. */
const VIEWS_JOB = 'materialized views';

export interface QuerySchedulerOptions extends ScheduledRunDeps, StaleViewsOptions {
  /** Whether this process is the one that runs scheduled queries. */
  readonly isOurs: () => boolean;
  /** Whether no query is ever due. Manual runs and refreshes of views go on. */
  readonly isPaused?: boolean;
  /** Whether this cell serves the account; by default it serves all. */
  readonly isHere?: (accountId: string) => boolean;
  /** The number of query workers, with which the number of concurrent runs grows. */
  readonly queryWorkers: number;
  readonly notifications: QueryNotifications;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  readonly registry: Registry;
}

export class QueryScheduler {
  readonly #options: QuerySchedulerOptions;
  readonly #runs: ScheduledRunCounter;
  readonly #running: JobRunner;
  readonly #times: DueTimes;
  readonly #waiting = new DueQueries();
  readonly #views: StaleViews;
  #stopWatchingViews = (): void => {};
  /** How often the next run of a query has failed because of the server. */
  readonly #tries = new WeakMap<ScheduledQueryEntry, number>();
  /** Manual runs that are queued or running. */
  readonly #manualRuns = new Shares(SCHEDULED_RUNS_WAITING_MAX);
  /** The definitions that have stored a time bin from only some of its rows, in this process. */
  readonly #cuttingBins = new WeakSet<ScheduledQueryEntry['definition']>();

  constructor(options: QuerySchedulerOptions) {
    this.#options = options;
    const atOnceMax = Math.max(SCHEDULED_RUNS_AT_ONCE_MIN, options.queryWorkers);
    this.#running = new JobRunner(() => this.#poll(), atOnceMax);
    this.#times = new DueTimes(options);
    this.#views = new StaleViews(options);
    this.#runs = scheduledRunCounter(options.registry);
    scheduleBacklogGauges(options.registry, () => {
      const nowMs = options.clock.elapsedMs();
      return { queries: this.#waiting.size, waitedMs: nowMs - (this.#waiting.oldestMs ?? nowMs) };
    });
    partialBinsGauge(options.registry, () =>
      [...options.catalog.accounts()]
        .flatMap(({ state }) => [...state.scheduledQueries.values()])
        .filter(({ isEnabled, definition }) => isEnabled && this.#cuttingBins.has(definition))
        .map(({ id }) => id),
    );
  }

  start(): void {
    this.#stopWatchingViews = this.#views.watch();
    this.#running.start(this.#options.timers);
  }

  /** Stops the scheduler. Running queries are aborted, and the next process retries them. */
  stop(): Promise<void> {
    this.#stopWatchingViews();
    return this.#running.stop();
  }

  /** Completes all runs that are due. Used after the clock is advanced manually. */
  settle(): Promise<void> {
    return this.#running.settle();
  }

  /** Completes all refreshes of views, and the maintenance of tiles that precedes or follows them. */
  settleViews(maintain: () => Promise<void>): Promise<void> {
    return this.#views.settle(maintain, () => this.settle());
  }

  /** Starts a manual run. Throws ThrottlingException. */
  execute(
    accountId: string,
    query: ScheduledQueryEntry,
    invocationMs: number,
    isHistory = false,
  ): void {
    if (!this.#manualRuns.isOpenFor(accountId)) {
      const message = 'Too many runs of scheduled queries are waiting. Retry the request later.';
      throw new ServiceError('ThrottlingException', message);
    }
    this.#manualRuns.take(accountId);
    const occasion = { trigger: 'MANUAL', invocationMs, accountId, isHistory } as const;
    void this.#run(query, occasion).finally(() => this.#manualRuns.giveBack(accountId));
  }

  #poll(): void {
    if (this.#options.isOurs()) {
      for (const { accountId, id } of this.#times.take()) this.#queueIfDue(accountId, id);
    }
    this.#startWaiting();
  }

  #queueIfDue(accountId: string, id: string): void {
    if (this.#dueEntry(accountId, id) === undefined) return;
    this.#waiting.add(accountId, id, this.#options.clock.elapsedMs());
  }

  /** Returns the query if it is due. One that is running is checked again when its run ends. */
  #dueEntry(accountId: string, id: string): ScheduledQueryEntry | undefined {
    if (this.#options.isPaused) return undefined;
    if (this.#options.isHere?.(accountId) === false) return void this.#times.recheck(accountId, id);
    const query = this.#running.has(id) ? undefined : this.#entryOf(accountId, id);
    return query !== undefined && this.#times.isDue(accountId, query) ? query : undefined;
  }

  #startWaiting(): void {
    if (!this.#options.isOurs() || this.#running.signal.aborted) {
      this.#waiting.clear();
      this.#times.clear();
    } else this.#refreshNextView();
    for (const { accountId } of this.#running.inTurn(this.#waiting.accounts())) {
      while (this.#running.isOpenFor(accountId)) {
        const id = this.#waiting.take(accountId);
        if (id === undefined) break;
        // The query may have been changed, deleted or run by hand while it waited.
        const query = this.#dueEntry(accountId, id);
        if (query === undefined) continue;
        const invocationMs = this.#times.oldestDueRun(query);
        void this.#run(query, { trigger: 'AUTO', invocationMs, accountId });
      }
    }
  }

  #refreshNextView(): void {
    const view = this.#running.has(VIEWS_JOB) ? undefined : this.#views.next();
    if (view === undefined || !this.#running.isOpenFor(view.accountId)) return;
    const refresh = () => this.#views.refresh(view.id, this.#running.signal);
    void this.#running.add(VIEWS_JOB, view.accountId, refresh, () => this.#startWaiting());
  }

  #entryOf(accountId: string, id: string): ScheduledQueryEntry | undefined {
    return this.#options.catalog.forAccount(accountId).state.scheduledQueries.get(id);
  }

  #run(query: ScheduledQueryEntry, occasion: Omit<RunContext, 'signal'>): Promise<void> {
    const { accountId } = occasion;
    const onEnd = (): void => {
      // A run that was not recorded waits for the next poll, so it is never repeated in a loop.
      if (this.#entryOf(accountId, query.id) === query) this.#times.recheck(accountId, query.id);
      else this.#queueIfDue(accountId, query.id);
      this.#startWaiting();
    };
    return this.#running.add(query.id, accountId, () => this.#runNow(query, occasion), onEnd);
  }

  /** Executes one run. Never throws: failures are recorded or logged. */
  async #runNow({ id }: ScheduledQueryEntry, occasion: Omit<RunContext, 'signal'>): Promise<void> {
    const { logger } = this.#options;
    const catalog = this.#options.catalog.forAccount(occasion.accountId);
    const { signal } = this.#running;
    // The query may have changed while it waited for another run.
    const query = catalog.state.scheduledQueries.get(id);
    if (query === undefined || signal.aborted) return;
    try {
      const outcome = await runScheduledQuery(query, { ...occasion, signal }, this.#options);
      if (outcome === undefined) return;
      const { run, disables } = outcome;
      if (occasion.trigger === 'AUTO' && outcome.mayPass && this.#isTriedAgain(query)) {
        const { failureReason } = run;
        logger.warn({ query: id, failureReason }, 'a scheduled query cannot run now; trying again');
        return;
      }
      const { scheduledMs } = query;
      if (!(await catalog.recordScheduledRun(id, { run, disables, scheduledMs }))) return;
      this.#runs.inc({ status: run.runStatus });
      this.#notify(query, outcome, occasion);
      if (outcome.partialBin !== undefined) this.#reportPartialBin(query, outcome.partialBin);
      const { runStatus: status, failureReason } = run;
      const fields = { query: id, status, ...(failureReason && { failureReason }) };
      if (disables) logger.warn(fields, 'scheduled query failed, and is disabled');
      else logger.info(fields, 'scheduled query ran');
    } catch (err) {
      if (signal.aborted || this.#options.isHere?.(occasion.accountId) === false) return;
      this.#times.backOff(query, RETRY_MS);
      logger.error({ err, query: id }, 'a run of a scheduled query failed unexpectedly');
    }
  }

  #reportPartialBin({ id, definition }: ScheduledQueryEntry, start: bigint): void {
    if (this.#cuttingBins.has(definition)) return;
    this.#cuttingBins.add(definition);
    this.#options.logger.warn(
      { query: id, bin: new Date(floorMs(start)).toISOString() },
      'a scheduled query has stored a bin of which it read only a part; round the start of its time range with bin()',
    );
  }

  /**
   * Schedules a retry if attempts remain, because a skipped run leaves a permanent gap in the
   * results.
   */
  #isTriedAgain(query: ScheduledQueryEntry): boolean {
    const tries = (this.#tries.get(query) ?? 0) + 1;
    this.#tries.set(query, tries);
    this.#times.backOff(query, RETRY_MS);
    return tries < SCHEDULED_RUN_TRIES_MAX;
  }

  #notify(
    query: ScheduledQueryEntry,
    { run, disables }: RunOutcome,
    { accountId }: Pick<RunContext, 'accountId'>,
  ): void {
    const { notifications } = this.#options;
    const { invocationMs: afterMs, runStatus } = run;
    const hasNext = runStatus === 'AUTO_TRIGGER_SUCCESS';
    const nextMs = hasNext ? nextRunOf(query, afterMs) : undefined;
    notifications.notify(query, eventOfRun(run, nextMs), { accountId });
    if (!disables) return;
    const event = { type: 'SCHEDULED_QUERY_UPDATED', state: 'DISABLED' } as const;
    notifications.notify(query, event, { accountId });
  }
}
