/**
 * Finds out which other processes this one can reach, by sending each a small request every second.
 *
 * A heartbeat shows only that its sender is alive. A firewall, a wrong address or a refused
 * certificate may still keep requests from arriving, and a request that may take long cannot detect
 * that by a timeout of its own.
 */
import { PROBE_INTERVAL_MS } from '../../base/limits/cluster.ts';
import type { Timers } from '../timers.ts';

/** An `unready` process has answered, but asks not to be sent the requests of clients. */
export type ProbeOutcome = 'ready' | 'unready' | 'unreachable';

export interface ProbesOptions {
  readonly timers: Timers;
  readonly timeoutMs: number;
  /** Returns the URLs to probe. The outcomes of all others are forgotten. */
  readonly targets: () => readonly string[];
  /** Rejects if the process cannot be reached, or when the signal is aborted. */
  readonly send: (url: string, signal: AbortSignal) => Promise<ProbeOutcome>;
}

interface Target {
  outcome: ProbeOutcome;
  hasTimedOut?: boolean;
  /** Present while a probe is in flight. */
  cancel?: (() => void) | undefined;
}

export class Probes {
  readonly #options: ProbesOptions;
  readonly #targets = new Map<string, Target>();
  readonly #stopTimer: () => void;

  constructor(options: ProbesOptions) {
    this.#options = options;
    this.#stopTimer = options.timers.every(PROBE_INTERVAL_MS, () => this.#probeAll());
  }

  /** Returns the outcome of the last probe. A process counts as ready until one has ended. */
  outcomeOf(url: string): ProbeOutcome {
    return this.#targets.get(url)?.outcome ?? 'ready';
  }

  /** Whether the last probe has timed out, rather than been refused. */
  isSilent(url: string): boolean {
    return this.#targets.get(url)?.hasTimedOut === true;
  }

  stop(): void {
    this.#stopTimer();
    for (const { cancel } of this.#targets.values()) cancel?.();
  }

  #probeAll(): void {
    const urls = new Set(this.#options.targets());
    for (const url of this.#targets.keys()) if (!urls.has(url)) this.#targets.delete(url);
    for (const url of urls) {
      const target = this.#targets.get(url) ?? { outcome: 'ready' };
      this.#targets.set(url, target);
      if (target.cancel === undefined) void this.#probe(url, target);
    }
  }

  async #probe(url: string, target: Target): Promise<void> {
    const { timers, timeoutMs, send } = this.#options;
    const attempt = new AbortController();
    target.cancel = () => attempt.abort();
    const stopTimer = timers.after(timeoutMs, target.cancel);
    // A kept connection may be closed just as it is used, so a quick failure gets a second attempt.
    target.outcome = await send(url, attempt.signal)
      .catch(() => (attempt.signal.aborted ? 'unreachable' : send(url, attempt.signal)))
      .catch(() => 'unreachable');
    stopTimer();
    target.hasTimedOut = attempt.signal.aborted;
    target.cancel = undefined;
  }
}
