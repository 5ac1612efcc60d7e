/**
 * Proxies client requests to healthy members, and their responses back.
 *
 *   choose a member ──► forward ──► complete response ────────────────────► the client
 *        ▲                 ├─ not delivered, or the member is starting ───┐
 *        │                 └─ member failed: is it safe to retry? ────────┤
 *        └───────────────────────────────────────────────────────── yes ──┴── no ──► an error
 *
 * Writes go to ingest members and queries to query members. A request goes to the other kind only
 * if none of them responds at all, so that an overload of one kind does not spread to the other.
 *
 * A client that disconnects and retries is routed to the member that is still running its query.
 *
 * A write that has failed is remembered, so that the client's retry revokes its attempts, and is
 * recognized by them on any member (api/common/unfinished-requests.ts).
 *
 * Small devices send line protocol and disconnect without waiting for the response. Such a request
 * is still delivered to one member.
 *
 * Arrow and Parquet results are relayed as they arrive, and are not retried once they have begun.
 *
 * A gateway does no authentication or authorization. It has neither keys nor policies; members
 * verify signatures.
 */

import { LRUCache } from 'lru-cache';
import { ServiceError } from '../../base/errors.ts';
import {
  FORWARDED_CALL_MS_MAX,
  GATEWAY_BREAKS_MAX,
  SHARD_WATCH_MS,
} from '../../base/limits/cluster.ts';
import { QUERY_DURATION_MS_MAX, QUERY_RETURN_MS_MAX } from '../../base/limits/query.ts';
import {
  REMOTE_WRITE_BODY_BYTES_MAX,
  REQUEST_BODY_BYTES_MAX,
  SMALL_WRITE_BYTES_MAX,
} from '../../base/limits/requests.ts';
import { WRITE_RESPONSE_MS_MAX } from '../../base/limits/write.ts';
import { type Member, type MemberChoice, newAttempt } from '../../cluster/api.ts';
import type { Clock } from '../../host/clock.ts';
import type { Outgoing } from '../../host/network/outgoing.ts';
import { FENCING_TOKENS, isSentAgain, withAttemptTimes } from '../../host/network/sent-again.ts';
import type { Timers } from '../../host/timers.ts';
import type { Exchange } from '../../http/exchange.ts';
import type { HttpRequest } from '../../http/messages.ts';
import type { GatewayMetrics } from '../../http/metrics.ts';
import { type MemberResponse, type Outcome, proxyToMember } from '../../http/proxy-to-member.ts';
import { encodingOf, readBody } from '../../http/read-body.ts';
import { pathOf } from '../../http/request-info.ts';
import { unknownOperation } from '../../http/respond.ts';
import type { RouteHandler } from '../../http/route.ts';
import { RequestTimes } from '../common/request-times.ts';
import { UnfinishedRequests } from '../common/unfinished-requests.ts';
import { hasLineWithoutTime } from '../influx/missing-times.ts';
import { RESULTS_PATH } from '../results/result-request.ts';
import { relayResponse } from '../results/streamed-response.ts';
import { isIdempotent } from './idempotency.ts';
import { namedTableOf } from './named-table.ts';
import { isLineProtocol, isMetricsWrite, workloadOf } from './workload.ts';

export interface GatewayOptions {
  readonly members: MemberChoice;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly outgoing: Outgoing;
  readonly metrics: GatewayMetrics;
}

interface Call {
  readonly request: HttpRequest;
  readonly body: Uint8Array;
  /** Aborted when the response is no longer needed. */
  readonly signal: AbortSignal;
}

interface Attempts {
  /** Lines without a time of their own get this one, in every attempt. */
  readonly firstMicros: number;
  revoked: string;
}

/** The path prefix of member-to-member routes. */
const MEMBER_PATHS = '/member/';
/**
 * Only the member that has built an Iceberg snapshot has its files. A client that refreshes a table
 * keeps reading files at the member that it first loaded the table from.
 */
const ICEBERG_TABLE = /^\/v1\/namespaces\/[^/]+\/tables\/[^/]+/;
const OK = 200;
const THROTTLED = 429;
const SERVER_ERROR = 500;
const UNAVAILABLE = 503;
/** The API allows 128 characters. The bound matters because tokens of any caller are remembered. */
const CLIENT_TOKEN = /"ClientToken"\s*:\s*"([^"]{1,128})"/;
const LOAD_STREAM = /"Stream"\s*:\s*"(\w{1,64})"/;
/** A request names its stream within this many bytes. */
const STREAM_NAMED_BYTES = 1024;
/** Maximum number of remembered calls whose clients have disconnected. */
const DISCONNECTED_MAX = 10_000;

