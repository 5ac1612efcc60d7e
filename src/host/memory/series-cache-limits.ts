/**
 * The budget of the decoders' caches: series, names and field lists of all write protocols and of
 * batch loads, with the state that ingest attaches to them. Each thread has its own budget, and
 * that of the main thread includes the caches of the request threads.
 */
import { getHeapStatistics } from 'node:v8';
import { CacheBudget } from '../../base/collections/cache-budget.ts';
import { PROCESS_MEMORY_BYTES_MIN } from '../../base/limits/memory.ts';
import {
  SERIES_CACHE_BYTES_DEFAULT,
  SERIES_CACHE_HEAP_SHARE_MAX,
  SERIES_CACHE_MEMORY_SHARE,
  SERIES_CACHE_SPARE_SHARE,
} from '../../base/limits/write.ts';
import { processMemoryLimit } from './thread-memory.ts';

export const seriesCaches = new CacheBudget(SERIES_CACHE_BYTES_DEFAULT);

/** Sizes the caches by the memory limit of the process. */
export function limitSeriesCaches(): void {
  const spareBytes = Math.max(0, processMemoryLimit() - PROCESS_MEMORY_BYTES_MIN);
  seriesCaches.limitBytes = Math.min(
    processMemoryLimit() * SERIES_CACHE_MEMORY_SHARE + spareBytes * SERIES_CACHE_SPARE_SHARE,
    getHeapStatistics().heap_size_limit * SERIES_CACHE_HEAP_SHARE_MAX,
  );
}

/** The estimated memory of all these caches. */
export function seriesCacheBytes(): number {
  return seriesCaches.usedBytes;
}
