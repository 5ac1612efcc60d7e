/**
 * Finds the aggregations of a query that a kernel can compute. A kernel is a loop that filters and
 * aggregates the rows of a scan without DuckDB. plan-query.ts calls this file.
 *
 * Each such aggregation is replaced with a scan that stands for the kernel's result: its keys and
 * aggregates. The relations above it are unchanged.
 *
 *     sort                             sort
 *       filter n > 3          ──►        filter n > 3
 *         aggregate … n                    scan 1         (its plan has the kernel)
 *           scan 1
 *
 * An aggregation can get a kernel in four ways. CTEs and sub-queries are searched as well.
 *
 *     kernel-rule.ts        the kernel computes the whole aggregation
 *     divided-grouping.ts   it computes partial groups, which SQL combines
 *     semi-joins.ts         it also tests `x IN (sub-query)`, with a kernel for the sub-query
 *     lookup-joins.ts       it computes partial groups, which SQL joins and then combines
 *
 * The physical planner may decide not to run a kernel. withoutKernels() then undoes the
 * replacement.
 */

import { type NeededGroups, valueKeysOf } from '../../operators/api.ts';
import { mapInputs } from '../analyse/tree.ts';
import type { Expression, Relation, ScanId } from '../analyse/typed.ts';
import { dividedGrouping } from './divided-grouping.ts';
import { groupingOf, kernelOf, type PlannedKernel } from './kernel-rule.ts';
import { liftedJoins } from './lookup-joins.ts';
import type { NewColumn } from './new-expressions.ts';
import type { PlanContext } from './plan-context.ts';
import { mergePredicates, predicatesOf } from './predicate.ts';
import { joinedKernel } from './semi-joins.ts';

export interface ChosenKernel extends PlannedKernel {
  /** The relation that takes the place of the replaced one. */
  readonly replacement: Relation;
  /**
   * For a two-phase aggregation, the original aggregation. `relation` is then only the first phase.
   */
  readonly whole?: Relation;
  /**
   * Present if the kernel computes the sub-query of another kernel's `IN` condition. It then
   * replaces no relation in the tree.
   */
  readonly isSubquery?: true;
  /** Present if a join reads its partial groups instead of the table's rows (lookup-joins.ts). */
  readonly isJoined?: true;
  /**
   * Present if a HAVING clause keeps only the groups with a value in some range. The kernel may
   * then omit the other groups. SQL still evaluates the clause.
   */
  readonly needed?: NeededGroups | undefined;
}

/**
 * The most joins below an aggregation that may be moved above its first phase. Each side of each
 * join is tried, so the planning time grows with the square of their number.
 */
const JOINS_MAX = 8;

export type Kernels = ReadonlyMap<ScanId, ChosenKernel>;

/**
 * Returns the rewritten tree, and the kernels by the id of their scan. `newColumn` allocates
 * columns that do not occur in the statement.
 */
export function chooseKernels(
  relation: Relation,
  context: PlanContext,
  newColumn: NewColumn,
): { readonly relation: Relation; readonly kernels: Kernels } {
  const kernels = new Map<ScanId, ChosenKernel>();
  if (!context.fastPaths.allows('kernels')) return { relation, kernels };
  const having = new Map<Relation, Expression>();
  const replaced = (whole: Relation): Relation => {
    if (whole.kind === 'filter') having.set(whole.input, whole.condition);
    const planned = kernelOf(whole, context);
    // Two phases are tried if there is no kernel, or if the kernel computes a key for each row.
    // They win if their kernel has fewer such keys.
    const possible = costOf(planned) > 0 ? dividedGrouping(whole, context, newColumn) : undefined;
    const divided = costOf(possible?.kernel) < costOf(planned) ? possible : undefined;
    const joined = planned || divided ? undefined : joinedKernel(whole, context);
    const kernel = divided?.kernel ?? planned ?? joined?.kernel;
    if (kernel === undefined) return beforeJoins(whole) ?? mapInputs(whole, replaced);
    const { scan, table } = kernel.input.scan;
    // The analyser repeats some sub-queries, such as the value of NULLIF. All copies have the same
    // scan, and get the same replacement.
    const known = kernels.get(scan);
    if (known !== undefined) return known.replacement;
    const groups: Relation = { kind: 'scan', scan, table, columns: [] };
    const replacement = divided?.above(groups) ?? groups;
    const condition = divided ? undefined : having.get(whole);
    const needed = condition && groupsPassing(condition, kernel, context);
    kernels.set(scan, {
      ...kernel,
      replacement,
      ...(divided && { whole }),
      ...(needed && { needed }),
    });
    for (const each of joined?.subqueries ?? [])
      kernels.set(each.input.scan.scan, { ...each, replacement: each.relation, isSubquery: true });
    return replacement;
  };
  // Tries to aggregate one input of the joins below a grouping before it is joined.
  const beforeJoins = (whole: Relation): Relation | undefined => {
    const grouping = context.fastPaths.allows('lookup_joins') ? groupingOf(whole) : undefined;
    if (grouping === undefined) return undefined;
    for (const { rows, joins, restored } of liftedJoins(grouping.input)) {
      if (joins.length === 0 || joins.length > JOINS_MAX) break;
      const divided = dividedGrouping({ ...grouping, input: rows }, context, newColumn, joins);
      if (divided === undefined) continue;
      const { scan, table } = divided.kernel.input.scan;
      if (kernels.has(scan)) return kernels.get(scan)!.replacement;
      const others = joins.map(({ other }) => replaced(other));
      const replacement = divided.above({ kind: 'scan', scan, table, columns: [] }, others);
      const original = { ...grouping, input: restored(others) };
      kernels.set(scan, { ...divided.kernel, replacement, whole: original, isJoined: true });
      return replacement;
    }
    return undefined;
  };
  return { relation: replaced(relation), kernels };
}

/** Returns the first range that a HAVING condition puts on a column of the kernel's result. */
function groupsPassing(
  condition: Expression,
  { columns }: PlannedKernel,
  context: PlanContext,
): NeededGroups | undefined {
  for (const predicate of mergePredicates(predicatesOf(condition, context))) {
    const column = columns.findIndex(({ id }) => id === predicate.column);
    if (column < 0 || predicate.kind !== 'range') continue;
    const { from = -Infinity, until = Infinity } = predicate;
    return { kind: 'range', column, least: Number(from), most: Number(until) };
  }
  return undefined;
}

/**
 * Ranks the alternatives by the number of keys that the kernel evaluates for each row, rather than
 * once for each series or bin. Having no kernel costs most.
 */
function costOf(planned: PlannedKernel | undefined): number {
  return planned === undefined ? Infinity : valueKeysOf(planned.kernel).length;
}

/**
 * Restores the relations that these kernels replaced. `rewrite`, if given, is applied to the
 * expressions along the way.
 */
export function withoutKernels(
  relation: Relation,
  kernels: readonly ChosenKernel[],
  rewrite?: (expression: Expression) => Expression,
): Relation {
  const wholes = new Map(kernels.map((each) => [each.replacement, each.whole ?? each.relation]));
  const rebuilt = (each: Relation): Relation =>
    mapInputs(wholes.get(each) ?? each, rebuilt, rewrite);
  return wholes.size > 0 || rewrite ? rebuilt(relation) : relation;
}
