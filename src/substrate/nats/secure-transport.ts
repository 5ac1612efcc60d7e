/**
 * A transport for the NATS client that uses TLS with every server that requires it.
 *
 *   server ──► greeting: TLS? client certificate required? ──► TLS ──► login
 *
 * The library's transport trusts only Node's built-in CAs, accepts the certificate of a server
 * addressed by IP only if it is issued for `localhost`, and does not report why a connection
 * failed. This file overrides those parts.
 *
 * A server that rejects a client sends the reason and closes the connection. If the client writes
 * after that, the OS may report the closed connection first, and the reason is lost. The client
 * therefore waits for certificate verification before it writes, and sends its login in a single
 * write.
 */

import { isIP } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import {
  type ConnectionOptions,
  errors,
  type NatsConnection,
  NatsConnectionImpl,
  type ServerInfo,
  setTransportFactory,
} from '@nats-io/transport-node';
import { NodeTransport, nodeResolveHost } from '@nats-io/transport-node/lib/node_transport.js';
import type { NatsLogin } from '../../host/config/nats-config.ts';
import { systemTimers, within } from '../../host/timers.ts';
import { type ConnectStep, Refusal, refusalOf } from './refusals.ts';
import type { ServerTrust } from './server-trust.ts';

export interface SecureOptions extends ConnectionOptions {
  readonly trust: ServerTrust;
  /** Whether to reject servers without TLS. */
  readonly needsTls: boolean;
  readonly login: NatsLogin;
  /** Timeout for the server's response. */
  readonly timeout: number;
  /** May name the server of the next attempt, which the client would choose in turn. */
  readonly redirect?: () => URL | undefined;
  /** Called whenever a server cannot be used. */
  readonly onFailure: (failure: ConnectFailure) => void;
}

export interface ConnectFailure {
  /** The server as configured, as `host:port`. A host may resolve to several addresses. */
  readonly server: string;
  readonly address: string;
  /** Why the server rejected this process; undefined if it did not respond. */
  readonly refusal: Refusal | undefined;
}

/**
 * Servers verify a client certificate within milliseconds and then send a session ticket. Some
 * never send one.
 */
const VERIFICATION_MS_MAX = 100;
const DEFAULT_PORT = 4222;

/** Uses `firstMs` as the timeout for the initial connection, and `timeout` for reconnects. */
export async function connectSecurely(
  options: SecureOptions,
  firstMs: number,
): Promise<NatsConnection> {
  const factory = () => new SecureTransport();
  setTransportFactory({ factory, dnsResolveFn: nodeResolveHost });
  const connection = await NatsConnectionImpl.connect({ ...options, timeout: firstMs });
  // The client reads its options before each attempt.
  (connection as NatsConnectionImpl).options.timeout = options.timeout;
  return connection;
}

class SecureTransport extends NodeTransport {
  #server = '';
  #address = '';
  #greeting: ServerInfo | undefined;
  #step: ConnectStep = 'greeting';
  /** The first data received after the login. */
  #response = '';
  #hasFailed = false;

  override async connect(
    inTurn: Parameters<NodeTransport['connect']>[0],
    options: ConnectionOptions,
  ): Promise<void> {
    const url = (options as SecureOptions).redirect?.();
    const server = url ? serverAt(url) : inTurn;
    const { hostname, port, tlsName } = server;
    this.#address = addressOf(hostname, port);
    this.#server = addressOf(tlsName || hostname, port);
    await super.connect(server, options);
  }

  /** Decides whether to use TLS. The library would decide before seeing the greeting. */
  override async peekInfo(): Promise<ServerInfo> {
    const greeting = await super.peekInfo();
    this.#greeting = greeting;
    const { trust, needsTls } = this.#settings;
    // If TLS is optional, a process configured without `tls://` may not trust the certificate.
    const usesTls = greeting.tls_required || (greeting.tls_available && needsTls) || false;
    if (needsTls && !usesTls)
      throw new Refusal('does not support TLS, which the tls:// prefix in nats requires');
    if (usesTls && greeting.tls_verify && !trust.hasCertificate) {
      throw new Refusal('requires a client certificate; set tls-cert and tls-key');
    }
    return { ...greeting, tls_required: usesTls, tls_available: false };
  }

