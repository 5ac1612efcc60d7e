/**
 * The API server for AWS clients: the AWS JSON 1.0 protocol over HTTP (http-server.ts).
 *
 *   POST /  + X-Amz-Target  → check key → read body → verify signature → operation → response
 *   anything else           → the configured routes (health, metrics, console), or 404
 *
 * A gateway forwards everything except the routes to a cluster member (gateway.ts).
 *
 * Invariants: every request gets exactly one response with a request id; no client input can crash
 * the process; a draining server finishes in-flight requests and accepts no new ones.
 *
 * Operations and routes are supplied by the caller; the server knows nothing about them.
 */

import type { IncomingMessage, ServerResponse } from 'node:http';
import type { CallerOf, Claim, KeyGuard } from '../../access/api.ts';
import { ServiceError } from '../../base/errors.ts';
import {
  REMOTE_WRITE_BODY_BYTES_MAX,
  REQUEST_BODY_BYTES_MAX,
  REQUESTS_WITHOUT_TURNS,
  STARTING_RETRY_AFTER_MS,
  UNAUTHENTICATED_BODY_BYTES_MAX,
  WRITES_BEGUN_MAX,
} from '../../base/limits/requests.ts';
import { systemClock } from '../../host/clock.ts';
import { hasTooManyFields, tooManyFields } from '../../host/form.ts';
import type { HttpPage, HttpRoute } from '../../host/http-route.ts';
import { randomId } from '../../host/random-id.ts';
import { type BegunRequest, RequestOrder } from '../../host/request-order.ts';
import { isSentAgain } from '../../host/sent-again.ts';
import { nextTurn, systemTimers } from '../../host/timers.ts';
import type { OwnCertificate } from '../../host/tls/certificate.ts';
import { BodyBuffers } from '../../http/body-buffers.ts';
import { Cancellation } from '../../http/cancellation.ts';
import { claimOf, isForRoot, originOf, signedRequest, targetOf } from '../../http/claim-of.ts';
import { HttpServer, type HttpServerOptions } from '../../http/http-server.ts';
import { inTime } from '../../http/in-time.ts';
import type { MemberResponse } from '../../http/proxy-to-member.ts';
import { decode, discardBody, encodingOf, readBody, readRawBody } from '../../http/read-body.ts';
import {
  CONTENT_TYPE,
  errorResponse,
  REQUEST_ID_LENGTH,
  unknownOperation,
} from '../../http/respond.ts';
import { Router } from '../../http/router.ts';
import type { ServiceEndpoint } from '../../http/service-endpoint.ts';
import type { Principal, SignatureVerifier, SignedRequest } from '../../http/sigv4/sigv4.ts';
import type { Gateway } from './gateway.ts';
import type { Answer, Operation, RequestContext } from './operation.ts';
import { type Reply, sendReply } from './send-reply.ts';
import type { CheckedWrite } from './write-threads/write-threads.ts';

export interface ApiServerOptions extends HttpServerOptions {
  readonly routes: readonly HttpRoute[];
  /** Handles all requests that match no route. If absent, this server handles them. */
  readonly gateway?: Gateway;
  /** Endpoints of other services. */
  readonly serviceEndpoints?: readonly ServiceEndpoint[];
  /** Verifies signatures; undefined if authentication is off (`--auth none`). */
  readonly verifier: SignatureVerifier | undefined;
  /** Absent at a gateway, which verifies no signatures. */
  readonly guard?: KeyGuard;
  readonly callerOf: CallerOf;
  /** The account of an access key, before a signature is verified. */
  readonly accountOf: (accessKeyId: string | undefined) => string;
  readonly defaultRegion: string;
}

const TARGET_PREFIX = 'Timestream_20181101.';
const OWN_SCOPE = '/timestream/aws4_request';
/** A WriteRecords client that sends the first header gets the second in the response. */
const OUTCOMES_WANTED = 'x-tessera-outcomes';
const REPEATED_RECORDS = 'x-tessera-repeated-records';

export class ApiServer {
  readonly #options: ApiServerOptions;
  /** The operations by name; undefined until the server can serve. */
  #operations: ReadonlyMap<string, Operation> | undefined;
  readonly #router: Router;
  readonly #server: HttpServer;
  readonly #cancellable = new Set<Cancellation>();
  readonly #bodies = new BodyBuffers();
  /** Keep WriteRecords requests from delaying all others. */
  readonly #writes = newOrder(WRITES_BEGUN_MAX);
  readonly #others = newOrder();
  /** Operations in flight. */
  #running = 0;
  /** Operations that arrived in this event-loop turn. Short ones may have finished already. */
  #comeNow = 0;

