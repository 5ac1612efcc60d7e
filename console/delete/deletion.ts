/**
 * Generates the DELETE statement for the rows of a query result:
 *
 *   SELECT * FROM plant.pumps WHERE site = 'a' ORDER BY time     all matching rows
 *     ──► DELETE FROM plant.pumps WHERE site = 'a'
 *   …, with some rows selected                                   those rows, by series and time
 *     ──► DELETE FROM plant.pumps WHERE pump = 'x' AND measure_name = 'flow' AND time IN (…)
 *
 * The statement is only a suggestion: EXPLAIN counts the rows it matches, and the user can edit it.
 */
import { quotedText } from '../../src/base/sql-quotes.ts';
import { columnText } from '../../src/query/edit/api.ts';
import {
  parseStatement,
  type Select,
  type SelectItem,
  textOf,
  tokenize,
} from '../../src/query/parse/api.ts';
import type { ResultRows } from '../results/rows.ts';

/**
 * Maximum number of selected rows, which bounds the statement's length. Time ranges have no limit.
 */
export const MARKED_MAX = 1000;

export interface ReadTable {
  /** The database and table names, optionally preceded by the catalog name. */
  readonly parts: readonly string[];
  readonly select: Select;
}

/** Returns the table that a query reads; undefined if it reads none, several, or a subquery. */
export function readTable(sql: string): ReadTable | undefined {
  let statement: ReturnType<typeof parseStatement>;
  try {
    statement = parseStatement(sql);
  } catch {
    return undefined;
  }
  if (statement.kind !== 'query-statement' || statement.query.with !== undefined) return undefined;
  let { body } = statement.query;
  while (body.kind === 'query' && body.with === undefined) body = body.body;
  if (body.kind !== 'select') return undefined;
  const from = body.from?.kind === 'aliased' ? body.from.relation : body.from;
  if (from?.kind !== 'table') return undefined;
  return { parts: from.name.parts.map(({ name }) => name), select: body };
}

/** Returns a DELETE for all rows that satisfy the query's WHERE clause. */
export function deletionOfAll({ parts, select }: ReadTable): string {
  return deletion(parts, select.where === undefined ? 'true' : textOf(select.where));
}

/**
 * Returns a DELETE for the selected rows. `keys` names the columns that identify a series: the
 * dimensions and the measure name. Returns undefined if the result has no time column to identify
 * rows by.
 */
export function deletionOfMarked(
  { parts, select }: ReadTable,
  rows: ResultRows,
  { marked, keys }: { readonly marked: Iterable<number>; readonly keys: readonly string[] },
): string | undefined {
  const indexOf = (name: string): number =>
    isSelected(select.items, name) ? rows.columns.findIndex((column) => column.name === name) : -1;
  const time = indexOf('time');
  if (time < 0) return undefined;
  const keyColumns = keys.map((name) => ({ name, at: indexOf(name) })).filter(({ at }) => at >= 0);
  const times = new Map<string, string[]>();
  for (const row of marked) {
    const series = keyColumns.map(({ name, at }) => equals(name, rows.text(row, at))).join(' AND ');
    // Strip trailing zeros from the fractional seconds.
    const timestamp = `TIMESTAMP '${rows.text(row, time)?.replace(/\.?0+$/, '') ?? ''}'`;
    times.set(series, [...(times.get(series) ?? []), timestamp]);
  }
  const conditions = [...times].map(([series, timestamps]) => {
    const when =
      timestamps.length === 1 ? `time = ${timestamps[0]}` : `time IN (${timestamps.join(', ')})`;
    return series === '' ? when : `${series} AND ${when}`;
  });
  const [only = 'false'] = conditions;
  const predicate = conditions.length > 1 ? `(${conditions.join(') OR (')})` : only;
  // The query may filter on key columns that the result omits, so its WHERE clause is kept.
  if (keyColumns.length === keys.length || select.where === undefined)
    return deletion(parts, predicate);
  return deletion(parts, `(${textOf(select.where)}) AND (${predicate})`);
}

/** Adds `RETURNING mutation_id` to a DELETE. Throws if the statement is invalid. */
export function withMutationId(sql: string): string {
  const statement = parseStatement(sql);
  if (statement.kind !== 'delete' || statement.returnsId) return sql;
  const semicolon = tokenize(sql).findLast(({ kind, text }) => kind === 'symbol' && text === ';');
  // The line break ends a trailing comment.
  return `${sql.slice(0, semicolon?.from)}\nRETURNING mutation_id`;
}

/** Returns the statement that undoes a completed DELETE, or undefined if it was permanent. */
export function undoStatement(sql: string, mutationId: string): string | undefined {
  const statement = parseStatement(sql);
  if (statement.kind !== 'delete' || statement.isPermanent) return undefined;
  const table = statement.table.parts.map(({ name }) => columnText(name)).join('.');
  return `UNDELETE FROM ${table} MUTATION ${quotedText(mutationId)}`;
}

function deletion(parts: readonly string[], condition: string): string {
  return `DELETE FROM ${parts.map(columnText).join('.')}\nWHERE ${condition}`;
}

function equals(name: string, value: string | null): string {
  if (value === null) return `${columnText(name)} IS NULL`;
  return `${columnText(name)} = ${quotedText(value)}`;
}

/** Whether the result contains the table's column under its original name. */
function isSelected(items: readonly SelectItem[], name: string): boolean {
  let isOwn = false;
  for (const item of items) {
    if (item.kind === 'select-fields') return false;
    if (item.kind === 'select-all') isOwn ||= item.columns.length === 0;
    else {
      const { value, alias } = item;
      const field = value.kind === 'dereference' ? value.field : value;
      const isColumn = field.kind === 'identifier' && field.name === name;
      if (alias?.name === name && !isColumn) return false;
      isOwn ||= isColumn && (alias === undefined || alias.name === name);
    }
  }
  return isOwn;
}
