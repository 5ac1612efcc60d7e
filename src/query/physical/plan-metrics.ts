/**
 * Plans reads by series, for PromQL and remote read. Each selector becomes an ordinary scan of its
 * table, and one of the marker table, so it is pruned, looked up in series indexes and fetched from
 * other members like those of SQL, within the statement's one snapshot.
 */

import { floorDiv } from '../../base/arithmetic.ts';
import { validation } from '../../base/errors.ts';
import { PROMQL_SELECTORS_MAX } from '../../base/limits/promql.ts';
import { NAME_LABEL, OTHER_LABELS } from '../../base/metric-names.ts';
import { isAmong, listedBy } from '../../operators/api.ts';
import {
  acceptedValues,
  checkRange,
  isPlainLabel,
  labelSources,
  type MetricMapping,
  type MetricsRequest,
  type MetricsTask,
  narrowingOf,
  queryRequest,
  type Selection,
  type Steps,
  type StoredMeasure,
} from '../../promql/api.ts';
import type { ColumnRef } from '../analyse/api.ts';
import { walk } from '../analyse/tree.ts';
import type { RelationOf } from '../analyse/typed.ts';
import { foldTime, foldToNanos } from '../plan/fold.ts';
import type { PlanContext } from '../plan/plan-context.ts';
import type { QueryPlan } from '../plan/plan-query.ts';
import { columnName, type ScanPlan } from '../plan/scan-plan.ts';
import type { CatalogLookup } from '../resolve/catalog-lookup.ts';
import { type MetricTable, metricTables } from '../resolve/metric-tables.ts';

export interface SeriesScanPlan {
  readonly plan: ScanPlan;
  readonly mapping: MetricMapping;
  /** Whether its series can be divided by the dimension of this name. */
  readonly isKey: (name: string) => boolean;
}

export interface PlannedMetrics extends Omit<MetricsTask, 'scans' | 'bytesMax'> {
  readonly scans: readonly (readonly SeriesScanPlan[])[];
}

const NANOS_PER_MS = 1_000_000n;
/** Prometheus uses far larger bounds to mean "all time". */
const TIME_MS_MAX = Number((2n ** 63n - 1n) / NANOS_PER_MS);

/** Plans the calls of promql() in a statement. */
export function planPromqlCalls(
  { relation: root, scans }: QueryPlan,
  lookup: CatalogLookup,
  context: PlanContext,
): readonly PlannedMetrics[] {
  const calls = new Map<number, RelationOf<'promql'>>();
  walk(root, {
    relation(each) {
      if (each.kind === 'promql') calls.set(each.scan, each);
    },
  });
  const planner = new MetricsPlanner(
    lookup,
    Math.max(0, ...calls.keys(), ...scans.map(({ scan }) => scan)),
  );
  return [...calls.values()].map((call) => {
    const { scan: scanId, table, labels, columns } = call;
    const planned = planner.plan({ table, ...queryRequest(call.text, stepsOf(call, context)) });
    return { ...planned, rows: { scanId, labels, names: columns.map(({ id }) => columnName(id)) } };
  });
}

function stepsOf({ times }: RelationOf<'promql'>, context: PlanContext): Steps {
  const inMs = (nanos: bigint | undefined): number => {
    if (nanos !== undefined) return Number(floorDiv(nanos, NANOS_PER_MS));
    throw validation(
      'The times and the step of promql() must be constants, such as ago(1h) and 1m.',
    );
  };
  const [startMs = inMs(context.nowNanos), endMs = startMs, stepMs = 0] = times.map((time) =>
    inMs(foldTime(time, context)?.instant ?? foldToNanos(time, context)),
  );
  if (times.length > 1) checkRange({ startMs, endMs, stepMs });
  return { startMs, endMs, stepMs };
}

export class MetricsPlanner {
  readonly #lookup: CatalogLookup;
  #lastScan: number;
  #selectors = 0;

  constructor(lookup: CatalogLookup, lastScan = 0) {
    this.#lookup = lookup;
    this.#lastScan = lastScan;
  }

