/**
 * INSERT … ON CONFLICT. For DO UPDATE, the query computes the whole rows that are to be stored:
 *
 *   proposed rows (`excluded`) ─► LEFT JOIN the table on its key ─► WHERE ─► new values ─► sort
 *
 * The join is left out if no stored value survives or is read.
 */

import { withListAdvice } from '../../../base/time/time-names.ts';
import type * as ast from '../../parse/api.ts';
import type { Analysis } from '../analysis.ts';
import { coerce, conjunction, isNull, literal, not } from '../build.ts';
import { columnExpression } from '../environment.ts';
import { analysisError } from '../errors.ts';
import { canCoerce } from '../expressions/coercion.ts';
import { StoredNumbers } from '../expressions/exact-numbers.ts';
import { analyseExpression } from '../expressions/expression.ts';
import { condition, operation } from '../expressions/operators.ts';
import { analyseFrom, fromEnvironment } from '../relations/from.ts';
import { analyseQuery } from '../relations/query.ts';
import type { TableSchema } from '../schema-lookup.ts';
import { type Field, sameName } from '../scope.ts';
import type { Column, Expression, Relation } from '../typed.ts';
import { BOOLEAN, displayType } from '../types.ts';
import type { TableColumn } from './table-columns.ts';

export interface Rows {
  readonly relation: Relation;
  readonly values: readonly { readonly target: TableColumn; readonly column: Column }[];
}

type Upsert = ast.Insert & { readonly onConflict: ast.OnConflict };

const EXCLUDED = 'excluded';

/**
 * Whether nothing tells the rows of a table apart. Without a primary key and dimensions, only the
 * time can, unless the table has none, rows share one already, or the caller doubts that it does.
 */
export function lacksKey({ columns, kind, hasSlots }: TableSchema, doubtsTime = false): boolean {
  if (kind?.hasPrimaryKey || columns.some((column) => column.kind === 'dimension')) return false;
  return kind?.hasTime === false || hasSlots === true || doubtsTime;
}

/** Throws unless the table has a key, and it is the one that the statement names. */
export function checkConflictKey({ key, at }: ast.OnConflict, table: TableSchema): void {
  const { columns } = table;
  if (table.kind?.keepsEqualRows)
    throw analysisError(at, 'Rows of an append-only table never conflict');
  const own = columns.filter(({ kind }) => kind === 'dimension' || kind === 'time');
  // A table without dimensions is keyed by its time only if nothing else may be meant to tell its
  // rows apart.
  const isDoubtful =
    key === undefined && columns.some((each) => !isKey(each) && each.type.kind !== 'double');
  const advice = 'A table can have another key if it is created with a PRIMARY KEY';
  if (lacksKey(table, isDoubtful))
    throw analysisError(at, 'ON CONFLICT needs a table with a PRIMARY KEY or with dimensions');
  const named = key?.filter(({ name }) => !sameName(name, 'measure_name')) ?? own;
  const isNamed = ({ name }: (typeof own)[number]) =>
    named.some((each) => sameName(each.name, name));
  if (named.length === own.length && own.every(isNamed)) return;
  const names = own.map(({ name }) => name).join(', ');
  const message = `ON CONFLICT must name the table's key, which is (${names}). ${advice}`;
  throw analysisError(at, withListAdvice(message, table.kind?.doubtfulTime));
}

export function isKey({ kind }: Pick<TableColumn, 'kind'>): boolean {
  return kind !== 'multi' && kind !== 'measure_value';
}

/** `stored` are the columns of the table. */
export function upsertedRows(
  statement: Upsert,
  proposed: Rows,
  stored: readonly TableColumn[],
  analysis: Analysis,
): Rows & { readonly readsStored: boolean } {
  const assigned = assignmentsOf(statement.onConflict, proposed, stored);
  const readsStored =
    statement.onConflict.where !== undefined ||
    stored.some((column) => !isKey(column) && assigned.get(column) !== 'proposed');
  const { relation, values } = readsStored
    ? merged(statement, withAllColumns(proposed, stored, analysis), assigned, analysis)
    : proposed;
  return { relation: sortedByKey({ relation, values }), values, readsStored };
}

/** Returns the columns of the values, and `more`, in the order of the table's key. */
export function sortedByKey({ relation, values }: Rows, more: readonly Column[] = []): Relation {
  const keys = values
    .filter(({ target }) => isKey(target))
    .map(({ column }) => ({
      expression: columnExpression(column),
      descending: false,
      nullsFirst: false,
    }));
  const columns = [...new Map(values.map(({ column }) => [column.id, column])).values(), ...more];
  return { kind: 'project', input: { kind: 'sort', input: relation, keys }, columns };
}

/** `proposed` stands for `SET column = excluded.column`. */
type Assignments = ReadonlyMap<TableColumn, ast.Expression | 'proposed'>;

function assignmentsOf(
  { assignments = [] }: ast.OnConflict,
  { values }: Rows,
  stored: readonly TableColumn[],
): Assignments {
  if (assignments.length === 0) return new Map(values.map(({ target }) => [target, 'proposed']));
  const assigned = new Map<TableColumn, ast.Expression | 'proposed'>();
  for (const { column, value, at } of assignments) {
    const { name } = column;
    const target =
      stored.find((each) => each.name === name) ?? stored.find((each) => sameName(each.name, name));
    if (target === undefined) throw analysisError(at, `Column '${name}' cannot be resolved`);
    if (assigned.has(target)) throw analysisError(at, `Multiple assignments for column '${name}'`);
    const isProposed =
      value.kind === 'dereference' &&
      value.base.kind === 'identifier' &&
      sameName(value.base.name, EXCLUDED) &&
      value.field.name === name;
    if (isKey(target) && !isProposed)
      throw analysisError(at, `ON CONFLICT cannot set the key column '${name}'`);
    assigned.set(target, isProposed ? 'proposed' : value);
  }
  return assigned;
}

