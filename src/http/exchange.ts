/** One request and its response, as a route's handler receives them. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { randomId } from '../host/random-id.ts';
import type { BodyBuffers } from './body-buffers.ts';
import { Cancellation } from './cancellation.ts';
import type { HttpServer } from './http-server.ts';
import { REQUEST_ID_LENGTH } from './respond.ts';

/** The state that all exchanges of a server share. */
export interface ServerState {
  readonly listener: Pick<HttpServer, 'isListening'>;
  readonly bodies: BodyBuffers;
  /** The requests to cancel when draining times out. */
  readonly cancellable: Set<Cancellation>;
}

export class Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** The name of the operation in metrics and in the log, once the handler knows it. */
  operation: string | undefined;
  readonly #server: ServerState;
  #requestId: string | undefined;

  constructor(request: IncomingMessage, response: ServerResponse, server: ServerState) {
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

  /**
   * Closes the connection after the response if the server is draining. A handler that writes its
   * own response calls this before it writes the headers.
   */
  closeIfDraining(): void {
    if (!this.#server.listener.isListening) this.response.shouldKeepAlive = false;
  }
}
