/**
 * A planned query as one SQL text for DuckDB.
 *
 * The text refers to each scan as `tile_scan(<scan>)`, with the number of its ScanPlan, which the
 * executor replaces by its own ids. The columns of a scan have the names that its plan gives them.
 * The columns of the result are named by position and hold values in physical form
 * (analyse/types.ts).
 */
import type { PlanContext, QueryPlan } from '../plan/api.ts';
import { RelationLowering } from './relation.ts';
import { checkText } from './text.ts';

/** Throws ValidationException for a query that is too deep or too large (text.ts). */
export function lowerQuery({ relation, outputs }: QueryPlan, context: PlanContext): string {
  return checkText(new RelationLowering(context).result(relation, outputs));
}
