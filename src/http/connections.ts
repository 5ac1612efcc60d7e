/**
 * Tracks and limits an HTTP server's connections, so that clients cannot exhaust the file
 * descriptors needed for the WAL, objects and the engine's files.
 *
 *   one too many ──► is any idle? ──┬─ yes ──► the one that has been idle longest is closed
 *                                   └─ no ───► the new one is closed
 *
 * Keep-alive clients expect this, and reconnect.
 *
 * With TLS, requests arrive on a TLS socket that wraps the TCP socket. The two are matched by their
 * remote address.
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

interface ConnectionState {
  /** The number of in-flight requests. */
  requests: number;
  /** The socket on which requests arrive. */
  requestSocket: Socket;
}

export class Connections {
  readonly #options: ConnectionsOptions;
  /** Ordered by the end of the last request, oldest first. */
  readonly #open = new Map<Socket, ConnectionState>();
  /** TLS connections by client address. */
  readonly #byClient = new Map<string, Socket>();
  readonly #underTls = new WeakMap<Socket, Socket>();
  #isFull = false;

  constructor(server: Server, options: ConnectionsOptions) {
    this.#options = options;
    server.on('connection', (socket: Socket) => this.#add(socket));
    if (options.isSecure) this.#followTls(server);
    server.on('request', ({ socket: asked }: IncomingMessage, response: ServerResponse) => {
      const socket = this.#underTls.get(asked) ?? asked;
      const state = this.#open.get(socket);
      if (state === undefined) return;
      state.requests++;
      response.on('close', () => this.#end(socket, state));
    });
  }

  /** Returns the TCP socket underneath a TLS socket, before or after the handshake. */
  under(secure: Socket): Socket | undefined {
    return this.#byClient.get(clientOf(secure));
  }

  /** Closes all connections, including those still in the TLS handshake. */
  closeAll(): void {
    for (const socket of this.#open.keys()) socket.destroy();
  }

  /** Closes connections that have never received any part of a request. */
  closeUnused(): void {
    for (const [socket, { requestSocket: asked, requests }] of this.#open) {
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
      const state = socket && this.#open.get(socket);
      if (socket === undefined || state === undefined) return;
      this.#underTls.set(secure, socket);
      state.requestSocket = secure;
    });
  }

  #add(socket: Socket): void {
    const { connectionsMax, metrics } = this.#options;
    this.#open.set(socket, { requests: 0, requestSocket: socket });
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

  #end(socket: Socket, state: ConnectionState): void {
    state.requests--;
    // Move it to the end of the LRU order, unless it has been removed.
    if (this.#open.delete(socket)) this.#open.set(socket, state);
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
    if (!this.#isFull) logger.warn({ connectionsMax }, 'too many connections; closing idle ones');
    this.#isFull = true;
  }
}

function clientOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
