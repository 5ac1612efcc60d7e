/** Serves Prometheus's HTTP API below `/prometheus/DATABASE[/TABLE]/api/v1/`. */
import { ServiceError } from '../../base/errors.ts';
import { PROMQL_LENGTH_MAX } from '../../base/limits/promql.ts';
import { QUERY_DURATION_MS_MAX } from '../../base/limits/query.ts';
import type { BufferedRoute, HttpPage, RequestHead } from '../../http/buffered-route.ts';
import { gzipped } from '../../http/gzip.ts';
import { readMetrics } from '../../statements/api.ts';
import {
  admissionError,
  type EndpointContext,
  type Refusal,
  refusalOf,
  withRetryAfter,
} from '../common/protocol-endpoint.ts';
import { checkTenant } from '../common/tenants.ts';
import { LOCATIONS, segmentsOf, tableAt } from './locations.ts';
import { API_CALLS, type ApiCall } from './query-calls.ts';
import { Parameters } from './query-parameters.ts';
import { type Reader, readableRules, requireReadable } from './read-access.ts';

const ERROR_TYPES: Readonly<Record<number, string>> = {
  400: 'bad_data',
  401: 'unauthorized',
  403: 'forbidden',
  404: 'not_found',
  413: 'bad_data',
  422: 'execution',
  503: 'unavailable',
};
const MISPLACED = {
  status: 404,
  message: "Prometheus's API is below /prometheus/DATABASE or /prometheus/DATABASE/TABLE.",
};

const UNKNOWN = { status: 404, message: "This call of Prometheus's API is not supported." };
/** Smaller responses fit into a few packets. */
const GZIP_BYTES_MIN = 4096;

export function promqlRoutes(context: EndpointContext): readonly BufferedRoute[] {
  return (['GET', 'POST'] as const).flatMap((method) => {
    const refusing = (path: string, refusal: Refusal): BufferedRoute => {
      return { method, path, admit: () => errorPage(refusal), handle: () => errorPage(refusal) };
    };
    const known = Object.entries(API_CALLS).flatMap(([name, call]) => [
      ...LOCATIONS.map((location) =>
        routeOf({ method, path: `${location}/${name}` }, call, context),
      ),
      ...['', '/prometheus'].map((prefix) => refusing(`${prefix}/api/v1/${name}`, MISPLACED)),
    ]);
    const others = LOCATIONS.flatMap((location) =>
      [1, 2, 3].map((segments) => refusing(location + '/{any}'.repeat(segments), UNKNOWN)),
    );
    return [...known, ...others];
  });
}

function routeOf(
  route: Pick<BufferedRoute, 'method' | 'path'>,
  call: ApiCall,
  context: EndpointContext,
): BufferedRoute {
  const counted = (page: HttpPage): HttpPage => {
    context.metrics.requests.inc({ protocol: 'promql', status: page.status });
    return page;
  };
  return {
    ...route,
    // A form may need nine bytes for a character.
    bodyBytesMax: 10 * PROMQL_LENGTH_MAX,
    async admit(head) {
      const refusal = await admissionError(head, context);
      return refusal && counted(errorPage(refusal));
    },
    async handle(body, head, signal) {
      const caller = await context.access.callerOf(head);
      const account = context.forAccount(caller.accountId);
      if (account === undefined) throw new ServiceError('ServiceUnavailableException', 'not ready');
      const segments = segmentsOf(route.path, head);
      checkTenant(head, segments.get('{database}')!);
      try {
        const page = await answer(call, segments, new Parameters(body, head), {
          ...account,
          caller,
          signal,
        });
        return counted(await compressed(page, head));
      } catch (error) {
        account.tables.logDenied(error, caller, 'Query');
        throw error;
      }
    },
    formatError: (thrown) => counted(errorPage(refusalOf(thrown))),
  };
}

async function compressed(page: HttpPage, { headers }: RequestHead): Promise<HttpPage> {
  const isAccepted = /\bgzip\b(?!\s*;\s*q=0(?![.\d]*[1-9]))/i.test(
    headers['accept-encoding'] ?? '',
  );
  if (!isAccepted || page.body.length < GZIP_BYTES_MIN) return page;
  const body = await gzipped(typeof page.body === 'string' ? Buffer.from(page.body) : page.body);
  return {
    ...page,
    body,
    headers: { ...page.headers, 'Content-Encoding': 'gzip', Vary: 'Accept-Encoding' },
  };
}

async function answer(
  call: ApiCall,
  segments: ReadonlyMap<string, string>,
  parameters: Parameters,
  reader: Reader,
): Promise<HttpPage> {
  const { catalog, clock } = reader;
  const table = tableAt(segments, catalog);
  requireReadable(table, reader);
  const schema = catalog.findTable(table)?.schema;
  const label = segments.get('{name}') ?? '';
  const rules = () => readableRules(table.database, reader);
  const request = await call({ parameters, nowMs: clock.nowMs(), schema, label, rules });
  if ('data' in request) return jsonPage(200, JSON.stringify({ status: 'success', ...request }));
  const timeoutMs = Math.max(0, parameters.durationMs('timeout', Infinity));
  const timeout = timeoutMs < QUERY_DURATION_MS_MAX ? AbortSignal.timeout(timeoutMs) : undefined;
  const signal = timeout ? AbortSignal.any([timeout, reader.signal()]) : reader.signal();
  const extra = parameters.extraMatchers();
  const selections = request.selections.map((each) => ({
    ...each,
    matchers: [...each.matchers, ...extra],
  }));
  const own = {
    ...reader,
    signal: () => signal,
    ...(timeout && { queueMsMax: QUERY_DURATION_MS_MAX }),
  };
  try {
    return jsonPage(200, await readMetrics({ ...request, selections, table }, own));
  } catch (error) {
    if (timeout?.aborted)
      return errorPage(
        { status: 503, message: 'query timed out in expression evaluation' },
        'timeout',
      );
    const { status, message } = refusalOf(error);
    if (status !== 400) throw error;
    return errorPage({ status: 422, message });
  }
}

function errorPage({ status, message }: Refusal, errorType = ERROR_TYPES[status] ?? 'internal') {
  const body = JSON.stringify({ status: 'error', errorType, error: message });
  return withRetryAfter(jsonPage(status, body));
}

function jsonPage(status: number, body: HttpPage['body']): HttpPage {
  return { status, contentType: 'application/json', body };
}
