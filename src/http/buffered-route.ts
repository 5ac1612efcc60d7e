/**
 * The convenient way to declare a route: a method, a path, and a function from the whole request
 * body to the whole response. The function sees no socket, so the simulation can call it too.
 * `buffered` turns such declarations into entries of a routing table.
 */
import { UNAUTHENTICATED_BODY_BYTES_MAX } from '../base/limits/requests.ts';
import type { Exchange } from './exchange.ts';
import { discardBody, readBody } from './read-body.ts';
import { originOf } from './request-info.ts';
import type { Method, RequestHeaders, Route } from './route.ts';
import type { Reply } from './send-reply.ts';

export interface HttpPage extends Reply {
  readonly body: string | Uint8Array;
}

/** A request without its body. */
export interface RequestHead extends RequestHeaders {
  readonly query: URLSearchParams;
  /** The IP address that the request comes from. */
  readonly address?: string;
  readonly scheme?: 'http' | 'https';
  readonly method?: string;
  /** The path and the query string as received. */
  readonly url?: string;
}

export interface BufferedRoute {
  readonly method: Method;
  /** The whole path. A segment such as `{table}` matches any one segment that is not empty. */
  readonly path: string;
  /**
   * Largest body, both as sent and decompressed; REQUEST_BODY_BYTES_MAX when absent. A route
   * without `admit` is unauthenticated, so its limit is always UNAUTHENTICATED_BODY_BYTES_MAX.
   */
  readonly bodyBytesMax?: number;
  /** A Content-Encoding that the route decodes itself. For all other routes gzip is decoded. */
  readonly ownEncoding?: string;
  /**
   * Authenticates the caller before the body is read. If it returns a page, the request is rejected
   * with that page. `isGone` returns whether the client has disconnected.
   */
  admit?(
    head: RequestHead,
    isGone?: () => boolean,
  ): HttpPage | undefined | Promise<HttpPage | undefined>;
  /**
   * The body's memory is reused as soon as the promise has settled. `signal` returns a signal that
   * is aborted when the client has closed the connection.
   */
  handle(
    body: Uint8Array,
    head: RequestHead,
    signal: () => AbortSignal,
  ): Promise<HttpPage> | HttpPage;
  /**
   * Converts an error from `handle`, or from reading the body, into a response. Defaults to an AWS
   * error.
   */
  readonly formatError?: (thrown: unknown, request: RequestHeaders) => HttpPage;
}

export function buffered(routes: readonly BufferedRoute[]): readonly Route[] {
  return routes.map((route) => ({
    method: route.method,
    path: route.path,
    handler: { serve: (exchange) => serve(route, exchange), formatError: route.formatError },
  }));
}

async function serve(route: BufferedRoute, exchange: Exchange): Promise<HttpPage> {
  const { request } = exchange;
  const head = headOf(exchange);
  const rejection = await route.admit?.(head, () => request.destroyed);
  if (rejection !== undefined) {
    await discardBody(request);
    return rejection;
  }
  const { bodyBytesMax, ownEncoding } = route;
  const bytesMax = route.admit === undefined ? UNAUTHENTICATED_BODY_BYTES_MAX : bodyBytesMax;
  const body = await readBody(request, exchange.bodies, { bytesMax, ownEncoding });
  const cancellation = exchange.newCancellation();
  try {
    return await route.handle(body.content, head, () => cancellation.signal);
  } finally {
    cancellation.end();
    body.release();
  }
}

export function headOf({ request }: Exchange): RequestHead {
  const { method = 'GET', url = '/' } = request;
  const headers = request.headers as RequestHead['headers'];
  const { address, scheme } = originOf(request, '');
  const mark = url.indexOf('?');
  const query = new URLSearchParams(mark < 0 ? '' : url.slice(mark + 1));
  return { query, headers, address, scheme, method, url };
}
