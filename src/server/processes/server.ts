/**
 * Starts a server process: opens its storage, and runs a member (server/member.ts) on the real
 * machine behind an HTTP listener.
 *
 *   data directory locked → credentials → port open (503 but for /health) → member started → ready
 *
 * Only what needs a socket belongs here. Everything else belongs in server/member.ts, where the
 * simulation runs it too.
 */
import { resolve } from 'node:path';
import {
  clockRoutes,
  consoleRoutes,
  operateRoutes,
  type ResettableServer,
} from '../../api/admin/api.ts';
import { KEY_LOOKUP_MS_MAX } from '../../base/limits/cells.ts';
import type { CellSecrets } from '../../cells/api.ts';
import { ManualClock, systemClock } from '../../host/clock.ts';
import type { Config } from '../../host/config/config.ts';
import type { AccessKey } from '../../host/credentials.ts';
import type { Logger } from '../../host/logger.ts';
import { VERSION } from '../../host/process/version.ts';
import type { OwnCertificate } from '../../host/tls/certificate.ts';
import type { Exchange } from '../../http/exchange.ts';
import type { RecoverySummary } from '../../memory/api.ts';
import { checkClusterBackup, prepareDataDirectory } from '../backup/backup-at-start.ts';
import { cellClients, followCellSecrets, newCellForwarder } from '../cells/cell-links.ts';
import { openCells } from '../cells/cells.ts';
import type { ServerDeps } from '../deps.ts';
import {
  type Listener,
  type ListenerDeps,
  type MemberServices,
  type StopOutcome,
  startMember,
} from '../member.ts';
import { withAdvertisedHost } from '../network/advertised-host.ts';
import {
  credentialsOf,
  listenAt,
  memberOf,
  newGuard,
  newHttpServer,
  newIcebergEndpoints,
  newProtocolEndpoints,
  newServiceEndpoints,
  newTimestreamEndpoint,
} from '../network/endpoints.ts';
import { newOutgoing } from '../network/outgoing.ts';
import { resultAccess } from '../network/result-access.ts';
import { memberRouteTable } from '../network/routes.ts';
import { RequestThreads } from '../request-threads/request-threads.ts';
import type { Storage } from '../storage/storage.ts';
import { openStorage } from '../storage/stores.ts';
import { nodeDeps } from './node-platform.ts';
import { explainStart } from './start-failure.ts';

export interface RunningServer {
  readonly url: string;
  readonly dataDir: string;
  /** A key of an account that it serves; undefined if there is none, or authentication is off. */
  readonly accessKey: AccessKey | undefined;
  readonly recovered: RecoverySummary;
  /** Undefined for plain HTTP. */
  readonly certificate: OwnCertificate | undefined;
  /** Drains in-flight requests, then stops all components in order. */
  stop(): Promise<StopOutcome>;
}

/** Timeout for draining in-flight requests at shutdown. */
const DRAIN_MS_MAX = 10_000;

/** Resolves when the server can serve. Throws StartFailure. */
export async function startServer(given: Config, logger: Logger): Promise<RunningServer> {
  const config = await withAdvertisedHost(given);
  const dataDir = resolve(config.dataDir);
  try {
    const context = nodeDeps(config, logger);
    const cells = await openCells(config, logger);
    const storage = await openCheckedStorage(context, dataDir);
    const credentials = credentialsOf(config, dataDir);
    const secrets = config.cell === undefined ? undefined : followCellSecrets(credentials, logger);
    const listen = (deps: ListenerDeps) => listenOnHttp(context, deps, secrets);
    const otherCells = secrets && {
      secrets,
      callCell: cellClients(newOutgoing(context), secrets, KEY_LOOKUP_MS_MAX),
    };
    const options = { parts: context, storage, credentials, cells, otherCells, listen };
    const member = await startMember(options);
    const { listener, keys, recovered, stop } = member;
    const { url, port, certificate } = listener;
    logger.info({ port, rows: recovered.rows }, 'ready');
    const accessKey = config.auth === 'none' ? undefined : keys[0];
    return { url, dataDir, accessKey, recovered, certificate, stop };
  } catch (error) {
    throw explainStart(error, { ...config, dataDir });
  }
}

