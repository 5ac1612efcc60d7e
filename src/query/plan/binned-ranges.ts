/** Translates a range on the start of a bin into the range of the times in those bins. */
import { floorTo } from '../../base/arithmetic.ts';
import { EPOCH_BIN } from '../analyse/functions/bin.ts';
import type { RelationOf } from '../analyse/typed.ts';
import { foldToNanos } from './fold.ts';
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
    if (bin?.kind !== 'call' || bin.overload.id !== EPOCH_BIN) return [];
    const [time, interval] = bin.arguments;
    if (time?.kind !== 'column') return [];
    const width = interval && foldToNanos(interval, context);
    if (width === undefined || width <= 0n) return [];
    const { from, until } = predicate;
    const roundedUp = (nanos: bigint): bigint => floorTo(nanos + width - 1n, width);
    const range = {
      ...(from !== undefined && { from: roundedUp(from) }),
      ...(until !== undefined && { until: roundedUp(until) }),
    };
    return [{ kind: 'range', column: time.column, ...range }];
  });
}
