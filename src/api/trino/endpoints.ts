/**
 * The Trino client protocol, used by the JDBC driver, the CLI, and tools built on them.
 *
 *   POST   /v1/statement            plans a statement, and returns the URL of its first page
 *   GET    /v1/statement?page=…     returns that page and the next URL, or nothing yet
 *   HEAD   /v1/statement?page=…     a heartbeat, which reads no page
 *   DELETE /v1/statement?page=…     cancels the query
 *   DELETE /v1/query/ID             does the same, for the Go and Node.js clients
 *   GET    /v1/info                 returns the version, which clients display
 *
 * Responses have status 200 even if the statement fails. Statements run on the same query service
 * as those of the AWS API (statements.ts).
 */
import { ServiceError } from '../../base/errors.ts';
import { TRINO_STATEMENT_BYTES_MAX } from '../../base/limits/query.ts';
import { systemClock } from '../../host/clock.ts';
import type { BufferedRoute, HttpPage } from '../../http/buffered-route.ts';
import { CATALOG } from '../../query/analyse/api.ts';
import {
  admissionError,
  type EndpointContext,
  type Refusal,
  refusalOf,
  withRetryAfter,
} from '../common/protocol-endpoint.ts';
import { queryIdOf } from '../timestream/forward-to-query-owner.ts';
import { json } from './responses.ts';
import { withCredentials } from './session.ts';
import {
  beginStatement,
  type Call,
  nextPage,
  STATEMENT_PATH,
  TRINO_VERSION,
} from './statements.ts';

const QUERY_PATH = '/v1/query/{id}';
const SIGN_IN =
  'Sign in with an access key as the user and its secret as the password. Clients that send no ' +
  'password by plain HTTP take KEY:SECRET as the user, without a password.\n';
const TOO_LONG =
  `The statement is longer than ${TRINO_STATEMENT_BYTES_MAX} bytes. Send fewer rows with each ` +
  'statement, in pandas with a smaller chunksize.\n';
const NO_QUERY_INFO = {
  status: 501,
  message: 'Query information is not supported. Use SHOW QUERIES or EXPLAIN ANALYZE.',
};

export function trinoRoutes(deps: EndpointContext): readonly BufferedRoute[] {
  const route = (
    method: BufferedRoute['method'],
    path: string,
    response: (call: Call, body: Uint8Array) => HttpPage | Promise<HttpPage>,
  ): BufferedRoute => ({
    method,
    path,
    bodyBytesMax: TRINO_STATEMENT_BYTES_MAX,
    async admit(head) {
      const refusal = await admissionError(withCredentials(head), deps);
      return refusal && counted(refused(refusal));
    },
    async handle(body, requested, signal) {
      const head = withCredentials(requested);
      const caller = await deps.access.callerOf(head);
      const account = deps.forAccount(caller.accountId);
      if (account === undefined) throw new ServiceError('ServiceUnavailableException', 'not ready');
      const { queries, tables, clock } = account;
      return counted(await response({ head, caller, queries, tables, clock, signal }, body));
    },
    formatError: (thrown) => counted(refused(refusalOf(thrown))),
  });
  const counted = (page: HttpPage): HttpPage => {
    deps.metrics.requests.inc({ protocol: 'trino', status: page.status });
    return page;
  };
  return [
    route('POST', STATEMENT_PATH, (call, body) =>
      beginStatement(Buffer.from(body).toString(), call),
    ),
    route('GET', STATEMENT_PATH, (call) =>
      call.head.method === 'HEAD' ? json('') : nextPage(call),
    ),
    route('DELETE', STATEMENT_PATH, (call) =>
      cancel(queryIdOf(call.head.query.get('page') ?? ''), call),
    ),
    route('DELETE', QUERY_PATH, (call) => cancel(call.head.url?.split(/[/?]/)[3] ?? '', call)),
    route('GET', QUERY_PATH, () => refused(NO_QUERY_INFO)),
    INFO,
  ];
}

const INFO: BufferedRoute = {
  method: 'GET',
  path: '/v1/info',
  handle() {
    const nodeVersion = { version: TRINO_VERSION };
    const uptime = `${(systemClock.elapsedMs() / 60_000).toFixed(2)}m`;
    const more = { environment: CATALOG, coordinator: true, starting: false, uptime };
    return json(JSON.stringify({ nodeVersion, ...more }));
  },
};

function cancel(queryId: string, { caller, queries }: Call): HttpPage {
  try {
    queries.cancel(queryId, caller);
  } catch (error) {
    // A query that has already finished needs no cancelling.
    if (!(error instanceof ServiceError)) throw error;
  }
  return { status: 204, contentType: 'text/plain', body: '' };
}

function refused(refusal: Refusal): HttpPage {
  const { status, message } = refusal;
  const page = { status, contentType: 'text/plain; charset=utf-8' };
  if (status === 413) return { ...page, body: TOO_LONG };
  if (status !== 401) return withRetryAfter({ ...page, body: `${message}\n` });
  return { ...page, body: SIGN_IN, headers: { 'WWW-Authenticate': 'Basic realm="Tessera"' } };
}
