/**
 * Starts a server process: opens its storage, and runs a member (member.ts) on the real machine
 * behind an HTTP listener.
 *
 *   data directory locked → credentials → port open (503 but for /health) → member started → ready
 *
 * Only what needs a socket belongs here. Everything else belongs in member.ts, where the simulation
 * runs it too.
 */
import { resolve } from 'node:path';
import type { Config } from '../host/config/config.ts';
import type { AccessKey } from '../host/credentials.ts';
import type { Logger } from '../host/logger.ts';
import type { OwnCertificate } from '../host/tls/certificate.ts';
import type { RecoverySummary } from '../memory/api.ts';
import type { ResettableServer } from '../operate/api.ts';
import { checkClusterBackup, prepareDataDirectory } from './backup-at-start.ts';
import { openCells } from './cells.ts';
import {
  credentialsOf,
  listenAt,
  memberOf,
  newBucketDoors,
  newGuard,
  newTableDoors,
  newWriteDoors,
  openDoor,
} from './door.ts';
import {
  type Listener,
  type ListenerDeps,
  type MemberServices,
  type StopOutcome,
  startMember,
} from './member.ts';
import { nodeParts } from './node-platform.ts';
import type { Parts } from './parts.ts';
import { explainStart } from './start-failure.ts';
import type { Storage } from './storage.ts';
import { openStorage } from './stores.ts';

export interface RunningServer {
  readonly url: string;
  readonly dataDir: string;
  /** A key of an account that it serves; undefined if there is none, or any credentials will do. */
  readonly accessKey: AccessKey | undefined;
  readonly recovered: RecoverySummary;
  /** Undefined for plain HTTP. */
  readonly certificate: OwnCertificate | undefined;
  /** Answers the requests that have begun, then ends all parts in order. */
  stop(): Promise<StopOutcome>;
}

/** The longest a request may take to be answered once the server has been told to stop. */
const DRAIN_MS_MAX = 10_000;

/** Resolves when the server can serve. Throws StartFailure. */
export async function startServer(config: Config, logger: Logger): Promise<RunningServer> {
  const dataDir = resolve(config.dataDir);
  try {
    const parts = nodeParts(config, logger);
    const cells = await openCells(config, logger);
    const storage = await openCheckedStorage(parts, dataDir);
    const credentials = credentialsOf(config, dataDir);
    const listen = (deps: ListenerDeps) => listenOnHttp(parts, deps);
    const member = await startMember({ parts, storage, credentials, cells, listen });
    const { listener, keys, recovered, stop } = member;
    const { url, port, certificate } = listener;
    logger.info({ port, rows: recovered.rows }, 'ready');
    const accessKey = config.auth === 'none' ? undefined : keys[0];
    return { url, dataDir, accessKey, recovered, certificate, stop };
  } catch (error) {
    throw explainStart(error, { ...config, dataDir });
  }
}

/** Refuses a backup that belongs to another database, or that needs another passphrase. */
async function openCheckedStorage(parts: Parts, dataDir: string): Promise<Storage> {
  const { config, logger } = parts;
  if (!config.inMemory && !config.cluster) await prepareDataDirectory(config, dataDir, logger);
  const storage = await openStorage(parts, dataDir);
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

/** Opens the port. Until the member serves, only the routes for operators and members answer. */
async function listenOnHttp(
  parts: Parts,
  { callers, serves, memberRoutes }: ListenerDeps,
): Promise<HttpListener> {
  const { config, clock } = parts;
  const { region, cluster } = config;
  let resettable: ResettableServer | undefined;
  const guard = newGuard(parts, callers);
  const { trail } = guard;
  const writes = newWriteDoors(parts, callers, serves, guard);
  const tables = newTableDoors(parts, callers, serves, guard);
  const routes = [...writes.routes, ...tables.catalog.routes, ...memberRoutes];
  const buckets = newBucketDoors(parts, callers, serves, { guard, given: tables.files });
  const otherDoors = buckets.all;
  const api = openDoor(parts, { callers, guard, routes, otherDoors, server: () => resettable });
  const { port, url } = await listenAt(api, config);
  return {
    url,
    port,
    trail,
    certificate: api.certificate,
    serve(services) {
      const { stores, queries, writing, snapshots, operations } = services;
      const { catalog } = stores;
      resettable = resettableBy(services);
      api.open(operations);
      buckets.s3.open(stores.ownBuckets);
      tables.files.open(snapshots);
      tables.catalog.open({ catalog, snapshots, memberUrl: cluster && memberOf(cluster, url).url });
      writes.open({ catalog, ingest: writing.ingest, queries, clock, region, trail });
    },
    drain: () => api.drain(AbortSignal.timeout(DRAIN_MS_MAX)),
  };
}

function resettableBy({ stores, queries, writing }: MemberServices): ResettableServer {
  return {
    catalog: stores.catalog,
    forgetQueries: () => queries.stop(),
    settle: () => writing.settle(),
    clearBuckets: async () => stores.ownBuckets?.('').clear(),
  };
}
