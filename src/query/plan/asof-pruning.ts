/**
 * Finds the predicates that may prune the right side of an ASOF join.
 *
 * Removing a right row can make another one the nearest, so most predicates must not be pushed to
 * that side. Two kinds are safe, because they change no match of a left row that is needed:
 *
 *     on the right column of an equality      removes all candidates of a key, or none
 *     on the left column of the inequality    `l.t >= r.t` and `l.t < x` imply `r.t < x`
 */
import type { Expression } from '../analyse/typed.ts';
import { conjunctsOf, type SimplePredicate } from './predicate.ts';

/** `predicates` hold for the rows that are needed, and include those implied by equalities. */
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