/** Rejects a backup that belongs to another database, or that needs another passphrase. */
async function openCheckedStorage(context: ServerDeps, dataDir: string): Promise<Storage> {
  const { config, logger } = context;
  if (!config.inMemory && !config.cluster) await prepareDataDirectory(config, dataDir, logger);
  const storage = await openStorage(context, dataDir);
  if (config.cluster && config.backup) {
    await checkClusterBackup(config.backup, storage.objects, logger).catch(
      async (error: unknown) => {
        await storage.release();
        throw error;
      },
    );
  }
  return storage;
}

interface HttpListener extends Listener {
  readonly port: number;
  readonly certificate: OwnCertificate | undefined;
}

/** Opens the port. Until the member serves, only the routes for operators and members work. */
async function listenOnHttp(
  context: ServerDeps,
  { callers, cells, serves, memberRoutes }: ListenerDeps,
  secrets: CellSecrets | undefined,
): Promise<HttpListener> {
  const { config, clock, readiness, registry, logger } = context;
  const { region, cluster, inMemory } = config;
  let resettable: ResettableServer | undefined;
  const guard = newGuard(context, callers);
  const { auditLog } = guard;
  const timestream = newTimestreamEndpoint(config, callers, guard);
  const protocols = newProtocolEndpoints(context, callers, serves, guard);
  // Only this cell knows the keys that it issues for files, so they cannot be forwarded.
  const publicUrl = config.publicUrl ?? cells.all.get(config.cell ?? '')?.addresses?.query.origin;
  const tables = newIcebergEndpoints({ region, publicUrl }, callers, serves, guard);
  const aws = newServiceEndpoints(context, callers, serves, { guard, given: tables.files });
  const server = () => resettable;
  const endpoints = {
    timestream,
    s3: aws.s3,
    sts: aws.sts,
    iam: aws.iam,
    monitoring: operateRoutes({ readiness, registry, clock: systemClock, version: VERSION }),
    console: consoleRoutes(),
    protocols: protocols.routes,
    results: protocols.resultRoutes(resultAccess(config, callers, serves, guard)),
    iceberg: tables.catalog.routes,
    cluster: memberRoutes,
    manualClock: clock instanceof ManualClock ? clockRoutes({ clock, inMemory, server }) : [],
  };
  const routes = memberRouteTable(endpoints, { isAuthenticated: callers.secretOf !== undefined });
  const threads = new RequestThreads(context);
  const forwarder =
    secrets && newCellForwarder({ cells, callers, secrets, outgoing: newOutgoing(context) });
  // Until the catalog is open, the cell does not know which accounts have moved.
  const divert =
    forwarder &&
    ((exchange: Exchange) => (timestream.isOpen ? forwarder.divert(exchange) : undefined));
  const api = newHttpServer({ ...context, divert }, routes, timestream, threads);
  const { port, url } = await listenAt(api, config);
  return {
    url,
    port,
    auditLog,
    certificate: api.certificate,
    serve(services) {
      const { stores, queries, lender, writing, snapshots, operations } = services;
      const { catalog } = stores;
      resettable = resettableBy(services);
      timestream.open(operations);
      aws.s3.open(stores.ownBuckets);
      const untilCurrent = () => stores.rows.catalogBarrier?.untilCurrent();
      const member = cluster && { url: memberOf(cluster, url).url, untilCurrent };
      tables.files.open({ catalog, snapshots, member });
      tables.catalog.open({ catalog, snapshots, member });
      const { ingest } = writing;
      protocols.open({
        catalog,
        ingest,
        queries,
        clock,
        region,
        auditLog,
        rules: services.jobs.rules,
      });
      const [{ dispatcher }, { turns }] = [api, timestream];
      threads.open({
        dispatcher,
        turns,
        callers,
        guard,
        cells,
        operations,
        ingest,
        lender,
        logger,
      });
    },
    drain: () => api.drain(AbortSignal.timeout(DRAIN_MS_MAX)),
  };
}

function resettableBy({ stores, queries, jobs }: MemberServices): ResettableServer {
  return {
    catalog: stores.catalog,
    forgetQueries: () => queries.stop(),
    settle: () => jobs.settle(),
    clearBuckets: async () => stores.ownBuckets?.('').clear(),
  };
}
