/**
 * Presents the requests that one request thread forwards to the main thread's handlers, as if they
 * had arrived on a connection of the main thread.
 */
import { type OutgoingHttpHeader, validateHeaderName, validateHeaderValue } from 'node:http';
import { Readable, Writable } from 'node:stream';
import { FORWARDED_WINDOW_BYTES } from '../../base/limits/requests.ts';
import { movableCopy } from '../../host/threads/thread-messages.ts';
import type { Dispatcher } from '../dispatcher.ts';
import type { ClientSocket, HttpRequest, HttpResponse, ResponseHeaders } from '../messages.ts';
import type {
  ExchangeToMain,
  ExchangeToThread,
  ForwardedHead,
  ResponseHead,
  Send,
} from './exchange-messages.ts';

export class ForwardedExchanges {
  readonly #dispatcher: Pick<Dispatcher, 'dispatch'>;
  readonly #send: Send<ExchangeToThread>;
  readonly #open = new Map<number, ForwardedResponse>();

  constructor(dispatcher: Pick<Dispatcher, 'dispatch'>, send: Send<ExchangeToThread>) {
    this.#dispatcher = dispatcher;
    this.#send = send;
  }

  receive(message: ExchangeToMain): void {
    if (message.kind === 'request') {
      this.#begin(message);
      return;
    }
    const response = this.#open.get(message.exchange);
    if (message.kind === 'body') response?.req.add(message.chunk);
    else if (message.kind === 'sent') response?.onSent(message.bytes);
    else response?.destroy();
  }

  /** Ends all exchanges, as if their clients had disconnected. */
  closeAll(): void {
    for (const response of this.#open.values()) response.destroy();
  }

  #begin({ exchange, head, body }: ExchangeToMain & { readonly kind: 'request' }): void {
    const channel = { exchange, send: this.#send };
    const request = new ForwardedRequest(head, channel);
    const response = new ForwardedResponse(request, channel);
    this.#open.set(exchange, response);
    response.on('close', () => {
      this.#open.delete(exchange);
      if (!request.readableEnded) request.destroy(aborted());
    });
    request.on('close', () => {
      if (!request.readableEnded) response.destroy();
    });
    if (body !== undefined) {
      request.add(body);
      request.add(undefined);
    }
    // The thread that has the connection closes it when it drains, and ends the exemption.
    const waitFor = () => {
      this.#send({ kind: 'allow-slow', exchange });
      return () => {};
    };
    this.#dispatcher.dispatch(request, response, { isDraining: false, waitFor });
  }
}

interface Channel {
  readonly exchange: number;
  readonly send: Send<ExchangeToThread>;
}

class ForwardedRequest extends Readable implements HttpRequest {
  readonly method: ForwardedHead['method'];
  readonly url: ForwardedHead['url'];
  readonly headers: ForwardedHead['headers'];
  readonly socket: ClientSocket;
  complete = false;
  readonly #channel: Channel;
  readonly #distinct: ForwardedHead['distinct'];
  #receivedBytes = 0;
  #requestedBytes = 0;

  constructor(head: ForwardedHead, channel: Channel) {
    super();
    const { exchange, send } = channel;
    this.method = head.method;
    this.url = head.url;
    this.headers = head.headers;
    this.socket = {
      remoteAddress: head.address,
      encrypted: head.isSecure,
      setTimeout: (ms) => send({ kind: 'socket-timeout', exchange, ms }),
    };
    this.#channel = channel;
    this.#distinct = head.distinct;
  }

  get headersDistinct(): NodeJS.Dict<string[]> {
    const headers = Object.entries(this.headers);
    return this.#distinct ?? Object.fromEntries(headers.map(([name, one]) => [name, [`${one}`]]));
  }

