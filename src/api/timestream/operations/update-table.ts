/** UpdateTable: replaces each structure present in the request, and leaves the others unchanged. */

import { tableResource } from '../../../base/caller.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { requireReports } from '../require-reports.ts';
import { NAME } from '../shapes/names.ts';
import { readRequest } from '../shapes/shape.ts';
import { renderTable, TABLE_PROPERTIES, tablePropertiesFrom } from '../shapes/table.ts';

const REQUEST = { DatabaseName: NAME, TableName: NAME, ...TABLE_PROPERTIES };

export function updateTable({ catalog }: Needs<'catalog'>): Handler {
  return async (body, context) => {
    const { DatabaseName, TableName, ...properties } = readRequest(body, REQUEST);
    const resource = tableResource({ database: DatabaseName, table: TableName });
    context.caller.require('timestream:UpdateTable', resource);
    const changes = tablePropertiesFrom(properties);
    requireReports(context.caller, changes.magneticWrites?.rejectedDataLocation?.s3);
    const table = await catalog.forAccount(context.accountId).updateTable({
      database: DatabaseName,
      table: TableName,
      ...changes,
    });
    return stringifyExact({ Table: renderTable(table, context) });
  };
}
