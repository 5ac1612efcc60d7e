/**
 * The port of a server, on which all its doors speak HTTP or, with a certificate, HTTPS. It limits
 * connections and the time that requests take to come, and answers what is no HTTP.
 *
 * A client that speaks plain HTTP to a port with TLS, or the other way round, is told so as far as
 * it can understand. The log tells the operator, who may have changed only one of the two sides.
 */
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerOptions,
} from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { ServiceError } from '../base/errors.ts';
import {
  CONNECTION_IDLE_MS_MAX,
  CONNECTIONS_PENDING_MAX,
  REQUEST_HEADER_BYTES_MAX,
  REQUEST_HEADERS_MS_MAX,
  REQUEST_RECEIVE_MS_MAX,
} from '../base/limits/requests.ts';
import { systemClock } from '../host/clock.ts';
import type { Logger } from '../host/logger.ts';
import { randomId } from '../host/random-id.ts';
import { seldom } from '../host/seldom.ts';
import { systemTimers } from '../host/timers.ts';
import { expiryOf, type OwnCertificate } from '../host/tls/certificate.ts';
import { Connections } from './connections.ts';
import type { WireMetrics } from './metrics.ts';
import { CONTENT_TYPE, errorResponse, REQUEST_ID_LENGTH } from './respond.ts';

export interface HttpServerOptions {
  /** Absent for plain HTTP. */
  readonly certificate?: OwnCertificate | undefined;
  readonly connectionsMax: number;
  readonly logger: Logger;
  readonly metrics: WireMetrics;
}

/** Time that clients have for their first request after a server has begun to end. */
const FIRST_REQUEST_MS = 1000;
/** The code of Node.js for a request that takes too long to come. */
const REQUEST_TIMEOUT = 'ERR_HTTP_REQUEST_TIMEOUT';
const HEADER_OVERFLOW = 'HPE_HEADER_OVERFLOW';
/** The code of OpenSSL for a client that begins with a request instead of a handshake. */
const PLAIN_REQUEST = 'ERR_SSL_HTTP_REQUEST';
/** Codes of requests that are not valid or too slow; all others are about the connection. */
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
  noDelay: true,
};

export class HttpServer {
  readonly #server: Server;
  readonly #connections: Connections;
  /** Connections on which a client may take its time to send a large file. */
  readonly #patient = new WeakSet<Socket>();
  readonly #tellHint: (hint: string, client: string | undefined) => void;

  constructor(options: HttpServerOptions, serve: RequestListener) {
    const { certificate, logger } = options;
    this.#server =
      certificate === undefined ? createServer(LIMITS, serve) : secureServer(certificate, serve);
    this.#server.on('clientError', (error, socket) => this.#refuse(error, socket as Socket));
    if (certificate !== undefined) {
      options.metrics.expiry.set(expiryOf(certificate.current()));
      certificate.onRenewal((next) => options.metrics.expiry.set(expiryOf(next)));
    }
    this.#connections = new Connections(this.#server, {
      ...options,
      isSecure: certificate !== undefined,
    });
    this.#tellHint = seldom(systemClock, (hint, client) => logger.warn({ client }, hint));
  }

  /** False once the server is being drained. */
  get isListening(): boolean {
    return this.#server.listening;
  }

  /** Listens; resolves with the port, which matters when 0 was asked for. */
  async listen(port: number, host: string): Promise<number> {
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', reject);
      this.#server.listen({ port, host, backlog: CONNECTIONS_PENDING_MAX }, () => resolve());
    });
    return (this.#server.address() as AddressInfo).port;
  }

  /**
   * Takes no new connections, and resolves when all are closed. Idle ones are closed at once, and
   * new ones have a moment to send the request for which they were made. Browsers and load
   * balancers open some that they may never use.
   */
  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    this.#server.closeIdleConnections();
    const cancel = systemTimers.after(FIRST_REQUEST_MS, () => this.#connections.closeUnused());
    await closed;
    cancel();
  }

  closeAllConnections(): void {
    this.#connections.closeAll();
  }

  /** Lets the request take any time to come, until the returned function is called. */
  waitFor({ socket }: IncomingMessage): () => void {
    this.#patient.add(socket);
    return () => this.#patient.delete(socket);
  }

  /** Answers in AWS's form what is not even HTTP, too slow, or has headers beyond the limit. */
  #refuse(error: NodeJS.ErrnoException, socket: Socket): void {
    const { code = '' } = error;
    if (code === REQUEST_TIMEOUT && this.#patient.has(socket)) return;
    if (code === PLAIN_REQUEST) {
      this.#tellHint(HINTS.plain, socket.remoteAddress);
      // The socket of the connection still takes an answer that is not encrypted.
      const text = 'This port speaks HTTPS: the address has to begin with https://.';
      this.#connections.under(socket)?.write(answerTo(code, text));
    }
    if (!OF_HTTP.test(code) || !socket.writable) {
      socket.destroy();
      return;
    }
    const { rawPacket } = error as { readonly rawPacket?: Uint8Array };
    if (rawPacket?.[0] === HANDSHAKE) this.#tellHint(HINTS.secure, socket.remoteAddress);
    socket.end(answerTo(code));
  }
}

function secureServer(certificate: OwnCertificate, serve: RequestListener): Server {
  const { cert, key } = certificate.current();
  const handshakeTimeout = REQUEST_HEADERS_MS_MAX;
  const server = createSecureServer({ ...LIMITS, handshakeTimeout, cert, key }, serve);
  // Connections that are open keep the certificate that they began with.
  certificate.onRenewal((next) => server.setSecureContext({ cert: next.cert, key: next.key }));
  return server;
}

function answerTo(code: string, text = 'The request is not valid HTTP.'): string {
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
