/**
 * A lease that lets a log's owner rule out acknowledgements by another owner, without a round trip
 * to the servers each time:
 *
 *   old owner    ● message stored ──────── LOG_LEASE_MS ────► lease expired: must store a message
 *   new owner        ● both lanes fenced ──── LOG_LEASE_MS ────► first acknowledgement
 *
 * The old owner's last valid message precedes the fences, so its lease expires before the new owner
 * acknowledges anything. It then tries to renew by storing a message, which is rejected, or gets no
 * response if the servers are unreachable. Clocks need not agree on the time, only on their rate.
 * See docs/decisions, 0012.
 */
import { LOG_LEASE_MS } from '../../base/limits/substrate.ts';
import type { Clock } from '../../host/clock.ts';
import type { Timers } from '../../host/timers.ts';

export interface LogLeaseOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** Resolves once a message sent after this call has been stored. */
  readonly store: () => Promise<void>;
}

export class LogLease {
  /** Resolves when the leases of all earlier owners have expired. */
  readonly begun: Promise<void>;
  readonly #options: LogLeaseOptions;
  /** The latest time at which this process is known to have owned the log. */
  #provenMs = Number.NEGATIVE_INFINITY;
  #renewing: Promise<void> | undefined;

  /** Create the lease when the lanes have been fenced. */
  constructor(options: LogLeaseOptions) {
    this.#options = options;
    this.begun = options.timers.sleep(LOG_LEASE_MS);
  }

  /** Renews the lease: a message sent after `sinceMs` has been stored. */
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
