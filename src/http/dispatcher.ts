/**
 * Serves a routing table on the connections of one thread, and does what all routes have in common:
 *
 *   request ──► router ──► handler ──► reply or error ──► response ──► metrics
 *                  └─ no route for this method and path ──► 404
 *
 * Invariants: every request gets exactly one response; no client input can crash the process; a
 * draining server finishes in-flight requests and accepts no new ones.
 *
 * It knows no protocol other than the format of AWS errors, and authenticates no requests.
 */

import { ServiceError } from '../base/errors.ts';
import { STARTING_RETRY_AFTER_MS } from '../base/limits/requests.ts';
import { systemClock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import { hasTooManyFields, tooManyFields } from '../host/network/form.ts';
import { BodyBuffers } from './body-buffers.ts';
import { Exchange, type ServerState } from './exchange.ts';
import { HttpServer, type HttpServerOptions } from './http-server.ts';
import type { HttpRequest, HttpResponse } from './messages.ts';
import { discardBody } from './read-body.ts';
import { pathOf } from './request-info.ts';
import { CONTENT_TYPE, errorResponse, unknownOperation } from './respond.ts';
import type { RequestHeaders, Route, RouteHandler } from './route.ts';
import { Router } from './router.ts';
import { type Reply, sendReply } from './send-reply.ts';

export interface DispatcherOptions extends HttpServerOptions {
  readonly logger: Pick<Logger, 'debug' | 'warn' | 'error'>;
  /** The routing table, in order of precedence. */
  readonly routes: readonly Route[];
  /** May delay a request, and resolve with a handler that takes it instead of the routes. */
  readonly divert?:
    | ((exchange: Exchange) => Promise<RouteHandler | undefined> | undefined)
    | undefined;
  /** While this returns true, every response tells AWS SDKs how long to wait before a retry. */
  readonly isStarting?: (() => boolean) | undefined;
}

/** A known path with another method gets 404 too, not 405. */
const NOT_FOUND = rejectWith(unknownOperation);
const TOO_MANY_FIELDS = rejectWith(tooManyFields);
const LOGGED_PATH_CHARS_MAX = 40;

export class Dispatcher {
  readonly server: HttpServer;
  readonly #options: DispatcherOptions;
  readonly #router: Router;
  readonly #state: ServerState;

  constructor(options: DispatcherOptions) {
    this.#options = options;
    this.#router = new Router(options.routes);
    this.server = new HttpServer(options, (request, response) =>
      this.#accept(request, response, this.#state),
    );
    this.#state = { listener: this.server, bodies: new BodyBuffers(), cancellable: new Set() };
  }

  /** Serves a request whose connection belongs to `listener` instead of this thread's server. */
  dispatch(request: HttpRequest, response: HttpResponse, listener: ServerState['listener']): void {
    const { bodies, cancellable } = this.#state;
    this.#accept(request, response, { listener, bodies, cancellable });
  }

  /** Cancels all requests, and closes all connections. */
  abort(): void {
    for (const running of this.#state.cancellable) running.cancel();
    this.server.closeAllConnections();
  }

  #accept(request: HttpRequest, response: HttpResponse, state: ServerState): void {
    response.on('error', destroyResponse);
    // A rejected SDK would otherwise retry immediately, three times, and then give up.
    if (this.#options.isStarting?.()) {
      response.setHeader('x-amz-retry-after', STARTING_RETRY_AFTER_MS);
    }
    // This check protects every parser of the query string, including the routes' predicates.
    const handler = hasTooManyFields(request.url ?? '')
      ? TOO_MANY_FIELDS
      : (this.#router.find(request) ?? NOT_FOUND);
    const exchange = new Exchange(request, response, state);
    const diverted = handler === TOO_MANY_FIELDS ? undefined : this.#options.divert?.(exchange);
    if (diverted === undefined) void this.#serve(handler, exchange);
    else
      void diverted.then((other) =>
        response.destroyed ? undefined : this.#serve(other ?? handler, exchange),
      );
  }

  async #serve(handler: RouteHandler, exchange: Exchange): Promise<void> {
    const { metrics } = this.#options;
    const startMs = systemClock.elapsedMs();
    if (handler.allowsSlowRequests) exchange.allowSlowRequest();
    exchange.operation = handler.operation;
    if (handler.operation !== undefined) metrics.inFlight.inc();
    let status: number;
    try {
      const reply = await handler.serve(exchange);
      status = reply === undefined ? exchange.response.statusCode : send(exchange, reply);
    } catch (thrown) {
      this.#logFailure(thrown, exchange);
      // If the response has begun, only a broken connection can tell the client of the failure.
      if (exchange.response.headersSent) exchange.response.destroy();
      const request = exchange.request as RequestHeaders;
      status = send(exchange, handler.formatError?.(thrown, request) ?? awsError(thrown));
    }
    if (handler.operation === undefined) return;
    const { operation = handler.operation } = exchange;
    metrics.inFlight.dec();
    if (exchange.isForwarded) return;
    metrics.requests.inc({ operation, status });
    metrics.duration.observe({ operation }, (systemClock.elapsedMs() - startMs) / 1000);
  }

  #logFailure(thrown: unknown, exchange: Exchange): void {
    const { logger } = this.#options;
    const { requestId, request } = exchange;
    const operation = exchange.operation ?? pathOf(request).slice(0, LOGGED_PATH_CHARS_MAX);
    if (thrown instanceof ServiceError && thrown.name !== 'InternalServerException') {
      logger.debug({ requestId, operation, error: thrown.name }, 'request refused');
    } else {
      logger.error({ requestId, operation, err: thrown }, 'request failed');
    }
  }
}

/** Returns the status of the reply, even if the client is no longer there to receive it. */
function send(exchange: Exchange, reply: Reply): number {
  exchange.closeIfDraining();
  sendReply(exchange.response, reply, exchange.requestId);
  return reply.status;
}

/** The handler discards the body first, so that the client can read the response. */
function rejectWith(newError: () => ServiceError): RouteHandler {
  return {
    async serve({ request }) {
      await discardBody(request);
      throw newError();
    },
  };
}

function awsError(thrown: unknown): Reply {
  const { status, body } = errorResponse(thrown);
  return { status, contentType: CONTENT_TYPE, body };
}

function destroyResponse(this: HttpResponse): void {
  this.destroy();
}
