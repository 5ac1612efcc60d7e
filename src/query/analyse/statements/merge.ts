/**
 * MERGE is analysed as an upsert (upsert.ts), whose query computes the whole rows to be stored:
 *
 *   source ─► LEFT JOIN the table ON … ─► the first clause that applies to each row ─► new values
 *          ─► checks of their keys (merge-keys.ts) ─► sort
 *
 * A row that a DELETE clause applies to stays in the result with a mark. Those rows are deleted by
 * their keys, like the rows of a DELETE with a sub-query.
 */

import { MERGE_CLAUSES_MAX } from '../../../base/limits/query.ts';
import type * as ast from '../../parse/api.ts';
import type { Analysis } from '../analysis.ts';
import { conjunction, isNull, literal, not } from '../build.ts';
import { columnExpression, type Environment } from '../environment.ts';
import { analysisError } from '../errors.ts';
import { resolveCall } from '../expressions/calls.ts';
import { StoredNumbers } from '../expressions/exact-numbers.ts';
import { analyseCondition, analyseExpression } from '../expressions/expression.ts';
import { instantOf } from '../expressions/instants.ts';
import { operation } from '../expressions/operators.ts';
import { analyseFrom, fromEnvironment, targetRelation } from '../relations/from.ts';
import { analyseQuery } from '../relations/query.ts';
import type { OutputColumn } from '../relations/result-columns.ts';
import type { SchemaLookup, TableSchema } from '../schema-lookup.ts';
import { type Field, qualifierFits, resolveField } from '../scope.ts';
import type { CaseBranch, Column, Expression, Relation } from '../typed.ts';
import { BIGINT, BOOLEAN, displayType, INTEGER } from '../types.ts';
import type { AnalysedChange } from './change.ts';
import { existingTable } from './definitions.ts';
import {
  asStored,
  columnNamed,
  type Insertion,
  insertedColumns,
  tableColumnsOf,
} from './insert.ts';
import { checkMergeKey, isStoredRow, withCheckedKeys } from './merge-keys.ts';
import { spooledName, spooledScan } from './spooled-rows.ts';
import type { TableColumn } from './table-columns.ts';
import { hasKeyOf, isKey, type Rows, sortedByKey, storedRows, storedValue } from './upsert.ts';

export interface AnalysedMerge {
  readonly insertion: Insertion;
  readonly relation: Relation;
  readonly columns: readonly OutputColumn[];
}

/** What the clauses of a statement are analysed against. */
interface Target {
  readonly schema: TableSchema;
  readonly columns: readonly TableColumn[];
  readonly numbers: StoredNumbers;
}

/** The values that one clause gives to columns. */
type NewValues = ReadonlyMap<TableColumn, Expression>;

/** `targets` resolves the table that is written, which needs other permissions than reading. */
export function analyseMerge(
  statement: ast.Merge,
  targets: SchemaLookup,
  analysis: Analysis,
): AnalysedMerge {
  const { clauses, returnsId, at } = statement;
  if (clauses.length > MERGE_CLAUSES_MAX)
    throw analysisError(at, `MERGE cannot have more than ${MERGE_CLAUSES_MAX} WHEN clauses`);
  const schema = existingTable(statement.table, targets);
  const { rows, isDeleted } = affectedRows(statement, schema, analysis);
  const marks = isDeleted ? [isDeleted] : [];
  const columns = [...rows.values.map(({ column }) => column), ...marks].map((column) =>
    outputOf(spooledName(column), column),
  );
  // A statement that only inserts replaces no row, not even one that is written meanwhile.
  const changesRows = clauses.some(({ kind }) => kind !== 'merge-insert');
  const insertion: Insertion = {
    table: schema.ref,
    columns: rows.values.map(({ target }) => target),
    merge: {
      clauses: [...new Set(clauses.map(({ kind }) => kind))],
      deletion: isDeleted && deletionOf(statement, rows, isDeleted, analysis),
    },
    ...(changesRows && { onConflict: 'replace', readsStored: true }),
    returnsId,
  };
  return { insertion, relation: sortedByKey(rows, marks), columns };
}