export class Gateway implements RouteHandler {
  readonly operation = 'any, at a member';
  readonly #options: GatewayOptions;
  /** The member URL of each call whose client has disconnected, by ClientToken. */
  readonly #disconnected = new LRUCache<string, string>({
    max: DISCONNECTED_MAX,
    ttl: QUERY_RETURN_MS_MAX,
  });
  /** The attempts of each write that its client may retry. */
  readonly #unfinished: UnfinishedRequests<Attempts>;
  readonly #times: RequestTimes;

  constructor(options: GatewayOptions) {
    this.#options = options;
    this.#unfinished = new UnfinishedRequests(options.clock);
    this.#times = new RequestTimes(options.clock);
  }

  async serve(exchange: Exchange): Promise<undefined> {
    const { request } = exchange;
    const body = await readBody(request, exchange.bodies, {
      bytesMax: request.url === '/' ? REQUEST_BODY_BYTES_MAX : REMOTE_WRITE_BODY_BYTES_MAX,
      ownEncoding: request.headers['content-encoding'],
    });
    const cancellation = exchange.newCancellation();
    try {
      const proxied = await this.forward({ request, body: body.raw, signal: cancellation.signal });
      await relayResponse(proxied, exchange, cancellation.signal);
    } finally {
      cancellation.end();
      body.release();
    }
  }

  /** Throws ServiceUnavailableException if no member responds. */
  async forward(call: Call): Promise<MemberResponse> {
    const { request, body, signal } = call;
    const none = { firstMicros: this.#times.nextMicros(), revoked: '' };
    const hasId = request.headers['amz-sdk-invocation-id'] !== undefined;
    if (hasId || workloadOf(request) !== 'ingest') return await this.#attempt(call, none);
    const sent = {
      target: `${request.url}`,
      body,
      isSentAgain: isSentAgain(request.headers),
      lacksTimes: async () =>
        isLineProtocol(request) && (await hasLineWithoutTime(body, encodingOf(request))),
    };
    const attempts = (await this.#unfinished.take(sent)) ?? none;
    let isAnswered = false;
    try {
      const response = await this.#attempt(call, attempts);
      isAnswered =
        response.status < SERVER_ERROR && response.status !== THROTTLED && !signal.aborted;
      return response;
    } finally {
      if (!isAnswered && attempts.revoked !== '') this.#unfinished.add(sent, attempts);
    }
  }

  /** Adds each attempt that has reached a member to `attempts`. */
  async #attempt(call: Call, attempts: Attempts): Promise<MemberResponse> {
    const { members, clock, timers } = this.#options;
    if (call.request.url?.startsWith(MEMBER_PATHS)) throw unknownOperation();
    const untilMs = clock.elapsedMs() + WRITE_RESPONSE_MS_MAX;
    const stream = streamOf(call);
    const table = members.hasRoles && !stream ? namedTableOf(call.request, call.body) : undefined;
    const affinity = stream ?? ICEBERG_TABLE.exec(pathOf(call.request))?.[0];
    const route = { workload: workloadOf(call.request), table, affinity };
    const tried = new Set<string>();
    let lastRejection: MemberResponse | undefined;
    let breaks = 0;
    let earlier = this.#earlier(call);
    let mustDeliver = outlivesClient(call);
    while (mustDeliver || !call.signal.aborted) {
      let member = earlier ?? members.choose(tried, route);
      if (lastRejection === undefined) member ??= members.choose(tried);
      earlier = undefined;
      if (member === undefined) {
        if (lastRejection !== undefined) return lastRejection;
        if (clock.elapsedMs() > untilMs) throw unavailable('No member of the cluster answers.');
        await timers.sleep(SHARD_WATCH_MS);
        tried.clear();
        continue;
      }
      tried.add(member.url);
      const attempt = newAttempt(attempts.revoked);
      const tokens = withAttemptTimes(attempt.tokens, attempts.firstMicros, clock.nowMs());
      const outcome = await this.#send(member, call, tokens);
      // Even a member that has responded may have given up on rows that it forwarded.
      if (outcome !== 'unreached') attempts.revoked = attempt.revoke(attempts.revoked);
      mustDeliver &&= outcome === 'unreached';
      if (call.signal.aborted) this.#remember(call, member);
      if (typeof outcome === 'object') {
        if (outcome.status === OK && table !== undefined) members.accepted(member, table);
        if (outcome.status !== UNAVAILABLE || clock.elapsedMs() > untilMs) return outcome;
        lastRejection = outcome;
      } else if (outcome !== 'unreached') {
        if (outcome === 'broken') breaks += 1;
        if (!isIdempotent(call.request, call.body) || breaks === GATEWAY_BREAKS_MAX) throw lost();
      }
      members.avoid(member);
    }
    throw new ServiceError('RequestAbortedException', 'The client has hung up.');
  }

  #remember(call: Call, { url }: Member): void {
    const token = clientTokenOf(call);
    if (token !== undefined) this.#disconnected.set(token, url);
  }

  /** The member that handled the same call before, if it is still live. */
  #earlier(call: Call): Member | undefined {
    if (this.#disconnected.size === 0) return undefined;
    const url = this.#disconnected.get(clientTokenOf(call) ?? '');
    if (url === undefined) return undefined;
    const others = new Set<string>();
    for (;;) {
      const member = this.#options.members.choose(others);
      if (member === undefined || member.url === url) return member;
      others.add(member.url);
    }
  }

  async #send(member: Member, call: Call, fencingTokens: string): Promise<Outcome | 'silent'> {
    const { request, body, signal } = call;
    const { members, timers, outgoing, metrics } = this.#options;
    const isRetryable = isIdempotent(request, body);
    // The member may be closing a keep-alive connection right now, which would leave it unknown
    // whether the request was received.
    const use = isRetryable ? 'kept' : 'single';
    const isStreamed = pathOf(request) === RESULTS_PATH;
    const memberCall = {
      body,
      outgoing,
      use,
      isStreamed,
      added: [FENCING_TOKENS, fencingTokens],
    } as const;
    const { outcome, hangUp, hangUpOnceSent } = proxyToMember(member.url, request, memberCall);
    let isSilent = false;
    const giveUp = (): void => {
      isSilent = true;
      hangUp();
    };
    // A silent member may just be busy, so keep waiting if the request cannot be retried.
    const end = members.begin(member, isRetryable ? giveUp : () => {});
    const cancel = timers.after(
      isRetryable ? deadlineMsOf(request) : WRITE_RESPONSE_MS_MAX,
      giveUp,
    );
    const onAbort = outlivesClient(call) ? hangUpOnceSent : hangUp;
    if (signal.aborted) onAbort();
    signal.addEventListener('abort', onAbort, { once: true });
    const found = await outcome;
    signal.removeEventListener('abort', onAbort);
    cancel();
    // A stream is broken off, too, if its member becomes silent.
    if (typeof found === 'object' && found.stream) found.stream.once('close', end);
    else end();
    const result = isSilent && found === 'broken' ? 'silent' : found;
    if (!signal.aborted) metrics.requested.inc({ outcome: nameOf(result) });
    return result;
  }
}

