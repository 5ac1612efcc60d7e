/** QueryInsights, in requests and responses. */
import { type ArnScope, type TableEntry, tableArn } from '../../../catalog/api.ts';
import type { JsonObject } from '../../../http/json.ts';
import type { QueryInsights } from '../../../query/execute/api.ts';
import { choice, required, structure } from './shape.ts';

export const QUERY_INSIGHTS = structure({
  Mode: required(choice(['ENABLED_WITH_RATE_CONTROL', 'DISABLED'])),
});

export function renderQueryInsights(insights: QueryInsights, scope: ArnScope): JsonObject {
  const { tables, space, time, output, unloaded } = insights;
  const arnOf = ({ database, name }: ScannedTable) => tableArn(scope, database, name);
  return {
    QuerySpatialCoverage: space && {
      Max: {
        Value: space.value,
        TableArn: arnOf(space.table),
        PartitionKey: [partitionKeyName(space.table)],
      },
    },
    QueryTemporalRange: time && { Max: { Value: time.value, TableArn: arnOf(time.table) } },
    QueryTableCount: tables,
    OutputRows: output.rows,
    OutputBytes: output.bytes,
    ...(unloaded && {
      UnloadPartitionCount: unloaded.partitions,
      UnloadWrittenRows: unloaded.rows,
      UnloadWrittenBytes: unloaded.bytes,
    }),
  };
}

type ScannedTable = Pick<TableEntry, 'database' | 'name' | 'partitionKey'>;

function partitionKeyName({ partitionKey }: ScannedTable): string {
  return partitionKey.kind === 'measure' ? 'measure_name' : partitionKey.name;
}
