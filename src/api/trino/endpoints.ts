/**
 * The Trino client protocol, used by the JDBC driver, the CLI, and tools built on them.
 *
 *   POST   /v1/statement            plans a statement, and returns the URL of its first page
 *   GET    /v1/statement?page=…     returns that page and the next URL, or nothing yet
 *   DELETE /v1/statement?page=…     cancels the query
 *   GET    /v1/info                 returns the version, which clients display
 *
 * Responses have status 200 even if the statement fails. Statements run on the same query service
 * as those of the AWS API.
 */
import type { Caller } from '../../base/caller.ts';
import { ServiceError } from '../../base/errors.ts';
import { QUERY_STRING_BYTES_MAX } from '../../base/limits/query.ts';
import { TRINO_CALL_WAIT_MS_MAX } from '../../base/limits/requests.ts';
import { randomId } from '../../host/random-id.ts';
import type { BufferedRoute, HttpPage, RequestHead } from '../../http/buffered-route.ts';
import { CATALOG, type SqlType } from '../../query/analyse/api.ts';
import type { QueryResult, QueryService } from '../../query/execute/api.ts';
import {
  admissionError,
  type EndpointContext,
  type EndpointDeps,
  type Refusal,
  refusalOf,
  withRetryAfter,
} from '../common/protocol-endpoint.ts';
import { described } from './described.ts';
import { errorNamed, queryError, TrinoError } from './errors.ts';
import { encoded, type Session, sessionOf, withCredentials } from './session.ts';
import { orderOf } from './session-statement.ts';
import { trinoType } from './types.ts';
import { updateMembers, updateTypeOf } from './update-type.ts';

const PATH = '/v1/statement';
const UNAVAILABLE = 503;
/** The version reported to clients. Some use it for feature detection. */
const TRINO_VERSION = '479';
const SIGN_IN =
  'Sign in with an access key as the user and its secret as the password. Clients that send no ' +
  'password by plain HTTP take KEY:SECRET as the user, without a password.\n';

interface Call {
  readonly head: RequestHead;
  readonly caller: Caller;
  readonly queries: QueryService;
  readonly tables: EndpointDeps['tables'];
  readonly signal: () => AbortSignal;
}

/** The inputs to a response other than the query service's pages. */
interface QueryResponse {
  readonly id: string;
  readonly columns?: readonly object[];
  /** The rows as JSON, without the enclosing brackets. */
  readonly data?: Uint8Array | undefined;
  readonly nextUri?: string | undefined;
  readonly state: 'RUNNING' | 'FINISHED' | 'FAILED';
  readonly progress?: number;
  readonly bytesScanned?: number;
  readonly updateType?: string;
  readonly updateCount?: number;
  readonly error?: object;
}

export function trinoRoutes(deps: EndpointContext): readonly BufferedRoute[] {
  const route = (
    method: BufferedRoute['method'],
    response: (body: Uint8Array, call: Call) => Promise<HttpPage>,
  ): BufferedRoute => ({
    method,
    path: PATH,
    bodyBytesMax: QUERY_STRING_BYTES_MAX,
    async admit(head) {
      const refusal = await admissionError(withCredentials(head), deps);
      return refusal && counted(refused(refusal));
    },
    async handle(body, requested, signal) {
      const head = withCredentials(requested);
      const caller = await deps.access.callerOf(head);
      const account = deps.forAccount(caller.accountId);
      if (account === undefined) throw new ServiceError('ServiceUnavailableException', 'not ready');
      const { queries, tables } = account;
      const page = response(body, { head, caller, queries, tables, signal }).catch((thrown) => {
        // Clients retry after 503, and report any other error to the user.
        return refusalOf(thrown).status === UNAVAILABLE
          ? refused(refusalOf(thrown))
          : failed(thrown);
      });
      return counted(await page);
    },
    formatError: (thrown) => counted(refused(refusalOf(thrown))),
  });
  const counted = (page: HttpPage): HttpPage => {
    deps.metrics.requests.inc({ protocol: 'trino', status: page.status });
    return page;
  };
  return [route('POST', begin), route('GET', next), route('DELETE', end), INFO];
}

