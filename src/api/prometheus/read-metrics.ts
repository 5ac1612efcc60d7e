/** Authorizes and answers a request about a table's metrics. */

import { tableResource } from '../../base/caller.ts';
import type { MetricsRequest } from '../../promql/api.ts';
import { metricsResponse } from '../../statements/api.ts';
import type { RequestDeps } from '../common/protocol-endpoint.ts';
import { withViewSeries } from './view-series.ts';

export type Reader = Pick<RequestDeps, 'caller' | 'catalog' | 'clock' | 'queries' | 'signal'>;

/** The table itself need not exist, because the first write creates it. */
export function requireReadable(table: MetricsRequest['table'], { caller, catalog }: Reader): void {
  caller.require('timestream:Select', tableResource(table));
  catalog.database(table.database);
}

/** Resolves with the body of the response. The query ends when the signal aborts. */
export async function readMetrics(
  request: MetricsRequest,
  reader: Reader & { readonly queueMsMax?: number },
): Promise<Uint8Array> {
  return await metricsResponse(reader.queries, await withViewSeries(request, reader), reader);
}
