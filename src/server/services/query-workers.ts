/**
 * Opens the worker pool, the object cache, the last-value cache, and the reader that runs query
 * fragments for other processes.
 */

import { availableParallelism } from 'node:os';
import {
  LAST_VALUES_SHARE_MAX,
  SUMMARIES_KEPT_BYTES_MAX,
  SUMMARIES_KEPT_SHARE_MAX,
} from '../../base/limits/query.ts';
import { BLOCK_CACHE_SHARE } from '../../base/limits/series-index.ts';
import { DECODED_TEXT_SHARE_MAX } from '../../base/limits/store.ts';
import type { Catalog } from '../../catalog/api.ts';
import type { ReadFragments } from '../../cluster/api.ts';
import type { Config } from '../../host/config/config.ts';
import { plannedBytes } from '../../host/config/memory-plan.ts';
import type { DiskMetrics } from '../../host/files/disk-space.ts';
import type { Logger } from '../../host/logger.ts';
import { cacheInHeap } from '../../host/memory/memory-budget.ts';
import { systemMemory } from '../../host/memory/process-memory.ts';
import type { Registry } from '../../host/metrics/metrics.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import type { MemoryStore } from '../../memory/api.ts';
import { THRESHOLDS } from '../../operators/api.ts';
import type { QueryMetrics } from '../../query/execute/api.ts';
import { workerPoolMetrics, writePart } from '../../query/execute/api.ts';
import {
  FragmentRunner,
  type FragmentRunnerOptions,
  LastValueCache,
  ObjectCache,
  SeriesLookups,
} from '../../scan/api.ts';
import type { ServerDeps } from '../deps.ts';
import { addSlabConsumers } from '../memory-budget.ts';
import { diskMetrics, memoryBudgetMetrics } from '../metrics.ts';
import type { DiskUsage, Platform, QueryWorkers } from '../platform.ts';
import type { Stores } from '../storage/stores.ts';

/** How many engines there are besides those of query workers: the sealing thread has one. */
const SEALING_ENGINES = 1;
/**
 * Share of the memory store's free space that the object cache may borrow. The rest absorbs writes
 * that arrive before the cache has shrunk.
 */
const SPARE_MEMORY_SHARE = 1 / 2;

export interface WorkerPoolDeps {
  readonly config: Config;
  readonly platform: Platform;
  readonly logger: Logger;
  readonly registry: Registry;
  readonly memory: MemoryStore;
  readonly magnetic: MagneticStore;
  readonly spillDir: string;
  readonly disk: DiskUsage;
}

/** Watches the space on the disk for as long as the process runs. */
export function watchDisk(
  {
    config,
    logger,
    registry,
    platform,
  }: Pick<WorkerPoolDeps, 'config' | 'logger' | 'registry' | 'platform'>,
  spillDir: string,
  metrics: DiskMetrics = diskMetrics(registry),
): Promise<DiskUsage> {
  return platform.watchDisk({
    spillDir,
    spillBytesMax: config.spillBytesMax,
    engines: config.queryWorkers + SEALING_ENGINES,
    timers: platform.timers,
    logger,
    metrics,
  });
}

export function openWorkerPool(context: WorkerPoolDeps): QueryWorkers {
  const { config, logger, registry, memory, magnetic, spillDir, disk, platform } = context;
  const workers = config.queryWorkers;
  const budget = platform.memoryBudget;
  memoryBudgetMetrics(registry, budget);
  const workerPool = platform.startQueryWorkers({
    workers,
    settings: {
      memoryBytesMax: Math.floor(config.queryMemoryBytesMax / workers),
      summaryBytesMax: Math.min(
        SUMMARIES_KEPT_BYTES_MAX,
        Math.floor(config.objectCacheBytesMax * SUMMARIES_KEPT_SHARE_MAX),
      ),
      threads: Math.max(1, Math.floor(availableParallelism() / workers)),
      threadsMax: availableParallelism(),
      spillDir,
      spillLimit: disk.spillLimit,
      allowedDirectories: magnetic.engineDirs,
    },
    memory,
    logger,
    timers: platform.timers,
    processMemory: { ...systemMemory, bytesMax: plannedBytes(config) },
    budget,
    metrics: workerPoolMetrics(registry),
  });
  // The caller also waits for the workers, and reports their failure.
  workerPool.started().then(
    () => budget.measureBaseline(),
    () => {},
  );
  return workerPool;
}

export function openObjectCache(
  { config, logger, memory, magnetic, platform }: WorkerPoolDeps,
  workerPool: QueryWorkers,
  lastValues?: LastValueCache,
): ObjectCache {
  const cache = new ObjectCache({
    memory,
    magnetic,
    bytesMax: config.objectCacheBytesMax,
    textBytesMax: decodedTextBytesMax(config),
    ...(config.objectCacheGrows && {
      spare: { bytes: () => memory.freeBytes * SPARE_MEMORY_SHARE, timers: platform.timers },
    }),
    decode: (object, lent, pinObject) => workerPool.decode(object, lent, pinObject),
    pack: (request, pinObject) => workerPool.pack(request, pinObject),
    giveWay: () => workerPool.giveWay(),
    isIdle: () => workerPool.isIdle,
    onFailed: (err) =>
      logger.warn({ err }, 'an object could not be cached; falling back to the SQL engine'),
  });
  addSlabConsumers(platform.memoryBudget, memory, cache, lastValues);
  return cache;
}

export function openLastValueCache(
  { config, logger, memory, magnetic }: WorkerPoolDeps,
  catalog: Catalog,
  workerPool: QueryWorkers,
): LastValueCache {
  return new LastValueCache({
    catalog,
    memory,
    magnetic,
    bytesMax: config.objectCacheBytesMax * LAST_VALUES_SHARE_MAX,
    textBytesMax: decodedTextBytesMax(config),
    read: (request, signal, pinObject) => workerPool.read(request, signal, pinObject),
    giveWay: () => workerPool.giveWay(),
    onFailed: (err) =>
      logger.warn({ err }, 'last values could not be cached; queries read the objects instead'),
  });
}

function decodedTextBytesMax({ queryMemoryBytesMax, queryWorkers }: Config): number {
  return (queryMemoryBytesMax / queryWorkers) * DECODED_TEXT_SHARE_MAX;
}

export function fragmentReader(
  { clock, platform }: Pick<FragmentRunnerOptions, 'clock'> & Pick<WorkerPoolDeps, 'platform'>,
  deps: Omit<FragmentRunnerOptions, 'read' | 'threads' | 'timers' | 'clock'> & {
    readonly workerPool: QueryWorkers;
  },
): ReadFragments {
  const { workerPool, magnetic } = deps;
  const runner = new FragmentRunner({
    ...deps,
    read: (fragment, signal, pins) =>
      fragment.kind === 'subplan' && fragment.files
        ? writePart(
            fragment,
            (plan, release) => workerPool.run(plan, release, pins),
            magnetic,
            signal,
          )
        : workerPool.read(fragment, signal, pins),
    threads: workerPool.workers,
    timers: platform.timers,
    clock,
  });
  return (request, signal) => runner.run(request, signal);
}

/** Builds what reads objects through their series indexes, with its block cache. */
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
