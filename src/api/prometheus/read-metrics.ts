/** Has the query service answer a request about a table's metrics, as it runs a statement. */
import { tableResource } from '../../base/caller.ts';
import type { MetricsRequest } from '../../promql/api.ts';
import type { RequestDeps } from '../common/protocol-endpoint.ts';

/** The table of samples when a URL names only a database. */
export const TABLE_DEFAULT = 'prometheus';

export type Reader = Pick<RequestDeps, 'caller' | 'catalog' | 'clock' | 'queries' | 'signal'>;

/** The table itself need not exist, because the first write creates it. */
export function requireReadable(table: MetricsRequest['table'], { caller, catalog }: Reader): void {
  caller.require('timestream:Select', tableResource(table));
  catalog.database(table.database);
}

/** Resolves with the body of the response. The query ends when the signal aborts. */
export async function readMetrics(
  promql: MetricsRequest,
  { queries, caller, signal }: Reader,
): Promise<Uint8Array> {
  const { table, output } = promql;
  // SHOW QUERIES lists this text.
  const sql = `PromQL on ${table.database}.${table.table}: ${'text' in output ? output.text : output.kind}`;
  const request = { sql, promql, caller, signal, insights: false, maxRows: undefined };
  for (let nextToken: string | undefined; ; ) {
    const page = await queries.query({ ...request, nextToken, clientToken: undefined });
    // Pages are empty until the whole result is ready.
    if (page.nextToken === undefined) return page.rows;
    nextToken = page.nextToken;
  }
}
