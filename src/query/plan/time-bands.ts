/**
 * Finds out from the conditions of a join how far apart two times can be. Such a limit is a *band*.
 * For example, `b BETWEEN a - 5m AND a` says that `b - a` is between -5 minutes and 0.
 *
 * scan-plan.ts uses bands to turn a range on one time into a range on the other, which prunes the
 * other table. band-joins.ts uses them to make the join itself cheap, and normalize/nearest-rows.ts
 * to recognise a limit on the distance to the nearest row.
 */
import { narrowed, type TimeRange } from '../../operators/api.ts';
import { MIRRORED } from '../analyse/expressions/conditions.ts';
import type { Constants } from '../analyse/functions/overload.ts';
import type { ColumnId, Comparison, Expression } from '../analyse/typed.ts';
import {
  comparisonsOf,
  negated,
  plus,
  type TimeSum,
  timeSumOf,
} from './normalize/time-arithmetic.ts';
import { type SimplePredicate, timesWhere } from './predicate.ts';

/** Says that `from <= column - origin < until`, in nanoseconds. Either end may be absent. */
export interface TimeBand extends TimeRange {
  readonly column: ColumnId;
  readonly origin: ColumnId;
}

/**
 * Returns the bands that the conditions imply if all are true. Each is returned twice, once with
 * each of its two columns as the origin.
 */
export function bandsOf(
  conjuncts: readonly Expression[],
  constants: Constants,
): readonly TimeBand[] {
  const bands = new Map<string, TimeBand>();
  const add = (operator: Comparison, { added, subtracted, nanos }: TimeSum): void => {
    const range = timesWhere(operator, -nanos);
    if (added.length !== 1 || subtracted.length !== 1 || range === undefined) return;
    const [column, origin] = [added[0]!, subtracted[0]!].map((each) =>
      each.kind === 'column' ? each.column : undefined,
    );
    if (column === undefined || origin === undefined) return;
    const key = `${column} ${origin}`;
    bands.set(key, { column, origin, ...narrowed(bands.get(key) ?? {}, range) });
  };
  for (const [operator, left, right] of conjuncts.flatMap(comparisonsOf)) {
    const [a, b] = [timeSumOf(left, constants), timeSumOf(right, constants)];
    if (a === undefined || b === undefined) continue;
    add(operator, plus(a, negated(b)));
    add(MIRRORED[operator], plus(b, negated(a)));
  }
  return [...bands.values()];
}

/** Returns a range for the `column` of each band whose `origin` has a range in `predicates`. */
export function bandRanges(
  bands: readonly TimeBand[],
  predicates: readonly SimplePredicate[],
): readonly SimplePredicate[] {
  return bands.flatMap(({ column, origin, from, until }) =>
    predicates.flatMap((known): SimplePredicate | [] => {
      if (known.kind !== 'range' || known.column !== origin) return [];
      const range = {
        ...(from !== undefined && known.from !== undefined && { from: known.from + from }),
        ...(until !== undefined &&
          known.until !== undefined && { until: known.until + until - 1n }),
      };
      const ends = Object.values(range);
      const isValid = ends.length > 0 && ends.every((end) => BigInt.asIntN(64, end) === end);
      return isValid ? { kind: 'range', column, ...range } : [];
    }),
  );
}
