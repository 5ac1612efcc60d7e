/**
 * Builds the HTTP server for clients, its endpoints, and the access keys that it accepts. The
 * routing tables are in routes.ts.
 */
import { AuditLog, Callers, KeyGuard, refusalCounter, StoreRule } from '../../access/api.ts';
import {
  Access,
  endpointMetrics,
  GivenFiles,
  IcebergCatalog,
  iamApi,
  ProtocolEndpoints,
  QueryApiEndpoint,
  S3Endpoint,
  STS,
  TableKeys,
  TimestreamEndpoint,
} from '../../api/api.ts';
import { CONNECTIONS_MAX, CONNECTIONS_SHARE_MAX } from '../../base/limits/requests.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { systemClock } from '../../host/clock.ts';
import {
  type ClusterConfig,
  type Config,
  isLoopback,
  isWildcard,
} from '../../host/config/config.ts';
import {
  type Credentials,
  openCredentials,
  readCredentials,
  temporaryCredentials,
} from '../../host/credentials.ts';
import { nodeDisk } from '../../host/files/node-disk.ts';
import { auditLogger, type Logger } from '../../host/logger.ts';
import type { Registry } from '../../host/metrics/metrics.ts';
import { descriptorsMax } from '../../host/process/descriptors.ts';
import { isFor } from '../../host/tls/certificate.ts';
import { ApiServer, type ServingThreads } from '../../http/api-server.ts';
import type { DispatcherOptions } from '../../http/dispatcher.ts';
import { wireMetrics } from '../../http/metrics.ts';
import type { Route } from '../../http/route.ts';
import { authorizationInHeader } from '../../http/sigv4/authorization.ts';
import { SignatureVerifier } from '../../http/sigv4/sigv4.ts';
import type { ServerDeps } from '../deps.ts';
import type { Certificates } from './certificate.ts';

export interface EndpointOptions {
  readonly config: Config;
  readonly certificates: Certificates;
  readonly logger: Logger;
  readonly registry: Registry;
}

/** Access keys, shared with other servers or this server's own. Throws InvalidCredentials. */
export function credentialsOf(config: Config, dataDir: string): Credentials {
  if (config.accessKey !== undefined) return { keys: [config.accessKey], file: undefined };
  if (config.credentialsFile !== undefined) return readCredentials(config.credentialsFile);
  return config.inMemory ? temporaryCredentials() : openCredentials(dataDir);
}

export function callersOf(
  { auth, accountId, store, accountBuckets: grants, cluster }: Config,
  { keys }: Credentials,
  logger: Logger,
): Callers {
  const storeRule =
    store && new StoreRule({ keys, accountId, grants, objectBucket: cluster?.bucket });
  return new Callers({ keys, accountId, areVerified: auth !== 'none', storeRule, logger });
}

/** Throttles clients that send many invalid signatures, across all endpoints of the process. */
export function newGuard(
  { registry, logger }: Pick<EndpointOptions, 'registry' | 'logger'>,
  callers: Callers,
): KeyGuard {
  const auditLog = new AuditLog({ clock: systemClock, logger: auditLogger(logger) });
  return new KeyGuard({
    accountOf: (id) => accountOfActiveKey(callers, id),
    auditLog,
    clock: systemClock,
    refusals: refusalCounter(registry),
  });
}

export function accountOfActiveKey(callers: Callers, id: string): string | undefined {
  return callers.secretOf?.(id) === undefined ? undefined : callers.accountOf(id);
}

export function newTimestreamEndpoint(
  { region }: Config,
  callers: Callers,
  guard?: KeyGuard,
): TimestreamEndpoint {
  const { secretOf, callerOf } = callers;
  return new TimestreamEndpoint({
    verifier: secretOf && new SignatureVerifier(secretOf),
    guard,
    callerOf,
    accountOf: (accessKeyId) => callers.accountOf(accessKeyId),
    defaultRegion: region,
  });
}

/** The server counts as starting until its Timestream endpoint, if it has one, is open. */
export function newHttpServer(
  deps: Omit<EndpointOptions, 'config'> & Pick<DispatcherOptions, 'divert'>,
  routes: readonly Route[],
  timestream?: TimestreamEndpoint,
  threads?: ServingThreads,
): ApiServer {
  return new ApiServer({
    routes,
    threads,
    divert: deps.divert,
    isStarting: timestream && (() => !timestream.isOpen),
    certificate: deps.certificates.own,
    connectionsMax: Math.min(CONNECTIONS_MAX, descriptorsMax() * CONNECTIONS_SHARE_MAX),
    logger: deps.logger,
    metrics: wireMetrics(deps.registry),
  });
}

