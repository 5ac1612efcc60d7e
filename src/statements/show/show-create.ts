/**
 * Answers SHOW CREATE with the statement that creates an equal database, table or view, without
 * rows.
 */

import {
  MAGNETIC_RETENTION_DAYS_DEFAULT,
  MEMORY_RETENTION_HOURS_DEFAULT,
} from '../../base/limits/catalog.ts';
import { quotedName, quotedText } from '../../base/text/sql-quotes.ts';
import {
  type DatabaseEntry,
  isMaterialized,
  type ShownColumn,
  shownColumns,
  type TableEntry,
} from '../../catalog/api.ts';
import { CATALOG } from '../../query/analyse/api.ts';
import type { FixedResult } from '../../query/execute/api.ts';
import { columnsOf } from '../../query/execute/api.ts';

const INDENT = '   ';

export function showCreateDatabase({ name, retention }: DatabaseEntry): FixedResult {
  const { totalHours } = retention ?? {};
  const properties = totalHours ? `\nWITH ${listOf([`retention = '${totalHours / 24}d'`])}` : '';
  const text = `CREATE SCHEMA ${quotedName(CATALOG)}.${quotedName(name)}${properties}`;
  return { columns: columnsOf({ 'Create Schema': 'varchar' }), rows: [[text]] };
}

export function showCreateTable(table: TableEntry, database?: DatabaseEntry): FixedResult {
  const name = [CATALOG, table.database, table.name].map(quotedName).join('.');
  const properties = [...propertiesOf(table, database), ...table.schema.kind.properties()];
  if (table.view !== undefined) {
    const kind = isMaterialized(table) ? 'Materialized View' : 'View';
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
  const { hasPrimaryKey, hasTime } = schema.kind;
  if (declared === undefined) return shownColumns(schema).map(definitionOf);
  const commented = columns.filter(({ comment }) => comment);
  const shown = shownColumns(schema, [...new Set([...declared, ...commented])]);
  if (hasPrimaryKey) {
    const key = shown.filter(({ kind }) => kind === 'time' || kind === 'dimension');
    const names = key.map(({ name }) => quotedName(name)).join(', ');
    return [...shown.map(definitionOf), `PRIMARY KEY (${names})`];
  }
  const measureNameAt = shown.findIndex(({ kind }) => kind === 'measure_name');
  return shown.map((column, at) => {
    const { kind, type } = column;
    // After measure_name and time, and in a lookup table, a varchar column is a measure by default.
    const isLate = !hasTime || (measureNameAt > 0 && at > measureNameAt);
    const isDimension = kind === 'dimension' && (isLate || type !== 'varchar');
    const isText = kind === 'multi' && type === 'varchar' && hasTime;
    const role = isText || isDimension ? ` WITH (dimension = ${isDimension})` : '';
    return definitionOf(column) + role;
  });
}

function definitionOf(column: ShownColumn): string {
  return [quotedName(column.name), column.type, ...commentOf(column)].join(' ');
}

function commentOf({ comment }: { readonly comment?: string | undefined }): readonly string[] {
  return comment ? [`COMMENT ${quotedText(comment)}`] : [];
}

/** Lists the properties that differ from the defaults of CREATE TABLE. */
function propertiesOf(table: TableEntry, database: DatabaseEntry | undefined): readonly string[] {
  const { retention, magneticWrites, partitionKey: key, schema } = table;
  const { memoryHours, magneticDays, totalHours } = retention;
  const hasTextMeasure = schema.columns.some(
    ({ kind, type }) => kind === 'multi' && type === 'varchar',
  );
  const { hasTime, addsTextAsMeasure } = schema.kind;
  const inherits = database?.retention !== undefined && hasTime && !table.view;
  const isDimensionKey = key.kind === 'dimension';
  return [
    // Otherwise the order of the columns shows which are dimensions.
    hasTextMeasure &&
      schema.dimensions.length === 0 &&
      !addsTextAsMeasure &&
      'dimensions = ARRAY[]',
    memoryHours !== MEMORY_RETENTION_HOURS_DEFAULT && `memory_retention = '${memoryHours}h'`,
    totalHours !== undefined
      ? `retention = '${totalHours / 24}d'`
      : (inherits || magneticDays !== MAGNETIC_RETENTION_DAYS_DEFAULT) &&
        `magnetic_retention = '${magneticDays}d'`,
    !magneticWrites.enabled && 'magnetic_writes = false',
    isDimensionKey && `partition_key = ${quotedText(key.name)}`,
    isDimensionKey && key.enforcement === 'OPTIONAL' && 'partition_key_required = false',
  ].filter((property) => property !== false);
}

function listOf(items: readonly string[]): string {
  return `(\n${items.map((item) => INDENT + item).join(',\n')}\n)`;
}
