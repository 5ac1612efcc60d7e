/**
 * Follows a JetStream log owned by another process. It consumes the messages that the lanes
 * republish, and also polls, because republished messages are lost on a leader change.
 */
import type { LogIndex } from '../../base/brand.ts';
import type { Timers } from '../../host/timers.ts';
import { NatsSilent } from '../nats/api.ts';
import type { Lane } from './jetstream-lane.ts';
import { CachedLane, type RepublishingLane } from './jetstream-lane-cache.ts';
import { EntryReader } from './jetstream-reader.ts';
import { findTail } from './jetstream-takeover.ts';
import { type LogBounds, LogClosed, type LogEntry, type LogFollower } from './log.ts';

const CHECK_MS = 250;

export class JetStreamFollower implements LogFollower {
  readonly #lanes: readonly Lane[];
  readonly #timers: Timers;
  readonly #cachedLanes: readonly CachedLane[];
  /** Number of republished messages received so far. */
  #stored = 0;
  readonly #waiting = new Set<() => void>();
  #expected = 0 as LogIndex;
  #closed = false;

  constructor(lanes: readonly (Lane & RepublishingLane)[], timers: Timers) {
    this.#lanes = lanes;
    this.#timers = timers;
    this.#cachedLanes = lanes.map((lane) => new CachedLane(lane, () => this.#notify()));
  }

  async *entries(from: LogIndex): AsyncGenerator<LogEntry> {
    const reader = new EntryReader(this.#cachedLanes, from);
    while (!this.#closed) {
      const stored = this.#stored;
      const entries = await reader.take(this.#expected).catch(ignoreUnavailable);
      if (entries === undefined) await this.#waitForMore(stored);
      for (const entry of entries ?? []) {
        if (this.#closed) return;
        yield entry;
      }
    }
  }

  expect(index: LogIndex): void {
    if (index > this.#expected) this.#expected = index;
  }

  async bounds(): Promise<LogBounds> {
    if (this.#closed) throw new LogClosed('the follower is closed');
    const { kept, index } = await findTail(this.#lanes, this.#timers);
    return { first: kept as LogIndex, durable: index as LogIndex };
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    for (const lane of this.#cachedLanes) lane.stop();
    this.#notify();
  }

  #notify(): void {
    this.#stored += 1;
    for (const wake of this.#waiting) wake();
  }

  /**
   * Resolves when a message has arrived since the count was `stored`, or when it is time to poll.
   */
  async #waitForMore(stored: number): Promise<void> {
    if (this.#stored !== stored) return;
    await new Promise<void>((resolve) => {
      const wake = () => {
        cancel();
        this.#waiting.delete(wake);
        resolve();
      };
      const cancel = this.#timers.after(CHECK_MS, () => {
        for (const lane of this.#cachedLanes) lane.markStale();
        wake();
      });
      this.#waiting.add(wake);
    });
  }
}

/** Swallows NATS timeouts. The follower keeps retrying until it is closed. */
function ignoreUnavailable(error: unknown): undefined {
  if (!(error instanceof NatsSilent)) throw error;
}
