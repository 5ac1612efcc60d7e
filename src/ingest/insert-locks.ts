/**
 * Keeps writes away from the rows of unfinished INSERTs, so that a rollback removes exactly its own
 * rows. A write that meets such a row waits until the statement has ended.
 *
 * A statement that waits says in the metadata log for which. The one whose wait would close a cycle
 * is aborted in the same record, so a deadlock has exactly one victim, on whichever members it is.
 */
import type { TableId } from '../base/brand.ts';
import { RowsLocked, ServiceError } from '../base/errors.ts';
import { INSERT_WAITS_MAX } from '../base/limits/write.ts';
import {
  type Catalog,
  type Inserts,
  insertsInto,
  isRunning,
  type OpenInsert,
  openInsert,
  untilInsertsEnd,
} from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { Timers } from '../host/timers.ts';
import type { WriteSettings } from './batch/record-batch.ts';

type Writer = Pick<WriteSettings, 'isInsert' | 'load'>;

export interface InsertLocksOptions {
  readonly catalog: Catalog;
  readonly clock: Clock;
  /** Without timers, a write is throttled at once. */
  readonly timers?: Pick<Timers, 'after'> | undefined;
}

export class InsertLocks {
  readonly #options: InsertLocksOptions;

  constructor(options: InsertLocksOptions) {
    this.#options = options;
  }

  /**
   * Returns the ids of the INSERTs whose rows the write must not meet, if there are any. Throws a
   * retryable error if the write belongs to an INSERT that has been aborted, and RowsLocked if the
   * table is locked, or if a rollback may still remove it.
   */
  lockedLoads({ isInsert, load }: Writer, table: TableId): readonly string[] | undefined {
    const { catalog } = this.#options;
    const { inserts, locks } = catalog.state;
    if (isInsert && !isRunning(inserts, load)) throw beingRolledBack();
    if (inserts.open.length + locks.length === 0) return undefined;
    const others = insertsInto(inserts, table).filter(({ id }) => id !== load);
    const creator = others.find(({ createsTable }) => createsTable);
    if (creator !== undefined) throw new RowsLocked([creator.id]);
    const lock = locks.find((each) => each.table === table && each.id !== load);
    if (lock !== undefined) throw new RowsLocked([lock.id], 'The table is being altered.');
    // An upsert has not read the rows of the statements that have committed since its snapshot.
    const readAt = isInsert ? openInsert(inserts, load)?.readAt : undefined;
    const unread = readAt === undefined ? [] : (catalog.commitsSince(table, readAt)?.ended ?? []);
    const ids = [...others, ...unread].map(({ id }) => id);
    return ids.length === 0 ? undefined : ids;
  }

  /** Resolves when the write can be tried again. Throws if it has to be retried later, or never. */
  async waitFor(locked: RowsLocked, { isInsert, load }: Writer): Promise<void> {
    const { catalog, clock, timers } = this.#options;
    if (isInsert) {
      const decide = ({ inserts }: Catalog['state']) => {
        const insert = waiting(inserts, load, locked.inserts);
        return insert && ({ kind: 'insert-opened', insert, atMs: clock.nowMs() } as const);
      };
      await catalog.commit(decide, { leavesUnknown: true });
      if (!isRunning(catalog.state.inserts, load)) throw beingRolledBack();
    }
    if (!(timers && (await untilInsertsEnd({ catalog, timers }, locked.inserts)))) throw locked;
  }
}

/** Returns the new entry of a statement that has met rows of others, unless it stays the same. */
function waiting(inserts: Inserts, id: string, holders: readonly string[]): OpenInsert | undefined {
  const insert = openInsert(inserts, id);
  if (insert === undefined || insert.isAborted) return undefined;
  const { waitsFor: before = [], readAt } = insert;
  // The rows of an aborted statement are about to go, and have never been visible.
  const lasting = holders.filter((holder) => !openInsert(inserts, holder)?.isAborted);
  if (lasting.every((holder) => before.includes(holder))) return undefined;
  if (readAt !== undefined) return { ...insert, isAborted: true, abortedFor: 'outdated-read' };
  if (isAwaited(inserts, id, lasting))
    return { ...insert, isAborted: true, abortedFor: 'deadlock' };
  const all = [...new Set([...before, ...lasting])].filter((each) => isRunning(inserts, each));
  return { ...insert, waitsFor: all.slice(-INSERT_WAITS_MAX) };
}

/** Whether one of the statements `by` waits for the statement `id`, directly or not. */
function isAwaited(inserts: Inserts, id: string, by: readonly string[]): boolean {
  const reached = new Set(by);
  for (const each of reached) {
    const insert = openInsert(inserts, each);
    if (!insert?.isAborted) for (const next of insert?.waitsFor ?? []) reached.add(next);
  }
  return reached.has(id);
}

function beingRolledBack(): ServiceError {
  const text = 'The statement is being rolled back. Retry the request.';
  return new ServiceError('ServiceUnavailableException', text);
}
