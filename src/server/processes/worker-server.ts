/** Starts the process of a cluster worker: its storage, its HTTP listener, and server/worker.ts. */
import { resolve } from 'node:path';
import { operateRoutes, Readiness } from '../../api/admin/api.ts';
import { type ServingPeer, type WorkerHandlers, workerRoutes } from '../../api/api.ts';
import { assert } from '../../base/assert.ts';
import { isSameToken, newMemberToken } from '../../cluster/api.ts';
import { systemClock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import type { Logger } from '../../host/logger.ts';
import { createRegistry } from '../../host/metrics/metrics.ts';
import { VERSION } from '../../host/process/version.ts';
import { fatal } from '../deps.ts';
import { withAdvertisedHost } from '../network/advertised-host.ts';
import { type Certificates, openCertificates } from '../network/certificate.ts';
import {
  callersOf,
  credentialsOf,
  listenAt,
  memberOf,
  newHttpServer,
  newTimestreamEndpoint,
} from '../network/endpoints.ts';
import { natsSecurity } from '../network/outgoing.ts';
import { workerRouteTable } from '../network/routes.ts';
import { clusterStorage } from '../storage/cluster-storage.ts';
import type { Storage } from '../storage/storage.ts';
import { openWorker, type WorkerDeps } from '../worker.ts';
import { nodePlatform } from './node-platform.ts';
import { explainStart } from './start-failure.ts';

export interface WorkerServer {
  readonly url: string;
  /** Drains in-flight requests, then stops the worker. */
  stop(): Promise<void>;
}

/** Timeout for draining in-flight requests at shutdown. */
const DRAIN_MS_MAX = 10_000;

/** Throws StartFailure. */
export async function startWorker(given: Config, logger: Logger): Promise<WorkerServer> {
  const config = await withAdvertisedHost(given);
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
    const deps = { config, certificates, dataDir, logger, registry, platform };
    return await startOn(storage, deps);
  } catch (error) {
    throw explainStart(error, { ...config, dataDir });
  }
}

interface ListeningDeps extends WorkerDeps {
  readonly certificates: Certificates;
  readonly dataDir: string;
}

async function startOn(storage: Storage, deps: ListeningDeps): Promise<WorkerServer> {
  const { config, certificates, dataDir, logger, registry } = deps;
  const readiness = new Readiness();
  const credentials = credentialsOf(config, dataDir);
  const handlers: WorkerHandlers = {};
  const token = newMemberToken(deps.platform.random);
  const peer: ServingPeer = {
    accepts: (given) => isSameToken(given, token),
    name: undefined,
    isReady: () => readiness.isReady,
  };
  const timestream = newTimestreamEndpoint(config, callersOf(config, credentials, logger));
  const routes = workerRouteTable({
    cluster: workerRoutes(handlers, peer),
    monitoring: operateRoutes({ readiness, registry, clock: systemClock, version: VERSION }),
    timestream,
  });
  const httpServer = newHttpServer({ certificates, logger, registry }, routes, timestream);
  const { port, url } = await listenAt(httpServer, config);
  peer.name = memberOf(config.cluster!, url).name;
  const worker = await openWorker(deps, storage, { handlers, url, token });
  readiness.ready();
  logger.info({ port }, 'ready, as a worker');
  return {
    url,
    async stop() {
      readiness.draining();
      await worker.stop(() => httpServer.drain(AbortSignal.timeout(DRAIN_MS_MAX)));
    },
  };
}
