/**
 * Records in the metadata log what a transaction holds: appended rows, a lock, or staged changes.
 * Each step is decided against the state to which its record is appended, so a transaction is never
 * both committed and aborted.
 */

import { createHash } from 'node:crypto';
import type { TableId } from '../base/brand.ts';
import { ServiceError } from '../base/errors.ts';
import { INSERT_UNDONE_MEASURES_MAX } from '../base/limits/batch-load.ts';
import type { Catalog, CatalogState, OpenInsert, TransactionEnded } from '../catalog/api.ts';
import { feedsViews, insertsInto, lastUpsertOf, openInsert, readSetOf } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';

export interface TransactionLogDeps {
  readonly catalog: Catalog;
  readonly clock: Clock;
  /** The name of this process. */
  readonly member: string;
  /** Resolves when all other members have caught up with the metadata log. */
  readonly catalogBarrier: () => Promise<void>;
}

/** The result of a transaction, which a retry gets too. */
export interface Committed {
  /** The id of the attempt that has committed. Users see it as the mutation id. */
  readonly id: string;
  readonly rows: number;
  /** The number of rows that UNDO IMPORT has restored; 0 for other statements. */
  readonly restoredRows: number;
}

/**
 * What all attempts of a transaction share. A key expires: a commit with it before `sinceMs`
 * belongs to an earlier transaction.
 */
export interface RetryKey {
  readonly key: string;
  readonly sinceMs: number;
}

/** Length of an id in hex digits (80 bits). */
const ID_LENGTH = 20;

export function transactionIdOf(uniqueText: string): string {
  return createHash('sha256').update(uniqueText).digest('hex').slice(0, ID_LENGTH).toUpperCase();
}

/** Returns the id of a lock or of staged changes, from which their transaction can be told. */
export function entryIdOf(transaction: string, what: 'lock' | TableId): string {
  return `${transaction}-${what}`;
}

/** Returns the result of the attempt with this key that has committed, if one has. */
export function committedWith(
  { changes, inserts }: CatalogState,
  retry: RetryKey | undefined,
): Committed | undefined {
  if (retry === undefined) return undefined;
  const { key, sinceMs } = retry;
  const insert = inserts.committed.findLast((each) => each.key === key && each.atMs > sinceMs);
  if (insert !== undefined) return { id: insert.id, rows: insert.rows, restoredRows: 0 };
  const change = changes.findLast((each) => each.id === key && each.atMs > sinceMs);
  if (change === undefined) return undefined;
  // Early releases derived the id from the key, and did not store it.
  const { rows, restoredRows = 0, mutationId: id = transactionIdOf(key) } = change;
  return { id, rows, restoredRows };
}

export class TransactionLog {
  readonly #deps: TransactionLogDeps;
  readonly #executing = new Set<string>();

  constructor(deps: TransactionLogDeps) {
    this.#deps = deps;
  }

  /** Runs a transaction's work. Recovery leaves its entries alone until the work has ended. */
  async executing<T>(id: string, work: () => Promise<T>): Promise<T> {
    this.#executing.add(id);
    try {
      return await work();
    } finally {
      this.#executing.delete(id);
    }
  }

  /** Whether this process is executing the transaction to which an entry belongs. */
  isExecuting(entryId: string): boolean {
    return this.#executing.has(entryId.split('-')[0]!);
  }

