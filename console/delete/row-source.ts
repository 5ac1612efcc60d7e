/** Determines from a query's syntax which stored rows are behind each row of its result. */
import { columnText } from '../../src/query/edit/api.ts';
import {
  type Expression,
  parseStatement,
  type Query,
  type Select,
  textOf,
  tokenize,
} from '../../src/query/parse/api.ts';
import type { ResultRows } from '../results/rows.ts';

/** A query of a single table. */
export interface TableQuery {
  readonly sql: string;
  /** The database and table names, optionally preceded by the catalog name. */
  readonly parts: readonly string[];
  readonly alias: string | undefined;
  readonly select: Select;
  /** The queries that enclose `select`, which may limit its rows. */
  readonly queries: readonly Query[];
}

/** Each expression is SQL over the columns of the table. */
export interface RowSource {
  readonly where: string | undefined;
  readonly isGrouped: boolean;
  /** Whether the query leaves out rows or groups that satisfy its WHERE clause. */
  readonly isPartial: boolean;
  /** By result column: the table's column, or in a grouped result the grouping key. */
  readonly keys: readonly (string | undefined)[];
  /** By result column: the table's column that it shows or aggregates. */
  readonly values: readonly (string | undefined)[];
  /** The result columns whose aggregates may ignore some rows of their group. */
  readonly conditional: readonly number[];
  /** The index of the result column that has the time or its bin, or -1. */
  readonly time: number;
}

