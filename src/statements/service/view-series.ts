/**
 * Reads views and lookup tables for PromQL, with SQL. Keys and strings become labels, and each
 * other number or boolean is a metric with the name of its column. The first timestamp of a view is
 * the time, and rows without such a column hold for all time.
 */

import { type Caller, tableResource } from '../../base/caller.ts';
import { validation } from '../../base/errors.ts';
import { PROMQL_QUEUE_MS_DEFAULT, PROMQL_VIEW_VALUES_MAX } from '../../base/limits/promql.ts';
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import { quotedName, quotedText } from '../../base/text/sql-quotes.ts';
import { EARLIEST_MS } from '../../base/time/ms-ranges.ts';
import {
  type AccountCatalog,
  canHoldSamples,
  isDownsampled,
  shownColumns,
  type TableEntry,
} from '../../catalog/api.ts';
import {
  acceptedValues,
  type GivenSeries,
  labelsFrom,
  type MetricsRequest,
  type Selection,
  tableOfSelector,
  valueTest,
} from '../../promql/api.ts';
import { inRange, qualifiedName } from '../../query/execute/api.ts';
import type { QueryService } from './query-service.ts';
import { resultRows } from './result-rows.ts';

export interface SeriesReader {
  readonly caller: Caller;
  readonly catalog: AccountCatalog;
  readonly queries: QueryService;
  /** The queries end when this signal aborts. */
  readonly signal: () => AbortSignal;
}

interface Shape {
  readonly time: string | undefined;
  readonly labels: readonly string[];
  /** The names of the metrics, with their SQL. */
  readonly metrics: readonly (readonly [string, string])[];
}

const NUMBERS = ['boolean', 'integer', 'bigint', 'double'];
/** The metric of a relation without numbers. */
const INFO = ['info', '1'] as const;

/** Throws ServiceError. */
export async function withViewSeries(
  request: MetricsRequest,
  reader: SeriesReader,
): Promise<MetricsRequest> {
  const selections: Selection[] = [];
  const budget = { values: PROMQL_VIEW_VALUES_MAX };
  for (const selection of request.selections) {
    const { table } = tableOfSelector(selection.matchers, request.table);
    const entry = reader.catalog.findTable(table);
    if (request.output.kind === 'remote-read' || !entry || canHoldSamples(entry)) {
      selections.push(selection);
      continue;
    }
    reader.caller.require('timestream:Select', tableResource(table));
    if (isDownsampled(entry))
      throw validation(
        `${table.table} is a downsampled view. Queries of its table read it by themselves.`,
      );
    selections.push({ ...selection, given: await seriesOf(entry, selection, reader, budget) });
  }
  return { ...request, selections };
}

async function seriesOf(
  entry: TableEntry,
  selection: Selection,
  { queries, caller, signal }: SeriesReader,
  budget: { values: number },
): Promise<readonly GivenSeries[]> {
  const shape = shapeOf(entry, selection);
  const { time, labels, metrics } = shape;
  if (metrics.length === 0) return [];
  const all = new Map<string, { labels: readonly string[]; times: number[]; values: number[] }>();
  const add = (keys: readonly string[], ms: number, value: number): void => {
    if (--budget.values < 0)
      throw validation(
        `A query can read at most ${PROMQL_VIEW_VALUES_MAX} values from views and lookup tables.`,
      );
    const key = JSON.stringify(keys);
    const series = all.get(key) ?? {
      labels: labelsFrom([...labels, NAME_LABEL].map((name, at) => [name, keys[at]!])),
      times: [],
      values: [],
    };
    if (series.times.at(-1) === ms)
      throw validation(
        `${entry.name} has several rows for ${key}. Cast the columns that tell them apart to varchar.`,
      );
    series.times.push(ms);
    series.values.push(value);
    all.set(key, series);
  };
  const statement = {
    sql: sqlOf(entry, shape, selection),
    caller,
    signal: signal(),
    queueMsMax: PROMQL_QUEUE_MS_DEFAULT,
  };
  for await (const page of resultRows(queries, statement)) {
    for (const [ms, ...cells] of page) {
      const keys = cells.splice(0, labels.length).map((cell) => `${cell ?? ''}`);
      for (const [at, cell] of cells.entries())
        if (cell !== null) add([...keys, metrics[at]![0]], Number(ms), Number(cell));
    }
  }
  return [...all.values()].map((series) => (time ? series : { ...series, times: undefined }));
}

function shapeOf({ view, schema }: TableEntry, { matchers }: Selection): Shape {
  const columns = view?.columns ?? shownColumns(schema);
  const isLabel = ({ type, stored }: (typeof columns)[number]) =>
    stored?.kind === 'dimension' || type.startsWith('varchar');
  const numbers = columns.filter((each) => NUMBERS.includes(each.type) && !isLabel(each));
  const all =
    numbers.length > 0 ? numbers.map(({ name }) => [name, quotedName(name)] as const) : [INFO];
  const tests = matchers.filter(({ name }) => name === NAME_LABEL).map(valueTest);
  return {
    time: view?.columns.find(({ type, stored }) =>
      stored ? stored.kind === 'time' : type.startsWith('timestamp'),
    )?.name,
    labels: columns
      .filter((each) => isLabel(each) && each.name !== NAME_LABEL)
      .map(({ name }) => name),
    metrics: all.filter(([name]) => tests.every((test) => test(name))),
  };
}

function sqlOf(
  entry: TableEntry,
  { time, labels, metrics }: Shape,
  { matchers, fromMs, toMs }: Selection,
): string {
  const textOf = (label: string) => `CAST(${quotedName(label)} AS varchar)`;
  const conditions = matchers.flatMap((matcher) => {
    const values = labels.includes(matcher.name) ? acceptedValues(matcher) : undefined;
    return !values || values.includes('')
      ? []
      : `${textOf(matcher.name)} IN (${values.map(quotedText)})`;
  });
  const valid = (ms: number) => Math.max(EARLIEST_MS, Math.min(-EARLIEST_MS, ms));
  conditions.push(time ? inRange(quotedName(time), [valid(fromMs), valid(toMs + 1)]) : 'true');
  const items = [
    time ? `to_milliseconds(${quotedName(time)})` : '0',
    ...labels.map(textOf),
    ...metrics.map(([, sql]) => sql),
  ];
  return `SELECT ${items} FROM ${qualifiedName(entry)} WHERE ${conditions.join(' AND ')} ORDER BY 1`;
}
