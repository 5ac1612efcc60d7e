/** Splits a grouping, DISTINCT or a limited sort into a phase for each part, and a final one. */
import type { Relation } from '../../analyse/typed.ts';
import { AggregateDivider } from '../aggregate-divider.ts';
import { secondPhase } from '../divided-grouping.ts';
import { complete } from '../kernel-input.ts';
import { extended, type NewColumn } from '../new-expressions.ts';

/** Returns what each part computes of the relation, and what then combines their `rows`. */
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

/** Its partial aggregates are for SQL, which can evaluate any filter. */
export function dividerOfRows(newColumn: NewColumn): AggregateDivider {
  const groups = { read: () => undefined };
  return new AggregateDivider({ groups, isOfKernel: () => true, newColumn });
}
