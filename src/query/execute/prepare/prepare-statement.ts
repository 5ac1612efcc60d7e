/**
 * Prepares a statement for execution: plans it once, and then opens its scans.
 *
 *     planned ─► series looked up ─► table snapshot ─► scans opened
 *        ▲                                 │               ├─ kernels, where they can run
 *        └── a generation is gone, ────────┘               └─ SQL for all the rest
 *            or a table has changed
 *
 * A snapshot holds memory, so it is taken last and released when the statement ends.
 */

import type { LogIndex } from '../../../base/brand.ts';
import { ServiceError } from '../../../base/errors.ts';
import type { FastPaths } from '../../../base/fast-paths.ts';
import { DIRECT_SORT_ROWS_MAX, LARGE_SQL_ROWS_MIN } from '../../../base/limits/query.ts';
import { withRelations } from '../../../base/sql-template.ts';
import type { AccountCatalog } from '../../../catalog/api.ts';
import { nowNanos } from '../../../host/clock.ts';
import type { PinObject } from '../../../magnetic/api.ts';
import type { MetricsTask } from '../../../promql/api.ts';
import {
  type ClusterSnapshotDeps,
  type Fragment,
  isOutdated,
  type SnapshotReader,
  semiJoinsOf,
  type TableRead,
  type TableSnapshot,
  takeClusterSnapshot,
  takeLocalSnapshot,
  withAllManifests,
} from '../../../scan/api.ts';
import type { ResultColumn, Unload } from '../../analyse/api.ts';
import { lowerQuery, sortsAllRows, threadBytesOf } from '../../lower/api.ts';
import { ScannedTable } from '../../physical/scanned-table.ts';
import type { DirectResult } from '../../plan/api.ts';
import { type PlannedPasses, type QueryPlan, sqlPlan, windowPasses } from '../../plan/api.ts';
import type { Use } from '../../resolve/catalog-lookup.ts';
import { type FilesTask, UNLOAD_COLUMNS } from '../../results/files/files-task.ts';
import { insertColumns } from '../../statements/mutations/plan-mutation.ts';
import { nearBins, takeLocalFragments } from '../run/scan-placement.ts';
import type { Statement } from '../run/statement.ts';
import type { ScanReport } from './explain.ts';
import { explainLines, explainResult, unloadLines } from './explain.ts';
import { OpenScans } from './open-scans.ts';
import type { PlannedMetrics } from './plan-metrics.ts';
import {
  type AlterStatement,
  type ChangeStatement,
  type DefinitionStatement,
  type FixedStatement,
  type PlannedQuery,
  type PlanningDeps,
  type PlanningTimes,
  planStatement,
} from './plan-statement.ts';
import { dropAll, planLookups, type StatementLookups } from './scan-lookups.ts';
import type { ScanDeps } from './scan-sources.ts';

export interface StatementDeps extends Omit<PlanningDeps, 'memory'>, ScanDeps {
  readonly catalog: Pick<AccountCatalog, 'state' | 'position'>;
}

export type PreparedStatement =
  | FixedStatement
  | PreparedQuery
  | ChangeStatement
  | AlterStatement
  | DefinitionStatement;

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

/**
 * Thrown instead of waiting for series indexes. Pass the plan to prepareWithLookups(). It is not an
 * Error, because every lookup would pay for the stack trace.
 */
export class LookupsNeeded {
  readonly planned: PlannedQuery;

  constructor(planned: PlannedQuery) {
    this.planned = planned;
  }
}

/**
 * Prepares a statement in a process that has all hot rows. Throws ValidationException if the
 * statement is invalid, ManifestsNeeded, or LookupsNeeded.
 */
export function prepareStatement(sql: string, deps: StatementDeps): PreparedStatement {
  const planned = planStatement(sql, deps, nowNanos(deps.clock));
  if (planned.kind !== 'query') return planned;
  if (lookupsOf(planned, deps) !== undefined) throw new LookupsNeeded(planned);
  return takeLocalSnapshot(deps, (snapshot) => opened(planned, deps, snapshot));
}

/**
 * Like prepareStatement(), but reads series indexes first. Plans the statement unless `planned` is
 * given and still valid. Throws RunFailure if it is cancelled.
 */
