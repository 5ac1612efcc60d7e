/**
 * How an operation learns that nobody waits for its answer any more: its client has hung up, or the
 * server has given up draining.
 *
 * An AbortController is made only when an operation asks for the signal, as most never do: together
 * with its listeners it takes longer than verifying the request's signature.
 */
import type { ServerResponse } from 'node:http';

export class Cancellation {
  readonly #response: ServerResponse;
  /** The server's requests that can be cancelled. */
  readonly #running: Set<Cancellation>;
  #controller: AbortController | undefined;

  constructor(response: ServerResponse, running: Set<Cancellation>) {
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

  /** To be called when the operation has ended. */
  end(): void {
    if (this.#controller === undefined) return;
    this.#response.off('close', this.cancel);
    this.#running.delete(this);
  }
}
