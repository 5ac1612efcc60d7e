/**
 * Lowers a planned query to one SQL statement for DuckDB.
 *
 * The result is a template with a slot for each scan, which has the number of its ScanPlan. A
 * scan's columns have the names given in its plan. Result columns are named by position and hold
 * values in physical form (analyse/types.ts).
 */
import { type SqlTemplate, sqlTemplate } from '../../base/text/sql-template.ts';
import type { PlanContext, PlannedPasses, QueryPlan } from '../plan/api.ts';
import { EvaluationOrder } from './evaluation-order.ts';
import { RelationLowering } from './relation.ts';
import { checkText } from './text.ts';

export { isLargeJoin, sortsAllRows, threadBytesOf } from './memory-estimates.ts';
/** @public */
export { NATIVE_STRING_FUNCTIONS } from './native-strings.ts';
export { spooledValue, spoolFile, writeSpooled } from './spool-file.ts';

/** Throws ValidationException for a query that is too deep or too large (text.ts). */
export function lowerQuery(
  { relation, outputs }: QueryPlan,
  context: PlanContext,
  passes?: PlannedPasses,
): SqlTemplate {
  const lowering = new RelationLowering(context, new EvaluationOrder(relation, context), passes);
  return sqlTemplate(checkText(lowering.result(relation, outputs)));
}
