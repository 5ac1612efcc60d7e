/**
 * Generates an alert from a chart. A chart's query returns many rows for each device, whereas an
 * alert's query returns one row for each device that is in trouble now. The alert therefore takes
 * only the table, the filters, the measure and the grouping from the chart.
 */
import { quotedName as alwaysQuoted, quotedText } from '../../src/base/text/sql-quotes.ts';
import { columnText, quotedName, tablesIn } from '../../src/query/edit/api.ts';
import { parseStatement, tokenize } from '../../src/query/parse/api.ts';
import { conditionsOf, tableQuery } from '../delete/row-source.ts';
import type { TableName } from '../details/address.ts';
import { singleValueOf, type TableShape } from '../query/built.ts';
import { expandMacros, type MacroValues } from '../query/macros.ts';
import { nodesIn } from './as-of.ts';

/** `own` stands for a query that the user has written or changed. */
export type Condition = 'above' | 'below' | 'silent' | 'own';

/** What a chart shows: the measures of one table, a PromQL expression, or something else. */
export type Charted = TableName & (ChartedTable | { kind: 'promql'; expression: string } | Other);

interface ChartedTable {
  readonly kind: 'table';
  readonly shape: TableShape;
  /** The conditions of the chart's WHERE clause, without those on the time or on measures. */
  readonly filters: readonly string[];
  /** The sets of dimensions that can identify an alert. The first one is the default. */
  readonly groupings: readonly (readonly string[])[];
}

interface Other {
  readonly kind: 'other';
}

/** The values of the dialog's fields. */
export interface Draft {
  readonly condition: Condition;
  readonly measure: string;
  /** An index into the groupings of the charted table. */
  readonly grouping: string;
  readonly limit: string;
  readonly silence: string;
  /** The time on the server's clock from which the alert is meant to exist. */
  readonly createdMs: number;
  readonly database: string;
  readonly every: string;
  readonly for: string;
  readonly severity: string;
  /** The user's own query, which is used if the condition is `own`. */
  readonly sql: string;
  /** These two follow the condition until the user changes them. */
  readonly name?: string;
  readonly message?: string;
}

/** The texts of an alert that follow from a draft. */
interface Generated {
  readonly name: string;
  readonly message: string;
  readonly sql: string;
}

const UNITS_MS = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 } as const;
export const DURATION_PATTERN = String.raw`\d+[smhd]`;
/** A limit applies to a device's latest reading only if that is at most this old. */
export const READING_AGE = '1h';

/** Parses a duration such as `5m`. Returns NaN for any other text. */
export function durationMs(text: string): number {
  if (!new RegExp(`^${DURATION_PATTERN}$`).test(text)) return Number.NaN;
  return Number.parseInt(text, 10) * UNITS_MS[text.at(-1) as keyof typeof UNITS_MS];
}

/**
 * Returns the time from which a device must have rows for its silence to be noticed. It is a fixed
 * time. With one that moves, a dead device would drop out of the query, and its alert would
 * resolve.
 */
export function watchedSinceMs({ createdMs, silence }: Draft): number {
  const sinceMs = createdMs - Math.max(7 * UNITS_MS.d, 2 * durationMs(silence) || 0);
  // The lower bound keeps the time valid whatever silence is typed.
  return Math.max(0, Math.floor(sinceMs / UNITS_MS.m) * UNITS_MS.m);
}