/** Adds NULL for the columns that the statement does not list. */
function withAllColumns(rows: Rows, stored: readonly TableColumn[], analysis: Analysis): Rows {
  const missing = stored
    .filter((column) => !rows.values.some(({ target }) => target === column))
    .map((target) => ({ target, column: analysis.column({ kind: target.type }) }));
  if (missing.length === 0) return rows;
  const additions = missing.map(({ column }) => ({
    column,
    expression: literal(null, column.type),
  }));
  const relation: Relation = { kind: 'extend', input: rows.relation, additions };
  return { relation, values: [...rows.values, ...missing] };
}

/** The rows of a table, from which a statement reads the ones with certain keys. */
export interface StoredRows {
  readonly relation: Relation;
  readonly fields: readonly Field[];
  readonly schema: TableSchema;
}

export function storedRows(table: ast.Relation, analysis: Analysis): StoredRows {
  const { relation, fields } = analyseFrom(table, { query: { analysis }, analyseQuery });
  const { table: ref } = fields[0]!.origin!;
  return { relation, fields, schema: analysis.lookup.table(ref.database, ref.table)! };
}

export function storedValue({ fields }: StoredRows, target: TableColumn): Expression {
  const field = fields.find((each) => each.name === target.name);
  return field ? columnExpression(field.column) : literal(null, { kind: target.type });
}

/** Returns the condition that a stored row has the key that is among the values. */
export function hasKeyOf(values: Rows['values'], stored: StoredRows, at: ast.Position): Expression {
  const { kind: tableKind, defaultMeasureName = null } = stored.schema;
  const matches = values
    .filter(({ target }) => isKey(target))
    .map(({ target, column }): Expression => {
      const [own, other] = [columnExpression(column), storedValue(stored, target)];
      const { type } = column;
      // Plain equalities prune the table, so they are used wherever a key cannot be NULL.
      if (target.kind === 'dimension' && !tableKind?.hasPrimaryKey)
        return not(operation('is distinct from', [own, other], at));
      if (target.kind !== 'measure_name') return operation('=', [own, other], at);
      const either = [own, literal(defaultMeasureName, type)];
      return operation('=', [{ kind: 'coalesce', type, values: either }, other], at);
    });
  const lacksKey = isWithoutKey(values, stored.schema);
  return conjunction(lacksKey ? [...matches, not(lacksKey)] : matches)!;
}

/**
 * Returns the condition that all dimensions of a row are NULL. It then has no key, and so matches
 * no stored row. Undefined if the table has no such rows.
 */
export function isWithoutKey(values: Rows['values'], { kind }: TableSchema) {
  const dimensions = values.filter(({ target }) => target.kind === 'dimension');
  if (kind?.hasPrimaryKey) return undefined;
  return conjunction(dimensions.map(({ column }) => isNull(columnExpression(column))));
}

function merged(
  { table: name, onConflict: { where, at } }: Upsert,
  { relation: left, values }: Rows,
  assigned: Assignments,
  analysis: Analysis,
): Rows {
  const context = { query: { analysis }, analyseQuery };
  const stored = storedRows({ kind: 'table', name, at }, analysis);
  const { fields } = stored;
  const found = { column: analysis.column(BOOLEAN), expression: literal(true, BOOLEAN) };
  const right: Relation = { kind: 'extend', input: stored.relation, additions: [found] };
  const on = hasKeyOf(values, stored, at);
  let input: Relation = { kind: 'join', type: 'left', left, right, condition: on, lateral: false };

  const excluded = values.map(({ target, column }) => ({
    name: target.name,
    qualifier: [EXCLUDED],
    column,
  }));
  const env = fromEnvironment(context, { fields, parent: { fields: excluded } }, 'ON CONFLICT');
  const ifNew = (result: Expression, otherwise: Expression): Expression => {
    const branches = [{ when: isNull(columnExpression(found.column)), result }];
    return { kind: 'case', type: result.type, branches, otherwise };
  };
  if (where !== undefined) {
    const text = (type: string) => `WHERE clause must evaluate to a boolean: actual type ${type}`;
    const holds = condition(analyseExpression(where, env), where.at, text);
    input = { kind: 'filter', input, condition: ifNew(literal(true, BOOLEAN), holds) };
  }
  const numbers = new StoredNumbers(input);
  const additions = values.map(({ target, column }) => {
    const { type } = column;
    const node = assigned.get(target);
    const own = { target, column: analysis.column(type), expression: columnExpression(column) };
    if (isKey(target) || node === 'proposed') return own;
    const value = node === undefined ? storedValue(stored, target) : analyseExpression(node, env);
    if (!canCoerce(value.type, type)) {
      const types = `of type ${type.kind} to ${displayType(value.type)}`;
      throw analysisError(at, `Cannot set column '${target.name}' ${types}`);
    }
    const checked = type.kind === 'double' ? numbers.checked(value, at) : undefined;
    return { ...own, expression: ifNew(own.expression, checked ?? coerce(value, type)) };
  });
  return { relation: { kind: 'extend', input, additions }, values: additions };
}
