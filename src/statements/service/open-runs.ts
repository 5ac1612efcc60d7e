/**
 * Tracks the queries that clients can still request pages of: those that are running or have unread
 * pages, and recently ended ones, for retried calls.
 *
 *   add ──► open ── enter, leave, enter, leave … ──► ended ──► forgotten
 *                                            └─ client has no token ─┘
 *
 * A query with a waiting call is never evicted. If too many queries are open, the longest-idle
 * query of the account with the most open queries expires. If all have waiting calls, a new query
 * is throttled, unless its account is below its fair share (shares.ts). The last pages of ended
 * queries are cached up to a size limit.
 *
 * An open query pins its snapshot in the memory store, even if the rows have since been replaced or
 * sealed. When writes are about to need that memory, idle queries expire too. Their clients get the
 * usual error for an expired token.
 */
import { Shares } from '../../base/concurrency/shares.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  RESULT_UNREAD_MS_MAX,
  RESULTS_HELD_CHECK_MS,
  RESULTS_HELD_FULL,
  RESULTS_HELD_PRESSURE,
  RESULTS_HELD_SHARE_MAX,
} from '../../base/limits/memory.ts';
import { QUERIES_OPEN_MAX, QUERY_RETURN_MS_MAX } from '../../base/limits/query.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';
import type { Clock } from '../../host/clock.ts';
import type { Logger } from '../../host/logger.ts';
import type { MemoryConsumers } from '../../host/memory/memory-budget.ts';
import type { Timers } from '../../host/timers.ts';
import type { MemoryStore } from '../../memory/api.ts';
import { EndedResults } from '../../query/execute/api.ts';
import type { RunningQuery } from '../show/present-rows.ts';
import type { QueryRun, RunFacts } from './query-run.ts';

/** Bytes that a run takes besides its last page, approximately. */
const RUN_BYTES = 1536;

export interface OpenRunsOptions {
  readonly memory: Pick<MemoryStore, 'usage'>;
  readonly clock: Pick<Clock, 'elapsedMs'>;
  readonly timers: Pick<Timers, 'after' | 'every'>;
  readonly logger: Pick<Logger, 'warn'>;
  readonly memoryBudget?: MemoryConsumers;
}

export class OpenRuns {
  readonly #options: OpenRunsOptions;
  /** Open queries. The one that has been idle longest comes first. */
  readonly #open = new Map<string, QueryRun>();
  readonly #shares = new Shares(QUERIES_OPEN_MAX);
  /** The number of calls that wait for any query. */
  #waiting = 0;
  /** Stops the periodic check; undefined while no query is open. */
  #stopWatching: (() => void) | undefined;
  readonly #ended: EndedResults<QueryRun>;

