/**
 * Ends the transactions that nobody executes any more, because their process has crashed or could
 * not reach a store. Locks and staged changes are dropped, and appended rows are rolled back.
 */

import { tableResource } from '../base/caller.ts';
import { INSERT_ABANDONED_MS } from '../base/limits/batch-load.ts';
import { RECOVERY_AT_START_MS_MAX } from '../base/limits/write.ts';
import { openInsert } from '../catalog/api.ts';
import { BackgroundTask } from '../host/background-task.ts';
import type { Logger } from '../host/logger.ts';
import type { Registry } from '../host/metrics/metrics.ts';
import type { Timers } from '../host/timers.ts';
import { within } from '../host/timers.ts';
import { transactionMetrics } from './metrics.ts';
import type { Rollback } from './rollback.ts';
import type { OpenEntry, TransactionLogDeps } from './transaction-log.ts';
import { openEntries, type TransactionLog } from './transaction-log.ts';

export interface RecoveryDeps extends TransactionLogDeps {
  readonly timers: Pick<Timers, 'after'>;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  readonly registry: Registry;
  /** Returns the names of the running processes. Absent on a single server. */
  readonly runningMembers: (() => readonly string[]) | undefined;
  /** Whether this process recovers the transactions of processes that are gone. */
  readonly recoversOthers: () => boolean;
}

const POLL_MS = 1000;

export class Recovery {
  readonly #deps: RecoveryDeps;
  readonly #log: TransactionLog;
  readonly #rollback: Rollback;
  readonly #stopping: AbortSignal;
  readonly #tasks: readonly BackgroundTask[];
  /** When the process of an entry was first missed, by the entry's id. */
  #missingSinceMs = new Map<string, number>();
  /** The ids of the entries that the latest attempt has failed to end. */
  readonly #failing = new Set<string>();
  #endFirstRun = (): void => {};
  /** Resolves when each transaction that was abandoned at the start has had one attempt. */
  readonly firstRun = new Promise<void>((resolve) => {
    this.#endFirstRun = resolve;
  });

  constructor(deps: RecoveryDeps, log: TransactionLog, rollback: Rollback, stopping: AbortSignal) {
    this.#deps = deps;
    this.#log = log;
    this.#rollback = rollback;
    this.#stopping = stopping;
    const common = { timers: deps.timers, intervalMs: POLL_MS };
    const runsAtStart = deps.runningMembers === undefined;
    const rollBack = () => this.#endAbandoned(true).finally(() => this.#endFirstRun());
    // A long rollback must not delay the end of a lock, for which writes are waiting.
    this.#tasks = [() => this.#endAbandoned(false), rollBack].map(
      (run) => new BackgroundTask({ ...common, runsAtStart, run }),
    );
    transactionMetrics(deps.registry, () => this.#failing.size);
  }

  /**
   * On a single server, resolves when the transactions that a crash has interrupted are rolled
   * back, unless that takes long. Their rows are hidden in any case.
   */
  async start(): Promise<void> {
    const { timers, runningMembers } = this.#deps;
    for (const task of this.#tasks) task.start();
    if (runningMembers === undefined)
      await within(timers, { limitMs: RECOVERY_AT_START_MS_MAX, late: () => {} }, this.firstRun);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#tasks.map((task) => task.stop()));
  }

  /** Ends either the entries that have appended rows, or the others. */
  async #endAbandoned(withRows: boolean): Promise<void> {
    const { catalog, logger } = this.#deps;
    const abandoned = this.#abandoned();
    for (const id of this.#failing)
      if (!abandoned.some((entry) => entry.id === id)) this.#failing.delete(id);
    for (const { id, table: tableId } of abandoned) {
      const entry = catalog.tableById(tableId);
      const insert = openInsert(catalog.state.inserts, id);
      if (entry === undefined || (insert !== undefined) !== withRows) continue;
      // The rows of a dropped table cannot be deleted until it is restored.
      if (insert && entry.droppedMs !== undefined && !insert.createsTable) continue;
      const table = tableResource({ database: entry.database, table: entry.name });
      try {
        if (insert === undefined) await this.#log.end(id);
        else if (await this.#rollback.run(id))
          logger.info({ table, mutationId: id }, 'rolled back an unfinished INSERT');
        this.#failing.delete(id);
      } catch (err) {
        if (this.#stopping.aborted) return;
        this.#failing.add(id);
        logger.warn({ err, table, mutationId: id }, 'failed to roll back a statement; retrying');
      }
    }
  }

  #abandoned(): readonly OpenEntry[] {
    const { catalog, clock, member, runningMembers, recoversOthers } = this.#deps;
    const open = openEntries(catalog.state).filter(({ id }) => !this.#log.isExecuting(id));
    if (runningMembers === undefined) return open;
    const running = open.length > 0 && recoversOthers() ? runningMembers() : undefined;
    const nowMs = clock.elapsedMs();
    const missing = open.filter((entry) => running?.includes(entry.member) === false);
    const sinceMs = new Map(missing.map(({ id }) => [id, this.#missingSinceMs.get(id) ?? nowMs]));
    this.#missingSinceMs = sinceMs;
    return open.filter(
      ({ id, member: own }) =>
        own === member || nowMs - (sinceMs.get(id) ?? nowMs) >= INSERT_ABANDONED_MS,
    );
  }
}
