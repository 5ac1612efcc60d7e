/**
 * Accepts the TCP connections of a port, and gives each to the HTTP server of this thread or to a
 * request thread. It limits their number, so that clients cannot exhaust the file descriptors
 * needed for the WAL, objects and the engine's files:
 *
 *   one too many ──► is any idle? ──┬─ yes ──► the one that has been idle longest is closed
 *                                   └─ no ───► the new one is closed
 *
 * With request threads, only the connections of the thread that has the most are candidates.
 */
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { CONNECTIONS_PENDING_MAX } from '../base/limits/requests.ts';
import type { Logger } from '../host/logger.ts';
import type { WireMetrics } from './metrics.ts';

/** The HTTP server of this thread. */
interface OwnServer {
  readonly connections: number;
  adopt(socket: Socket, options: { readonly isOverLimit: boolean }): void;
}

/** The threads that serve connections beside this one. */
export interface OtherThreads {
  readonly connections: number;
  /** Returns false if this thread, which has `own` connections, should serve the socket. */
  offer(socket: Socket, state: { readonly own: number; readonly isOverLimit: boolean }): boolean;
}

export interface AcceptorOptions {
  readonly connectionsMax: number;
  readonly threads?: OtherThreads | undefined;
  readonly logger: Pick<Logger, 'warn'>;
  readonly metrics: Pick<WireMetrics, 'connectionsClosed'>;
}

export class Acceptor {
  readonly #options: AcceptorOptions;
  readonly #own: OwnServer;
  /** A socket can be moved to another thread only as long as nothing has been read from it. */
  readonly #server: Server = createServer({ pauseOnConnect: true, noDelay: true });
  #isFull = false;

  constructor(own: OwnServer, options: AcceptorOptions) {
    this.#own = own;
    this.#options = options;
    this.#server.on('connection', (socket) => this.#accept(socket));
  }

  /** Listens, and resolves with the actual port (useful when `port` is 0). */
  async listen(port: number, host: string): Promise<number> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen({ port, host, backlog: CONNECTIONS_PENDING_MAX }, () => resolve());
    });
    return (this.#server.address() as AddressInfo).port;
  }

  /** Stops accepting connections. Open ones are not affected. */
  close(): void {
    this.#server.close();
  }

  #accept(socket: Socket): void {
    const { connectionsMax, threads, logger, metrics } = this.#options;
    const own = this.#own.connections;
    const open = own + (threads?.connections ?? 0);
    const isOverLimit = open >= connectionsMax;
    if (isOverLimit) metrics.connectionsClosed.inc();
    if (isOverLimit && !this.#isFull) {
      logger.warn({ connectionsMax }, 'too many connections; closing idle ones');
    }
    this.#isFull = isOverLimit || (this.#isFull && open >= connectionsMax / 2);
    if (!threads?.offer(socket, { own, isOverLimit })) this.#own.adopt(socket, { isOverLimit });
  }
}
