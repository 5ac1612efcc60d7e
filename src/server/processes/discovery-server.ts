/**
 * The address that all accounts share. It answers DescribeEndpoints, and forwards all other
 * requests to the cell of their account. It is stateless, so several can share one host name.
 */
import { resolve } from 'node:path';
import { operateRoutes, Readiness } from '../../api/admin/api.ts';
import { describeEndpoints } from '../../api/api.ts';
import { systemClock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import { credentialsFileOf, readCredentials } from '../../host/credentials.ts';
import type { Logger } from '../../host/logger.ts';
import { createRegistry } from '../../host/metrics/metrics.ts';
import { VERSION } from '../../host/process/version.ts';
import { followCellSecrets, newCellForwarder } from '../cells/cell-links.ts';
import { openCells } from '../cells/cells.ts';
import { openCertificates } from '../network/certificate.ts';
import {
  callersOf,
  listenAt,
  newGuard,
  newHttpServer,
  newTimestreamEndpoint,
} from '../network/endpoints.ts';
import { newOutgoing } from '../network/outgoing.ts';
import { discoveryRouteTable } from '../network/routes.ts';
import { explainStart } from './start-failure.ts';

export interface DiscoveryServer {
  readonly url: string;
  /** Drains in-flight requests, then stops. */
  stop(): Promise<void>;
}

/** Timeout for draining in-flight requests at shutdown. */
const DRAIN_MS_MAX = 5_000;

/** Throws StartFailure. */
export async function startDiscovery(config: Config, logger: Logger): Promise<DiscoveryServer> {
  const dataDir = resolve(config.dataDir);
  const readiness = new Readiness();
  const registry = createRegistry();
  try {
    const credentials = readCredentials(config.credentialsFile ?? credentialsFileOf(dataDir));
    const monitoring = operateRoutes({ readiness, registry, clock: systemClock, version: VERSION });
    const callers = callersOf(config, credentials, logger);
    const guard = newGuard({ registry, logger }, callers);
    const timestream = newTimestreamEndpoint(config, callers, guard);
    const certificates = openCertificates(config, logger);
    const cells = await openCells(config, logger);
    const outgoing = newOutgoing({ config, certificates, logger });
    const secrets = followCellSecrets(credentials, logger);
    const { divert, defaultRoute } = newCellForwarder({ cells, callers, secrets, outgoing });
    const routes = [...discoveryRouteTable({ timestream, monitoring }), defaultRoute];
    const httpServer = newHttpServer(
      { certificates, logger, registry, divert },
      routes,
      timestream,
    );
    timestream.open([{ name: 'DescribeEndpoints', run: describeEndpoints({ cells }) }]);
    const { port, url } = await listenAt(httpServer, config);
    readiness.ready();
    logger.info({ port }, 'ready, for discovery only');
    return {
      url,
      async stop() {
        readiness.draining();
        await httpServer.drain(AbortSignal.timeout(DRAIN_MS_MAX));
        outgoing.close();
      },
    };
  } catch (error) {
    throw explainStart(error, { ...config, dataDir });
  }
}
