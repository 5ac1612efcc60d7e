/**
 * DELETE, UNDELETE and UPDATE: determines which rows of which table a statement changes, and how.
 *
 *     DELETE FROM db.t WHERE x > 1              ──► filter x > 1 ─ scan db.t
 *     UPDATE db.t SET x = x / 2 WHERE x > 1     ──► extend x / 2 ─ filter x > 1 ─ scan db.t
 *     EXPLAIN DELETE FROM db.t WHERE x > 1      ──► SELECT count(*) AS rows FROM db.t WHERE x > 1
 *
 * All three are analysed as queries, so a condition has the same meaning and the same error
 * messages as in a SELECT. Sub-queries stay in the tree until query/plan/spooled-subqueries.ts
 * replaces them.
 */

import { withListAdvice } from '../../../base/time/time-names.ts';
import type { StoredType } from '../../../base/types.ts';
import type * as ast from '../../parse/api.ts';
import { parseExpression } from '../../parse/api.ts';
import { analysisError } from '../errors.ts';
import { canCoerce } from '../expressions/coercion.ts';
import { StoredNumbers } from '../expressions/exact-numbers.ts';
import { checkMutationCondition } from '../expressions/long-conditions.ts';
import { targetRelation } from '../relations/from.ts';
import type { ColumnRef, SchemaLookup, TableRef, TableSchema } from '../schema-lookup.ts';
import { sameName } from '../scope.ts';
import { isVolatileCall, usesAny, walkExpression } from '../tree.ts';
import type { Column, ColumnId, ComputedColumn, Expression, Relation } from '../typed.ts';
import { displayType } from '../types.ts';

export interface AnalysedChange {
  readonly kind: ast.Change['kind'];
  readonly table: TableRef;
  /** Whether the rows are erased, so that they cannot be restored. */
  readonly isPermanent: boolean;
  readonly returnsId: boolean;
  /** The rows that the statement changes, with their new values: filtered rows of one scan. */
  readonly rows: Relation;
  /** The measures that an UPDATE sets, or else its dimensions. */
  readonly values: readonly NewValue[];
  /** The highest column id in use. */
  readonly lastColumn: ColumnId;
  /** The file that the spooled scans in `rows` read (spooled-rows.ts), once it has been written. */
  readonly spoolPath?: string;
}

/** A statement that selects its rows by an id or a name instead of a condition. */
export interface NamedChange {
  readonly kind: ast.Undo['kind'] | 'drop-measure' | 'set-data-type';
  readonly table: TableRef;
  /** The id of the mutation or the import, or the name of the measure. */
  readonly target: string;
  /** Present for SET DATA TYPE. */
  readonly conversion?: { readonly type: StoredType; readonly statement: ast.SetDataType };
  readonly returnsId: boolean;
}

interface NewValue {
  /** The column of `rows` that has the values. Its type is that of the measure. */
  readonly column: Column;
  readonly measure: ColumnRef;
}

/** The query that counts the rows. */
export function countingQuery(statement: ast.Change): ast.Query {
  const alias: ast.Identifier = { kind: 'identifier', name: 'rows', at: statement.at };
  return queryOf(statement, [{ value: parseExpression('count(*)'), alias }]);
}

/**
 * Builds the query for the affected rows and their new values, which analysedChange() takes once it
 * is analysed.
 */
export function rowsQuery(statement: ast.Change): ast.Query {
  const { at } = statement;
  return queryOf(
    statement,
    statement.kind === 'update'
      ? statement.assignments.map(({ value }) => ({ value, alias: undefined }))
      : [{ value: { kind: 'integer-literal', text: '1', at }, alias: undefined }],
  );
}

interface AnalysedRows {
  readonly relation: Relation;
  readonly columns: readonly { readonly column: Column }[];
  readonly lastColumn: ColumnId;
}

/** `query` is an analysed rowsQuery(). Throws ValidationException. */
export function analysedChange(
  statement: ast.Change,
  query: AnalysedRows,
  lookup: SchemaLookup,
): AnalysedChange {
  const rows = query.relation.kind === 'project' ? query.relation.input : query.relation;
  const { table } = checkedScan(rows, statement);
  const { kind, isPermanent, returnsId } = statement;
  const change = { kind, table, isPermanent, returnsId };
  if (statement.kind !== 'update') {
    return { ...change, rows, values: [], lastColumn: query.lastColumn };
  }
  const schema = lookup.table(table.database, table.table);
  let lastColumn = query.lastColumn;
  const additions: ComputedColumn[] = [];
  const numbers = new StoredNumbers(rows);
  const values = statement.assignments.map(({ column: name, value }, at): NewValue => {
    const measure = measureNamed(name, schema);
    const { id, type } = query.columns[at]!.column;
    if (!canCoerce(type, measure.type)) {
      const types = `Table: [${displayType(measure.type)}], Expressions: [${displayType(type)}]`;
      throw analysisError(
        value.at,
        `UPDATE table column types don't match SET expressions: ${types}`,
      );
    }
    const column = { id: ++lastColumn, type: measure.type };
    const computed = { kind: 'column', type, column: id } as const;
    const checked = column.type.kind === 'double' ? numbers.checked(computed, value.at) : undefined;
    const expression =
      checked ??
      ({
        kind: 'cast',
        mode: 'coerce',
        type: column.type,
        value: computed,
      } as const);
    additions.push({ column, expression });
    return { column, measure };
  });
  checkOnce(statement, values);
  checkDimensions(statement, values, query);
  return { ...change, rows: { kind: 'extend', input: rows, additions }, values, lastColumn };
}

