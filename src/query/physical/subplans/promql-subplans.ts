/**
 * Parallelizes large PromQL aggregations, such as `sum by (region) (rate(requests[5m]))`. The
 * series of the selector are divided by intervals of one dimension, the *key*. A *subplan*
 * aggregates the series of each interval, and this process merges their *states* (unfinished
 * aggregates). Subplans run in other processes of the cluster, or else in threads of this one.
 *
 * query/execute/prepare/key-samples.ts first calls dividedSelection() to learn which key to sample.
 * choose-plan.ts then calls sentSelection() for each selector.
 */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import {
  cachedBytes,
  columnsIn,
  NO_FILTER,
  rowsOf,
  type Scan,
  type SeriesFilter,
  type Subtree,
  withExchange,
} from '../../../operators/api.ts';
import { divisibleIn, type PartialTask, type SeriesScan } from '../../../promql/api.ts';
import type { KeyInterval } from '../../plan/api.ts';
import { sharingOf } from '../choose/shared-objects.ts';
import type { LogicalQuery, Resources } from '../choose/statistics.ts';
import type { PlannedMetrics, SeriesScanPlan } from '../plan-metrics.ts';
import { requestedRows } from '../rules/requested-rows.ts';
import { ScanSplits } from '../scan-splits.ts';
import { ScannedTable } from '../scanned-table.ts';
import { leadingDimension, type SizedScan } from './choose-cut.ts';
import { listedValues } from './key-intervals.ts';
import { areWorthSending, dividedScan, portionsByKey, sentSplits } from './portions.ts';
import type { Choosing } from './subplan.ts';

/**
 * Returns the aggregations that can be divided, by the index of their selector. A promql() call
 * inside SQL has none, because only the direct inputs of a plan's root can have subplans.
 */
function aggregationsOf({ output, rows, selections }: PlannedMetrics) {
  const parts = output.kind === 'query' && !rows ? divisibleIn(output.root) : [];
  const simple = parts.filter(
    ({ node, matchings, selectors }) =>
      node.kind === 'aggregation' && !matchings[0] && !selections[selectors[0]!]!.added,
  );
  return new Map(simple.map(({ selectors, node }) => [selectors[0]!, node]));
}

/** Returns the first scan that would be divided, and the id of its key. */
export function dividedSelection(
  { metrics: [planned] = [] }: LogicalQuery,
  scans: readonly SizedScan[],
  resources: Resources,
): { readonly largest: SizedScan; readonly id: number } | undefined {
  for (const selector of planned ? aggregationsOf(planned).keys() : []) {
    const plans = planned!.scans[selector]!;
    const [largest] = scans
      .filter(({ scanned }) => plans.some(({ plan }) => plan.scan === scanned.plan.scan))
      .sort(largestFirst);
    const id = largest && keyOf(largest, plans, withThreads(largest, resources) ?? resources);
    if (largest && id !== undefined) return { largest, id };
  }
  return undefined;
}

/**
 * Returns resources in which the idle threads of this process take the role of other processes, if
 * no other process would get the work. That pays for objects (Parquet files) that are too large for
 * the cache, unless the scan needs so few of their rows that finding them is most of the work.
 * Returns undefined if threads should not be used.
 */
function withThreads({ scanned, objects }: SizedScan, resources: Resources): Resources | undefined {
  const { readers, objectCache, thresholds } = resources;
  if (!readers || readers.threads < 2 || sharingOf(objects, scanned, resources)) return undefined;
  const { request, table, measures } = scanned;
  const bytes = sumOf(objects, (each) =>
    cachedBytes({ rows: each.rows, columns: columnsIn(each, measures) }),
  );
  if (bytes <= (objectCache?.bytesMax ?? 0)) return undefined;
  const requested = sumOf(objects, (object) => {
    const names = object.measureNames?.length ?? table.schema.measures.size;
    const share = Math.min(1, (request.measureNames?.length ?? names) / names);
    return share * requestedRows(object, request);
  });
  if (requested < rowsOf(objects) * thresholds.dividedShareMin) return undefined;
  const names = Array.from({ length: readers.threads }, (_, at) => `${at}`);
  const { groupsBytesMax } = readers;
  const cellsMax = thresholds.dividedCellsMin;
  return { ...resources, sharing: { readers: () => names, cellsMax, groupsBytesMax } };
}

function largestFirst(a: SizedScan, b: SizedScan): number {
  return rowsOf(b.objects) - rowsOf(a.objects);
}

/**
 * Returns the id of the dimension by which to divide a scan, or undefined if none is suitable. The
 * requested measures must have it, it must not be known to have fewer values than there are
 * processes, and series with equal labels must agree in it. The dimension by which objects are
 * sorted is preferred.
 */
