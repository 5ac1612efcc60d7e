/**
 * Removes what a failed INSERT or CREATE TABLE … AS has stored. A statement rolls itself back. If
 * it cannot, because its process has crashed or a store is unavailable, a background task does.
 *
 * Any process may roll a run back at any time, and several may do so at once: the run is aborted
 * first, and only rows with its id are deleted.
 */
import { tableResource } from '../base/caller.ts';
import { ServiceError } from '../base/errors.ts';
import { INSERT_ABANDONED_MS } from '../base/limits/batch-load.ts';
import { quotedName } from '../base/text/sql-quotes.ts';
import type { MsRange } from '../base/time/ms-ranges.ts';
import type { OpenInsert, TableEntry } from '../catalog/api.ts';
import { BackgroundTask } from '../host/background-task.ts';
import type { Clock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import type { Timers } from '../host/timers.ts';
import { qualifiedName } from '../query/execute/api.ts';
import { InsertLog } from './insert-log.ts';
import { onRowsOf, runStep, type StepDeps } from './insert-steps.ts';

export interface RollbackDeps extends StepDeps {
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'after'>;
  readonly logger: Pick<Logger, 'info' | 'warn'>;
  /** The name of this process. */
  readonly member: string;
  /** Returns the names of the running processes. Absent on a single server. */
  readonly runningMembers: (() => readonly string[]) | undefined;
  /** Whether this process rolls back the runs of processes that are gone. */
  readonly isOurs: () => boolean;
  /** Resolves when all other members have caught up with the metadata log. */
  readonly catalogBarrier: () => Promise<void>;
}

const POLL_MS = 1000;

/** Whether a statement was refused, as opposed to interrupted by a fault of the server. */
function isRefusal(error: unknown): boolean {
  if (!(error instanceof ServiceError)) return false;
  return error.name !== 'ServiceUnavailableException' && error.name !== 'InternalServerException';
}

export class InsertRollbacks {
  /** The ids of the runs whose statements this process is executing. */
  readonly executing = new Set<string>();
  readonly #deps: RollbackDeps;
  readonly #log: InsertLog;
  readonly #task: BackgroundTask;
  readonly #stopping = new AbortController();
  /** When the process of a run was first missed, by the run's id. */
  #missingSinceMs = new Map<string, number>();

  constructor(deps: RollbackDeps) {
    this.#deps = deps;
    this.#log = new InsertLog(deps);
    const run = () => this.#rollBackAbandoned();
    this.#task = new BackgroundTask({ timers: deps.timers, intervalMs: POLL_MS, run });
  }

  /** On a single server, resolves when the statements that a crash interrupted are rolled back. */
  async start(): Promise<void> {
    if (this.#deps.runningMembers === undefined) await this.#rollBackAbandoned();
    this.#task.start();
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#task.stop();
  }

  /**
   * Resolves with false if the run has ended before, which may have been by a commit. `times`
   * contains the times of its rows, and is null if it has written none.
   */
  async rollBack(id: string, times?: MsRange | null): Promise<boolean> {
    const { catalog, catalogBarrier } = this.#deps;
    const insert = await this.#log.abort(id);
    if (insert === undefined) return await this.#log.close(id).then(() => false);
    // From here on, no owner of a shard accepts a write of the run that is still on its way.
    await catalogBarrier();
    if (insert.createsTable) await this.#discard(insert);
    // A new table stays if a materialized view already reads it.
    const table = catalog.tableById(insert.table);
    if (table !== undefined) await this.#deleteRows(insert, table, times);
    await this.#log.close(id);
    await catalogBarrier();
    return true;
  }

  /** The table is removed for good, so that UNDELETE TABLE finds an earlier one of its name. */
  async #discard({ table: id }: OpenInsert): Promise<void> {
    const { catalog } = this.#deps;
    const table = catalog.tableById(id);
    if (table !== undefined) await catalog.forAccount(table.account).discardTable(id);
  }

  async #deleteRows(
    { id, isUpsert, newMeasures = [] }: OpenInsert,
    table: TableEntry,
    times: MsRange | null | undefined,
  ): Promise<void> {
    const step = { id, table, signal: this.#stopping.signal };
    const undo = isUpsert
      ? `UNDO IMPORT '${id}' FROM ${qualifiedName(table)}`
      : `DELETE ${onRowsOf(step, times ?? undefined)}`;
    if (times !== null) await runStep(undo, step, this.#deps);
    for (const name of newMeasures) {
      if (!this.#deps.catalog.tableById(table.id)?.schema.measures.has(name)) continue;
      const drop = `ALTER TABLE ${qualifiedName(table)} DROP MEASURE ${quotedName(name)}`;
      try {
        await runStep(drop, step, this.#deps);
      } catch (error) {
        if (step.signal.aborted || !isRefusal(error)) throw error;
        // Other clients are writing, who may use these names too.
        return;
      }
    }
  }

  async #rollBackAbandoned(): Promise<void> {
    const { catalog, logger } = this.#deps;
    for (const { id, table: tableId, createsTable } of this.#abandoned()) {
      const entry = catalog.tableById(tableId);
      // The rows of a dropped table cannot be deleted until it is restored.
      if (entry === undefined || (entry.droppedMs !== undefined && !createsTable)) continue;
      const table = tableResource({ database: entry.database, table: entry.name });
      try {
        if (await this.rollBack(id))
          logger.info({ table, mutationId: id }, 'rolled back an unfinished INSERT');
      } catch (err) {
        if (this.#stopping.signal.aborted) return;
        logger.warn({ err, table, mutationId: id }, 'failed to roll back an INSERT; retrying');
      }
    }
  }

  #abandoned(): readonly OpenInsert[] {
    const { catalog, clock, member, runningMembers, isOurs } = this.#deps;
    const { inserts, locks } = catalog.state;
    const open = [...inserts.open, ...locks].filter(({ id }) => !this.executing.has(id));
    if (runningMembers === undefined) return open;
    const running = open.length > 0 && isOurs() ? runningMembers() : undefined;
    const nowMs = clock.elapsedMs();
    const missing = open.filter((insert) => running?.includes(insert.member) === false);
    const sinceMs = new Map(missing.map(({ id }) => [id, this.#missingSinceMs.get(id) ?? nowMs]));
    this.#missingSinceMs = sinceMs;
    return open.filter(
      ({ id, member: own }) =>
        own === member || nowMs - (sinceMs.get(id) ?? nowMs) >= INSERT_ABANDONED_MS,
    );
  }
}
