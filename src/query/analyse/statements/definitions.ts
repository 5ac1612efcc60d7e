/**
 * Analyses statements that create, drop or define databases and tables. Whether a name is free is
 * decided by the catalog when the statement runs.
 */

import { assertNever } from '../../../base/assert.ts';
import { FUTURE_DAYS_MAX } from '../../../base/limits/write.ts';
import { namesTimeOfRow } from '../../../base/time/time-names.ts';
import type { Retention, TableKind, TableTraits } from '../../../catalog/api.ts';
import type * as ast from '../../parse/api.ts';
import { analysisError } from '../errors.ts';
import { CATALOG, lookUpTable, resolveTableName, unknownDatabase } from '../relations/from.ts';
import type { SchemaLookup, TableRef, TableSchema } from '../schema-lookup.ts';
import { sameName } from '../scope.ts';
import {
  type DeclaredColumn,
  declaredColumn,
  type TableColumn,
  tableColumn,
  tableColumns,
} from './table-columns.ts';
import { retentionOf, type TableProperties, tableProperties } from './table-properties.ts';

/** `isConditional` means that the statement has IF EXISTS or IF NOT EXISTS. */
export type Definition =
  | {
      readonly kind: 'create-database' | 'alter-database' | 'drop-database';
      /** The default retention of its tables. */
      readonly retention?: Retention | undefined;
      readonly database: string;
      readonly isConditional: boolean;
    }
  | NewTable
  | { readonly kind: 'drop-table'; readonly table: TableRef; readonly isConditional: boolean }
  | {
      readonly kind: 'set-properties';
      readonly table: TableRef;
      readonly properties: TableProperties;
    }
  | {
      readonly kind: 'add-column';
      readonly table: TableRef;
      readonly column: TableColumn;
      readonly isConditional: boolean;
    };

export interface NewTable {
  readonly kind: 'create-table';
  readonly table: TableRef;
  readonly isConditional: boolean;
  readonly columns: readonly TableColumn[];
  readonly comment: string | undefined;
  readonly properties: TableProperties;
  readonly traits: TableTraits;
  /** The time column, if nothing in the statement says that it is the time of the rows. */
  readonly guessedTime: string | undefined;
}

const ALTERABLE = [
  'retention',
  'memory_retention',
  'magnetic_retention',
  'magnetic_writes',
  'partition_key_required',
  'append_only',
  'future_window',
  'series_per_metric',
  'series_per_job',
] as const;

export function analyseTableDefinition(
  statement: Exclude<ast.Definition, ast.DatabaseStatement | ast.CreateTableAs>,
  lookup: SchemaLookup,
): Definition {
  switch (statement.kind) {
    case 'create-table':
      return newTable(statement, statement.columns.map(declaredColumn), lookup);
    case 'drop-table': {
      const { kind, isConditional } = statement;
      const table = tableRefOf(statement.table, lookup);
      if (isConditional) lookup.table(table.database, table.table);
      else existingTable(statement.table, lookup);
      return { kind, table, isConditional };
    }
    case 'set-properties': {
      const { ref: table } = existingTable(statement.table, lookup);
      const properties = tableProperties(statement.properties, ALTERABLE);
      return { kind: statement.kind, table, properties };
    }
    case 'add-column': {
      const { kind, isConditional } = statement;
      const { ref: table, kind: tableKind } = existingTable(statement.table, lookup);
      return { kind, table, column: addedColumn(statement.column, tableKind), isConditional };
    }
    default:
      return assertNever(statement, 'definition');
  }
}

function addedColumn(definition: ast.ColumnDefinition, kind: TableKind | undefined): TableColumn {
  const declared = declaredColumn(definition);
  const byDefault = kind?.addsTextAsMeasure ? false : undefined;
  const column = tableColumn({ ...declared, isDimension: declared.isDimension ?? byDefault });
  if (column.kind !== 'dimension') return column;
  if (kind?.hasPrimaryKey) throw analysisError(definition.at, 'A primary key cannot be extended');
  if (column.type === 'varchar') return column;
  throw analysisError(definition.at, 'A dimension that is added later must be varchar');
}

