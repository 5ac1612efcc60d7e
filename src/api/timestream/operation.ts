/**
 * An API operation is a function from a request body to a JSON response. It is created once, from
 * its dependencies, and throws failures as ServiceError, which respond.ts renders. All operations
 * are listed in operations/table.ts.
 */

import type { AuditLog } from '../../access/api.ts';
import type { TableRestores } from '../../backup/api.ts';
import type { Caller, Origin } from '../../base/caller.ts';
import type { Catalog } from '../../catalog/api.ts';
import type { CellDirectory } from '../../cells/api.ts';
import type { CatalogBarrier, Peers } from '../../cluster/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { ReplyBody } from '../../http/send-reply.ts';
import type { Ingest } from '../../ingest/api.ts';
import type { LoadStreams, QueryNotifications, QueryScheduler } from '../../jobs/api.ts';
import type { QueryService } from '../../statements/api.ts';
import type { BucketsOf } from '../../substrate/buckets/api.ts';
import type { RequestQueue } from './request-turns.ts';
import type { DecodedWrite } from './write-records/decoded-write.ts';

/** The dependencies of operations. */
export interface OperationDeps {
  readonly auditLog: AuditLog;
  readonly catalog: Catalog;
  readonly ingest: Ingest;
  readonly loadStreams: LoadStreams;
  readonly queries: QueryService;
  readonly tableRestores: TableRestores;
  readonly schedules: QueryScheduler;
  readonly notifications: QueryNotifications;
  readonly clock: Clock;
  /** Files that users exchange with the server, by account. */
  readonly buckets: BucketsOf;
  readonly cells: CellDirectory;
  /** The other members of a cluster; undefined for a single server. */
  readonly peers: Peers | undefined;
  /** Propagates changes to the other members; undefined for a single server. */
  readonly catalogBarrier: CatalogBarrier | undefined;
  /** Adds shards up to this total; absent for a single server. */
  readonly raiseShardCount?: ((total: number) => Promise<void>) | undefined;
  /** Resolves with whether the member was known. Absent for a single server. */
  readonly forgetMember?: ((name: string) => Promise<boolean>) | undefined;
}

export type Needs<Name extends keyof OperationDeps> = Pick<OperationDeps, Name>;

/** The body's buffer is reused as soon as the promise settles. */
export type Handler = (body: Uint8Array, context: RequestContext) => Promise<ReplyBody>;

export interface RequestContext extends Origin {
  readonly requestId: string;
  /** The caller, which also performs authorization checks. */
  readonly caller: Caller;
  /** The account of the caller. */
  readonly accountId: string;
  /** The Host header exactly as received, port included when present. */
  readonly host: string;
  readonly userAgent: string;
  /**
   * Returns a signal that is aborted when the client disconnects or the drain times out. It is lazy
   * because most requests never use it, and an AbortSignal costs more to create than the rest of
   * the context.
   */
  readonly signal: () => AbortSignal;
  /** Whether another member forwarded the request, in which case it is not forwarded again. */
  readonly isForwarded?: true;
  /**
   * Present if the client requested per-record outcomes. Reports how many records duplicate stored
   * ones.
   */
  readonly reportRepeated?: ((records: number) => void) | undefined;
  /** Whether this is a retry of a request that got no response. */
  readonly isSentAgain?: boolean;
  /** The same for all attempts of a request (host/network/sent-again.ts). */
  readonly invocation?: number | undefined;
  /** Identifies the attempts of a gateway (cluster/write-fence.ts). */
  readonly fencingTokens?: string;
  /** The body as decoded by a request thread, if any; valid until the response is sent. */
  readonly decoded?: DecodedWrite | undefined;
}

/** An operation as the server runs it. */
export interface Operation {
  /** The name in the header `X-Amz-Target: Timestream_20181101.<name>`. */
  readonly name: string;
  readonly run: Handler;
  /** After this timeout the client gets a retryable error. If absent, there is no timeout. */
  readonly responseMsMax?: number | undefined;
  /** The queue in which it waits when the server is busy. The default is `others`. */
  readonly queue?: RequestQueue | undefined;
}
