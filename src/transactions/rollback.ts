/**
 * Removes the rows that an aborted transaction has appended, and restores those that they replaced.
 *
 *     abort, by one small record ─► clean up, one range of time after the other ─► end
 *
 * From the abort on, the transaction can neither write nor commit. Its rows stay hidden and locked
 * until it has ended, so readers notice nothing of the parts, and a crash loses only the current
 * one. Any process may roll a transaction back at any time, and several may do so at once.
 */
import { ServiceError, validation } from '../base/errors.ts';
import { FastPaths } from '../base/fast-paths.ts';
import { ROLLBACK_PART_BYTES } from '../base/limits/write.ts';
import { LOAD_COLUMN_ID, REPLACED_COLUMN_ID } from '../base/rows/hidden-columns.ts';
import { ALL_TIMES } from '../base/types.ts';
import type { OpenInsert, TableEntry } from '../catalog/api.ts';
import { nowNanos } from '../host/clock.ts';
import type { Random } from '../host/random.ts';
import { randomHex } from '../host/random.ts';
import type { Mutation, RowTimes } from '../mutations/api.ts';
import { planRollback, planUnusedMeasure } from '../mutations/api.ts';
import type { PlanContext } from '../query/plan/api.ts';
import type { TileObject } from '../tiles/api.ts';
import { storedIn, tileObjectToJson } from '../tiles/api.ts';
import type { CommitDeps } from './commit-changes.ts';
import { commitMutation } from './commit-changes.ts';
import { type TransactionLog, transactionIdOf } from './transaction-log.ts';

export interface RollbackDeps extends CommitDeps {
  readonly random: Random;
}

export class Rollback {
  readonly #deps: RollbackDeps;
  readonly #log: TransactionLog;
  readonly #signal: AbortSignal;

  /** The signal aborts when the server stops. */
  constructor(deps: RollbackDeps, log: TransactionLog, signal: AbortSignal) {
    this.#deps = deps;
    this.#log = log;
    this.#signal = signal;
  }

  /**
   * Resolves with false if the transaction has ended before, which may have been by a commit.
   * `times` contains the times of its rows, and is null if it has written none.
   */
  async run(id: string, times: RowTimes | null = ALL_TIMES): Promise<boolean> {
    const { catalog, catalogBarrier } = this.#deps;
    const insert = await this.#log.abortInsert(id);
    if (insert === undefined) return false;
    // From here on, no owner of a shard accepts a write of the transaction that is still on its
    // way.
    await catalogBarrier();
    const created = insert.createsTable && catalog.tableById(insert.table);
    // The table is removed for good, so that UNDELETE TABLE finds an earlier one of its name. It
    // stays if a materialized view already reads it.
    if (created) await catalog.forAccount(created.account).discardTable(created.id);
    if (catalog.tableById(insert.table) !== undefined) {
      if (times !== null) await this.#removeRows(insert, times);
      await this.#dropMeasures(insert);
    }
    await this.#log.end(id);
    await catalogBarrier();
    return true;
  }

  async #removeRows(insert: OpenInsert, times: RowTimes): Promise<void> {
    const { catalog, reached } = this.#deps;
    const objects = catalog.state.tiles.resident(insert.table).flatMap(storedIn);
    for (const part of rollbackParts(objects, times)) {
      await this.#change(insert, (table, context) => planRollback(table, insert, part, context));
      reached('rollback: part');
    }
  }

  /** Removes the measure names that only the transaction's rows had, and thus frees their types. */
  async #dropMeasures(insert: OpenInsert): Promise<void> {
    for (const name of insert.newMeasures ?? []) {
      if (!this.#deps.catalog.tableById(insert.table)?.schema.measures.has(name)) continue;
      try {
        await this.#change(insert, (table, context) => planUnusedMeasure(table, name, context));
      } catch (error) {
        if (this.#signal.aborted || !isRefusal(error)) throw error;
        // A name stays if other clients have rows with it. While they keep writing, all names stay.
        if (error.name !== 'ValidationException') return;
      }
    }
  }

  async #change(
    { table: tableId }: OpenInsert,
    plan: (table: TableEntry, context: PlanContext) => Mutation,
  ): Promise<void> {
    const { catalog, clock, random } = this.#deps;
    const [log, signal] = [this.#log, this.#signal];
    signal.throwIfAborted();
    const table = catalog.tableById(tableId);
    if (table === undefined || table.droppedMs !== undefined) throw tableGone();
    const mutation = plan(table, { nowNanos: nowNanos(clock), fastPaths: new FastPaths([]) });
    const id = transactionIdOf(randomHex(random, 10));
    await log.executing(id, () => commitMutation(mutation, { id, log, signal }, this.#deps));
  }
}

/**
 * Divides the times so that the objects of each part are likely to fit one record. No cut goes
 * through an object, which would be rewritten twice. A part that is still too large is staged.
 */
export function rollbackParts(
  objects: readonly TileObject[],
  { fromTime, untilTime }: RowTimes,
): readonly RowTimes[] {
  const affected = objects
    .filter(({ columns }) =>
      columns.some((id) => id === LOAD_COLUMN_ID || id === REPLACED_COLUMN_ID),
    )
    .filter(({ minTime, maxTime }) => maxTime >= fromTime && minTime < untilTime)
    .sort((a, b) => Number(a.minTime - b.minTime));
  const starts = [fromTime];
  let [bytes, lastTime] = [0, fromTime];
  for (const object of affected) {
    if (bytes >= ROLLBACK_PART_BYTES && object.minTime > lastTime) {
      starts.push(object.minTime);
      bytes = 0;
    }
    bytes += JSON.stringify(tileObjectToJson(object)).length;
    if (object.maxTime > lastTime) lastTime = object.maxTime;
  }
  return starts.map((from, at) => ({ fromTime: from, untilTime: starts[at + 1] ?? untilTime }));
}

/** Whether a mutation was refused, as opposed to interrupted by a fault of the server. */
function isRefusal(error: unknown): error is ServiceError {
  if (!(error instanceof ServiceError)) return false;
  return error.name !== 'ServiceUnavailableException' && error.name !== 'InternalServerException';
}

export function tableGone(): ServiceError {
  return validation('The table was dropped or renamed while the statement was running.');
}