/** Returns the query for EXPLAIN, which counts the rows that the statement affects. */
export function countedMerge(
  statement: ast.Merge,
  targets: SchemaLookup,
  analysis: Analysis,
): Omit<AnalysedMerge, 'insertion'> {
  const { rows } = affectedRows(statement, existingTable(statement.table, targets), analysis);
  const { overload } = resolveCall({ name: 'count', args: [], at: statement.at }).resolved;
  const column = analysis.column(BIGINT);
  const aggregates = [{ column, overload, arguments: [], distinct: false, orderBy: [] }];
  const input = rows.relation;
  return {
    relation: { kind: 'aggregate', input, keys: [], sets: [[]], aggregates, groupings: [] },
    columns: [outputOf('rows', column)],
  };
}

function outputOf(name: string, column: Column): OutputColumn {
  return { name, type: column.type, column, aliased: false };
}

/** Returns a row for each row that the statement inserts, updates or deletes. */
function affectedRows(statement: ast.Merge, schema: TableSchema, analysis: Analysis) {
  const { clauses, at } = statement;
  const context = { query: { analysis }, analyseQuery };
  const stored = storedRows(targetRelation(statement), analysis);
  const source = analyseFrom(statement.source, context);
  const environmentOf = (fields: readonly Field[]) => fromEnvironment(context, { fields }, 'MERGE');
  const ofBoth = environmentOf([...stored.fields, ...source.fields]);
  const ofSource = environmentOf(source.fields);
  const environmentFor = ({ kind }: ast.MergeClause) =>
    kind === 'merge-insert' ? ofSource : ofBoth;

  const on = analyseCondition(statement.on, ofBoth, 'MERGE ON clause');
  const columns = tableColumnsOf(schema);
  checkMergeKey(on, stored, columns, statement.on.at);
  const sides = { left: source.relation, right: stored.relation };
  const joined: Relation = { kind: 'join', type: 'left', ...sides, condition: on, lateral: false };
  const isMatched = isStoredRow(stored, columns);

  const numbered = clauses.map((clause, index): CaseBranch => {
    const { kind, condition } = clause;
    const own = condition ? [analyseCondition(condition, environmentFor(clause), 'WHEN')] : [];
    const when = conjunction([kind === 'merge-insert' ? not(isMatched) : isMatched, ...own])!;
    return { when, result: literal(index, INTEGER) };
  });
  const chosen = analysis.column(INTEGER);
  const choice = { column: chosen, expression: caseOf(numbered, literal(null, INTEGER)) };
  const input: Relation = {
    kind: 'filter',
    input: { kind: 'extend', input: joined, additions: [choice] },
    condition: not(isNull(columnExpression(chosen))),
  };
  const isChosen = (index: number) =>
    operation('=', [columnExpression(chosen), literal(index, INTEGER)], at);

  const target = { schema, columns, numbers: new StoredNumbers(input) };
  const assigned = clauses.map((clause) => newValuesOf(clause, environmentFor(clause), target));
  const additions = columns.map((column) => {
    const branches = assigned.flatMap((values, index) => {
      const result = values.get(column);
      return result ? { when: isChosen(index), result } : [];
    });
    const expression = caseOf(branches, storedValue(stored, column));
    return { target: column, column: analysis.column({ kind: column.type }), expression };
  });
  const deleting = clauses.flatMap(({ kind }, index) =>
    kind === 'merge-delete' ? { when: isChosen(index), result: literal(true, BOOLEAN) } : [],
  );
  const isDeleted = deleting.length > 0 ? analysis.column(BOOLEAN) : undefined;
  const mark = isDeleted && {
    column: isDeleted,
    expression: caseOf(deleting, literal(false, BOOLEAN)),
  };
  const relation: Relation = {
    kind: 'extend',
    input,
    additions: [...additions, ...(mark ? [mark] : [])],
  };
  const rows = withCheckedKeys(statement, { relation, values: additions }, stored, analysis);
  return { rows, isDeleted };
}

