/**
 * Starts a worker of a cluster, which reads objects for the members' queries and does nothing else.
 *
 *   bucket ──► copies on this machine ──► decoded objects ──► groups, to the member that asked
 *
 * A worker holds no hot rows and reads no metadata, because each part has all that it needs to
 * know. So workers can come and go at any time. Clients do not talk to them.
 */
import { resolve } from 'node:path';
import { operateRoutes, Readiness } from '../api/admin/api.ts';
import { fragmentsRoute, type MemberHandlers } from '../api/api.ts';
import { assert, assertDefined } from '../base/assert.ts';
import { STRAY_COPIES_MS_MAX } from '../base/limits/cluster.ts';
import { announceWorker, memberToken } from '../cluster/api.ts';
import { systemClock } from '../host/clock.ts';
import type { ClusterConfig, Config } from '../host/config/config.ts';
import type { Logger } from '../host/logger.ts';
import { createRegistry, type Registry } from '../host/metrics.ts';
import { nodeDisk } from '../host/node-disk.ts';
import { systemRandom } from '../host/random.ts';
import { systemTimers } from '../host/timers.ts';
import { VERSION } from '../host/version.ts';
import { MagneticStore, magneticMetrics } from '../magnetic/api.ts';
import { createMemoryStore } from '../memory/api.ts';
import { type Certificates, openCertificates } from './certificate.ts';
import { clusterStorage } from './cluster-storage.ts';
import { fatal } from './deps.ts';
import { callersOf, credentialsOf, listenAt, memberOf, newHttpServer } from './endpoints.ts';
import { nodePlatform } from './node-platform.ts';
import { natsSecurity } from './outgoing.ts';
import type { Platform } from './platform.ts';
import { fragmentReader, openObjectCache, openWorkerPool, watchDisk } from './query-workers.ts';
import { explainStart } from './start-failure.ts';
import { stopInOrder } from './stop-in-order.ts';
import type { Storage } from './storage.ts';

export interface WorkerServer {
  readonly url: string;
  /** Answers the requests that have begun, and then ends the worker. */
  stop(): Promise<void>;
}

/** The longest that an answer under way may take once the worker has been told to stop. */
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
        fatal({ logger, platform }, err, 'the lock of the data folder is lost; stopping'),
      // Members warn of NATS servers that may lose rows. A worker stores none there.
      onWarning: () => {},
      security: natsSecurity({ config, certificates, logger }),
    });
    const parts = { config, certificates, cluster, dataDir, logger, registry, platform };
    return await startOn(storage, parts);
  } catch (error) {
    throw explainStart(error, { ...config, dataDir });
  }
}

interface Parts {
  readonly config: Config;
  readonly certificates: Certificates;
  readonly cluster: ClusterConfig;
  readonly dataDir: string;
  readonly logger: Logger;
  readonly registry: Registry;
  readonly platform: Platform;
}

async function startOn(storage: Storage, parts: Parts): Promise<WorkerServer> {
  const { config, certificates, cluster, dataDir, logger, registry } = parts;
  const readiness = new Readiness();
  const credentials = credentialsOf(config, dataDir);
  const doors: Pick<MemberHandlers, 'readFragments'> = {};
  const operate = operateRoutes({ readiness, registry, clock: systemClock, version: VERSION });
  const routes = [...operate, fragmentsRoute(doors, memberToken(credentials.keys))];
  const door = newHttpServer({
    config,
    certificates,
    callers: callersOf(config, credentials, logger),
    logger,
    registry,
    routes,
  });
  const { port, url } = await listenAt(door, config);
  const magnetic = await openObjects(storage, parts);
  // This memory only has decoded objects, as a worker holds no hot rows.
  const memory = createMemoryStore({ memoryLimitBytes: 0, registry });
  const { spillDir } = storage;
  const disk = await watchDisk(parts, spillDir);
  const deps = { ...parts, memory, magnetic, spillDir, disk };
  const room = openWorkerPool(deps);
  const objectCache = openObjectCache(deps, room);
  await room.started();
  doors.readFragments = fragmentReader(parts, { room, objectCache, magnetic, memory });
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
      await door.drain(AbortSignal.timeout(DRAIN_MS_MAX));
      const parts = {
        queries: () => Promise.all([objectCache.stop(), room.stop()]),
        objects: () => magnetic.settled(),
        storage: () => storage.release(),
      };
      await stopInOrder(parts, logger);
    },
  };
}

/** Removes copies of objects that are gone from the bucket: now, and until the result is called. */
function sweepCopies(magnetic: MagneticStore, logger: Logger): () => void {
  const sweep = (): void => {
    magnetic.dropStrayCopies().catch((err) => {
      logger.warn({ err }, 'copies of deleted objects could not be looked for');
    });
  };
  sweep();
  return systemTimers.every(STRAY_COPIES_MS_MAX, sweep);
}

async function openObjects(
  { objects, magneticDir: folder }: Storage,
  { config, logger, registry }: Parts,
): Promise<MagneticStore> {
  return await MagneticStore.open({
    objects,
    folder,
    fileBytesMax: config.objectFilesBytesMax,
    disk: nodeDisk,
    random: systemRandom,
    metrics: magneticMetrics(registry, () => ({ objects: 0, bytes: 0 })),
    logger,
  });
}