/** `sql` is a valid query without macros, and `columns` are the names of its result columns. */
export async function chartedBy(
  sql: string,
  columns: readonly string[],
  shapeOf: (table: TableName) => Promise<TableShape>,
): Promise<Charted> {
  const query = tableQuery(sql);
  const [table = '', database] = query?.parts.toReversed() ?? [];
  if (query === undefined || database === undefined) return promqlOrOther(sql);
  const shape = await shapeOf({ database, table });
  if (shape.time === undefined) return { kind: 'other', database, table };
  // A condition on a value would hide the reading with which a device returns to normal.
  const values =
    shape.valueColumns.length > 0 ? ['measure_name', ...shape.valueColumns] : shape.measures;
  const dropped = [shape.time, ...values];
  const filters = conditionsOf(query)
    .filter(({ condition }) =>
      nodesIn(condition).every(
        (node) => node.kind !== 'identifier' || !dropped.some((each) => same(each, node.name)),
      ),
    )
    // An OR has its own parentheses, unless it is the whole clause.
    .map(({ condition, text }) =>
      condition.kind === 'logical' && condition === query.select.where ? `(${text})` : text,
    );
  const { dimensions } = shape;
  const shown = dimensions.filter((name) => columns.some((column) => same(column, name)));
  const all = [
    shown.length > 0 ? shown : dimensions,
    dimensions,
    ...dimensions.map((d) => [d]),
    [],
  ];
  const groupings = [...new Map(all.map((names) => [JSON.stringify(names), names])).values()];
  return { kind: 'table', database, table, shape, filters, groupings };
}

function same(a: string, b: string): boolean {
  return a.toLowerCase() === b.toLowerCase();
}

function promqlOrOther(sql: string): Charted {
  const statement = parseStatement(sql);
  const body = statement.kind === 'query-statement' ? statement.query.body : undefined;
  const call = nodesIn(statement).find((node) => node.kind === 'promql');
  const [table = '', database = ''] = call?.table.parts.map(({ name }) => name).reverse() ?? [];
  const [text] = call?.arguments ?? [];
  const isBare = body?.kind === 'select' && body.from === call && !body.where && !body.groupBy;
  if (isBare && text?.kind === 'string-literal')
    return { kind: 'promql', database, table, expression: text.value };
  return { kind: 'other', database, table, ...tablesIn(sql)[0] };
}

export function conditionsFor(charted: Charted): readonly Condition[] {
  if (charted.kind === 'other') return ['own'];
  if (charted.kind === 'promql') return ['above', 'below', 'own'];
  return charted.shape.measures.length > 0
    ? ['above', 'below', 'silent', 'own']
    : ['silent', 'own'];
}

/** `text` is the charted query as it stands in the editor, with its macros. */
export function firstDraft(
  charted: Charted,
  text: string,
  values: MacroValues,
  nowMs: number,
): Draft {
  const recent = text
    .replaceAll('$__timeFilter', 'time > ago(10m)')
    .replaceAll('$__timeFrom', 'to_milliseconds(ago(10m))')
    .replaceAll(/\$__(timeTo|now_ms)/g, 'to_milliseconds(now())');
  const { sql } = expandMacros(recent, values);
  const measures = charted.kind === 'table' ? charted.shape.measures : [];
  const named = tokenize(sql).find((token) => measures.includes(token.text));
  return {
    condition: conditionsFor(charted)[0]!,
    measure: named?.text ?? measures[0] ?? '',
    grouping: '0',
    limit: '0',
    silence: '10m',
    createdMs: nowMs,
    database: charted.database,
    every: '1m',
    for: '5m',
    severity: 'warning',
    sql,
  };
}

/** Returns the alert's name, message and query: those that the user has typed, or generated ones. */
export function textsOf(charted: Charted, draft: Draft): Generated {
  const { name, message, sql } = generated(charted, draft);
  return { name: draft.name ?? name, message: draft.message ?? message, sql };
}

function generated(charted: Charted, draft: Draft): Generated {
  const { condition, limit } = draft;
  if (condition === 'own' || charted.kind === 'other')
    return { name: `${charted.table || 'my'}_alert`, message: '', sql: draft.sql };
  const from = `${quotedName(charted.database)}.${quotedName(charted.table)}`;
  if (charted.kind === 'table')
    return (condition === 'silent' ? silenceAlert : limitAlert)(charted, draft, from);
  const expression = `(${charted.expression}) ${condition === 'above' ? '>' : '<'} ${limit}`;
  return {
    name: `${charted.table}_${condition}_limit`,
    message: `The value is {{ $value }}, ${condition} ${limit}`,
    sql: `SELECT * FROM promql(${from},\n  ${quotedText(expression)})`,
  };
}

/**
 * Compares the latest reading with the limit. The maximum of a time window would not do, because
 * one spike would stay in the window for longer than FOR.
 */
