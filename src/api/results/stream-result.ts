/**
 * Runs a query and writes its pages into one response. The next page is encoded while the previous
 * one is sent, so a response holds at most two pages.
 *
 * The headers are sent with the first rows, and an earlier error is an ordinary HTTP error. After a
 * later one, the body ends with bytes that readers reject, and the error is thrown so that the
 * server closes the connection without the final chunk.
 *
 * The query is cancelled whenever the response ends before the last page.
 */

import type { Caller } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import { distinctNames } from '../../codecs/text/api.ts';
import type { Exchange } from '../../http/exchange.ts';
import { errorResponse } from '../../http/respond.ts';
import type { SqlType } from '../../query/analyse/api.ts';
import type { QueryResult, ResultFraming } from '../../query/execute/api.ts';
import type { QueryService } from '../../statements/api.ts';
import type { ResultRequest } from './result-request.ts';
import { finish, send } from './streamed-response.ts';

export interface StreamDeps {
  readonly queries: QueryService;
  readonly caller: Caller;
  /** Returns the caller with its present policies. Throws if its key has been revoked. */
  readonly currentCaller: () => Promise<Caller>;
}

const NESTED: ReadonlySet<string> = new Set(['array', 'row', 'timeseries']);

export async function streamResult(
  exchange: Exchange,
  request: ResultRequest,
  { queries, caller, currentCaller }: StreamDeps,
): Promise<void> {
  const { sql, format, database } = request;
  const cancellation = exchange.newCancellation();
  const { signal } = cancellation;
  let page: QueryResult | undefined;
  let framing: ResultFraming | undefined;
  let sent = Promise.resolve();
  try {
    do {
      page = await queries.query({
        sql,
        caller: page === undefined ? caller : await currentCaller(),
        nextToken: page?.nextToken,
        schema: database,
        session: 'instants',
        encoding: format.encoding,
        isReadOnly: true,
        signal: () => signal,
        maxRows: undefined,
        clientToken: undefined,
        insights: false,
      });
      await sent;
      if (signal.aborted) throw new ServiceError('RequestAbortedException', 'The client has left.');
      const { rows, nextToken, release } = page;
      if (rows.length === 0 && nextToken !== undefined) continue;
      const pieces: Uint8Array[] = [];
      if (framing === undefined) {
        framing = begin(exchange, request, page);
        pieces.push(...framing.begin());
      }
      if (rows.length > 0) pieces.push(...framing.page(rows));
      if (nextToken === undefined) finish(exchange, [...pieces, ...framing.end()]);
      // A closed connection may still refer to the page, so its memory is not reused then.
      else sent = send(exchange, pieces).then(() => (signal.aborted ? undefined : release?.()));
    } while (page.nextToken !== undefined);
  } catch (error) {
    if (page?.nextToken !== undefined) cancel(queries, page.queryId, caller);
    await sent;
    if (framing)
      await send(exchange, framing.fail(Buffer.from(`\n${errorResponse(error).body}\n`)));
    throw error;
  } finally {
    cancellation.end();
  }
}

function begin(
  exchange: Exchange,
  { format, marksUtc }: ResultRequest,
  page: QueryResult,
): ResultFraming {
  const { columns, queryId } = page;
  // Most readers reject duplicate column names.
  const names = distinctNames(columns.map(({ name }) => name));
  const framing = format.framing(
    columns.map(({ type }, at) => ({ name: names[at] ?? '', type: marksUtc ? inUtc(type) : type })),
  );
  exchange.closeIfDraining();
  exchange.response.writeHead(200, {
    'Content-Type': format.contentType,
    'Content-Disposition': `attachment; filename="result.${format.extension}"`,
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
    'x-amzn-RequestId': exchange.requestId,
    'x-tessera-query-id': queryId,
    'x-tessera-nested-columns': columns.filter(({ type }) => NESTED.has(type.kind)).length,
  });
  return framing;
}

function inUtc(type: SqlType): SqlType {
  switch (type.kind) {
    case 'timestamp':
      return { ...type, clock: 'utc' };
    case 'array':
      return { ...type, element: inUtc(type.element) };
    case 'row':
      return {
        ...type,
        fields: type.fields.map((field) => ({ ...field, type: inUtc(field.type) })),
      };
    case 'timeseries': {
      const fields = [
        { name: 'time', type: { kind: 'timestamp' } },
        { name: 'value', type: type.value },
      ] as const;
      return inUtc({ kind: 'array', element: { kind: 'row', fields } });
    }
    default:
      return type;
  }
}

function cancel(queries: QueryService, queryId: string, caller: Caller): void {
  try {
    queries.cancel(queryId, caller);
  } catch (error) {
    // A query that has already ended needs no cancelling.
    if (!(error instanceof ServiceError)) throw error;
  }
}
