/**
 * Plans the scans of PromQL queries and of Prometheus's remote read, for
 * query/execute/prepare/plan-statement.ts. Each *selector*, such as `cpu{host="a"}`, becomes
 * ordinary scans of up to three kinds of tables:
 *
 *     the table itself     has the raw samples
 *     its marker table     has staleness markers, non-finite values and start times
 *     downsampled views    have aggregates by time bin, for times whose samples have expired, or
 *                          where the request allows an estimate
 *
 * Because these are ordinary scans, they are pruned, looked up in series indexes and fetched from
 * other members of a cluster like those of SQL, all within the statement's one snapshot.
 */

import { validation } from '../../base/errors.ts';
import { PROMQL_SELECTORS_MAX } from '../../base/limits/promql.ts';
import { floorDiv } from '../../base/numbers/arithmetic.ts';
import { intersectionOf } from '../../base/numbers/intervals.ts';
import type { DownsampledField } from '../../base/rows/downsampling.ts';
import { ARRIVAL_COLUMN_NAME } from '../../base/rows/hidden-columns.ts';
import { NAME_LABEL } from '../../base/rows/metric-names.ts';
import { SLOT_DIMENSION } from '../../base/rows/names.ts';
import { floorMs, type MsRange } from '../../base/time/ms-ranges.ts';
import {
  binsOf,
  downsampledViews,
  type MaterializedView,
  resolutionsOf,
  retentionHorizonMs,
  type TableEntry,
  TableSchema,
} from '../../catalog/api.ts';
import { isAmong, listedBy } from '../../operators/api.ts';
import {
  acceptedValues,
  cardinalityRequest,
  checkRange,
  downsampledFunction,
  fieldsColumn,
  isPlainLabel,
  type MetricMapping,
  type MetricsRequest,
  type MetricsTask,
  narrowingOf,
  queryRequest,
  type Selection,
  type Steps,
  type StoredMeasure,
  TableMetrics,
  tableOfSelector,
  type Windows,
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
import { ListingPlan } from './plan-listing.ts';

export interface SeriesScanPlan {
  readonly plan: ScanPlan;
  /** Says how the columns of the scan become metrics and labels. */
  readonly mapping: MetricMapping;
  /**
   * Whether the dimension of this name can divide the work among processes: series with the same
   * labels must have the same value in it.
   */
  readonly isKey: (name: string) => boolean;
}

export interface PlannedMetrics
  extends Omit<MetricsTask, 'scans' | 'bytesMax' | 'waitingBytesMax'> {
  /** The scans of each selector. */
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
    context.nowNanos,
    Math.max(0, ...calls.keys(), ...scans.map(({ scan }) => scan)),
  );
  return [...calls.values()].map((call) => {
    const { scan: scanId, table, labels, columns } = call;
    const steps = stepsOf(call, context);
    const request =
      call.text === undefined ? cardinalityRequest(steps.endMs) : queryRequest(call.text, steps);
    const planned = planner.plan({ table, ...request });
    return { ...planned, rows: { scanId, labels, names: columns.map(({ id }) => columnName(id)) } };
  });
}

/**
 * Evaluates the start, end and step of a promql() call. Without them, it is evaluated once, now.
 */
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

/** A range of time that a selector reads from a table, a marker table or a downsampled view. */
interface Part extends MetricTable {
  readonly times: MsRange;
  /** The width of the time bins, if it is a view. */
  readonly binMs?: number;
}

type Parts = Pick<Selection, 'backfilled'> & { readonly parts: readonly Part[] };

const NO_PARTS: Parts = { parts: [] };

/** Plans the selectors of one statement. Their scans get the ids after `lastScan`. */
export class MetricsPlanner {
  readonly #lookup: CatalogLookup;
  readonly #nowMs: number;
  #lastScan: number;
  #selectors = 0;

  constructor(lookup: CatalogLookup, nowNanos: bigint, lastScan = 0) {
    this.#lookup = lookup;
    this.#nowMs = floorMs(nowNanos);
    this.#lastScan = lastScan;
  }

