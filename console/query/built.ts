/**
 * Generates the statement for the query builder: a table's measures over time or in total,
 * optionally grouped by a dimension.
 *
 *   multi-measure records     avg(cpu) AS cpu, avg(load) AS load
 *   single-measure records    measure_name, avg(measure_value::double) AS value
 *
 * The average or last value of a bin would hide a spike, so they come with the bin's minimum and
 * maximum, which the chart draws as a band.
 */
import { columnText, quotedName } from '../../src/query/edit/api.ts';
import type { TableName } from '../details/address.ts';
import { BAND } from '../results/chart-data.ts';
import type { Texts } from '../server/query.ts';
import type { TableColumn } from '../server/schema.ts';

export type How = 'avg' | 'min' | 'max' | 'sum' | 'last' | 'count' | 'rate';

export interface Filter {
  readonly column: string;
  readonly value: string;
}

export interface Built {
  readonly database: string;
  readonly table: string;
  /** All measures if absent. */
  readonly measure?: string;
  readonly how: How;
  /** The dimension to group by. Each of its values gets a line. */
  readonly by?: string;
  /** The bin width, such as `5m`. `auto` derives it from the time range; `all` gives totals. */
  readonly every: string;
  readonly filters: readonly Filter[];
  /** An expression that takes the place of the measure, its aggregation and the filters. */
  readonly promql?: string | undefined;
}

/** A single measure, as PromQL sees it. */
export interface Metric {
  readonly name: string | null;
  readonly isCounter: boolean;
  /** The label for each of its dimensions. */
  readonly labels: Readonly<Record<string, string>>;
}

export interface TableShape {
  readonly dimensions: readonly string[];
  /** The numeric measures. */
  readonly measures: readonly string[];
  /** In a single-measure table, the columns that hold the values of all measures. */
  readonly valueColumns: readonly string[];
  /** The measures whose band is stored, as in a view that was created from a chart. */
  readonly banded?: readonly string[];
  /** The bin of a materialized view, which need not be named `time`. */
  readonly time?: string | undefined;
  /** Present if a measure of a single-measure table has been chosen. */
  readonly metric?: Metric | undefined;
  /** Whether the measures are metrics of Prometheus or OpenTelemetry, which are charted singly. */
  readonly hasMetrics?: boolean;
}

/** Whether the user has yet to choose a metric, from a list that takes the place of the chart. */
export function isListing({ measure, promql }: Built, { hasMetrics = false }: TableShape): boolean {
  return hasMetrics && measure === undefined && !promql;
}

/** Selects the measure name, metric name, type and labels of each metric, or of one measure. */
export function metricsStatement({ database, table }: TableName, measure?: string): string {
  return `SELECT measure_name, metric_name, metric_type, labels
FROM system.metadata.metrics
WHERE schema_name = ${textOf(database)} AND table_name = ${textOf(table)}${measure === undefined ? '' : ` AND measure_name = ${textOf(measure)}`}`;
}

/** Interprets a row of metricsStatement(). */
export function metricOf([measure, name = null, told, json]: Texts[number]): Metric {
  const labels = JSON.parse(json ?? '{}');
  const type = told && told !== 'unknown' ? told : undefined;
  // Not every sender of Prometheus metrics tells their types.
  const goesByName = type ? type === 'histogram' || type === 'summary' : 'job' in labels;
  const isCounter =
    type === 'counter' || (goesByName && /_(total|count|sum|bucket)$/.test(measure ?? ''));
  return { name, labels, isCounter: isCounter && name !== null };
}

/** Returns the dimensions of a metric, without those that the server uses for its own purposes. */
export function labelledDimensions({ labels }: Metric): readonly string[] {
  return Object.keys(labels).filter((name) => !/^__.*__$/.test(name));
}

/** A chart with more measures would be slow and unreadable. */
export const MEASURES_MAX = 20;
const NUMBERS = new Set(['double', 'bigint', 'integer']);

/** `measureNames` lists the values of measure_name that belong to numeric measures. */
export function shapeOf(
  columns: readonly TableColumn[],
  measureNames: readonly string[],
): TableShape {
  const namesOfKind = (kind: TableColumn['kind']) =>
    columns.filter((column) => column.kind === kind && NUMBERS.has(column.type.kind));
  const multi = namesOfKind('multi').map(({ name }) => name);
  const valueColumns = multi.length > 0 ? [] : namesOfKind('measure_value').map(({ name }) => name);
  const bandOf = (name: string) => Object.values(BAND).map((suffix) => name + suffix);
  const banded = multi.filter((name) => bandOf(name).every((bound) => multi.includes(bound)));
  const bounds = new Set(banded.flatMap(bandOf));
  return {
    dimensions: columns.filter(({ kind }) => kind === 'dimension').map(({ name }) => name),
    measures: valueColumns.length > 0 ? measureNames : multi.filter((name) => !bounds.has(name)),
    valueColumns,
    banded,
    time: columns.find(({ kind }) => kind === 'time')?.name,
  };
}

