/**
 * The public interface of the logical planner. From an analysed query, the planner derives which
 * columns and rows each scan must read, and which parts can be computed without DuckDB. It reads no
 * rows and does no I/O. Start with plan-query.ts. physical/ then decides how the plan runs on a
 * snapshot.
 */

export { BUCKET, withBandJoins } from './band-joins.ts';
export { type PlannedBySeries, planBySeries } from './by-series/plan-by-series.ts';
export type { DirectResult, DirectRows } from './direct.ts';
export { fold, foldToNanos } from './fold.ts';
export { type Probe, probeOf } from './join-keys.ts';
export { seriesFiltersOf } from './kernel-filter.ts';
export type { PlannedKernel } from './kernel-rule.ts';
export { columnOf, operationOf } from './new-expressions.ts';
export { partialBinOf } from './partial-bins.ts';
export { type Passes, type PlannedPasses, planPasses } from './passes.ts';
export type { PlanContext } from './plan-context.ts';
export { planQuery, planQueryInSteps, type QueryPlan, sqlPlan } from './plan-query.ts';
export { conjunctsOf, isComparison } from './predicate.ts';
export {
  columnName,
  listsDimensions,
  type ScanColumnPlan,
  type ScanPlan,
  scansOf,
} from './scan-plan.ts';
export {
  spoolSubqueries,
  timeBoundsOf,
  withTimeBounds,
} from './spooled-subqueries.ts';
export {
  type Cut,
  cutsOf,
  type KeyInterval,
  type Merge,
  partWithin,
  SENT_TYPES,
} from './subplans/cuts.ts';
