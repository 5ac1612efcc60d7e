/** Opens the scans of a planned query in a snapshot: kernels where they can run, and SQL for the rest. */

import type { LogIndex } from '../../../base/brand.ts';
import type { FastPaths } from '../../../base/fast-paths.ts';
import { DIRECT_SORT_ROWS_MAX, LARGE_SQL_ROWS_MIN } from '../../../base/limits/query.ts';
import { withRelations } from '../../../base/sql-template.ts';
import type { Clock } from '../../../host/clock.ts';
import type { PinObject } from '../../../magnetic/api.ts';
import type { MetricsTask } from '../../../promql/api.ts';
import { type Fragment, type Lookups, semiJoinsOf, type TableSnapshot } from '../../../scan/api.ts';
import type { ResultColumn, Unload } from '../../analyse/api.ts';
import { lowerQuery, sortsAllRows, threadBytesOf } from '../../lower/api.ts';
import { ScannedTable } from '../../physical/scanned-table.ts';
import type { DirectResult } from '../../plan/api.ts';
import { type PlannedPasses, type QueryPlan, sqlPlan, windowPasses } from '../../plan/api.ts';
import type { Use } from '../../resolve/catalog-lookup.ts';
import { type FilesTask, UNLOAD_COLUMNS } from '../../results/files/files-task.ts';
import { explainResult } from '../../results/fixed-pages.ts';
import { insertColumns } from '../../statements/mutations/plan-mutation.ts';
import { nearBins, takeLocalFragments } from '../run/scan-placement.ts';
import type { Statement } from '../run/statement.ts';
import type { ScanReport } from './explain.ts';
import { explainLines, unloadLines } from './explain.ts';
import { OpenScans } from './open-scans.ts';
import type { PlannedMetrics } from './plan-metrics.ts';
import type { FixedStatement, PlannedQuery, PlanningTimes } from './plan-statement.ts';
import type { ScanDeps } from './scan-sources.ts';

export interface PlannedScans {
  readonly planned: PlannedQuery;
  readonly tables: readonly ScannedTable[];
  /** What has been found in series indexes, by scan id. */
  readonly lookups: ReadonlyMap<number, Lookups> | undefined;
}

export interface PreparedQuery {
  readonly kind: 'query';
  /** The plan, kept so that its scans can be reopened. */
  readonly planned: PlannedQuery;
  readonly columns: readonly ResultColumn[];
  /** The required permissions, which are checked again for each page. */
  readonly uses: readonly Use[];
  readonly statement: Statement;
  /** The position of its snapshot in the metadata log. */
  readonly position: LogIndex;
  readonly bytesScanned: number;
  readonly reports: () => readonly ScanReport[];
  /** To be called before the statement runs, if its objects have to be copied or checked first. */
  readonly fetch: (() => Promise<void>) | undefined;
  /** Present if the statement pins some objects only while it reads them. */
  readonly pinObject?: PinObject | undefined;
  /** Fragments that other processes aggregate before the statement runs. */
  readonly parts: readonly Fragment[];
  /** Fragments that local query workers read before the statement runs. */
  readonly localFragments: readonly Fragment[];
  /** To be called once, when nothing reads the statement's rows any more. */
  readonly release: () => void;
  /** Present for UNLOAD, with the columns of the query in it. */
  readonly unloaded?: { readonly unload: Unload; readonly columns: readonly ResultColumn[] };
  /** Present for EXPLAIN ANALYZE, which shows a report of the run instead of the rows. */
  readonly analyzed?: {
    readonly lines: readonly string[];
    readonly times: PlanningTimes & { readonly snapshot: number };
  };
}

/** Returns undefined if SQL needs rows for which only aggregated groups were fetched. */
export function openStatement(
  { planned, tables, lookups }: PlannedScans,
  deps: ScanDeps & { readonly clock: Clock },
  snapshot: TableSnapshot,
): PreparedQuery | FixedStatement | undefined {
  const startMs = deps.clock.elapsedMs();
  const { unload, query, explained, times, fastPaths } = planned;
  const { uses } = planned.lookup;
  const scans = new OpenScans(deps, snapshot, fastPaths, lookups);
  const whole = statementOf(planned, tables, scans);
  if (whole === undefined) return undefined;
  const { statement, own: split } =
    deps.readers && fastPaths.allows('parallel_scan')
      ? takeLocalFragments(whole.statement, deps.readers)
      : { statement: whole.statement, own: [] };
  if (split.length > 0) fastPaths.recordUse('parallel_scan');
  const own = [...scans.localParts, ...split];
  recordFastPaths(statement, whole.plan, fastPaths);
  const lines = explained && [
    ...unloadLines(unload),
    ...explainLines(whole.plan, scans.reports(own), fastPaths),
  ];
  if (lines && explained === 'plan') {
    snapshot.release();
    return { kind: 'fixed', result: explainResult(lines), uses };
  }
  const snapshotMs = deps.clock.elapsedMs() - startMs;
  return {
    kind: 'query',
    planned,
    uses,
    columns: lines ? explainResult([]).columns : resultColumns(planned),
    statement: unload ? { ...statement, files: filesTask(unload, query) } : statement,
    ...(unload && { unloaded: { unload, columns: query.columns } }),
    position: snapshot.position,
    bytesScanned: scans.bytes,
    reports: () => scans.reports(own),
    fetch: scans.pinObjects(),
    pinObject: scans.pinInTurn(),
    parts: scans.parts,
    localFragments: own,
    release: () => snapshot.release(),
    ...(lines && { analyzed: { lines, times: { ...times, snapshot: snapshotMs } } }),
  };
}

