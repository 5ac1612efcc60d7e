/**
 * The endpoint of the Timestream API, which uses the AWS JSON 1.0 protocol:
 *
 *   POST /  + X-Amz-Target  → check key → read body → verify signature → operation → response
 *
 * The operations are supplied by the caller (operations/table.ts).
 */

import type { CallerOf, Claim, KeyGuard } from '../../access/api.ts';
import { ServiceError } from '../../base/errors.ts';
import { WRITES_BEGUN_MAX } from '../../base/limits/requests.ts';
import { systemClock } from '../../host/clock.ts';
import type { BegunRequest } from '../../host/network/request-order.ts';
import { fencingTokensOf, invocationOf, isSentAgain } from '../../host/network/sent-again.ts';
import type { Cancellation } from '../../http/cancellation.ts';
import type { Exchange } from '../../http/exchange.ts';
import type { HttpRequest } from '../../http/messages.ts';
import { decode, discardBody, encodingOf, readRawBody } from '../../http/read-body.ts';
import { claimOf, isForRoot, originOf, signedRequest, targetOf } from '../../http/request-info.ts';
import { CONTENT_TYPE, unknownOperation } from '../../http/respond.ts';
import { withResponseTimeout } from '../../http/response-timeout.ts';
import type { RouteHandler } from '../../http/route.ts';
import type { Reply, ReplyBody } from '../../http/send-reply.ts';
import { hashInBackground } from '../../http/sigv4/body-hash.ts';
import type { Principal, SignatureVerifier, SignedRequest } from '../../http/sigv4/sigv4.ts';
import type { Operation, RequestContext } from './operation.ts';
import { RequestTurns } from './request-turns.ts';

export interface TimestreamEndpointOptions {
  /** Verifies signatures; undefined if authentication is off (`--auth none`). */
  readonly verifier: SignatureVerifier | undefined;
  /** Absent at a worker, which verifies no signatures. */
  readonly guard?: KeyGuard | undefined;
  readonly callerOf: CallerOf;
  /** The account of an access key, before a signature is verified. */
  readonly accountOf: (accessKeyId: string | undefined) => string;
  readonly defaultRegion: string;
}

export const TARGET_PREFIX = 'Timestream_20181101.';
const SIGNATURE_SCOPE = '/timestream/aws4_request';
/** A WriteRecords client that sends the first header gets the second in the response. */
export const OUTCOMES_REQUESTED = 'x-tessera-outcomes';
export const REPEATED_RECORDS = 'x-tessera-repeated-records';

/** Whether a request is a POST to the root that names an operation, however it is signed. */
export function isTimestreamCall(request: HttpRequest): boolean {
  return request.method === 'POST' && isForRoot(request) && targetOf(request) !== undefined;
}

/** Whether the headers name an operation and have a signature for Timestream, as those of SDKs do. */
export function isSignedForTimestream({ headers }: HttpRequest): boolean {
  return !!headers['x-amz-target'] && headers.authorization?.includes(SIGNATURE_SCOPE) === true;
}

export class TimestreamEndpoint implements RouteHandler {
  readonly operation = 'unknown';
  /** The writes that request threads pass on take the same turns. */
  readonly turns = new RequestTurns(WRITES_BEGUN_MAX);
  readonly #options: TimestreamEndpointOptions;
  /** The operations by their X-Amz-Target; undefined until the server can serve. */
  #operations: ReadonlyMap<string | undefined, Operation> | undefined;

  constructor(options: TimestreamEndpointOptions) {
    this.#options = options;
  }

  get isOpen(): boolean {
    return this.#operations !== undefined;
  }

  /** Starts serving operations. Until then, they get 503. */
  open(operations: readonly Operation[]): void {
    this.#operations = new Map(operations.map((each) => [TARGET_PREFIX + each.name, each]));
  }

