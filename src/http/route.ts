/**
 * A route is one entry of a routing table: the requests that it matches, and the handler that gets
 * them. The tables of all kinds of process are in server/network/routes.ts.
 */

import type { Exchange } from './exchange.ts';
import type { HttpRequest } from './messages.ts';
import type { Reply } from './send-reply.ts';

export type Method = 'GET' | 'POST' | 'DELETE';

export interface RequestHeaders {
  /** Names are in lower case. The values of a repeated header are joined. */
  readonly headers: Readonly<Record<string, string | undefined>>;
}

/** A request must meet every condition that is present. A route without any matches all requests. */
export interface Route {
  /** GET also matches HEAD. */
  readonly method?: Method;
  /** The whole path. A segment such as `{table}` matches any one segment that is not empty. */
  readonly path?: string;
  /** A predicate on the request line and the headers. */
  readonly when?: (request: HttpRequest) => boolean;
  /** Excludes the paths of earlier routes, even if those routes are for other methods. */
  readonly unknownPathsOnly?: true;
  readonly handler: RouteHandler;
}

export interface RouteHandler {
  /**
   * The `operation` label of the request metrics, unless the handler sets a more specific one on
   * the exchange. If it is absent, the handler's requests are not counted in those metrics.
   */
  readonly operation?: string;
  /** Exempts requests from the time limit for receiving them, which large uploads would exceed. */
  readonly allowsSlowRequests?: true;
  /** Returns the response to send, or undefined if the handler has written the response itself. */
  serve(exchange: Exchange): Promise<Reply | undefined>;
  /** Converts an error from `serve` into a response. The default is an AWS JSON error. */
  readonly formatError?: ((thrown: unknown, request: RequestHeaders) => Reply) | undefined;
}
