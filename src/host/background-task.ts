/**
 * Asynchronous work that repeats in the background until it is stopped.
 *
 *   start ─► pause ─► run ─► pause ─► run ─► … ─► stop, which waits for the current run
 *
 * The pause begins when a run ends, so runs never overlap or pile up behind a slow disk or network.
 * A synchronous check needs none of this, and uses `Timers.every`.
 */
import type { Timers } from './timers.ts';

export interface BackgroundTaskOptions {
  readonly timers: Pick<Timers, 'after'>;
  /** The pause before each run. */
  readonly intervalMs: number;
  /** Whether the first run begins at once instead of after a pause. */
  readonly runsAtStart?: boolean;
  /** May resolve with a number, which replaces `intervalMs` for the next pause. */
  readonly run: () => Promise<unknown>;
  /**
   * Receives the error of a run, after which the task continues. Without it, an error is a bug: it
   * becomes an unhandled rejection, which stops the process.
   */
  readonly onError?: (error: unknown) => void;
}

export class BackgroundTask {
  readonly #options: BackgroundTaskOptions;
  #running: Promise<void> | undefined;
  #cancelPause: (() => void) | undefined;
  #isStopped = false;

  constructor(options: BackgroundTaskOptions) {
    this.#options = options;
  }

  /** Has no effect after stop(). */
  start(): this {
    const { runsAtStart, intervalMs } = this.#options;
    if (runsAtStart) this.#begin();
    else this.#pause(intervalMs);
    return this;
  }

  /** Prevents further runs, and resolves when the current one has ended. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancelPause?.();
    await this.#running;
  }

  #pause(delayMs: number): void {
    if (!this.#isStopped)
      this.#cancelPause = this.#options.timers.after(delayMs, () => this.#begin());
  }

  #begin(): void {
    if (!this.#isStopped) this.#running = this.#runOnce();
  }

  async #runOnce(): Promise<void> {
    const { run, onError, intervalMs } = this.#options;
    let delayMs = intervalMs;
    try {
      const result = await run();
      if (typeof result === 'number') delayMs = result;
    } catch (error) {
      if (onError === undefined) throw error;
      onError(error);
    }
    this.#pause(delayMs);
  }
}