function keyOf(scan: SizedScan, plans: readonly SeriesScanPlan[], resources: Resources) {
  const { scanned, objects } = scan;
  const readers = sharingOf(objects, scanned, resources)?.readers().length;
  if (readers === undefined) return undefined;
  const { dimensions, measures } = scanned.table.schema;
  const names = scanned.request.measureNames ?? [...measures.keys()];
  const object = objects.reduce((most, each) => (each.rows > most.rows ? each : most));
  return [leadingDimension(scan)!, ...object.dimensions].find(
    (id) =>
      names.some((name) => measures.get(name)?.dimensionIds.includes(id)) &&
      (scanned.request.dimensions?.get(id) ?? listedValues(object, id) ?? { length: readers })
        .length >= readers &&
      plans.every(({ isKey }) => isKey(dimensions[id]!)),
  );
}

/**
 * Plans the subplans of one selector. Returns a scan that reads nothing itself and only receives
 * their states, or undefined if this process should read the series in the ordinary way.
 */
export function sentSelection(
  planned: PlannedMetrics,
  selector: number,
  { query, statistics, choices, resources: given }: Choosing,
): readonly SeriesScan[] | undefined {
  const { keySample: sample } = statistics;
  const root = sample && aggregationsOf(planned).get(selector);
  if (!root || planned.output.kind !== 'query') return undefined;
  const plans = planned.scans[selector]!;
  const open = plans.map(({ plan }) =>
    choices.open(new ScannedTable(plan, query.lookup, query.nowNanos)),
  );
  const scans = open.map(dividedScan).sort(largestFirst);
  const local = scans[0] && !given.hasGivenUp ? withThreads(scans[0], given) : undefined;
  const resources = local ?? given;
  const keyId = areWorthSending(open, resources) ? keyOf(scans[0]!, plans, resources) : undefined;
  if (keyId === undefined) return undefined;
  const tableOf = ({ scanned }: SizedScan) => statistics.table(scanned.table.id);
  const name = tableOf(scans[0]!).schema.dimensions[keyId]!;
  // A table that lacks the dimension gets the next unused id, which is NULL in all its rows.
  const idIn = (scan: SizedScan) => [...tableOf(scan).schema.dimensions, name].indexOf(name);
  const task: PartialTask = {
    ...planned,
    output: { ...planned.output, root },
    scans: scans.map((scan) => ({
      ...plans.find(({ plan }) => plan.scan === scan.scanned.plan.scan)!.mapping,
      dimensions: tableOf(scan).schema.dimensions,
      selector,
    })),
    bytesMax: resources.engineBytesMax,
    waitingBytesMax: resources.thresholds.waitingSampleBytesMax,
  };
  const { groupsBytesMax: sentBytesMax } = resources.sharing!;
  const keyIn = (scan: SizedScan) => ({ id: idIn(scan), sample });
  const portions = portionsByKey(scans, keyIn, resources, 'streamed');
  const subplans = portions.map((portion): Subtree => {
    const inputs = scans.map((scan): Scan => {
      const { scan: scanId, seriesFilters: own = [] } = scan.scanned.plan;
      const all = new ScanSplits(scan.scanned, tableOf(scan), resources.magnetic).all(
        portion.sources.get(scanId)!,
      );
      const seriesFilters = [...own, ...filtersOf(idIn(scan), portion.interval ?? null)];
      const splits = sentSplits(all, scan, portion, idIn(scan));
      return { kind: 'scan', scanId, splits, filter: { ...NO_FILTER, seriesFilters }, columns: [] };
    });
    const reader = local ? undefined : portion.reader;
    return { kind: 'subplan', program: { task }, inputs, sentBytesMax, reader };
  });
  query.fastPaths.recordUse('subplans');
  const { scan: scanId } = plans[0]!.plan;
  const idle: Scan = { kind: 'scan', scanId, splits: [], filter: NO_FILTER, columns: [] };
  return [
    { ...task.scans[0]!, input: withExchange(idle, local ? 'threads' : 'processes', subplans) },
  ];
}

/**
 * Returns the filters that select the series of an interval. PromQL treats an empty label as a
 * missing one, so the empty string belongs to the interval `null`, and not to the first one.
 */
function filtersOf(dimensionId: number, interval: KeyInterval): readonly SeriesFilter[] {
  const column = { kind: 'dimension', dimensionId } as const;
  const compared = (operator: '=' | '>' | '>=' | '<', text: string): SeriesFilter => {
    return { kind: 'text', column, condition: { kind: 'compare', operator, text } };
  };
  if (interval === null)
    return [{ kind: 'or', operands: [{ kind: 'is-null', column }, compared('=', '')] }];
  const { from, until } = interval;
  return [
    compared(from === '' ? '>' : '>=', from),
    ...(until === undefined ? [] : [compared('<', until)]),
  ];
}
