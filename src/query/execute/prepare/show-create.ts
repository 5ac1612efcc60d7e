/**
 * Answers SHOW CREATE with the statement that creates an equal database, table or view, without
 * rows.
 */
import {
  MAGNETIC_RETENTION_DAYS_DEFAULT,
  MEMORY_RETENTION_HOURS_DEFAULT,
} from '../../../base/limits/catalog.ts';
import { quotedName, quotedText } from '../../../base/sql-quotes.ts';
import type { SchemaColumn, TableEntry } from '../../../catalog/api.ts';
import { CATALOG } from '../../analyse/api.ts';
import { columnsOf, type FixedResult } from '../run/fixed-pages.ts';

const INDENT = '   ';

export function showCreateDatabase(database: string): FixedResult {
  const text = `CREATE SCHEMA ${quotedName(CATALOG)}.${quotedName(database)}`;
  return { columns: columnsOf({ 'Create Schema': 'varchar' }), rows: [[text]] };
}

export function showCreateTable(table: TableEntry): FixedResult {
  const name = [CATALOG, table.database, table.name].map(quotedName).join('.');
  const properties = propertiesOf(table);
  if (table.view !== undefined) {
    const kind = table.materialization ? 'Materialized View' : 'View';
    const retention = properties.filter((property) => /^\w*retention/.test(property));
    const text = [
      `CREATE ${kind.toUpperCase()} ${name}`,
      ...commentOf(table),
      ...(retention.length === 0 ? [] : [`WITH ${listOf(retention)}`]),
      `AS ${table.view.sql}`,
    ].join('\n');
    return { columns: columnsOf({ [`Create ${kind}`]: 'varchar' }), rows: [[text]] };
  }
  const lines = [
    `CREATE TABLE ${name} ${listOf(definitionsOf(table))}`,
    ...commentOf(table),
    ...(properties.length === 0 ? [] : [`WITH ${listOf(properties)}`]),
  ];
  return { columns: columnsOf({ 'Create Table': 'varchar' }), rows: [[lines.join('\n')]] };
}

function definitionsOf({ schema }: TableEntry): readonly string[] {
  const { columns, declaredColumns: declared } = schema;
  if (declared === undefined) return columns.map(definitionOf);
  const commented = columns.filter(({ comment }) => comment);
  const measureNameAt = declared.findIndex(({ kind }) => kind === 'measure_name');
  return [...new Set([...declared, ...commented])].map((column, at) => {
    // After measure_name and time, a varchar column is a measure by default.
    const isLateDimension = column.kind === 'dimension' && measureNameAt > 0 && at > measureNameAt;
    const isText = column.kind === 'multi' && column.type === 'varchar';
    const role = isText || isLateDimension ? ` WITH (dimension = ${isLateDimension})` : '';
    return definitionOf(column) + role;
  });
}

function definitionOf(column: SchemaColumn): string {
  return [quotedName(column.name), column.type, ...commentOf(column)].join(' ');
}

function commentOf({ comment }: { readonly comment?: string | undefined }): readonly string[] {
  return comment ? [`COMMENT ${quotedText(comment)}`] : [];
}

/** Lists the properties that differ from the defaults of CREATE TABLE. */
function propertiesOf(table: TableEntry): readonly string[] {
  const { retention, magneticWrites, partitionKey: key, schema } = table;
  const { memoryHours, magneticDays, totalHours } = retention;
  const hasTextMeasure = schema.columns.some(
    ({ kind, type }) => kind === 'multi' && type === 'varchar',
  );
  const isDimensionKey = key.kind === 'dimension';
  return [
    // Otherwise the order of the columns shows which are dimensions.
    hasTextMeasure && schema.dimensions.length === 0 && 'dimensions = ARRAY[]',
    memoryHours !== MEMORY_RETENTION_HOURS_DEFAULT && `memory_retention = '${memoryHours}h'`,
    totalHours !== undefined
      ? `retention = '${totalHours / 24}d'`
      : magneticDays !== MAGNETIC_RETENTION_DAYS_DEFAULT &&
        `magnetic_retention = '${magneticDays}d'`,
    !magneticWrites.enabled && 'magnetic_writes = false',
    isDimensionKey && `partition_key = ${quotedText(key.name)}`,
    isDimensionKey && key.enforcement === 'OPTIONAL' && 'partition_key_required = false',
  ].filter((property) => property !== false);
}

function listOf(items: readonly string[]): string {
  return `(\n${items.map((item) => INDENT + item).join(',\n')}\n)`;
}
