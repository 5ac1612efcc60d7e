/** Authorizes a request about a table's metrics, or about the rules of its database. */

import { isAllowed, tableResource } from '../../base/caller.ts';
import { ALERT_HISTORY } from '../../base/rows/alert-history.ts';
import type { MetricsRequest } from '../../promql/api.ts';
import type { RequestDeps } from '../common/protocol-endpoint.ts';

export type Reader = Pick<
  RequestDeps,
  'caller' | 'catalog' | 'clock' | 'queries' | 'rules' | 'signal'
>;

/** The table itself need not exist, because the first write creates it. */
export function requireReadable(table: MetricsRequest['table'], { caller, catalog }: Reader): void {
  caller.require('timestream:Select', tableResource(table));
  catalog.database(table.database);
}

/** Returns no rules to a caller who may not read their history, because dashboards ask for them. */
export async function readableRules(database: string, { caller, rules, signal }: Reader) {
  const history = tableResource({ database, table: ALERT_HISTORY });
  if (!isAllowed(caller, 'timestream:Select', history)) return [];
  return await rules.statusOf({ accountId: caller.accountId, database }, signal());
}
