/**
 * Query: runs a statement, or fetches the next page of its result.
 *
 * Rows arrive already encoded as JSON, and are spliced into the response unchanged.
 */
import { LRUCache } from 'lru-cache';
import { ServiceError } from '../../../base/errors.ts';
import {
  QUERY_INSIGHTS_INTERVAL_MS,
  QUERY_ROWS_PER_PAGE_MAX,
  QUERY_STRING_BYTES_MAX,
} from '../../../base/limits/query.ts';
import type { ArnScope } from '../../../catalog/api.ts';
import { type JsonObject, stringifyExact } from '../../../http/json.ts';
import type { ReplyBody } from '../../../http/send-reply.ts';
import { columnInfoJson, type QueryResult, WIRE_ENCODINGS } from '../../../query/execute/api.ts';
import type { Handler, Needs } from '../operation.ts';
import { QUERY_INSIGHTS, renderQueryInsights } from '../shapes/query-insights.ts';
import { choice, integer, readRequest, required, text } from '../shapes/shape.ts';

const REQUEST = {
  QueryString: required(text({ min: 1, max: QUERY_STRING_BYTES_MAX })),
  ClientToken: text({ min: 32, max: 128 }),
  NextToken: text({ min: 1, max: 2048 }),
  MaxRows: integer({ min: 1, max: QUERY_ROWS_PER_PAGE_MAX }),
  QueryInsights: QUERY_INSIGHTS,
};

/**
 * Clients of other protocols do not repeat the statement with a token, and need the rows in their
 * own encoding, which the response confirms (forwarding-query-service.ts).
 */
const FORWARDED = {
  ...REQUEST,
  QueryString: required(text({ max: QUERY_STRING_BYTES_MAX })),
  RowEncoding: choice(WIRE_ENCODINGS),
};

export function query({ queries }: Needs<'queries'>): Handler {
  const admitInsights = insightsRate();
  return async (body, context) => {
    const forwarded = context.isForwarded && readRequest(body, FORWARDED);
    const request = forwarded ?? readQueryRequest(body);
    const insights = request.QueryInsights?.Mode === 'ENABLED_WITH_RATE_CONTROL';
    // SDKs resend the mode when they request further pages.
    if (insights && request.NextToken === undefined) admitInsights(context);
    const page = await queries.query({
      sql: request.QueryString,
      caller: context.caller,
      sentBy: context,
      maxRows: request.MaxRows,
      nextToken: request.NextToken,
      clientToken: request.ClientToken,
      insights,
      encoding: forwarded?.RowEncoding,
      signal: context.signal,
    });
    return queryResponse(page, {
      RowEncoding: forwarded?.RowEncoding,
      QueryInsightsResponse: page.insights && renderQueryInsights(page.insights, context),
    });
  };
}

/** Throws SerializationException or ValidationException. */
export function readQueryRequest(body: Uint8Array) {
  return readRequest(body, REQUEST);
}

/** `others` are the members of the response that only some requests ask for. */
export function queryResponse(page: QueryResult, others: JsonObject = {}): ReplyBody {
  const members = {
    QueryId: page.queryId,
    NextToken: page.nextToken,
    Warning: page.warning,
    QueryStatus: {
      ProgressPercentage: page.progressPercentage,
      CumulativeBytesScanned: page.bytesScanned,
      CumulativeBytesMetered: 0,
    },
    ...others,
  };
  const head = `${stringifyExact(members).slice(0, -1)},"ColumnInfo":${columnInfoJson(page.columns)}`;
  return {
    parts: [`${head},"Rows":[`, page.rows, ']}'],
    ...(page.release && { release: page.release }),
  };
}

/** Maximum number of accounts and regions tracked. An evicted one can bypass the rate limit. */
const RATES_MAX = 1000;

/** Throws ThrottlingException for a query with insights that begins too soon after another. */
function insightsRate(): (scope: ArnScope) => void {
  const lately = new LRUCache<string, true>({ max: RATES_MAX, ttl: QUERY_INSIGHTS_INTERVAL_MS });
  return ({ accountId, region }) => {
    const key = `${accountId} ${region}`;
    if (lately.has(key)) {
      const message = 'One query a second may ask for QueryInsights. Retry later, or without them.';
      throw new ServiceError('ThrottlingException', message);
    }
    lately.set(key, true);
  };
}
