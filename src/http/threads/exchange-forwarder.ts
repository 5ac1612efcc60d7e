/** Passes requests from a request thread to the main thread, and writes its responses. */
import { FORWARDED_WHOLE_BYTES_MAX, RESULT_SILENCE_MS_MAX } from '../../base/limits/requests.ts';
import { closeWhenSilent } from '../../host/network/silent-socket.ts';
import { movableCopy } from '../../host/threads/thread-messages.ts';
import type { Exchange } from '../exchange.ts';
import type { HttpRequest } from '../messages.ts';
import { declaredBytes, readRawBody } from '../read-body.ts';
import { hasRepeatedHeaders } from '../request-info.ts';
import type { RouteHandler } from '../route.ts';
import type { ExchangeToMain, ExchangeToThread, ForwardedHead, Send } from './exchange-messages.ts';

interface OpenExchange {
  readonly exchange: Exchange;
  /** The bytes of the body that have been forwarded, and that the main thread has asked for. */
  readonly body: { sentBytes: number; untilBytes: number };
  readonly onEnd: () => void;
}

export class ExchangeForwarder implements RouteHandler {
  readonly #send: Send<ExchangeToMain>;
  readonly #open = new Map<number, OpenExchange>();
  #lastId = 0;

  constructor(send: Send<ExchangeToMain>) {
    this.#send = send;
  }

  async serve(exchange: Exchange): Promise<undefined> {
    const { request, bodies } = exchange;
    if (declaredBytes(request) > FORWARDED_WHOLE_BYTES_MAX) return await this.forward(exchange);
    const body = await readRawBody(request, bodies);
    const copy = movableCopy([body.raw]);
    body.release();
    return await this.forward(exchange, copy);
  }

  /** `body` is the whole body, if it has been read. Resolves when the exchange has ended. */
  forward(exchange: Exchange, body?: Uint8Array): Promise<undefined> {
    const id = ++this.#lastId;
    const { request, response } = exchange;
    exchange.isForwarded = true;
    this.#send({ kind: 'request', exchange: id, head: headOf(request), body }, body && [body]);
    return new Promise((resolve) => {
      const onEnd = (): void => resolve(undefined);
      this.#open.set(id, { exchange, body: { sentBytes: 0, untilBytes: 0 }, onEnd });
      const onClose = (): void => {
        if (this.#end(id)) this.#send({ kind: 'close', exchange: id });
      };
      if (response.destroyed) onClose();
      else response.on('close', onClose);
    });
  }

  receive(message: ExchangeToThread): void {
    const id = message.exchange;
    const open = this.#open.get(id);
    if (open === undefined) return;
    const { exchange } = open;
    switch (message.kind) {
      case 'read':
        this.#read(id, open, message.untilBytes);
        return;
      case 'response':
        this.#respond(exchange, message);
        return;
      case 'allow-slow':
        exchange.allowSlowRequest();
        return;
      case 'socket-timeout':
        closeWhenSilent(exchange.request.socket, message.ms);
        return;
      case 'close':
        this.#end(id);
        breakOff(exchange);
        return;
    }
  }

  #read(id: number, { exchange: { request }, body }: OpenExchange, untilBytes: number): void {
    const isFirst = body.untilBytes === 0;
    body.untilBytes = untilBytes;
    request.resume();
    if (!isFirst) return;
    request.on('data', (data: Buffer) => {
      if (!this.#open.has(id)) return;
      const chunk = movableCopy([data]);
      this.#send({ kind: 'body', exchange: id, chunk }, [chunk]);
      body.sentBytes += data.length;
      if (body.sentBytes >= body.untilBytes) request.pause();
    });
    request.on('end', () => this.#send({ kind: 'body', exchange: id, chunk: undefined }));
  }

  #respond(exchange: Exchange, message: ExchangeToThread & { readonly kind: 'response' }): void {
    const { exchange: id, head, chunk, isLast } = message;
    const { response } = exchange;
    if (head !== undefined) {
      exchange.closeIfDraining();
      for (const [name, value] of head.set) response.setHeader(name, value);
      if (head.reason === undefined) response.writeHead(head.status, head.headers);
      else response.writeHead(head.status, head.reason, head.headers);
    }
    if (isLast) {
      this.#end(id);
      response.end(chunk);
    } else {
      response.write(chunk, () => this.#send({ kind: 'sent', exchange: id, bytes: chunk.length }));
    }
  }

  /** Returns false if the exchange had ended already. */
  #end(id: number): boolean {
    this.#open.get(id)?.onEnd();
    return this.#open.delete(id);
  }
}

/** Sends what has been written first, because it may end with the reason for the failure. */
function breakOff({ request, response }: Exchange): void {
  if (response.writableLength === 0) response.destroy();
  else {
    closeWhenSilent(request.socket, RESULT_SILENCE_MS_MAX);
    response.write('', () => response.destroy());
  }
}

function headOf(request: HttpRequest): ForwardedHead {
  const { method, url, headers, socket } = request;
  const distinct = hasRepeatedHeaders(request) ? request.headersDistinct : undefined;
  const isSecure = socket.encrypted === true;
  return { method, url, headers, distinct, address: socket.remoteAddress, isSecure };
}
