/**
 * Serves the whole result of a query in one response, as an Arrow IPC stream or a Parquet file.
 *
 *   GET  /v1/query?format=arrow&sql=…
 *   POST /v1/query?format=parquet        the body is the statement
 *
 *   check the key → read the body → verify the signature → stream-result.ts
 *
 * Statements run on the same query service as those of the AWS API, and errors have its format.
 * Both methods are read-only, so no link or form can change data, and a gateway may retry them.
 */
import { ServiceError } from '../../base/errors.ts';
import { QUERY_STRING_BYTES_MAX } from '../../base/limits/query.ts';
import { type HttpPage, headOf, type RequestHead } from '../../http/buffered-route.ts';
import type { Exchange } from '../../http/exchange.ts';
import { decode, discardBody, encodingOf, readRawBody } from '../../http/read-body.ts';
import { errorResponse } from '../../http/respond.ts';
import type { Route, RouteHandler } from '../../http/route.ts';
import { type EndpointContext, withRetryAfter } from '../common/protocol-endpoint.ts';
import { RESULTS_PATH, type ResultRequest, resultRequestOf } from './result-request.ts';
import { streamResult } from './stream-result.ts';

const SIGN_IN: HttpPage = {
  ...errorPage(
    new ServiceError(
      'UnrecognizedClientException',
      'Send a valid access key: with Basic authentication, as "Authorization: Token KEY:SECRET", ' +
        'or as a SigV4 signature.',
    ),
  ),
  status: 401,
  headers: { 'WWW-Authenticate': 'Basic realm="Tessera"' },
};

/** The size of a result is unknown until its query has run, so HEAD has nothing to report. */
const NO_HEAD: HttpPage = {
  status: 405,
  contentType: 'text/plain',
  body: '',
  headers: { Allow: 'GET, POST' },
};

export function resultRoutes(deps: EndpointContext): readonly Route[] {
  const count = (status: number): void => deps.metrics.requests.inc({ protocol: 'query', status });
  const handler: RouteHandler = {
    async serve(exchange) {
      const rejection = await serve(exchange, deps);
      count(rejection?.status ?? 200);
      return rejection;
    },
    formatError(thrown) {
      const page = errorPage(thrown);
      count(page.status);
      return page;
    },
  };
  return (['GET', 'POST'] as const).map((method) => ({ method, path: RESULTS_PATH, handler }));
}

/** Resolves with undefined if it has sent a result. */
async function serve(exchange: Exchange, deps: EndpointContext): Promise<HttpPage | undefined> {
  const { access } = deps;
  const head = headOf(exchange);
  if (head.method === 'HEAD') return NO_HEAD;
  const request = await authenticatedRequest(exchange, head, deps);
  if (request === undefined) return SIGN_IN;
  if (access.belongsElsewhere(head)) {
    throw new ServiceError('InvalidEndpointException', 'Another cell serves this account.');
  }
  let caller = await access.callerOf(head);
  const account = deps.forAccount(caller.accountId);
  if (account === undefined) {
    throw new ServiceError('ServiceUnavailableException', 'The server is starting.');
  }
  const currentCaller = async () => {
    if (access.isRevoked(head)) {
      throw new ServiceError('AccessDeniedException', 'The access key has been revoked.');
    }
    caller = await access.callerOf(head);
    return caller;
  };
  try {
    await streamResult(exchange, request, { queries: account.queries, caller, currentCaller });
    return undefined;
  } catch (error) {
    account.tables.logDenied(error, caller, 'Query');
    throw error;
  }
}

/** Resolves with undefined if the request has no valid secret. Throws for a wrong signature. */
async function authenticatedRequest(
  { request, bodies }: Exchange,
  head: RequestHead,
  { access }: EndpointContext,
): Promise<ResultRequest | undefined> {
  let isAdmitted = false;
  try {
    rejectCrossOrigin(head);
    isAdmitted = access.admits(head);
  } finally {
    if (!isAdmitted) await discardBody(request);
  }
  if (!isAdmitted) return undefined;
  const body = await readRawBody(request, bodies, QUERY_STRING_BYTES_MAX);
  try {
    const { raw } = body;
    if (!access.allows(head, raw)) return undefined;
    const encoding = encodingOf(request);
    const content = encoding ? await decode(raw, encoding, QUERY_STRING_BYTES_MAX) : raw;
    return resultRequestOf(head, content);
  } finally {
    body.release();
  }
}

/**
 * A page of another origin cannot read a result. It could still make a browser run queries with
 * cached credentials, or with none under `--auth none`, and learn about the data by timing them.
 */
function rejectCrossOrigin({ headers }: RequestHead): void {
  const site = headers['sec-fetch-site'];
  if (site === undefined || site === 'same-origin' || site === 'none') return;
  throw new ServiceError('AccessDeniedException', 'Pages of other origins may not send queries.');
}

function errorPage(thrown: unknown): HttpPage {
  const { status, body } = errorResponse(thrown);
  return withRetryAfter({ status, contentType: 'application/json', body });
}
