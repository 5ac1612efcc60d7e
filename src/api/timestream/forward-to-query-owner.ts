/**
 * Any cluster member accepts any request, but a query runs on the member that started it. Calls to
 * fetch its next page or to cancel it are forwarded there.
 */
import type { Peers } from '../../cluster/api.ts';
import { isJsonObject, parseJson } from '../../http/json.ts';
import type { Handler } from './operation.ts';

export function forwardToQueryOwner(operation: string, handler: Handler, peers: Peers): Handler {
  return async (body, context) => {
    const queryId = queryIdIn(body);
    const member = queryId === undefined ? undefined : peers.memberOf(queryId);
    if (member === undefined) return await handler(body, context);
    const { caller, region, address, scheme } = context;
    const { accessKeyId, origin } = caller;
    const client = { accessKeyId, region, address, forwardedFor: origin?.forwardedFor, scheme };
    return await peers.call(member, { operation, body, client, signal: context.signal() });
  };
}

const MENTIONS = /"(?:NextToken|QueryId)"/;

/** The query that a call refers to; undefined for a new query or an invalid request. */
function queryIdIn(body: Uint8Array): string | undefined {
  const text = Buffer.from(body).toString();
  if (!MENTIONS.test(text)) return undefined;
  const request = parseJson(text);
  if (!isJsonObject(request)) return undefined;
  const { NextToken, QueryId } = request;
  if (typeof QueryId === 'string') return QueryId;
  return typeof NextToken === 'string' ? queryIdOf(NextToken) : undefined;
}

/** The query that a pagination token belongs to. */
export function queryIdOf(nextToken: string): string {
  return Buffer.from(nextToken, 'base64url').toString('latin1').split('.')[0] ?? '';
}
