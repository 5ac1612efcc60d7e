/** UpdateTable: replaces each structure present in the request, and leaves the others unchanged. */

import { tableResource } from '../../../base/caller.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { requireReports } from '../require-reports.ts';
import { NAME } from '../shapes/names.ts';
import { readRequest } from '../shapes/shape.ts';
import { renderTable, TABLE_PROPERTIES, tablePropertiesFrom } from '../shapes/table.ts';
import { addMetrics, TABLE_METRICS } from '../shapes/table-metrics.ts';

const REQUEST = {
  DatabaseName: NAME,
  TableName: NAME,
  ...TABLE_PROPERTIES,
  Metrics: TABLE_METRICS,
};

export function updateTable({ catalog }: Needs<'catalog'>): Handler {
  return async (body, context) => {
    const { DatabaseName, TableName, Metrics, ...properties } = readRequest(body, REQUEST);
    const name = { database: DatabaseName, table: TableName };
    context.caller.require('timestream:UpdateTable', tableResource(name));
    const changes = tablePropertiesFrom(properties);
    requireReports(context.caller, changes.magneticWrites?.rejectedDataLocation?.s3);
    const own = catalog.forAccount(context.accountId);
    const table = await own.updateTable({ ...name, ...changes });
    if (Metrics !== undefined) await addMetrics(own, name, Metrics);
    return stringifyExact({ Table: renderTable(table, context) });
  };
}
