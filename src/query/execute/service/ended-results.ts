/**
 * Keeps the results of queries that have ended, so that a client can repeat its last call. A result
 * expires when nobody has asked for it for QUERY_IDLE_MS_MAX, and is freed when a later one is
 * added. The oldest are dropped earlier if all together exceed QUERIES_ENDED_BYTES_MAX.
 */
import { LRUCache } from 'lru-cache';
import { QUERIES_ENDED_BYTES_MAX, QUERY_IDLE_MS_MAX } from '../../../base/limits/query.ts';
import type { Clock } from '../../../host/clock.ts';

/** A search for expired results visits all of them, so it runs at most this often. */
const PURGE_MS = 60_000;

export class EndedResults<Result extends object> {
  readonly #clock: Pick<Clock, 'elapsedMs'>;
  readonly #byQueryId: LRUCache<string, Result>;
  #purgedMs = 0;

  constructor(clock: Pick<Clock, 'elapsedMs'>, bytesOf: (result: Result) => number) {
    this.#clock = clock;
    this.#byQueryId = new LRUCache<string, Result>({
      maxSize: QUERIES_ENDED_BYTES_MAX,
      sizeCalculation: bytesOf,
      ttl: QUERY_IDLE_MS_MAX,
      ttlResolution: 0,
      updateAgeOnGet: true,
      perf: { now: () => clock.elapsedMs() },
    });
  }

  get bytes(): number {
    return this.#byQueryId.calculatedSize;
  }

  get(queryId: string): Result | undefined {
    return this.#byQueryId.get(queryId);
  }

  set(queryId: string, result: Result): void {
    this.#byQueryId.set(queryId, result);
    // LRUCache hides expired entries but does not free them. Without this purge, even a low rate of
    // queries would in time fill the cache to its size limit.
    const nowMs = this.#clock.elapsedMs();
    if (nowMs - this.#purgedMs < PURGE_MS) return;
    this.#purgedMs = nowMs;
    this.#byQueryId.purgeStale();
  }
}
