/**
 * Decides whether a query runs as *subplans*, in which several processes of a cluster each run SQL
 * on a portion of the rows, and how the rows are divided. choose-subplans.ts then builds the plan.
 * query/execute/prepare/key-samples.ts calls it earlier, to learn which column to sample.
 *
 * A *cut* (query/plan/subplans/cuts.ts) separates the logical plan into a part that runs on each
 * portion and a rest that combines the results. Its *reductions* are the steps of the part that
 * return fewer rows than they get. The rows of the largest scan can be divided in two ways:
 *
 *     by objects   each Parquet file is read once, but any portion may have rows of any group
 *     by a key     each portion has an interval of a dimension's values, so groups and windows by
 *                  that dimension are complete, but several portions may read the same file
 *
 * The alternative to subplans is a *kernel*, Tessera's own filter and GROUP BY, which can also run
 * in several processes. Their *states* (unfinished aggregates) are then merged by one process.
 */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { COSTS, groupsMax, readsBySeries, rowsOf, valueKeysOf } from '../../../operators/api.ts';
import { MEASURE_NAME_ID, type TileObject } from '../../../tiles/api.ts';
import { type Cut, cutsOf, sqlPlan } from '../../plan/api.ts';
import { sharingOf } from '../choose/shared-objects.ts';
import type { LogicalQuery, Resources } from '../choose/statistics.ts';
import { isSearchOfStrings } from '../rules/object-reading.ts';
import type { ScannedTable } from '../scanned-table.ts';
import { listedValues } from './key-intervals.ts';

/** A scan with its objects, and the number of its recent rows that are only in memory. */
export interface SizedScan {
  readonly scanned: ScannedTable;
  readonly objects: readonly TileObject[];
  readonly hotRows: number;
}

interface ChosenCut<Scan> {
  readonly cut: Cut;
  /** The scan with the most rows, for which the cut is made. */
  readonly largest: Scan;
  /** Whether a kernel could be distributed just as well, but SQL needs less CPU time. */
  readonly replacesKernel: boolean;
}

/**
 * Returns the best cut, or undefined if the query should have no subplans. `runsKernel` says
 * whether a kernel that groups by measures would be chosen, which depends on a sample of their
 * values.
 */
export function chooseCut<Scan extends SizedScan>(
  query: LogicalQuery,
  scans: readonly Scan[],
  resources: Resources,
  runsKernel: (scanned: ScannedTable) => boolean = () => false,
): ChosenCut<Scan> | undefined {
  const [largest] = scans.toSorted((a, b) => rowsOf(b.objects) - rowsOf(a.objects));
  if (!largest || !sharingOf(largest.objects, largest.scanned, resources)) return undefined;
  const { scanned, objects } = largest;
  const { broadcastRowsMax } = resources.thresholds;
  const { hasGivenUp } = resources;
  const kernel = hasGivenUp ? undefined : scanned.divisibleKernel;
  const hasKernel = kernel && (valueKeysOf(kernel).length === 0 || runsKernel(scanned));
  // A kernel with few groups is distributed without subplans, unless SQL reads its files faster.
  const replacesKernel = !!hasKernel && !hasLargeStates(largest, resources);
  if (replacesKernel && !isCheaperInSql(largest, resources)) return undefined;
  const inSql = sqlPlan(query.plan, query, { exactScans: true });
  // A scan for the first or the last rows skips most of the data, so it is not divided here.
  if (inSql.scans.some(({ top, lastRows }) => top || lastRows)) return undefined;
  // A small table can be joined inside the subplans, each of which reads all of it.
  const small = scans.filter((each) => each.hotRows + rowsOf(each.objects) <= broadcastRowsMax);
  const isSmall = (id: number) => small.some((each) => each.scanned.plan.scan === id);
  const cuts = cutsOf(query.plan, query, scanned.plan.scan, isSmall);
  const valuesOf = (cut: Cut) => listedValues(objects[0]!, keyIdOf(cut, scanned)!)?.length;
  const isLeading = (cut: Cut) => keyIdOf(cut, scanned) === leadingDimension(largest);
  const byObjects = cuts.find(({ keys }) => keys.size === 0);
  // The best key allows the most reductions. Among equals, it is the one by which objects are
  // sorted, and then the one with the most values. Values that are too many to list count as most.
  const [byKey] = cuts
    .filter(({ keys }) => keys.size > 0)
    .sort(
      (a, b) =>
        b.reductions.length - a.reductions.length ||
        Number(isLeading(b)) - Number(isLeading(a)) ||
        (valuesOf(b) ?? Number.MAX_VALUE) - (valuesOf(a) ?? Number.MAX_VALUE),
    );
  // A search for strings is distributed without subplans too (choose/choose-search.ts).
  const isSearch =
    byObjects?.reductions.every((kind) => kind === 'filter') &&
    inSql.scans.some(({ filters }) => filters?.rowFilters.some(isSearchOfStrings));
  // If the groups are too many for one process, a division by objects helps only if several
  // processes also merge them.
  const needsMerge = (hasKernel && !replacesKernel) || hasGivenUp;
  const mergesStates = byObjects?.merge && byObjects.reductions.includes('aggregate');
  const other = isSearch || (needsMerge && !mergesStates) ? undefined : byObjects;
  // A division by a key may read an object several times, so it has to reduce the rows further.
  // Compared with merging groups, it must finish them and then reduce them again in the subplan.
  const isBetter = (cut: Cut): boolean =>
    needsMerge || other?.reductions.includes('aggregate')
      ? cut.reductions.slice(0, -1).includes('aggregate') &&
        (isLeading(cut) || valuesOf(cut) === undefined)
      : cut.reductions.length > (byObjects?.reductions.length ?? 0);
  const cut = byKey && !replacesKernel && isBetter(byKey) ? byKey : other;
  if (replacesKernel && !cut?.reductions.includes('aggregate')) return undefined;
  return cut && { cut, largest, replacesKernel };
}