  constructor(options: ApiServerOptions) {
    this.#options = options;
    this.#router = new Router(options.routes);
    this.#server = new HttpServer(options, (request, response) => this.#serve(request, response));
  }

  /** Undefined for plain HTTP. */
  get certificate(): OwnCertificate | undefined {
    return this.#options.certificate;
  }

  /** Listens, and resolves with the actual port (useful when `port` is 0). */
  listen(port: number, host: string): Promise<number> {
    return this.#server.listen(port, host);
  }

  /** Starts serving operations. Until then, they get 503. */
  open(operations: readonly Operation[]): void {
    this.#operations = new Map(operations.map((operation) => [operation.name, operation]));
  }

  /** Stops accepting connections and waits for in-flight requests, until `deadline` aborts them. */
  async drain(deadline: AbortSignal): Promise<void> {
    const giveUp = () => {
      for (const running of this.#cancellable) running.cancel();
      this.#server.closeAllConnections();
    };
    deadline.addEventListener('abort', giveUp, { once: true });
    await this.#server.close();
    deadline.removeEventListener('abort', giveUp);
  }

  #serve(request: IncomingMessage, response: ServerResponse): void {
    response.on('error', destroyIt);
    const { gateway } = this.#options;
    if (!this.#operations && !gateway) {
      // A rejected SDK would retry immediately, three times, and then give up.
      response.setHeader('x-amz-retry-after', STARTING_RETRY_AFTER_MS);
    }
    // This check protects every parser of the query string, in all protocols.
    if (hasTooManyFields(request.url ?? '')) {
      void this.#reject(request, response, tooManyFields());
      return;
    }
    const other = this.#serviceEndpointOf(request);
    if (other !== undefined) {
      void this.#serveOther(other, request, response);
      return;
    }
    if (gateway !== undefined && this.#router.find(request.method, request.url) === undefined) {
      void this.#serveElsewhere(gateway, request, response);
      return;
    }
    const target = request.method === 'POST' && isForRoot(request) ? targetOf(request) : undefined;
    if (target !== undefined) void this.#serveOperation(request, response, target);
    else void this.#serveRoute(request, response);
  }

