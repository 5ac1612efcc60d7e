/**
 * Records the steps of INSERT runs in the metadata log (catalog/transactions/inserts.ts). Each step
 * is decided against the state to which its record is appended, so a run is never both committed
 * and aborted.
 */
import { ServiceError } from '../base/errors.ts';
import { INSERT_UNDONE_MEASURES_MAX } from '../base/limits/batch-load.ts';
import { CHANGE_REPEATED_MS_MAX } from '../base/limits/write.ts';
import {
  type Catalog,
  type Inserts,
  insertsInto,
  lastUpsertOf,
  type OpenInsert,
  openInsert,
  readSetOf,
} from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';

export class InsertLog {
  readonly #catalog: Catalog;
  readonly #clock: Clock;
  readonly #repeatedMsMax: number;

  /** After `repeatedMsMax`, the key of a committed statement may be that of a new one. */
  constructor(
    { catalog, clock }: { readonly catalog: Catalog; readonly clock: Clock },
    repeatedMsMax = CHANGE_REPEATED_MS_MAX,
  ) {
    this.#repeatedMsMax = repeatedMsMax;
    this.#catalog = catalog;
    this.#clock = clock;
  }

  /** Returns the attempt of the statement that has succeeded, if one has. */
  committed(key: string | undefined, inserts = this.#catalog.state.inserts) {
    const sinceMs = this.#clock.nowMs() - this.#repeatedMsMax;
    return inserts.committed.findLast((insert) => insert.key === key && insert.atMs > sinceMs);
  }

  /** Returns the attempts of the statement that are still open. */
  attempts(key: string | undefined, inserts = this.#catalog.state.inserts): readonly OpenInsert[] {
    return key === undefined ? [] : inserts.open.filter((insert) => insert.key === key);
  }

  /**
   * Throws a retryable error if another attempt of the statement is open or has succeeded, or if an
   * upsert may have changed the stored rows that the statement has `read`.
   */
  async open(
    insert: OpenInsert,
    read?: { readonly lastUpsert: string | undefined },
  ): Promise<void> {
    const { key, table } = insert;
    let isOutdated = false;
    const isOpened = await this.#append((inserts) => {
      const isTaken = this.attempts(key, inserts).length > 0 || this.committed(key, inserts);
      isOutdated =
        read !== undefined &&
        (lastUpsertOf(inserts, table) !== read.lastUpsert ||
          insertsInto(inserts, table).some(({ isUpsert }) => isUpsert));
      return isTaken || isOutdated ? undefined : insert;
    });
    if (isOpened) return;
    const text = 'Another INSERT … ON CONFLICT is changing the table. Retry the request.';
    throw isOutdated ? new ServiceError('ThrottlingException', text) : interrupted();
  }

  /** Must precede the write of rows with these measure names. */
  async addMeasures(id: string, names: readonly string[]): Promise<void> {
    await this.#append((inserts) => {
      const insert = openInsert(inserts, id);
      if (insert === undefined || insert.isAborted) return undefined;
      const { newMeasures: before = [] } = insert;
      const newMeasures = [...new Set([...before, ...names])].slice(0, INSERT_UNDONE_MEASURES_MAX);
      if (newMeasures.length === before.length) return undefined;
      return { ...insert, newMeasures };
    });
  }

  /** Throws a retryable error if the run has been aborted, or has read rows that have changed. */
  async commit({ id, key, table, readAt }: OpenInsert, rows: number): Promise<void> {
    let failure = interrupted();
    const isCommitted = await this.#catalog.commit((state) => {
      const insert = openInsert(state.inserts, id);
      failure = abortError(insert);
      if (insert === undefined || insert.isAborted) return undefined;
      if (readAt !== undefined && this.#catalog.commitsSince(table, readAt)?.isMutated !== false) {
        failure = outdatedRead();
        return undefined;
      }
      const atMs = this.#clock.nowMs();
      const committed = key === undefined ? {} : { committed: { id, key, rows, atMs } };
      const record = { kind: 'transaction-ended', id, ...committed, atMs } as const;
      // A materialized view may have been refreshed since these rows were sealed, without them.
      if (!(insert.sealed?.length && state.tables.get(table)?.dependents)) return record;
      return { ...record, changed: insert.sealed, read: readSetOf(state, { table, tiles: [] }) };
    });
    if (!isCommitted) throw failure;
  }

  /** Resolves with the run, or with undefined if it has ended. */
  async abort(id: string): Promise<OpenInsert | undefined> {
    await this.#append((inserts) => {
      const insert = openInsert(inserts, id);
      if (insert === undefined || insert.isAborted) return undefined;
      return { ...insert, isAborted: true };
    });
    return openInsert(this.#catalog.state.inserts, id);
  }

  /** Ends an aborted run whose rows have been deleted. */
  async close(id: string): Promise<void> {
    await this.#catalog.commit(({ inserts, locks }) =>
      openInsert(inserts, id) || locks.some((lock) => lock.id === id)
        ? { kind: 'transaction-ended', id, atMs: this.#clock.nowMs() }
        : undefined,
    );
  }

  #append(decide: (inserts: Inserts) => OpenInsert | undefined): Promise<boolean> {
    return this.#catalog.commit(({ inserts }) => {
      const insert = decide(inserts);
      return insert && { kind: 'insert-opened', insert, atMs: this.#clock.nowMs() };
    });
  }
}

/** Returns the retryable error of a run that has been aborted, or has ended. */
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
