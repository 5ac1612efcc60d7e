/**
 * Prepares a statement for execution: plans it once, and then opens its scans.
 *
 *     planned ─► remote hot rows are fetched ─► scans opened, all at the same point in time
 *        ▲                     │                                     ├─ kernels, where they can run
 *        └── a generation is gone: it was sealed,                    └─ SQL for all the rest
 *            or its table deleted
 *
 * Snapshots hold memory, so they are taken last and released when the statement ends.
 */

import { assertDefined } from '../../../base/assert.ts';
import { ServiceError } from '../../../base/errors.ts';
import type { FastPaths } from '../../../base/fast-paths.ts';
import { GATHER_TRIES_MAX } from '../../../base/limits/cluster.ts';
import { LARGE_SQL_ROWS_MIN } from '../../../base/limits/query.ts';
import { withRelations } from '../../../base/sql-template.ts';
import { nowNanos } from '../../../host/clock.ts';
import { type Fragment, RemoteRows } from '../../../scan/api.ts';
import type { ResultColumn, Unload } from '../../analyse/api.ts';
import { lowerQuery } from '../../lower/api.ts';
import { type QueryPlan, sqlPlan } from '../../plan/api.ts';
import { type LocalReaders, nearBins, takeLocalFragments } from '../run/scan-placement.ts';
import type { Statement } from '../run/statement.ts';
import { type FilesTask, UNLOAD_COLUMNS } from '../unload/files-task.ts';
import type { Use } from './catalog-lookup.ts';
import type { ScanReport } from './explain.ts';
import { explainLines, explainResult, unloadLines } from './explain.ts';
import { OpenScans, type ScanDeps } from './open-scans.ts';
import {
  type AlterStatement,
  type ChangeStatement,
  type FixedStatement,
  type PlannedQuery,
  type PlannedStatement,
  type PlanningDeps,
  type PlanningTimes,
  planStatement,
} from './plan-statement.ts';
import { type RemoteRowFetcher, requestedRowsOf } from './remote-row-fetcher.ts';
import { ScannedTable } from './scanned-table.ts';

export interface StatementDeps extends Omit<PlanningDeps, 'memory'>, ScanDeps {
  /** Query workers that read fragments in parallel. Without them, one thread reads everything. */
  readonly readers?: LocalReaders;
}

export type PreparedStatement = FixedStatement | PreparedQuery | ChangeStatement | AlterStatement;

