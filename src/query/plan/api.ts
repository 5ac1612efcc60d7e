/**
 * The planner as other folders use it: it derives from an analysed query what has to be read and
 * computed. All of it is pure.
 */
export type { DirectResult, DirectRows } from './direct.ts';
export { foldToNanos } from './fold.ts';
export type { PlannedKernel } from './kernel-rule.ts';
export type { PlanContext } from './plan-context.ts';
export { planQuery, type QueryPlan, sqlPlan } from './plan-query.ts';
export { conjunctsOf, isComparison } from './predicate.ts';
export {
  columnName,
  type DimensionEquality,
  type ScanColumnPlan,
  type ScanPlan,
} from './scan-plan.ts';