/**
 * Whether SQL should replace a kernel that filters on numbers. DuckDB compares the numbers of a
 * file in half the CPU time that a kernel needs. A kernel still wins if it can skip series, or if
 * the caches of the workers can hold its columns.
 */
function isCheaperInSql({ scanned, objects }: SizedScan, { sharing }: Resources): boolean {
  const { rowFilters, seriesFilters, keys } = scanned.kernel!;
  const { dimensions, measureNames } = scanned.request;
  const bytes = rowsOf(objects) * scanned.measures.length * COSTS.packedCellBytes;
  return (
    bytes > (sharing?.workerCacheBytes?.() ?? Infinity) &&
    rowFilters.length > 0 &&
    keys.every(({ kind }) => kind === 'series') &&
    seriesFilters.length + (dimensions?.size ?? 0) + (measureNames?.length ?? 0) === 0 &&
    scanned.measures.every(({ type }) => type !== 'varchar')
  );
}

/** Whether the kernel's states are costly to send and merge: whole time series, or many groups. */
function hasLargeStates({ scanned, objects }: SizedScan, { thresholds }: Resources): boolean {
  const kernel = scanned.kernel!;
  const groups = sumOf(objects, (object) => {
    const series = object.series?.count ?? object.rows / COSTS.rowsPerSeries;
    return groupsMax(kernel, [{ ...object, series }]);
  });
  return readsBySeries(kernel) || groups * thresholds.mergedGroupRowsMin > rowsOf(objects);
}

/**
 * Returns the id of the dimension by which a scan is divided, or MEASURE_NAME_ID. Returns undefined
 * if the scan is not divided by a key.
 */
export function keyIdOf({ keys }: Cut, scanned: ScannedTable): number | undefined {
  const key = keys.get(scanned.plan.scan);
  const source = key && scanned.sourceOf(key.source);
  return source && (source.kind === 'dimension' ? source.dimensionId : MEASURE_NAME_ID);
}

/** Returns the id of the dimension by which the rows of an object are sorted first. */
export function leadingDimension({
  scanned,
  objects,
}: Omit<SizedScan, 'hotRows'>): number | undefined {
  const { partitionKey, schema } = scanned.table;
  const first = partitionKey.kind === 'measure' ? undefined : schema.dimensionId(partitionKey.name);
  return first ?? objects[0]?.dimensions[0];
}
