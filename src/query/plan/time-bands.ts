/**
 * Finds out from the conditions of a join how far apart two times can be. For example,
 * `b BETWEEN a - 5m AND a` gives the *band* from -5 minutes to 0 for `b - a`. Bands let the range of
 * one time prune the other table, and make the join itself cheap (band-joins.ts).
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

/** `column - origin` is within the range. */
export interface TimeBand extends TimeRange {
  readonly column: ColumnId;
  readonly origin: ColumnId;
}

/** Returns the bands that the conjuncts imply, each from the view of both its columns. */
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

/** Returns the ranges that follow from those of the bands' origins. */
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
