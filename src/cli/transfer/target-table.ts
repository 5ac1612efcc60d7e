/** Describes and creates the target table of an import. */

import { paginateQuery, type TimestreamQueryClient } from '@aws-sdk/client-timestream-query';
import {
  CreateTableCommand,
  DescribeTableCommand,
  ResourceNotFoundException,
  type Table,
  type TimestreamWriteClient,
  UpdateTableCommand,
} from '@aws-sdk/client-timestream-write';
import { NAME_LENGTH_MAX } from '../../base/limits/catalog.ts';
import { tableNameError } from '../../base/rows/names.ts';
import { quotedName } from '../../base/text/sql-quotes.ts';
import type { MeasureType, StoredType } from '../../base/types.ts';
import { type KindDescription, TableKind } from '../../catalog/api.ts';
import {
  createTableStatement,
  isApiName,
  type Mapping,
  propertiesText,
  retentionFor,
  type TableColumn,
  type TableOptions,
} from '../../import/api.ts';
import { callOperation } from '../call-operation.ts';
import { datumText } from '../datum.ts';
import type { TableName } from '../demo/write.ts';
import { ensureDatabase } from '../ensure-database.ts';
import { CommandError, EXIT } from '../exit.ts';
import { replaceBody } from '../replace-body.ts';
import type { TableSettings } from './export-manifest.ts';
import { usage } from './import-flags.ts';

/** Undefined when there is no such table. */
export async function findTable(
  client: TimestreamWriteClient,
  { database, table }: TableName,
): Promise<Table | undefined> {
  try {
    const command = new DescribeTableCommand({ DatabaseName: database, TableName: table });
    return (await client.send(command)).Table;
  } catch (error) {
    if (error instanceof ResourceNotFoundException) return undefined;
    throw error;
  }
}

/** Rejects invalid names up front, before minutes are spent reading files. */
export function checkNames(target: TableName): void {
  for (const [what, name] of Object.entries(target)) {
    if (tableNameError('table', name) === undefined) continue;
    throw new CommandError(
      EXIT.usage,
      `a ${what} cannot be called '${name}'; expected 1 to ${NAME_LENGTH_MAX} ` +
        'letters, digits, dots, dashes and underscores',
    );
  }
}

interface NewTable {
  readonly settings: TableSettings | undefined;
  /** Whether the magnetic store writes stay as the settings have them. */
  readonly keepsMagneticWrites?: boolean;
  readonly mapping: Mapping | undefined;
  readonly options: TableOptions;
  readonly run: (sql: string) => ReturnType<typeof rowsOf>;
}

export function qualified({ database, table }: TableName): string {
  return `${quotedName(database)}.${quotedName(table)}`;
}

/** Gives an existing table the properties that the flags ask for. */
export async function adjustTable(
  target: TableName,
  { kind }: TableShape,
  { options, run }: Pick<NewTable, 'options' | 'run'>,
): Promise<void> {
  const table = qualified(target);
  const appendOnly = options.appendOnly && !kind.keepsEqualRows;
  if (appendOnly && (await run(`SELECT 1 FROM ${table} LIMIT 1`)).length > 0) {
    throw usage(
      `${table} has rows and is not append-only, so those of an earlier import would be stored ` +
        `again. Undo that import first, or run ALTER TABLE ${table} SET PROPERTIES append_only = true`,
    );
  }
  const properties = propertiesText({ ...options, appendOnly });
  if (properties !== '') await run(`ALTER TABLE ${table} SET PROPERTIES ${properties}`);
}

/**
 * Creates the table, and its database if needed. Magnetic store writes are enabled, because
 * imported rows are usually older than the memory store's retention.
 */
export async function makeTable(
  client: TimestreamWriteClient,
  { database, table }: TableName,
  { settings, keepsMagneticWrites, mapping, options, run }: NewTable,
): Promise<void> {
  const { retention, magneticWrites, schema, definition } = settings ?? {};
  if (isApiName(database)) await ensureDatabase(client, database);
  else await run(`CREATE SCHEMA IF NOT EXISTS ${quotedName(database)}`);
  const input = {
    DatabaseName: database,
    TableName: table,
    RetentionProperties: retention ?? retentionFor(mapping),
    MagneticStoreWriteProperties: keepsMagneticWrites
      ? magneticWrites
      : { ...magneticWrites, EnableMagneticStoreWrites: true },
    Schema: schema,
  };
  const statement = definition
    ? `CREATE TABLE ${qualified({ database, table })} ${definition}`
    : createTableStatement({ database, table }, mapping, options);
  if (statement !== undefined) {
    await run(statement);
    const rest = { ...input, ...(definition && { RetentionProperties: undefined }) };
    if (settings) await client.send(new UpdateTableCommand({ ...rest, Schema: undefined }));
    return;
  }
  const command = new CreateTableCommand(input);
  if (mapping !== undefined) {
    // A member that the SDK does not know: the columns in their order, which Tessera keeps.
    replaceBody(command, Buffer.from(JSON.stringify({ ...input, Columns: columnsOf(mapping) })));
  }
  await client.send(command);
}

