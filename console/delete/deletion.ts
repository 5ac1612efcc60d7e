/**
 * Generates the DELETE statement for the part of a query result that the user sees or has selected,
 * or explains why there is none. The statement never reaches beyond that part:
 *
 *   a complete result, or a time range and some series of it
 *     ──► DELETE FROM plant.pumps WHERE site = 'a' AND pump = 'x' AND time BETWEEN … AND …
 *   selected rows, or a result with only some of the matching rows, as with LIMIT
 *     ──► DELETE FROM plant.pumps WHERE pump = 'x' AND measure_name = 'flow' AND time IN (…)
 *
 * A row of a grouped result stands for all the stored rows in its group.
 */
import { quotedText } from '../../src/base/text/sql-quotes.ts';
import { columnText } from '../../src/query/edit/api.ts';
import { parseStatement, tokenize } from '../../src/query/parse/api.ts';
import { type Line, secondsOf, textColumnsOf, timeAxisOf } from '../results/chart-data.ts';
import type { ResultRows } from '../results/rows.ts';
import type { TableColumn } from '../server/schema.ts';
import { countText, rowsText } from '../texts.ts';
import { type RowSource, rowSource, type TableQuery } from './row-source.ts';

/** Maximum number of rows or series that a statement lists, which bounds its length. */
const LISTED_MAX = 1000;

/** A result, and the part of it that is to be deleted. */
export interface Selection {
  readonly rows: ResultRows;
  /** Whether the query was stopped, or has more rows than the console fetches. */
  readonly isTruncated: boolean;
  /** Indexes of the rows that are selected in the grid. */
  readonly marked?: readonly number[] | undefined;
  /** The lines that are visible in the chart, unless all are. */
  readonly lines?: readonly Pick<Line, 'texts' | 'column'>[] | undefined;
  readonly range?: { readonly fromMs: number; readonly toMs: number } | undefined;
}

export interface Deletion {
  readonly statement: string;
  /** A description of the rows that the statement matches. */
  readonly hint: string;
  /** The number of rows that the statement may match. Unknown for a grouped result. */
  readonly rowsMax: number | undefined;
}

export interface Refusal {
  readonly reason: string;
}

export function deletionOf(
  query: TableQuery,
  stored: readonly Pick<TableColumn, 'name' | 'kind'>[],
  selection: Selection,
): Deletion | Refusal {
  const { rows, marked, isTruncated } = selection;
  const names = stored.map(({ name }) => name);
  const source = rowSource(query, rows, names);
  if (source === undefined) {
    return { reason: 'The result does not show which stored rows are behind each of its rows.' };
  }
  if (source.time < 0 || (selection.range && source.time !== timeAxisOf(rows))) {
    return {
      reason:
        'The result does not show the times of the stored rows. Select time as the first ' +
        'timestamp, or group by bin(time, …).',
    };
  }
  const isVisible = (at: number) => selection.lines?.some(({ column }) => column === at) ?? true;
  if (source.conditional.some(isVisible)) {
    return { reason: 'An aggregate has a condition of its own. Move it to the WHERE clause.' };
  }
  const { chosen, hidesSeries, hidesEmpty } = chosenRows(selection, source);
  if (chosen.length === 0) return { reason: 'There are no rows in the selection.' };
  const identity = stored
    .filter(({ kind }) => kind === 'dimension' || kind === 'measure_name')
    .map(({ name }) => columnText(name));
  const series = hidesSeries ? textColumnsOf(rows) : [];
  const valued = valuedCondition(selection, source);
  const isListed =
    marked !== undefined ||
    isTruncated ||
    source.isPartial ||
    series.some((at) => source.keys[at] === undefined) ||
    (hidesEmpty && valued === undefined);
  const conditions = isListed
    ? listed(rows, chosen, source, identity)
    : ranged(rows, chosen, source, series);
  if (conditions === undefined) {
    const most = countText(LISTED_MAX);
    return {
      reason: isListed
        ? `These ${rowsText(chosen.length)} are only some of those that the query matches, so each must be named, and at most ${most} can be. Select fewer, or narrow the WHERE clause.`
        : `At most ${most} series can be named. Show fewer, or narrow the WHERE clause.`,
    };
  }
  // Rows that are named by their whole key need no further condition.
  const isKeyed = isListed && !source.isGrouped && identity.every((k) => source.keys.includes(k));
  const all = [
    ...(isKeyed || source.where === undefined ? [] : [source.where]),
    ...(valued && !isKeyed && (hidesEmpty || source.isGrouped) ? [valued] : []),
    ...conditions,
  ];
  const operands = all.map((one) => (all.length > 1 && /\bor\b/i.test(one) ? `(${one})` : one));
  return {
    statement: `DELETE FROM ${query.parts.map(columnText).join('.')}\nWHERE ${operands.join('\n  AND ')}`,
    hint: hintOf(selection, source, chosen.length, stored),
    rowsMax: source.isGrouped ? undefined : chosen.length,
  };
}

