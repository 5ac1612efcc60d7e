/** Serves Prometheus's HTTP API below `/prometheus/DATABASE[/TABLE]/api/v1/`. */
import { ServiceError, validation } from '../../base/errors.ts';
import { PROMQL_LENGTH_MAX } from '../../base/limits/promql.ts';
import { QUERY_DURATION_MS_MAX } from '../../base/limits/query.ts';
import type { BufferedRoute, HttpPage, RequestHead } from '../../http/buffered-route.ts';
import {
  admissionError,
  type EndpointContext,
  type Refusal,
  refusalOf,
  withRetryAfter,
} from '../common/protocol-endpoint.ts';
import { TABLE_DEFAULT as OTLP_TABLE } from '../otlp/endpoints.ts';
import { API_CALLS, type ApiCall } from './query-calls.ts';
import { Parameters } from './query-parameters.ts';
import { type Reader, readMetrics, requireReadable, TABLE_DEFAULT } from './read-metrics.ts';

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

export function promqlRoutes(context: EndpointContext): readonly BufferedRoute[] {
  const misplaced = () => errorPage(MISPLACED);
  return Object.entries(API_CALLS).flatMap(([name, call]) =>
    (['GET', 'POST'] as const).flatMap((method) => [
      ...['{database}', '{database}/{table}'].map((location) =>
        routeOf({ method, path: `/prometheus/${location}/api/v1/${name}` }, call, context),
      ),
      ...['', '/prometheus'].map((prefix) => {
        return { method, path: `${prefix}/api/v1/${name}`, admit: misplaced, handle: misplaced };
      }),
    ]),
  );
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
      try {
        return counted(
          await answer(call, segments, new Parameters(body, head), { ...account, caller, signal }),
        );
      } catch (error) {
        account.tables.logDenied(error, caller, 'Query');
        throw error;
      }
    },
    formatError: (thrown) => counted(errorPage(refusalOf(thrown))),
  };
}

/** Returns the segments of a request's path by those of its route. */
function segmentsOf(pattern: string, { url = '' }: RequestHead): ReadonlyMap<string, string> {
  const segments = url.split('?')[0]!.split('/');
  try {
    return new Map(pattern.split('/').map((name, at) => [name, decodeURIComponent(segments[at]!)]));
  } catch {
    throw validation('The path has an invalid percent-encoding.');
  }
}

async function answer(
  call: ApiCall,
  segments: ReadonlyMap<string, string>,
  parameters: Parameters,
  reader: Reader,
): Promise<HttpPage> {
  const { catalog, clock } = reader;
  const database = segments.get('{database}')!;
  const usual = [TABLE_DEFAULT, OTLP_TABLE].find((name) =>
    catalog.findTable({ database, table: name }),
  );
  const table = { database, table: segments.get('{table}') ?? usual ?? TABLE_DEFAULT };
  requireReadable(table, reader);
  const schema = catalog.findTable(table)?.schema;
  const label = segments.get('{name}') ?? '';
  const request = call({ parameters, nowMs: clock.nowMs(), schema, label });
  if ('data' in request) return jsonPage(200, JSON.stringify({ status: 'success', ...request }));
  const timeoutMs = Math.max(0, parameters.durationMs('timeout', Infinity));
  const timeout = timeoutMs < QUERY_DURATION_MS_MAX ? AbortSignal.timeout(timeoutMs) : undefined;
  const signal = timeout ? AbortSignal.any([timeout, reader.signal()]) : reader.signal();
  try {
    return jsonPage(
      200,
      await readMetrics({ ...request, table }, { ...reader, signal: () => signal }),
    );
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
