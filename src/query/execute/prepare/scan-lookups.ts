/**
 * Reads the series that a statement's scans need through series indexes. A *series index* is the
 * part of an object (a Parquet file) that maps dimension values to series and their pages, so a
 * query for a few series need not read the whole file. Such a read is a *lookup*.
 *
 * Lookups wait for I/O, so prepare-statement.ts runs them before it takes the snapshot.
 * scan-sources.ts then uses their rows in place of the objects.
 */
import type { RowBounds } from '../../../base/types.ts';
import { isOfSeriesOnly, type ScanKernel } from '../../../operators/api.ts';
import {
  dropLookups,
  type LookupRequest,
  type Lookups,
  type StartLookups,
} from '../../../scan/api.ts';
import type { ScannedTable } from '../../physical/scanned-table.ts';
import { seriesFiltersOf } from '../../plan/api.ts';
import type { PlannedQuery } from './plan-statement.ts';
import { type ScanDeps, withoutDisabled } from './scan-sources.ts';

/** The lookups of a statement's scans, by scan id. */
export type StatementLookups = ReadonlyMap<number, Lookups>;

const LAST_ROW = { count: 1, isNewestFirst: true };

/**
 * Describes which series a scan needs, and whether the first or last few rows of each are enough.
 */
function lookupRequestOf(scanned: ScannedTable, planned: PlannedQuery): LookupRequest {
  const { table, request: rows, measures, plan } = scanned;
  const { seriesFilters, lastRows } = plan;
  const lastRowsSuffice = planned.fastPaths.allows('last_rows') && scanned.lastRowsSuffice;
  const common = { table, rows, measures, lastRowsSuffice };
  if (seriesFilters) return { ...common, seriesFilters, perSeries: lastRows && LAST_ROW };
  const { direct, directRows } = planned.plan;
  // A plan without SQL already has filters for all its conditions, so they need not be converted
  // again.
  const known = directRows?.filters ?? (direct && plan.kernel?.kernel);
  const read = known
    ? { seriesFilters: known.seriesFilters, isComplete: isOfSeriesOnly(known) }
    : plan.input && seriesFiltersOf(plan.input, planned);
  const filters = { time: {}, rowFilters: [], seriesFilters: read?.seriesFilters ?? [] };
  const request = { ...common, seriesFilters: scanned.filtersOf(filters).seriesFilters };
  const { kernel } = scanned;
  if (kernel === undefined) {
    const { top } = plan;
    if (top?.column.kind !== 'time' || !read?.isComplete) return request;
    return {
      ...request,
      perSeries: { count: top.count, isNewestFirst: top.descending },
      isTopN: true,
    };
  }
  if (!lastRowsSuffice) return { ...request, kernel };
  const isTopN = scanned.needsLastRowsOnly && hasOneGroup(kernel, rows);
  return {
    ...request,
    seriesFilters: isTopN ? kernel.seriesFilters : request.seriesFilters,
    kernel,
    perSeries: LAST_ROW,
    isTopN,
  };
}

/**
 * Whether the aggregation has at most one group, because the query requests a single value of each
 * key. The newest row of all series is then enough, instead of that of each series.
 */
function hasOneGroup({ keys }: ScanKernel, { dimensions, measureNames }: RowBounds): boolean {
  return keys.every((key) => {
    if (key.kind !== 'series') return false;
    const { column } = key;
    return (
      (column.kind === 'dimension' ? dimensions?.get(column.dimensionId) : measureNames)?.length ===
      1
    );
  });
}

/**
 * Starts the lookups of all scans. Returns undefined if there is nothing to look up. Otherwise the
 * caller must pass the result to dropAll().
 */
export function lookUp(
  planned: PlannedQuery,
  tables: readonly ScannedTable[],
  deps: ScanDeps & { readonly signal?: (() => AbortSignal) | undefined },
): Promise<StatementLookups> | undefined {
  const { fastPaths } = planned;
  const allowed = fastPaths.disabled.length === 0 ? deps : withoutDisabled(deps, fastPaths);
  const { seriesLookups } = allowed;
  if (seriesLookups === undefined) return undefined;
  const starts = tables.flatMap((scanned) => {
    if (!seriesLookups.hasObjects(scanned.table)) return [];
    const start = seriesLookups.plan(lookupRequestOf(scanned, planned), allowed);
    return start === undefined ? [] : { scan: scanned.plan.scan, start };
  });
  return starts.length === 0 ? undefined : runAll(starts, deps.signal?.());
}

/** Waits for all lookups, even if one fails, so that the rows of the others can be freed. */
async function runAll(
  starts: readonly { readonly scan: number; readonly start: StartLookups }[],
  signal: AbortSignal | undefined,
): Promise<StatementLookups> {
  const byScan = new Map<number, Lookups>();
  const runs = starts.map(async ({ scan, start }) => byScan.set(scan, await start(signal)));
  const failed = (await Promise.allSettled(runs)).find((run) => run.status === 'rejected');
  if (failed === undefined) return byScan;
  dropAll(byScan);
  throw failed.reason;
}

/**
 * Releases the rows that the lookups have read. Snapshots that include them can still read them.
 */
export function dropAll(lookups: StatementLookups | undefined): void {
  for (const each of lookups?.values() ?? []) dropLookups(each);
}
