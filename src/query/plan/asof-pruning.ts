/**
 * Finds the predicates that scan-plan.ts may push down to the right side of an ASOF join, which
 * matches each left row with the right row that is nearest in time. A predicate is a range or a
 * list of values for one column, by which a scan skips rows (predicate.ts).
 *
 * Removing a right row can make another one the nearest, so most predicates must not be pushed to
 * that side. Two kinds are safe, because they change no match of a left row that is needed:
 *
 *     on the right column of an equality      removes all candidates of a key, or none
 *     on the left column of the inequality    `l.t >= r.t` and `l.t < x` imply `r.t < x`
 */
import type { Expression } from '../analyse/typed.ts';
import { conjunctsOf, type SimplePredicate } from './predicate.ts';

/**
 * Returns the predicates for the right side. `predicates` are those that hold for the needed rows
 * of the join, including the ones that its equalities imply. In each comparison of `condition`, the
 * first operand belongs to the left side.
 */
export function candidatePredicates(
  condition: Expression,
  predicates: readonly SimplePredicate[],
): readonly SimplePredicate[] {
  return conjunctsOf(condition).flatMap((comparison) => {
    if (comparison.kind !== 'operation') return [];
    const { operator, operands } = comparison;
    const [left, right] = operands;
    if (left?.kind !== 'column' || right?.kind !== 'column') return [];
    if (operator === '=') return predicates.filter(({ column }) => column === right.column);
    return predicates.flatMap((each): readonly SimplePredicate[] => {
      if (each.kind !== 'range' || each.column !== left.column) return [];
      const end = operator === '>' || operator === '>=' ? 'until' : 'from';
      const nanos = each[end];
      return nanos === undefined ? [] : [{ kind: 'range', column: right.column, [end]: nanos }];
    });
  });
}
