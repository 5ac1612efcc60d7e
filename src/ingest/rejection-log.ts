/**
 * Counts the records that this process has rejected, whichever protocol they came by, and keeps the
 * latest reason for each destination. Many clients do not show what a response says about them.
 */
import { LRUCache } from 'lru-cache';
import {
  REJECTION_DESTINATIONS_MAX,
  REJECTION_LINES_PER_MINUTE_MAX,
} from '../base/limits/write.ts';
import type { Clock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';

export interface WriteDestination {
  readonly accountId: string;
  readonly database: string;
  /** Undefined for lines that could not be parsed as far as their table. */
  readonly table: string | undefined;
}

export interface Rejections extends WriteDestination {
  readonly records: number;
  /** Why the last one was rejected, and when. */
  readonly reason: string;
  readonly atMs: number;
}

const REASON_CHARS_MAX = 1000;
const MINUTE_MS = 60_000;

export class RejectionLog {
  readonly #clock: Clock;
  readonly #logger: Pick<Logger, 'warn'> | undefined;
  readonly #entries = new LRUCache<string, Rejections>({ max: REJECTION_DESTINATIONS_MAX });
  /** The destinations that have had their line in the current minute. */
  readonly #logged = new Set<string>();
  #minuteEndMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, logger?: Pick<Logger, 'warn'>) {
    this.#clock = clock;
    this.#logger = logger;
  }

  add(destination: WriteDestination, count: number, text: string): void {
    const key = keyOf(destination);
    const records = (this.#entries.get(key)?.records ?? 0) + count;
    const entry = { ...destination, records, reason: text.slice(0, REASON_CHARS_MAX) };
    this.#entries.set(key, { ...entry, atMs: this.#clock.nowMs() });
    if (this.#clock.elapsedMs() >= this.#minuteEndMs) {
      this.#minuteEndMs = this.#clock.elapsedMs() + MINUTE_MS;
      this.#logged.clear();
    }
    if (this.#logged.has(key) || this.#logged.size >= REJECTION_LINES_PER_MINUTE_MAX) return;
    this.#logged.add(key);
    this.#logger?.warn(entry, 'records were rejected');
  }

  of(destination: WriteDestination): Rejections | undefined {
    return this.#entries.peek(keyOf(destination));
  }

  /** The most recent come first. */
  ofAccount(accountId: string): readonly Rejections[] {
    return [...this.#entries.values()].filter((entry) => entry.accountId === accountId);
  }
}

function keyOf({ accountId, database, table }: WriteDestination): string {
  return JSON.stringify([accountId, database, table]);
}
