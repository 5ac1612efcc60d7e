/** Derives from a planned statement what its scans can look up in series indexes, and runs that. */
import {
  dropLookups,
  keysOnly,
  type LookupRequest,
  type Lookups,
  type ScanFilters,
} from '../../../scan/api.ts';
import { ScannedTable } from '../../physical/scanned-table.ts';
import { seriesFiltersOf } from '../../plan/api.ts';
import type { PlannedQuery } from './plan-statement.ts';
import { type ScanDeps, withoutDisabled } from './scan-sources.ts';

/** The lookups of a statement's scans, by scan id. They are valid only for its plan. */
export interface StatementLookups {
  readonly planned: PlannedQuery;
  readonly byScan: ReadonlyMap<number, Lookups>;
}

const LAST_ROW = { count: 1, isNewestFirst: true };

function lookupRequestOf(scanned: ScannedTable, planned: PlannedQuery): LookupRequest {
  const { table, request: rows, measures, plan } = scanned;
  const { seriesFilters, lastRows } = plan;
  if (seriesFilters)
    return { table, rows, measures, seriesFilters, perSeries: lastRows && LAST_ROW };
  const { direct, directRows } = planned.plan;
  // These filters are complete, so the conditions need not be read again.
  const known = directRows?.filters ?? (direct && plan.kernel?.kernel);
  const read = known
    ? { seriesFilters: known.seriesFilters, isComplete: isOfSeriesOnly(known) }
    : plan.input && seriesFiltersOf(plan.input, planned);
  const filters = { time: {}, rowFilters: [], seriesFilters: read?.seriesFilters ?? [] };
  const request = {
    table,
    rows,
    measures,
    seriesFilters: scanned.filtersOf(filters).seriesFilters,
  };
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
  const needsLastRow = scanned.needsLastRowsOnly || (keysOnly(kernel) && isOfSeriesOnly(kernel));
  return {
    ...request,
    kernel,
    ...(needsLastRow && planned.fastPaths.allows('last_rows') && { perSeries: LAST_ROW }),
  };
}

function isOfSeriesOnly({
  time,
  rowFilters,
}: {
  readonly time: ScanFilters['time'];
  readonly rowFilters: readonly unknown[];
}): boolean {
  return rowFilters.length === 0 && (time.from ?? time.until) === undefined;
}

/**
 * Returns undefined if there is nothing to look up. Otherwise the function must be called before
 * the next await, and its result be dropped. Throws ManifestsNeeded.
 */
export function planLookups(
  planned: PlannedQuery,
  deps: ScanDeps,
): ((isCancelled: () => boolean) => Promise<StatementLookups>) | undefined {
  const { plan, lookup, nowNanos, fastPaths } = planned;
  const allowed = fastPaths.disabled.length === 0 ? deps : withoutDisabled(deps, fastPaths);
  const { seriesLookups } = allowed;
  if (seriesLookups === undefined) return undefined;
  const starts = plan.scans.flatMap((scan) => {
    const table = lookup.entry(scan.table);
    if (table === undefined || !seriesLookups.hasObjects(table)) return [];
    const request = lookupRequestOf(new ScannedTable(scan, lookup, nowNanos), planned);
    const start = seriesLookups.plan(request, allowed);
    return start === undefined ? [] : { scan: scan.scan, start };
  });
  if (starts.length === 0) return undefined;
  return async (isCancelled) => {
    const byScan = new Map<number, Lookups>();
    const runs = starts.map(async ({ scan, start }) => byScan.set(scan, await start(isCancelled)));
    const failed = (await Promise.allSettled(runs)).find((run) => run.status === 'rejected');
    if (failed === undefined) return { planned, byScan };
    dropAll({ planned, byScan });
    throw failed.reason;
  };
}

/** The rows stay readable in the snapshots that have been taken of them. */
export function dropAll(lookups: StatementLookups | undefined): void {
  for (const each of lookups?.byScan.values() ?? []) dropLookups(each);
}