  async serve(exchange: Exchange): Promise<Reply> {
    const operation = this.#operations?.get(targetOf(exchange.request));
    if (operation !== undefined) exchange.operation = operation.name;
    this.turns.arrive();
    try {
      const running = this.#run(operation, exchange);
      const limitMs = operation?.responseMsMax;
      const body = await (limitMs === undefined ? running : withResponseTimeout(running, limitMs));
      return { status: 200, contentType: CONTENT_TYPE, body };
    } finally {
      this.turns.depart();
    }
  }

  async #run(operation: Operation | undefined, exchange: Exchange): Promise<ReplyBody> {
    const { request, response, requestId } = exchange;
    const claim = claimOf(request, requestId, 'unknown');
    const account = this.#options.accountOf(claim.accessKeyId);
    const queue = operation?.queue ?? 'others';
    const admission = this.#checkKey(request, claim) ?? this.turns.admit(queue, account, request);
    if (admission !== undefined) await admission;
    const body = await readRawBody(request, exchange.bodies);
    let cancellation: Cancellation | undefined;
    let begun: BegunRequest | undefined;
    try {
      if (!this.#operations) throw notReady();
      const isGone = () => response.destroyed || response.writableEnded;
      const turn = this.turns.enter(queue, { account, bytes: body.raw.length, isGone });
      begun = turn && (await turn);
      const signed = signedRequest(request, body.raw);
      const hashing = this.#options.verifier && hashInBackground(body.raw);
      const principal = this.#verify(
        hashing === undefined ? signed : { ...signed, bodyHash: await hashing },
        claim,
      );
      const encoding = encodingOf(request);
      if (!operation) throw unknownOperation();
      const content = encoding === undefined ? body.raw : await decode(body.raw, encoding);
      const origin = originOf(request, principal?.region ?? this.#options.defaultRegion);
      const caller = await this.#options.callerOf(principal?.accessKeyId, origin);
      return await operation.run(content, {
        requestId,
        caller,
        accountId: caller.accountId,
        region: origin.region,
        address: origin.address,
        scheme: origin.scheme,
        host: request.headers.host ?? '',
        userAgent: request.headers['user-agent'] ?? '',
        signal: () => {
          cancellation ??= exchange.newCancellation();
          return cancellation.signal;
        },
        reportRepeated: repeatedReporter(exchange),
        isSentAgain: isSentAgain(request.headers),
        invocation: invocationOf(request.headers),
        fencingTokens: fencingTokensOf(request.headers),
      } satisfies RequestContext);
    } finally {
      cancellation?.end();
      // Queued bodies have reached the old generation, where only a full GC would free them.
      body.release({ isFreed: begun !== undefined && queue === 'writes' });
      begun?.leave();
    }
  }

  /**
   * Rejects a request before its body is read, if it names no valid access key or if its client has
   * sent many wrong signatures. Returns undefined for any other request.
   */
  #checkKey(request: HttpRequest, claim: Claim): Promise<never> | undefined {
    const { url = '/', headers } = request;
    const { verifier, guard } = this.#options;
    // The keys of users are not known until the server is ready.
    const check = () => this.#operations && verifier?.checkKey(url, headers.authorization);
    try {
      if (guard === undefined) check();
      else guard.watch(claim, check);
      return undefined;
    } catch (error) {
      return discardBody(request).then(() => Promise.reject(error));
    }
  }

  /** Signatures are checked against the system clock. A manual clock only affects data. */
  #verify(signed: SignedRequest, claim: Claim): Principal | undefined {
    const { verifier, guard } = this.#options;
    const verify = () => verifier?.verify(signed, systemClock.nowMs());
    return guard === undefined ? verify() : guard.watch(claim, verify);
  }
}

/** Undefined unless the client requested the number of records that were already stored. */
function repeatedReporter({ request, response }: Exchange): RequestContext['reportRepeated'] {
  if (request.headers[OUTCOMES_REQUESTED] === undefined) return undefined;
  return (records) => response.setHeader(REPEATED_RECORDS, records);
}

function notReady(): ServiceError {
  return new ServiceError(
    'ServiceUnavailableException',
    'The server is starting and cannot serve yet; GET /ready tells how far it is.',
  );
}
