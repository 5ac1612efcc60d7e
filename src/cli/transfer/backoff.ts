/** Waits for a server that is full, or that is being restarted, but not for ever. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isSilence } from '../explain-failure.ts';

/** Errors that pass by themselves. */
const PASSING = /^(?:Throttling|InternalServer|ServiceUnavailable|Timeout|RequestTimeout)/;
const WAIT_MS_MIN = 200;
const WAIT_MS_MAX = 10_000;
/** Time without an answer after which a server is taken for gone. It can be restarted within it. */
const SILENT_MS_MAX = 120_000;

export class Backoff {
  #waitMs = WAIT_MS_MIN;
  #answeredMs = performance.now();

  /** Waits longer each time. Throws an error that does not pass, or when nothing worked for long. */
  async wait(error: Error): Promise<void> {
    const isPassing = PASSING.test(error.name) || isSilence(error);
    if (!isPassing || performance.now() - this.#answeredMs > SILENT_MS_MAX) {
      this.renew();
      throw error;
    }
    await sleep(this.#waitMs);
    this.#waitMs = Math.min(2 * this.#waitMs, WAIT_MS_MAX);
  }

  /** Something has worked. */
  renew(): void {
    this.#waitMs = WAIT_MS_MIN;
    this.#answeredMs = performance.now();
  }
}
