/**
 * The route shared by non-AWS protocols. It rejects requests without an access key, returns 503
 * until the server is ready, and formats every response for its protocol.
 *
 *   admit (access, readiness)  →  body  →  write  →  response  |  error
 */

import type { Caller } from '../../base/caller.ts';
import { ServiceError, type ServiceErrorName } from '../../base/errors.ts';
import { RETRY_AFTER_SECONDS } from '../../base/limits/requests.ts';
import type { AccountCatalog } from '../../catalog/api.ts';
import type { Clock } from '../../host/clock.ts';
import { fencingTokensOf, isSentAgain } from '../../host/network/sent-again.ts';
import type { BufferedRoute, HttpPage, RequestHead } from '../../http/buffered-route.ts';
import type { RequestHeaders } from '../../http/route.ts';
import type { RuleScheduler } from '../../jobs/api.ts';
import type { QueryService } from '../../statements/api.ts';
import type { Access } from './access.ts';
import type { EndpointMetrics } from './metrics.ts';
import type { NameRecounts } from './name-recounts.ts';
import type { RequestIdentities, RequestIdentity } from './request-identities.ts';
import type { BatchTarget } from './write-body.ts';
import type { WriteQueue, WriteQueues } from './write-queues.ts';
import { type Noun, WriteReport } from './write-report.ts';

/** The dependencies of a write, for the request's account. Available once the server is ready. */
export interface EndpointDeps extends Pick<BatchTarget, 'ingest' | 'tables'> {
  readonly identities: RequestIdentities;
  readonly queues: WriteQueues;
  readonly names: NameRecounts;
  readonly clock: Clock;
  readonly catalog: AccountCatalog;
  readonly queries: QueryService;
  readonly rules: Pick<RuleScheduler, 'statusOf'>;
}

export interface RequestDeps extends EndpointDeps {
  readonly caller: Caller;
  /** Returns a signal that is aborted when the client disconnects. */
  readonly signal: () => AbortSignal;
  readonly isSentAgain: boolean;
  readonly fencingTokens: string;
  readonly identity: RequestIdentity;
  readonly queue: WriteQueue;
}

export interface EndpointContext {
  readonly access: Access;
  readonly metrics: EndpointMetrics;
  /** Returns the dependencies for an account; undefined while the server is starting. */
  readonly forAccount: (accountId: string) => EndpointDeps | undefined;
}

/** Formats a failure as a response. */
export interface Refusal {
  readonly status: number;
  readonly message: string;
}

export interface ProtocolEndpoint {
  readonly protocol: 'line_protocol' | 'remote_write' | 'remote_read' | 'otlp';
  readonly path: string;
  readonly bodyBytesMax: number;
  readonly ownEncoding?: string;
  readonly noun: Noun;
  /** Rejects a request whose headers show that its body cannot be read. */
  refusesHead?(head: RequestHead): Refusal | undefined;
  /** Whether the server supplies the time of a row. Absent if the protocol requires all times. */
  readonly lacksTimes?: (body: Uint8Array) => Promise<boolean>;
  /** Performs the write, or returns a page for a read request. Failures throw ServiceError. */
  write(body: Uint8Array, head: RequestHead, deps: RequestDeps): Promise<WriteReport | HttpPage>;
  /** The response when everything is stored; by default a status without a body. */
  success?(report: WriteReport, request: RequestHeaders): HttpPage;
  /** `report` is present if the request was read, but some of its records were not stored. */
  failure(rejection: Refusal, report: WriteReport | undefined, request: RequestHeaders): HttpPage;
}

const STATUS: Partial<Record<ServiceErrorName, number>> = {
  AccessDeniedException: 403,
  ResourceNotFoundException: 404,
  RequestEntityTooLargeException: 413,
  // Clients of these protocols retry after 503, but some drop the request after 429.
  ThrottlingException: 503,
  ServiceUnavailableException: 503,
  InternalServerException: 500,
};
const NO_CONTENT: HttpPage = { status: 204, contentType: 'text/plain', body: '' };
const UNAVAILABLE = 503;

