/**
 * Tells the owner of a log whether another owner can have acknowledged an entry, without asking the
 * servers each time:
 *
 *   old owner    ● something is stored ──── LOG_LEASE_MS ────► not sure any more: stores something
 *   new owner        ● both lanes fenced ──── LOG_LEASE_MS ────► acknowledges for the first time
 *
 * The old owner's last message is before the fences, or it would not count. So the old owner
 * becomes unsure before the new one acknowledges anything. It then tries to store a message, which
 * is refused, or gets no answer if it cannot reach the servers. The clocks need not agree on the
 * time, only on the length of a second. docs/decisions, 0012, gives the reasons.
 */
import { LOG_LEASE_MS } from '../../base/limits/substrate.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';

export interface LogLeaseOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Resolves when a message is stored that was sent after the call. */
  readonly store: () => Promise<void>;
}

export class LogLease {
  /** Resolves when earlier owners are no longer sure that they own the log. */
  readonly begun: Promise<void>;
  readonly #options: LogLeaseOptions;
  /** The time at which this process is known to have owned the log. */
  #provenMs = Number.NEGATIVE_INFINITY;
  #renewing: Promise<void> | undefined;

  /** Create the lease when the lanes have been fenced. */
  constructor(options: LogLeaseOptions) {
    this.#options = options;
    this.begun = options.timers.sleep(LOG_LEASE_MS);
  }

  /** Records that a message is stored which was sent after this time. */
  prove(sinceMs: number): void {
    this.#provenMs = Math.max(this.#provenMs, sinceMs);
  }

  /** Resolves when no other owner can have acknowledged an entry `agoMs` before the call. */
  async confirm(agoMs: number): Promise<void> {
    const { clock } = this.#options;
    const sinceMs = clock.elapsedMs() - agoMs;
    while (this.#provenMs < sinceMs && clock.elapsedMs() - this.#provenMs >= LOG_LEASE_MS) {
      this.#renewing ??= this.#renew().finally(() => {
        this.#renewing = undefined;
      });
      await this.#renewing;
    }
  }

  async #renew(): Promise<void> {
    const sinceMs = this.#options.clock.elapsedMs();
    await this.#options.store();
    this.prove(sinceMs);
  }
}
