/**
 * Counts the hits, misses and evictions of the caches that queries use. Several threads may each
 * have a cache of one kind, so the counts are in shared memory, which threads inherit.
 */
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

/** The caches of which other threads than the main one may have their own. */
export const THREAD_CACHES = ['summary_cache', 'zone_map_cache', 'ordinal_cache'] as const;

/** These are also their names as consumers of the memory budget. */
export const CACHES = [
  'object_cache',
  'column_cache',
  'last_value_cache',
  ...THREAD_CACHES,
  'overlap_cache',
  'manifest_cache',
  'block_cache',
  'plan_cache',
] as const;

const EVENTS = ['hits', 'misses', 'evictions'] as const;
const [HIT, MISS, EVICTION] = [0, 1, 2];
const TABLE_KEY = 'tessera.cacheCounts';

export type CacheEvent = (typeof EVENTS)[number];

const table =
  (getEnvironmentData(TABLE_KEY) as BigInt64Array | undefined) ??
  new BigInt64Array(new SharedArrayBuffer(8 * CACHES.length * EVENTS.length));
setEnvironmentData(TABLE_KEY, table);

export class CacheCounts {
  readonly #first: number;

  constructor(cache: (typeof CACHES)[number]) {
    this.#first = CACHES.indexOf(cache) * EVENTS.length;
  }

  /** Counts the result of a lookup, which is undefined for a miss, and returns it. */
  found<T>(value: T): T {
    Atomics.add(table, this.#first + (value === undefined ? MISS : HIT), 1n);
    return value;
  }

  /** The `disposeAfter` option of an LRUCache. It counts the entries that had to make room. */
  readonly disposeAfter = (_value: unknown, _key: unknown, reason: string): void => {
    if (reason === 'evict') Atomics.add(table, this.#first + EVICTION, 1n);
  };

  /** Returns the count of all threads. */
  total(event: CacheEvent): number {
    return Number(Atomics.load(table, this.#first + EVENTS.indexOf(event)));
  }
}
