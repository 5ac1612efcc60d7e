/**
 * The connections of an HTTP server, and who has to go when there are too many: clients must not
 * take the descriptors that the log, the objects and the engine's files need.
 *
 *   one too many ──► is any idle? ──┬─ yes ──► the one that has been idle longest is closed
 *                                   └─ no ───► the new one is closed
 *
 * Clients that keep connections open expect that, and connect anew.
 *
 * With TLS a request comes on a socket that decrypts what the connection's own socket receives. Both
 * have the same address at the other end.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Logger } from '../host/logger.ts';
import type { WireMetrics } from './metrics.ts';

export interface ConnectionsOptions {
  /** Whether the connections have TLS. */
  readonly isSecure: boolean;
  readonly connectionsMax: number;
  readonly logger: Pick<Logger, 'warn'>;
  readonly metrics: Pick<WireMetrics, 'connections' | 'connectionsClosed'>;
}

interface Use {
  /** Requests that have begun and are not answered. */
  requests: number;
  /** The socket on which requests come. */
  asked: Socket;
}

export class Connections {
  readonly #options: ConnectionsOptions;
  /** The connection whose last request ended longest ago comes first. */
  readonly #open = new Map<Socket, Use>();
  /** The connections by the address of the client, for those with TLS. */
  readonly #byClient = new Map<string, Socket>();
  readonly #underTls = new WeakMap<Socket, Socket>();
  #isFull = false;

  constructor(server: Server, options: ConnectionsOptions) {
    this.#options = options;
    server.on('connection', (socket: Socket) => this.#add(socket));
    if (options.isSecure) this.#followTls(server);
    server.on('request', ({ socket: asked }: IncomingMessage, response: ServerResponse) => {
      const socket = this.#underTls.get(asked) ?? asked;
      const use = this.#open.get(socket);
      if (use === undefined) return;
      use.requests++;
      response.on('close', () => this.#end(socket, use));
    });
  }

  /** The socket of the connection, on which TLS has not begun or is spoken. */
  under(secure: Socket): Socket | undefined {
    return this.#byClient.get(clientOf(secure));
  }

  /** Closes all connections, those whose client has not finished the TLS handshake among them. */
  closeAll(): void {
    for (const socket of this.#open.keys()) socket.destroy();
  }

  /** Closes connections on which no request has ever begun to come. */
  closeUnused(): void {
    for (const [socket, { asked, requests }] of this.#open) {
      if (requests === 0 && asked.bytesRead === 0) socket.destroy();
    }
  }

  #followTls(server: Server): void {
    server.on('connection', (socket: Socket) => {
      const client = clientOf(socket);
      this.#byClient.set(client, socket);
      socket.once('close', () => {
        if (this.#byClient.get(client) === socket) this.#byClient.delete(client);
      });
    });
    server.on('secureConnection', (secure: Socket) => {
      const socket = this.under(secure);
      const use = socket && this.#open.get(socket);
      if (socket === undefined || use === undefined) return;
      this.#underTls.set(secure, socket);
      use.asked = secure;
    });
  }

  #add(socket: Socket): void {
    const { connectionsMax, metrics } = this.#options;
    this.#open.set(socket, { requests: 0, asked: socket });
    metrics.connections.set(this.#open.size);
    socket.once('close', () => this.#remove(socket));
    if (this.#open.size > connectionsMax) this.#closeOne();
  }

  #remove(socket: Socket): void {
    const { connectionsMax, metrics } = this.#options;
    this.#open.delete(socket);
    metrics.connections.set(this.#open.size);
    if (this.#open.size < connectionsMax / 2) this.#isFull = false;
  }

  #end(socket: Socket, use: Use): void {
    use.requests--;
    // A connection that has been removed stays so.
    if (this.#open.delete(socket)) this.#open.set(socket, use);
  }

  /** Closes an idle connection. The newest is idle, too, so there always is one. */
  #closeOne(): void {
    const { connectionsMax, logger, metrics } = this.#options;
    for (const [socket, { requests }] of this.#open) {
      if (requests > 0) continue;
      this.#remove(socket);
      socket.destroy();
      break;
    }
    metrics.connectionsClosed.inc();
    if (!this.#isFull)
      logger.warn({ connectionsMax }, 'too many connections: idle ones are closed');
    this.#isFull = true;
  }
}

function clientOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
