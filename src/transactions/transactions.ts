/**
 * Runs transactions. This is the one life cycle of all statements that change something, of the
 * refreshes of views, and of scheduled queries that append rows:
 *
 *     has an attempt with its retry key committed? ── yes ─► return that result
 *        │ no
 *     work ─► commit ─► audit ─► barrier ─► return the result
 *       └───────┴─ failure ─► abort ─► audit ─► throw
 *
 * The barrier waits until all members know the commit, so the client's next request sees it on any
 * of them. If the process ends halfway, recovery.ts aborts the transaction.
 */

import type { AuditEvent, AuditLog } from '../access/api.ts';
import { ServiceError } from '../base/errors.ts';
import { CHANGE_REPEATED_MS_MAX } from '../base/limits/write.ts';
import { randomHex } from '../host/random.ts';
import type { RecoveryDeps } from './recovery.ts';
import { Recovery } from './recovery.ts';
import { Rollback } from './rollback.ts';
import type { TransactionDeps } from './transaction.ts';
import { Transaction } from './transaction.ts';
import type { Committed, RetryKey } from './transaction-log.ts';
import {
  committedWith,
  interrupted,
  openAttempts,
  TransactionLog,
  transactionIdOf,
} from './transaction-log.ts';

export interface TransactionsDeps extends TransactionDeps, RecoveryDeps {
  readonly timers: TransactionDeps['timers'];
  readonly auditLog: Pick<AuditLog, 'changed' | 'refused'>;
}

export interface TransactionRequest {
  /**
   * A result of transactionIdOf(), which is unique to this attempt. The default is a random one.
   */
  readonly id?: string;
  /**
   * What all attempts share. Of the attempts with one key, at most one commits rows. A change of
   * the catalog is not repeated by an attempt that begins after another has succeeded.
   */
  readonly key?: string | undefined;
  /** For how long after a commit a retry is recognized. The default is CHANGE_REPEATED_MS_MAX. */
  readonly keyLastsMs?: number;
  /**
   * Whether an earlier attempt may have made only the first of several commits, as a mutation of a
   * table and of its marker table does while members of an earlier release run. The work then runs
   * again, and skips those that were made.
   */
  readonly commitsInParts?: boolean | undefined;
  /** Absent for the server's own work. */
  readonly audit?: AuditedChange;
  readonly signal: AbortSignal;
  /** Converts a failure to the error that the client gets. */
  readonly clientError?: (error: unknown) => unknown;
}

export interface AuditedChange {
  /** The corresponding operations of the API. A failure is logged under the first. */
  readonly operations: readonly string[];
  readonly resource: string;
  readonly by: Pick<AuditEvent, 'accountId' | 'accessKeyId' | 'address' | 'requestId'>;
}

const AFTER_ABORT = {
  removed: 'No rows were stored.',
  'table-removed': 'The table was not created.',
  pending: 'What it has stored is being removed.',
};

export class Transactions {
  readonly #deps: TransactionsDeps;
  readonly #log: TransactionLog;
  readonly #rollback: Rollback;
  readonly #recovery: Recovery;
  readonly #stopping = new AbortController();

  constructor(deps: TransactionsDeps) {
    const { signal } = this.#stopping;
    this.#deps = deps;
    this.#log = new TransactionLog(deps);
    this.#rollback = new Rollback(deps, this.#log, signal);
    this.#recovery = new Recovery(deps, this.#log, this.#rollback, signal);
  }

  /** Starts the recovery of abandoned transactions. */
  start(): Promise<void> {
    return this.#recovery.start();
  }

  /** After start(), waits for the end of its rollbacks, however long they take. */
  recovered(): Promise<void> {
    return this.#recovery.firstRun;
  }

  /** Interrupts the rollbacks in progress, which the next process continues. */
  stop(): Promise<void> {
    this.#stopping.abort();
    return this.#recovery.stop();
  }

  /** Returns the result that a transaction with this key would get from an earlier attempt. */
  committedWith(key: string | undefined): Committed | undefined {
    return committedWith(this.#deps.catalog.state, this.#retryOf({ key }));
  }

  /**
   * Runs `work`, and commits what it has done. No write of it may be in flight when it ends.
   * Resolves when the changes are durable and visible on all members.
   */
  async run(
    request: TransactionRequest,
    work: (transaction: Transaction) => Promise<void>,
  ): Promise<Committed> {
    const { random, catalogBarrier } = this.#deps;
    const { id = transactionIdOf(randomHex(random, 10)), signal } = request;
    const [log, retry] = [this.#log, this.#retryOf(request)];
    const transaction = new Transaction({ id, log, retry, signal }, this.#deps, this.#rollback);
    const committed = await log.executing(id, async () => {
      try {
        const earlier = retry && (await this.#earlierAttempt(retry));
        // The process of that attempt may have ended before it could log the change.
        if (earlier !== undefined && earlier.rows > 0) this.#audit(request, earlier);
        if (earlier !== undefined && !request.commitsInParts) return earlier;
        signal.throwIfAborted();
        await work(transaction);
        const own = await transaction.commit();
        if (own.id === id && transaction.hasWork)
          this.#audit(request, transaction.isAboutRows ? own : undefined);
        return own;
      } catch (error) {
        const isInterrupted = transaction.hasLostItsTable && !signal.aborted;
        const failure = isInterrupted ? interrupted() : (request.clientError?.(error) ?? error);
        throw await this.#aborted(transaction, request, failure);
      }
    });
    // The sender relies on the change from now on, even if someone else has made it.
    await catalogBarrier();
    return committed;
  }

  #retryOf(request: Pick<TransactionRequest, 'key' | 'keyLastsMs'>): RetryKey | undefined {
    const { key, keyLastsMs = CHANGE_REPEATED_MS_MAX } = request;
    return key === undefined ? undefined : { key, sinceMs: this.#deps.clock.nowMs() - keyLastsMs };
  }

  /** Rolls back the attempts that are open, and resolves with the one that has committed. */
  async #earlierAttempt(retry: RetryKey): Promise<Committed | undefined> {
    const { catalog } = this.#deps;
    await catalog.catchUp();
    for (const { id } of openAttempts(catalog.state, retry)) await this.#rollback.run(id);
    return committedWith(catalog.state, retry);
  }

  /** `result` is absent for a change of the catalog, which has no rows to count. */
  #audit({ audit }: TransactionRequest, result: Committed | undefined): void {
    if (audit === undefined) return;
    const { operations, resource, by } = audit;
    for (const operation of operations) {
      const isLast = operation === operations.at(-1);
      const details = result && isLast && { rows: result.rows, mutationId: result.id };
      this.#deps.auditLog.changed({ operation, resource, ...by, ...details });
    }
  }

  /** Aborts the transaction, and resolves with an error that also says what remains of it. */
  async #aborted(transaction: Transaction, { audit }: TransactionRequest, error: unknown) {
    const rows = await transaction.abort();
    const isKnown = error instanceof ServiceError;
    if (audit !== undefined) {
      const event = { operation: audit.operations[0]!, resource: audit.resource, ...audit.by };
      this.#deps.auditLog.refused(event, isKnown ? error.name : 'InternalServerException');
    }
    // After ServiceUnavailableException, this attempt or another may have been committed.
    if (!isKnown || rows === 'none' || error.name === 'ServiceUnavailableException') return error;
    const message = `${error.message.replace(/\.?$/, '.')} ${AFTER_ABORT[rows]}`;
    return new ServiceError(error.name, message, { cause: error });
  }
}