  get rawHeaders(): string[] {
    const raw: string[] = [];
    for (const [name, values] of Object.entries(this.#distinct ?? this.headers)) {
      if (typeof values === 'string') raw.push(name, values);
      else for (const value of values ?? []) raw.push(name, value);
    }
    return raw;
  }

  /** Adds to the body, or ends it if `chunk` is undefined. */
  add(chunk: Uint8Array | undefined): void {
    this.complete = chunk === undefined;
    this.#receivedBytes += chunk?.length ?? 0;
    this.push(chunk ?? null);
  }

  override _read(): void {
    if (this.#requestedBytes - this.#receivedBytes > FORWARDED_WINDOW_BYTES / 2) return;
    this.#requestedBytes = this.#receivedBytes + FORWARDED_WINDOW_BYTES;
    const { exchange, send } = this.#channel;
    send({ kind: 'read', exchange, untilBytes: this.#requestedBytes });
  }

  /** As with Node's own requests, an error that has no listener is dropped. */
  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    done(this.listenerCount('error') > 0 ? error : null);
  }
}

class ForwardedResponse extends Writable implements HttpResponse {
  readonly req: ForwardedRequest;
  statusCode = 200;
  headersSent = false;
  shouldKeepAlive = true;
  readonly #channel: Channel;
  readonly #set: [string, OutgoingHttpHeader][] = [];
  /** Undefined before writeHead(), and after it has been sent. */
  #head: ResponseHead | undefined;
  /** What has been written since the last message. */
  #chunks: Uint8Array[] = [];
  /** Bytes that have been written, but have not left the process. */
  #unsentBytes = 0;
  /** Lets the writer continue. */
  #resume: (() => void) | undefined;
  #isComplete = false;

  constructor(request: ForwardedRequest, channel: Channel) {
    super();
    this.req = request;
    this.#channel = channel;
  }

  /** Invalid headers throw here, as with Node's own responses, and not in the other thread. */
  setHeader(name: string, value: OutgoingHttpHeader): this {
    validateHeader(name, value);
    this.#set.push([name, value]);
    return this;
  }

  writeHead(status: number, second?: string | ResponseHeaders, third?: ResponseHeaders): this {
    const [reason, headers] = typeof second === 'string' ? [second, third] : [undefined, second];
    if (!Array.isArray(headers)) {
      for (const [name, value] of Object.entries(headers ?? {})) validateHeader(name, value);
    }
    this.statusCode = status;
    this.headersSent = true;
    this.#head = { status, reason, set: this.#set, headers };
    return this;
  }

  onSent(bytes: number): void {
    this.#unsentBytes -= bytes;
    if (this.#unsentBytes > FORWARDED_WINDOW_BYTES) return;
    const resume = this.#resume;
    this.#resume = undefined;
    resume?.();
  }

  override _write(chunk: Uint8Array, _encoding: string, done: () => void): void {
    if (this.#chunks.push(chunk) === 1) process.nextTick(() => this.#flush());
    this.#unsentBytes += chunk.length;
    if (this.#unsentBytes <= FORWARDED_WINDOW_BYTES) done();
    else this.#resume = done;
  }

  override _final(done: () => void): void {
    this.#flush();
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    const { exchange, send } = this.#channel;
    if (!this.#isComplete) send({ kind: 'close', exchange });
    done(error);
  }

  /** Sends everything that one synchronous run of the handler has written as one message. */
  #flush(): void {
    if (this.#isComplete || this.destroyed) return;
    if (!this.headersSent) this.writeHead(this.statusCode);
    const { exchange, send } = this.#channel;
    const chunk = movableCopy(this.#chunks);
    const head = this.#head;
    this.#chunks = [];
    this.#head = undefined;
    this.#isComplete = this.writableEnded && this.writableLength === 0;
    send({ kind: 'response', exchange, head, chunk, isLast: this.#isComplete }, [chunk]);
  }
}

function validateHeader(name: string, value: OutgoingHttpHeader | undefined): void {
  validateHeaderName(name);
  validateHeaderValue(name, value as string);
}

/** The error with which Node.js ends a request whose client has disconnected. */
function aborted(): Error {
  return Object.assign(new Error('aborted'), { code: 'ECONNRESET' });
}
