/** DescribeTable: a table's settings. The SQL statement DESCRIBE returns its columns. */
import { tableResource } from '../../../base/caller.ts';
import { stringifyExact } from '../../../http/json.ts';
import type { Handler, Needs } from '../operation.ts';
import { NAME } from '../shapes/names.ts';
import { flag, readRequest } from '../shapes/shape.ts';
import { renderTable } from '../shapes/table.ts';
import { renderMetrics } from '../shapes/table-metrics.ts';

const REQUEST = { DatabaseName: NAME, TableName: NAME, IncludeMetrics: flag };

export function describeTable({ catalog }: Needs<'catalog'>): Handler {
  return async (body, context) => {
    const { DatabaseName: database, TableName: table, IncludeMetrics } = readRequest(body, REQUEST);
    context.caller.require('timestream:DescribeTable', tableResource({ database, table }));
    const own = catalog.forAccount(context.accountId);
    const entry = own.table({ database, table });
    const Metrics = IncludeMetrics ? renderMetrics(own, { database, table }) : undefined;
    const { formerNames, kind } = entry.schema;
    return stringifyExact({
      Table: renderTable(entry, context),
      // An extension for imports, which must know the names that writes still accept.
      ...(formerNames.size > 0 && { FormerColumnNames: Object.fromEntries(formerNames) }),
      ...kind.toDescription(),
      ...(Metrics && { Metrics }),
      // Imports may then retype columns without values, unless a statement has declared them.
      ...(entry.hasUndoneImport && !entry.schema.declaredColumns && { HasUndoneImport: true }),
    });
  };
}
