/** One request and its response, as a route's handler receives them. */

import { randomId } from '../host/random-id.ts';
import type { BodyBuffers } from './body-buffers.ts';
import { Cancellation } from './cancellation.ts';
import type { HttpServer } from './http-server.ts';
import type { HttpRequest, HttpResponse } from './messages.ts';
import { REQUEST_ID_LENGTH } from './respond.ts';

/** The state that all exchanges of a server share. */
export interface ServerState {
  readonly listener: Pick<HttpServer, 'isDraining' | 'waitFor'>;
  readonly bodies: BodyBuffers;
  /** The requests to cancel when draining times out. */
  readonly cancellable: Set<Cancellation>;
}

export class Exchange {
  readonly request: HttpRequest;
  readonly response: HttpResponse;
  /** The name of the operation in metrics and in the log, once the handler knows it. */
  operation: string | undefined;
  /** Whether the request has been passed on to the main thread, which then counts it. */
  isForwarded = false;
  readonly #server: ServerState;
  #requestId: string | undefined;

  constructor(request: HttpRequest, response: HttpResponse, server: ServerState) {
    this.request = request;
    this.response = response;
    this.#server = server;
  }

  /** It is generated on first use, because some protocols have ids of their own. */
  get requestId(): string {
    this.#requestId ??= randomId(REQUEST_ID_LENGTH);
    return this.#requestId;
  }

  /** The pool of buffers for request bodies. */
  get bodies(): BodyBuffers {
    return this.#server.bodies;
  }

  /** The caller must end the cancellation when its work has finished. */
  newCancellation(): Cancellation {
    return new Cancellation(this.response, this.#server.cancellable);
  }

  /** Exempts the request from the time limit for receiving it. */
  allowSlowRequest(): void {
    this.response.once('close', this.#server.listener.waitFor(this.request));
  }

  /**
   * Closes the connection after the response if the server is draining. A handler that writes its
   * own response calls this before it writes the headers.
   */
  closeIfDraining(): void {
    if (this.#server.listener.isDraining) this.response.shouldKeepAlive = false;
  }
}
