/**
 * A gateway of the simulated cell. It runs the production gateway code between clients and member
 * endpoints; only its connections are simulated.
 */
import { EventEmitter } from 'node:events';
import type { IncomingMessage, RequestOptions } from 'node:http';
import { Registry } from 'prom-client';
import { Gateway } from '../../../src/api/api.ts';
import { ServiceError } from '../../../src/base/errors.ts';
import { MemberChoice } from '../../../src/cluster/api.ts';
import type { Outgoing } from '../../../src/host/network/outgoing.ts';
import type { Timers } from '../../../src/host/timers.ts';
import { gatewayMetrics } from '../../../src/http/metrics.ts';
import { errorResponse } from '../../../src/http/respond.ts';
import type { Request } from '../../statement-model/concurrent/site.ts';
import type { SimNetwork, SimPlace } from './sim-network.ts';
import type { SimProcess } from './sim-process.ts';

/** The paths and headers of requests to the API. */
const ROOT = '/';
const TARGET = 'x-amz-target';
export const TARGET_PREFIX = 'Timestream_20181101.';

export interface GatewayIdentity {
  readonly name: string;
  readonly zone: string;
  readonly process: SimProcess;
}

export interface ApiAnswer {
  readonly status: number;
  readonly body: string;
}

/** Where clients send their requests. */
export interface ApiEndpoint {
  readonly name: string;
  /** The promise may never settle if the process exits first. */
  ask(operation: string, body: Uint8Array, signal: AbortSignal): Promise<ApiAnswer>;
  /** The same for any protocol. It rejects if the connection fails. */
  post(request: Request, signal: AbortSignal): Promise<ApiAnswer>;
}

export class SimGateway implements ApiEndpoint {
  readonly name: string;
  readonly process: SimProcess;
  readonly #gateway: Gateway;

  constructor(network: SimNetwork, { name, zone, process }: GatewayIdentity) {
    this.name = name;
    this.process = process;
    const { clock, timers } = process;
    const place = network.join(name, process);
    this.#gateway = new Gateway({
      clock,
      timers,
      metrics: gatewayMetrics(new Registry()),
      members: new MemberChoice({ bus: place, clock, timers, zone, post: place.post }),
      outgoing: outgoingOf(place, timers),
    });
  }

  ask(operation: string, body: Uint8Array, signal: AbortSignal): Promise<ApiAnswer> {
    return this.post(callOf(operation, body), signal);
  }

  post({ path, headers, body }: Request, signal: AbortSignal): Promise<ApiAnswer> {
    const request = {
      method: 'POST',
      url: path,
      headers,
      socket: { remoteAddress: '' },
      rawHeaders: Object.entries(headers).flat(),
    } as unknown as IncomingMessage;
    const answer = async (): Promise<ApiAnswer> => {
      try {
        const { status, body: bytes } = await this.#gateway.forward({ request, body, signal });
        return { status, body: Buffer.from(bytes).toString() };
      } catch (error) {
        return errorResponse(error);
      }
    };
    return new Promise((resolve) => {
      this.process.wake(() => void this.process.hear(answer()).then(resolve));
    });
  }
}

/** The endpoint of a member, for clients that connect directly. */
export function endpointOf(network: SimNetwork, name: string): ApiEndpoint {
  const post: ApiEndpoint['post'] = async ({ path, ...request }, signal) => {
    const url = `http://${name}${path}`;
    const { status, body } = await network.post('client', { ...request, url, signal });
    return { status, body: Buffer.from(body).toString() };
  };
  return {
    name,
    post,
    ask: (operation, body, signal) =>
      post(callOf(operation, body), signal).catch(({ message }: Error) =>
        errorResponse(new ServiceError('ServiceUnavailableException', message)),
      ),
  };
}

function callOf(operation: string, body: Uint8Array): Request {
  return { path: ROOT, headers: { [TARGET]: `${TARGET_PREFIX}${operation}` }, body };
}

function outgoingOf(place: SimPlace, timers: Timers): Outgoing {
  const request = (url: string, _: string, options: RequestOptions) =>
    new SentRequest({ place, timers, url: url + options.path, options });
  return { request } as unknown as Outgoing;
}

interface SentTo {
  readonly place: SimPlace;
  readonly timers: Timers;
  readonly url: string;
  readonly options: RequestOptions;
}

/** The subset of Node.js's ClientRequest that a gateway uses. */
class SentRequest extends EventEmitter {
  readonly reusedSocket = false;
  readonly writableFinished = true;
  readonly #to: SentTo;
  readonly #end = new AbortController();

  constructor(to: SentTo) {
    super();
    this.#to = to;
  }

  destroy(): void {
    this.#end.abort(new Error('hung up'));
  }

  end(body: Uint8Array): void {
    const socket = new EventEmitter();
    this.emit('socket', socket);
    const { place, timers, url, options } = this.#to;
    const { headers, timeout = 0 } = options;
    const cancel = timers.after(timeout, () => this.emit('timeout'));
    const sent = place.send({
      url,
      body: body.slice(),
      signal: this.#end.signal,
      headers: pairs(headers as unknown as readonly string[]),
      onConnected: () => socket.emit('connect'),
    });
    sent.finally(cancel).then(
      ({ status, body: answer }) => {
        const response = new EventEmitter();
        this.emit('response', Object.assign(response, { statusCode: status, rawHeaders: [] }));
        response.emit('data', Buffer.from(answer));
        response.emit('end');
      },
      (error) => this.emit('error', error),
    );
  }
}

/** `headers` alternates names and values. */
function pairs(headers: readonly string[]): Readonly<Record<string, string>> {
  const names = headers.filter((_, at) => at % 2 === 0);
  return Object.fromEntries(names.map((name, at) => [name.toLowerCase(), headers[2 * at + 1]!]));
}
