/**
 * Analyses statements that create, drop or define databases and tables. Whether a name is free is
 * decided by the catalog when the statement runs.
 */
import { assertNever } from '../../base/assert.ts';
import type * as ast from '../parse/api.ts';
import { analysisError } from './errors.ts';
import { CATALOG, lookUpTable, resolveTableName, unknownDatabase } from './from.ts';
import type { SchemaLookup, TableRef, TableSchema } from './schema-lookup.ts';
import { sameName } from './scope.ts';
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
      readonly kind: 'create-database' | 'drop-database';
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
}

const ALTERABLE = [
  'retention',
  'memory_retention',
  'magnetic_retention',
  'magnetic_writes',
  'partition_key_required',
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
      const { ref: table } = existingTable(statement.table, lookup);
      return { kind, table, column: tableColumn(declaredColumn(statement.column)), isConditional };
    }
    default:
      return assertNever(statement, 'definition');
  }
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
  const properties = tableProperties(statement.properties);
  retentionOf(properties);
  const columns = tableColumns(declared, properties.dimensions, at);
  const { partitionKey, isPartitionKeyRequired } = properties;
  // As in CreateTable, the key may be a dimension that only later writes will add.
  const key = columns.find(({ name }) => name === partitionKey);
  if (key !== undefined && key.kind !== 'dimension') {
    throw analysisError(at, `The partition key '${key.name}' must be a dimension`);
  }
  if (partitionKey === undefined && isPartitionKeyRequired !== undefined) {
    throw analysisError(at, 'partition_key_required needs a partition_key');
  }
  const kind = 'create-table';
  return { kind, table, isConditional, columns, comment: comment?.value, properties };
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
