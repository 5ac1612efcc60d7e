/**
 * The connection to the NATS servers, which store the logs and metadata of a cluster and carry its
 * messages.
 *
 * If its server fails, the client changes to another one at once, and if the server hangs, within a
 * second. It tries this for as long as necessary. Requests under way then get no answer. Their
 * callers have to repeat them, because only they know which requests may be repeated.
 *
 * The client silently drops options that an old server does not know. The properties of the server
 * are therefore checked at the start, which fails if the server is not suitable. It also fails if
 * no server can be trusted or lets this process in.
 */
import type { NatsConnection } from '@nats-io/transport-node';
import { NATS_PAYLOAD_BYTES_MIN, NATS_START_MS_MAX } from '../../base/limits/substrate.ts';
import { UnusableDependency } from '../../base/unusable-dependency.ts';
import { systemClock } from '../../host/clock.ts';
import type { NatsLogin } from '../../host/config/nats-config.ts';
import { systemTimers } from '../../host/timers.ts';
import type { Certificate } from '../../host/tls/certificate.ts';
import { doubtsAbout } from './doubts.ts';
import { FailedServers } from './failed-servers.ts';
import { connectSecurely, type Failure } from './secure-transport.ts';
import { ServerTrust } from './server-trust.ts';
import { isOlder } from './version.ts';
import { type ServersState, watchNatsServers } from './watch-servers.ts';

export type { NatsConnection } from '@nats-io/transport-node';

/** The oldest version with which the cluster's tests run. doubts.ts describes what it may lose. */
const VERSION_MIN = [2, 9, 10] as const;

/** With the client's defaults it takes four minutes to notice a server that hangs. */
const PING = { pingInterval: 250, maxPingOut: 2 };
const RECONNECT = {
  maxReconnectAttempts: -1,
  reconnectTimeWait: 100,
  reconnectJitter: 100,
  // Servers may get the new password one after the other.
  ignoreAuthErrorAbort: true,
};
/**
 * Time that a server has to greet the client, which usually takes milliseconds. The client first
 * tries the server that it has just left, so a change takes at least this long.
 */
const GREETING_MS_MAX = 500;
/** A machine on which many processes start may need longer for the first connection. */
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
  /** Addresses of the servers' monitoring in the form `host:port`, for onWarning and onState. */
  readonly monitors?: readonly string[];
  /** Called soon after the start with each way in which the servers may lose acknowledged rows. */
  readonly onWarning?: (sentence: string) => void;
  /** Called at intervals with how full the servers and the streams are, as far as they tell. */
  readonly onState?: (room: ServersState) => void;
  /** How the names of these streams begin. */
  readonly streamPrefix?: string;
  /** Without it, this process has no certificate and login, and trusts whom the system trusts. */
  readonly security?: NatsSecurity;
}

/** The certificates by which this process and the servers know each other. */
export interface NatsSecurity {
  /** Whether servers without TLS are refused. The others are used with TLS if they have it. */
  readonly needsTls: boolean;
  /** Returns authorities that are trusted besides those of the system, in PEM form. */
  readonly authorities: () => string;
  /** Returns the certificate for servers that ask for one. */
  readonly certificate: () => Certificate | undefined;
  /** The name that certificates of servers are for, if not the host in one of their addresses. */
  readonly name: string | undefined;
  readonly login: NatsLogin;
  /** Called after the start with a sentence for each server that cannot be used and says why. */
  readonly onRefusal: (sentence: string) => void;
}

const OPEN: NatsSecurity = {
  needsTls: false,
  authorities: () => '',
  certificate: () => undefined,
  name: undefined,
  login: {},
  onRefusal: () => {},
};

/** Waits some time for a server, because all parts of a cluster may start together. */
export async function connectNats(options: NatsOptions): Promise<NatsConnection> {
  const { authorities, certificate, name } = options.security ?? OPEN;
  const names = [
    ...new Set([...options.servers.map(hostOf), ...(name === undefined ? [] : [name])]),
  ];
  const trust = new ServerTrust({ authorities, certificate, names });
  // Reading the authorities takes longer than a server may take to greet.
  if (options.security?.needsTls) trust.settings();
  const connection = await connectNear(options, trust);
  const fault = faultOf(connection);
  if (fault === undefined) {
    void tellDoubts(connection, options, trust);
    return connection;
  }
  await connection.close();
  throw new UnusableDependency(`the NATS server at ${connection.getServer()} ${fault}`);
}

/** Returns the host name or IP address in `host:port`. */
function hostOf(server: string): string {
  return new URL(`http://${server}`).hostname.replace(/^\[(.*)\]$/, '$1');
}

async function tellDoubts(
  connection: NatsConnection,
  { monitors: addresses = [], streamPrefix: prefix = '', onWarning, onState }: NatsOptions,
  trust: ServerTrust,
): Promise<void> {
  const { info } = connection;
  if (onWarning === undefined || info === undefined) return;
  const monitors = addresses.map((address) => `http://${address}`);
  const shown = info.tls_required || info.tls_available ? trust : undefined;
  for (const doubt of await doubtsAbout(monitors, info, shown)) onWarning(doubt);
  if (onState === undefined) return;
  await watchNatsServers({ connection, prefix, monitors, trust: shown, onState });
}

/** Connects to the preferred server if it answers now, and otherwise to any other. */
async function connectNear(options: NatsOptions, trust: ServerTrust): Promise<NatsConnection> {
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
  for (let answerMs = GREETING_MS_MAX; ; answerMs = Math.min(2 * answerMs, FIRST_MS_MAX)) {
    failed.begin();
    try {
      return await connectOnce(options, trust, { failed, answerMs });
    } catch (cause) {
      // A server that does not answer yet may start soon, and let this process in.
      const isFinal = failed.haveRefused(options.servers.length);
      if (isFinal || systemClock.elapsedMs() > until) {
        const { refusals } = failed;
        const silent = refusals.length === 0 ? options.servers : failed.silent;
        const silence = `no NATS server answers at ${silent.join(', ')}`;
        const sentences = [...refusals, ...(silent.length > 0 ? [silence] : [])];
        throw new UnusableDependency(sentences.join('; '), { cause });
      }
      await systemTimers.sleep(RETRY_MS);
    }
  }
}

/** Tries each server once. */
async function connectOnce(
  { servers, name, near, security = OPEN }: NatsOptions,
  trust: ServerTrust,
  { failed, answerMs }: { readonly failed: FailedServers; readonly answerMs: number },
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
    onFailure(failure: Failure) {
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

/** The reason why the server is not suitable, if there is one. */
function faultOf({ info }: NatsConnection): string | undefined {
  const { version = '', max_payload: payloadMax = 0, jetstream = false } = info ?? {};
  if (isOlder(version, VERSION_MIN)) {
    return `has version ${version}; Tessera needs ${VERSION_MIN.join('.')} or newer`;
  }
  if (!jetstream) return 'runs without JetStream; Tessera needs it';
  if (payloadMax < NATS_PAYLOAD_BYTES_MIN) {
    return (
      `takes messages of up to ${payloadMax} bytes; ` +
      `Tessera needs max_payload to be ${NATS_PAYLOAD_BYTES_MIN} or more`
    );
  }
  return undefined;
}
