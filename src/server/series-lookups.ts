/** Builds what reads objects through their series indexes, with its block cache. */
import { setFlagsFromString } from 'node:v8';
import { Counter } from 'prom-client';
import { BLOCK_CACHE_SHARE } from '../base/limits/series-index.ts';
import { REGEXP_V8_FLAGS } from '../base/text/java-regexp.ts';
import { cacheInHeap } from '../host/memory-budget.ts';
import { SeriesLookups, SIZE_THRESHOLDS } from '../scan/api.ts';
import type { ServerDeps } from './deps.ts';
import type { Stores } from './stores.ts';

export function newSeriesLookups(
  { config, logger, registry, platform }: ServerDeps,
  { catalog, magnetic, rows: { memory } }: Stores,
): SeriesLookups {
  // Users' patterns are matched against the terms of indexes in this thread.
  for (const flag of REGEXP_V8_FLAGS) setFlagsFromString(flag);
  const blocks = magnetic.newBlockCache(config.objectCacheBytesMax * BLOCK_CACHE_SHARE);
  platform.memoryBudget.add(cacheInHeap('block_cache', blocks));
  return new SeriesLookups({
    catalog,
    magnetic,
    memory,
    blocks,
    thresholds: SIZE_THRESHOLDS,
    counter: new Counter({
      name: 'tessera_query_index_lookups_total',
      help: 'Objects that queries have read or skipped by their series indexes.',
      registers: [registry],
    }),
    onFailed: (err, key) =>
      logger.warn({ err, key }, 'a ranged read of an object failed; reading the whole object'),
  });
}
