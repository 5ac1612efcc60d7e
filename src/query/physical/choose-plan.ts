/**
 * The entry point of physical planning. choosePlan() turns the logical plan of a query into a tree
 * of operators (physical-plan.ts) for the data in one snapshot. query/execute/ calls it for each
 * statement. It changes nothing itself: the caller pins what the plan reads, and fills the caches.
 *
 * Tessera's own operators are preferred, and SQL (DuckDB) computes whatever they cannot. The first
 * of these that applies is chosen:
 *
 * 1. *Subplans*: other processes of the cluster each run SQL on some of the rows (subplans/).
 * 2. A PromQL query.
 * 3. Stored rows, returned without SQL.
 * 4. The groups of a *kernel* (a filter with a GROUP BY that runs in one pass), without SQL.
 * 5. SQL over such groups and over the rows of the other scans (choose/choose-sql.ts).
 *
 * placement.ts then divides large scans among local threads. An operator may *give up* at run time
 * if it exceeds a limit. The plan is then chosen again with `hasGivenUp`, and other processes take
 * part only through subplans.
 */

import type { FastPaths } from '../../base/fast-paths.ts';
import { type Aggregate, passesAll, semiJoinsOf, type Thresholds } from '../../operators/api.ts';
import type { DirectResult, QueryPlan } from '../plan/api.ts';
import { type Rooted, sqlOver } from './choose/choose-sql.ts';
import { type ChosenScan, ScanChoices } from './choose/scan-choices.ts';
import type { LogicalQuery, Needs, Resources, Statistics } from './choose/statistics.ts';
import { readsNearBins } from './near-bins.ts';
import type { PhysicalPlan, Promql } from './physical-plan.ts';
import { withLocalExchanges } from './placement.ts';
import type { PlannedMetrics } from './plan-metrics.ts';
import { ScannedTable } from './scanned-table.ts';
import { chooseSubplans } from './subplans/choose-subplans.ts';
import { sentSelection } from './subplans/promql-subplans.ts';
import { sharedByThreads } from './subplans/promql-threads.ts';
import type { Choosing } from './subplans/subplan.ts';

export interface Choice {
  readonly physical: PhysicalPlan;
  /** The logical plan without the kernels that do not run. */
  readonly logical: QueryPlan;
  /** What each scan reads, by scan id, for EXPLAIN and query insights. */
  readonly scans: ReadonlyMap<number, ChosenScan>;
  readonly needs: Needs;
  /** Bytes that the plan reads at most. */
  readonly bytes: number;
}

/**
 * `tables` has one entry for each scan of the plan. Returns undefined if SQL needs rows that other
 * members of the cluster have already aggregated into groups.
 */
export function choosePlan(
  query: LogicalQuery,
  tables: readonly ScannedTable[],
  statistics: Statistics,
  given: Resources,
): Choice | undefined {
  const { plan, fastPaths } = query;
  const resources = given.hasGivenUp ? withoutSharing(given) : given;
  const choices = new ScanChoices(statistics, resources, fastPaths);
  const choosing = { query, statistics, choices, resources };
  // `keySample` is present only if the query may have subplans. PromQL gets its own in promqlOf().
  const divided =
    statistics.keySample && !query.metrics?.length
      ? chooseSubplans(tables, { ...choosing, resources: given })
      : undefined;
  const chosen = divided ?? chooseRoot(tables, choosing);
  if (chosen === undefined || chosen === 'needs-rows') return undefined;
  const { logical } = chosen;
  const root = withLocalExchanges(chosen.root, resources);
  if (root !== chosen.root) fastPaths.recordUse('parallel_scan');
  recordFastPaths(root, logical, fastPaths);
  const { scans, needs, bytes } = choices;
  const physical = { root, types: plan.outputs.map(({ type }) => type) };
  return { physical, logical, scans, needs, bytes };
}

/** Returns the resources as if the cluster had no other processes. */
function withoutSharing({ sharing: _, ...resources }: Resources): Resources {
  return resources;
}

/** Chooses a plan whose root runs in this process: cases 2 to 5 above. */
function chooseRoot(tables: readonly ScannedTable[], choosing: Choosing): Rooted | undefined {
  const { query, choices, resources } = choosing;
  const { plan: logical } = query;
  const { direct, directRows } = logical;
  const promql = query.metrics?.map((each) => promqlOf(each, choosing)) ?? [];
  // A task has `rows` if it is a call of promql() whose result SQL reads.
  if (promql[0] && !promql[0].task.rows) return { logical, root: promql[0] };
  const [first] = tables;
  const rows = directRows && first && choices.rows(first, directRows);
  if (rows) return { logical, root: { kind: 'output', result: directRows.result, input: rows } };
  const aggregates: Aggregate[] = [];
  for (const table of query.fastPaths.allows('kernels') ? tables : []) {
    const aggregate = aggregateIn(table, tables, choices, direct);
    if (aggregate !== undefined) aggregates.push(aggregate);
  }
  const [input] = aggregates;
  if (
    direct &&
    input &&
    !(input.mode.kind === 'ordinals' && sortsMany(direct, resources.thresholds))
  )
    return { logical, root: { kind: 'output', result: direct, input } };
  return sqlOver({ aggregates, promql }, query, choices, resources);
}

/**
 * Returns the aggregate that runs the kernel of a scan, or undefined if SQL is to read its rows.
 * The kernel of an `IN (SELECT …)` sub-query runs as part of the aggregate that uses it.
 */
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

/** Chooses the scans of a PromQL query. Subplans may aggregate the series of a large selector. */
function promqlOf(planned: PlannedMetrics, choosing: Choosing): Promql {
  const { query, choices, resources } = choosing;
  const { lookup, nowNanos, metrics = [] } = query;
  const { engineBytesMax } = resources;
  const waitingBytesMax = resources.thresholds.waitingSampleBytesMax;
  const scans = planned.scans.map(
    (own, selector) =>
      sentSelection(planned, selector, choosing) ??
      own.map(({ plan, mapping }) => ({
        ...mapping,
        ...choices.series(new ScannedTable(plan, lookup, nowNanos)),
      })),
  );
  const bytesMax = engineBytesMax && engineBytesMax / metrics.length;
  const task = { ...planned, scans, bytesMax, waitingBytesMax };
  return { kind: 'promql', task: { ...task, scans: sharedByThreads(task, planned, choosing) } };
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