const INFO: BufferedRoute = {
  method: 'GET',
  path: '/v1/info',
  handle() {
    const nodeVersion = { version: TRINO_VERSION };
    const more = { environment: CATALOG, coordinator: true, starting: false, uptime: '1.00m' };
    return json(JSON.stringify({ nodeVersion, ...more }));
  },
};

/**
 * Some clients ignore the first response, so an error is encoded in the next URL and returned with
 * the second.
 */
async function begin(body: Uint8Array, call: Call): Promise<HttpPage> {
  try {
    return await planned(body, call);
  } catch (thrown) {
    call.tables.logDenied(thrown, call.caller, 'Query');
    if (refusalOf(thrown).status === UNAVAILABLE) throw thrown;
    const { errorName, message } = queryError(thrown);
    const address = new URLSearchParams({ error: errorName, message }).toString();
    if (address.length > ERROR_ADDRESS_CHARS_MAX) throw thrown;
    const nextUri = `${originOf(call.head)}${PATH}?${address}`;
    return respond({ id: randomId(QUERY_ID_LENGTH), nextUri, state: 'RUNNING', progress: 0 });
  }
}

/** Longer URLs may be rejected in transit. */
const ERROR_ADDRESS_CHARS_MAX = 4000;

async function planned(body: Uint8Array, call: Call): Promise<HttpPage> {
  const session = sessionOf(call.head);
  const order = orderOf(Buffer.from(body).toString('utf8'), session);
  switch (order.kind) {
    case 'run': {
      const { sql } = order;
      return await page(call, {
        session,
        sql,
        nextToken: undefined,
        updateType: updateTypeOf(sql),
      });
    }
    case 'describe': {
      const found = await described(order, { ...call, schema: session.schema });
      const columns = Object.entries(found.columns).map(([name, kind]) =>
        columnOf(name, { kind }, true),
      );
      const data = Buffer.from(JSON.stringify(found.rows).slice(1, -1));
      return respond({ id: randomId(QUERY_ID_LENGTH), columns, data, state: 'FINISHED' });
    }
    case 'changed': {
      const { updateType } = order;
      const columns = [columnOf('result', { kind: 'boolean' }, true)];
      const id = randomId(QUERY_ID_LENGTH);
      const headers = Object.entries(order.headers).map(([name, value]) => [
        `${session.prefix}${name}`,
        value,
      ]);
      const data = Buffer.from('[true]');
      const page = respond({ id, columns, data, state: 'FINISHED', updateType });
      return { ...page, headers: Object.fromEntries(headers) };
    }
  }
}

const QUERY_ID_LENGTH = 26;

async function next(_body: Uint8Array, call: Call): Promise<HttpPage> {
  const { query } = call.head;
  const error = query.get('error');
  if (error !== null) throw new TrinoError(errorNamed(error), query.get('message') ?? '');
  const session = { ...sessionOf(call.head), hasPreciseTimes: !query.has('short') };
  const updateType = query.get('update') ?? undefined;
  return await page(call, { session, sql: '', nextToken: query.get('page') ?? '', updateType });
}

async function end(_body: Uint8Array, { head, caller, queries }: Call): Promise<HttpPage> {
  const [queryId = ''] = Buffer.from(head.query.get('page') ?? '', 'base64url')
    .toString('latin1')
    .split('.');
  try {
    queries.cancel(queryId, caller);
  } catch (error) {
    // A query that has already finished needs no cancelling.
    if (!(error instanceof ServiceError)) throw error;
  }
  return { status: 204, contentType: 'text/plain', body: '' };
}

interface PageRequest {
  readonly session: Session;
  /** Empty for a further page. */
  readonly sql: string;
  readonly nextToken: string | undefined;
  /** It travels in the URL of the next page, which any member of a cluster may receive. */
  readonly updateType: string | undefined;
}

