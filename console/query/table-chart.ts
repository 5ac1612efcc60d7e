/** Builds the default chart that is shown when the user clicks a table. */
import { FUTURE_WINDOW_MS } from '../../src/base/limits/write.ts';
import { columnText, quotedName } from '../../src/query/edit/api.ts';
import type { TableName } from '../details/address.ts';
import { grown, type TableGrowth } from '../schema/growth.ts';
import { queryTexts } from '../server/query.ts';
import { columnsOf, type TableColumn, viewKindOf, whenKnown } from '../server/schema.ts';
import { zone, zoneName } from '../times.ts';
import {
  type Built,
  type Filter,
  isListing,
  type Metric,
  metricOf,
  metricsStatement,
  shapeOf,
  statementOf,
  type TableShape,
} from './built.ts';
import {
  builtOf,
  chosenTable,
  openText,
  runTexts,
  showNewest,
  stopRuns,
  tab,
  timeRange,
  view,
} from './tabs.ts';
import { LAST_HOUR, PRESETS, type TimeRange } from './time-range.ts';

/** The time range is widened if it would contain fewer rows than this. */
const ROWS_MIN = 60;
/** Reading more rows than this may be slow. */
const ROWS_MAX = 1_000_000;
const MINUTE_MS = 60_000;
/** The dimensions that Prometheus and OpenTelemetry give to their metrics. */
const SENDER_LABELS = new Set(['job', 'service.name', '__name__']);

/** A time span that includes both of its ends. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/**
 * Charts each measure over the last hour, or else over the times that the table has. With `within`,
 * the chart covers the rows in that span instead. For a plain view, or a table without numeric
 * measures, shows the newest rows. For a table of metrics, lists them.
 */
export async function drawTable(
  name: TableName,
  { filters = [], within }: { filters?: readonly Filter[]; within?: Span | undefined } = {},
): Promise<void> {
  chosenTable.value = name;
  const [shape, kind] = await Promise.all([
    shapeOfTable(name),
    whenKnown(() => viewKindOf(name.database, name.table)),
  ]);
  const isCharted = shape.measures.length > 0 && shape.time !== undefined;
  const chosen = () =>
    within ? rangeWithin(name, shape, within) : usualRange(name, shape, kind === undefined);
  const range = isCharted ? await chosen().catch(() => LAST_HOUR) : LAST_HOUR;
  // The user may have clicked another table in the meantime.
  if (chosenTable.value !== name) return;
  if (!isCharted) return await showNewest(name);
  timeRange.value = range;
  if (view.value !== 'chart') view.value = 'both';
  const [only, ...others] = shape.measures;
  const built = { ...name, how: 'avg', every: 'auto', filters } as const;
  await showMeasure(built, shape, others.length === 0 ? only : undefined);
}

let measuresChosen = 0;

/**
 * Charts one measure, or all. A counter is shown as a rate, and loses the labels that it lacks. The
 * buckets of a histogram get a line each, because they overlap and their sum means nothing.
 */
export async function showMeasure(
  chosen: Built,
  shape: TableShape,
  measure: string | undefined,
): Promise<void> {
  const isMetric = measure !== undefined && shape.valueColumns.length > 0;
  const turn = ++measuresChosen;
  const before = builtOf(tab.value)?.built;
  const metric = isMetric ? await fetchMetric(chosen, measure).catch(() => undefined) : undefined;
  // The user may have chosen another measure in the meantime, or changed other settings.
  if (turn !== measuresChosen) return;
  const now = builtOf(tab.value)?.built;
  const isChanged =
    now !== before && now?.database === chosen.database && now.table === chosen.table;
  const { measure: _, promql: _promql, by, ...built } = isChanged ? now : chosen;
  const has = (column: string) => metric === undefined || Object.hasOwn(metric.labels, column);
  const next: Built = {
    ...built,
    ...(measure !== undefined && { measure }),
    ...(metric?.isCounter && has('le') && { by: 'le' }),
    ...(by !== undefined && has(by) && { by }),
    how: metric?.isCounter ? 'rate' : built.how === 'rate' ? 'avg' : built.how,
    filters: built.filters.filter(({ column }) => has(column)),
  };
  showBuilt(next, { ...shape, metric });
}

async function fetchMetric(name: TableName, measure: string): Promise<Metric | undefined> {
  const [row] = await queryTexts(metricsStatement(name, measure));
  return row && metricOf(row);
}

/** Generates the statement for the query builder's settings, and runs it. The list of metrics fetches its own rows. */
export function showBuilt(built: Built, shape: TableShape): void {
  const text = statementOf(built, shape, zoneName());
  openText(text);
  tab.value.built.value = { text, built, shape };
  if (isListing(built, shape)) {
    stopRuns();
    tab.value.runs.value = [];
  } else {
    runTexts([text]);
  }
}

zone.subscribe(() => {
  const shown = builtOf(tab.value);
  if (shown && shown.text !== statementOf(shown.built, shown.shape, zoneName()))
    showBuilt(shown.built, shown.shape);
});

