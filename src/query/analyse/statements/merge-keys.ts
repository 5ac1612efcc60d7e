/**
 * A table has one row for each key, and MERGE stores its rows by key. This file makes sure that the
 * outcome is nevertheless what the statement says, or an error. The form of the statement is
 * checked at once. Its rows are checked by its query, before the first of them is stored.
 */

import { withListAdvice } from '../../../base/time/time-names.ts';
import type * as ast from '../../parse/api.ts';
import type { Analysis } from '../analysis.ts';
import { conjunction, isNull, literal, not } from '../build.ts';
import { columnExpression } from '../environment.ts';
import { analysisError } from '../errors.ts';
import { functionCall, resolveCall } from '../expressions/calls.ts';
import { operation } from '../expressions/operators.ts';
import { scalars, sql } from '../functions/define.ts';
import { raiseComputed } from '../functions/sql-text.ts';
import { targetRelation } from '../relations/from.ts';
import { anyWithin, usesAny } from '../tree.ts';
import type { CaseBranch, Expression, Relation } from '../typed.ts';
import { BIGINT, BOOLEAN, VARCHAR } from '../types.ts';
import type { TableColumn } from './table-columns.ts';
import {
  hasKeyOf,
  isKey,
  isWithoutKey,
  lacksKey,
  type Rows,
  type StoredRows,
  storedRows,
  storedValue,
} from './upsert.ts';

const KEY_ADVICE =
  'A table has another key if it is created with a PRIMARY KEY, or in dbt with the property ' +
  'primary_key';

/** Throws unless the table has a key, and the condition of ON compares each of its columns. */
export function checkMergeKey(
  on: Expression,
  stored: StoredRows,
  columns: readonly TableColumn[],
  at: ast.Position,
): void {
  const { kind: tableKind } = stored.schema;
  const key = columns.filter(({ kind }) => kind === 'dimension' || kind === 'time');
  if (tableKind?.keepsEqualRows || lacksKey(stored.schema)) {
    const reason = tableKind?.keepsEqualRows ? 'is append-only' : 'has neither that nor dimensions';
    const advice =
      'Create it with a key (in dbt: the property primary_key), or use DELETE and INSERT';
    throw analysisError(
      at,
      `MERGE needs a table with a PRIMARY KEY. This one ${reason}. ${advice}`,
    );
  }
  const missing = key.filter((column) => !isCompared(storedValue(stored, column), on));
  if (missing.length === 0) return;
  const message =
    `ON must compare each column of the table's key (${namesOf(key)}) by = or IS NOT DISTINCT ` +
    `FROM, and lacks ${namesOf(missing)}. ${KEY_ADVICE}`;
  throw analysisError(at, withListAdvice(message, tableKind?.doubtfulTime));
}

/** The comparison may be nested, as in `a.k = b.k OR (a.k IS NULL AND b.k IS NULL)`. */
function isCompared(value: Expression, on: Expression): boolean {
  const ids = new Set(value.kind === 'column' ? [value.column] : []);
  return anyWithin(
    on,
    (each) =>
      each.kind === 'operation' &&
      (each.operator === '=' || each.operator === 'is distinct from') &&
      usesAny(each, ids),
  );
}

function namesOf(columns: readonly TableColumn[]): string {
  return columns.map(({ name }) => name).join(', ');
}

/** Returns the condition that a left join has found a stored row, whose key is never all NULL. */
export function isStoredRow(stored: StoredRows, columns: readonly TableColumn[]): Expression {
  const column = columns.find(({ kind }) => kind === 'time') ?? columns.find(isKey)!;
  return not(isNull(storedValue(stored, column)));
}

/** Statements cannot call this. */
const [FAIL] = scalars({
  'fail(varchar) -> boolean': {
    doc: 'Ends the query with a message.',
    lower: sql(([message = '']) => raiseComputed(message, 'BOOLEAN')),
  },
});

/** The columns of a key that an error shows. */
const SHOWN_COLUMNS_MAX = 8;

const PROBLEMS = {
  withoutKey:
    'cannot change a row whose dimensions are all NULL, because it has no key. Use UPDATE or DELETE',
  changed: 'cannot change the key of a row. DELETE the row, and INSERT a new one',
  taken:
    'would insert a row that ON did not match, but whose key a stored row has. Move further ' +
    'conditions from ON to WHEN MATCHED AND …, and compare dimensions that may be NULL by IS NOT ' +
    `DISTINCT FROM. ${KEY_ADVICE}`,
  matchedTwice:
    'found that one target table row matched more than one source row. Keep one source row for ' +
    'each key',
  insertedTwice: `would insert two rows with the same key. Keep one source row for each. ${KEY_ADVICE}`,
};

