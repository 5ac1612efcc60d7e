/** Exponential backoff between the attempts of an operation, with a time limit. */
import type { Clock } from './clock.ts';
import type { Timers } from './timers.ts';

export interface RetryPolicy {
  /** The first delay. Each further one is twice as long, up to `maxDelayMs`. */
  readonly minDelayMs: number;
  readonly maxDelayMs: number;
  /** No attempt follows a failure after this long without a success. */
  readonly timeLimitMs: number;
}

export interface BackoffDeps {
  readonly clock: Pick<Clock, 'elapsedMs'>;
  readonly timers: Pick<Timers, 'sleep'>;
  /** Once it is aborted, wait() throws its reason. */
  readonly signal?: AbortSignal;
}

/** Returns the delay after a failure that `earlierFailures` others have preceded in a row. */
export function backoffDelayMs(
  { minDelayMs, maxDelayMs }: Omit<RetryPolicy, 'timeLimitMs'>,
  earlierFailures: number,
): number {
  return Math.min(minDelayMs * 2 ** earlierFailures, maxDelayMs);
}

export class Backoff {
  readonly #policy: RetryPolicy;
  readonly #deps: BackoffDeps;
  #failures = 0;
  #sinceMs: number | undefined;

  constructor(policy: RetryPolicy, deps: BackoffDeps) {
    this.#policy = policy;
    this.#deps = deps;
  }

  /** Starts the time limit now, so that it includes the first attempt. Otherwise wait() starts it. */
  start(): this {
    this.#sinceMs = this.#deps.clock.elapsedMs();
    return this;
  }

  /** Sleeps until the next attempt is due. Throws `error` instead if the time limit has passed. */
  async wait(error: unknown): Promise<void> {
    const { clock, timers, signal } = this.#deps;
    signal?.throwIfAborted();
    const nowMs = clock.elapsedMs();
    this.#sinceMs ??= nowMs;
    if (nowMs - this.#sinceMs > this.#policy.timeLimitMs) throw error;
    await timers.sleep(backoffDelayMs(this.#policy, this.#failures++));
    signal?.throwIfAborted();
  }

  /** Restores the first delay and the whole time limit after a success. */
  reset(): void {
    this.#failures = 0;
    this.#sinceMs = undefined;
  }
}
