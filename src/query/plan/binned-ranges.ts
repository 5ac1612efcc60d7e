/**
 * Lets a condition on a time bin prune a scan. scan-plan.ts uses it to push a range on the computed
 * column `bin(time, 1h)` down to the column `time`. Both ends are rounded up to the start of a bin:
 *
 *     10:30 <= bin(time, 1h) < 12:30     ──►     11:00 <= time < 13:00
 */
import { larger } from '../../base/numbers/arithmetic.ts';
import { binCeiling, MONTH_MAX } from '../../base/time/bins.ts';
import { binnedColumn } from '../analyse/api.ts';
import type { RelationOf } from '../analyse/typed.ts';
import { fold } from './fold.ts';
import type { PlanContext } from './plan-context.ts';
import type { SimplePredicate } from './predicate.ts';

/** Returns the ranges on the relation's input that follow from ranges on the bins it computes. */
export function binnedRanges(
  relation: RelationOf<'project' | 'extend'>,
  predicates: readonly SimplePredicate[],
  context: PlanContext,
): readonly SimplePredicate[] {
  if (relation.kind === 'project') return [];
  return predicates.flatMap((predicate): readonly SimplePredicate[] => {
    if (predicate.kind !== 'range') return [];
    const bin = relation.additions.find(({ column }) => column.id === predicate.column)?.expression;
    const { time, grid } = (bin && binnedColumn(bin, (each) => fold(each, context))) ?? {};
    if (time === undefined || grid === undefined) return [];
    // An end near the limits of 64-bit timestamps is dropped, because rounding it might overflow.
    const reach = 4n * (grid.nanos + BigInt(grid.months) * MONTH_MAX) + MONTH_MAX;
    const [from, until] = [predicate.from, predicate.until].map((nanos) =>
      nanos !== undefined && larger(nanos, -nanos) + reach < 2n ** 63n ? nanos : undefined,
    );
    const roundedUp = (nanos: bigint): bigint => binCeiling(nanos, grid);
    const range = {
      ...(from !== undefined && { from: roundedUp(from) }),
      ...(until !== undefined && { until: roundedUp(until) }),
    };
    return [{ kind: 'range', column: time, ...range }];
  });
}
