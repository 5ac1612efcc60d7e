/** The context of the operators of one run. */

import { ServiceError } from '../../../base/errors.ts';
import { nextTurn } from '../../../host/timers.ts';
import { fetchBy, type PinObject } from '../../../magnetic/api.ts';
import { type Reading, RunFailure } from '../../../operators/api.ts';
import type { RunContext } from '../../../scan/api.ts';

const CLOSED = 'closed';

/** Interrupts a run: at its next yield to the event loop, or immediately inside the engine. */
export class Interruption implements RunContext {
  readonly readings: Reading[] = [];
  readonly fetch: RunContext['fetch'];
  /** Set if a file is missing or damaged. */
  fetchError: ServiceError | undefined;
  #isOver = false;
  #controller: AbortController | undefined;
  /** Rejects the fetches that are under way. */
  #stops: Set<(failure: RunFailure) => void> | undefined;

  constructor(pinObject: PinObject | undefined) {
    this.fetch = pinObject && fetchBy(this.#interruptible(pinObject));
  }

  #interruptible(pinObject: PinObject): PinObject {
    this.#stops ??= new Set();
    const stops = this.#stops;
    return (path, parts) => {
      if (this.#isOver) throw new RunFailure('cancelled', 'cancelled');
      const { fetch, release } = pinObject(path, parts);
      const fetched = () =>
        new Promise<void>((resolve, reject) => {
          stops.add(reject);
          void Promise.resolve(fetch?.())
            .then(resolve, (error: unknown) => {
              if (error instanceof ServiceError) this.fetchError ??= error;
              reject(error);
            })
            .finally(() => stops.delete(reject));
        });
      return { fetch: fetch && fetched, release };
    };
  }

  async turn(): Promise<void> {
    await nextTurn();
    if (this.#isOver) throw new RunFailure('cancelled', 'cancelled');
  }

  /** Created lazily, because most runs in the main thread need no signal. */
  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    return this.#controller.signal;
  }

  interrupt(): void {
    this.#isOver = true;
    // Without a reason, abort() would create an exception with a stack trace for each run.
    this.#controller?.abort(CLOSED);
    for (const stop of this.#stops ?? []) stop(new RunFailure('cancelled', 'cancelled'));
  }
}
