/** Builds the read path: worker pool, object cache, fragment reader and query service. */

import { forwardingQueryService } from '../../api/api.ts';
import type { ShardId } from '../../base/brand.ts';
import type { Caller } from '../../base/caller.ts';
import { queryConcurrencyOf } from '../../catalog/api.ts';
import type { ReadFragments } from '../../cluster/api.ts';
import { cacheInHeap } from '../../host/memory/memory-budget.ts';
import {
  type BackupReport,
  type ChangeRows,
  type ChangeTable,
  createQueryService,
  type QueryService,
  queryMetrics,
  type SnapshotLender,
  type TableStatements,
} from '../../query/execute/api.ts';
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

/** Components that are built after the query service. */
interface LateBoundDeps {
  readonly backup: { reportsFor(caller: Caller): readonly BackupReport[] };
  readonly writing: {
    readonly changeRows: ChangeRows;
    readonly changeTable: ChangeTable;
    readonly tableStatements: TableStatements;
  };
}

export function newQueries(
  context: ServerDeps,
  stores: Stores,
  {
    workerPool,
    objectCache,
    lastValueCache,
    overlapFinder,
    readFragments,
    sent,
    later,
  }: Reading & {
    readonly later: () => LateBoundDeps;
  },
): { readonly queries: QueryService; readonly lender: SnapshotLender } {
  const { config, logger, clock, registry, platform } = context;
  const { catalog, rows, magnetic, buckets } = stores;
  const { memory, others, idPrefix, members } = rows;
  const metrics = queryMetrics(registry);
  const queries = createQueryService({
    overlapFinder,
    catalog,
    memory,
    magnetic,
    buckets,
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
    members,
    backups: (caller) => later().backup.reportsFor(caller),
    idPrefix,
    changeRows: (change, signal) => later().writing.changeRows(change, signal),
    changeTable: (request, by) => later().writing.changeTable(request, by),
    tableStatements: {
      define: (...args) => later().writing.tableStatements.define(...args),
      insert: (...args) => later().writing.tableStatements.insert(...args),
    },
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
  const { lender } = queries;
  return { queries: forwardingQueryService(queries, rows.peers, config.region), lender };
}