/** Returns the condition that a row is in the page's time range. */
export function timeFilterOf({ time = 'time' }: TableShape): string {
  if (time === 'time') return '$__timeFilter';
  return `${columnText(time)} BETWEEN from_milliseconds($__timeFrom) AND from_milliseconds($__timeTo)`;
}

/** Bins follow the clocks of the zone, which makes no difference below an hour. */
export function statementOf(built: Built, shape: TableShape, zone = 'UTC'): string {
  const { database, table, by, every, measure } = built;
  if (isListing(built, shape)) return metricsStatement(built);
  const promql = promqlOf(built, shape);
  if (promql !== '') return promqlStatement(built, promql);
  const time = columnText(shape.time ?? 'time');
  const columns: string[] = [];
  if (every !== 'all') {
    const local = zone === 'UTC' || /\d[sm]$/.test(every) ? '' : `, ${textOf(zone)}`;
    columns.push(`bin(${time}, ${every === 'auto' ? '$__interval_ms' : every}${local}) AS ${time}`);
  }
  if (by !== undefined) columns.push(columnText(by));
  const isSingle = shape.valueColumns.length > 0;
  if (isSingle && measure === undefined) columns.push('measure_name');
  const groups = columns.map((_, at) => at + 1).join(', ');
  columns.push(...valuesOf(built, shape));
  const conditions = [
    timeFilterOf(shape),
    ...(isSingle && measure !== undefined ? [`measure_name = ${textOf(measure)}`] : []),
    ...built.filters.map(({ column, value }) => `${columnText(column)} = ${textOf(value)}`),
  ];
  return [
    `SELECT ${columns.join(',\n  ')}`,
    `FROM ${quotedName(database)}.${quotedName(table)}`,
    `WHERE ${conditions.join('\n  AND ')}`,
    ...(groups === '' ? [] : [`GROUP BY ${groups}`, 'ORDER BY 1']),
  ].join('\n');
}

/** Returns the expression that the chart shows. It is empty if the chart uses only SQL. */
export function promqlOf(
  { promql = '', how, by, every, filters }: Built,
  { metric }: TableShape,
): string {
  if (promql !== '' || how !== 'rate' || metric === undefined) return promql;
  const name = (text: string) => (/^[a-z_]\w*$/i.test(text) ? text : JSON.stringify(text));
  const label = (column: string) => name(metric.labels[column] ?? column);
  const matchers = filters.map(({ column, value }) => `${label(column)}=${JSON.stringify(value)}`);
  const selector = `{${[JSON.stringify(metric.name), ...matchers].join(', ')}}`;
  const window = every === 'all' ? '($__timeTo - $__timeFrom) / 1000' : 'max_of(step(), 5m)';
  return `sum${by === undefined ? '' : ` by (${label(by)}) `}(rate(${selector}[${window}]))`;
}

function promqlStatement({ database, table, every }: Built, promql: string): string {
  const [from, to] = ['from_milliseconds($__timeFrom)', 'from_milliseconds($__timeTo)'];
  const step = every === 'auto' ? '$__interval_ms' : every;
  // Where raw samples have expired, only windows of whole bins have an exact result.
  const times = every === 'all' ? to : `bin(${from}, ${step}), ${to}, ${step}`;
  const name = `${quotedName(database)}.${quotedName(table)}`;
  return `SELECT * FROM promql(${name},\n  ${textOf(promql)},\n  ${times})\nORDER BY time`;
}

function valuesOf({ how, measure, every }: Built, shape: TableShape): readonly string[] {
  const { measures, valueColumns, banded = [], time = 'time' } = shape;
  const hasBand = every !== 'all' && (how === 'avg' || how === 'last');
  const aggregates = (value: string, name: string) => {
    const main = how === 'last' ? `max_by(${value}, ${columnText(time)})` : `${how}(${value})`;
    const bound = (aggregate: string, suffix: string) => {
      const alias = quotedName(name + suffix);
      return `${aggregate}(${banded.includes(name) ? alias : value}) AS ${alias}`;
    };
    if (how === 'min' || how === 'max') {
      const stored = quotedName(name + (how === 'min' ? BAND.low : BAND.high));
      return `${how}(${banded.includes(name) ? stored : value}) AS ${quotedName(name)}`;
    }
    const band = hasBand ? [bound('min', BAND.low), bound('max', BAND.high)] : [];
    return [`${main} AS ${quotedName(name)}`, ...band].join(', ');
  };
  if (valueColumns.length > 0) return [aggregates(singleValueOf(shape), measure ?? 'value')];
  const chosen = measure === undefined ? measures.slice(0, MEASURES_MAX) : [measure];
  return chosen.map((name) => aggregates(quotedName(name), name));
}

/** Returns the expression for the value of a row in a single-measure table, whatever its type. */
export function singleValueOf({ valueColumns }: TableShape): string {
  const values = valueColumns.map((name) => `CAST(${name} AS double)`);
  return values.length > 1 ? `coalesce(${values.join(', ')})` : (valueColumns[0] ?? '');
}

export function textOf(value: string): string {
  return `'${value.replaceAll("'", "''")}'`;
}
