/**
 * Chooses the physical plan of a query from its logical plan and the statistics of its snapshot. It
 * changes nothing: the caller keeps what the plan needs, and fills the caches.
 *
 * Native operators come first, and SQL computes what they leave. If one gives up while it runs, the
 * plan is chosen again with `hasManyGroups`.
 */

import type { FastPaths } from '../../base/fast-paths.ts';
import { withRelations } from '../../base/sql-template.ts';
import { OBJECT_ROW_GROUP_ROWS } from '../../magnetic/api.ts';
import {
  type Aggregate,
  type BySeries,
  partitionsIn,
  passesAll,
  semiJoinsOf,
  type Thresholds,
} from '../../operators/api.ts';
import { lowerQuery, sortsAllRows, threadBytesOf } from '../lower/api.ts';
import {
  type DirectResult,
  type PlanContext,
  type PlannedPasses,
  planBySeries,
  type QueryPlan,
  sqlPlan,
  windowPasses,
  withBandJoins,
} from '../plan/api.ts';
import type { CatalogLookup } from '../resolve/catalog-lookup.ts';
import { type ChosenScan, ScanChoices, SqlInputs } from './choose/scan-choices.ts';
import type { Needs, Resources, Statistics } from './choose/statistics.ts';
import { readsNearBins } from './near-bins.ts';
import { inputsOf, type Operator, type PhysicalPlan, type Promql } from './physical-plan.ts';
import { withLocalExchanges } from './placement.ts';
import type { PlannedMetrics } from './plan-metrics.ts';
import { ScannedTable } from './scanned-table.ts';

export interface LogicalQuery extends PlanContext {
  readonly plan: QueryPlan;
  readonly lookup: CatalogLookup;
  /** Its reads by series, whose scans are also among those of the plan. */
  readonly metrics?: readonly PlannedMetrics[];
}

export interface Choice {
  readonly physical: PhysicalPlan;
  /** The logical plan without the kernels that do not run. */
  readonly logical: QueryPlan;
  readonly scans: ReadonlyMap<number, ChosenScan>;
  readonly needs: Needs;
  /** Bytes that the plan reads at most. */
  readonly bytes: number;
}

type Rooted = { readonly root: PhysicalPlan['root']; readonly logical: QueryPlan };

/**
 * `tables` are those of the plan's scans. Returns undefined if SQL needs rows for which other
 * members have sent only groups.
 */
export function choosePlan(
  query: LogicalQuery,
  tables: readonly ScannedTable[],
  statistics: Statistics,
  resources: Resources,
): Choice | undefined {
  const { plan, fastPaths } = query;
  const choices = new ScanChoices(statistics, resources, fastPaths);
  const chosen = chooseRoot(query, tables, choices, resources);
  if (chosen === undefined) return undefined;
  const { logical } = chosen;
  const root = withLocalExchanges(chosen.root, resources);
  if (root !== chosen.root) fastPaths.recordUse('parallel_scan');
  recordFastPaths(root, logical, fastPaths);
  const { scans, needs, bytes } = choices;
  const physical = { root, types: plan.outputs.map(({ type }) => type) };
  return { physical, logical, scans, needs, bytes };
}

export function tablesOf(
  { lookup, nowNanos }: LogicalQuery,
  { scans }: QueryPlan,
): readonly ScannedTable[] {
  return scans.map((scan) => new ScannedTable(scan, lookup, nowNanos));
}

function chooseRoot(
  query: LogicalQuery,
  tables: readonly ScannedTable[],
  choices: ScanChoices,
  resources: Resources,
): Rooted | undefined {
  const { plan: logical } = query;
  const { direct, directRows } = logical;
  const promql = query.metrics?.map((each) => promqlOf(each, query, choices, resources)) ?? [];
  if (promql[0] && !promql[0].task.rows) return { logical, root: promql[0] };
  const [first] = tables;
  const rows = directRows && first && choices.rows(first, directRows);
  if (rows) return { logical, root: { kind: 'output', result: directRows.result, input: rows } };
  const aggregates: Aggregate[] = [];
  for (const table of tables) {
    const aggregate = aggregateIn(table, tables, choices, direct);
    if (aggregate !== undefined) aggregates.push(aggregate);
  }
  const [input] = aggregates;
  if (direct && input && !(input.isWhole && sortsMany(direct, resources.thresholds)))
    return { logical, root: { kind: 'output', result: direct, input } };
  return sqlOver({ aggregates, promql }, query, choices, resources);
}

function aggregateIn(
  table: ScannedTable,
  tables: readonly ScannedTable[],
  choices: ScanChoices,
  direct: DirectResult | undefined,
): Aggregate | undefined {
  const { kernel } = table.plan;
  if (kernel === undefined || kernel.isSubquery) return undefined;
  const ids = semiJoinsOf(kernel.kernel).map(({ scan }) => scan);
  if (ids.length === 0) return choices.aggregate(table, direct);
  const subqueries = tables.filter(({ plan }) => ids.includes(plan.scan));
  return choices.joined(table, subqueries);
}