function caseOf(branches: readonly CaseBranch[], otherwise: Expression): Expression {
  if (branches.length === 0) return otherwise;
  return { kind: 'case', type: otherwise.type, branches, otherwise };
}

function newValuesOf(clause: ast.MergeClause, env: Environment, target: Target): NewValues {
  if (clause.kind === 'merge-delete') return new Map();
  if (clause.kind === 'merge-insert') return insertedValues(clause, env, target);
  const values = new Map<TableColumn, Expression>();
  for (const { column: name, value, at } of clause.assignments) {
    const column = columnNamed(name.name, target.columns);
    if (column === undefined || !target.columns.includes(column))
      throw analysisError(at, `Column '${name.name}' cannot be resolved`);
    if (values.has(column))
      throw analysisError(at, `Multiple assignments for column '${name.name}'`);
    if (copiesAbsentName(name, value, env)) continue;
    values.set(column, converted(analysed(value, env), column, target, value.at));
  }
  return values;
}

function insertedValues(clause: ast.MergeInsert, env: Environment, target: Target): NewValues {
  const { columns: names, values: nodes, at } = clause;
  const skipped = nodes.findIndex((node, index) => copiesAbsentName(names?.[index], node, env));
  const isKept = (_: unknown, index: number) => index !== skipped;
  const values = nodes.filter(isKept).map((node) => analysed(node, env));
  const proposed = { columns: values.map(({ type }) => ({ name: '', type })) };
  const listed = { columns: names?.filter(isKept), at };
  const { columns, isGuessed } = insertedColumns(listed, proposed, target.columns, target.schema);
  if (isGuessed)
    throw analysisError(
      at,
      "The values do not fit the order of the table's columns: name the columns after INSERT",
    );
  return new Map(
    columns.map((column, index) => {
      if (!target.columns.includes(column))
        throw analysisError(at, `Column '${column.name}' cannot be resolved`);
      return [column, converted(values[index]!, column, target, at)];
    }),
  );
}

/**
 * Tools such as dbt name every column of the table on both sides. That includes measure_name, which
 * the table got implicitly. If the source lacks it, it is left out, as in an INSERT.
 */
function copiesAbsentName(
  column: ast.Identifier | undefined,
  value: ast.Expression,
  { scope }: Environment,
): boolean {
  if (column?.name !== 'measure_name' || value.kind !== 'dereference') return false;
  const { base, field, at } = value;
  if (field.name !== column.name || base.kind !== 'identifier') return false;
  const isRelation = scope.fields.some((each) => qualifierFits(each, [base.name]));
  return isRelation && resolveField(scope, [base.name, field.name], at) === undefined;
}

function analysed(node: ast.Expression, env: Environment): Expression {
  return instantOf(analyseExpression(node, env));
}

function converted(value: Expression, column: TableColumn, { numbers }: Target, at: ast.Position) {
  const stored = asStored(value, column, numbers, at);
  if (stored !== undefined) return stored;
  const types = `of type ${column.type} to ${displayType(value.type)}`;
  throw analysisError(at, `Cannot set column '${column.name}' ${types}`);
}

/** DELETE FROM table WHERE EXISTS (a spooled row that has the mark, and the same key) */
function deletionOf(
  statement: ast.Merge,
  { values }: Rows,
  isDeleted: Column,
  analysis: Analysis,
): AnalysedChange {
  const stored = storedRows(targetRelation(statement), analysis);
  const keys = values.filter(({ target }) => isKey(target));
  const input = spooledScan(analysis.scan(), [isDeleted, ...keys.map(({ column }) => column)]);
  const conditions = [columnExpression(isDeleted), hasKeyOf(keys, stored, statement.at)];
  const relation: Relation = { kind: 'filter', input, condition: conjunction(conditions)! };
  const query = { relation, column: isDeleted };
  return {
    kind: 'delete',
    table: stored.schema.ref,
    isPermanent: false,
    returnsId: false,
    rows: {
      kind: 'filter',
      input: stored.relation,
      condition: { kind: 'exists', type: BOOLEAN, query },
    },
    values: [],
    lastColumn: analysis.lastColumn,
  };
}
