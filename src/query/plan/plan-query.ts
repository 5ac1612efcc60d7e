/**
 * Plans an analysed query. A plan is the query's tree with unused parts removed, and a description
 * of what each scan must read.
 *
 *   planQuery()   chooses kernels where they fit, and decides whether the result needs SQL at all
 *   sqlPlan()     the remaining SQL plan, once it is known which of the kernels will run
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
  /** Present if the result is that of the plan's only kernel. */
  readonly direct?: DirectResult;
  /** Present if the result is raw rows of the plan's only scan. */
  readonly directRows?: DirectRows;
  /** Present if the relations hold another statement's constants. Substitutes this statement's. */
  readonly rewrite?: (expression: Expression) => Expression;
}

type Query = Pick<AnalysedQuery, 'relation' | 'lastColumn'> & {
  readonly columns: readonly { readonly column: Column }[];
};

export function planQuery(query: Query, context: PlanContext): QueryPlan {
  return runSteps(planQueryInSteps(query, context));
}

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
 * Returns the SQL plan for the case that only these kernels run; the others are replaced by row
 * scans. With `exactScans`, scans return only rows that match their plans, so SQL need not evaluate
 * those conditions again.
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
    // The first rows can be searched only if the scan evaluates all conditions.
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

/** Returns the plan with an equivalent relation, without the parts that this does not use. */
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
