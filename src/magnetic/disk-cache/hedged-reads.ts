/**
 * Sends a read to the object store again if it takes much longer than usual, and takes the first
 * response. Most slow requests have met one slow server or connection, which the next one avoids.
 *
 *     first request    ├────────────────────────────────── aborted
 *     second request   │◄─ four times the usual ─►├──────┤
 */
import {
  RANGE_BYTES_MAX,
  RANGE_REPEAT_FACTOR,
  RANGE_REPEAT_MS_MIN,
  RANGE_REPEATED_SHARE_MAX,
} from '../../base/limits/range-reads.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';
import type { RangedObjects } from '../../substrate/objects/api.ts';

export interface HedgedReadsOptions {
  readonly objects: Pick<RangedObjects, 'getRange'>;
  readonly clock: Pick<Clock, 'elapsedMs'>;
  readonly timers: Pick<Timers, 'after'>;
}

export interface RangeRequest {
  readonly key: string;
  readonly offset: number;
  readonly bytes: number;
  /** Called whenever it is sent. */
  readonly onSent: (isRepeat: boolean) => void;
}

/** The usual time is the median of this number of the latest reads. */
const SAMPLES = 31;
/** What is assumed before the first response. The first requests also have to connect. */
const FIRST_MS = 100;
/** The repeats that may be sent at once after a quiet time. */
const REPEATS_SAVED_MAX = 8;
const ATTEMPTS_MAX = 4;

export class HedgedReads {
  readonly #options: HedgedReadsOptions;
  /** The times of the latest reads, as if they had had no bytes. */
  readonly #samples: number[] = [];
  #repeatsSaved = REPEATS_SAVED_MAX;

  constructor(options: HedgedReadsOptions) {
    this.#options = options;
  }

  /** Resolves with undefined if the object does not exist. It fails if all its requests have. */
  read(request: RangeRequest, signal: AbortSignal): Promise<Uint8Array | undefined> {
    const { objects, clock, timers } = this.#options;
    const attempts = new Set<AbortController>();
    const weight = 1 + request.bytes / RANGE_BYTES_MAX;
    let stopTimer = (): void => {};
    this.#repeatsSaved = Math.min(REPEATS_SAVED_MAX, this.#repeatsSaved + RANGE_REPEATED_SHARE_MAX);
    return new Promise<Uint8Array | undefined>((resolve, reject) => {
      const send = (): void => {
        const [attempt, startMs] = [new AbortController(), clock.elapsedMs()];
        request.onSent(attempts.size > 0);
        attempts.add(attempt);
        objects.getRange(request.key, request.offset, request.bytes, attempt.signal).then(
          (bytes) => {
            attempts.delete(attempt);
            this.#sample((clock.elapsedMs() - startMs) / weight);
            resolve(bytes);
          },
          (error: unknown) => {
            attempts.delete(attempt);
            if (attempts.size === 0) reject(error);
          },
        );
      };
      let sentMs = clock.elapsedMs();
      const watch = (): void => {
        // The usual time may have grown since the request was sent.
        const isLate = clock.elapsedMs() - sentMs >= this.#delayMs(weight, attempts.size);
        if (isLate && this.#repeatsSaved >= 1) {
          this.#repeatsSaved -= 1;
          sentMs = clock.elapsedMs();
          send();
        }
        const leftMs = sentMs + this.#delayMs(weight, attempts.size) - clock.elapsedMs();
        if (attempts.size < ATTEMPTS_MAX)
          stopTimer = timers.after(leftMs > 0 ? Math.ceil(leftMs) : RANGE_REPEAT_MS_MIN, watch);
      };
      signal.addEventListener('abort', () => reject(signal.reason), { once: true });
      send();
      watch();
    }).finally(() => {
      stopTimer();
      for (const attempt of attempts) attempt.abort();
    });
  }

  /** Returns how long the latest request for a range may take before another is sent. */
  #delayMs(weight: number, attempts: number): number {
    const usualMs = this.#samples.toSorted((a, b) => a - b)[this.#samples.length >> 1] ?? FIRST_MS;
    return Math.max(RANGE_REPEAT_MS_MIN, RANGE_REPEAT_FACTOR * usualMs * weight) * attempts;
  }

  #sample(ms: number): void {
    if (this.#samples.push(ms) > SAMPLES) this.#samples.shift();
  }
}