function columnsOf({ dimensions, measures }: Mapping) {
  return [
    ...Object.keys(dimensions).map((Name) => ({ Name })),
    ...Object.entries(measures)
      .filter(([Name]) => !Name.startsWith(SINGLE_MEASURE))
      .map(([Name, { type: Type }]) => ({ Name, Type })),
  ];
}

/** Restores the table's original magnetic store write setting after the import. */
export async function finishTable(
  client: TimestreamWriteClient,
  { database, table }: TableName,
  { magneticWrites }: TableSettings,
): Promise<void> {
  if (magneticWrites?.EnableMagneticStoreWrites !== false) return;
  await client.send(
    new UpdateTableCommand({
      DatabaseName: database,
      TableName: table,
      MagneticStoreWriteProperties: magneticWrites,
    }),
  );
}

/** Measures of records that have a single one are columns of their own kind. */
export const SINGLE_MEASURE = 'measure_value::';

export interface TableShape {
  readonly columns: readonly TableColumn[];
  /** The measure name of all records, if they have the same one. */
  readonly measureName: string | undefined;
  readonly measures: readonly { readonly name: string; readonly type: MeasureType }[];
  /** The columns that an undone import has left without values. They are not in `columns`. */
  readonly leftovers?: readonly TableColumn[];
  /** It is plain unless the table has been described. */
  readonly kind: TableKind;
}

export async function tableShape(
  client: TimestreamQueryClient,
  name: TableName,
): Promise<TableShape> {
  const table = `${quotedName(name.database)}.${quotedName(name.table)}`;
  const described = await rowsOf(client, `DESCRIBE ${table}`);
  const measures = await rowsOf(client, `SHOW MEASURES FROM ${table}`);
  const columns = described
    .filter(([, , kind]) => kind !== 'MEASURE_NAME' && kind !== 'TIMESTAMP')
    .map(([column = '', type, kind]) => ({
      name: column,
      isDimension: kind === 'DIMENSION',
      type: type as StoredType,
    }));
  const only = measures.length === 1 ? measures[0]?.[0] : undefined;
  return {
    columns,
    kind: TableKind.plain,
    measureName: only,
    measures: measures.map(([measure = '', type]) => ({
      name: measure,
      type: type as MeasureType,
    })),
  };
}

export interface ViewShape {
  /** The name of a materialized view's bin. A plain view has none. */
  readonly time: string | undefined;
}

/** Resolves with undefined for a table. A view lacks a measure name, and is no lookup table. */
export async function viewShape(
  client: TimestreamQueryClient,
  { database, table }: TableName,
): Promise<ViewShape | undefined> {
  const columns = await rowsOf(client, `DESCRIBE ${quotedName(database)}.${quotedName(table)}`);
  const nameOf = (wanted: string) => columns.find(([, , kind]) => kind === wanted)?.[0];
  const isLookup = nameOf('TIMESTAMP') === undefined && columns.some(([, , kind]) => kind);
  const isView = columns.length > 0 && nameOf('MEASURE_NAME') === undefined && !isLookup;
  return isView ? { time: nameOf('TIMESTAMP') } : undefined;
}

/** What Tessera adds to the response of DescribeTable. */
export interface TableHistory extends KindDescription {
  /** The current name of each renamed column by its former name. */
  readonly FormerColumnNames?: Readonly<Record<string, string>>;
  readonly HasUndoneImport?: true;
}

export async function tableHistory(
  client: TimestreamWriteClient,
  { database, table }: TableName,
): Promise<TableHistory> {
  const request = Buffer.from(JSON.stringify({ DatabaseName: database, TableName: table }));
  const response = await callOperation(client, 'DescribeTable', request);
  return response as TableHistory;
}

/** The rows of a small result, as text. */
export async function rowsOf(
  client: TimestreamQueryClient,
  sql: string,
): Promise<readonly (readonly string[])[]> {
  const rows: string[][] = [];
  for await (const page of paginateQuery({ client }, { QueryString: sql })) {
    for (const { Data } of page.Rows ?? []) {
      rows.push((Data ?? []).map((datum) => datumText(datum) ?? ''));
    }
  }
  return rows;
}
