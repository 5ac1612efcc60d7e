/**
 * The parts of Node's HTTP messages that handlers may use. A request that a request thread has
 * forwarded offers nothing else (threads/forwarded-exchange.ts).
 */
import type { IncomingHttpHeaders, OutgoingHttpHeader, OutgoingHttpHeaders } from 'node:http';
import type { Readable, Writable } from 'node:stream';
import type { TimedSocket } from '../host/network/silent-socket.ts';

export interface ClientSocket extends TimedSocket {
  readonly remoteAddress?: string | undefined;
  /** Whether the connection has TLS. */
  readonly encrypted?: boolean;
}

export interface HttpRequest extends Readable {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly headersDistinct: NodeJS.Dict<string[]>;
  readonly rawHeaders: string[];
  /** Whether the whole body has arrived. */
  readonly complete: boolean;
  readonly socket: ClientSocket;
}

export type ResponseHeaders = OutgoingHttpHeaders | OutgoingHttpHeader[];

export interface HttpResponse extends Writable {
  readonly req: HttpRequest;
  readonly statusCode: number;
  readonly headersSent: boolean;
  shouldKeepAlive: boolean;
  setHeader(name: string, value: OutgoingHttpHeader): unknown;
  writeHead(status: number, headers?: ResponseHeaders): this;
  writeHead(status: number, reason: string, headers?: ResponseHeaders): this;
}
