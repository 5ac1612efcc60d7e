/**
 * INSERT and CREATE TABLE … AS: assigns each column of a query to a column of the table, and
 * converts its values to the stored type.
 *
 * Without a column list, the query's columns are matched by name if the table has all of them, and
 * otherwise by position, in the order of CREATE TABLE.
 */

import { ServiceError } from '../../../base/errors.ts';
import { withListAdvice } from '../../../base/time/time-names.ts';
import { STORED_TYPES, type StoredType } from '../../../base/types.ts';
import type * as ast from '../../parse/api.ts';
import type { Analysis } from '../analysis.ts';
import { analysisError } from '../errors.ts';
import { canCoerce } from '../expressions/coercion.ts';
import { StoredNumbers, wholeNumber } from '../expressions/exact-numbers.ts';
import type { SchemaLookup, TableRef, TableSchema } from '../schema-lookup.ts';
import { type Field, sameName } from '../scope.ts';
import type { ColumnId, ComputedColumn, Expression, Relation } from '../typed.ts';
import { displayType, type ResultColumn } from '../types.ts';
import type { AnalysedChange } from './change.ts';
import { sortedForTable } from './copy-order.ts';
import { existingTable, type NewTable, newTable } from './definitions.ts';
import { BUILT_IN_COLUMNS, type TableColumn } from './table-columns.ts';
import { checkConflictKey, upsertedRows } from './upsert.ts';

export interface Insertion {
  readonly table: TableRef;
  /** The column that receives each column of the query. Their types are the same. */
  readonly columns: readonly TableColumn[];
  /** Present for CREATE TABLE … AS. */
  readonly creates?: NewTable;
  /** With `replace`, the rows are sorted by key, so that one which comes twice can be detected. */
  readonly onConflict?: 'skip' | 'replace';
  /** Whether the new rows are computed from those that they replace. */
  readonly readsStored?: boolean;
  readonly merge?: Merging;
  /** Whether the order of the columns has been guessed from the types of the values. */
  readonly isGuessed?: boolean;
  readonly returnsId: boolean;
}

/** What a MERGE does in addition to an INSERT. */
interface Merging {
  /** The kinds of its clauses, each once. */
  readonly clauses: readonly ast.MergeClause['kind'][];
  /**
   * Present if it has a DELETE clause. The last column of its query is then true for the rows to be
   * deleted, and this statement finds them among the spooled rows of the query (spooled-rows.ts).
   */
  readonly deletion: AnalysedChange | undefined;
}

interface Source {
  readonly relation: Relation;
  readonly columns: readonly (ResultColumn & Pick<Field, 'column' | 'arrival'>)[];
  readonly lastColumn: ColumnId;
}

/** The names and types of the values that a statement inserts. */
interface Proposed {
  readonly columns: readonly Pick<ResultColumn, 'name' | 'type'>[];
}

interface Analysed<Query> {
  readonly kind: 'insert';
  readonly insertion: Insertion;
  readonly query: Query;
}

/** `targets` resolves the table that is written, which needs other permissions than reading. */
export function analyseInsert<Query extends Source>(
  statement: ast.Insert,
  targets: SchemaLookup,
  analyseQuery: (node: ast.Query) => Query,
  analysis: Analysis,
): Analysed<Query> {
  const schema = existingTable(statement.table, targets);
  const stored = tableColumnsOf(schema);
  const { names, query } = sourceOf(statement, analyseQuery);
  const { at, returnsId, onConflict } = statement;
  const { columns, isGuessed } = insertedColumns({ columns: names, at }, query, stored, schema);
  const insertion = { table: schema.ref, columns, isGuessed, returnsId };
  const rows = converted(query, columns, analysis, at);
  if (onConflict === undefined) return { kind: 'insert', insertion, query: rows };
  checkConflictKey(onConflict, schema);
  if (onConflict.assignments === undefined)
    return { kind: 'insert', insertion: { ...insertion, onConflict: 'skip' }, query: rows };
  const values = columns.map((target, index) => ({ target, column: rows.columns[index]!.column }));
  const proposed = { relation: rows.relation, values };
  const upsert = upsertedRows({ ...statement, onConflict }, proposed, stored, analysis);
  const { relation, readsStored } = upsert;
  const written = upsert.values.map(({ target }) => target);
  const outputs = upsert.values.map(({ target: { name }, column }) => {
    return { name, type: column.type, column, aliased: false };
  });
  return {
    kind: 'insert',
    insertion: { ...insertion, columns: written, onConflict: 'replace', readsStored },
    query: { ...rows, relation, columns: outputs, lastColumn: analysis.lastColumn },
  };
}

export function tableColumnsOf({ columns }: TableSchema): readonly TableColumn[] {
  return columns.map(({ name, kind, type }) => ({ name, kind, type: type.kind as StoredType }));
}

