/**
 * Splits a grouping, DISTINCT or a limited sort into two phases, for a query that workers share
 * (cuts.ts). Each worker runs the first phase on its own rows, and the second combines the results:
 *
 *     relation                first phase             second phase
 *     count(*), sum(x), …     partial aggregates      their combination (aggregate-divider.ts)
 *     DISTINCT                DISTINCT                DISTINCT
 *     sort LIMIT n OFFSET k   sort LIMIT n + k        sort LIMIT n OFFSET k
 */
import type { Relation } from '../../analyse/typed.ts';
import { AggregateDivider } from '../aggregate-divider.ts';
import { secondPhase } from '../divided-grouping.ts';
import { complete } from '../kernel-input.ts';
import { extended, type NewColumn } from '../new-expressions.ts';

/**
 * Returns the first and the second phase, or undefined if the relation cannot be split. `rows` is
 * the input of the second phase, and stands for the results of all first phases.
 */
export function phasesOf(
  relation: Relation,
  rows: Relation,
  newColumn: NewColumn,
): readonly [Relation, Relation] | undefined {
  if (relation.kind === 'distinct') return [relation, { ...relation, input: rows }];
  if (relation.kind === 'sort') {
    const { limit, offset = 0n, ...sort } = relation;
    if (limit === undefined || limit + offset >= 2n ** 32n) return undefined;
    return [
      { ...sort, limit: limit + offset },
      { ...relation, input: rows },
    ];
  }
  if (relation.kind !== 'aggregate') return undefined;
  const divider = dividerOfRows(newColumn);
  const results = complete(relation.aggregates.map((call) => divider.divide(call)));
  const sets = [relation.keys.map(({ id }) => id)];
  const partial = { ...relation, sets, aggregates: divider.within, groupings: [] };
  return results && [partial, extended(secondPhase(relation, rows, divider.above), results)];
}

/**
 * Returns a divider for a first phase that runs in SQL. SQL can evaluate any FILTER clause, so
 * nothing has to become a further key of the partial groups.
 */
export function dividerOfRows(newColumn: NewColumn): AggregateDivider {
  const groups = { read: () => undefined };
  return new AggregateDivider({ groups, isOfKernel: () => true, newColumn });
}
