/**
 * The composition root of a cluster worker, which runs fragments and compactions for members.
 *
 *   bucket ──► local copies ──► object cache ──► groups, returned to the requesting member
 *
 * A worker keeps no hot rows and reads no metadata, because each request is self-contained.
 * Workers can therefore join and leave at any time. Clients do not connect to them.
 */

import type { WorkerHandlers } from '../api/api.ts';
import { assertDefined } from '../base/assert.ts';
import { SerialQueue } from '../base/concurrency/serial-queue.ts';
import { STRAY_COPIES_MS_MAX } from '../base/limits/cluster.ts';
import { announceWorker } from '../cluster/api.ts';
import { BackgroundTask } from '../host/background-task.ts';
import { diskCacheBytes } from '../host/config/config.ts';
import { MagneticStore, magneticMetrics } from '../magnetic/api.ts';
import { serveCompaction } from '../maintenance/api.ts';
import { createMemoryStore } from '../memory/api.ts';
import { fragmentRunnerMetrics } from '../scan/api.ts';
import type { ServerDeps } from './deps.ts';
import { memberOf } from './network/endpoints.ts';
import {
  fragmentReader,
  openObjectCache,
  openWorkerPool,
  watchDisk,
} from './services/query-workers.ts';
import { newSealer } from './services/sealer.ts';
import type { Storage } from './storage/storage.ts';
import { Supervisor } from './supervisor.ts';

export type WorkerDeps = Pick<ServerDeps, 'config' | 'logger' | 'registry' | 'platform'>;

export interface Worker {
  /** Leaves the cluster, waits for `drain`, and then stops. */
  stop(drain: () => Promise<void>): Promise<void>;
}

interface WorkerListener {
  readonly handlers: WorkerHandlers;
  readonly url: string;
  /** The token that its routes accept. */
  readonly token: string;
}

/** Sets the handlers of the listener, and then announces the worker. */
export async function openWorker(
  deps: WorkerDeps,
  storage: Storage,
  { handlers, url, token }: WorkerListener,
): Promise<Worker> {
  const { config, logger, registry, platform } = deps;
  const { clock, timers } = platform;
  const { spillDir } = storage;
  const disk = await watchDisk(deps, spillDir);
  const magnetic = await MagneticStore.open({
    ...platform,
    objects: storage.objects,
    directory: storage.magneticDir,
    fileBytesMax: diskCacheBytes(config, disk.totalBytes),
    metrics: magneticMetrics(registry, () => ({ objects: 0, bytes: 0 })),
    logger,
  });
  if (magnetic.diskCache) await disk.shareWith(magnetic.diskCache);
  // This store only backs the caches, and the hot rows that come with a subplan.
  const memory = createMemoryStore({ memoryLimitBytes: 0, registry });
  const queryDeps = { ...deps, memory, magnetic, spillDir, disk };
  const workerPool = openWorkerPool(queryDeps);
  const objectCache = openObjectCache(queryDeps, workerPool);
  await workerPool.started();
  const metrics = fragmentRunnerMetrics(registry);
  const readers = { workerPool, objectCache, magnetic, memory, metrics };
  handlers.readFragments = fragmentReader({ platform, clock }, readers);
  const sealer = newSealer(queryDeps);
  const compactions = new SerialQueue();
  handlers.compact = (request, signal) => {
    const queuedMs = clock.elapsedMs();
    return compactions.run(() => {
      metrics.waited.inc((clock.elapsedMs() - queuedMs) / 1000);
      return serveCompaction(request, signal, { magnetic, sealer });
    });
  };
  const { bus } = assertDefined(storage.cluster, 'a cluster');
  const self = { ...memberOf(config.cluster!, url), token };
  const leave = announceWorker({ bus, timers }, self, objectCache);
  const sweeper = new BackgroundTask({
    timers,
    intervalMs: STRAY_COPIES_MS_MAX,
    runsAtStart: true,
    run: () => magnetic.dropStrayCopies(),
    onError: (err) => logger.warn({ err }, 'sweeping local copies of deleted objects failed'),
  }).start();
  const supervisor = new Supervisor(logger);
  supervisor.add('watchers', 'sweeper', { stop: () => void sweeper.stop() });
  supervisor.add('watchers', 'membership', { stop: leave });
  supervisor.add('resources', 'storage', { stop: () => storage.release() });
  supervisor.add('resources', 'objects', { stop: () => magnetic.settled() });
  supervisor.add('resources', 'compactions', {
    stop: () => sealer.stop().then(() => compactions.drained()),
  });
  supervisor.add('resources', 'queries', {
    stop: () => Promise.all([objectCache.stop(), workerPool.stop()]),
  });
  return {
    async stop(drain) {
      await supervisor.stop('watchers');
      await drain();
      await supervisor.stop('resources');
    },
  };
}
