/**
 * Starts a cluster worker, which runs query fragments and compactions on behalf of members.
 *
 *   bucket ──► local copies ──► object cache ──► groups, returned to the requesting member
 *
 * A worker keeps no hot rows and reads no metadata, because each request is self-contained.
 * Workers can therefore join and leave at any time. Clients do not connect to them.
 */
import { resolve } from 'node:path';
import { operateRoutes, Readiness } from '../api/admin/api.ts';
import { type WorkerHandlers, workerRoutes } from '../api/api.ts';
import { assert, assertDefined } from '../base/assert.ts';
import { STRAY_COPIES_MS_MAX } from '../base/limits/cluster.ts';
import { SerialQueue } from '../base/serial-queue.ts';
import { announceWorker, memberToken } from '../cluster/api.ts';
import { BackgroundTask } from '../host/background-task.ts';
import { systemClock } from '../host/clock.ts';
import type { ClusterConfig, Config } from '../host/config/config.ts';
import type { Logger } from '../host/logger.ts';
import { createRegistry, type Registry } from '../host/metrics.ts';
import { nodeDisk } from '../host/node-disk.ts';
import { systemRandom } from '../host/random.ts';
import { systemTimers } from '../host/timers.ts';
import { VERSION } from '../host/version.ts';
import { MagneticStore, magneticMetrics } from '../magnetic/api.ts';
import { serveCompaction } from '../maintenance/api.ts';
import { createMemoryStore } from '../memory/api.ts';
import { fragmentRunnerMetrics } from '../scan/api.ts';
import { type Certificates, openCertificates } from './certificate.ts';
import { clusterStorage } from './cluster-storage.ts';
import { fatal } from './deps.ts';
import {
  callersOf,
  credentialsOf,
  listenAt,
  memberOf,
  newHttpServer,
  newTimestreamEndpoint,
} from './endpoints.ts';
import { nodePlatform } from './node-platform.ts';
import { natsSecurity } from './outgoing.ts';
import type { Platform } from './platform.ts';
import { fragmentReader, openObjectCache, openWorkerPool, watchDisk } from './query-workers.ts';
import { workerRouteTable } from './routes.ts';
import { newSealer } from './sealer.ts';
import { explainStart } from './start-failure.ts';
import { stopInOrder } from './stop-in-order.ts';
import type { Storage } from './storage.ts';

export interface WorkerServer {
  readonly url: string;
  /** Drains in-flight requests, then stops the worker. */
  stop(): Promise<void>;
}

/** Timeout for draining in-flight requests at shutdown. */
const DRAIN_MS_MAX = 10_000;

/** Throws StartFailure. */
export async function startWorker(config: Config, logger: Logger): Promise<WorkerServer> {
  const { cluster, store } = config;
  assert(cluster !== undefined && store !== undefined, 'a worker is one of a cluster');
  const dataDir = resolve(config.dataDir);
  try {
    const registry = createRegistry();
    const { region } = config;
    const certificates = openCertificates(config, logger);
    const platform = nodePlatform(config, certificates, logger);
    const storage = await clusterStorage({
      cluster,
      store,
      region,
      dataDir,
      observer: {},
      hasBackup: false,
      onLockLost: (err) =>
        fatal({ logger, platform }, err, 'lost the lock on the data directory; stopping'),
      // Members warn of NATS servers that may lose rows. A worker stores none there.
      onWarning: () => {},
      security: natsSecurity({ config, certificates, logger }),
    });
    const deps = { config, certificates, cluster, dataDir, logger, registry, platform };
    return await startOn(storage, deps);
  } catch (error) {
    throw explainStart(error, { ...config, dataDir });
  }
}

interface WorkerDeps {
  readonly config: Config;
  readonly certificates: Certificates;
  readonly cluster: ClusterConfig;
  readonly dataDir: string;
  readonly logger: Logger;
  readonly registry: Registry;
  readonly platform: Platform;
}

async function startOn(storage: Storage, deps: WorkerDeps): Promise<WorkerServer> {
  const { config, certificates, cluster, dataDir, logger, registry } = deps;
  const readiness = new Readiness();
  const credentials = credentialsOf(config, dataDir);
  const handlers: WorkerHandlers = {};
  const timestream = newTimestreamEndpoint(config, callersOf(config, credentials, logger));
  const routes = workerRouteTable({
    cluster: workerRoutes(handlers, memberToken(credentials.keys)),
    monitoring: operateRoutes({ readiness, registry, clock: systemClock, version: VERSION }),
    timestream,
  });
  const httpServer = newHttpServer({ certificates, logger, registry }, routes, timestream);
  const { port, url } = await listenAt(httpServer, config);
  const magnetic = await openObjects(storage, deps);
  // This store only backs the caches, and the hot rows that come with a subplan.
  const memory = createMemoryStore({ memoryLimitBytes: 0, registry });
  const { spillDir } = storage;
  const disk = await watchDisk(deps, spillDir);
  const queryDeps = { ...deps, memory, magnetic, spillDir, disk };
  const workerPool = openWorkerPool(queryDeps);
  const objectCache = openObjectCache(queryDeps, workerPool);
  await workerPool.started();
  const metrics = fragmentRunnerMetrics(registry);
  const readers = { workerPool, objectCache, magnetic, memory, metrics };
  handlers.readFragments = fragmentReader({ ...deps, clock: systemClock }, readers);
  const sealer = newSealer(queryDeps);
  const compactions = new SerialQueue();
  handlers.compact = (request, signal) => {
    const queuedMs = systemClock.elapsedMs();
    return compactions.run(() => {
      metrics.waited.inc((systemClock.elapsedMs() - queuedMs) / 1000);
      return serveCompaction(request, signal, { magnetic, sealer });
    });
  };
  const { bus } = assertDefined(storage.cluster, 'a cluster');
  const announcing = { bus, clock: systemClock, timers: systemTimers };
  const leave = announceWorker(announcing, memberOf(cluster, url));
  const stopSweeping = sweepCopies(magnetic, logger);
  readiness.ready();
  logger.info({ port }, 'ready, as a worker');
  return {
    url,
    async stop() {
      readiness.draining();
      leave();
      stopSweeping();
      await httpServer.drain(AbortSignal.timeout(DRAIN_MS_MAX));
      const components = {
        queries: () => Promise.all([objectCache.stop(), workerPool.stop()]),
        compactions: () => sealer.stop().then(() => compactions.drained()),
        objects: () => magnetic.settled(),
        storage: () => storage.release(),
      };
      await stopInOrder(components, logger);
    },
  };
}

/**
 * Removes local copies of deleted objects, now and periodically until the returned function is
 * called.
 */
function sweepCopies(magnetic: MagneticStore, logger: Logger): () => void {
  const task = new BackgroundTask({
    timers: systemTimers,
    intervalMs: STRAY_COPIES_MS_MAX,
    runsAtStart: true,
    run: () => magnetic.dropStrayCopies(),
    onError: (err) => logger.warn({ err }, 'sweeping local copies of deleted objects failed'),
  }).start();
  return () => void task.stop();
}

async function openObjects(
  { objects, magneticDir: directory }: Storage,
  { config, logger, registry }: WorkerDeps,
): Promise<MagneticStore> {
  return await MagneticStore.open({
    objects,
    directory,
    fileBytesMax: config.objectFilesBytesMax,
    disk: nodeDisk,
    random: systemRandom,
    metrics: magneticMetrics(registry, () => ({ objects: 0, bytes: 0 })),
    logger,
  });
}
