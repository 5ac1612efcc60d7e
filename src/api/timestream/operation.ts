/**
 * What an API operation is: a function from a request's body to the JSON text of its answer. It is
 * made once, from the parts of the server that it needs, and throws its failures as ServiceError,
 * which respond.ts renders. All operations stand in operations/table.ts.
 */
import type { AuditLog, Origin } from '../../access/api.ts';
import type { Caller } from '../../base/caller.ts';
import type { Catalog } from '../../catalog/api.ts';
import type { CellDirectory } from '../../cells/api.ts';
import type { CatalogBarrier, Peers } from '../../cluster/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { DecodedWrite, Ingest } from '../../ingest/api.ts';
import type { QueryNotifications, QueryScheduler } from '../../jobs/api.ts';
import type { TableRestores } from '../../maintenance/api.ts';
import type { QueryService } from '../../query/execute/api.ts';
import type { BucketsOf } from '../../substrate/buckets/api.ts';
import type { WriteThreads } from './write-threads/write-threads.ts';

/** The parts of a server that carry operations out. */
export interface OperationDeps {
  readonly auditLog: AuditLog;
  readonly catalog: Catalog;
  readonly ingest: Ingest;
  readonly writeThreads: WriteThreads;
  readonly queries: QueryService;
  readonly tableRestores: TableRestores;
  readonly schedules: QueryScheduler;
  readonly notifications: QueryNotifications;
  readonly clock: Clock;
  /** Files that users exchange with the server, by account. */
  readonly buckets: BucketsOf;
  readonly cells: CellDirectory;
  /** The other members of a cluster; undefined for a server alone. */
  readonly peers: Peers | undefined;
  /** Tells the other members what has changed; undefined for a server alone. */
  readonly catalogBarrier: CatalogBarrier | undefined;
}

export type Needs<Name extends keyof OperationDeps> = Pick<OperationDeps, Name>;

/** The body's memory is used again as soon as the promise has settled. */
export type Handler = (body: Uint8Array, context: RequestContext) => Promise<Answer>;

export interface RequestContext extends Origin {
  readonly requestId: string;
  /** Who makes the request, and decides what it may do. */
  readonly caller: Caller;
  /** The account of the caller. */
  readonly accountId: string;
  /** The Host header exactly as received, port included when present. */
  readonly host: string;
  readonly userAgent: string;
  /**
   * Gives what is aborted when the client goes away or the server gives up draining. It is a
   * function because most requests never ask, and an AbortSignal takes longer to make than the rest
   * of the context.
   */
  readonly signal: () => AbortSignal;
  /** Whether another member has passed the request on, which is not to be passed on again. */
  readonly isForwarded?: true;
  /**
   * Present if the client wants to know what became of each record that it writes: tells it how
   * many are equal to stored ones.
   */
  readonly tellRepeated?: ((records: number) => void) | undefined;
  /** Whether the client sends the request again, as it had no answer. */
  readonly isSentAgain?: boolean;
  /** The body as a thread for writes has read it, if one has; valid until the answer. */
  readonly decoded?: DecodedWrite | undefined;
}

/** An answer too large to be put together: its parts are sent one after the other. */
export interface AnswerParts {
  readonly parts: readonly (string | Uint8Array)[];
  /** Called when the parts are not read any more; perhaps not, if the answer is never sent. */
  readonly release?: () => void;
}

export type Answer = string | Uint8Array | AnswerParts;

/** An operation as the server runs it. */
export interface Operation {
  /** The name in the header `X-Amz-Target: Timestream_20181101.<name>`. */
  readonly name: string;
  readonly run: Handler;
  /** After this time the client is told to repeat the request; absent: it waits. */
  readonly answerMsMax?: number | undefined;
  /** Threads that may check the signature and read the body. */
  readonly threads?: WriteThreads | undefined;
}