async function page(call: Call, request: PageRequest): Promise<HttpPage> {
  const { session, sql, nextToken } = request;
  const { head, caller, queries, signal } = call;
  const found = await queries.query({
    sql,
    caller,
    nextToken,
    signal,
    insights: false,
    maxRows: undefined,
    ...(head.address !== undefined && { sentBy: { address: head.address } }),
    // A client that lost its connection requests the same page again.
    clientToken: nextToken,
    schema: session.schema,
    encoding: session.hasPreciseTimes ? 'trino' : 'trino-millis',
    waitMs: nextToken === undefined ? 0 : TRINO_CALL_WAIT_MS_MAX,
  });
  try {
    return respond(responseOf(found, head, request));
  } finally {
    found.release?.();
  }
}

function responseOf(found: QueryResult, head: RequestHead, request: PageRequest): QueryResponse {
  const { columns, rows, nextToken, queryId } = found;
  const { updateType, session } = request;
  const isPrecise = session.hasPreciseTimes;
  const flags = (isPrecise ? '' : '&short') + (updateType ? `&update=${encoded(updateType)}` : '');
  return {
    id: queryId,
    columns: columns.map(({ name, type }) => columnOf(name, type, isPrecise)),
    data: rows.length === 0 ? undefined : rows,
    nextUri: nextToken && `${originOf(head)}${PATH}?page=${nextToken}${flags}`,
    ...updateMembers(updateType, found),
    state: nextToken === undefined ? 'FINISHED' : 'RUNNING',
    progress: found.progressPercentage,
    bytesScanned: found.bytesScanned,
  };
}

function columnOf(name: string, type: SqlType, isPrecise: boolean): object {
  const { name: written, signature } = trinoType(type, isPrecise);
  return { name, type: written, typeSignature: signature };
}

/** The address by which the client has reached the server, perhaps through a proxy. */
function originOf({ headers, scheme = 'http' }: RequestHead): string {
  return `${scheme}://${headers['x-forwarded-host'] ?? headers['host'] ?? ''}`;
}

function respond({ id, columns, data, ...members }: QueryResponse): HttpPage {
  const { state, progress = 100, bytesScanned = 0, ...rest } = members;
  const isRunning = state === 'RUNNING';
  const stats = {
    state,
    queued: false,
    scheduled: true,
    nodes: 1,
    progressPercentage: progress,
    totalSplits: 1,
    queuedSplits: 0,
    runningSplits: Number(isRunning),
    completedSplits: Number(!isRunning),
    cpuTimeMillis: 0,
    wallTimeMillis: 0,
    queuedTimeMillis: 0,
    elapsedTimeMillis: 0,
    processedRows: 0,
    peakMemoryBytes: 0,
    processedBytes: bytesScanned,
    physicalInputBytes: bytesScanned,
    spilledBytes: 0,
  };
  const head = JSON.stringify({ id, infoUri: 'about:blank', columns }).slice(0, -1);
  const tail = JSON.stringify({ ...rest, stats, warnings: [] }).slice(1);
  if (data === undefined) return json(`${head},${tail}`);
  return json(Buffer.concat([Buffer.from(`${head},"data":[`), data, Buffer.from(`],${tail}`)]));
}

function failed(thrown: unknown): HttpPage {
  return respond({ id: randomId(QUERY_ID_LENGTH), state: 'FAILED', error: queryError(thrown) });
}

function refused(refusal: Refusal): HttpPage {
  const { status, message } = refusal;
  const page = { status, contentType: 'text/plain; charset=utf-8' };
  if (status !== 401) return withRetryAfter({ ...page, body: `${message}\n` });
  return { ...page, body: SIGN_IN, headers: { 'WWW-Authenticate': 'Basic realm="Tessera"' } };
}

function json(body: HttpPage['body']): HttpPage {
  return { status: 200, contentType: 'application/json', body };
}
