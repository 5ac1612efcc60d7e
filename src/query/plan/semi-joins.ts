/**
 * Recognises a grouping that a kernel could compute but for conditions `string IN (sub-query)`. Each
 * sub-query becomes a kernel of its own, whose groups are its distinct strings:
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

export function joinedKernel(relation: Relation, context: PlanContext): JoinedKernel | undefined {
  const grouping = context.fastPaths.allows('semi_joins') ? groupingOf(relation) : undefined;
  const input = grouping && KernelInput.of(grouping.input);
  if (grouping === undefined || input === undefined) return undefined;
  const joins = input.conditions.flatMap((condition) => joinOf(condition, input, context) ?? []);
  if (joins.length === 0) return undefined;
  const others = without(grouping.input, new Set(joins.map(({ condition }) => condition)));
  // The other conditions are evaluated first, so they must not rely on the join as a guard.
  const planned = kernelOf({ ...grouping, input: others }, context, false);
  if (planned === undefined) return undefined;
  const rowFilters = [...planned.kernel.rowFilters, ...joins.map(({ filter }) => filter)];
  return {
    kernel: { ...planned, kernel: { ...planned.kernel, rowFilters }, relation },
    subqueries: joins.map(({ subquery }) => subquery),
  };
}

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
