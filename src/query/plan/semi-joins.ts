/**
 * Lets a kernel compute a grouping that has conditions of the form `string IN (sub-query)`, which
 * are semi-joins. A kernel is a loop that filters and aggregates the rows of a scan without DuckDB.
 * choose-kernels.ts tries this file if the grouping has no ordinary kernel.
 *
 * Each sub-query becomes a kernel of its own, whose groups are its distinct strings. The main
 * kernel gets a filter that looks for each row's string among them:
 *
 *     aggregate [service]  count(*)                         kernel 1   keys service
 *       filter visitor IN (SELECT visitor … WHERE …)  ──►              rows: visitor in scan 2
 *         scan 1                                            kernel 2   keys visitor
 *
 * A correlated sub-query has no kernel, because it names a column that its scan does not have.
 */
import { noOtherFields } from '../../base/fast-paths.ts';
import type { Expression, Relation } from '../analyse/typed.ts';
import { without } from './divided-grouping.ts';
import { KernelInput } from './kernel-input.ts';
import { groupingOf, kernelOf, type PlannedKernel } from './kernel-rule.ts';
import type { PlanContext } from './plan-context.ts';

export interface JoinedKernel {
  readonly kernel: PlannedKernel;
  readonly subqueries: readonly PlannedKernel[];
}

/** Returns undefined unless the relation is such a grouping, and kernels can compute all of it. */
export function joinedKernel(relation: Relation, context: PlanContext): JoinedKernel | undefined {
  const grouping = context.fastPaths.allows('semi_joins') ? groupingOf(relation) : undefined;
  const input = grouping && KernelInput.of(grouping.input);
  if (grouping === undefined || input === undefined) return undefined;
  const joins = input.conditions.flatMap((condition) => joinOf(condition, input, context) ?? []);
  if (joins.length === 0) return undefined;
  const others = without(grouping.input, new Set(joins.map(({ condition }) => condition)));
  // The kernel evaluates the other conditions before the IN, and so for rows that the IN might have
  // excluded. They must therefore not be able to fail.
  const planned = kernelOf({ ...grouping, input: others }, context, false);
  if (planned === undefined) return undefined;
  const rowFilters = [...planned.kernel.rowFilters, ...joins.map(({ filter }) => filter)];
  return {
    kernel: { ...planned, kernel: { ...planned.kernel, rowFilters }, relation },
    subqueries: joins.map(({ subquery }) => subquery),
  };
}

/** If the condition is `string IN (sub-query)`, returns its filter and the sub-query's kernel. */
function joinOf(condition: Expression, input: KernelInput, context: PlanContext) {
  if (condition.kind !== 'quantified') return undefined;
  const {
    kind: _kind,
    type: _type,
    operator,
    quantifier,
    value,
    query,
    isCorrelated: _correlated,
    ...rest
  } = condition;
  noOtherFields(rest);
  const column = input.sourceOf(value);
  if (operator !== '=' || quantifier !== 'any' || column?.type.kind !== 'varchar') return undefined;
  if (query.column.type.kind !== 'varchar') return undefined;
  const distinct = { kind: 'distinct', input: query.relation, columns: [query.column] } as const;
  const subquery = kernelOf(distinct, context, false);
  if (subquery === undefined) return undefined;
  const filter = { kind: 'in-scan', column, scan: subquery.input.scan.scan } as const;
  return { condition, filter, subquery };
}