/**
 * Returns how long a member that answers its probes may take to respond. The connection of one
 * request can fail while all others work. Other queries than Query calls respond only at their end.
 */
function deadlineMsOf(request: HttpRequest): number {
  const isCall = /\.(WriteRecords|Query)$/.test(String(request.headers['x-amz-target']));
  const isBrief = isCall || isLineProtocol(request) || isMetricsWrite(request);
  return FORWARDED_CALL_MS_MAX + (isBrief ? 0 : QUERY_DURATION_MS_MAX);
}

/** Whether the request is delivered even if its client has disconnected. */
function outlivesClient({ request, body }: Call): boolean {
  return body.length <= SMALL_WRITE_BYTES_MAX && isLineProtocol(request);
}

/** All requests of a LoadColumns stream have to reach the member that holds its rows. */
function streamOf({ request, body }: Call): string | undefined {
  if (!String(request.headers['x-amz-target']).endsWith('.LoadColumns')) return undefined;
  return LOAD_STREAM.exec(
    Buffer.from(body.subarray(0, STREAM_NAMED_BYTES)).toString('latin1'),
  )?.[1];
}

function clientTokenOf({ body }: Call): string | undefined {
  const token = CLIENT_TOKEN.exec(Buffer.from(body).toString('latin1'))?.[1];
  // The token is copied, because a substring would keep the whole body in memory.
  return token && Buffer.from(token).toString();
}

function nameOf(outcome: Outcome | 'silent'): string {
  if (typeof outcome === 'string') return outcome;
  return outcome.status === UNAVAILABLE ? 'unavailable' : 'answered';
}

function lost(): ServiceError {
  return unavailable(
    'The member that had the request does not answer. It may have been carried out: look before ' +
      'it is repeated.',
  );
}

function unavailable(message: string): ServiceError {
  return new ServiceError('ServiceUnavailableException', message);
}
