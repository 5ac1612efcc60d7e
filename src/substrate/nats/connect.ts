/**
 * Connects to the NATS servers, which store a cluster's WALs and metadata and carry its messages.
 *
 * The client fails over to another server immediately if its server dies, and within a second if it
 * hangs. It reconnects indefinitely. Requests in flight get no response; callers must retry them,
 * because only they know which requests are idempotent.
 *
 * The client silently drops options that an old server does not support. Startup therefore checks
 * the server's capabilities and fails if it is unsuitable. It also fails if no server is trusted or
 * accepts this process.
 */
import type { NatsConnection } from '@nats-io/transport-node';
import { NATS_PAYLOAD_BYTES_MIN, NATS_START_MS_MAX } from '../../base/limits/substrate.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { systemClock } from '../../host/clock.ts';
import type { NatsLogin } from '../../host/config/nats-config.ts';
import { systemTimers } from '../../host/timers.ts';
import type { Certificate } from '../../host/tls/certificate.ts';
import { durabilityWarnings } from './durability-warnings.ts';
import { FailedServers } from './failed-servers.ts';
import { keepReturningHome } from './return-home.ts';
import { type ConnectFailure, connectSecurely } from './secure-transport.ts';
import { ServerTrust } from './server-trust.ts';
import { isOlder } from './version.ts';
import { type ServersState, watchNatsServers } from './watch-servers.ts';

export type { NatsConnection } from '@nats-io/transport-node';

/** The oldest version covered by the cluster tests. See durability-warnings.ts for its risks. */
const VERSION_MIN = [2, 9, 10] as const;

/** With the client's defaults it takes four minutes to notice a server that hangs. */
const PING = { pingInterval: 250, maxPingOut: 2 };
const RECONNECT = {
  maxReconnectAttempts: -1,
  reconnectTimeWait: 100,
  reconnectJitter: 100,
  // A new password may be rolled out to the servers one at a time.
  ignoreAuthErrorAbort: true,
};
/**
 * Timeout for the server's greeting, which usually takes milliseconds. The client first retries the
 * server it just left, so a failover takes at least this long.
 */
const GREETING_MS_MAX = 500;
/** The first connection may be slow on a machine that is starting many processes. */
const FIRST_MS_MAX = 4000;
const RETRY_MS = 200;
/** Recording a stack trace for each request takes longer than the request itself. */
const NO_TRACES = { noAsyncTraces: true };

export interface NatsOptions {
  /** Addresses of all servers, or of some of them, in the form `host:port`. */
  readonly servers: readonly string[];
  /** Name of this process in the servers' monitoring. */
  readonly name: string;
  /**
   * Name of the preferred server. It is in the same zone, and usually fails only together with this
   * process.
   */
  readonly near?: string;
  /** The servers' monitoring endpoints as `host:port`, for onWarning and onState. */
  readonly monitors?: readonly string[];
  /** Called shortly after startup, once for each way the servers could lose acknowledged rows. */
  readonly onWarning?: (message: string) => void;
  /** Called periodically with the storage usage that the servers and streams report. */
  readonly onState?: (state: ServersState) => void;
  /** Name prefix of the streams reported to onState. */
  readonly streamPrefix?: string;
  /** Default: no client certificate, no login, and the system's trust store. */
  readonly security?: NatsSecurity;
}

/** TLS and authentication settings for the NATS connection. */
export interface NatsSecurity {
  /** Whether to reject servers without TLS. If false, TLS is used when the server requires it. */
  readonly needsTls: boolean;
  /** Returns CA certificates in PEM format, trusted in addition to the system's. */
  readonly authorities: () => string;
  /** Returns the client certificate, for servers that request one. */
  readonly certificate: () => Certificate | undefined;
  /** An additional name to accept in server certificates, besides the configured hosts. */
  readonly name: string | undefined;
  readonly login: NatsLogin;
  /** Called once connected, with a message for each server that rejects the connection. */
  readonly onRefusal: (message: string) => void;
}

const NO_SECURITY: NatsSecurity = {
  needsTls: false,
  authorities: () => '',
  certificate: () => undefined,
  name: undefined,
  login: {},
  onRefusal: () => {},
};

/** Retries for a while, because NATS may be starting at the same time as this process. */
export async function connectNats(options: NatsOptions): Promise<NatsConnection> {
  const { authorities, certificate, name } = options.security ?? NO_SECURITY;
  const names = [
    ...new Set([...options.servers.map(hostOf), ...(name === undefined ? [] : [name])]),
  ];
  const trust = new ServerTrust({ authorities, certificate, names });
  // Load the CA certificates up front: it takes longer than the greeting timeout.
  if (options.security?.needsTls) trust.settings();
  const connection = await connectPreferred(options, trust);
  const problem = incompatibilityOf(connection);
  if (problem === undefined) {
    void monitorServers(connection, options, trust);
    const { near, servers } = options;
    const connect = (server: string) =>
      connectOnce({ ...options, servers: [server] }, trust, {
        failed: new FailedServers(),
        responseMs: GREETING_MS_MAX,
      });
    if (near !== undefined) keepReturningHome(connection, { near, servers, connect });
    return connection;
  }
  await connection.close();
  throw new UnusableDependency(`the NATS server at ${connection.getServer()} ${problem}`);
}

