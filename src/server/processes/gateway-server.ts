/**
 * A cluster gateway. Clients connect to it, so that they need not know the members.
 *
 *   NATS servers ──► membership ───┐
 *   client ──► request ────────────┴─► a healthy member
 *
 * A gateway is stateless and has no access keys, so any number of them can run.
 */

import { operateRoutes, Readiness } from '../../api/admin/api.ts';
import { Gateway } from '../../api/api.ts';
import { assert } from '../../base/assert.ts';
import { MEMBER_HEARTBEAT_MS, SHARD_WATCH_MS } from '../../base/limits/cluster.ts';
import { MemberChoice } from '../../cluster/api.ts';
import { systemClock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import type { Logger } from '../../host/logger.ts';
import { createRegistry } from '../../host/metrics/metrics.ts';
import { httpPost } from '../../host/network/http-post.ts';
import { VERSION } from '../../host/process/version.ts';
import { systemTimers } from '../../host/timers.ts';
import { gatewayMetrics } from '../../http/metrics.ts';
import { NatsBus } from '../../substrate/bus/api.ts';
import { connectNats } from '../../substrate/nats/api.ts';
import { openCertificates } from '../network/certificate.ts';
import { listenAt, newHttpServer } from '../network/endpoints.ts';
import { natsSecurity, newOutgoing } from '../network/outgoing.ts';
import { gatewayRouteTable } from '../network/routes.ts';
import { Supervisor } from '../supervisor.ts';
import { explainStart } from './start-failure.ts';

export interface GatewayServer {
  readonly url: string;
  /** Drains in-flight requests, then stops. */
  stop(): Promise<void>;
}

/** Timeout for draining in-flight requests at shutdown. */
const DRAIN_MS_MAX = 10_000;

/** Resolves when the gateway knows of a member. Throws StartFailure. */
export async function startGateway(config: Config, logger: Logger): Promise<GatewayServer> {
  try {
    return await start(config, logger);
  } catch (error) {
    throw explainStart(error, config);
  }
}

async function start(config: Config, logger: Logger): Promise<GatewayServer> {
  const { cluster } = config;
  assert(cluster !== undefined, 'a gateway is one of a cluster');
  const { space, zone } = cluster;
  const certificates = openCertificates(config, logger);
  const deps = { config, certificates, logger };
  const [clock, timers] = [systemClock, systemTimers];
  const name = `tessera gateway ${zone}`;
  const connection = await connectNats({
    servers: cluster.nats.servers,
    name,
    security: natsSecurity(deps),
    ...(zone && { near: zone }),
  });
  const bus = new NatsBus(connection, space);
  const registry = createRegistry();
  const outgoing = newOutgoing(deps);
  const members = new MemberChoice({ bus, clock, timers, zone, post: httpPost(outgoing) });
  const metrics = gatewayMetrics(registry);
  const gateway = new Gateway({ members, clock, timers, outgoing, metrics });
  const readiness = new Readiness();
  readiness.require(() => (members.canServe ? undefined : 'this gateway reaches no ready member'));
  const monitoring = operateRoutes({ readiness, registry, clock, version: VERSION });
  const routes = gatewayRouteTable({ monitoring, proxy: gateway });
  const httpServer = newHttpServer({ certificates, logger, registry }, routes);
  const { port, url } = await listenAt(httpServer, config);
  readiness.starting({ step: 'waiting for a member' });
  logger.info({ port }, 'waiting for a member');
  while (members.isEmpty) await timers.sleep(SHARD_WATCH_MS);
  // The choice of a member is stable only when all of them have been heard.
  await timers.sleep(2 * MEMBER_HEARTBEAT_MS);
  readiness.ready();
  logger.info({ port }, 'ready, as a gateway');
  const supervisor = new Supervisor(logger);
  supervisor.add('resources', 'nats', { stop: () => connection.close() });
  supervisor.add('resources', 'bus', { stop: () => bus.close() });
  supervisor.add('resources', 'members', { stop: () => members.stop() });
  supervisor.add('resources', 'connections', { stop: () => outgoing.close() });
  return {
    url,
    async stop() {
      readiness.draining();
      await httpServer.drain(AbortSignal.timeout(DRAIN_MS_MAX));
      await supervisor.stop('resources');
    },
  };
}
