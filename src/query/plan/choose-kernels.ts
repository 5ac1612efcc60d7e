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

import { valueKeysOf } from '../../operators/api.ts';
import { mapInputs } from '../analyse/tree.ts';
import type { Expression, Relation, ScanId } from '../analyse/typed.ts';
import { dividedGrouping } from './divided-grouping.ts';
import { kernelOf, type PlannedKernel } from './kernel-rule.ts';
import type { NewColumn } from './new-expressions.ts';
import type { PlanContext } from './plan-context.ts';
import { joinedKernel } from './semi-joins.ts';

export interface ChosenKernel extends PlannedKernel {
  /** The relation that takes the place of the replaced one. */
  readonly replacement: Relation;
  /** The replaced relation, if it covers more than the kernel's own relation. */
  readonly whole?: Relation;
  /** Present if only a semi-join of another kernel reads its groups. It replaces nothing. */
  readonly isSubquery?: true;
}

export type Kernels = ReadonlyMap<ScanId, ChosenKernel>;

/** `newColumn` allocates columns that do not occur in the statement. */
export function chooseKernels(
  relation: Relation,
  context: PlanContext,
  newColumn: NewColumn,
): { readonly relation: Relation; readonly kernels: Kernels } {
  const kernels = new Map<ScanId, ChosenKernel>();
  if (!context.fastPaths.allows('kernels')) return { relation, kernels };
  const replaced = (whole: Relation): Relation => {
    const planned = kernelOf(whole, context);
    // A key that has one value in each series and bin need not be computed for each row.
    const possible = costOf(planned) > 0 ? dividedGrouping(whole, context, newColumn) : undefined;
    const divided = costOf(possible?.kernel) < costOf(planned) ? possible : undefined;
    const joined = planned || divided ? undefined : joinedKernel(whole, context);
    const kernel = divided?.kernel ?? planned ?? joined?.kernel;
    if (kernel === undefined) return mapInputs(whole, replaced);
    const { scan, table } = kernel.input.scan;
    // A repeated sub-query, such as the value of NULLIF, is planned only once.
    const known = kernels.get(scan);
    if (known !== undefined) return known.replacement;
    const groups: Relation = { kind: 'scan', scan, table, columns: [] };
    const replacement = divided?.above(groups) ?? groups;
    kernels.set(scan, { ...kernel, replacement, ...(divided && { whole }) });
    for (const each of joined?.subqueries ?? [])
      kernels.set(each.input.scan.scan, { ...each, replacement: each.relation, isSubquery: true });
    return replacement;
  };
  return { relation: replaced(relation), kernels };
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