  async #serveOperation(
    request: IncomingMessage,
    response: ServerResponse,
    target: string,
  ): Promise<void> {
    const { metrics } = this.#options;
    const operation = target.startsWith(TARGET_PREFIX)
      ? this.#operations?.get(target.slice(TARGET_PREFIX.length))
      : undefined;
    const requestId = randomId(REQUEST_ID_LENGTH);
    const startMs = systemClock.elapsedMs();
    metrics.inFlight.inc();
    this.#running++;
    if (this.#comeNow++ === 0) void nextTurn().then(this.#onTurn);
    let status = 200;
    let body: Answer;
    try {
      const running = this.#run(operation, request, { requestId, response });
      const { answerMsMax } = operation ?? {};
      body = await (answerMsMax === undefined ? running : inTime(running, answerMsMax));
    } catch (thrown) {
      const error = errorResponse(thrown);
      status = error.status;
      body = error.body;
      this.#logFailure(thrown, { requestId, operation: operation?.name ?? 'unknown' });
    }
    metrics.inFlight.dec();
    this.#running--;
    const name = operation?.name ?? 'unknown';
    metrics.requests.inc({ operation: name, status });
    metrics.duration.observe({ operation: name }, (systemClock.elapsedMs() - startMs) / 1000);
    this.#send(response, { status, contentType: CONTENT_TYPE, body, requestId });
  }

  async #run(
    operation: Operation | undefined,
    request: IncomingMessage,
    call: { readonly requestId: string; readonly response: ServerResponse },
  ): Promise<Answer> {
    const claim = claimOf(request, call.requestId, 'unknown');
    const account = this.#options.accountOf(claim.accessKeyId);
    const order = operation?.threads === undefined ? this.#others : this.#writes;
    await this.#admit({ claim, account, order }, request);
    const body = await readRawBody(request, this.#bodies);
    let cancellation: Cancellation | undefined;
    let checked: CheckedWrite | undefined;
    let begun: BegunRequest | undefined;
    try {
      if (!this.#operations) throw notReady();
      if (this.#isBusy) {
        const { response } = call;
        const isGone = () => response.destroyed || response.writableEnded;
        begun = await order.enter({ account, bytes: body.raw.length, isGone });
        // Start one request per event-loop turn, so that responses are sent in between.
        void nextTurn().then(begun.next);
      }
      const signed = signedRequest(request, body.raw);
      const encoding = encodingOf(request);
      // A lone request has lower latency on this thread.
      const mayHelp = this.#running > 1 && encoding === undefined;
      const checking = mayHelp ? operation?.threads?.check(signed, account) : undefined;
      // A request that a thread rejects is verified again here, where failures are counted.
      checked = checking && (await checking.catch(() => undefined));
      const principal = checked === undefined ? this.#verify(signed, claim) : checked.principal;
      if (!operation) throw unknownOperation();
      const content = encoding === undefined ? body.raw : await decode(body.raw, encoding);
      const origin = originOf(request, principal?.region ?? this.#options.defaultRegion);
      const caller = await this.#options.callerOf(principal?.accessKeyId, origin);
      return await operation.run(content, {
        requestId: call.requestId,
        caller,
        accountId: caller.accountId,
        region: origin.region,
        address: origin.address,
        scheme: origin.scheme,
        host: request.headers.host ?? '',
        userAgent: request.headers['user-agent'] ?? '',
        signal: () => {
          cancellation ??= new Cancellation(call.response, this.#cancellable);
          return cancellation.signal;
        },
        tellRepeated: repeatedReporter(request, call.response),
        isSentAgain: isSentAgain(request.headers),
        decoded: checked?.decoded,
      } satisfies RequestContext);
    } finally {
      checked?.release();
      cancellation?.end();
      // Queued bodies have reached the old generation, where only a full GC would free them.
      body.release({ isFreed: begun !== undefined && order === this.#writes });
      begun?.leave();
    }
  }

  /** Whether requests take turns. */
  get #isBusy(): boolean {
    return Math.max(this.#running, this.#comeNow) > REQUESTS_WITHOUT_TURNS;
  }

  readonly #onTurn = (): void => {
    this.#comeNow = 0;
  };

  /**
   * Rejects a request before its body is read: if it names no valid access key, if its client has
   * sent many wrong signatures, or if the server is overloaded.
   */
  async #admit(
    { claim, account, order }: { claim: Claim; account: string; order: RequestOrder },
    request: IncomingMessage,
  ): Promise<void> {
    let discarded: Promise<void> | undefined;
    const discard = () => {
      discarded ??= discardBody(request);
      return discarded;
    };
    try {
      this.#checkKey(request, claim);
      const admission = this.#isBusy ? order.admit(account, discard) : undefined;
      if (admission !== undefined) await admission;
    } catch (error) {
      await discard();
      throw error;
    }
  }

  #checkKey({ url = '/', headers }: IncomingMessage, claim: Claim): void {
    const { verifier, guard } = this.#options;
    // The keys of users are not known until the server is ready.
    const check = () => this.#operations && verifier?.checkKey(url, headers.authorization);
    if (guard === undefined) check();
    else guard.watch(claim, check);
  }

  /** Signatures are checked against the system clock. A manual clock only affects data. */
  #verify(signed: SignedRequest, claim: Claim): Principal | undefined {
    const { verifier, guard } = this.#options;
    const verify = () => verifier?.verify(signed, systemClock.nowMs());
    return guard === undefined ? verify() : guard.watch(claim, verify);
  }

  async #serveElsewhere(
    gateway: Gateway,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const { metrics } = this.#options;
    const operation = 'any, at a member';
    const startMs = systemClock.elapsedMs();
    metrics.inFlight.inc();
    let status: number;
    try {
      const answer = await this.#askElsewhere(gateway, request, response);
      status = answer.status;
      if (this.#isLast(response)) response.shouldKeepAlive = false;
      response.writeHead(status, answer.reason, [...answer.headers]).end(answer.body);
    } catch (thrown) {
      const page = errorPage(thrown);
      status = page.status;
      const requestId = randomId(REQUEST_ID_LENGTH);
      this.#logFailure(thrown, { requestId, operation });
      this.#send(response, { ...page, requestId });
    }
    metrics.inFlight.dec();
    metrics.requests.inc({ operation, status });
    metrics.duration.observe({ operation }, (systemClock.elapsedMs() - startMs) / 1000);
  }

  async #askElsewhere(
    gateway: Gateway,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<MemberResponse> {
    const body = await readBody(request, this.#bodies, {
      bytesMax: request.url === '/' ? REQUEST_BODY_BYTES_MAX : REMOTE_WRITE_BODY_BYTES_MAX,
      ownEncoding: request.headers['content-encoding'],
    });
    const cancellation = new Cancellation(response, this.#cancellable);
    try {
      return await gateway.forward({ request, body: body.raw, signal: cancellation.signal });
    } finally {
      cancellation.end();
      body.release();
    }
  }

  #serviceEndpointOf(request: IncomingMessage): ServiceEndpoint | undefined {
    const { serviceEndpoints = [] } = this.#options;
    const { headers, url } = request;
    // Nearly all requests are for operations of the API, which are signed for it.
    if (headers['x-amz-target'] && headers.authorization?.includes(OWN_SCOPE)) return undefined;
    return serviceEndpoints.find((endpoint) => {
      if (endpoint.takes(request)) return true;
      const isRest = headers['x-amz-target'] === undefined && !this.#router.hasPath(url);
      return isRest && endpoint.takesRest?.(request) === true;
    });
  }

  async #serveOther(
    endpoint: ServiceEndpoint,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const { metrics, logger } = this.#options;
    const startMs = systemClock.elapsedMs();
    metrics.inFlight.inc();
    if (this.#isLast(response)) response.setHeader('connection', 'close');
    response.once('close', this.#server.waitFor(request));
    try {
      const { operation, status } = await endpoint.serve(request, response);
      metrics.requests.inc({ operation, status });
      metrics.duration.observe({ operation }, (systemClock.elapsedMs() - startMs) / 1000);
    } catch (err) {
      logger.error({ err }, 'a response failed while it was being sent');
      response.destroy();
    }
    metrics.inFlight.dec();
  }

  async #serveRoute(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const route = this.#router.find(request.method, request.url);
    if (!route) return await this.#reject(request, response, unknownOperation());
    const [path = '/', ...query] = (request.url ?? '/').split('?');
    const requestId = randomId(REQUEST_ID_LENGTH);
    try {
      const page = await this.#page(route, { request, response }, query.join('?'));
      this.#send(response, { ...page, requestId });
    } catch (thrown) {
      this.#logFailure(thrown, { requestId, operation: path.slice(0, 40) });
      this.#send(response, { ...(route.refuse?.(thrown) ?? errorPage(thrown)), requestId });
    }
  }

  /**
   * Responds to a request that reaches no handler. Drains its body so the client can read the
   * response.
   */
  async #reject(request: IncomingMessage, response: ServerResponse, error: Error): Promise<void> {
    const [path = '/'] = (request.url ?? '/').split('?', 1);
    const requestId = randomId(REQUEST_ID_LENGTH);
    this.#logFailure(error, { requestId, operation: path.slice(0, 40) });
    await discardBody(request);
    this.#send(response, { ...errorPage(error), requestId });
  }

  async #page(
    route: HttpRoute,
    { request, response }: { readonly request: IncomingMessage; readonly response: ServerResponse },
    query: string,
  ): Promise<HttpPage> {
    const headers = request.headers as Readonly<Record<string, string | undefined>>;
    const { address, scheme } = originOf(request, '');
    const { method = 'GET', url = '/' } = request;
    const head = { query: new URLSearchParams(query), headers, address, scheme, method, url };
    const refusal = await route.admit?.(head);
    if (refusal !== undefined) {
      await discardBody(request);
      return refusal;
    }
    const { bodyBytesMax, ownEncoding } = route;
    const bytesMax = route.admit === undefined ? UNAUTHENTICATED_BODY_BYTES_MAX : bodyBytesMax;
    const body = await readBody(request, this.#bodies, { bytesMax, ownEncoding });
    const cancellation = new Cancellation(response, this.#cancellable);
    try {
      return await route.handle(body.content, head, () => cancellation.signal);
    } finally {
      cancellation.end();
      body.release();
    }
  }

  #send(response: ServerResponse, answer: Reply): void {
    if (this.#isLast(response)) response.setHeader('connection', 'close');
    sendReply(response, answer);
  }

  /** A draining server closes each connection after its response. */
  #isLast({ headersSent }: ServerResponse): boolean {
    return !this.#server.isListening && !headersSent;
  }

  #logFailure(thrown: unknown, fields: { readonly requestId: string; operation: string }): void {
    const { logger } = this.#options;
    if (thrown instanceof ServiceError && thrown.name !== 'InternalServerException') {
      logger.debug({ ...fields, error: thrown.name }, 'request refused');
    } else {
      logger.error({ ...fields, err: thrown }, 'request failed');
    }
  }
}

function newOrder(underWayMax?: number): RequestOrder {
  const machine = { clock: systemClock, timers: systemTimers };
  return new RequestOrder({ ...machine, ...(underWayMax !== undefined && { underWayMax }) });
}

/** Undefined unless the client requested the number of records that were already stored. */
function repeatedReporter(
  request: IncomingMessage,
  response: ServerResponse,
): RequestContext['tellRepeated'] {
  if (request.headers[OUTCOMES_WANTED] === undefined) return undefined;
  return (records) => response.setHeader(REPEATED_RECORDS, records);
}

function errorPage(thrown: unknown): HttpPage {
  const { status, body } = errorResponse(thrown);
  return { status, contentType: CONTENT_TYPE, body };
}

function notReady(): ServiceError {
  return new ServiceError(
    'ServiceUnavailableException',
    'The server is starting and cannot serve yet; GET /ready tells how far it is.',
  );
}

function destroyIt(this: ServerResponse): void {
  this.destroy();
}