export async function shapeOfTable({ database, table }: TableName): Promise<TableShape> {
  const columns = (await whenKnown(() => columnsOf(database, table))) ?? [];
  const isSingle = columns.some(({ kind }) => kind === 'measure_value');
  if (!isSingle) return shapeOf(columns, []);
  const names = await measureNames({ database, table }, columns);
  if (names.length < 2 || !(await holdsMetrics({ database, table }, columns)))
    return shapeOf(columns, names);
  // Multi-measure columns, such as those of OpenTelemetry's histograms, would hide all other metrics.
  const single = columns.filter(({ kind }) => kind !== 'multi');
  return { ...shapeOf(single, names), hasMetrics: true };
}

/** Metrics are recognized by the labels that their senders add, or else by declared types. */
async function holdsMetrics(name: TableName, columns: readonly TableColumn[]): Promise<boolean> {
  if (columns.some((each) => each.kind === 'dimension' && SENDER_LABELS.has(each.name)))
    return true;
  const sql = `${metricsStatement(name)} AND metric_type IS NOT NULL LIMIT 1`;
  return (await queryTexts(sql).catch(() => [])).length > 0;
}

async function measureNames(
  { database, table }: TableName,
  columns: readonly TableColumn[],
): Promise<readonly string[]> {
  const rows = await queryTexts(`SHOW MEASURES FROM ${quotedName(database)}.${quotedName(table)}`);
  const numbers = columns
    .filter(({ type }) => type.kind !== 'varchar')
    .map(({ type }) => type.kind);
  return rows.flatMap(([name, type]) =>
    numbers.some((each) => each === type) ? (name ?? []) : [],
  );
}

export async function growthOf({ database, table }: TableName): Promise<TableGrowth> {
  const tiles = await queryTexts(`SHOW TILES FROM ${quotedName(database)}.${quotedName(table)}`);
  return grown(tiles, Date.now(), undefined);
}

/**
 * Rows of different series at the same time become one point, so a small table is measured in
 * minutes that have rows. So is a materialized view, whose tiles have only the stored bins.
 */
async function usualRange(name: TableName, shape: TableShape, isTable: boolean) {
  const growth = isTable ? await growthOf(name) : undefined;
  return rangeWithRows(growth && growth.rows > ROWS_MAX ? growth : await minutesOf(name, shape));
}

/** Narrows the span to the rows that are stored in it: an import may have had rejected rows. */
async function rangeWithin(name: TableName, shape: TableShape, span: Span): Promise<TimeRange> {
  const { oldestMs = span.fromMs, newestMs = span.toMs } = await minutesOf(name, shape, span);
  return { kind: 'between', fromMs: oldestMs, toMs: newestMs + 1 };
}

/** Counts each minute that has rows as one row. */
async function minutesOf(
  { database, table }: TableName,
  { time = 'time' }: TableShape,
  span?: Span,
): Promise<TableGrowth> {
  const column = columnText(time);
  const where =
    span &&
    `WHERE ${column} BETWEEN from_milliseconds(${span.fromMs}) AND from_milliseconds(${span.toMs})`;
  const [row = []] = await queryTexts(
    `SELECT count(DISTINCT bin(${column}, 1m)), to_milliseconds(min(${column})),
    to_milliseconds(max(${column})) FROM ${quotedName(database)}.${quotedName(table)} ${where ?? ''}`,
  );
  const [rows = 0, oldestMs, newestMs] = row.map((text) =>
    text === null ? undefined : Number(text),
  );
  return { atMs: Date.now(), rows, bytes: 0, oldestMs, newestMs, perSecond: undefined };
}

/**
 * Returns the last hour, or a longer range if the last hour would have too few rows. For a table
 * that is no longer written to, or has future rows, returns its entire time span. If the table is
 * large, returns only the end of that, or the part closest to the present.
 */
export function rangeWithRows({ atMs, rows, oldestMs, newestMs }: TableGrowth): TimeRange {
  if (oldestMs === undefined || newestMs === undefined) return LAST_HOUR;
  const wholeMs = newestMs - oldestMs;
  const spanMs = Math.min(wholeMs, (wholeMs / rows) * ROWS_MIN);
  const preset = PRESETS.find(({ ms }) => ms >= LAST_HOUR.ms && ms >= spanMs);
  // Any table accepts rows from clocks that are a little ahead.
  const hasFuture = oldestMs > atMs || newestMs > atMs + FUTURE_WINDOW_MS;
  const isCurrent = !hasFuture && preset && atMs - newestMs < preset.ms / 2;
  if (isCurrent) return { kind: 'last', ms: preset.ms };
  const rangeMs = rows <= ROWS_MAX ? wholeMs : Math.max(spanMs, LAST_HOUR.ms);
  const endMs = Math.min(newestMs, Math.max(atMs + rangeMs / 2, oldestMs + rangeMs));
  const toMs = Math.ceil((endMs + 1) / MINUTE_MS) * MINUTE_MS;
  return {
    kind: 'between',
    fromMs: Math.floor((toMs - rangeMs) / MINUTE_MS - 1) * MINUTE_MS,
    toMs,
  };
}
