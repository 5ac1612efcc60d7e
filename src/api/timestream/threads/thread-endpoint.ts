/**
 * The Timestream endpoint of a request thread. It serves the usual WriteRecords and Query calls of
 * SDKs, and forwards all other requests to the main thread's endpoint:
 *
 *   known key → read body → verify signature → operation (thread-operations.ts) → response
 *       └───────────────────────┴──────────────────┴─► forwarded
 */
import { LRUCache } from 'lru-cache';
import { ServiceError } from '../../../base/errors.ts';
import {
  THREAD_BODY_BYTES_MAX,
  THREAD_WRITES_BEGUN_MAX,
  WRONG_SIGNER_FORWARDED_MS,
  WRONG_SIGNERS_MAX,
} from '../../../base/limits/requests.ts';
import { WRITE_RESPONSE_MS_MAX } from '../../../base/limits/write.ts';
import { systemClock } from '../../../host/clock.ts';
import type { BegunRequest } from '../../../host/network/request-order.ts';
import { fencingTokensOf, invocationOf, isSentAgain } from '../../../host/network/sent-again.ts';
import { movableCopy } from '../../../host/threads/thread-messages.ts';
import type { Exchange } from '../../../http/exchange.ts';
import type { HttpRequest } from '../../../http/messages.ts';
import type { DecodedWritesCounter } from '../../../http/metrics.ts';
import { declaredBytes, encodingOf, readRawBody } from '../../../http/read-body.ts';
import { schemeOf, signedRequest } from '../../../http/request-info.ts';
import { CONTENT_TYPE, errorResponse } from '../../../http/respond.ts';
import { withResponseTimeout } from '../../../http/response-timeout.ts';
import type { RouteHandler } from '../../../http/route.ts';
import type { Reply } from '../../../http/send-reply.ts';
import { claimedKey } from '../../../http/sigv4/authorization.ts';
import { type Principal, SignatureVerifier } from '../../../http/sigv4/sigv4.ts';
import type { ExchangeForwarder } from '../../../http/threads/exchange-forwarder.ts';
import { isS3Request } from '../../s3/request-match.ts';
import { RequestTurns } from '../request-turns.ts';
import {
  isSignedForTimestream,
  OUTCOMES_REQUESTED,
  REPEATED_RECORDS,
  TARGET_PREFIX,
} from '../timestream-endpoint.ts';
import type { Sender } from './call-messages.ts';
import type { ThreadOperations } from './thread-operations.ts';

export interface ThreadEndpointOptions {
  readonly operations: ThreadOperations;
  readonly forwarder: Pick<ExchangeForwarder, 'forward'>;
  /** Whether requests need a signature. */
  readonly verifies: boolean;
  readonly defaultRegion: string;
  readonly decodedWrites: DecodedWritesCounter;
}

const WRITE = `${TARGET_PREFIX}WriteRecords`;
const QUERY = `${TARGET_PREFIX}Query`;

