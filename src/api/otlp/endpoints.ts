/**
 * The OpenTelemetry protocol over HTTP (OTLP/HTTP):
 *
 *   POST /v1/metrics                                        protobuf or JSON, plain or gzip
 *   POST /v1/traces, /v1/logs, /v1development/profiles      unsupported
 *
 * Exporters append these paths to a base URL, which therefore cannot have a query string. The
 * parameters `db` and `create` can be sent as the headers X-Tessera-Db and X-Tessera-Create instead.
 */

import { OTLP_BODY_BYTES_MAX } from '../../base/limits/requests.ts';
import type { BufferedRoute, HttpPage, RequestHead } from '../../http/buffered-route.ts';
import type { RequestHeaders, Route, RouteHandler } from '../../http/route.ts';
import { SAMPLE_RULES } from '../../ingest/api.ts';
import { type Destination, destinationOf } from '../common/destination.ts';
import { MetricExtras } from '../common/metric-extras.ts';
import {
  type ProtocolEndpoint,
  type Refusal,
  type RequestDeps,
  refusalOf,
  withRetryAfter,
} from '../common/protocol-endpoint.ts';
import { checkUnscoped } from '../common/tenants.ts';
import { requireTable, writeBody } from '../common/write-body.ts';
import type { WriteReport } from '../common/write-report.ts';
import { protobufFromJson } from './json-request.ts';
import { MetricsReader } from './metrics-reader.ts';
import { PointReport } from './point-report.ts';
import {
  JSON_TYPE,
  mediaTypeOf,
  PROTOBUF,
  partialSuccessPage,
  statusPage,
  successPage,
  UNIMPLEMENTED,
} from './responses.ts';
import { SeriesCache } from './series-finder.ts';
import { SeriesStarts } from './series-starts.ts';

const METRICS_PATH = '/v1/metrics';
const OTHER_SIGNALS = {
  traces: '/v1/traces',
  logs: '/v1/logs',
  profiles: '/v1development/profiles',
};
const DATABASE_DEFAULT = 'otel';
export const TABLE_DEFAULT = 'metrics';

export function otlpEndpoint(): ProtocolEndpoint {
  const cache = new SeriesCache();
  return {
    protocol: 'otlp',
    noun: 'data point',
    path: METRICS_PATH,
    bodyBytesMax: OTLP_BODY_BYTES_MAX,
    refusesHead,
    write: (body, head, deps) => write(body, head, deps, cache),
    success: (_, head) => successPage(head),
    failure,
  };
}

/** These return 404 instead of 501, because some exporters retry after every status from 500 on. */
export function otherSignalRoutes(): readonly BufferedRoute[] {
  return Object.entries(OTHER_SIGNALS).map(([signal, path]) => {
    const message = `OTLP ${signal} are not supported. Tessera stores only metrics (${METRICS_PATH}).`;
    const reject = (head: RequestHead): HttpPage =>
      statusPage({ status: 404, code: UNIMPLEMENTED, message }, head);
    return { method: 'POST', path, admit: reject, handle: (_, head) => reject(head) };
  });
}

export function otherMethodRoutes(): readonly BufferedRoute[] {
  const reject = (head: RequestHead): HttpPage => ({
    ...statusPage(
      { status: 405, code: UNIMPLEMENTED, message: 'Metrics are sent with POST.' },
      head,
    ),
    headers: { Allow: 'POST' },
  });
  return (['GET', 'DELETE'] as const).map((method) => ({
    method,
    path: METRICS_PATH,
    admit: reject,
    handle: (_, head) => reject(head),
  }));
}

/** Makes a gateway report its own failures as OTLP clients expect them. */
export function otlpGatewayRoute(proxy: RouteHandler): Route {
  const handler: RouteHandler = {
    ...(proxy.operation !== undefined && { operation: proxy.operation }),
    serve: (exchange) => proxy.serve(exchange),
    formatError: (thrown, request) => withRetryAfter(statusPage(refusalOf(thrown), request)),
  };
  return { method: 'POST', path: METRICS_PATH, handler };
}

async function write(
  body: Uint8Array,
  head: RequestHead,
  deps: RequestDeps,
  cache: SeriesCache,
): Promise<WriteReport> {
  const destination = destinationIn(head);
  const { database, table = TABLE_DEFAULT, creates } = destination;
  checkUnscoped(head, database);
  requireTable(deps.caller, { database, table });
  const content =
    mediaTypeOf(head) === JSON_TYPE
      ? await protobufFromJson(body)
      : Buffer.from(body.buffer, body.byteOffset, body.length);
  await deps.tables.needDatabase(destination, deps.caller);
  const report = new PointReport();
  const request = { ...SAMPLE_RULES, bytes: content.length, database, table, creates, report };
  const { id, schema } = deps.catalog.findTable(request) ?? {};
  const extras = new MetricExtras();
  const starts = new SeriesStarts(extras, id);
  const pass = () =>
    writeBody(
      request,
      deps,
      (writer) =>
        new MetricsReader({ body: content, schema, writer, report, extras, starts }, cache),
    );
  const { hasMore, damage } = await pass();
  report.hasStoredTotals = true;
  if (hasMore) await pass();
  extras.markers = extras.markers.filter(({ position }) => !report.isRejected(position));
  await extras.store(request, deps, ({ position, value, series }, reason) => {
    // NaN is the usual quantile of an empty summary, and losing it has never failed a point.
    if (typeof value === 'number' && !series.form.names.includes('quantile'))
      report.reject(position, reason, true);
  });
  starts.commit(id ?? deps.catalog.findTable(request)?.id, report);
  if (damage !== undefined) throw damage;
  report.finish();
  if (report.failed > 0) deps.names.recountIfFull({ database, table }, deps.caller);
  return report;
}

/** The URL takes precedence, because an exporter's headers are often shared by all its signals. */
function destinationIn({ query, headers }: RequestHead): Destination {
  const location = query.get('db') ?? headers['x-tessera-db'];
  const create = query.get('create') ?? headers['x-tessera-create'];
  const parameters = new URLSearchParams(create === undefined ? {} : { create });
  if (location === undefined) return destinationOf(DATABASE_DEFAULT, parameters, 'all');
  return destinationOf(location, parameters);
}

function refusesHead(head: RequestHead): Refusal | undefined {
  const type = mediaTypeOf(head);
  if (type === PROTOBUF || type === JSON_TYPE) return undefined;
  return {
    status: 415,
    message: `Content-Type must be ${PROTOBUF} or ${JSON_TYPE}, not '${type}'`,
  };
}

/** A request of which every point is rejected fails, because some exporters ignore the body of a 200. */
function failure(refusal: Refusal, report: WriteReport | undefined, head: RequestHeaders) {
  if (report === undefined || report.stored + report.skipped === 0) {
    return statusPage(refusal, head);
  }
  return partialSuccessPage(report.failed, refusal.message, head);
}