  constructor(options: OpenRunsOptions) {
    this.#options = options;
    this.#ended = new EndedResults(options.clock, (run) => RUN_BYTES + run.bytesHeld);
    options.memoryBudget?.add({ name: 'open_results', bytes: () => this.#bytes(), isInHeap: true });
  }

  #bytes(): number {
    const openBytes = sumOf([...this.#open.values()], (run) => RUN_BYTES + run.bytesHeld);
    return openBytes + this.#ended.bytes;
  }

  get(queryId: string): QueryRun | undefined {
    return this.#open.get(queryId) ?? this.#ended.get(queryId);
  }

  /**
   * To be called before a query of the account is started. Throws ThrottlingException if too many
   * are open.
   */
  makeSpace(accountId: string): void {
    if (this.#open.size < QUERIES_OPEN_MAX) return;
    const own = this.#shares.of(accountId);
    const hasLess = this.#shares.isOpenFor(accountId);
    if (this.#expireOldest(0, hasLess ? own + 1 : own) || hasLess) return;
    throw new ServiceError(
      'ThrottlingException',
      `${QUERIES_OPEN_MAX} queries are open already. Retry with back-off, or run fewer at once.`,
    );
  }

  add(run: QueryRun): void {
    this.#open.set(run.facts.queryId, run);
    this.#shares.take(run.facts.accountId);
    run.calls.beganMs = this.#options.clock.elapsedMs();
    this.#stopWatching ??= this.#options.timers.every(RESULTS_HELD_CHECK_MS, () => this.#watch());
  }

  /** To be called when a call begins to wait for the query. */
  enter(run: QueryRun): void {
    run.calls.waiting += 1;
    this.#waiting += 1;
  }

  leave(run: QueryRun): void {
    const { queryId } = run.facts;
    run.calls.waiting -= 1;
    this.#waiting -= 1;
    run.calls.leftMs = this.#options.clock.elapsedMs();
    if (!this.#open.has(queryId)) return;
    if (run.state !== 'running') this.#end(run);
    else {
      this.#open.delete(queryId);
      this.#open.set(queryId, run);
    }
  }

  /**
   * To be called after leave() if the client has closed the connection, and after cancel(). The
   * query ends unless other calls wait for it: at once, or after some time if the client may repeat
   * the call.
   */
  abandon(run: QueryRun, mayReturn: boolean): void {
    const { calls, facts } = run;
    if (calls.waiting > 0) return;
    const { leftMs } = calls;
    const giveUp = (): void => {
      if (calls.waiting > 0 || calls.leftMs !== leftMs) return;
      run.cancel();
      if (this.#open.has(facts.queryId)) this.#end(run);
    };
    if (mayReturn) this.#options.timers.after(QUERY_RETURN_MS_MAX, giveUp);
    else giveUp();
  }

  /** Reports the open queries that `isSeen` accepts. */
  running(isSeen: (facts: RunFacts) => boolean, now: bigint): readonly RunningQuery[] {
    const nowMs = this.#options.clock.elapsedMs();
    const runs = [...this.#open.values()].filter(({ facts }) => isSeen(facts));
    return runs.map(({ facts, calls, output }) => {
      const runningMs = nowMs - calls.beganMs;
      const startedNanos = now - BigInt(Math.round(runningMs * 1e6));
      return { ...facts, startedNanos, runningMs, isWaited: calls.waiting > 0, rows: output.rows };
    });
  }

  /** Whether a call waits for any query. */
  get isBusy(): boolean {
    return this.#waiting > 0;
  }

  cancelAll(): void {
    for (const run of this.#open.values()) run.cancel();
  }

  /**
   * Expires results that pin memory needed for writes. The memory is freed only a few milliseconds
   * later, so few results are expired per check.
   */
  #watch(): void {
    if (this.#open.size === 0) {
      this.#stopWatching?.();
      this.#stopWatching = undefined;
      return;
    }
    const { usedBytes, limboBytes, limitBytes } = this.#options.memory.usage();
    if (limboBytes < limitBytes * RESULTS_HELD_SHARE_MAX) return;
    if (usedBytes < limitBytes * RESULTS_HELD_PRESSURE) return;
    const isUrgent = usedBytes >= limitBytes * RESULTS_HELD_FULL;
    const most = isUrgent ? Math.ceil(this.#open.size / 2) : 1;
    let ended = 0;
    while (ended < most && this.#expireOldest(isUrgent ? 0 : RESULT_UNREAD_MS_MAX)) ended += 1;
    if (ended === 0) return;
    this.#options.logger.warn(
      { ended, limboBytes },
      'closed idle query results to free memory for writes',
    );
  }

  /**
   * Expires the longest-idle query of the account with the most open queries. The query must have
   * been idle for `unreadMs`, and the account must have at least `openMin` open queries.
   */
  #expireOldest(unreadMs: number, openMin = 0): boolean {
    const nowMs = this.#options.clock.elapsedMs();
    let oldest: QueryRun | undefined;
    let most = openMin - 1;
    for (const run of this.#open.values()) {
      if (run.calls.waiting > 0) continue;
      const idleMs = nowMs - (run.calls.leftMs ?? nowMs);
      if (idleMs < unreadMs) break;
      // The pause between two polls of a client must not stop an INSERT halfway.
      if (run.isWriting && idleMs < QUERY_RETURN_MS_MAX) continue;
      const open = this.#shares.of(run.facts.accountId);
      if (open <= most) continue;
      oldest = run;
      most = open;
    }
    if (oldest === undefined) return false;
    const { isWriting } = oldest;
    oldest.cancel();
    // The client of an INSERT has to learn how to undo its rows.
    if (isWriting) this.#end(oldest);
    else this.#close(oldest);
    return true;
  }

  #close({ facts }: QueryRun): void {
    if (this.#open.delete(facts.queryId)) this.#shares.giveBack(facts.accountId);
  }

  #end(run: QueryRun): void {
    this.#close(run);
    if (run.isWorthKeeping) this.#ended.set(run.facts.queryId, run);
    else run.forget();
  }
}