/** Returns the selected rows, and whether any in the time range are left out, and why. */
function chosenRows({ rows, marked, lines, range }: Selection, { time }: RowSource) {
  const texts = textColumnsOf(rows);
  const series = new Set(lines?.map((line) => JSON.stringify(line.texts)));
  const columns = [...new Set(lines?.map(({ column }) => column))];
  const chosen: number[] = [];
  let [hidesSeries, hidesEmpty] = [false, false];
  for (const row of marked ?? Array(rows.length).keys()) {
    const ms = range ? (secondsOf(rows.text(row, time)) ?? Number.NaN) * 1000 : 0;
    if (range && !(ms >= range.fromMs && ms <= range.toMs)) continue;
    if (lines && !series.has(JSON.stringify(texts.map((at) => rows.text(row, at))))) {
      hidesSeries = true;
    } else if (lines && columns.every((at) => rows.text(row, at) === null)) hidesEmpty = true;
    else chosen.push(row);
  }
  return { chosen, hidesSeries, hidesEmpty };
}

/** Returns the condition that a stored row has a value for one of the visible lines. */
function valuedCondition({ lines = [] }: Selection, { values }: RowSource): string | undefined {
  const columns = new Set(lines.map(({ column }) => values[column]));
  if (columns.size === 0 || columns.has(undefined)) return undefined;
  return [...columns].map((column) => `${column} IS NOT NULL`).join(' OR ');
}

/** Names the series, and the span from the first time to the last, which excludes newer rows. */
function ranged(
  rows: ResultRows,
  chosen: readonly number[],
  source: RowSource,
  series: readonly number[],
): readonly string[] | undefined {
  const names = new Set(chosen.map((row) => keyCondition(rows, row, source, series)));
  if (names.size > LISTED_MAX) return undefined;
  const times = chosen.map((row) => rows.text(row, source.time) ?? '');
  const first = timestamp(times.reduce((a, b) => (b < a ? b : a)));
  const last = timestamp(times.reduce((a, b) => (b > a ? b : a)));
  const span = `${source.keys[source.time]} BETWEEN ${first} AND ${last}`;
  return series.length === 0 ? [span] : [anyOf([...names]), span];
}

/** Names each row by its time, and by its group or the `identity` columns that the result has. */
function listed(
  rows: ResultRows,
  chosen: readonly number[],
  source: RowSource,
  identity: readonly string[],
): readonly string[] | undefined {
  if (chosen.length > LISTED_MAX) return undefined;
  const { keys, time, isGrouped } = source;
  const columns = keys.flatMap((key, at) =>
    key !== undefined && at !== time && (isGrouped || identity.includes(key)) ? [at] : [],
  );
  const times = new Map<string, string[]>();
  for (const row of chosen) {
    const series = keyCondition(rows, row, source, columns);
    times.set(series, [...(times.get(series) ?? []), timestamp(rows.text(row, time) ?? '')]);
  }
  const conditions = [...times].map(([series, all]) => {
    const when = all.length === 1 ? `= ${all[0]}` : `IN (${all.join(', ')})`;
    return `${series && `${series} AND `}${keys[time]} ${when}`;
  });
  return [anyOf(conditions)];
}

/** Returns the condition that the keys in `columns` have the values of a row. */
function keyCondition(
  rows: ResultRows,
  row: number,
  { keys }: RowSource,
  columns: readonly number[],
): string {
  const conditions = columns.map((at) => {
    const [key = '', value, type] = [keys[at], rows.text(row, at), rows.columns[at]?.type];
    // A time with a zone is shown as its local time, but would be compared by its instant.
    const computed = type === 'timestamp' ? `CAST(${key} AS timestamp)` : `(${key})`;
    const operand = /^([\w:]+|"[^"]*")$/.test(key) ? key : computed;
    if (value === null) return `${operand} IS NULL`;
    const literal = quotedText(value);
    return `${operand} = ${type === 'varchar' ? literal : `CAST(${literal} AS ${type})`}`;
  });
  return conditions.join(' AND ');
}

function anyOf(conditions: readonly string[]): string {
  return conditions.length > 1 ? `(${conditions.join(')\n  OR (')})` : (conditions[0] ?? 'false');
}

/** Strips trailing zeros from the fractional seconds. */
function timestamp(text: string): string {
  return `TIMESTAMP '${text.replace(/(\.\d*?)0+$/, '$1').replace(/\.$/, '')}'`;
}

function hintOf(
  { marked, lines, range }: Selection,
  { isGrouped }: RowSource,
  count: number,
  stored: readonly Pick<TableColumn, 'kind'>[],
): string {
  const visible = lines?.length === 1 ? 'the visible line' : `the ${lines?.length} visible lines`;
  const which = marked ? 'that you selected' : `of ${lines ? visible : 'the result'}`;
  const counted = isGrouped ? `${countText(count)} bin${count === 1 ? '' : 's'}` : rowsText(count);
  const what = `the ${counted} ${which}${range ? ' in the selected time range' : ''}`;
  const hasOthers = lines && stored.filter(({ kind }) => kind === 'multi').length > 1;
  return [
    `This deletes ${isGrouped ? 'all stored rows in ' : ''}${what}.`,
    ...(hasOthers ? ['A row is deleted with all its measures.'] : []),
    ...(marked || range
      ? []
      : ['To delete fewer, Ctrl+click rows in the table, or Shift+drag over the chart.']),
  ].join(' ');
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
