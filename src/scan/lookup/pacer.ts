/** Lookups run in the main thread, so they pause now and then for writes and other queries. */
import { nextTurn } from '../../host/timers.ts';
import { RunFailure } from '../../operators/api.ts';

/** Work is counted in decoded bytes. This many take about two milliseconds. */
const WORK_PER_TURN = 1024 * 1024;

export class Pacer {
  readonly #isCancelled: () => boolean;
  #work = 0;
  #pause: Promise<void> | undefined;

  constructor(isCancelled: () => boolean) {
    this.#isCancelled = isCancelled;
  }

  /** Counts work, and returns a promise if it is time for a pause. Throws RunFailure if cancelled. */
  after(work: number): Promise<void> | undefined {
    this.#work += work;
    if (this.#work < WORK_PER_TURN) return undefined;
    return this.#wait();
  }

  /** Several tasks may wait. Each turn lets them continue until its work is used up. */
  async #wait(): Promise<void> {
    while (this.#work >= WORK_PER_TURN) {
      this.#pause ??= nextTurn().then(() => {
        this.#pause = undefined;
        this.#work = 0;
      });
      await this.#pause;
      if (this.#isCancelled()) throw new RunFailure('cancelled', 'cancelled');
    }
  }
}
