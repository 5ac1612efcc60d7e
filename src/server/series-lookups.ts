/** Builds what reads objects through their series indexes, with its block cache. */
import { BLOCK_CACHE_SHARE } from '../base/limits/series-index.ts';
import { cacheInHeap } from '../host/memory-budget.ts';
import { THRESHOLDS } from '../operators/api.ts';
import type { QueryMetrics } from '../query/execute/api.ts';
import { SeriesLookups } from '../scan/api.ts';
import type { ServerDeps } from './deps.ts';
import type { Stores } from './stores.ts';

export function newSeriesLookups(
  { config, logger, platform }: ServerDeps,
  { catalog, magnetic, rows: { memory } }: Stores,
  metrics: QueryMetrics,
): SeriesLookups {
  const blocks = magnetic.newBlockCache(config.objectCacheBytesMax * BLOCK_CACHE_SHARE);
  platform.memoryBudget.add(cacheInHeap('block_cache', blocks));
  return new SeriesLookups({
    catalog,
    magnetic,
    memory,
    blocks,
    thresholds: THRESHOLDS,
    counter: metrics.indexLookups,
    onFailed: (err, key) =>
      logger.warn({ err, key }, 'a lookup in an object failed; scanning it instead'),
  });
}
