/** Exponential backoff, with a time limit, for a server that is overloaded or restarting. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isConnectionError } from '../explain-failure.ts';

/** Transient errors. */
const TRANSIENT = /^(?:Throttling|InternalServer|ServiceUnavailable|Timeout|RequestTimeout)/;
const WAIT_MS_MIN = 200;
const WAIT_MS_MAX = 10_000;
/** Retries stop after this long without a success. It is long enough for a server restart. */
const SILENT_MS_MAX = 120_000;

export class Backoff {
  #waitMs = WAIT_MS_MIN;
  #answeredMs = performance.now();

  /**
   * Sleeps for the next delay. Rethrows the error if it is not transient or the time limit has
   * passed.
   */
  async wait(error: Error): Promise<void> {
    const isTransient = TRANSIENT.test(error.name) || isConnectionError(error);
    if (!isTransient || performance.now() - this.#answeredMs > SILENT_MS_MAX) {
      this.renew();
      throw error;
    }
    await sleep(this.#waitMs);
    this.#waitMs = Math.min(2 * this.#waitMs, WAIT_MS_MAX);
  }

  /** Resets the backoff after a success. */
  renew(): void {
    this.#waitMs = WAIT_MS_MIN;
    this.#answeredMs = performance.now();
  }
}
