/**
 * Mutations change stored rows by replacing objects. This directory plans a mutation and writes the
 * new objects. A transaction commits them.
 */

export type { RowsChange } from './change-rows.ts';
export { dependentQueriesError } from './dependent-queries.ts';
export { planWithCompanions } from './plan/companion-changes.ts';
export type { Mutation } from './plan/plan-mutation.ts';
export {
  planReplacedFiles,
  planReplacement,
  planRollback,
  planUnusedMeasure,
} from './plan/plan-mutation.ts';
export type { RowTimes } from './plan/selected-rows.ts';
export { superseded } from './replacement.ts';
export type { Decision, TableMutationOptions } from './table-mutation.ts';
export { busyError, TableMutation } from './table-mutation.ts';
export { keptWritingError } from './type-change.ts';
