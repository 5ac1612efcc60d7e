/**
 * The analyser's view of the catalog: which databases and tables exist, and a table's current
 * columns. The query service implements the interface over the catalog, and tests over a plain
 * object. The results must not change during one statement.
 *
 * The analyser passes `TableRef` and `ColumnRef` through to the scan plans without reading them.
 */

import type { TableKind } from '../../catalog/api.ts';
import type { Expression, Query } from '../parse/ast.ts';
import type { SqlType } from './types.ts';

/** The catalog's handle for a table, which is opaque to the analyser. */
export interface TableRef {
  readonly database: string;
  readonly table: string;
  /** Whether a scan also returns rows that are past the retention, but still stored. */
  readonly includesExpired?: boolean;
  /** Whether it has only one row for each key. */
  readonly isLookup?: boolean;
}

export type ColumnKind = 'dimension' | 'measure_name' | 'time' | 'measure_value' | 'multi';

/** The catalog's handle for a column, by which a scan requests it. */
export interface ColumnRef {
  readonly name: string;
  readonly kind: ColumnKind;
  readonly type: SqlType;
}

/** A column as statements see it. */
export interface TableField extends ColumnRef {
  /** Present if it is stored under another name, or as the text of a dimension. */
  readonly stored?: ColumnRef;
}

export interface TableSchema {
  readonly ref: TableRef;
  /** The columns in the order of `SELECT *`. */
  readonly columns: readonly TableField[];
  /** Columns that a query can name, but that `*` leaves out. */
  readonly hidden?: readonly ColumnRef[] | undefined;
  /** Absent for a view, and optional for a table as Timestream has them. */
  readonly kind?: TableKind;
  /** Whether rows have been appended beside others with the same key. */
  readonly hasSlots?: boolean;
  /** Whether a hidden column orders the rows of one time (relations/arrival-order.ts). */
  readonly hasArrival?: boolean;
  /** The table's only measure name. */
  readonly defaultMeasureName?: string | undefined;
  /** Returns the names in the order of CREATE TABLE, if the table was created that way. */
  readonly declaredNames?: () => readonly string[] | undefined;
}

export interface ExpandedView {
  readonly query: Query;
  /** Resolves the names in the query. A system view has none. */
  readonly lookup?: SchemaLookup;
}

/**
 * The session of a Trino client. Only such a client has the type `timestamp with time zone`; for
 * others, a time that is written with a zone is converted to UTC, as in Timestream.
 */
export interface TrinoSession {
  /** The values of `current_user` and `version()`. */
  readonly user: string;
  readonly version: string;
}

/** `instants` stands for a client of Arrow or Parquet, whose timestamps have no zone of their own. */
export type ClientSession = TrinoSession | 'instants';

export interface SchemaLookup {
  database(name: string): object | undefined;
  table(database: string, table: string): TableSchema | undefined;
  /**
   * Returns undefined unless the name is that of a view. The query of a system view
   * (query/resolve/system-views/catalog-views.ts) may omit rows for which `where` is not true.
   */
  view?(database: string, table: string, where?: Expression): ExpandedView | undefined;
  /** Returns the labels that the result of an expression can have. Throws if it is invalid. */
  promqlLabels?(table: TableRef, expression: string | undefined): readonly string[];
  /** The default database for unqualified table names, or undefined if the client has set none. */
  schema?(): string | undefined;
  /** Undefined for clients of the Timestream API, and `instants` in the query of a view. */
  session?(): ClientSession | undefined;
  /** Names of all databases, or of the tables of one, as far as they are known without waiting. */
  names?(database?: string): readonly string[];
}
