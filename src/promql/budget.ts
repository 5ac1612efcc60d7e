/** Limits the memory of one query, and the time for which it keeps its thread from other work. */
import { PROMQL_SAMPLES_MAX } from '../base/limits/promql.ts';
import { EvaluationError } from './errors.ts';

export const SAMPLE_BYTES = 16;
/** The heap memory of a series apart from its values, and the work for one in samples. */
export const SERIES_BYTES = 500;
export const SERIES_WORK = 200;
export const WORK_PER_TURN = 2_000_000;

export class Budget {
  readonly #bytesMax: number;
  readonly #turn: () => Promise<void>;
  #bytes = 0;
  #work = 0;

  /** `turn` yields to the event loop, and throws once the query is cancelled. */
  constructor(bytesMax: number | undefined, turn: () => Promise<void>) {
    this.#bytesMax = Math.min(bytesMax ?? Infinity, PROMQL_SAMPLES_MAX * SAMPLE_BYTES);
    this.#turn = turn;
  }

  hold(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes <= this.#bytesMax) return;
    throw new EvaluationError(
      'query processing would load too many samples into memory in query execution: ' +
        `the limit is ${Math.floor(this.#bytesMax / 2 ** 20)} MiB`,
    );
  }

  isBelow(share: number): boolean {
    return this.#bytes < share * this.#bytesMax;
  }

  release(bytes: number): void {
    this.#bytes -= bytes;
  }

  /** Counts work, in samples. Returns whether the caller should await pause(). */
  spend(work: number): boolean {
    this.#work += work;
    return this.#work >= WORK_PER_TURN;
  }

  pause(): Promise<void> {
    this.#work = 0;
    return this.#turn();
  }
}
