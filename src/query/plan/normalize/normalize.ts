/**
 * Rewrites a query into one standard form. It is the first step of plan-query.ts. Each later rule
 * then has to recognise only that form, and the speed of a query does not depend on how it is
 * spelled.
 *
 *     a WITH clause with a single use          is inlined (inline-ctes.ts)
 *     date_add(), date_diff() and the like     become `time <= t + interval` (time-arithmetic.ts)
 *     a sub-query for the latest earlier row   becomes an ASOF join (nearest-rows.ts)
 *     a grouping by an integer key             groups by its stored text (grouped-keys.ts)
 *
 * Each step returns the same object if it changes nothing, so `!==` tells whether any has applied.
 */
import type { Relation } from '../../analyse/typed.ts';
import type { NewColumn } from '../new-expressions.ts';
import type { PlanContext } from '../plan-context.ts';
import { withGroupedTexts } from './grouped-keys.ts';
import { withInlinedCtes } from './inline-ctes.ts';
import { withAsofJoins } from './nearest-rows.ts';
import { withStandardTimes } from './time-arithmetic.ts';

export function normalized(query: Relation, context: PlanContext, newColumn: NewColumn): Relation {
  if (!context.fastPaths.allows('normalization')) return query;
  const timed = withStandardTimes(withInlinedCtes(query), context);
  const relation = withGroupedTexts(withAsofJoins(timed, context, newColumn), newColumn);
  if (relation !== query) context.fastPaths.recordUse('normalization');
  return relation;
}