export interface PreparedQuery {
  readonly kind: 'query';
  /** The plan, kept so that its scans can be reopened. */
  readonly planned: PlannedQuery;
  readonly columns: readonly ResultColumn[];
  /** The required permissions, which are checked again for each page. */
  readonly uses: readonly Use[];
  readonly statement: Statement;
  readonly bytesScanned: number;
  readonly reports: () => readonly ScanReport[];
  /** To be called before the statement runs, if its objects have to be copied or checked first. */
  readonly fetch: (() => Promise<void>) | undefined;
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
 * Prepares a statement in a process that has all hot rows. Without `planned` it is planned first.
 * Throws ValidationException if the statement is wrong.
 */
export function prepareStatement(
  sql: string,
  deps: StatementDeps,
  planned?: PlannedStatement,
): PreparedStatement {
  const next = planned ?? planStatement(sql, deps, nowNanos(deps.clock));
  return next.kind === 'query'
    ? assertDefined(opened(next, deps), 'a statement with its rows')
    : next;
}

/**
 * Prepares a statement in a cluster, where other members may hold some of the hot rows. Plans it
 * unless `planned` is given, and replans whenever a generation that it needs is gone. Throws
 * ValidationException, or ServiceUnavailableException if some rows are currently unavailable.
 */
export async function prepareShared(
  sql: string,
  deps: StatementDeps,
  elsewhere: RemoteRowFetcher,
  planned?: PlannedStatement,
): Promise<PreparedStatement> {
  const now = nowNanos(deps.clock);
  let next = planned;
  for (let tries = 0; tries < GATHER_TRIES_MAX; tries++) {
    next ??= planStatement(sql, deps, now);
    if (next.kind !== 'query') return next;
    const asRows = !next.fastPaths.allows('remote_aggregation');
    const prepared = await openShared(next, deps, { elsewhere, asRows });
    if (prepared !== undefined) return prepared;
    next = undefined;
  }
  const text = 'The rows are on the move. Retry the query.';
  throw new ServiceError('ServiceUnavailableException', text);
}

/**
 * Fetches the remote hot rows, or groups aggregated from them, and opens the scans. If the groups
 * turn out to be unusable, fetches the rows instead. Resolves with undefined if a generation is
 * gone.
 */
async function openShared(
  planned: PlannedQuery,
  deps: StatementDeps,
  { elsewhere, asRows }: { readonly elsewhere: RemoteRowFetcher; readonly asRows: boolean },
): Promise<PreparedStatement | undefined> {
  const remoteRows = new RemoteRows(deps.memory, asRows);
  let prepared: PreparedStatement | undefined;
  try {
    const tables = tablesOf(planned, planned.plan);
    let missing = elsewhere.missing(tables, remoteRows);
    while (missing.length > 0) {
      if (!(await elsewhere.bring(missing, remoteRows))) return undefined;
      missing = elsewhere.missing(tables, remoteRows);
    }
    // Nothing is awaited since the last missing(), so the snapshots have all rows that it found.
    const { tiles } = deps.catalog.state;
    const isOutdated = tables.some((table) =>
      remoteRows.hasOutdatedGroups(requestedRowsOf(table), tiles),
    );
    if (!isOutdated) prepared = opened(planned, { ...deps, remoteRows });
  } finally {
    if (prepared?.kind !== 'query') remoteRows.drop();
  }
  if (prepared === undefined) return await openShared(planned, deps, { elsewhere, asRows: true });
  return prepared.kind === 'query' ? endingWith(prepared, () => remoteRows.drop()) : prepared;
}

/** Returns undefined if SQL needs rows for which only aggregated groups were fetched. */
function opened(planned: PlannedQuery, deps: StatementDeps): PreparedStatement | undefined {
  const startMs = deps.clock.elapsedMs();
  const { unload, query, explained, times, fastPaths } = planned;
  const { uses } = planned.lookup;
  const scans = new OpenScans(deps, deps.catalog.state.tiles, fastPaths);
  let prepared: PreparedStatement | undefined;
  try {
    const whole = statementOf(planned, scans);
    if (whole === undefined) return undefined;
    const { statement, own } =
      deps.readers && fastPaths.allows('parallel_scan')
        ? takeLocalFragments(whole.statement, deps.readers)
        : { ...whole, own: [] };
    if (own.length > 0) fastPaths.recordUse('parallel_scan');
    recordFastPaths(statement, whole.plan, fastPaths);
    const lines = explained && [
      ...unloadLines(unload),
      ...explainLines(whole.plan, scans.reports(own), fastPaths),
    ];
    if (lines && explained === 'plan') return { kind: 'fixed', result: explainResult(lines), uses };
    const snapshot = deps.clock.elapsedMs() - startMs;
    prepared = {
      kind: 'query',
      planned,
      uses,
      columns: lines ? explainResult([]).columns : unload ? UNLOAD_COLUMNS : query.columns,
      statement: unload ? { ...statement, files: filesTask(unload, query) } : statement,
      ...(unload && { unloaded: { unload, columns: query.columns } }),
      bytesScanned: scans.bytes,
      reports: () => scans.reports(own),
      fetch: scans.pinObjects(),
      parts: scans.parts,
      localFragments: own,
      release: () => scans.release(),
      ...(lines && { analyzed: { lines, times: { ...times, snapshot } } }),
    };
    return prepared;
  } finally {
    if (prepared === undefined) scans.release();
  }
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
  const tables = tablesOf(planned, plan);
  const [first] = tables;
  const rows = directRows && first && scans.rows(first, directRows);
  if (rows)
    return { plan, statement: { kind: 'rows', types, scan: rows, result: directRows.result } };
  const groups = tables.flatMap((table) => (table.plan.kernel && scans.kernel(table)) ?? []);
  const [scan] = groups;
  if (direct && scan) return { plan, statement: { kind: 'groups', types, scan, result: direct } };
  const running = new Set(groups.map(({ scanId }) => scanId));
  const left = sqlPlan(plan, planned, { running, exactScans: true });
  for (const table of tablesOf(planned, left)) {
    if (table.plan.kernel === undefined && !scans.add(table)) return undefined;
  }
  const sql = withRelations(lowerQuery(left, planned), scans.relations);
  const isLarge = scans.sqlRows >= LARGE_SQL_ROWS_MIN;
  const tasks = [...groups, ...scans.tasks];
  return { plan: left, statement: { kind: 'sql', types, sql, scans: tasks, isLarge } };
}

/** Records the fast paths that the plan has chosen and that the statement does take. */
function recordFastPaths(statement: Statement, { scans }: QueryPlan, fastPaths: FastPaths): void {
  for (const { time, measureNames, dimensionEquals, kernel } of scans) {
    const predicate = time.from ?? time.until ?? measureNames ?? dimensionEquals[0];
    if (predicate !== undefined) fastPaths.recordUse('pruning');
    if (kernel !== undefined) fastPaths.recordUse('kernels');
    if (kernel?.kernel.window !== undefined) fastPaths.recordUse('lag_kernels');
    if (kernel?.whole !== undefined) fastPaths.recordUse('two_phase_aggregation');
  }
  if (statement.kind === 'rows') {
    fastPaths.recordUse('direct_rows');
    if (statement.scan.nearest !== undefined) fastPaths.recordUse('top_rows');
  } else if (statement.kind === 'groups') {
    fastPaths.recordUse('direct_groups');
    if (!nearBins(statement.scan, statement.result).next().done) fastPaths.recordUse('top_bins');
  }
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

function endingWith(prepared: PreparedQuery, end: () => void): PreparedQuery {
  const release = (): void => {
    prepared.release();
    end();
  };
  return { ...prepared, release };
}