function limitAlert(charted: ChartedTable, draft: Draft, from: string): Generated {
  const { shape, filters, groupings } = charted;
  const { condition, measure, limit } = draft;
  const by = groupings[Number(draft.grouping)] ?? [];
  const time = columnText(shape.time ?? 'time');
  const isSingle = shape.valueColumns.length > 0;
  const alias = quotedName(measure);
  const value = isSingle ? singleValueOf(shape) : alias;
  const latest = `max_by(${value}, ${time})`;
  const readings = grouped(shape.dimensions, `${latest} AS ${alias}`, from, [
    `${time} > ago(${READING_AGE})`,
    isSingle ? `measure_name = ${quotedText(measure)}` : `${value} IS NOT NULL`,
    ...filters,
  ]);
  const [operator, extreme] = condition === 'above' ? ['>', 'max'] : ['<', 'min'];
  // A group of several series is in trouble if any of them is, and not only the last to report.
  const worst = `${extreme}(${alias})`;
  const inner = `(\n  ${readings.join('\n  ')})`;
  const lines =
    by.length === shape.dimensions.length
      ? [...readings, `HAVING ${latest} ${operator} ${limit}`]
      : [...grouped(by, `${worst} AS ${alias}`, inner, []), `HAVING ${worst} ${operator} ${limit}`];
  const subject = by.length > 0 ? `${by.map(placeholder).join(' ')}: ` : '';
  return {
    name: `${measure}_${condition}_limit`,
    message: `${subject}${measure} is ${placeholder(measure)}, ${condition} ${limit}`,
    sql: lines.join('\n'),
  };
}

function silenceAlert(charted: TableName & ChartedTable, draft: Draft, from: string): Generated {
  const { table, shape, filters, groupings } = charted;
  const by = groupings[Number(draft.grouping)] ?? [];
  const time = columnText(shape.time ?? 'time');
  const since = new Date(watchedSinceMs(draft)).toISOString().slice(0, 19).replace('T', ' ');
  const known = `${time} > TIMESTAMP '${since}'`;
  const lines = grouped(by, `max(${time}) AS last_seen`, from, [known, ...filters]);
  return {
    name: `${table}_silent`,
    message: `${by.map(placeholder).join(' ') || table} has sent nothing for ${draft.silence}`,
    sql: [...lines, `HAVING max(${time}) < ago(${draft.silence})`].join('\n'),
  };
}

/** Returns the lines of a query that computes one aggregate for each combination of `keys`. */
function grouped(
  keys: readonly string[],
  aggregate: string,
  from: string,
  conditions: readonly string[],
): readonly string[] {
  const columns = keys.map(columnText);
  return [
    `SELECT ${[...columns, aggregate].join(', ')}`,
    `FROM ${from}`,
    ...conditions.map((condition, at) => `${at === 0 ? 'WHERE' : '  AND'} ${condition}`),
    ...(columns.length > 0 ? [`GROUP BY ${columns.join(', ')}`] : []),
  ];
}

/** Returns the part of a message that is replaced with the value of a column. */
function placeholder(column: string): string {
  const isWord = /^[\p{L}_][\p{L}\p{Nd}_]*$/u.test(column);
  return isWord ? `{{ .${column} }}` : `{{ index . ${JSON.stringify(column)} }}`;
}

/** The query begins on the first line, so that errors have the line numbers of the dialog's field. */
export function createStatement(charted: Charted, draft: Draft): string {
  const { name, message, sql } = textsOf(charted, draft);
  // The name is always quoted, because it may be a reserved word.
  const rule = [draft.database, name].map((part) => alwaysQuoted(part.trim())).join('.');
  const properties = Object.entries({ severity: draft.severity.trim(), message: message.trim() })
    .filter(([, text]) => text !== '')
    .map(([property, text]) => `${property} = ${quotedText(text)}`);
  return [
    `CREATE ALERT ${rule} EVERY ${draft.every}`,
    ...(draft.for === '' ? [] : [`FOR ${draft.for}`]),
    ...(properties.length > 0 ? [`WITH (${properties.join(', ')})`] : []),
    `AS ${sql}`,
  ].join(' ');
}
