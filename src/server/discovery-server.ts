/**
 * A server that only gives addresses: it answers DescribeEndpoints for every account, like the
 * service's regional hosts, and UnknownOperationException to everything else. It keeps nothing, so
 * several of them may share one name. Every cell gives the same answers, too.
 */
import { resolve } from 'node:path';
import { operateRoutes, Readiness } from '../api/admin/api.ts';
import { describeEndpoints } from '../api/api.ts';
import { systemClock } from '../host/clock.ts';
import type { Config } from '../host/config/config.ts';
import { credentialsFileOf, readCredentials } from '../host/credentials.ts';
import type { Logger } from '../host/logger.ts';
import { createRegistry } from '../host/metrics.ts';
import { VERSION } from '../host/version.ts';
import { openCells } from './cells.ts';
import { openCertificates } from './certificate.ts';
import { callersOf, listenAt, newGuard, newHttpServer } from './endpoints.ts';
import { explainStart } from './start-failure.ts';

export interface DiscoveryServer {
  readonly url: string;
  /** Answers the requests that have begun, then ends. */
  stop(): Promise<void>;
}

/** The longest that an answer under way may take once the server has been told to stop. */
const DRAIN_MS_MAX = 5_000;

/** Throws StartFailure. */
export async function startDiscovery(config: Config, logger: Logger): Promise<DiscoveryServer> {
  const dataDir = resolve(config.dataDir);
  const readiness = new Readiness();
  const registry = createRegistry();
  try {
    const credentials = readCredentials(config.credentialsFile ?? credentialsFileOf(dataDir));
    const operate = { readiness, registry, clock: systemClock, version: VERSION };
    const routes = operateRoutes(operate);
    const callers = callersOf(config, credentials, logger);
    const guard = newGuard({ registry, logger }, callers);
    const door = newHttpServer({
      config,
      certificates: openCertificates(config, logger),
      callers,
      guard,
      logger,
      registry,
      routes,
    });
    const cells = await openCells(config, logger);
    door.open([{ name: 'DescribeEndpoints', run: describeEndpoints({ cells }) }]);
    const { port, url } = await listenAt(door, config);
    readiness.ready();
    logger.info({ port }, 'ready, for discovery only');
    return {
      url,
      async stop() {
        readiness.draining();
        await door.drain(AbortSignal.timeout(DRAIN_MS_MAX));
      },
    };
  } catch (error) {
    throw explainStart(error, { ...config, dataDir });
  }
}
