/** Has the query service answer a request about a table's metrics, as it runs a statement. */

import { PROMQL_QUEUE_MS_DEFAULT } from '../../base/limits/promql.ts';
import type { Clock } from '../../host/clock.ts';
import type { MetricsRequest } from '../../promql/api.ts';
import { withAlertSeries } from './alert-series.ts';
import type { QueryRequest, QueryService } from './query-service.ts';
import { type SeriesReader, withViewSeries } from './view-series.ts';

/** Like metricsResponse(), but the request may also read views, lookup tables and ALERTS. */
export async function readMetrics(
  request: MetricsRequest,
  reader: SeriesReader & Pick<QueryRequest, 'queueMsMax'> & { readonly clock: Clock },
): Promise<Uint8Array> {
  const complete = await withAlertSeries(await withViewSeries(request, reader), reader);
  return await metricsResponse(reader.queries, complete, reader);
}

/** Resolves with the body of the response. The query ends when the signal aborts. */
export async function metricsResponse(
  queries: QueryService,
  promql: MetricsRequest,
  {
    caller,
    signal,
    queueMsMax = PROMQL_QUEUE_MS_DEFAULT,
  }: Pick<QueryRequest, 'caller' | 'queueMsMax'> & { readonly signal: () => AbortSignal },
): Promise<Uint8Array> {
  const { table, output } = promql;
  // SHOW QUERIES lists this text.
  const sql = `PromQL on ${table.database}.${table.table}: ${'text' in output ? output.text : output.kind}`;
  const request = { sql, promql, caller, signal, queueMsMax, insights: false, maxRows: undefined };
  for (let nextToken: string | undefined; ;) {
    const page = await queries.query({ ...request, nextToken, clientToken: undefined });
    // Pages are empty until the whole result is ready.
    if (page.nextToken === undefined) return page.rows;
    nextToken = page.nextToken;
  }
}