/**
 * The identity that this member advertises. With a certificate, its URL is always HTTPS. Throws
 * UnusableDependency if it has no address that others could use.
 */
export function memberOf({ member, memberUrl, advertisedHost, zone }: ClusterConfig, url: string) {
  const scheme = url.startsWith('https:') ? 'https' : 'http';
  const port = Number(url.slice(url.lastIndexOf(':') + 1));
  const given = scheme === 'https' ? memberUrl?.replace(/^http:/, 'https:') : memberUrl;
  const reached = given ?? (advertisedHost ? urlOf(scheme, advertisedHost, port) : url);
  const { host, hostname } = new URL(reached);
  if (isWildcard(hostname)) {
    throw new UnusableDependency(
      `other processes cannot reach this one at ${reached}; give its address with --member-url`,
    );
  }
  return { name: member ?? host, zone, url: reached };
}

/** Starts listening, and returns the port and the URL for local clients. */
export async function listenAt(
  httpServer: ApiServer,
  { host, port: requestedPort }: Pick<Config, 'host' | 'port'>,
): Promise<{ readonly port: number; readonly url: string }> {
  const port = await httpServer.listen(requestedPort, host);
  const certificate = httpServer.certificate?.current();
  if (certificate === undefined) return { port, url: urlOf('http', host, port) };
  // Local certificates are often issued only for the name `localhost`.
  const useLocalhost =
    isLoopback(host) && !isFor(certificate, host) && isFor(certificate, 'localhost');
  return { port, url: urlOf('https', useLocalhost ? 'localhost' : host, port) };
}

export function urlOf(scheme: 'http' | 'https', host: string, port: number): string {
  return `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}`;
}

export function newProtocolEndpoints(
  { config, registry }: ServerDeps,
  { secretOf, callerOf }: Callers,
  serves: (accessKeyId?: string) => boolean,
  guard: KeyGuard,
): ProtocolEndpoints {
  return new ProtocolEndpoints({
    access: new Access({ secretOf, callerOf, guard, serves, region: config.region }),
    metrics: endpointMetrics(registry),
  });
}

/** The endpoints through which other engines read tables (docs/guides/iceberg.md). */
export interface IcebergEndpoints {
  readonly catalog: IcebergCatalog;
  readonly files: GivenFiles;
}

export function newIcebergEndpoints(
  { region, publicUrl }: Pick<Config, 'region' | 'publicUrl'>,
  callers: Callers,
  serves: (accessKeyId?: string) => boolean,
  guard: KeyGuard,
): IcebergEndpoints {
  const { secretOf, callerOf } = callers;
  const { auditLog } = guard;
  const accountOf = (id: string) => accountOfActiveKey(callers, id);
  const keys = new TableKeys(systemClock);
  const verifier = secretOf && new SignatureVerifier(secretOf);
  const access = new Access({
    secretOf,
    callerOf,
    guard,
    serves,
    region,
    operation: 'iceberg',
    signatures: {
      keyOf: (authorization) => authorizationInHeader(authorization).accessKeyId,
      verify: ({ method = 'GET', url = '/', headers }) =>
        verifier?.verifyHead({ method, url, headers }, systemClock.nowMs()),
    },
  });
  return {
    catalog: new IcebergCatalog({ access, auditLog, keys, region, publicUrl }),
    files: new GivenFiles({ keys, disk: nodeDisk, callerOf, accountOf, auditLog }),
  };
}

export interface ServiceEndpoints {
  readonly s3: S3Endpoint;
  readonly sts: QueryApiEndpoint;
  readonly iam: QueryApiEndpoint;
}

/** Builds the S3, IAM and STS endpoints, which share the server's access keys. */
export function newServiceEndpoints(
  { config, logger }: ServerDeps,
  callers: Callers,
  serves: (accessKeyId?: string) => boolean,
  { guard, given }: { readonly guard: KeyGuard; readonly given: GivenFiles },
): ServiceEndpoints {
  const { secretOf, callerOf } = callers;
  const { region, publicUrl } = config;
  const hosts = ['localhost', ...(publicUrl === undefined ? [] : [new URL(publicUrl).hostname])];
  const s3 = new S3Endpoint({ secretOf, callerOf, guard, serves, region, hosts, logger, given });
  const deps = { secretOf, callerOf, guard, region, logger };
  const sts = new QueryApiEndpoint(STS, deps);
  return { s3, sts, iam: new QueryApiEndpoint(iamApi(callers), deps) };
}
