/**
 * Gives each write request the time that its lines get if they have none of their own.
 *
 * The clock counts milliseconds, and lines of one series and time are merged into one row. Requests
 * that arrive in the same millisecond therefore get consecutive microseconds, so that a reading
 * does not replace the one before it. With a manual clock no microseconds are added, because tests
 * expect exactly the time that they have set.
 */
import type { Clock } from '../../host/clock.ts';

export class RequestTimes {
  readonly #clock: Clock;
  #lastMs = 0;
  /** The number of earlier requests in that millisecond, which is always far below a thousand. */
  #earlier = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Returns microseconds since the epoch. */
  nextMicros(): number {
    const nowMs = Math.floor(this.#clock.nowMs());
    const isSame = nowMs === this.#lastMs && !this.#clock.isManual;
    this.#earlier = isSame ? this.#earlier + 1 : 0;
    this.#lastMs = nowMs;
    return nowMs * 1000 + this.#earlier;
  }
}
