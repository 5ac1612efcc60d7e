/** Reads what a dry run has to know of its table: the rules, and the rows that it may meet. */
import { paginateQuery, type TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import type { Table } from '@aws-sdk/client-timestream-write';
import type { TableId } from '../../base/brand.ts';
import { DRY_RUN_STORED_ROWS_MAX } from '../../base/limits/batch-load.ts';
import {
  MAGNETIC_RETENTION_DAYS_DEFAULT,
  MEMORY_RETENTION_HOURS_DEFAULT,
} from '../../base/limits/catalog.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import {
  DEFAULT_MEASURE_NAME,
  type TableEntry,
  type TableKind,
  TableSchema,
} from '../../catalog/api.ts';
import type { TableName } from '../demo/write.ts';
import type { ComparedRow } from './seen-rows.ts';
import { SINGLE_MEASURE, type TableShape } from './target-table.ts';

export interface DryRunTarget extends TableName {
  /** What is absent has the default of a table that an import creates. */
  readonly settings: Pick<Table, 'RetentionProperties' | 'MagneticStoreWriteProperties' | 'Schema'>;
  /** Undefined if the table does not exist, or cannot be read. */
  readonly shape: TableShape | undefined;
  readonly kind: TableKind;
  readonly client: TimestreamQueryClient;
  /** The version of the rows. Above 1, they are taken to replace stored ones. */
  readonly version: number;
  readonly nowMs: number;
}

export function entryOf({ database, table, settings, shape, kind }: DryRunTarget): TableEntry {
  const { RetentionProperties: retention, MagneticStoreWriteProperties: late, Schema } = settings;
  const [key] = Schema?.CompositePartitionKey ?? [];
  const { columns = [], measures = [] } = shape ?? {};
  const schema = TableSchema.empty.extended({
    dimensions: columns.flatMap(({ name, isDimension }) => (isDimension ? name : [])),
    attributes: columns.filter(
      ({ name, isDimension }) => !isDimension && !name.startsWith(SINGLE_MEASURE),
    ),
    measures: measures.map((measure) => ({ ...measure, dimensions: [] })),
  });
  return {
    id: 0 as TableId,
    account: '',
    database,
    name: table,
    // The key of a table that does not exist yet has no columns to be checked against.
    schema: schema.withKind(shape ? kind : kind.with({ hasKey: false })),
    retention: {
      memoryHours: retention?.MemoryStoreRetentionPeriodInHours ?? MEMORY_RETENTION_HOURS_DEFAULT,
      magneticDays:
        retention?.MagneticStoreRetentionPeriodInDays ?? MAGNETIC_RETENTION_DAYS_DEFAULT,
    },
    magneticWrites: { enabled: late?.EnableMagneticStoreWrites ?? true },
    partitionKey: key?.Name
      ? { kind: 'dimension', name: key.Name, enforcement: key.EnforcementInRecord ?? 'REQUIRED' }
      : { kind: 'measure' },
    createdMs: 0,
    updatedMs: 0,
    tags: new Map(),
  };
}

/** Visits the stored rows from `first` to `last`. Resolves with false if there are too many. */
export async function readStoredRows(
  target: DryRunTarget,
  [first, last]: readonly [bigint, bigint],
  visit: (row: ComparedRow) => void,
): Promise<boolean> {
  const { database, table, client } = target;
  const { columns } = entryOf(target).schema;
  const stored = `${quotedName(database)}.${quotedName(table)}`;
  const constants = `from_nanoseconds(0) AS time, '${DEFAULT_MEASURE_NAME}' AS measure_name`;
  const source = target.kind.hasTime ? stored : `(SELECT *, ${constants} FROM ${stored})`;
  const items = columns.map(({ name, type }) =>
    type === 'timestamp' ? `to_nanoseconds(${quotedName(name)})` : quotedName(name),
  );
  const QueryString =
    `SELECT ${items.join(', ')} FROM ${source} ` +
    `WHERE time BETWEEN from_nanoseconds(${first}) AND from_nanoseconds(${last}) LIMIT ${DRY_RUN_STORED_ROWS_MAX}`;
  let count = 0;
  for await (const { Rows = [] } of paginateQuery({ client }, { QueryString })) {
    for (const { Data = [] } of Rows) {
      const row = { key: [] as [string, string][], values: [] as [string, string][] };
      for (const [at, column] of columns.entries()) {
        const text = Data[at]?.ScalarValue;
        if (text === undefined) continue;
        const value = column.type === 'double' ? String(Number(text)) : text;
        ('columnId' in column ? row.values : row.key).push([column.name, value]);
      }
      visit(row);
    }
    count += Rows.length;
  }
  return count < DRY_RUN_STORED_ROWS_MAX;
}
