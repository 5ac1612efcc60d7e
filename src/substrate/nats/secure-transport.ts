/**
 * Sockets of the NATS client, which speak TLS with every server that asks for it.
 *
 *   server ──► greeting: has it TLS, and does it want a certificate? ──► TLS ──► login
 *
 * The transport of the library trusts only the authorities of Node.js, takes the certificate of a
 * server with an IP address only if it is for `localhost`, and does not tell why a server is of no
 * use. This file changes that, and leaves the rest to the library.
 *
 * A server that refuses a client says why and closes the connection. If the client writes after
 * that, its system may report the closed connection first, and the reason is lost. So the client
 * waits for the server's judgement before it writes, and writes its login in one piece.
 */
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
import { Refusal, refusalOf, type Step } from './refusals.ts';
import type { ServerTrust } from './server-trust.ts';

export interface SecureOptions extends ConnectionOptions {
  readonly trust: ServerTrust;
  /** Whether servers without TLS are refused. */
  readonly needsTls: boolean;
  readonly login: NatsLogin;
  /** Time that a server has to answer. */
  readonly timeout: number;
  /** Called whenever a server cannot be used. */
  readonly onFailure: (failure: Failure) => void;
}

export interface Failure {
  /** The server as it was given, in the form `host:port`. A host may have several addresses. */
  readonly server: string;
  readonly address: string;
  /** Why the server refuses this process; undefined if it does not answer. */
  readonly refusal: Refusal | undefined;
}

/**
 * Servers judge a certificate within milliseconds, and then send what the client could resume the
 * session with. Some never send that.
 */
const JUDGEMENT_MS_MAX = 100;

/** Until it is connected, the client gives a server `firstMs` to answer, and later `timeout`. */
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
  #step: Step = 'greeting';
  /** What the server says first after the login. */
  #answer = '';
  #hasFailed = false;

  override async connect(
    server: Parameters<NodeTransport['connect']>[0],
    options: ConnectionOptions,
  ): Promise<void> {
    const { hostname, port, tlsName } = server;
    this.#address = addressOf(hostname, port);
    this.#server = addressOf(tlsName || hostname, port);
    await super.connect(server, options);
  }

  /** Chooses between TLS and none, because the library would do it before the greeting. */
  override async peekInfo(): Promise<ServerInfo> {
    const greeting = await super.peekInfo();
    this.#greeting = greeting;
    const { trust, needsTls } = this.#settings;
    // Where TLS is optional, its certificate may be of no use to processes without `tls://`.
    const usesTls = greeting.tls_required || (greeting.tls_available && needsTls) || false;
    if (needsTls && !usesTls) throw new Refusal('has no TLS, and nats asks for it with tls://');
    if (usesTls && greeting.tls_verify && !trust.hasCertificate) {
      throw new Refusal('asks for a certificate; give tls-cert and tls-key');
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
        socket.once('secureConnect', () => void this.#judgement(socket).then(resolve));
        socket.once('error', reject);
        socket.once('close', () => reject(new Ended('the server has ended the connection')));
      });
    } finally {
      socket.removeAllListeners();
    }
    return socket;
  }

  /**
   * Waits until the server has judged the certificate. With TLS 1.3 it does so when the client
   * believes to be connected, and otherwise before.
   */
  async #judgement(socket: TLSSocket): Promise<void> {
    if (!this.#greeting?.tls_verify || socket.getProtocol() !== 'TLSv1.3') return;
    this.#step = 'certificate';
    const accepted = new Promise<void>((resolve) => {
      socket.once('session', resolve);
      socket.on('data', (bytes) => {
        this.yields.push(bytes);
        resolve();
      });
    }).then(() => {
      this.#step = 'login';
    });
    await within(systemTimers, { limitMs: JUDGEMENT_MS_MAX, late: () => {} }, accepted);
  }

  override setupHandlers(): void {
    super.setupHandlers();
    const { socket } = this;
    if (this.#step !== 'certificate') this.#step = 'login';
    socket.once('data', (bytes) => {
      this.#answer = String(bytes);
    });
    // The client writes its login and a ping before the next turn.
    socket.cork();
    setImmediate(() => socket.uncork());
  }

  /**
   * The client calls this with an error after each attempt that has failed, for any reason, and may
   * do so again with errors of later ones. It would go on with an attempt that has taken too long.
   */
  override async close(error?: Error): Promise<void> {
    if (error !== undefined && !this.#hasFailed) {
      this.#hasFailed = true;
      const { onFailure, login } = this.#settings;
      const refusal = refusalOf({
        step: this.#step,
        greeting: this.#greeting,
        answer: this.#answer,
        login,
        error: this.#causeOf(error),
      });
      onFailure({ server: this.#server, address: this.#address, refusal });
    }
    await super.close(error);
    if (!this.connected) this.discard();
  }

  /** The client notices only by its time limit that a connection has ended before the login. */
  #causeOf(error: Error): Error | undefined {
    if (error instanceof Ended) return undefined;
    return this.isClosed && error instanceof errors.TimeoutError ? this.closeError : error;
  }

  get #settings(): SecureOptions {
    return this.options as SecureOptions;
  }
}

/** The server has ended the connection. */
class Ended extends Error {}

function addressOf(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}
