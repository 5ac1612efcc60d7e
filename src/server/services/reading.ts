/** Builds the read path: worker pool, object cache, fragment reader and query engine. */

import type { ShardId } from '../../base/brand.ts';
import { queryConcurrencyOf } from '../../catalog/api.ts';
import type { ReadFragments } from '../../cluster/api.ts';
import { cacheInHeap } from '../../host/memory/memory-budget.ts';
import { QueryEngine, queryMetrics } from '../../query/execute/api.ts';
import {
  fragmentRunnerMetrics,
  type LastValueCache,
  type ObjectCache,
  Overlaps,
  type RemoteFragmentMetrics,
  remoteFragmentMetrics,
} from '../../scan/api.ts';
import type { ServerDeps } from '../deps.ts';
import type { DiskUsage, QueryWorkers } from '../platform.ts';
import type { Storage } from '../storage/storage.ts';
import type { Stores } from '../storage/stores.ts';
import {
  fragmentReader,
  newSeriesLookups,
  openLastValueCache,
  openObjectCache,
  openWorkerPool,
} from './query-workers.ts';

/** The worker pool and object cache that all queries of a process share. */
export interface Reading {
  readonly workerPool: QueryWorkers;
  readonly objectCache: ObjectCache;
  readonly lastValueCache: LastValueCache;
  readonly overlapFinder: Overlaps;
  /** Runs query fragments, including those of other members. */
  readonly readFragments: ReadFragments;
  /** Metrics of fragments sent to other processes; absent for a single server. */
  readonly sent: RemoteFragmentMetrics | undefined;
}

export function openReading(
  context: ServerDeps,
  { catalog, magnetic, rows: { memory, others } }: Stores,
  { spillDir }: Storage,
  disk: DiskUsage,
): Reading {
  const deps = { ...context, magnetic, memory, spillDir, disk };
  const workerPool = openWorkerPool(deps);
  const lastValueCache = openLastValueCache(deps, catalog, workerPool);
  const objectCache = openObjectCache(deps, workerPool, lastValueCache);
  catalog.onChange((change) => {
    if (!('tiles' in change)) return;
    objectCache.forget([...change.tiles.retired].map((key) => magnetic.path(key)));
  });
  const hot = others && { catalog, isHeld: (shard: ShardId) => others.isHeld(shard) };
  const threadsOf = (accountId: string): number =>
    queryConcurrencyOf(catalog.forAccount(accountId).state.settings);
  const readers = {
    workerPool,
    objectCache,
    memory,
    magnetic,
    threadsOf,
    metrics: fragmentRunnerMetrics(context.registry),
    ...(hot && { hot }),
  };
  const overlapFinder = new Overlaps({ catalog, memory, magnetic, disk: context.platform.disk });
  context.platform.memoryBudget.add(cacheInHeap('overlap_cache', overlapFinder));
  const sent = others && remoteFragmentMetrics(context.registry);
  return {
    workerPool,
    objectCache,
    lastValueCache,
    overlapFinder,
    sent,
    readFragments: fragmentReader(context, readers),
  };
}

export function newQueryEngine(
  context: ServerDeps,
  stores: Stores,
  { workerPool, objectCache, lastValueCache, overlapFinder, readFragments, sent }: Reading,
): QueryEngine {
  const { config, logger, clock, registry, platform } = context;
  const { catalog, rows, magnetic } = stores;
  const { memory, others } = rows;
  const metrics = queryMetrics(registry);
  return new QueryEngine({
    overlapFinder,
    catalog,
    memory,
    magnetic,
    objectCache,
    lastValueCache,
    seriesLookups: newSeriesLookups(context, stores, metrics),
    readFragments,
    groupsBytesMax: config.fragmentGroupsBytesMax,
    engineBytesMax: config.queryMemoryBytesMax / config.queryWorkers,
    workerPool,
    clock,
    timers: platform.timers,
    logger,
    metrics,
    memoryBudget: platform.memoryBudget,
    ...(others &&
      sent && {
        shared: {
          others,
          sharing: {
            readers: () => others.readers,
            isAlone: () => others.isAlone === true,
            workerCacheBytes: () => others.workerCacheBytes,
            cellsMax: config.fragmentCells,
            groupsBytesMax: config.fragmentGroupsBytesMax,
          },
          metrics: sent,
        },
      }),
  });
}
