/**
 * Runs scheduled queries when they are due, with bounded concurrency and never two runs of one
 * query at once. Runs missed during downtime are caught up; if there are many, only the most recent
 * ones.
 *
 *   every second: due? ──► queue ──► run, as soon as another has ended ──► recorded in the catalog
 *                            ▲                                                     │
 *                            └───────────────────── due again? ◄───────────────────┘
 *
 * A clock that ran ahead leaves runs recorded at future times. The schedule does not wait for those
 * times: once the clock has stayed behind them for a few minutes, it follows the clock again.
 *
 * If several processes share the catalog, only one runs the queries. A failover may execute a run
 * twice. The second run overwrites the records of the first, and only one is recorded and notified.
 */
import { assertDefined } from '../../base/assert.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  SCHEDULED_RUN_TRIES_MAX,
  SCHEDULED_RUNS_AT_ONCE_MAX,
  SCHEDULED_RUNS_MISSED_MAX,
  SCHEDULED_RUNS_WAITING_MAX,
} from '../../base/limits/catalog.ts';
import { CLOCK_BEHIND_WAIT_MS_MAX, CLOCK_STEP_MS_MAX } from '../../base/limits/time.ts';
import { nextRun, parseSchedule, type Schedule } from '../../base/schedule.ts';
import { Shares } from '../../base/shares.ts';
import type { Catalog, ScheduledQueryEntry } from '../../catalog/api.ts';
import type { Logger } from '../../host/logger.ts';
import type { Registry } from '../../host/metrics.ts';
import type { Timers } from '../../host/timers.ts';
import { JobRunner } from '../job-runner.ts';
import {
  type ScheduledRunCounter,
  scheduleBacklogGauges,
  scheduledRunCounter,
} from '../metrics.ts';
import { eventOfRun, type QueryNotifications } from '../notifications/query-notifications.ts';
import { DueQueries } from './due-queries.ts';
import {
  type RunContext,
  type RunOutcome,
  runScheduledQuery,
  type ScheduledRunDeps,
} from './scheduled-run.ts';

const MINUTE_MS = 60_000;
/** Delay before retrying a run that could not be executed or recorded. */
const RETRY_MS = 30_000;

export interface QuerySchedulerOptions extends ScheduledRunDeps {
  readonly catalog: Catalog;
  /** Whether this process is the one that runs scheduled queries. */
  readonly isOurs: () => boolean;
  readonly notifications: QueryNotifications;
  readonly timers: Timers;
  readonly logger: Pick<Logger, 'info' | 'warn' | 'error'>;
  readonly registry: Registry;
}

export class QueryScheduler {
  readonly #options: QuerySchedulerOptions;
  readonly #runs: ScheduledRunCounter;
  readonly #running = new JobRunner(() => this.#poll(), SCHEDULED_RUNS_AT_ONCE_MAX);
  readonly #waiting = new DueQueries();
  /**
   * The next due time of each query. Changing a query creates a new catalog entry, and so a new
   * key.
   */
  readonly #due = new WeakMap<ScheduledQueryEntry, { afterMs: number; dueMs: number }>();
  /** When a query was first seen whose last run is in the future, by both clocks. */
  readonly #ahead = new WeakMap<ScheduledQueryEntry, { elapsedMs: number; clockMs: number }>();
  /** When to retry each query, on the monotonic clock. */
  readonly #retryMs = new WeakMap<ScheduledQueryEntry, number>();
  /** How often the next run of a query has failed because of the server. */
  readonly #tries = new WeakMap<ScheduledQueryEntry, number>();
  /** Manual runs that are queued or running. */
  readonly #manualRuns = new Shares(SCHEDULED_RUNS_WAITING_MAX);

