/**
 * Measures the longest recent delay of the event loop, by how late a periodic timer fires. Unlike
 * the runtime's own metric, the value is not reset when it is read, so every scraper sees a stall.
 */
import type { Clock } from '../clock.ts';
import type { Timers } from '../timers.ts';

/** A stall is underestimated by at most this period. */
const SAMPLE_MS = 20;
/** The window consists of this many buckets, of which the oldest is dropped as time passes. */
const BUCKETS = 7;
const BUCKET_MS = 10_000;

export class EventLoopDelay {
  /** The longest delay in each bucket, newest first. */
  readonly #maxima = [0];

  constructor(clock: Pick<Clock, 'elapsedMs'>, timers: Pick<Timers, 'every'>) {
    let lastMs = clock.elapsedMs();
    let bucketStartMs = lastMs;
    timers.every(SAMPLE_MS, () => {
      const nowMs = clock.elapsedMs();
      if (nowMs - bucketStartMs >= BUCKET_MS) {
        bucketStartMs = nowMs;
        if (this.#maxima.unshift(0) > BUCKETS) this.#maxima.pop();
      }
      this.#maxima[0] = Math.max(this.#maxima[0]!, nowMs - lastMs - SAMPLE_MS);
      lastMs = nowMs;
    });
  }

  /** The longest delay in the last 60 to 70 seconds. */
  get maxMs(): number {
    return Math.max(...this.#maxima);
  }
}