export function newTable(
  statement: ast.CreateTable | ast.CreateTableAs,
  declared: readonly DeclaredColumn[],
  lookup: SchemaLookup,
): NewTable {
  const { isConditional, comment, at } = statement;
  const table = tableRefOf(statement.table, lookup);
  // This checks the permission, before the caller can learn whether the database exists.
  lookup.table(table.database, table.table);
  if (lookup.database(table.database) === undefined) {
    throw unknownDatabase(table.database, `${table.database}.${table.table}`, statement.table.at);
  }
  const properties = propertiesOf(statement);
  retentionOf(properties);
  const columns = tableColumns(declared, properties, at);
  const traits = traitsOf(columns, properties, at);
  const { primaryKey, partitionKey, isPartitionKeyRequired } = properties;
  // As in CreateTable, the key may be a dimension that only later writes will add.
  const key = columns.find(({ name }) => name === partitionKey);
  if (partitionKey && (key || primaryKey) && key?.kind !== 'dimension') {
    throw analysisError(at, `The partition key '${partitionKey}' must be a dimension`);
  }
  if (partitionKey === undefined && isPartitionKeyRequired !== undefined) {
    throw analysisError(at, 'partition_key_required needs a partition_key');
  }
  const kind = 'create-table';
  const { timeColumn, isLookup, totalHours, magneticDays, memoryHours, futureHours } = properties;
  const stated = timeColumn ?? isLookup ?? totalHours ?? magneticDays ?? memoryHours ?? futureHours;
  const time = columns.find((column) => column.kind === 'time')?.name;
  const isCertain = stated !== undefined || primaryKey || !time || namesTimeOfRow(time);
  const guessedTime = isCertain ? undefined : time;
  const definition = { table, isConditional, columns, properties, traits, guessedTime };
  return { kind, ...definition, comment: comment?.value };
}

/** Returns what the result of a statement has to say about the table that it defines. */
export function noteOn(definition: Definition | undefined): string | undefined {
  const name = definition?.kind === 'create-table' ? definition.guessedTime : undefined;
  if (name === undefined) return undefined;
  return (
    `'${name}' is taken for the time of the rows, which do not expire. If the table is a list, ` +
    `create it with lookup = true. If it is a time series, say time_column = '${name}'.`
  );
}

/** A PRIMARY KEY among the columns is the same as the property. */
function propertiesOf(statement: ast.CreateTable | ast.CreateTableAs): TableProperties {
  const properties = tableProperties(statement.properties);
  const key = statement.kind === 'create-table' ? statement.primaryKey : undefined;
  if (key && properties.primaryKey)
    throw analysisError(statement.at, 'The primary key is set twice');
  return key ? { ...properties, primaryKey: key.map(({ name }) => name) } : properties;
}

function traitsOf(
  columns: readonly TableColumn[],
  properties: TableProperties,
  at: ast.Position,
): TableTraits {
  const { primaryKey, isAppendOnly = false, totalHours, magneticDays, memoryHours } = properties;
  if (primaryKey?.length === 0) throw analysisError(at, 'A primary key needs a column');
  if (primaryKey && isAppendOnly)
    throw analysisError(at, 'A table with a primary key cannot be append-only');
  const keyTypes = columns
    .filter(({ kind }) => kind === 'dimension')
    .flatMap(({ type }, id) =>
      type === 'varchar' || type === 'double' ? [] : [[id, type] as const],
    );
  const { seriesPerMetric = 0, seriesPerJob = 0 } = properties;
  const traits = {
    hasKey: primaryKey !== undefined,
    isAppendOnly,
    keyTypes,
    seriesPerMetric,
    seriesPerJob,
  };
  const time = columns.find(({ kind }) => kind === 'time')?.name;
  if (time === undefined) {
    if (totalHours ?? magneticDays ?? memoryHours ?? properties.futureHours)
      throw analysisError(at, 'A table without a time column has no retention or future_window');
    return { ...traits, isLookup: true };
  }
  // Whoever has not asked for a time column may keep any dates in it.
  const isImplied = time !== 'time' && properties.timeColumn === undefined;
  const { futureHours = isImplied ? 24 * FUTURE_DAYS_MAX : 0 } = properties;
  return { ...traits, futureHours, ...(time !== 'time' && { timeName: time }) };
}

/** Returns the default retention that a statement gives to a database, if it gives one. */
export function defaultRetention({
  properties = [],
}: ast.DatabaseStatement): Retention | undefined {
  const { totalHours } = tableProperties(properties, ['retention']);
  return totalHours === undefined ? undefined : retentionOf({ totalHours });
}

/** The name may be qualified by the catalog. */
export function databaseNameOf({ database: { parts, at } }: ast.DatabaseStatement): string {
  const [first = '', second, more] = parts.map(({ name }) => name);
  if (second === undefined) return first;
  if (more === undefined && sameName(first, CATALOG)) return second;
  throw analysisError(at, 'A database name that contains a dot must be in double quotes');
}

export function existingTable(name: ast.QualifiedName, lookup: SchemaLookup): TableSchema {
  const { database, table } = tableRefOf(name, lookup);
  return lookUpTable(lookup, database, table, name.at);
}

function tableRefOf({ parts, at }: ast.QualifiedName, lookup: SchemaLookup): TableRef {
  const names = parts.map(({ name }) => name);
  const table = resolveTableName(names, lookup);
  if (table !== undefined) return table;
  throw analysisError(at, 'Schema must be specified: write the name as database.table');
}
