/**
 * Lowers a planned query to one SQL string for DuckDB.
 *
 * The SQL refers to each scan as `tile_scan(<scan>)`, with the number of its ScanPlan, which the
 * executor replaces with its own ids. A scan's columns have the names given in its plan. Result
 * columns are named by position and hold values in physical form (analyse/types.ts).
 */
import type { PlanContext, QueryPlan } from '../plan/api.ts';
import { RelationLowering } from './relation.ts';
import { checkText } from './text.ts';

/** Throws ValidationException for a query that is too deep or too large (text.ts). */
export function lowerQuery({ relation, outputs }: QueryPlan, context: PlanContext): string {
  return checkText(new RelationLowering(context).result(relation, outputs));
}
