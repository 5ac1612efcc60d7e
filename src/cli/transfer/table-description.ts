/** Reads what is needed to create a table again elsewhere, and to store its rows there exactly. */
import type { TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import type { TimestreamWriteClient } from '@aws-sdk/client-timestream-write';
import { TableKind } from '../../catalog/api.ts';
import type { Mapping, MeasureColumn, TableColumn } from '../../import/api.ts';
import type { TableName } from '../demo/write.ts';
import type { TableSettings } from './export-manifest.ts';
import { readMetrics } from './table-metrics.ts';
import { findTable, qualified, rowsOf, tableHistory } from './target-table.ts';

export interface DescribedServer {
  readonly query: TimestreamQueryClient;
  readonly write: TimestreamWriteClient;
  /** If true, the requests that only Tessera understands are not sent. */
  readonly isAmazon: boolean;
}

export async function readSettings(
  { query, write, isAmazon }: DescribedServer,
  name: TableName,
): Promise<TableSettings> {
  const table = await findTable(write, name);
  const kind = TableKind.fromDescription(isAmazon ? {} : await tableHistory(write, name));
  const created = kind.isPlain
    ? undefined
    : await rowsOf(query, `SHOW CREATE TABLE ${qualified(name)}`);
  const statement = created?.[0]?.[0] ?? '';
  // A compatible server other than Tessera may refuse the request for a table's metrics.
  const unlessRefused = (error: Error) => {
    if (error.name !== 'ValidationException') throw error;
    return undefined;
  };
  return {
    ...(created && { ...kind.toJson(), definition: statement.slice(statement.indexOf('(')) }),
    retention: table?.RetentionProperties,
    magneticWrites: table?.MagneticStoreWriteProperties,
    schema: table?.Schema,
    metrics: isAmazon ? undefined : await readMetrics(write, name).catch(unlessRefused),
  };
}

/**
 * Returns the mapping for files that were exported from a table. A lookup table has no `timeColumn`.
 * `nameInFile` is needed if the files name the columns differently.
 */
export function exactMapping(
  { table }: TableName,
  columns: readonly TableColumn[],
  timeColumn: string | undefined,
  nameInFile = (name: string) => name,
): Mapping {
  const dimensions = columns.filter(({ isDimension }) => isDimension);
  const measures = columns.filter(({ isDimension }) => !isDimension);
  return {
    ...(timeColumn !== undefined && { time: { column: nameInFile(timeColumn), format: 'iso' } }),
    dimensions: Object.fromEntries(dimensions.map(({ name }) => [name, nameInFile(name)])),
    measureName: timeColumn === undefined ? { value: table } : nameInFile('measure_name'),
    measures: Object.fromEntries(
      measures.map(({ name, type }): [string, MeasureColumn] => [
        name,
        { column: nameInFile(name), type, format: 'iso' },
      ]),
    ),
    isExact: true,
    notMissing: ['NaN'],
    keepsEmpty: true,
  };
}
