/**
 * A cluster member's query service, which forwards calls about a query to the member that started
 * it. AWS clients are forwarded earlier (forward-to-query-owner.ts); this handles other protocols.
 */
import type { Caller } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import type { Peers } from '../../cluster/api.ts';
import type { QueryRequest, QueryResult, QueryService } from '../../query/execute/api.ts';
import { queryIdOf } from './forward-to-query-owner.ts';

/** Another member's response to the Query operation. */
interface QueryOutput {
  readonly QueryId: string;
  readonly NextToken?: string;
  readonly ColumnInfo: readonly object[];
  readonly Rows: readonly object[];
  readonly QueryStatus: {
    readonly ProgressPercentage: number;
    readonly CumulativeBytesScanned: number;
  };
}

export function forwardingQueryService(
  queries: QueryService,
  peers: Peers | undefined,
  region: string,
): QueryService {
  if (peers === undefined) return queries;
  /** Returns undefined if the query is not at another member. */
  const call = (operation: string, queryId: string, request: object, by: Requester) => {
    const member = peers.memberOf(queryId);
    if (member === undefined) return undefined;
    const client = { accessKeyId: by.caller.accessKeyId, region, address: '', scheme: 'http' };
    const body = Buffer.from(JSON.stringify(request));
    return peers.call(member, { operation, body, client, signal: by.signal() });
  };
  return {
    async query(request) {
      const { nextToken, sql } = request;
      if (nextToken === undefined) return await queries.query(request);
      const input = { QueryString: sql, NextToken: nextToken };
      const response = await call('Query', queryIdOf(nextToken), input, request);
      return response === undefined ? await queries.query(request) : resultOf(response);
    },
    cancel(queryId, caller) {
      const signal = () => new AbortController().signal;
      const cancelled = call('CancelQuery', queryId, { QueryId: queryId }, { caller, signal });
      if (cancelled === undefined) return queries.cancel(queryId, caller);
      // A query that cannot be cancelled has ended, or ends with its member.
      cancelled.catch((error: unknown) => {
        if (!(error instanceof ServiceError)) throw error;
      });
      return '';
    },
    prepare: (sql, caller, options) => queries.prepare(sql, caller, options),
    stop: () => queries.stop(),
  };
}

type Requester = Pick<QueryRequest, 'signal'> & { readonly caller: Pick<Caller, 'accessKeyId'> };

function resultOf(body: Uint8Array): QueryResult {
  const output = JSON.parse(Buffer.from(body).toString()) as QueryOutput;
  const { ProgressPercentage, CumulativeBytesScanned } = output.QueryStatus;
  return {
    queryId: output.QueryId,
    columnInfo: JSON.stringify(output.ColumnInfo),
    rows: Buffer.from(JSON.stringify(output.Rows).slice(1, -1)),
    nextToken: output.NextToken,
    progressPercentage: ProgressPercentage,
    bytesScanned: CumulativeBytesScanned,
  };
}
