/** Classifies the requests of all protocols, so that a gateway can route them by members' roles. */
import type { Workload } from '../../cluster/api.ts';
import type { HttpRequest } from '../../http/messages.ts';
import { isS3Request } from '../s3/request-match.ts';
import { operationOf } from './operations/table.ts';

const LINE_PROTOCOL_PATHS = /^\/(write|api\/v2\/write|api\/v3\/write_lp)(\?|$)/;
/** Prometheus remote write and OTLP. */
const METRICS_PATHS = /^\/((prometheus\/[^?]+\/)?api\/v1(\/prom)?\/write|v1\/metrics)(\?|$)/;
/** Prometheus remote read. The rest of /v1 is Trino, streamed results and the Iceberg catalog. */
const QUERY_PATHS = /^\/(api\/v1(\/prom)?\/read(\?|$)|v1\/|prometheus\/.+\/api\/v1\/)/;

/**
 * Returns undefined for a request that is cheap for any member, such as a change to the catalog.
 */
export function workloadOf(request: HttpRequest): Workload | undefined {
  const { method, url = '', headers } = request;
  const target = headers['x-amz-target'];
  if (target !== undefined) return operationOf(String(target))?.workload;
  // Uploads are mostly the files of batch loads, and downloads the results of UNLOAD.
  if (isS3Request(request)) return method === 'GET' || method === 'HEAD' ? 'query' : 'ingest';
  if (isLineProtocol(request) || isMetricsWrite(request)) return 'ingest';
  return QUERY_PATHS.test(url) ? 'query' : undefined;
}

export function isLineProtocol({ url = '' }: HttpRequest): boolean {
  return LINE_PROTOCOL_PATHS.test(url);
}

export function isMetricsWrite({ url = '' }: HttpRequest): boolean {
  return METRICS_PATHS.test(url);
}