  constructor(options: QuerySchedulerOptions) {
    this.#options = options;
    this.#runs = scheduledRunCounter(options.registry);
    scheduleBacklogGauges(options.registry, () => {
      const nowMs = options.clock.elapsedMs();
      return { queries: this.#waiting.size, waitedMs: nowMs - (this.#waiting.oldestMs ?? nowMs) };
    });
  }

  start(): void {
    this.#running.start(this.#options.timers);
  }

  /** Stops the scheduler. Running queries are aborted, and the next process retries them. */
  stop(): Promise<void> {
    return this.#running.stop();
  }

  /** Completes all runs that are due. Used after the clock is advanced manually. */
  settle(): Promise<void> {
    return this.#running.settle();
  }

  /** Starts a manual run. Throws ThrottlingException. */
  execute(accountId: string, query: ScheduledQueryEntry, invocationMs: number): void {
    if (!this.#manualRuns.isOpenFor(accountId)) {
      const message = 'Too many runs of scheduled queries are waiting. Retry the request later.';
      throw new ServiceError('ThrottlingException', message);
    }
    this.#manualRuns.take(accountId);
    const occasion = { trigger: 'MANUAL', invocationMs, accountId } as const;
    void this.#run(query, occasion).finally(() => this.#manualRuns.giveBack(accountId));
  }

  #poll(): void {
    const { catalog, isOurs } = this.#options;
    if (isOurs()) {
      for (const { accountId, state } of catalog.accounts()) {
        for (const query of state.scheduledQueries.values()) this.#queueIfDue(accountId, query);
      }
    }
    this.#startWaiting();
  }

  #queueIfDue(accountId: string, query: ScheduledQueryEntry | undefined): void {
    if (query === undefined || !this.#isDue(query)) return;
    this.#waiting.add(accountId, query.id, this.#options.clock.elapsedMs());
  }

  #isDue(query: ScheduledQueryEntry): boolean {
    const { clock } = this.#options;
    if (!query.isEnabled || this.#running.has(query.id)) return false;
    if (this.#nextOf(query, this.#doneUntil(query)) > clock.nowMs()) return false;
    return (this.#retryMs.get(query) ?? 0) <= clock.elapsedMs();
  }

  #startWaiting(): void {
    const { clock, isOurs } = this.#options;
    if (!isOurs() || this.#running.signal.aborted) this.#waiting.clear();
    for (const { accountId } of this.#running.inTurn(this.#waiting.accounts())) {
      while (this.#running.isOpenFor(accountId)) {
        const id = this.#waiting.take(accountId);
        if (id === undefined) break;
        // The query may have been changed, deleted or run by hand while it waited.
        const query = this.#entryOf(accountId, id);
        if (query === undefined || !this.#isDue(query)) continue;
        const invocationMs = oldestDueRun(query, this.#doneUntil(query), clock.nowMs());
        void this.#run(query, { trigger: 'AUTO', invocationMs, accountId });
      }
    }
  }

  #entryOf(accountId: string, id: string): ScheduledQueryEntry | undefined {
    return this.#options.catalog.forAccount(accountId).state.scheduledQueries.get(id);
  }

  /** Returns the time up to which the schedule's runs are over. */
  #doneUntil(query: ScheduledQueryEntry): number {
    const { clock } = this.#options;
    const { scheduledMs, lastRun } = query;
    const [elapsedMs, clockMs] = [clock.elapsedMs(), clock.nowMs()];
    if (scheduledMs <= clockMs + CLOCK_STEP_MS_MAX) {
      this.#ahead.delete(query);
      return scheduledMs;
    }
    const hasRunSince = lastRun?.runStatus.startsWith('AUTO') && lastRun.invocationMs <= clockMs;
    if (lastRun !== undefined && hasRunSince) return lastRun.invocationMs;
    const seen = this.#ahead.get(query) ?? { elapsedMs, clockMs };
    this.#ahead.set(query, seen);
    return elapsedMs - seen.elapsedMs < CLOCK_BEHIND_WAIT_MS_MAX ? scheduledMs : seen.clockMs;
  }

  #nextOf(query: ScheduledQueryEntry, afterMs: number): number {
    const last = this.#due.get(query);
    if (last?.afterMs === afterMs) return last.dueMs;
    const { createdMs } = query;
    const dueMs = nextRun(scheduleOf(query), { afterMs, createdMs }) ?? Number.POSITIVE_INFINITY;
    this.#due.set(query, { afterMs, dueMs });
    return dueMs;
  }

  #run(query: ScheduledQueryEntry, occasion: Omit<RunContext, 'signal'>): Promise<void> {
    const { accountId } = occasion;
    const onEnd = (): void => {
      // A run that was not recorded waits for the next poll, so it is never repeated in a loop.
      const recorded = this.#entryOf(accountId, query.id);
      if (recorded !== query) this.#queueIfDue(accountId, recorded);
      this.#startWaiting();
    };
    return this.#running.add(query.id, accountId, () => this.#runNow(query, occasion), onEnd);
  }

