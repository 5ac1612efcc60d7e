/**
 * Translates a remote read query into SQL over the table that remote write fills, and maps the
 * result's columns to labels.
 *
 * As in Prometheus, a missing label counts as empty, even if no row of the table has it.
 */

import { SLOT_DIMENSION } from '../../base/names.ts';
import { quotedName, quotedText } from '../../base/sql-quotes.ts';
import type { TableSchema } from '../../catalog/api.ts';
import { measureNameOf, NAME_LABEL, OTHER_LABELS } from '../common/metric-series.ts';

/** The matcher types, in the order of their protocol numbers. */
export const MATCHES = ['=', '!=', '=~', '!~'] as const;

export interface Matcher {
  readonly match: (typeof MATCHES)[number];
  readonly name: string;
  readonly value: string;
}

export interface ReadQuery {
  readonly fromMs: bigint;
  /** The last millisecond of the query's time range. */
  readonly toMs: bigint;
  readonly matchers: readonly Matcher[];
}

/** The largest time in milliseconds. Prometheus uses far larger bounds to mean "all time". */
const TIME_MS_MAX = (2n ** 63n - 1n) / 1_000_000n;

export interface ReadStatement {
  readonly sql: string;
  /** Names of the columns after the first three: measure name, milliseconds, value. */
  readonly labels: readonly string[];
}

/** The statement of a query; undefined when no row can match. */
export function readStatement(
  { fromMs, toMs, matchers }: ReadQuery,
  table: { readonly name: string; readonly schema: TableSchema },
): ReadStatement | undefined {
  const { schema } = table;
  if (!schema.scalarTypes.has('double')) return undefined;
  const metric = matchers.find(({ match, name }) => match === '=' && name === NAME_LABEL)?.value;
  const measure = metric === undefined ? undefined : schema.measures.get(measureNameOf(metric));
  if (metric !== undefined && measure === undefined) return undefined;
  const ids = measure?.dimensionIds ?? schema.dimensions.keys();
  const labels = [...ids]
    .flatMap((id) => schema.dimensions[id] ?? [])
    .filter((name) => name !== SLOT_DIMENSION);
  const conditions = [
    `time BETWEEN ${timeOf(fromMs)} AND ${timeOf(toMs)}`,
    'measure_value::double IS NOT NULL',
    ...(metric === undefined ? [] : [`measure_name = ${quotedText(measureNameOf(metric))}`]),
    ...matchers.map((matcher) => conditionOf(matcher, new Set(labels))),
  ];
  const columns = ['measure_name', 'to_milliseconds(time)', 'measure_value::double'];
  const sql =
    `SELECT ${[...columns, ...labels.map(quotedName)].join(', ')} FROM ${table.name} ` +
    `WHERE ${conditions.join(' AND ')}`;
  return { sql, labels };
}

function timeOf(ms: bigint): string {
  if (ms > TIME_MS_MAX) return timeOf(TIME_MS_MAX);
  return `from_milliseconds(${ms < -TIME_MS_MAX ? -TIME_MS_MAX : ms})`;
}

function conditionOf({ match, name, value }: Matcher, labels: ReadonlySet<string>): string {
  const label = labelText(name, labels);
  switch (match) {
    case '=':
      if (name === NAME_LABEL) return metricCondition(value, labels);
      // The plain column, without a function around it, lets queries skip objects.
      return `${value !== '' && labels.has(name) ? quotedName(name) : label} = ${quotedText(value)}`;
    case '!=':
      return `${label} <> ${quotedText(value)}`;
    case '=~':
      return `regexp_like(${label}, ${quotedText(`^(?:${value})$`)})`;
    case '!~':
      return `NOT regexp_like(${label}, ${quotedText(`^(?:${value})$`)})`;
  }
}

/**
 * Rows without the dimension have the metric's name as their measure name. A name that cannot be one
 * shares the measure name of others, and is only in the dimension.
 */
function metricCondition(metric: string, labels: ReadonlySet<string>): string {
  const isMeasureName = measureNameOf(metric) === metric;
  if (!labels.has(NAME_LABEL)) return String(isMeasureName);
  const own = quotedName(NAME_LABEL);
  return `${isMeasureName ? `coalesce(${own}, ${quotedText(metric)})` : own} = ${quotedText(metric)}`;
}

function labelText(name: string, labels: ReadonlySet<string>): string {
  if (name === NAME_LABEL) {
    return labels.has(name) ? `coalesce(${quotedName(name)}, measure_name)` : 'measure_name';
  }
  if (labels.has(name)) return `coalesce(${quotedName(name)}, '')`;
  if (!labels.has(OTHER_LABELS)) return "''";
  const path = `$[${JSON.stringify(name)}]`;
  return `coalesce(json_extract_scalar(${quotedName(OTHER_LABELS)}, ${quotedText(path)}), '')`;
}
