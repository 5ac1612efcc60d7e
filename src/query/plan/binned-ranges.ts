/** Translates a range on the start of a bin into the range of the times in those bins. */
import { larger } from '../../base/numbers/arithmetic.ts';
import { binCeiling, MONTH_MAX } from '../../base/time/bins.ts';
import { binnedColumn } from '../analyse/api.ts';
import type { RelationOf } from '../analyse/typed.ts';
import { fold } from './fold.ts';
import type { PlanContext } from './plan-context.ts';
import type { SimplePredicate } from './predicate.ts';

/** Returns the predicates on the relation's input that follow from those on its own bins. */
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
    // Near the ends of all time, the start of a bin may be no timestamp.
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