/**
 * Returns the executable statement and its final plan. Where a kernel cannot run, SQL reads the
 * rows. Returns undefined if SQL needs rows for which only aggregated groups were fetched.
 */
function statementOf(
  planned: PlannedQuery,
  tables: readonly ScannedTable[],
  scans: OpenScans,
): { readonly statement: Statement; readonly plan: QueryPlan } | undefined {
  const { plan } = planned;
  const { direct, directRows } = plan;
  const types = plan.outputs.map(({ type }) => type);
  const metrics = planned.metrics?.map((each) => metricsTask(each, planned, scans));
  const [task] = metrics ?? [];
  if (task && !task.rows) return { plan, statement: { kind: 'metrics', types, task } };
  const [first] = tables;
  const rows = directRows && first && scans.rows(first, directRows);
  if (rows)
    return { plan, statement: { kind: 'rows', types, scan: rows, result: directRows.result } };
  const groups = tables.flatMap((table) => {
    const { kernel } = table.plan;
    if (kernel === undefined || kernel.isSubquery) return [];
    const ids = semiJoinsOf(kernel.kernel).map(({ scan }) => scan);
    const joined = tables.filter(({ plan }) => ids.includes(plan.scan));
    return (ids.length > 0 ? scans.joined(table, joined) : scans.kernel(table, direct)) ?? [];
  });
  const [scan] = groups;
  if (direct && scan && !(scan.hasManyTexts && sortsMany(direct)))
    return { plan, statement: { kind: 'groups', types, scan, result: direct } };
  const running = new Set(
    groups.flatMap((each) => [each, ...(each.subqueries ?? [])]).map(({ scanId }) => scanId),
  );
  const left = sqlPlan(plan, planned, { running, exactScans: true });
  const isSorted = sortsAllRows(left);
  for (const table of tablesOf(planned, left)) {
    if (table.plan.kernel || table.plan.seriesFilters) continue;
    if (!scans.add(table, { isSorted })) return undefined;
  }
  const sql = withRelations(
    lowerQuery(left, planned, passesOf(left, scans, planned)),
    scans.relations,
  );
  const { streams } = scans;
  // Changing the number of the engine's threads would wait for a scan that is fetching objects.
  const isLarge = scans.sqlRows >= LARGE_SQL_ROWS_MIN || streams.length > 0;
  const tasks = [...groups, ...scans.tasks];
  const threadBytes = threadBytesOf(left, scans.rewrittenRows) + scans.rowGroupBytes;
  return {
    plan: left,
    statement: { kind: 'sql', types, sql, scans: tasks, streams, metrics, isLarge, threadBytes },
  };
}

function metricsTask(planned: PlannedMetrics, query: PlannedQuery, open: OpenScans): MetricsTask {
  const { lookup, nowNanos: now, metrics = [] } = query;
  const scans = planned.scans.map((own) =>
    own.map(({ plan, mapping }) => ({
      ...mapping,
      ...open.series(new ScannedTable(plan, lookup, now)),
    })),
  );
  return {
    ...planned,
    scans,
    bytesMax: open.engineBytesMax && open.engineBytesMax / metrics.length,
  };
}

/** Returns the windows that are too large for the engine to compute at once. */
function passesOf(
  { relation }: QueryPlan,
  { engineBytesMax, requestedRows: rows }: OpenScans,
  { fastPaths }: PlannedQuery,
): PlannedPasses | undefined {
  if (engineBytesMax === undefined || !fastPaths.allows('window_passes')) return undefined;
  const passes = windowPasses(relation, { engineBytesMax, rows });
  if (passes.size > 0) fastPaths.recordUse('window_passes');
  return passes;
}

/** Records the fast paths that the plan has chosen and that the statement does take. */
export function recordFastPaths(
  statement: Statement,
  { scans }: QueryPlan,
  fastPaths: FastPaths,
): void {
  for (const { time, measureNames, dimensionEquals, kernel } of scans) {
    const predicate = time.from ?? time.until ?? measureNames ?? dimensionEquals[0];
    if (predicate !== undefined) fastPaths.recordUse('pruning');
    if (kernel !== undefined) fastPaths.recordUse('kernels');
    if (kernel?.kernel.window !== undefined) fastPaths.recordUse('lag_kernels');
    if (kernel?.whole !== undefined) fastPaths.recordUse('two_phase_aggregation');
  }
  if (statement.kind === 'rows') {
    fastPaths.recordUse('direct_rows');
    if (statement.scan.top !== undefined) fastPaths.recordUse('top_rows');
  } else if (statement.kind === 'groups') {
    fastPaths.recordUse('direct_groups');
    const { scan, result } = statement;
    if (result.limit !== undefined && !nearBins(scan, result).next().done)
      fastPaths.recordUse('top_bins');
  }
}

function resultColumns({ unload, insertion, query }: PlannedQuery): readonly ResultColumn[] {
  if (insertion !== undefined) return insertColumns(insertion);
  return unload ? UNLOAD_COLUMNS : query.columns;
}

function filesTask(unload: Unload, { columns }: PlannedQuery['query']): FilesTask {
  return { unload, names: columns.map(({ name }) => name) };
}

export function tablesOf(
  { lookup, nowNanos: now }: PlannedQuery,
  { scans }: QueryPlan,
): readonly ScannedTable[] {
  return scans.map((scan) => new ScannedTable(scan, lookup, now));
}

/** Whether SQL would be faster at sorting this result, if it has many groups. */
function sortsMany({ order, limit, offset = 0n }: DirectResult): boolean {
  return order.length > 0 && (limit === undefined || limit + offset > DIRECT_SORT_ROWS_MAX);
}