  /** Executes one run. Never throws: failures are recorded or logged. */
  async #runNow({ id }: ScheduledQueryEntry, occasion: Omit<RunContext, 'signal'>): Promise<void> {
    const { clock, logger } = this.#options;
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
      const { runStatus: status, failureReason } = run;
      const fields = { query: id, status, ...(failureReason && { failureReason }) };
      if (disables) logger.warn(fields, 'scheduled query failed, and is disabled');
      else logger.info(fields, 'scheduled query ran');
    } catch (err) {
      if (signal.aborted) return;
      this.#retryMs.set(query, clock.elapsedMs() + RETRY_MS);
      logger.error({ err, query: id }, 'a run of a scheduled query failed unexpectedly');
    }
  }

  /**
   * Schedules a retry if attempts remain, because a skipped run leaves a permanent gap in the
   * results.
   */
  #isTriedAgain(query: ScheduledQueryEntry): boolean {
    const tries = (this.#tries.get(query) ?? 0) + 1;
    this.#tries.set(query, tries);
    this.#retryMs.set(query, this.#options.clock.elapsedMs() + RETRY_MS);
    return tries < SCHEDULED_RUN_TRIES_MAX;
  }

  #notify(
    query: ScheduledQueryEntry,
    { run, disables }: RunOutcome,
    { accountId }: Pick<RunContext, 'accountId'>,
  ): void {
    const { notifications } = this.#options;
    const { invocationMs: afterMs, runStatus } = run;
    const { createdMs } = query;
    const hasNext = runStatus === 'AUTO_TRIGGER_SUCCESS';
    const nextMs = hasNext ? nextRun(scheduleOf(query), { afterMs, createdMs }) : undefined;
    notifications.notify(query, eventOfRun(run, nextMs), { accountId });
    if (!disables) return;
    const event = { type: 'SCHEDULED_QUERY_UPDATED', state: 'DISABLED' } as const;
    notifications.notify(query, event, { accountId });
  }
}

function scheduleOf({ definition }: ScheduledQueryEntry): Schedule {
  return assertDefined(
    parseSchedule(definition.scheduleConfiguration.scheduleExpression),
    'a schedule',
  );
}

/**
 * Returns the time of the oldest run to catch up on. Very many may be due, so the search goes
 * backwards from now.
 */
function oldestDueRun(query: ScheduledQueryEntry, afterMs: number, nowMs: number): number {
  for (let agoMs = SCHEDULED_RUNS_MISSED_MAX * MINUTE_MS; ; agoMs *= 2) {
    const fromMs = Math.max(afterMs, nowMs - agoMs);
    const missed = runsBetween(query, fromMs, nowMs);
    if (missed.length < SCHEDULED_RUNS_MISSED_MAX && fromMs > afterMs) continue;
    return assertDefined(missed.slice(-SCHEDULED_RUNS_MISSED_MAX)[0], 'a run that is due');
  }
}

function runsBetween(query: ScheduledQueryEntry, fromMs: number, nowMs: number): readonly number[] {
  const schedule = scheduleOf(query);
  const { createdMs } = query;
  const next = (afterMs: number): number =>
    nextRun(schedule, { afterMs, createdMs }) ?? Number.POSITIVE_INFINITY;
  const missed: number[] = [];
  for (let at = next(fromMs); at <= nowMs; at = next(at)) missed.push(at);
  return missed;
}
