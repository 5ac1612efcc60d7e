/**
 * A cluster member's query service, which forwards calls about a query to the member that started
 * it. AWS clients are forwarded earlier (forward-to-query-owner.ts); this handles other protocols.
 */

import type { Caller } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import type { Peers } from '../../cluster/api.ts';
import {
  type ColumnInfo,
  columnsOfInfo,
  type PageEncoding,
  type QueryResult,
  transcode,
} from '../../query/execute/api.ts';
import type { QueryRequest, QueryService } from '../../statements/api.ts';
import { queryIdOf } from './forward-to-query-owner.ts';

/** Another member's response to the Query operation, without its rows. */
interface QueryOutput {
  readonly QueryId: string;
  readonly NextToken?: string;
  readonly ColumnInfo: ColumnInfo;
  /** Members of the first release omit it, and always return Timestream JSON. */
  readonly RowEncoding?: PageEncoding;
  readonly Warning?: string;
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
    const unknown = { region, address: '', scheme: 'http' } as const;
    const client = { accessKeyId: by.caller.accessKeyId, ...(by.caller.origin ?? unknown) };
    const body = Buffer.from(JSON.stringify(request));
    return peers.call(member, { operation, body, client, signal: by.signal() });
  };
  return {
    async query(request) {
      const { nextToken, sql, encoding } = request;
      if (nextToken === undefined) return await queries.query(request);
      const input = { QueryString: sql, NextToken: nextToken, RowEncoding: encoding };
      const response = await call('Query', queryIdOf(nextToken), input, request);
      return response === undefined ? await queries.query(request) : resultOf(response, encoding);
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

type Requester = Pick<QueryRequest, 'signal'> & {
  readonly caller: Pick<Caller, 'accessKeyId' | 'origin'>;
};

/** The rows are the last member of a response. No JSON string can contain this sequence. */
const ROWS_START = ',"Rows":[';
const ROWS_END = ']}';

function resultOf(response: Uint8Array, encoding: PageEncoding | undefined): QueryResult {
  const body = Buffer.from(response.buffer, response.byteOffset, response.length);
  const rowsAt = body.indexOf(ROWS_START);
  const output = JSON.parse(`${body.toString('utf8', 0, rowsAt)}}`) as QueryOutput;
  const rows = body.subarray(rowsAt + ROWS_START.length, -ROWS_END.length);
  const columns = columnsOfInfo(output.ColumnInfo);
  const { ProgressPercentage, CumulativeBytesScanned } = output.QueryStatus;
  return {
    queryId: output.QueryId,
    columns,
    rows: transcode(rows, columns, { from: output.RowEncoding, to: encoding }),
    warning: output.Warning,
    nextToken: output.NextToken,
    progressPercentage: ProgressPercentage,
    bytesScanned: CumulativeBytesScanned,
  };
}