export class ThreadEndpoint implements RouteHandler {
  readonly operation = 'unknown';
  readonly #options: ThreadEndpointOptions;
  readonly #verifier: SignatureVerifier | undefined;
  readonly #turns = new RequestTurns(THREAD_WRITES_BEGUN_MAX);
  /** Only the main thread limits wrong signatures, so it gets all requests of these clients. */
  readonly #wrongSigners = new LRUCache<string, true>({
    max: WRONG_SIGNERS_MAX,
    ttl: WRONG_SIGNER_FORWARDED_MS,
  });

  constructor(options: ThreadEndpointOptions) {
    this.#options = options;
    const secretOf = (id: string) => options.operations.keys.get(id)?.secret;
    this.#verifier = options.verifies ? new SignatureVerifier(secretOf) : undefined;
  }

  /** Decides by the request line and the headers. */
  readonly accepts = (request: HttpRequest): boolean => {
    const { method, url, headers } = request;
    const target = headers['x-amz-target'];
    if (method !== 'POST' || url !== '/' || (target !== WRITE && target !== QUERY)) return false;
    if (encodingOf(request) !== undefined) return false;
    if (declaredBytes(request) > THREAD_BODY_BYTES_MAX) return false;
    if (!isSignedForTimestream(request)) {
      return !this.#options.verifies && !headers.authorization && !isS3Request(request);
    }
    if (!this.#options.verifies) return true;
    if (!this.#options.operations.keys.has(keyOf(request))) return false;
    return this.#wrongSigners.size === 0 || !this.#wrongSigners.has(signerOf(request));
  };

  async serve(exchange: Exchange): Promise<Reply | undefined> {
    const isWrite = exchange.request.headers['x-amz-target'] === WRITE;
    exchange.operation = isWrite ? 'WriteRecords' : 'Query';
    let outcome: Reply | Uint8Array;
    this.#turns.arrive();
    try {
      const running = this.#run(exchange, isWrite);
      outcome = await (isWrite ? withResponseTimeout(running, WRITE_RESPONSE_MS_MAX) : running);
    } finally {
      this.#turns.depart();
    }
    if (!(outcome instanceof Uint8Array)) return outcome;
    return await this.#options.forwarder.forward(exchange, outcome);
  }

  /** Resolves with a copy of the body if the request has to be forwarded. */
  async #run(exchange: Exchange, isWrite: boolean): Promise<Reply | Uint8Array> {
    const { request, response } = exchange;
    const queue = isWrite ? 'writes' : 'others';
    const account = this.#options.operations.accountOf(keyOf(request));
    const admission = this.#turns.admit(queue, account, request);
    if (admission !== undefined) await admission;
    const body = await readRawBody(request, exchange.bodies);
    const { raw } = body;
    let begun: BegunRequest | undefined;
    try {
      const isGone = () => response.destroyed || response.writableEnded;
      const turn = this.#turns.enter(queue, { account, bytes: raw.length, isGone });
      begun = turn && (await turn);
      const sender = this.#senderOf(exchange, raw);
      const running =
        sender && (isWrite ? this.#write(exchange, raw, sender) : this.#query(raw, sender));
      return (await running) ?? movableCopy([raw]);
    } finally {
      // Queued bodies have reached the old generation, where only a full GC would free them.
      body.release({ isFreed: begun !== undefined && isWrite });
      begun?.leave();
    }
  }

  async #write(exchange: Exchange, raw: Uint8Array, sender: Sender): Promise<Reply | undefined> {
    const { operations, decodedWrites } = this.#options;
    const { request, response } = exchange;
    const written = await operations.write(raw, sender, {
      isSentAgain: isSentAgain(request.headers),
      invocation: invocationOf(request.headers),
      fencingTokens: fencingTokensOf(request.headers),
      countsRepeated: request.headers[OUTCOMES_REQUESTED] !== undefined,
    });
    decodedWrites.inc({ by: written === undefined ? 'main' : 'thread' });
    if (written === undefined) return undefined;
    const { body = '', error, repeated } = written;
    if (repeated !== undefined && !response.headersSent) {
      response.setHeader(REPEATED_RECORDS, repeated);
    }
    if (error === undefined) return { status: 200, contentType: CONTENT_TYPE, body };
    const failure = errorResponse(new ServiceError(error.name, error.message, error));
    return { status: failure.status, contentType: CONTENT_TYPE, body: failure.body };
  }

  async #query(raw: Uint8Array, sender: Sender): Promise<Reply | undefined> {
    const body = await this.#options.operations.query(raw, sender);
    return body === undefined ? undefined : { status: 200, contentType: CONTENT_TYPE, body };
  }

  /** Returns undefined if the signature is not valid. */
  #senderOf({ request, requestId }: Exchange, body: Uint8Array): Sender | undefined {
    let principal: Principal | undefined;
    try {
      principal = this.#verifier?.verify(signedRequest(request, body), systemClock.nowMs());
    } catch (error) {
      if (!(error instanceof ServiceError)) throw error;
      this.#wrongSigners.set(signerOf(request), true);
      return undefined;
    }
    return {
      accessKeyId: principal?.accessKeyId,
      keysVersion: this.#options.operations.keysVersion,
      region: principal?.region ?? this.#options.defaultRegion,
      address: request.socket.remoteAddress ?? '',
      scheme: schemeOf(request),
      forwardedFor: request.headers['x-forwarded-for']?.toString(),
      requestId,
    };
  }
}

function keyOf({ headers }: HttpRequest): string {
  return claimedKey('/', headers.authorization);
}

function signerOf(request: HttpRequest): string {
  return `${request.socket.remoteAddress} ${keyOf(request)}`;
}