/** Returns the scan below the condition. Aggregates would need other rows. */
function checkedScan(rows: Relation, { kind, at }: ast.Change) {
  const name = kind.toUpperCase();
  let relation = rows;
  for (;;) {
    if (relation.kind === 'filter') checkMutationCondition(relation.condition, name, at);
    if (relation.kind === 'scan') return relation;
    if (relation.kind === 'aggregate' || relation.kind === 'window') {
      const what = 'aggregations, window functions or grouping operations';
      throw analysisError(at, `${name} cannot contain ${what}`);
    }
    if (relation.kind !== 'extend' && relation.kind !== 'filter') {
      throw analysisError(at, `${name} changes only tables that have rows of their own`);
    }
    relation = relation.input;
  }
}

function measureNamed(
  { name, at }: ast.Identifier,
  schema: TableSchema | undefined,
): TableSchema['columns'][number] {
  const columns = schema?.columns ?? [];
  const column =
    columns.find((each) => each.name === name) ?? columns.find((each) => sameName(each.name, name));
  if (column === undefined) throw analysisError(at, `Column '${name}' cannot be resolved`);
  const isKey = column.kind === 'dimension' && (schema?.kind?.hasPrimaryKey || column.stored);
  if (column.kind !== 'time' && column.kind !== 'measure_name' && !isKey) return column;
  const advice = 'Copy the rows with INSERT … SELECT, and DELETE the old ones';
  if (isKey) throw analysisError(at, `UPDATE cannot set the key column '${name}'. ${advice}`);
  const message = `UPDATE can set measures and dimensions, but not '${name}'. ${advice}`;
  throw analysisError(at, withListAdvice(message, schema?.kind?.doubtfulTime));
}

/** New dimensions must be the same for all selected rows of a series, which then move together. */
function checkDimensions(
  { at }: ast.Change,
  values: readonly NewValue[],
  query: AnalysedRows,
): void {
  const dimensions = values.filter(({ measure }) => measure.kind === 'dimension');
  if (dimensions.length === 0) return;
  if (dimensions.length < values.length) {
    throw analysisError(at, 'UPDATE can set either measures or dimensions. Use two statements');
  }
  const perRow = columnsPerRow(query.relation);
  if (!query.columns.some(({ column }) => perRow.has(column.id))) return;
  const advice = 'Select the rows for each value with WHERE';
  throw analysisError(
    at,
    `A new dimension value can depend only on dimensions and measure_name. ${advice}`,
  );
}

/** Returns the columns whose values may differ between the rows of a series. */
function columnsPerRow(rows: Relation): Set<ColumnId> {
  if (rows.kind === 'scan') {
    const own = rows.columns.filter(
      ({ source }) => source.kind !== 'dimension' && source.kind !== 'measure_name',
    );
    return new Set(own.map(({ column }) => column.id));
  }
  const perRow = 'input' in rows ? columnsPerRow(rows.input) : new Set<ColumnId>();
  for (const { column, expression } of rows.kind === 'extend' ? rows.additions : []) {
    if (usesAny(expression, perRow) || isVolatile(expression)) perRow.add(column.id);
  }
  return perRow;
}

function isVolatile(expression: Expression): boolean {
  let isFound = false;
  walkExpression(expression, {
    expression(each) {
      isFound ||= isVolatileCall(each);
    },
  });
  return isFound;
}

function checkOnce({ assignments }: ast.Change, values: readonly NewValue[]): void {
  for (const [at, { measure }] of values.entries()) {
    const isRepeated = values.slice(0, at).some((earlier) => earlier.measure.name === measure.name);
    if (!isRepeated) continue;
    throw analysisError(assignments[at]!.at, `Multiple assignments for column '${measure.name}'`);
  }
}

function queryOf(
  statement: ast.Change,
  items: readonly Pick<ast.SelectExpression, 'value' | 'alias'>[],
): ast.Query {
  const { where, at } = statement;
  const body: ast.Select = {
    kind: 'select',
    distinct: false,
    items: items.map((item) => ({ kind: 'select-expression', ...item, at })),
    from: targetRelation(statement),
    where,
    groupBy: undefined,
    having: undefined,
    windows: [],
    qualify: undefined,
    at,
  };
  const whole = { with: undefined, orderBy: [], offset: undefined, limit: undefined };
  return { kind: 'query', body, ...whole, at };
}
