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
/** For how long routine rejections do not replace the reason of another one. */
const REASON_KEPT_MS = 60 * MINUTE_MS;

interface Entry {
  readonly rejections: Rejections;
  readonly keptUntilMs: number;
}

export class RejectionLog {
  readonly #clock: Clock;
  readonly #logger: Pick<Logger, 'warn'> | undefined;
  readonly #entries = new LRUCache<string, Entry>({ max: REJECTION_DESTINATIONS_MAX });
  /** The destinations that have had their line in the current minute. */
  readonly #logged = new Set<string>();
  #minuteEndMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, logger?: Pick<Logger, 'warn'>) {
    this.#clock = clock;
    this.#logger = logger;
  }

  /**
   * A routine rejection may come with every request. It must not hide the others, so it has log
   * lines of its own, and does not replace a recent reason.
   */
  add(destination: WriteDestination, count: number, text: string, isRoutine = false): void {
    const key = keyOf(destination);
    const before = this.#entries.get(key);
    const elapsedMs = this.#clock.elapsedMs();
    const records = (before?.rejections.records ?? 0) + count;
    const entry = { ...destination, records, reason: text.slice(0, REASON_CHARS_MAX) };
    if (isRoutine && before !== undefined && elapsedMs < before.keptUntilMs) {
      this.#entries.set(key, { ...before, rejections: { ...before.rejections, records } });
    } else {
      const keptUntilMs = elapsedMs + (isRoutine ? 0 : REASON_KEPT_MS);
      this.#entries.set(key, { rejections: { ...entry, atMs: this.#clock.nowMs() }, keptUntilMs });
    }
    if (elapsedMs >= this.#minuteEndMs) {
      this.#minuteEndMs = elapsedMs + MINUTE_MS;
      this.#logged.clear();
    }
    const line = isRoutine ? `routine ${key}` : key;
    if (this.#logged.has(line) || this.#logged.size >= REJECTION_LINES_PER_MINUTE_MAX) return;
    this.#logged.add(line);
    this.#logger?.warn(entry, 'records were rejected');
  }

  of(destination: WriteDestination): Rejections | undefined {
    return this.#entries.peek(keyOf(destination))?.rejections;
  }

  /** The most recent come first. */
  ofAccount(accountId: string): readonly Rejections[] {
    return [...this.#entries.values()]
      .map(({ rejections }) => rejections)
      .filter((entry) => entry.accountId === accountId);
  }
}

function keyOf({ accountId, database, table }: WriteDestination): string {
  return JSON.stringify([accountId, database, table]);
}
