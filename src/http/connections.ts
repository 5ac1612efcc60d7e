/**
 * Tracks the connections of one thread's HTTP server, so that idle ones can be closed at the
 * connection limit (acceptor.ts) and at shutdown. Keep-alive clients expect this, and reconnect.
 *
 * With TLS, requests arrive on a TLS socket that wraps the TCP socket. The two are matched by their
 * remote address.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { WireMetrics } from './metrics.ts';

export interface ConnectionsOptions {
  /** Whether the connections have TLS. */
  readonly isSecure: boolean;
  readonly metrics: Pick<WireMetrics, 'connections'>;
  /** Called whenever a connection has been closed. */
  readonly onClosed: () => void;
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

  get size(): number {
    return this.#open.size;
  }

  /** Returns the TCP socket underneath a TLS socket, before or after the handshake. */
  under(secure: Socket): Socket | undefined {
    return this.#byClient.get(clientOf(secure));
  }

  /** Closes all connections, including those still in the TLS handshake. */
  closeAll(): void {
    for (const socket of this.#open.keys()) socket.destroy();
  }

  /** Closes the connection that has been idle longest. A new one is idle, too. */
  closeOne(): void {
    for (const [socket, { requests }] of this.#open) {
      if (requests > 0) continue;
      this.#remove(socket);
      socket.destroy();
      return;
    }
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
      recordAddress(secure);
      const socket = this.under(secure);
      const state = socket && this.#open.get(socket);
      if (socket === undefined || state === undefined) return;
      this.#underTls.set(secure, socket);
      state.requestSocket = secure;
    });
  }

  #add(socket: Socket): void {
    this.#open.set(socket, { requests: 0, requestSocket: socket });
    this.#options.metrics.connections.set(this.#open.size);
    socket.once('close', () => this.#remove(socket));
    recordAddress(socket);
  }

  #remove(socket: Socket): void {
    if (!this.#open.delete(socket)) return;
    this.#options.metrics.connections.set(this.#open.size);
    this.#options.onClosed();
  }

  #end(socket: Socket, state: ConnectionState): void {
    state.requests--;
    // Move it to the end of the LRU order, unless it has been removed.
    if (this.#open.delete(socket)) this.#open.set(socket, state);
  }
}

/**
 * The kernel forgets the peer when it resets the connection, although its requests can still be
 * read. Policies and the audit log need the address, so a connection without one is not served.
 */
function recordAddress(socket: Socket): void {
  const value = socket.remoteAddress;
  if (value === undefined) socket.destroy();
  else Object.defineProperty(socket, 'remoteAddress', { value });
}

function clientOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