/**
 * Returns the same rows, from a query that fails if one of them cannot be stored by its key.
 * `matched` are the stored rows that ON has joined to them.
 */
export function withCheckedKeys(
  statement: ast.Merge,
  { relation, values }: Rows,
  matched: StoredRows,
  analysis: Analysis,
): Rows {
  const { clauses, at } = statement;
  const columns = values.map(({ target }) => target);
  const keys = values.filter(({ target }) => isKey(target));
  const isMatched = isStoredRow(matched, columns);
  const lacksKey = isWithoutKey(keys, matched.schema);
  const key = keyText(keys, at);
  const checks: CaseBranch[] = [];
  const check = (problem: keyof typeof PROBLEMS, ...conditions: readonly Expression[]): void => {
    const args = [literal(`MERGE ${PROBLEMS[problem]}. The key is `, VARCHAR), key];
    const message = functionCall({ name: 'concat', args, at });
    const result = { kind: 'call', overload: FAIL!, type: BOOLEAN, arguments: [message] } as const;
    checks.push({ when: conjunction(conditions)!, result });
  };

  const differences = keys.map(({ target, column }) =>
    operation('is distinct from', [columnExpression(column), storedValue(matched, target)], at),
  );
  const operands = [...differences, literal(false, BOOLEAN)];
  check('changed', isMatched, { kind: 'or', type: BOOLEAN, operands });
  if (lacksKey) check('withoutKey', isMatched, lacksKey);

  let input = relation;
  if (clauses.some(({ kind }) => kind === 'merge-insert')) {
    const other = storedRows(targetRelation(statement), analysis);
    const condition = hasKeyOf(keys, other, at);
    const sides = { left: input, right: other.relation };
    input = { kind: 'join', type: 'left', ...sides, condition, lateral: false };
    check('taken', not(isMatched), isStoredRow(other, columns));
  }

  const counted = withCountsByKey(input, keys, matched, { analysis, at });
  const isRepeated = operation('>', [counted.count, literal(1n, BIGINT)], at);
  check('matchedTwice', isMatched, isRepeated);
  check('insertedTwice', isRepeated, ...(lacksKey ? [not(lacksKey)] : []));
  const otherwise = literal(true, BOOLEAN);
  const condition = { kind: 'case', type: BOOLEAN, branches: checks, otherwise } as const;
  return { relation: { kind: 'filter', input: counted.relation, condition }, values };
}

/** Adds to each row the number of rows that have its key. */
function withCountsByKey(
  input: Relation,
  keys: Rows['values'],
  { schema }: StoredRows,
  { analysis, at }: { readonly analysis: Analysis; readonly at: ast.Position },
): { readonly relation: Relation; readonly count: Expression } {
  const partitionBy = keys.map(({ target, column }): Expression => {
    const value = columnExpression(column);
    if (target.kind !== 'measure_name') return value;
    const values = [value, literal(schema.defaultMeasureName ?? null, column.type)];
    return { kind: 'coalesce', type: column.type, values };
  });
  const { overload } = resolveCall({ name: 'count', args: [], at }).resolved;
  const column = analysis.column(BIGINT);
  const plain = { arguments: [], distinct: false, orderBy: [], ignoreNulls: false };
  const calls = [{ column, overload, partitionBy, ...plain }];
  return { relation: { kind: 'window', input, calls }, count: columnExpression(column) };
}

/** Returns a text such as `room = hall, time = 2026-03-02 09:00:00.000000000`. */
function keyText(keys: Rows['values'], at: ast.Position): Expression {
  const shown = keys.filter(({ target }) => target.kind !== 'measure_name');
  const args = shown.slice(-SHOWN_COLUMNS_MAX).flatMap(({ target, column }, index) => {
    const value = columnExpression(column);
    const text = { kind: 'cast', mode: 'cast', type: VARCHAR, value } as const;
    return [
      literal(`${index === 0 ? '' : ', '}${target.name} = `, VARCHAR),
      { kind: 'coalesce', type: VARCHAR, values: [text, literal('NULL', VARCHAR)] } as const,
    ];
  });
  return functionCall({ name: 'concat', args, at });
}