  plan(request: MetricsRequest): PlannedMetrics {
    const { output } = request;
    this.#selectors += request.selections.length;
    if (this.#selectors > PROMQL_SELECTORS_MAX)
      throw validation(`A query can have at most ${PROMQL_SELECTORS_MAX} series selectors.`);
    const listing = ListingPlan.of(output);
    const needsKeysOnly = listing !== undefined || output.kind === 'cardinality';
    const warnings = new Set<string>();
    const scans: SeriesScanPlan[][] = [];
    const selections = request.selections.map((written) => {
      const { table, matchers } = tableOfSelector(written.matchers, request.table);
      const selection = { ...written, matchers };
      const { parts, backfilled } = written.given
        ? NO_PARTS
        : this.#partsOf({ ...request, table }, selection, warnings);
      const own = parts.flatMap((part) => {
        const selected = measuresOf(part, selection, !needsKeysOnly);
        const measures = listing?.unlisted(part.metrics, selected, selection) ?? selected;
        return measures.length === 0
          ? []
          : { part, scan: this.#scan(part, measures, selection, needsKeysOnly) };
      });
      if (output.kind === 'query' && own.length === 0) checkTargetInfo(parts, selection);
      scans.push(own.map(({ scan }) => scan));
      const binMs = Math.max(0, ...own.map(({ part }) => part.binMs ?? 0));
      return { ...selection, binMs, backfilled };
    });
    return {
      ...request,
      selections,
      output: listing?.output ?? output,
      scans,
      warnings: [...warnings],
    };
  }

  /** Decides which times of a selector are read from the table, its markers and its views. */
  #partsOf(
    { table: name, output, binMsMax = Infinity, mayEstimate = false }: MetricsRequest,
    selection: Selection,
    warnings: Set<string>,
  ): Parts {
    const { fromMs, toMs } = selection;
    const tables = metricTables(this.#lookup, name, output.kind !== 'remote-read');
    const entry = this.#lookup.entry(name);
    if (entry === undefined) {
      warnings.add(`The table ${name.database}.${name.table} does not exist.`);
      return NO_PARTS;
    }
    const own: Part = { ...tables.at(-1)!, times: [fromMs, toMs + 1] };
    // Markers may be retained for longer than the samples. They are read only for the times that
    // one of `sources` still retains.
    const markersFor = (sources: readonly TableEntry[]): readonly Part[] => {
      const keptMs = sources.map(({ retention }) => retentionHorizonMs(retention, this.#nowMs));
      const times = [Math.max(fromMs, Math.min(...keptMs)), toMs + 1] as const;
      return times[0] > toMs ? [] : tables.slice(0, -1).map((table) => ({ ...table, times }));
    };
    const withExpired = (times: MsRange): Part => {
      return { ...own, name: { ...own.name, includesExpired: true }, times };
    };
    if (output.kind === 'downsample') return { parts: [withExpired(own.times)] };
    const { state } = this.#lookup;
    if (downsampledViews(state, entry).length === 0)
      return { parts: [...markersFor([entry]), own] };
    const { windows } = selection;
    const { raw, stored, backfilled, excluded } = resolutionsOf(state, entry, own.times, {
      nowMs: this.#nowMs,
      binMsMax,
      suitsEstimate: (binMs) => mayEstimate && windows !== undefined && suits(windows, binMs),
      planned: (view) => this.#lookup.views.planned(view),
    });
    if (excluded !== undefined)
      warnings.add(
        'Raw samples of these times have expired, and max_source_resolution excludes the ' +
          `downsampled view ${excluded.database}.${excluded.name}.`,
      );
    if (output.kind === 'remote-read' && stored.length > 0) checkStoredNames(own, selection);
    // A listing does not merge samples with rows, and so needs none beyond its own times.
    const isMerged = output.kind === 'query' || output.kind === 'remote-read';
    const parts = [
      ...markersFor([entry, ...downsampledViews(state, entry, binMsMax)]),
      ...stored.map(({ view, times }) => partOf(view, times)),
      ...(isMerged ? raw : intersectionOf(raw, [own.times])).map(withExpired),
    ];
    return { parts, backfilled };
  }

  /**
   * Plans the scan of some measures of one part. `needsKeysOnly` is set if the request is only
   * about which series exist, and not about their samples.
   */
  #scan(
    { name: table, metrics, times }: Part,
    measures: readonly StoredMeasure[],
    { matchers }: Selection,
    needsKeysOnly: boolean,
  ): SeriesScanPlan {
    const columns = [...new Set([...new Set(measures.map((each) => each.columns))].flat())];
    // A table with this hidden dimension can have several rows with the same series and time. Their
    // arrival times put them in order.
    const readsArrivals =
      !needsKeysOnly && metrics.schema.dimensionId(SLOT_DIMENSION) !== undefined;
    const stored = [
      ...columns.flatMap((column) => [column, ...(column.companions ?? [])]),
      ...(readsArrivals ? [{ name: ARRIVAL_COLUMN_NAME, type: 'timestamp' } as const] : []),
    ];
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
      columns: stored.map(({ name, type: kind }, id) => {
        return {
          name,
          column: { id, type: { kind } },
          source: { name, kind: 'multi', type: { kind } },
        };
      }),
      pruning: {
        time: { from: nanosOf(times[0]), until: nanosOf(times[1]) },
        seriesFilters: names ? [isAmong(keyRef('measure_name'), names), ...lists] : lists,
        rowFilters: [],
      },
      seriesFilters: filters.filter((filter) => listedBy(filter) === undefined),
      // The last row of a multi-measure series may lack some of its metrics.
      ...(needsKeysOnly && isSingle && { lastRows: true }),
    };
    const otlp = new Map(
      measures.flatMap(({ name, otlp: names }) => (names ? [[name, names]] : [])),
    );
    const isKey = (name: string) => isPlainLabel(metrics, measures, name);
    const columnsByMeasure = measures.some((each) => each.columns.length < columns.length)
      ? new Map(measures.map((each) => [each.name, each.columns]))
      : undefined;
    const { isTranslated, renamed } = metrics;
    return {
      plan,
      isKey,
      mapping: { columns, columnsByMeasure, otlp, isTranslated, renamed, readsArrivals },
    };
  }
}

/** A PromQL window whose ends fall inside of bins must span this many bins for a good estimate. */
const WINDOW_BINS_MIN = 5;

/** Whether a function over these windows can be estimated from bins of this width. */
function suits({ name, ends, rangeMs }: Windows, binMs: number): boolean {
  const { needs } = downsampledFunction(name);
  if (needs !== 'end' && needs !== 'edges') return false;
  const edges = [ends.startMs, ends.stepMs, needs === 'end' ? 0 : rangeMs];
  if (edges.every((ms) => ms % binMs === 0)) return true;
  return ends.stepMs >= binMs && rangeMs >= WINDOW_BINS_MIN * binMs;
}

function partOf(view: MaterializedView, times: MsRange): Part {
  const metrics = TableMetrics.of(view.schema, TableSchema.empty);
  return {
    name: { database: view.database, table: view.name },
    metrics,
    times,
    binMs: binsOf(view).binMs,
  };
}

/**
 * Returns the measures that a selector matches. For a downsampled view, their columns are reduced
 * to the aggregates that the selector's function needs.
 */
function measuresOf(
  { metrics, binMs }: Part,
  { matchers, windows }: Selection,
  readsSamples: boolean,
): readonly StoredMeasure[] {
  const measures = metrics.select(matchers);
  if (binMs === undefined || measures[0] === undefined) return measures;
  const used = windows && downsampledFunction(windows.name);
  const fields: DownsampledField[] = [used?.field ?? 'value'];
  if (readsSamples) fields.push('samples');
  if (used?.readsResets) fields.push('resets');
  const columns = [fieldsColumn(measures[0], fields)];
  return measures.map((measure) => ({ ...measure, columns }));
}

function keyRef(kind: 'dimension' | 'measure_name', name: string = kind): ColumnRef {
  return { name, kind, type: { kind: 'varchar' } };
}

/**
 * Rejects a selector of `target_info` on OpenTelemetry data. Prometheus keeps the attributes of
 * resources in that metric, but Tessera does not, so the usual join with it would be empty.
 */
function checkTargetInfo(tables: readonly MetricTable[], { matchers }: Selection): void {
  const isNamed = matchers.some(
    (each) => each.name === NAME_LABEL && acceptedValues(each)?.includes('target_info'),
  );
  if (!isNamed || !tables.some(({ metrics }) => metrics.measures.some(({ otlp }) => otlp))) return;
  throw validation(
    'There is no target_info: the attributes of an OpenTelemetry resource are labels of each ' +
      'of its series. Use them directly, without a join.',
  );
}

/** Remote read returns the stored names of OpenTelemetry metrics, which a view does not have. */
function checkStoredNames({ metrics }: MetricTable, { matchers }: Selection): void {
  if (!metrics.select(matchers).some(({ otlp }) => otlp)) return;
  throw validation(
    'Samples of the requested times have expired, and a downsampled view has OpenTelemetry ' +
      "metrics only under the names of PromQL. Query them with Prometheus's HTTP API, or add " +
      'max_source_resolution=0 to the URL to read only raw samples.',
  );
}

function nanosOf(ms: number): bigint {
  return BigInt(Math.max(-TIME_MS_MAX, Math.min(TIME_MS_MAX, ms))) * NANOS_PER_MS;
}
