/**
 * Signals an operation that its response is no longer needed: the client has disconnected, or the
 * server has stopped waiting for requests to drain.
 *
 * The AbortController is created lazily. Most operations never use the signal, and creating it with
 * its listeners takes longer than verifying the request's signature.
 */
import type { HttpResponse } from './messages.ts';

export class Cancellation {
  readonly #response: HttpResponse;
  /** The server's requests that can be cancelled. */
  readonly #running: Set<Cancellation>;
  #controller: AbortController | undefined;

  constructor(response: HttpResponse, running: Set<Cancellation>) {
    this.#response = response;
    this.#running = running;
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController();
      this.#running.add(this);
      this.#response.once('close', this.cancel);
      if (this.#response.destroyed) this.cancel();
    }
    return this.#controller.signal;
  }

  readonly cancel = (): void => {
    this.#controller?.abort();
  };

  /** Call when the operation has finished. */
  end(): void {
    if (this.#controller === undefined) return;
    this.#response.off('close', this.cancel);
    this.#running.delete(this);
  }
}