function sqlOver(
  { aggregates, promql }: { aggregates: readonly Aggregate[]; promql: readonly Promql[] },
  query: LogicalQuery,
  choices: ScanChoices,
  { thresholds, engineBytesMax }: Resources,
): Rooted | undefined {
  const all = aggregates.flatMap((each) => [each, ...(each.subqueries ?? [])]);
  const running = new Set(all.map(({ input }) => input.scanId));
  const logical = sqlPlan(query.plan, query, { running, exactScans: true });
  const tables = tablesOf(query, logical).filter(
    ({ plan }) => !(plan.kernel || plan.seriesFilters),
  );
  const { rest, ordered, unread } = withOrdered(logical, tables, query, choices);
  if (rest.direct && ordered[0])
    return { logical, root: { kind: 'output', result: rest.direct, input: ordered[0] } };
  const shape = { isSorted: sortsAllRows(rest), isLimited: takesFirstRows(rest) };
  const read = new SqlInputs();
  for (const table of unread) if (!choices.forSql(table, read, shape)) return undefined;
  for (const operator of ordered) read.addOrdered(operator);
  const banded = withBandJoins(rest, query, read.requestedRows);
  const passes = passesOf(banded, query, read.requestedRows, engineBytesMax);
  const text = withRelations(lowerQuery(banded, query, passes), read.relations);
  // Changing the number of the engine's threads would wait for a scan that is fetching objects.
  const isStreamed = read.operators.some((each) => 'streamedRows' in each);
  const isLarge = read.rows >= thresholds.largeSqlRowsMin || isStreamed;
  const threadBytes = threadBytesOf(logical, read.rewrittenRows) + read.rowGroupBytes;
  const inputs = [...aggregates, ...read.operators, ...promql];
  return { logical, root: { kind: 'sql', text, inputs, isLarge, threadBytes } };
}

/** Chooses the ordered operators. Returns them with the plan and the tables that are left for SQL. */
function withOrdered(
  logical: QueryPlan,
  tables: readonly ScannedTable[],
  query: LogicalQuery,
  choices: ScanChoices,
) {
  const ordered: BySeries[] = [];
  const unread = new Map(tables.map((table) => [table.plan.scan, table]));
  const rest = planBySeries(logical, query, (planned) => {
    const own = partitionsIn(planned.tree).map(({ input }) => unread.get(input.scan.scan));
    if (!own.every((table) => table !== undefined)) return false;
    const operator = own.some(({ plan }) => plan.lastRows)
      ? undefined
      : choices.bySeries(planned, own);
    if (operator === undefined) return false;
    for (const { plan } of own) unread.delete(plan.scan);
    recordOrdered(operator.input, query.fastPaths);
    ordered.push(operator);
    return true;
  });
  return { rest, ordered, unread: unread.values() };
}

function recordOrdered(operator: Operator, fastPaths: FastPaths): void {
  if (operator.kind === 'window') fastPaths.recordUse('series_windows');
  if (operator.kind === 'asof-join') fastPaths.recordUse('series_joins');
  for (const input of inputsOf(operator)) recordOrdered(input, fastPaths);
}

function promqlOf(
  planned: PlannedMetrics,
  { lookup, nowNanos, metrics = [] }: LogicalQuery,
  choices: ScanChoices,
  { engineBytesMax }: Resources,
): Promql {
  const scans = planned.scans.map((own) =>
    own.map(({ plan, mapping }) => ({
      ...mapping,
      ...choices.series(new ScannedTable(plan, lookup, nowNanos)),
    })),
  );
  const bytesMax = engineBytesMax && engineBytesMax / metrics.length;
  return { kind: 'promql', task: { ...planned, scans, bytesMax } };
}

/** Returns the windows that are too large for the engine to compute at once. */
function passesOf(
  { relation }: QueryPlan,
  { fastPaths }: LogicalQuery,
  rows: ReadonlyMap<number, number>,
  engineBytesMax: number | undefined,
): PlannedPasses | undefined {
  if (engineBytesMax === undefined || !fastPaths.allows('window_passes')) return undefined;
  const passes = windowPasses(relation, { engineBytesMax, rows });
  if (passes.size > 0) fastPaths.recordUse('window_passes');
  return passes;
}

/**
 * Whether the statement is a small LIMIT without an order, above a scan without further conditions.
 */
function takesFirstRows({ relation }: QueryPlan): boolean {
  let hasLimit = false;
  let at = relation;
  for (; at.kind === 'project' || at.kind === 'extend' || at.kind === 'sort'; at = at.input) {
    if (at.kind === 'sort' && at.keys.length > 0) hasLimit = false;
    else hasLimit ||= at.kind === 'sort' && (at.limit ?? Infinity) <= OBJECT_ROW_GROUP_ROWS;
  }
  return hasLimit && at.kind === 'scan';
}

/** Whether SQL would be faster at sorting this result, if it has many groups. */
function sortsMany({ order, limit, offset = 0n }: DirectResult, thresholds: Thresholds): boolean {
  return order.length > 0 && (limit === undefined || limit + offset > thresholds.directSortRowsMax);
}

/** Records the fast paths that the logical plan has proposed and that the operators do take. */
function recordFastPaths(root: Rooted['root'], { scans }: QueryPlan, fastPaths: FastPaths): void {
  for (const { pruning, kernel } of scans) {
    if (!passesAll(pruning)) fastPaths.recordUse('pruning');
    if (kernel !== undefined) fastPaths.recordUse('kernels');
    if (kernel?.isJoined) fastPaths.recordUse('lookup_joins');
    if (kernel?.whole !== undefined) fastPaths.recordUse('two_phase_aggregation');
  }
  if (root.kind !== 'output') return;
  const { input, result } = root;
  if (input.kind === 'scan') {
    fastPaths.recordUse('direct_rows');
    if (input.top !== undefined) fastPaths.recordUse('top_rows');
  } else {
    fastPaths.recordUse('direct_groups');
    if (input.kind === 'aggregate' && readsNearBins(input, result)) fastPaths.recordUse('top_bins');
  }
}
