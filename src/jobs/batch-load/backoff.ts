/** Retry delays for a full or unreachable dependency. After a time limit, the task stops. */
import { BATCH_LOAD_WAIT_MS_MAX } from '../../base/limits/batch-load.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';

const PAUSE_MS = 100;

/** Thrown when a task stops before its end. It can be resumed. */
export class LoadStopped extends Error {
  override readonly name = 'LoadStopped';
}

export class Backoff {
  readonly #clock: Pick<Clock, 'elapsedMs'>;
  readonly #timers: Pick<Timers, 'sleep'>;
  readonly #signal: AbortSignal;
  #sinceMs: number | undefined;

  constructor(options: {
    readonly clock: Pick<Clock, 'elapsedMs'>;
    readonly timers: Pick<Timers, 'sleep'>;
    readonly signal: AbortSignal;
  }) {
    this.#clock = options.clock;
    this.#timers = options.timers;
    this.#signal = options.signal;
  }

  /** Sleeps briefly. Throws LoadStopped if nothing has succeeded for too long. */
  async wait(reason: string): Promise<void> {
    this.#signal.throwIfAborted();
    const nowMs = this.#clock.elapsedMs();
    this.#sinceMs ??= nowMs;
    if (nowMs - this.#sinceMs > BATCH_LOAD_WAIT_MS_MAX) throw new LoadStopped(reason);
    await this.#timers.sleep(PAUSE_MS);
    this.#signal.throwIfAborted();
  }

  /** Resets the time limit after a success. */
  renew(): void {
    this.#sinceMs = undefined;
  }
}
