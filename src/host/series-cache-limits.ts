/** Sizes of the caches of decoded series, which depend on the limits of the heap and the process. */
import { getHeapStatistics } from 'node:v8';
import type { BytesCacheLimits } from '../base/bytes-cache.ts';
import {
  SERIES_CACHE_ENTRIES_MAX,
  SERIES_CACHE_HEAP_BYTES,
  SERIES_CACHE_TEXT_BYTES,
} from '../base/limits/write.ts';
import { processMemoryLimit } from './thread-memory.ts';

/** Share of the memory limit that a heap is expected to stay within. */
const HEAP_SHARE = 1 / 4;

export function seriesCacheLimits(): BytesCacheLimits {
  const heapBytes = Math.min(
    getHeapStatistics().heap_size_limit,
    processMemoryLimit() * HEAP_SHARE,
  );
  const fitting = Math.floor(heapBytes / SERIES_CACHE_HEAP_BYTES);
  const entriesMax = Math.min(SERIES_CACHE_ENTRIES_MAX, fitting);
  return { entriesMax, bytesMax: entriesMax * SERIES_CACHE_TEXT_BYTES };
}
