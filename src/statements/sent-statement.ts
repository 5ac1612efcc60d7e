/** What all statements that change something have in common: a sender, and one transaction. */

import { crc32 } from 'node:zlib';
import type { BulkLoads } from '../bulk/api.ts';
import type { Catalog } from '../catalog/api.ts';
import type { Clock } from '../host/clock.ts';
import type { Timers } from '../host/timers.ts';
import type { QueryEngine, StatementRequest } from '../query/execute/api.ts';
import type { AuditedChange, Committed, TransactionRequest } from '../transactions/api.ts';
import { type Transaction, type Transactions, transactionIdOf } from '../transactions/api.ts';

export interface SentStatement extends StatementRequest {
  readonly clientToken: string | undefined;
  /** Where the statement came from, for the audit log and to fence its writes. */
  readonly sentBy?: {
    readonly address: string;
    readonly requestId?: string;
    readonly fencingTokens?: string;
  };
  /** Rejects statements that change rows, tables or buckets. */
  readonly isReadOnly?: true;
}

/** One attempt to run a statement. */
export interface StatementRun {
  readonly queryId: string;
  readonly request: SentStatement;
}

/** What statements need in order to change tables. */
export interface ChangeDeps {
  readonly catalog: Catalog;
  readonly clock: Clock;
  readonly timers: Pick<Timers, 'sleep' | 'after'>;
  readonly engine: QueryEngine;
  readonly transactions: Transactions;
  readonly bulkLoads: BulkLoads;
  /** The region of the KMS key ARN of a new database. */
  readonly region: string;
  /** For how long deleted and replaced rows can be restored. */
  readonly keepDeletedMs: number;
  /** Returns the names of the destinations to which an account may send alerts. */
  readonly destinationsOf: (accountId: string) => readonly string[];
  /** The bytes by which the memory store exceeds the share that loads may fill. */
  readonly excessBytes: () => number;
}

/** The operations under whose names the audit log shows a statement, and what it is about. */
export type Audited = Pick<AuditedChange, 'operations' | 'resource'>;

/** Runs `work` in the statement's transaction, unless an earlier attempt has committed. */
export function inTransaction(
  { transactions, engine }: ChangeDeps,
  {
    queryId,
    request,
    signal,
    commitsInParts,
  }: StatementRun & Pick<TransactionRequest, 'signal' | 'commitsInParts'>,
  audited: Audited,
  work: (transaction: Transaction) => Promise<void>,
): Promise<Committed> {
  const { accountId, accessKeyId } = request.caller;
  const { address, requestId } = request.sentBy ?? {};
  return transactions.run(
    {
      id: transactionIdOf(queryId),
      key: retryKeyOf(request),
      audit: { ...audited, by: { accountId, accessKeyId, address, requestId } },
      signal,
      commitsInParts,
      clientError: (error) => engine.clientError(error, queryId),
    },
    work,
  );
}

/** Identifies a statement across its retries. It is undefined without a ClientToken. */
export function retryKeyOf({ sql, caller, clientToken }: SentStatement): string | undefined {
  return clientToken && `${caller.accessKeyId} ${clientToken} ${crc32(sql)}`;
}
