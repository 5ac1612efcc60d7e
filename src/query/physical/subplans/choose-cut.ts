/** Decides whether a query runs as subplans, and how its rows are divided among them. Pure. */
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { COSTS, groupsMax, readsBySeries, rowsOf, valueKeysOf } from '../../../operators/api.ts';
import { MEASURE_NAME_ID, type TileObject } from '../../../tiles/api.ts';
import { type Cut, cutsOf, sqlPlan } from '../../plan/api.ts';
import { sharingOf } from '../choose/shared-objects.ts';
import type { LogicalQuery, Resources } from '../choose/statistics.ts';
import { isSearchOfStrings } from '../rules/object-reading.ts';
import type { ScannedTable } from '../scanned-table.ts';
import { listedValues } from './key-intervals.ts';

export interface SizedScan {
  readonly scanned: ScannedTable;
  readonly objects: readonly TileObject[];
  readonly hotRows: number;
}

interface ChosenCut<Scan> {
  readonly cut: Cut;
  /** The scan with the most rows, for which the cut is made. */
  readonly largest: Scan;
  /** Whether the exchange of a kernel would divide the work just as well. */
  readonly replacesKernel: boolean;
}

/**
 * Whether a kernel that groups by measures runs depends on a sample of their values, so only
 * `runsKernel` can tell.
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
  // Searches and kernels with few groups have exchanges of their own.
  const replacesKernel = !!hasKernel && !hasLargeStates(largest, resources);
  if (replacesKernel && !isCheaperInSql(largest, resources)) return undefined;
  const inSql = sqlPlan(query.plan, query, { exactScans: true });
  if (inSql.scans.some(({ top, lastRows }) => top || lastRows)) return undefined;
  const small = scans.filter((each) => each.hotRows + rowsOf(each.objects) <= broadcastRowsMax);
  const isSmall = (id: number) => small.some((each) => each.scanned.plan.scan === id);
  const cuts = cutsOf(query.plan, query, scanned.plan.scan, isSmall);
  const valuesOf = (cut: Cut) => listedValues(objects[0]!, keyIdOf(cut, scanned)!)?.length;
  const isLeading = (cut: Cut) => keyIdOf(cut, scanned) === leadingDimension(largest);
  const byObjects = cuts.find(({ keys }) => keys.size === 0);
  const [byKey] = cuts
    .filter(({ keys }) => keys.size > 0)
    .sort(
      (a, b) =>
        b.reductions.length - a.reductions.length ||
        Number(isLeading(b)) - Number(isLeading(a)) ||
        (valuesOf(b) ?? Number.MAX_VALUE) - (valuesOf(a) ?? Number.MAX_VALUE),
    );
  const isSearch =
    byObjects?.reductions.every((kind) => kind === 'filter') &&
    inSql.scans.some(({ filters }) => filters?.rowFilters.some(isSearchOfStrings));
  const needsMerge = (hasKernel && !replacesKernel) || hasGivenUp;
  const mergesStates = byObjects?.merge && byObjects.reductions.includes('aggregate');
  const other = isSearch || (needsMerge && !mergesStates) ? undefined : byObjects;
  // A division by a key may read an object several times, so it has to save more than states do.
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
 * DuckDB compares the numbers of a file with half the CPU time that a kernel needs. A kernel wins
 * if it can skip series, or if the workers can keep its columns.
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

function hasLargeStates({ scanned, objects }: SizedScan, { thresholds }: Resources): boolean {
  const kernel = scanned.kernel!;
  const groups = sumOf(objects, (object) => {
    const series = object.series?.count ?? object.rows / COSTS.rowsPerSeries;
    return groupsMax(kernel, [{ ...object, series }]);
  });
  return readsBySeries(kernel) || groups * thresholds.mergedGroupRowsMin > rowsOf(objects);
}

/** Returns the id of the dimension by which a scan is divided, or MEASURE_NAME_ID. */
export function keyIdOf({ keys }: Cut, scanned: ScannedTable): number | undefined {
  const key = keys.get(scanned.plan.scan);
  const source = key && scanned.sourceOf(key.source);
  return source && (source.kind === 'dimension' ? source.dimensionId : MEASURE_NAME_ID);
}

/** Returns the id of the first dimension in the order of an object's rows. */
export function leadingDimension({
  scanned,
  objects,
}: Omit<SizedScan, 'hotRows'>): number | undefined {
  const { partitionKey, schema } = scanned.table;
  const first = partitionKey.kind === 'measure' ? undefined : schema.dimensionId(partitionKey.name);
  return first ?? objects[0]?.dimensions[0];
}
