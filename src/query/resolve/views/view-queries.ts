/**
 * Builds the queries that stand for views in a statement. A materialized view is read as
 *
 *     SELECT … FROM its stored rows WHERE the bin is not live
 *     UNION ALL its own query over the source WHERE the time is in a range of live bins
 *     UNION ALL …
 *
 * The catalog decides which bins are live (catalog/views/planned-view.ts).
 */
import { assert, assertDefined } from '../../../base/assert.ts';
import { withoutAll } from '../../../base/numbers/intervals.ts';
import { quotedName, quotedText } from '../../../base/text/sql-quotes.ts';
import type { MsRange } from '../../../base/time/ms-ranges.ts';
import {
  type MaterializedView,
  NON_FINITE_COLUMN,
  type PlannedView,
  type TableEntry,
  type ViewColumn,
} from '../../../catalog/api.ts';
import { CATALOG, withInstantBins } from '../../analyse/api.ts';
import {
  type Expression,
  parseExpression,
  parseStatement,
  type Query,
  type QueryBody,
  type Select,
} from '../../parse/api.ts';

/** The view keeps the columns that it had when it was created, even if its query has a `*`. */
export function plainViewQuery({ view }: TableEntry): Query {
  const { sql, columns } = assertDefined(view, 'a view');
  return queryOf(`SELECT ${columns.map(({ name }) => quotedName(name)).join(', ')} FROM (${sql})`);
}

/** With `includesExpired`, the result has the bins that are past the view's own retention. */
export function materializedViewQuery(
  { view, source, hasNonFinite, live, scans }: PlannedView,
  includesExpired: boolean,
): Query {
  const { columns } = assertDefined(view.view, 'a view');
  const items = columns.map(
    (column, at) => `${storedValue(column, at, hasNonFinite)} AS ${quotedName(column.name)}`,
  );
  const outside = live.map((bins) => outsideRange('time', bins));
  const where = outside.length === 0 ? '' : ` WHERE ${outside.join(' AND ')}`;
  const stored = queryOf(`SELECT ${items.join(', ')} FROM ${qualifiedName(view)}${where}`);
  if (source === undefined || live.length === 0) return stored;
  const computed = sourceSelect(view, source, includesExpired);
  const time = quotedName(timeColumnOf(source));
  const body = scans.reduce<QueryBody>((left, range) => {
    const final = withoutAll([range], live).map((bins) => outsideRange(time, bins));
    const right = {
      ...computed,
      where: and(computed.where, parseExpression([inRange(time, range), ...final].join(' AND '))),
    };
    return {
      kind: 'set-operation',
      operator: 'union',
      distinct: false,
      left,
      right,
      at: stored.at,
    };
  }, stored.body);
  return { ...stored, body };
}

/** Gives the bin of a materialized view the zone that it has in the view's own query. */
export function withZones({ view }: TableEntry, query: Query): Query {
  const { columns } = assertDefined(view, 'a view');
  if (columns.every(({ zone }) => zone === undefined)) return query;
  const items = columns.map(({ name, zone }) => {
    const column = quotedName(name);
    return zone === undefined ? column : `at_timezone(${column}, ${quotedText(zone)}) AS ${column}`;
  });
  const from = { kind: 'derived-table', query, at: query.at } as const;
  return { ...query, body: { ...selectOf(`SELECT ${items.join(', ')}`), from } };
}

/** Whether two queries of materialized views differ at most in further select items. */
export function isExtensionOf(sql: string, before: string): boolean {
  const [select, earlier] = [selectOf(sql), selectOf(before)];
  const textOf = (node: Select) =>
    JSON.stringify(node, (key, value) => (key === 'at' ? undefined : value));
  const items = select.items.slice(0, earlier.items.length);
  return textOf({ ...select, items }) === textOf(earlier);
}

/**
 * Returns the name under which queries see the time of a table or the bin of a materialized view.
 */
export function timeColumnOf({ view }: TableEntry): string {
  return view?.columns.find(({ stored }) => stored?.kind === 'time')?.name ?? 'time';
}

export function qualifiedName({ database, name }: TableEntry): string {
  return [CATALOG, database, name].map(quotedName).join('.');
}

export function inRange(time: string, [from, until]: MsRange): string {
  const start = `${time} >= ${instant(from)}`;
  return until === Infinity ? start : `${start} AND ${time} < ${instant(until)}`;
}

function outsideRange(time: string, [from, until]: MsRange): string {
  const before = `${time} < ${instant(from)}`;
  return until === Infinity ? before : `(${before} OR ${time} >= ${instant(until)})`;
}

function instant(ms: number): string {
  return `from_milliseconds(${ms})`;
}

function storedValue({ type, stored }: ViewColumn, at: number, hasNonFinite: boolean): string {
  const { name, type: storedType } = assertDefined(stored, 'a stored column');
  const value = quotedName(name);
  if (type !== storedType) return `CAST(${value} AS ${type})`;
  if (type !== 'double' || !hasNonFinite) return value;
  const cases = `WHEN 'n' THEN nan() WHEN '+' THEN infinity() WHEN '-' THEN -infinity()`;
  return `coalesce(${value}, CASE substr(${NON_FINITE_COLUMN}, ${at + 1}, 1) ${cases} END)`;
}

/** Returns the view's own SELECT. It reads the source by its current name. */
function sourceSelect(
  view: MaterializedView,
  source: TableEntry,
  includesExpired: boolean,
): Select {
  const { sql, columns } = assertDefined(view.view, 'a view');
  const [select, { from: table }] = [
    withInstantBins(selectOf(sql)).select,
    selectOf(`SELECT 1 FROM ${qualifiedName(source)}`),
  ];
  assert(table !== undefined, 'a table');
  const from = select.from?.kind === 'aliased' ? { ...select.from, relation: table } : table;
  if (includesExpired) return { ...select, from };
  const bin = select.items[columns.findIndex(({ stored }) => stored?.kind === 'time')];
  assert(bin?.kind === 'select-expression', 'the bin is an item of the select list');
  const { memoryHours, magneticDays } = view.retention;
  const right = parseExpression(`ago(${memoryHours + 24 * magneticDays}h)`);
  const isKept = { kind: 'binary', operator: '>=', left: bin.value, right, at: bin.at } as const;
  return { ...select, from, having: and(select.having, isKept) };
}

function and(first: Expression | undefined, second: Expression): Expression {
  return first
    ? { kind: 'logical', operator: 'and', operands: [first, second], at: first.at }
    : second;
}

function queryOf(sql: string): Query {
  const statement = parseStatement(sql);
  assert(statement.kind === 'query-statement', 'a view is a query');
  return statement.query;
}

function selectOf(sql: string): Select {
  const { body } = queryOf(sql);
  assert(body.kind === 'select', 'a materialized view is one SELECT');
  return body;
}
