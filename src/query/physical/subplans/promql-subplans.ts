/**
 * Has other processes, or else the threads of this one, compute the large aggregations of a PromQL
 * query, each for some series.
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

/** A query inside SQL has none, because only the inputs of a root have exchanges. */
function aggregationsOf({ output, rows }: PlannedMetrics) {
  return new Map(output.kind === 'query' && !rows ? divisibleIn(output.root) : []);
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
 * Returns resources in which the idle threads of this process stand for other processes, if it has
 * none. That pays for objects that will never be cached, unless the scan needs so few of their rows
 * that finding them is most of the work.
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

/** Prefers the order of the objects' rows, among the dimensions with a value for each process. */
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

/** Returns a scan that only receives states, or undefined if this process reads the series. */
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
  // No row has the dimension after the last.
  const idIn = (scan: SizedScan) => [...tableOf(scan).schema.dimensions, name].indexOf(name);
  const task: PartialTask = {
    ...planned,
    output: { ...planned.output, root },
    scans: scans.map((scan) => ({
      ...plans.find(({ plan }) => plan.scan === scan.scanned.plan.scan)!.mapping,
      dimensions: tableOf(scan).schema.dimensions,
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

/** An empty label is the same as none. */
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