export async function prepareWithLookups(
  sql: string,
  deps: StatementDeps,
  {
    planned,
    isCancelled,
  }: { readonly planned?: PlannedQuery | undefined; readonly isCancelled: () => boolean },
): Promise<PreparedStatement> {
  const current = (plan: PlannedQuery | undefined) =>
    plan && !readsOf(plan).some((read) => isOutdated(read, deps.catalog.state))
      ? plan
      : planStatement(sql, deps, nowNanos(deps.clock));
  const first = current(planned);
  if (first.kind !== 'query') return first;
  const start = lookupsOf(first, deps);
  const lookups = start && (await start(isCancelled));
  try {
    const next = lookups ? current(first) : first;
    if (next.kind !== 'query') return next;
    return takeLocalSnapshot(deps, (snapshot) => opened(next, deps, snapshot, lookups));
  } finally {
    dropAll(lookups);
  }
}

/**
 * Prepares a statement in a cluster, where other members may hold some of the hot rows. Plans it
 * unless `planned` is given, and again for each retry of the snapshot. Throws ValidationException,
 * or ServiceUnavailableException if some rows are currently unavailable.
 */
export async function prepareShared(
  sql: string,
  deps: StatementDeps,
  cluster: ClusterSnapshotDeps,
  planned?: PlannedQuery,
): Promise<PreparedStatement> {
  let unused = planned;
  let now: bigint | undefined;
  let lookups: StatementLookups | undefined;
  const plan = async (): Promise<SnapshotReader<PreparedStatement>> => {
    dropAll(lookups);
    lookups = undefined;
    now ??= nowNanos(deps.clock);
    const next = unused ?? planStatement(sql, deps, now);
    unused = undefined;
    // Other statements read no rows now, so their snapshot holds nothing.
    if (next.kind !== 'query') return { reads: [], open: () => next, tooManyRows };
    lookups = await lookupsOf(next, deps)?.(() => cluster.signal?.aborted === true);
    const open = (snapshot: TableSnapshot) => opened(next, deps, snapshot, lookups);
    return { reads: readsOf(next), open, tooManyRows };
  };
  try {
    return await takeClusterSnapshot(cluster, plan);
  } finally {
    dropAll(lookups);
  }
}

function lookupsOf(planned: PlannedQuery, deps: StatementDeps) {
  try {
    return planLookups(planned, deps);
  } catch (error) {
    const tiles = deps.magnetic.manifests.view(deps.catalog.state.tiles);
    throw withAllManifests(error, tiles, () => readsOf(planned));
  }
}

function readsOf(planned: PlannedQuery): readonly TableRead[] {
  const allowsGroups = planned.fastPaths.allows('remote_aggregation');
  const reads = tablesOf(planned, planned.plan).map((table) => table.read(allowsGroups));
  const [first, ...others] = reads;
  const { views } = planned.lookup;
  if (first === undefined || views.all.length === 0) return reads;
  return [{ ...first, isValidIn: (state) => views.areValidIn(state) }, ...others];
}

function tooManyRows(): ServiceError {
  return new ServiceError(
    'QueryExecutionException',
    'The query needs more recent rows of other processes than it may. Narrow its time range.',
  );
}

/** Returns undefined if SQL needs rows for which only aggregated groups were fetched. */
function opened(
  planned: PlannedQuery,
  deps: StatementDeps,
  snapshot: TableSnapshot,
  lookups?: StatementLookups,
): PreparedStatement | undefined {
  const startMs = deps.clock.elapsedMs();
  const { unload, query, explained, times, fastPaths } = planned;
  const { uses } = planned.lookup;
  const scans = new OpenScans(
    deps,
    snapshot,
    fastPaths,
    lookups?.planned === planned ? lookups.byScan : undefined,
  );
  let whole: ReturnType<typeof statementOf>;
  try {
    whole = statementOf(planned, scans);
  } catch (error) {
    throw withAllManifests(error, snapshot.tiles, () => readsOf(planned));
  }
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
  scans: OpenScans,
): { readonly statement: Statement; readonly plan: QueryPlan } | undefined {
  const { plan } = planned;
  const { direct, directRows } = plan;
  const types = plan.outputs.map(({ type }) => type);
  const metrics = planned.metrics?.map((each) => metricsTask(each, planned, scans));
  const [task] = metrics ?? [];
  if (task && !task.rows) return { plan, statement: { kind: 'metrics', types, task } };
  const tables = tablesOf(planned, plan);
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

function tablesOf(
  { lookup, nowNanos: now }: PlannedQuery,
  { scans }: QueryPlan,
): readonly ScannedTable[] {
  return scans.map((scan) => new ScannedTable(scan, lookup, now));
}

/** Whether SQL would be faster at sorting this result, if it has many groups. */
function sortsMany({ order, limit, offset = 0n }: DirectResult): boolean {
  return order.length > 0 && (limit === undefined || limit + offset > DIRECT_SORT_ROWS_MAX);
}
