/**
 * Replaces each relation that a kernel can compute with a scan, whose columns are the kernel's keys
 * and aggregates. The relations above it are unchanged.
 *
 *     sort                             sort
 *       filter n > 3          ──►        filter n > 3
 *         aggregate … n                    scan 1         (its plan has the kernel)
 *           scan 1
 *
 * Some aggregations run in two phases: a kernel computes partial groups, and SQL combines them into
 * the final groups (divided-grouping.ts). CTEs and sub-queries are treated in the same way.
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
  /** The replaced relation, if it covers more than the kernel's own relation. */
  readonly whole?: Relation;
  /** Present if only a semi-join of another kernel reads its groups. It replaces nothing. */
  readonly isSubquery?: true;
  /** Present if its groups are joined in place of its rows (lookup-joins.ts). */
  readonly isJoined?: true;
  /** Present if a HAVING clause, which SQL still evaluates, rules out all other groups. */
  readonly needed?: NeededGroups | undefined;
}

/** Each side of each join is tried, so the planning time grows with the square of their number. */
const JOINS_MAX = 8;

export type Kernels = ReadonlyMap<ScanId, ChosenKernel>;

/** `newColumn` allocates columns that do not occur in the statement. */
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
    // A key that has one value in each series and bin need not be computed for each row.
    const possible = costOf(planned) > 0 ? dividedGrouping(whole, context, newColumn) : undefined;
    const divided = costOf(possible?.kernel) < costOf(planned) ? possible : undefined;
    const joined = planned || divided ? undefined : joinedKernel(whole, context);
    const kernel = divided?.kernel ?? planned ?? joined?.kernel;
    if (kernel === undefined) return beforeJoins(whole) ?? mapInputs(whole, replaced);
    const { scan, table } = kernel.input.scan;
    // A repeated sub-query, such as the value of NULLIF, is planned only once.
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

/** A kernel that computes a key for each row costs more than others, and SQL costs most. */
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
