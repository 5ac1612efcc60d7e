/**
 * The state that all operators of one run share, where a run is the execution of one plan in one
 * thread (thread-run.ts). Through this context they notice a cancellation, fetch files, and record
 * their work for EXPLAIN ANALYZE.
 */

import { ServiceError } from '../../../base/errors.ts';
import { nextTurn } from '../../../host/timers.ts';
import { fetchBy, type PinObject } from '../../../magnetic/api.ts';
import { type Reading, RunFailure } from '../../../operators/api.ts';
import type { RunContext } from '../../../scan/api.ts';

const CLOSED = 'closed';

/**
 * The context of a run. After interrupt(), the run fails when it next yields to the event loop.
 * Work inside DuckDB and waits for files are interrupted immediately.
 */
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

  /** Wraps `pinObject`, so that interrupt() ends the wait for a fetch, and its error is kept. */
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

  /** Yields to the event loop, and throws if the run has been interrupted. Long loops call it. */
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