  /** Resolves when both sides have accepted each other's certificate. */
  override async startTLS(): Promise<TLSSocket> {
    this.#step = 'handshake';
    const { trust } = this.#settings;
    const socket = connect({
      socket: this.socket,
      servername: this.tlsName,
      ...trust.settings(),
    });
    try {
      await new Promise<void>((resolve, reject) => {
        socket.once('secureConnect', () => void this.#awaitVerification(socket).then(resolve));
        socket.once('error', reject);
        socket.once('close', () => reject(new ClosedByServer('the server closed the connection')));
      });
    } finally {
      socket.removeAllListeners();
    }
    return socket;
  }

  /**
   * Waits until the server has verified the client certificate. With TLS 1.3, that happens after
   * the client's side of the handshake has completed.
   */
  async #awaitVerification(socket: TLSSocket): Promise<void> {
    if (!this.#greeting?.tls_verify || socket.getProtocol() !== 'TLSv1.3') return;
    this.#step = 'certificate';
    const accepted = new Promise<void>((resolve) => {
      socket.once('session', resolve);
      socket.on('data', (bytes: Buffer) => {
        this.yields.push(bytes);
        resolve();
      });
    }).then(() => {
      this.#step = 'login';
    });
    await within(systemTimers, { limitMs: VERIFICATION_MS_MAX, late: () => {} }, accepted);
  }

  override setupHandlers(): void {
    super.setupHandlers();
    const { socket } = this;
    if (this.#step !== 'certificate') this.#step = 'login';
    // On a slow link, the session ticket arrives after the wait for it has ended.
    socket.once('session', () => {
      this.#step = 'login';
    });
    socket.once('data', (bytes) => {
      this.#response = String(bytes);
    });
    // The client writes its login and a ping before the next turn.
    socket.cork();
    setImmediate(() => socket.uncork());
  }

  /**
   * The client calls this with an error after every failed attempt, and may call it again with
   * errors from later attempts. An attempt that timed out is discarded here, because the client
   * would let it continue.
   */
  override async close(error?: Error): Promise<void> {
    if (error !== undefined && !this.#hasFailed) {
      this.#hasFailed = true;
      const { onFailure, login } = this.#settings;
      const refusal = refusalOf({
        step: this.#step,
        greeting: this.#greeting,
        answer: this.#response,
        login,
        error: this.#causeOf(error),
      });
      onFailure({ server: this.#server, address: this.#address, refusal });
    }
    await super.close(error);
    if (!this.connected) this.discard();
  }

  /** The client detects a connection closed before the login only through its timeout. */
  #causeOf(error: Error): Error | undefined {
    if (error instanceof ClosedByServer) return undefined;
    return this.isClosed && error instanceof errors.TimeoutError ? this.closeError : error;
  }

  get #settings(): SecureOptions {
    return this.options as SecureOptions;
  }
}

/** The server closed the connection. */
class ClosedByServer extends Error {}

function serverAt(url: URL): Parameters<NodeTransport['connect']>[0] {
  const hostname = url.hostname.replace(/^\[(.*)\]$/, '$1');
  return {
    hostname,
    port: Number(url.port || DEFAULT_PORT),
    tlsName: isIP(hostname) ? '' : hostname,
  };
}

/** Drops the connection, and tries this server first. Requests in flight get no response. */
export async function reconnectTo(connection: NatsConnection, server: string): Promise<void> {
  const once = [new URL(`nats://${server}`)];
  Object.assign((connection as NatsConnectionImpl).options, { redirect: () => once.pop() });
  await connection.reconnect();
}

function addressOf(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
