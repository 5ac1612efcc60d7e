/**
 * Speaks HTTP, or HTTPS if a certificate is given, on the connections of one thread. It limits the
 * time to receive a request, and rejects malformed HTTP. acceptor.ts listens on the port.
 *
 * A client that sends plain HTTP to a TLS port, or the reverse, gets an explanation where possible.
 * The mismatch is also logged, since the operator may have reconfigured only one side.
 */
import { createServer, type RequestListener, type Server, type ServerOptions } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { Socket } from 'node:net';
import { ServiceError } from '../base/errors.ts';
import {
  CONNECTION_IDLE_MS_MAX,
  REQUEST_HEADER_BYTES_MAX,
  REQUEST_HEADERS_MS_MAX,
  REQUEST_RECEIVE_MS_MAX,
} from '../base/limits/requests.ts';
import { systemClock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import { randomId } from '../host/random-id.ts';
import { seldom } from '../host/seldom.ts';
import { systemTimers } from '../host/timers.ts';
import type { RenewedKeyPair } from '../host/tls/certificate.ts';
import { Connections } from './connections.ts';
import type { ClientSocket, HttpRequest } from './messages.ts';
import type { WireMetrics } from './metrics.ts';
import { beginsHttp2, rejectHttp2 } from './reject-http2.ts';
import { CONTENT_TYPE, errorResponse, REQUEST_ID_LENGTH } from './respond.ts';

export interface HttpServerOptions {
  /** Absent for plain HTTP. */
  readonly certificate?: RenewedKeyPair | undefined;
  readonly logger: Pick<Logger, 'warn'>;
  readonly metrics: WireMetrics;
  /** Called whenever a connection has been closed. */
  readonly onConnectionClosed?: () => void;
}

/** Grace period for a new connection's first request once shutdown has begun. */
const FIRST_REQUEST_MS = 1000;
/** The Node.js error code for a request that arrives too slowly. */
const REQUEST_TIMEOUT = 'ERR_HTTP_REQUEST_TIMEOUT';
const HEADER_OVERFLOW = 'HPE_HEADER_OVERFLOW';
/** The OpenSSL error code for a client that sends plain HTTP instead of a handshake. */
const PLAIN_REQUEST = 'ERR_SSL_HTTP_REQUEST';
/** Error codes for malformed or slow requests; all others are connection errors. */
const OF_HTTP = /^(HPE_|ERR_HTTP_)/;
/** The first byte of a TLS handshake. */
const HANDSHAKE = 0x16;

const HINTS = {
  plain:
    'a client speaks plain HTTP to this port, which has TLS; its address must begin with https://',
  secure: 'a client speaks TLS to this port, which has none; its address must begin with http://',
};

const LIMITS: ServerOptions = {
  maxHeaderSize: REQUEST_HEADER_BYTES_MAX,
  keepAliveTimeout: CONNECTION_IDLE_MS_MAX,
  headersTimeout: REQUEST_HEADERS_MS_MAX,
  requestTimeout: REQUEST_RECEIVE_MS_MAX,
};

export class HttpServer {
  readonly #server: Server;
  readonly #connections: Connections;
  /** Connections that are exempt from the request timeout, for large uploads. */
  readonly #timeoutExempt = new WeakSet<ClientSocket>();
  readonly #logHint: (hint: string, client: string | undefined) => void;
  readonly #isSecure: boolean;
  /** Ends the wait of close(); undefined until the server is drained. */
  #onDrained: (() => void) | undefined;

  constructor(options: HttpServerOptions, serve: RequestListener) {
    const { certificate, logger, metrics, onConnectionClosed } = options;
    this.#isSecure = certificate !== undefined;
    this.#server =
      certificate === undefined ? createServer(LIMITS, serve) : secureServer(certificate, serve);
    this.#server.on('clientError', (error, socket) => this.#reject(error, socket as Socket));
    const onClosed = (): void => {
      onConnectionClosed?.();
      if (this.connections === 0) this.#onDrained?.();
    };
    const isSecure = this.#isSecure;
    this.#connections = new Connections(this.#server, { isSecure, metrics, onClosed });
    this.#logHint = seldom(systemClock, (hint, client) => logger.warn({ client }, hint));
    // Node.js enforces the timeouts of requests only after this event.
    this.#server.emit('listening');
  }

  get isDraining(): boolean {
    return this.#onDrained !== undefined;
  }

  get connections(): number {
    return this.#connections.size;
  }

  /** Serves a connection from which nothing has been read. Over the limit, closes an idle one. */
  adopt(socket: Socket, { isOverLimit }: { readonly isOverLimit: boolean }): void {
    // As in Node's own servers, only a plain client may end its side and still get the response.
    socket.allowHalfOpen = !this.#isSecure;
    this.#server.emit('connection', socket);
    if (!this.#isSecure) socket.resume();
    if (isOverLimit) this.#connections.closeOne();
  }

  /**
   * Resolves when all connections are closed. Idle connections close immediately. New ones get a
   * short grace period for their first request; browsers and load balancers open some that they
   * never use.
   */
  async close(): Promise<void> {
    const drained = new Promise<void>((resolve) => {
      this.#onDrained = resolve;
    });
    this.#server.close();
    this.#server.closeIdleConnections();
    if (this.connections === 0) return;
    const cancel = systemTimers.after(FIRST_REQUEST_MS, () => this.#connections.closeUnused());
    await drained;
    cancel();
  }

  closeAllConnections(): void {
    this.#connections.closeAll();
  }

  /** Exempts the request from the receive timeout until the returned function is called. */
  waitFor({ socket }: HttpRequest): () => void {
    this.#timeoutExempt.add(socket);
    return () => this.#timeoutExempt.delete(socket);
  }

  /** Sends an AWS-style error for malformed HTTP, a slow request or oversized headers. */
  #reject(error: NodeJS.ErrnoException, socket: Socket): void {
    const { code = '' } = error;
    if (code === REQUEST_TIMEOUT && this.#timeoutExempt.has(socket)) return;
    if (code === PLAIN_REQUEST) {
      this.#logHint(HINTS.plain, socket.remoteAddress);
      // The underlying TCP socket can still carry a plaintext response.
      const text = 'This port speaks HTTPS: the address has to begin with https://.';
      this.#connections.under(socket)?.write(errorResponseFor(code, text));
    }
    if (!OF_HTTP.test(code) || !socket.writable) {
      socket.destroy();
      return;
    }
    const { rawPacket } = error as { readonly rawPacket?: Buffer };
    if (rawPacket !== undefined && beginsHttp2(rawPacket)) {
      rejectHttp2(socket, rawPacket);
      return;
    }
    if (rawPacket?.[0] === HANDSHAKE) this.#logHint(HINTS.secure, socket.remoteAddress);
    socket.end(errorResponseFor(code));
  }
}

function secureServer(certificate: RenewedKeyPair, serve: RequestListener): Server {
  const { cert, key } = certificate.current();
  const handshakeTimeout = REQUEST_HEADERS_MS_MAX;
  // HTTP/2 is chosen only for clients that offer nothing else, to tell them why they are rejected.
  const ALPNProtocols = ['http/1.1', 'h2'];
  const options = { ...LIMITS, handshakeTimeout, ALPNProtocols, cert, key };
  const server = createSecureServer(options, serve);
  // Open connections keep their original certificate.
  certificate.onRenewal((next) => server.setSecureContext({ cert: next.cert, key: next.key }));
  return server;
}

function errorResponseFor(code: string, text = 'The request is not valid HTTP.'): string {
  const [line, error] =
    code === HEADER_OVERFLOW
      ? [
          '431 Request Header Fields Too Large',
          new ServiceError(
            'RequestEntityTooLargeException',
            `The request headers are larger than ${REQUEST_HEADER_BYTES_MAX} bytes.`,
          ),
        ]
      : code === REQUEST_TIMEOUT
        ? [
            '408 Request Timeout',
            new ServiceError('RequestTimeoutException', 'The request was not sent in time.'),
          ]
        : ['400 Bad Request', new ServiceError('MalformedHttpRequestException', text)];
  const { body } = errorResponse(error);
  return (
    `HTTP/1.1 ${line}\r\nConnection: close\r\nContent-Type: ${CONTENT_TYPE}\r\n` +
    `x-amzn-RequestId: ${randomId(REQUEST_ID_LENGTH)}\r\n` +
    `Content-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`
  );
}