  /** The caller must have been authorized to read the table. */
  plan(request: MetricsRequest): PlannedMetrics {
    const { table: name, output, selections } = request;
    this.#selectors += selections.length;
    if (this.#selectors > PROMQL_SELECTORS_MAX)
      throw validation(`A query can have at most ${PROMQL_SELECTORS_MAX} series selectors.`);
    const tables = metricTables(this.#lookup, name, output.kind !== 'remote-read');
    const isListing = output.kind !== 'query' && output.kind !== 'remote-read';
    const known = new Set<string>();
    const scans = selections.map((selection) =>
      tables.flatMap((table) => {
        const selected = table.metrics.select(selection.matchers);
        const isWhole = isListing && selection.matchers.length === 0;
        const measures = isWhole ? unlisted(table, output, known) : selected;
        return measures.length === 0 ? [] : this.#scan(table, measures, selection, isListing);
      }),
    );
    if (output.kind === 'query')
      checkTargetInfo(
        tables,
        selections.filter((_, at) => scans[at]!.length === 0),
      );
    const isMissing = tables.length === 0 && selections.length > 0;
    return {
      ...request,
      output: isListing ? { ...output, known: [...known] } : output,
      scans,
      warnings: isMissing ? [`The table ${name.database}.${name.table} does not exist.`] : [],
    };
  }

  #scan(
    { name: table, metrics }: MetricTable,
    measures: readonly StoredMeasure[],
    { matchers, fromMs, toMs }: Selection,
    isListing: boolean,
  ): SeriesScanPlan {
    const columns = [...new Set([...new Set(measures.map((each) => each.columns))].flat())];
    const isSingle = columns.every(({ name }) => metrics.schema.column(name)?.kind !== 'multi');
    const filters = narrowingOf(metrics, measures, matchers);
    const names =
      measures.length < metrics.schema.measures.size ? measures.map(({ name }) => name) : undefined;
    const lists = filters.flatMap((filter) => {
      const { column, texts = [] } = listedBy(filter) ?? {};
      if (column?.kind !== 'dimension') return [];
      return isAmong(keyRef('dimension', metrics.schema.dimensions[column.dimensionId]!), texts);
    });
    const plan: ScanPlan = {
      scan: ++this.#lastScan,
      table,
      columns: columns.map(({ name, type: kind }, id) => {
        return {
          name,
          column: { id, type: { kind } },
          source: { name, kind: 'multi', type: { kind } },
        };
      }),
      pruning: {
        time: { from: nanosOf(fromMs), until: nanosOf(toMs + 1) },
        seriesFilters: names ? [isAmong(keyRef('measure_name'), names), ...lists] : lists,
        rowFilters: [],
      },
      seriesFilters: filters.filter((filter) => listedBy(filter) === undefined),
      // The last row of a multi-measure series may lack some of its metrics.
      ...(isListing && isSingle && { lastRows: true }),
    };
    const otlp = new Map(
      measures.flatMap(({ name, otlp: names }) => (names ? [[name, names]] : [])),
    );
    const isKey = (name: string) => isPlainLabel(metrics, measures, name);
    return { plan, isKey, mapping: { columns, otlp, isTranslated: metrics.isTranslated } };
  }
}

function keyRef(kind: 'dimension' | 'measure_name', name: string = kind): ColumnRef {
  return { name, kind, type: { kind: 'varchar' } };
}

/** A join with the metric in which Prometheus keeps the attributes of resources would be empty. */
function checkTargetInfo(tables: readonly MetricTable[], unmatched: readonly Selection[]): void {
  const isNamed = unmatched.some(({ matchers }) =>
    matchers.some(
      (each) => each.name === NAME_LABEL && acceptedValues(each)?.includes('target_info'),
    ),
  );
  if (!isNamed || !tables.some(({ metrics }) => metrics.measures.some(({ otlp }) => otlp))) return;
  throw validation(
    'There is no target_info: the attributes of an OpenTelemetry resource are labels of each ' +
      'of its series. Use them directly, without a join.',
  );
}

function nanosOf(ms: number): bigint {
  return BigInt(Math.max(-TIME_MS_MAX, Math.min(TIME_MS_MAX, ms))) * NANOS_PER_MS;
}

/**
 * Adds what the catalog contributes to a listing without matchers, whatever its time range, as
 * Prometheus's API allows. Returns the measures whose series have to be read.
 */
function unlisted(
  { metrics }: MetricTable,
  { label }: { readonly label?: string },
  known: Set<string>,
): readonly StoredMeasure[] {
  // The catalog does not know which columns belong to which multi-measure name.
  const multi = metrics.measures.filter(({ columns }) => columns[0]?.suffix);
  const ambiguous = new Set(multi.length > 1 ? multi : []);
  return metrics.measures.filter((measure) => {
    const { stems, columns, otlp } = measure;
    if (label === NAME_LABEL) {
      if (stems === undefined || ambiguous.has(measure)) return true;
      for (const stem of stems) for (const { suffix } of columns) known.add(stem + suffix);
      return false;
    }
    const labels = labelSources(metrics, [measure]);
    if (labels.has(OTHER_LABELS)) return true;
    if (label !== undefined) return labels.has(label);
    for (const name of otlp ? [] : [NAME_LABEL, ...labels.keys()]) known.add(name);
    return otlp !== undefined;
  });
}
