/**
 * Knows when each scheduled query is due. Queries wait in a queue that is ordered by the time of
 * their next run, so a poll costs time only for those that have changed or have become due.
 *
 * A clock that ran ahead leaves runs recorded at future times. The schedule does not wait for those
 * times: once the clock has stayed behind them for a few minutes, it follows the clock again.
 */
import { assertDefined } from '../../base/assert.ts';
import { PersistentMap } from '../../base/collections/persistent-map.ts';
import { PriorityQueue } from '../../base/collections/priority-queue.ts';
import { SCHEDULED_RUNS_MISSED_MAX } from '../../base/limits/catalog.ts';
import { CLOCK_BEHIND_WAIT_MS_MAX, CLOCK_STEP_MS_MAX } from '../../base/limits/time.ts';
import { nextRun, parseSchedule, type Schedule } from '../../base/time/schedule.ts';
import type { Catalog, ScheduledQueryEntry } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';

const MINUTE_MS = 60_000;
const NEVER = Number.POSITIVE_INFINITY;

type Deps = {
  readonly catalog: Pick<Catalog, 'accounts'>;
  readonly clock: Clock;
  readonly isHere?: (accountId: string) => boolean;
};

/** The queries of one account. */
interface AccountTimes {
  /** The queries as they were at the last poll. */
  seen: PersistentMap<string, ScheduledQueryEntry>;
  /** Their ids by when they are checked next, on the wall clock and on the monotonic clock. */
  readonly byClock: PriorityQueue<string>;
  readonly byElapsed: PriorityQueue<string>;
}

export class DueTimes {
  readonly #deps: Deps;
  readonly #accounts = new Map<string, AccountTimes>();
  /**
   * When a query was first seen whose last run is in the future, by both clocks. Changing a query
   * creates a new catalog entry, and so a new key.
   */
  readonly #ahead = new WeakMap<ScheduledQueryEntry, { elapsedMs: number; clockMs: number }>();
  /** When to retry each query, on the monotonic clock. */
  readonly #retryMs = new WeakMap<ScheduledQueryEntry, number>();
  #polledMs = 0;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /**
   * Returns the queries that may have become due. Each is returned again only after a change, or a
   * call of isDue() or recheck().
   */
  *take(): Generator<{ readonly accountId: string; readonly id: string }> {
    const { catalog, clock } = this.#deps;
    const [clockMs, elapsedMs] = [clock.nowMs(), clock.elapsedMs()];
    // After the clock has been set back, any query may have its last run in the future.
    if (clockMs < this.#polledMs) this.clear();
    this.#polledMs = clockMs;
    for (const { accountId, state } of catalog.accounts()) {
      if (this.#deps.isHere?.(accountId) === false) continue;
      const times = this.#timesOf(accountId);
      const changed = state.scheduledQueries.changedKeys(times.seen);
      times.seen = state.scheduledQueries;
      const due = [...times.byClock.takeUpTo(clockMs), ...times.byElapsed.takeUpTo(elapsedMs)];
      for (const id of new Set([...due, ...changed])) {
        times.byClock.delete(id);
        times.byElapsed.delete(id);
        yield { accountId, id };
      }
    }
  }

  /** If the query is not due, take() returns it when it may be. */
  isDue(accountId: string, query: ScheduledQueryEntry): boolean {
    if (!query.isEnabled) return false;
    const { clock } = this.#deps;
    const { byClock, byElapsed } = this.#timesOf(accountId);
    const elapsedMs = clock.elapsedMs();
    const dueMs = nextRunOf(query, this.#doneUntil(query)) ?? NEVER;
    if (dueMs > clock.nowMs()) {
      byClock.set(query.id, dueMs);
      const followsMs = (this.#ahead.get(query)?.elapsedMs ?? NEVER) + CLOCK_BEHIND_WAIT_MS_MAX;
      if (followsMs > elapsedMs) byElapsed.set(query.id, followsMs);
      return false;
    }
    const retryMs = this.#retryMs.get(query) ?? 0;
    if (retryMs > elapsedMs) byElapsed.set(query.id, retryMs);
    return retryMs <= elapsedMs;
  }

  /** Makes the next call of take() return the query. */
  recheck(accountId: string, id: string): void {
    this.#timesOf(accountId).byElapsed.set(id, Number.NEGATIVE_INFINITY);
  }

  /** Keeps the query from being due for a while, unless it is changed. */
  backOff(query: ScheduledQueryEntry, delayMs: number): void {
    this.#retryMs.set(query, this.#deps.clock.elapsedMs() + delayMs);
  }

  /** Makes the next call of take() return all queries. */
  clear(): void {
    this.#accounts.clear();
  }

  /**
   * Returns the time of the oldest run to catch up on. Very many may be due, so the search goes
   * backwards from now.
   */
  oldestDueRun(query: ScheduledQueryEntry): number {
    const [afterMs, nowMs] = [this.#doneUntil(query), this.#deps.clock.nowMs()];
    for (let agoMs = SCHEDULED_RUNS_MISSED_MAX * MINUTE_MS; ; agoMs *= 2) {
      const fromMs = Math.max(afterMs, nowMs - agoMs);
      const missed = runsBetween(query, fromMs, nowMs);
      if (missed.length < SCHEDULED_RUNS_MISSED_MAX && fromMs > afterMs) continue;
      return assertDefined(missed.slice(-SCHEDULED_RUNS_MISSED_MAX)[0], 'a run that is due');
    }
  }

  /** Returns the time up to which the schedule's runs are over. */
  #doneUntil(query: ScheduledQueryEntry): number {
    const { clock } = this.#deps;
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

  #timesOf(accountId: string): AccountTimes {
    const times = this.#accounts.get(accountId) ?? {
      seen: PersistentMap.empty<string, ScheduledQueryEntry>(),
      byClock: new PriorityQueue<string>(),
      byElapsed: new PriorityQueue<string>(),
    };
    this.#accounts.set(accountId, times);
    return times;
  }
}

/** Parsed schedules. A query keeps its definition from run to run. */
const SCHEDULES = new WeakMap<ScheduledQueryEntry['definition'], Schedule>();

/** The time of the query's first run after `afterMs`; undefined if no more runs follow. */
export function nextRunOf(
  { definition, createdMs }: ScheduledQueryEntry,
  afterMs: number,
): number | undefined {
  const { scheduleExpression } = definition.scheduleConfiguration;
  const schedule =
    SCHEDULES.get(definition) ?? assertDefined(parseSchedule(scheduleExpression), 'a schedule');
  SCHEDULES.set(definition, schedule);
  return nextRun(schedule, { afterMs, createdMs });
}

function runsBetween(query: ScheduledQueryEntry, fromMs: number, nowMs: number): readonly number[] {
  const next = (afterMs: number): number => nextRunOf(query, afterMs) ?? NEVER;
  const missed: number[] = [];
  for (let at = next(fromMs); at <= nowMs; at = next(at)) missed.push(at);
  return missed;
}