/** Rejects a request before its body is read, if it has no valid key or the server is starting. */
export async function admissionError(
  head: RequestHead,
  deps: EndpointContext,
): Promise<Refusal | undefined> {
  const { access, forAccount } = deps;
  try {
    if (!access.allows(head)) return { status: 401, message: 'unauthorized access' };
  } catch (error) {
    return refusalOf(error);
  }
  // These clients cannot discover another cell. After 503 they keep their data and retry.
  if (access.belongsElsewhere(head)) {
    return { status: UNAVAILABLE, message: 'another cell serves this account' };
  }
  const { accountId } = await access.callerOf(head);
  if (forAccount(accountId) !== undefined) return undefined;
  return { status: UNAVAILABLE, message: 'the server is starting' };
}

export function endpointRoute(endpoint: ProtocolEndpoint, deps: EndpointContext): BufferedRoute {
  const { metrics } = deps;
  const { protocol, lacksTimes } = endpoint;
  const counted = (page: HttpPage): HttpPage => {
    metrics.requests.inc({ protocol, status: page.status });
    return page;
  };
  const refused = (rejection: Refusal, request: RequestHeaders, report?: WriteReport): HttpPage =>
    counted(withRetryAfter(endpoint.failure(rejection, report, request)));
  return {
    method: 'POST',
    path: endpoint.path,
    bodyBytesMax: endpoint.bodyBytesMax,
    ...(endpoint.ownEncoding !== undefined && { ownEncoding: endpoint.ownEncoding }),
    async admit(head, isGone) {
      const rejection = (await admissionError(head, deps)) ?? endpoint.refusesHead?.(head);
      if (rejection !== undefined) return refused(rejection, head);
      if (protocol === 'remote_read') return undefined;
      const { accountId } = await deps.access.callerOf(head);
      try {
        await deps.forAccount(accountId)?.queues.forRequest(head).admit(accountId, { isGone });
        return undefined;
      } catch (error) {
        return refused(refusalOf(error), head);
      }
    },
    async handle(body, head, signal) {
      const caller = await deps.access.callerOf(head);
      const account = deps.forAccount(caller.accountId);
      if (account === undefined) throw new ServiceError('ServiceUnavailableException', 'not ready');
      const queue = account.queues.forRequest(head);
      const fencingTokens = fencingTokensOf(head.headers);
      const request = {
        caller,
        signal,
        queue,
        isSentAgain: isSentAgain(head.headers),
        fencingTokens,
      };
      const sent = {
        target: `${caller.accountId} ${head.url}`,
        body,
        fencingTokens,
        signal,
        isSentAgain: request.isSentAgain,
        lacksTimes: lacksTimes && (() => lacksTimes(body)),
      };
      return await account.identities.attempt(sent, async (identity) => {
        const writing = endpoint.write(body, head, { ...account, ...request, identity });
        const report = await writing.catch((error) => {
          account.tables.logDenied(error, caller);
          throw error;
        });
        if (!(report instanceof WriteReport)) return counted(report);
        count(metrics, protocol, report);
        const delay = account.ingest.delayResponse(body.length);
        if (delay !== undefined) await delay;
        if (report.failed === 0) return counted(endpoint.success?.(report, head) ?? NO_CONTENT);
        return refused({ status: 400, message: report.text(endpoint.noun) }, head, report);
      });
    },
    formatError: (thrown, request) => refused(refusalOf(thrown), request),
  };
}

export function refusalOf(thrown: unknown): Refusal {
  if (!(thrown instanceof ServiceError)) return { status: 500, message: 'internal error' };
  return { status: STATUS[thrown.name] ?? 400, message: thrown.message };
}

export function withRetryAfter(page: HttpPage): HttpPage {
  if (page.status !== UNAVAILABLE) return page;
  return { ...page, headers: { ...page.headers, 'Retry-After': `${RETRY_AFTER_SECONDS}` } };
}

function count({ records }: EndpointMetrics, protocol: string, report: WriteReport): void {
  for (const outcome of ['stored', 'malformed', 'rejected', 'skipped'] as const) {
    if (report[outcome] > 0) records.inc({ protocol, outcome }, report[outcome]);
  }
}
