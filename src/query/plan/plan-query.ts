/**
 * The entry point of the logical planner. It turns an analysed query into a plan: the query's tree
 * of relations after all rewrites, and a description of what each scan must read.
 * execute/prepare/plan-statement.ts calls it, and physical/ then chooses how the plan runs.
 *
 * planQuery() takes these steps:
 *
 *     1. bring equivalent spellings into one form       normalize/, typed-keys.ts
 *     2. remove unused columns                          trim.ts
 *     3. push conditions down to the scans              scan-plan.ts
 *     4. keep whole time series out of joins            point-interpolation.ts
 *     5. replace aggregations with kernels              choose-kernels.ts
 *     6. see whether the result needs DuckDB at all     direct.ts
 *
 * A kernel is a loop that filters and aggregates the rows of a scan without DuckDB. Whether one
 * runs depends on the data, so the physical planner decides that. It then calls sqlPlan() for the
 * part of the query that is left to DuckDB.
 */

import { runSteps, type Steps } from '../../base/concurrency/steps.ts';
import { isTopByTime } from '../../operators/api.ts';
import type { AnalysedQuery } from '../analyse/api.ts';
import { conjunction } from '../analyse/build.ts';
import type { Column, Expression, Relation, RelationOf, ScanId } from '../analyse/typed.ts';
import { chooseKernels, withoutKernels } from './choose-kernels.ts';
import { type DirectResult, type DirectRows, directResult, directRows } from './direct.ts';
import { earlyFilters, readFilters } from './kernel-filter.ts';
import { KernelInput } from './kernel-input.ts';
import type { NewColumn } from './new-expressions.ts';
import { scansOfNewestRanks } from './newest-ranks.ts';
import { normalized } from './normalize/normalize.ts';
import type { PlanContext } from './plan-context.ts';
import { withPointInterpolation } from './point-interpolation.ts';
import { conjunctsOf, undecided } from './predicate.ts';
import { planScan, pushDown, type ScanPlan, scanColumns, scansOf } from './scan-plan.ts';
import { trim } from './trim.ts';
import { withTextKeys } from './typed-keys.ts';

export interface QueryPlan {
  readonly relation: Relation;
  /** The result's columns, in order. A column may occur twice. */
  readonly outputs: readonly Column[];
  readonly scans: readonly ScanPlan[];
  /** The highest id of a column. */
  readonly lastColumn: number;
  /** Present if the result can be made from the groups of the plan's only kernel, without SQL. */
  readonly direct?: DirectResult;
  /** Present if the result can be made from the rows of the plan's only scan, without SQL. */
  readonly directRows?: DirectRows;
  /**
   * Present if the plan comes from the plan cache. Its relations then still hold the constants of
   * an earlier statement, and this function replaces those with the current statement's.
   */
  readonly rewrite?: (expression: Expression) => Expression;
}

type Query = Pick<AnalysedQuery, 'relation' | 'lastColumn'> & {
  readonly columns: readonly { readonly column: Column }[];
};

export function planQuery(query: Query, context: PlanContext): QueryPlan {
  return runSteps(planQueryInSteps(query, context));
}

/**
 * Like planQuery(), but yields between steps, so that a long statement does not block the thread.
 */
export function* planQueryInSteps(query: Query, context: PlanContext): Steps<QueryPlan> {
  const outputs = query.columns.map((output) => output.column);
  let { lastColumn } = query;
  const newColumn: NewColumn = (type) => ({ id: ++lastColumn, type });
  const standard = normalized(query.relation, context, newColumn);
  const trimmed = trim(
    context.fastPaths.allows('pruning') ? withTextKeys(standard) : standard,
    outputs.map((column) => column.id),
  );
  const demands = pushDown(trimmed, context);
  yield;
  const joined = withPointInterpolation(trimmed, context, newColumn);
  const needed =
    joined === trimmed
      ? trimmed
      : trim(
          joined,
          outputs.map(({ id }) => id),
        );
  const { relation, kernels } = chooseKernels(needed, context, newColumn);
  yield;
  const direct = directResult(relation, outputs, { context, kernels });
  const scans = scansOf(trimmed).map((scan) => {
    const plan = planScan(scan, demands.get(scan.scan));
    const kernel = kernels.get(scan.scan);
    return kernel === undefined ? plan : { ...plan, kernel };
  });
  const rows = directRows(trimmed, outputs, { context, scans });
  return {
    relation,
    outputs,
    scans,
    lastColumn,
    ...(direct && { direct }),
    ...(rows && { directRows: rows }),
  };
}

/**
 * Returns the plan from which SQL is generated if only the kernels of the scans in `running` run.
 * The aggregations of all other kernels are restored, and their scans return rows.
 *
 * `exactScans` promises that each scan returns only the rows that match its pruning conditions.
 * Those conditions are then removed from the SQL.
 */
export function sqlPlan(
  { relation, outputs, scans, lastColumn, rewrite }: QueryPlan,
  context: PlanContext,
  options: { readonly running?: ReadonlySet<ScanId>; readonly exactScans?: boolean } = {},
): QueryPlan {
  const { running, exactScans = false } = options;
  const left = scans.flatMap(({ scan, kernel }) => (kernel && !running?.has(scan) ? kernel : []));
  const whole = withoutKernels(relation, left, rewrite);
  const needed = exactScans
    ? trim(
        whole,
        outputs.map(({ id }) => id),
        (filter) => undecidedCondition(filter, context),
      )
    : whole;
  const read = new Map(scansOf(needed).map((scan) => [scan.scan, scanColumns(scan)]));
  const ranked = exactScans ? scansOfNewestRanks(whole, context) : undefined;
  const plans = scans.map((plan): ScanPlan => {
    if (running?.has(plan.scan)) return plan;
    const { kernel: _, input, top, ...rows } = plan;
    // A scan may return just the first rows of a limited sort only if it evaluates all conditions
    // itself. Otherwise SQL could discard those rows, and need others.
    const isSearched = exactScans && input && top;
    const all = isSearched ? readFilters(input, context, isTopByTime(top)) : undefined;
    const mayFilter = input !== undefined && context.fastPaths.allows('scan_filters');
    const filters = all ?? (mayFilter ? earlyFilters(input, context) : undefined);
    const columns = read.get(plan.scan) ?? plan.columns;
    const narrowed = {
      ...rows,
      columns,
      ...(filters && { filters }),
      ...(all && { top }),
    };
    return ranked?.has(plan.scan) ? { ...narrowed, lastRows: true } : narrowed;
  });
  return { relation: needed, outputs, scans: plans, lastColumn };
}

/**
 * Applies a rewrite to the plan's tree, and removes the columns that are unused afterwards. Returns
 * the same plan if `rewrite` returns the same relation.
 */
export function rewritten(
  plan: QueryPlan,
  rewrite: (relation: Relation, newColumn: NewColumn) => Relation,
): QueryPlan {
  let { lastColumn } = plan;
  const whole = rewrite(plan.relation, (type) => ({ id: ++lastColumn, type }));
  const outputs = plan.outputs.map(({ id }) => id);
  return whole === plan.relation ? plan : { ...plan, relation: trim(whole, outputs), lastColumn };
}

/**
 * Returns the residual condition that the scan does not evaluate, or undefined if there is none.
 */
export function undecidedCondition(
  filter: RelationOf<'filter'>,
  context: PlanContext,
): Expression | undefined {
  const scan = KernelInput.of(filter)?.scan;
  if (scan === undefined) return filter.condition;
  return conjunction(undecided(conjunctsOf(filter.condition), scan, context));
}