/** Returns the column that receives each value. `stored` are the columns of the table. */
export function insertedColumns(
  { columns: names, at }: Pick<ast.Insert, 'columns' | 'at'>,
  query: Proposed,
  stored: readonly TableColumn[],
  { declaredNames }: TableSchema,
): Required<Pick<Insertion, 'columns' | 'isGuessed'>> {
  const declared = declaredNames?.()?.flatMap((name) => columnNamed(name, stored) ?? []);
  const named = names?.map((name) => listedColumn(name, stored)) ?? namedColumns(query, stored);
  const columns = named ?? positionalColumns(query, stored, declared);
  if (columns.length !== query.columns.length) {
    const counts = `${columns.length} columns (${namesOf(columns)}), but the query has`;
    throw analysisError(at, `INSERT expects ${counts} ${query.columns.length}`);
  }
  checkColumns(columns, stored, at);
  const stated = (declared ?? stored).filter((column) => columns.includes(column));
  return { columns, isGuessed: named === undefined && namesOf(stated) !== namesOf(columns) };
}

export function analyseCreateTableAs<Query extends Source>(
  statement: ast.CreateTableAs,
  targets: SchemaLookup,
  query: Query,
  analysis: Analysis,
): Analysed<Query> | { readonly kind: 'definition'; readonly definition: NewTable } {
  const { columns: names, returnsId, at } = statement;
  if (names !== undefined && names.length !== query.columns.length) {
    const counts = `${names.length} column names, but the query has ${query.columns.length}`;
    throw analysisError(at, `The statement has ${counts} columns`);
  }
  const declared = query.columns.map(({ name, type }, index) => {
    if (names === undefined && name === `_col${index}`) {
      throw analysisError(at, `Column ${index + 1} of the query needs a name: add one with AS`);
    }
    return { name: names?.[index]?.name ?? name, type, at };
  });
  const creates = newTable(statement, declared, targets);
  if (!statement.hasData) return { kind: 'definition', definition: creates };
  const { table, columns } = creates;
  const insertion = { table, columns, creates, returnsId };
  return { kind: 'insert', insertion, query: converted(query, columns, analysis, at) };
}

/**
 * Tools such as dbt copy between relations by naming every column of the target on both sides. That
 * includes measure_name, which the table got implicitly. If the source lacks it, it is left out.
 */
function sourceOf<Query>(
  { columns: names, query: node }: ast.Insert,
  analyseQuery: (node: ast.Query) => Query,
): { readonly names: ast.Insert['columns']; readonly query: Query } {
  try {
    return { names, query: analyseQuery(node) };
  } catch (error) {
    const { body } = node;
    const isMissing = error instanceof ServiceError && MISSING_MEASURE_NAME.test(error.message);
    if (!isMissing || names === undefined || body.kind !== 'select') throw error;
    const isCopy =
      body.items.length === names.length &&
      body.items.every((item, at) => nameSelectedBy(item) === names[at]?.name);
    const index = names.findIndex(({ name }) => name === 'measure_name');
    if (!isCopy || index < 0 || body.groupBy !== undefined || node.orderBy.length > 0) throw error;
    const query = analyseQuery({
      ...node,
      body: { ...body, items: body.items.toSpliced(index, 1) },
    });
    return { names: names.toSpliced(index, 1), query };
  }
}

const MISSING_MEASURE_NAME = /: Column 'measure_name' (does not exist|cannot be resolved)/;

function nameSelectedBy(item: ast.SelectItem): string | undefined {
  const isName = item.kind === 'select-expression' && item.value.kind === 'identifier';
  return isName ? item.value.name : undefined;
}

/** As in queries, an exact match takes precedence over a case-insensitive one. */
export function columnNamed(name: string, stored: readonly TableColumn[]): TableColumn | undefined {
  const matches = (column: TableColumn): boolean => sameName(column.name, name);
  const exact = stored.find((column) => column.name === name);
  const own = exact ?? stored.find(matches);
  const time = stored.find(({ kind }) => kind === 'time');
  if (own !== undefined || time === undefined) return own;
  return sameName(name, 'time') ? time : BUILT_IN_COLUMNS.find(matches);
}

function listedColumn({ name, at }: ast.Identifier, stored: readonly TableColumn[]): TableColumn {
  const column = columnNamed(name, stored);
  if (column !== undefined) return column;
  throw analysisError(at, `Column '${name}' does not exist: add it with ALTER TABLE … ADD COLUMN`);
}

/** Returns undefined unless the table has the names of all columns of the query. */
function namedColumns(query: Proposed, stored: readonly TableColumn[]) {
  const named = query.columns.flatMap(({ name }) => columnNamed(name, stored) ?? []);
  return named.length === query.columns.length ? named : undefined;
}