  /**
   * Throws a retryable error if another attempt is open or has committed, or if an upsert may have
   * changed the stored rows that the transaction has `read`.
   */
  async openInsert(
    insert: OpenInsert,
    retry: RetryKey | undefined,
    read?: { readonly lastUpsert: string | undefined },
  ): Promise<void> {
    let isOutdated = false;
    const isOpened = await this.#update((state) => {
      const { inserts } = state;
      const isTaken = openAttempts(state, retry).length > 0 || committedWith(state, retry);
      isOutdated =
        read !== undefined &&
        (lastUpsertOf(inserts, insert.table) !== read.lastUpsert ||
          insertsInto(inserts, insert.table).some(({ isUpsert }) => isUpsert));
      return isTaken || isOutdated ? undefined : insert;
    });
    if (isOpened) return;
    const text = 'Another INSERT … ON CONFLICT is changing the table. Retry the request.';
    throw isOutdated ? new ServiceError('ThrottlingException', text) : interrupted();
  }

  /** Must precede the write of rows with these measure names. */
  async addMeasures(id: string, names: readonly string[]): Promise<void> {
    await this.#update(({ inserts }) => {
      const insert = openInsert(inserts, id);
      if (insert === undefined || insert.isAborted) return undefined;
      const { newMeasures: before = [] } = insert;
      const newMeasures = [...new Set([...before, ...names])].slice(0, INSERT_UNDONE_MEASURES_MAX);
      return newMeasures.length === before.length ? undefined : { ...insert, newMeasures };
    });
  }

  /**
   * Returns the operation that makes the appended rows visible. Throws a retryable error if the
   * transaction has been aborted, or has read rows that have changed.
   */
  commitOfInsert(state: CatalogState, id: string, rows: number): TransactionEnded {
    const { catalog, clock } = this.#deps;
    const insert = openInsert(state.inserts, id);
    if (insert === undefined || insert.isAborted) throw abortError(insert);
    const { key, table, readAt, sealed } = insert;
    if (readAt !== undefined && catalog.commitsSince(table, readAt)?.isMutated !== false)
      throw outdatedRead();
    const atMs = clock.nowMs();
    const committed = key !== undefined && { committed: { id, key, rows, atMs } };
    const ended = { kind: 'transaction-ended', id, atMs, ...committed } as const;
    // A materialized view may have been refreshed since these rows were sealed, without them.
    if (!(sealed?.length && feedsViews(state.tables.get(table)))) return ended;
    return { ...ended, changed: sealed, read: readSetOf(state, { table, tiles: [] }) };
  }

  /** Resolves with the entry of the appended rows, or with undefined if it has ended. */
  async abortInsert(id: string): Promise<OpenInsert | undefined> {
    await this.#update(({ inserts }) => {
      const insert = openInsert(inserts, id);
      return insert === undefined || insert.isAborted ? undefined : { ...insert, isAborted: true };
    });
    return openInsert(this.#deps.catalog.state.inserts, id);
  }

  /** Makes all writes to the table wait, on every member, while `work` runs. */
  async whileLocked<T>(transaction: string, table: TableId, work: () => Promise<T>): Promise<T> {
    const { catalog, clock, member, catalogBarrier } = this.#deps;
    const lock = { id: entryIdOf(transaction, 'lock'), table, member };
    try {
      await catalog.commit(() => ({ kind: 'table-locked', lock, atMs: clock.nowMs() }));
      await catalogBarrier();
      return await work();
    } finally {
      // If this fails, recovery ends the lock.
      await this.end(lock.id).catch(() => {});
    }
  }

  /** Ends a lock, staged changes, or an aborted insert whose rows have been removed. */
  async end(id: string): Promise<void> {
    const { catalog, clock } = this.#deps;
    await catalog.commit((state) =>
      openEntries(state).some((entry) => entry.id === id)
        ? { kind: 'transaction-ended', id, atMs: clock.nowMs() }
        : undefined,
    );
  }

  #update(decide: (state: CatalogState) => OpenInsert | undefined): Promise<boolean> {
    const { catalog, clock } = this.#deps;
    return catalog.commit((state) => {
      const insert = decide(state);
      return insert && { kind: 'insert-opened', insert, atMs: clock.nowMs() };
    });
  }
}

export type OpenEntry = Pick<OpenInsert, 'id' | 'table' | 'member'>;

/** Lists what unfinished transactions hold. */
export function openEntries({ locks, staged, inserts }: CatalogState): readonly OpenEntry[] {
  return [...locks, ...staged.values(), ...inserts.open];
}

/** Returns the attempts with this key that have appended rows and have not ended. */
export function openAttempts(
  { inserts }: CatalogState,
  retry: RetryKey | undefined,
): readonly OpenInsert[] {
  return retry === undefined ? [] : inserts.open.filter(({ key }) => key === retry.key);
}

/** Returns the retryable error of a transaction that has been aborted, or has ended. */
export function abortError(insert: OpenInsert | undefined): ServiceError {
  if (insert?.abortedFor === undefined) return interrupted();
  if (insert.abortedFor === 'outdated-read') return outdatedRead();
  const text = 'Deadlock: this statement and another were waiting for the rows of each other.';
  return new ServiceError('ThrottlingException', `${text} Retry the request.`);
}

function outdatedRead(): ServiceError {
  const text = 'Another statement has changed the table since this one read it. Retry the request.';
  return new ServiceError('ThrottlingException', text);
}

export function interrupted(): ServiceError {
  return new ServiceError(
    'ServiceUnavailableException',
    'The statement was interrupted by a failover or by another attempt of it. Retry the request.',
  );
}