const CONDITIONAL = /\bcase\s|\b(filter|if|nullif|count_if)\s*\(/i;
const BINS = /^(bin|date_trunc)$/i;

/** Returns undefined if the query reads no table, several, a sample, or a subquery. */
export function tableQuery(sql: string): TableQuery | undefined {
  let statement: ReturnType<typeof parseStatement>;
  try {
    statement = parseStatement(sql);
  } catch {
    return undefined;
  }
  if (statement.kind !== 'query-statement') return undefined;
  const queries: Query[] = [];
  let body: Query['body'] = statement.query;
  for (; body.kind === 'query' && body.with === undefined; body = body.body) queries.push(body);
  if (body.kind !== 'select') return undefined;
  const aliased = body.from?.kind === 'aliased' ? body.from : undefined;
  const from = aliased?.relation ?? body.from;
  if (from?.kind !== 'table' || aliased?.columns.length) return undefined;
  const parts = from.name.parts.map(({ name }) => name);
  return { sql, parts, alias: aliased?.alias.name, select: body, queries };
}

/**
 * `stored` names the columns of the table. Returns undefined if the result does not show what
 * distinguishes its groups.
 */
export function rowSource(
  query: TableQuery,
  rows: ResultRows,
  stored: readonly string[],
): RowSource | undefined {
  const { select, queries } = query;
  const items = itemsOf(select, rows);
  const grouping = groupingOf(select, items, stored);
  if (items.length !== rows.columns.length || grouping?.includes(-1)) return undefined;
  const columnOf = (item: Item | undefined) => {
    const name = typeof item === 'string' ? item : item && nameOf(item);
    const column = stored.find((each) => each === name);
    return column && columnText(column);
  };
  const argumentsOf = (item: Item | undefined) =>
    grouping && typeof item === 'object' && item.kind === 'call' ? item.arguments : [];
  const keys = items.map((item, at) => {
    if (grouping === undefined) return columnOf(item);
    if (!grouping.includes(at)) return undefined;
    return columnOf(item) ?? (typeof item === 'object' ? written(query, item) : undefined);
  });
  const isBin = (item: Item | undefined) =>
    typeof item === 'object' &&
    item.kind === 'call' &&
    BINS.test(item.name.parts.at(-1)?.name ?? '') &&
    argumentsOf(item).some((each) => columnOf(each) === 'time');
  const isLimited = ({ limit, offset }: Query) =>
    offset !== undefined || (limit?.rows !== undefined && limit.rows <= rows.length);
  const isNested = queries.slice(1).some(({ limit }) => limit !== undefined);
  return {
    where: select.where && written(query, select.where, afterWhere(query)),
    isGrouped: grouping !== undefined,
    isPartial: Boolean(select.having ?? select.qualify) || isNested || queries.some(isLimited),
    keys,
    values: items.map((item) => columnOf(item) ?? columnOf(argumentsOf(item)[0])),
    conditional: items.flatMap((item, at) => {
      const isAggregate = grouping?.includes(at) === false && typeof item === 'object';
      return isAggregate && CONDITIONAL.test(textOf(item)) ? [at] : [];
    }),
    time: keys.findIndex((key, at) => key === 'time' || (key !== undefined && isBin(items[at]))),
  };
}

/** Returns the conditions that the WHERE clause joins with AND, each with its text. */
export function conditionsOf(
  query: TableQuery,
): readonly { readonly condition: Expression; readonly text: string }[] {
  const split = (each: Expression): readonly Expression[] =>
    each.kind === 'logical' && each.operator === 'and' ? each.operands.flatMap(split) : [each];
  const conditions = query.select.where ? split(query.select.where) : [];
  const offset = afterWhere(query);
  return conditions.map((condition) => ({ condition, text: written(query, condition, offset) }));
}

/** What a result column selects: an expression, or the name of a column that `*` stands for. */
type Item = Expression | string;

/** Returns no items if the select list cannot be matched with the result's columns. */
function itemsOf({ items }: Select, { columns }: ResultRows): readonly Item[] {
  const stars = items.filter(({ kind }) => kind !== 'select-expression');
  if (stars.length > 1) return [];
  const width = columns.length - items.length + 1;
  return items.flatMap((item, at): readonly Item[] => {
    if (item.kind === 'select-expression') return [item.value];
    if (item.kind === 'select-fields' || item.columns.length > 0) return [];
    return columns.slice(at, at + width).map(({ name }) => name);
  });
}

/** Returns the result column of each grouping key, or -1 for a key that has none. */
function groupingOf(
  { groupBy, items: selected }: Select,
  items: readonly Item[],
  stored: readonly string[],
): readonly number[] | undefined {
  const normalized = (item: Item) =>
    typeof item === 'string'
      ? item
      : (nameOf(item) ?? JSON.stringify(item, (key, value) => (key === 'at' ? 0 : asJson(value))));
  const texts = items.map(normalized);
  const indexOf = (key: Expression) => {
    if (key.kind === 'integer-literal') return Number(textOf(key)) - 1;
    const text = normalized(key);
    if (texts.includes(text) || stored.includes(text)) return texts.indexOf(text);
    if (selected.length !== items.length) return -1;
    return selected.findIndex((item) => 'alias' in item && item.alias?.name === text);
  };
  return groupBy?.elements.flatMap((element) =>
    element.kind === 'simple-grouping' ? element.keys.map(indexOf) : [-1],
  );
}

function asJson(value: unknown): unknown {
  return typeof value === 'bigint' ? String(value) : value;
}

function nameOf(value: Expression): string | undefined {
  const field = value.kind === 'dereference' ? value.field : value;
  return field.kind === 'identifier' ? field.name : undefined;
}

/** Returns the offset at which the WHERE clause starts, as opposed to that of a FILTER. */
function afterWhere({ sql, select: { from } }: TableQuery): number {
  const { line = 0, column = 0 } = from?.at ?? {};
  const where = tokenize(sql).find(
    ({ word, at }) => word === 'WHERE' && (at.line - line || at.column - column) > 0,
  );
  return where?.until ?? 0;
}

/**
 * Returns an expression as it is written at or after `offset`, without the table's alias. textOf()
 * would not do: it collapses white space, which changes strings and extends a `--` comment.
 */
function written({ sql, alias }: TableQuery, expression: Expression, offset = 0): string {
  const rest = sql.slice(offset);
  const offsets = Array.from(rest.matchAll(/\S/g), ({ index }) => index);
  const dense = textOf(expression).replaceAll(' ', '');
  const first = rest.replace(/\s/g, '').indexOf(dense);
  let text = rest.slice(offsets[first], (offsets[first + dense.length - 1] ?? 0) + 1);
  const tokens = tokenize(text);
  for (const [at, token] of [...tokens.entries()].toReversed()) {
    const dot = tokens[at + 1];
    const isAlias = token.kind !== 'string' && token.text === alias;
    if (isAlias && dot?.kind === 'symbol' && dot.text === '.') {
      text = text.slice(0, token.from) + text.slice(dot.until);
    }
  }
  return text;
}