/** `declared` has the order of CREATE TABLE, if the table was created that way. */
function positionalColumns(
  query: Proposed,
  stored: readonly TableColumn[],
  declared: readonly TableColumn[] | undefined,
): readonly TableColumn[] {
  const described = inDescribedOrder(query, stored);
  if (declared === undefined) return described;
  const fits = (columns: readonly TableColumn[]): boolean =>
    columns.length === query.columns.length &&
    columns.every(({ type }, at) => canCoerce(query.columns[at]!.type, { kind: type }));
  const unnamed = declared.filter(({ kind }) => kind !== 'measure_name');
  // Release 0.4.0 knew only the order of DESCRIBE, which is accepted where it can swap nothing.
  const isSafe = STORED_TYPES.every((type) => {
    const isOfType = (column: TableColumn) =>
      column.type === type && column.kind !== 'measure_name';
    return namesOf(described.filter(isOfType)) === namesOf(declared.filter(isOfType));
  });
  return [declared, unnamed, ...(isSafe ? [described] : [])].find(fits) ?? declared;
}

/** In this order, measure_name may be left out and time may come first. */
function inDescribedOrder(query: Proposed, stored: readonly TableColumn[]): readonly TableColumn[] {
  const hasMeasureName = query.columns.length >= stored.length;
  const columns = stored.filter(({ kind }) => hasMeasureName || kind !== 'measure_name');
  const first = query.columns[0]?.type.kind;
  if (first !== 'timestamp' && first !== 'date') return columns;
  return columns.toSorted((a, b) => Number(b.kind === 'time') - Number(a.kind === 'time'));
}

/** Rejects a list of columns with which no row could be stored. */
function checkColumns(
  columns: readonly TableColumn[],
  stored: readonly TableColumn[],
  at: ast.Position,
): void {
  const names = new Set<string>();
  for (const { name } of columns) {
    if (names.has(name)) throw analysisError(at, `Column name '${name}' specified more than once`);
    names.add(name);
  }
  const time = stored.find(({ kind }) => kind === 'time');
  if (time === undefined || names.has(time.name)) return;
  const message = `Every row needs a value for the column ${time.name}`;
  throw analysisError(at, withListAdvice(message, time.name));
}

/** A column keeps its type when its rows are gone, as after UNDO IMPORT. */
const DROP_ADVICE =
  '. If the column has no values that you need, ALTER TABLE … DROP COLUMN frees the name';

/** Returns the query with the types of the table's columns, and in the order for storing it. */
function converted<Query extends Source>(
  query: Query,
  targets: readonly TableColumn[],
  analysis: Analysis,
  at: ast.Position,
): Query {
  const additions: ComputedColumn[] = [];
  const numbers = new StoredNumbers(query.relation);
  const columns = query.columns.map((output, index) => {
    const target = targets[index]!;
    const value = { kind: 'column', type: output.type, column: output.column.id } as const;
    const expression = asStored(value, target, numbers, at);
    if (expression === undefined) {
      throw analysisError(
        at,
        `Cannot insert ${displayType(output.type)} into column '${target.name}' of type ` +
          `${target.type}. The values are for the columns (${namesOf(targets)}): name other ` +
          `columns after the table, or use CAST${target.kind === 'multi' ? DROP_ADVICE : ''}`,
      );
    }
    if (expression === value) return output;
    const { type } = expression;
    const column = analysis.column(type);
    additions.push({ column, expression });
    return { ...output, column, type };
  });
  const time = query.columns[targets.findIndex(({ kind }) => kind === 'time')];
  const relation = sortedForTable(query.relation, time);
  if (additions.length === 0) return { ...query, relation };
  const input: Relation = { kind: 'extend', input: relation, additions };
  const kept = [...new Map(columns.map(({ column }) => [column.id, column])).values()];
  const { lastColumn } = analysis;
  return { ...query, relation: { kind: 'project', input, columns: kept }, columns, lastColumn };
}

/**
 * Converts a value to the type of a column, or returns undefined if its type does not fit. Throws
 * ValidationException for a literal that would lose digits.
 */
export function asStored(
  value: Expression,
  target: TableColumn,
  numbers: StoredNumbers,
  at: ast.Position,
): Expression | undefined {
  const type = { kind: target.type };
  if (value.type.kind === 'double' && type.kind === 'bigint')
    return wholeNumber(value, target.name);
  if (value.type.kind !== type.kind && !canCoerce(value.type, type)) return undefined;
  const checked = type.kind === 'double' ? numbers.checked(value, at) : undefined;
  if (value.type.kind === type.kind) return value;
  return checked ?? { kind: 'cast', mode: 'coerce', type, value };
}

function namesOf(columns: readonly TableColumn[]): string {
  return columns.map(({ name }) => name).join(', ');
}
