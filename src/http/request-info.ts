/** Extracts a request's claimed identity, origin and operation. None of it is verified yet. */

import type { Claim } from '../access/api.ts';
import type { Origin } from '../base/caller.ts';
import type { HttpRequest } from './messages.ts';
import { claimedKey } from './sigv4/authorization.ts';
import { QueryParameters } from './sigv4/query-parameters.ts';
import type { SignedRequest } from './sigv4/sigv4.ts';

/** `service` is logged for a request that names no operation in a header. */
export function claimOf(request: HttpRequest, requestId: string, service: string): Claim {
  const { headers, url = '/', socket } = request;
  const target = headers['x-amz-target'];
  return {
    operation: typeof target === 'string' ? target.slice(target.indexOf('.') + 1) : service,
    accessKeyId: claimedKey(url, headers.authorization),
    address: socket.remoteAddress ?? '',
    forwardedFor: headers['x-forwarded-for']?.toString(),
    requestId,
  };
}

/**
 * The header in which TLS-terminating proxies and gateways report the client's scheme. Any client
 * can send it, so it only protects honest clients.
 */
export const FORWARDED_SCHEME = 'x-forwarded-proto';

/** Used for policy conditions, and for URLs in responses. */
export function originOf(request: HttpRequest, region: string): Origin {
  return {
    region,
    address: request.socket.remoteAddress ?? '',
    forwardedFor: request.headers['x-forwarded-for']?.toString(),
    scheme: schemeOf(request),
  };
}

export function schemeOf({ headers, socket }: HttpRequest): Origin['scheme'] {
  const forwarded = headers[FORWARDED_SCHEME];
  if (forwarded === 'http' || forwarded === 'https') return forwarded;
  return socket.encrypted ? 'https' : 'http';
}

/** The requested operation. A presigned URL may name it in the query string. */
export function targetOf({ headers, url = '/' }: HttpRequest): string | undefined {
  const { 'x-amz-target': target } = headers;
  if (target !== undefined) return String(target);
  return url.startsWith('/?') ? new QueryParameters(url).getAnyCase('x-amz-target') : undefined;
}

/** The path as received, without the query string. */
export function pathOf({ url = '/' }: HttpRequest): string {
  const mark = url.indexOf('?');
  return mark < 0 ? url : url.slice(0, mark);
}

export function isForRoot({ url = '/' }: HttpRequest): boolean {
  return url === '/' || url.startsWith('/?');
}

export function hasRepeatedHeaders({ rawHeaders, headers }: HttpRequest): boolean {
  return rawHeaders.length > 2 * Object.keys(headers).length;
}

export function signedRequest(request: HttpRequest, body: Uint8Array): SignedRequest {
  const { method = 'POST', url = '/' } = request;
  let headers = request.headers as SignedRequest['headers'];
  // Of a repeated header, Node.js keeps the first value, or joins them with an unsigned space.
  if (hasRepeatedHeaders(request)) {
    const joined = Object.entries(request.headersDistinct).map(([name, values = []]) => [
      name,
      values.join(','),
    ]);
    headers = Object.fromEntries(joined);
  }
  return { method, url, headers, body };
}