/** Returns the host name or IP address in `host:port`. */
function hostOf(server: string): string {
  return new URL(`http://${server}`).hostname.replace(/^\[(.*)\]$/, '$1');
}

async function monitorServers(
  connection: NatsConnection,
  { monitors: addresses = [], streamPrefix: prefix = '', near, onWarning, onState }: NatsOptions,
  trust: ServerTrust,
): Promise<void> {
  const { info } = connection;
  if (onWarning === undefined || info === undefined) return;
  if (near && info.server_name !== near)
    onWarning(
      `no reachable NATS server is named ${near}, so this process uses ${info.server_name}; ` +
        'unless the server of its zone is down, correct --zone',
    );
  const monitors = addresses.map((address) => `http://${address}`);
  const monitorTrust = info.tls_required || info.tls_available ? trust : undefined;
  for (const warning of await durabilityWarnings(monitors, info, monitorTrust)) onWarning(warning);
  if (onState === undefined) return;
  watchNatsServers({ connection, prefix, monitors, trust: monitorTrust, onState });
}

/** Connects to the preferred server if it is reachable now, and otherwise to any other. */
async function connectPreferred(options: NatsOptions, trust: ServerTrust): Promise<NatsConnection> {
  const { near, servers } = options;
  let nearest = await connectAny(options, trust);
  for (const first of servers.slice(1)) {
    if (near === undefined || nearest.info?.server_name === near) break;
    const others = servers.filter((server) => server !== first);
    await nearest.close();
    nearest = await connectAny({ ...options, servers: [first, ...others] }, trust);
  }
  return nearest;
}

async function connectAny(options: NatsOptions, trust: ServerTrust): Promise<NatsConnection> {
  const until = systemClock.elapsedMs() + NATS_START_MS_MAX;
  const failed = new FailedServers();
  for (let responseMs = GREETING_MS_MAX; ; responseMs = Math.min(2 * responseMs, FIRST_MS_MAX)) {
    failed.begin();
    try {
      return await connectOnce(options, trust, { failed, responseMs });
    } catch (cause) {
      // An unreachable server may still start up and accept this process.
      const isFinal = failed.haveAllRejected(options.servers.length);
      if (isFinal || systemClock.elapsedMs() > until) {
        const { refusals } = failed;
        const silent = refusals.length === 0 ? options.servers : failed.silent;
        const silence = `no NATS server is responding at ${silent.join(', ')}`;
        const messages = [...refusals, ...(silent.length > 0 ? [silence] : [])];
        throw new UnusableDependency(messages.join('; '), { cause });
      }
      await systemTimers.sleep(RETRY_MS);
    }
  }
}

/** Tries each server once. */
async function connectOnce(
  { servers, name, near, security = NO_SECURITY }: NatsOptions,
  trust: ServerTrust,
  { failed, responseMs: answerMs }: { readonly failed: FailedServers; readonly responseMs: number },
): Promise<NatsConnection> {
  const { needsTls, login, onRefusal } = security;
  let isConnected = false;
  const settings = { servers: [...servers], name, noRandomize: near !== undefined };
  const secure = {
    ...settings,
    ...login,
    trust,
    needsTls,
    login,
    onFailure(failure: ConnectFailure) {
      const refusal = failed.add(failure);
      if (isConnected && refusal !== undefined) onRefusal(refusal);
    },
    timeout: GREETING_MS_MAX,
    ...PING,
    ...RECONNECT,
    ...NO_TRACES,
  };
  const connection = await connectSecurely(secure, answerMs);
  isConnected = true;
  for (const refusal of failed.refusals) onRefusal(refusal);
  return connection;
}

/** Returns why the server is unsuitable, or undefined. */
function incompatibilityOf({ info }: NatsConnection): string | undefined {
  const { version = '', max_payload: payloadMax = 0, jetstream = false } = info ?? {};
  if (isOlder(version, VERSION_MIN)) {
    return `has version ${version}; Tessera needs ${VERSION_MIN.join('.')} or newer`;
  }
  if (!jetstream) return 'runs without JetStream; Tessera needs it';
  if (payloadMax < NATS_PAYLOAD_BYTES_MIN) {
    return (
      `accepts messages of up to ${payloadMax} bytes; ` +
      `Tessera needs max_payload to be ${NATS_PAYLOAD_BYTES_MIN} or more`
    );
  }
  return undefined;
}
