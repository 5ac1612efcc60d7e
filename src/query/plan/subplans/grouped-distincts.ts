/**
 * Rewrites an aggregation with DISTINCT aggregates into two groupings, so that workers can share it
 * (cuts.ts). Distinct counts of different workers cannot be added up, but a grouping by the counted
 * value can be computed in parts and merged:
 *
 *     aggregate [site]  count(DISTINCT x), sum(y)        aggregate [site]  count(v), sum(s)
 *                                                  ──►     aggregate [site, v]  s := sum(y)
 *                                                            extend v := x
 */
import { structuralKey } from '../../analyse/structural-key.ts';
import type { AggregateCall, Relation } from '../../analyse/typed.ts';
import { secondPhase } from '../divided-grouping.ts';
import { complete } from '../kernel-input.ts';
import { columnOf, extended, type NewColumn } from '../new-expressions.ts';
import { dividerOfRows } from './phases.ts';

/**
 * Returns undefined unless the relation is a grouping whose DISTINCT aggregates all have the same
 * argument, and whose other aggregates can be split into two phases.
 */
export function groupedDistincts(relation: Relation, newColumn: NewColumn): Relation | undefined {
  if (relation.kind !== 'aggregate' || relation.sets.length > 1) return undefined;
  const calls = relation.aggregates.filter(({ distinct }) => distinct);
  const expression = calls[0]?.arguments[0];
  if (expression === undefined) return undefined;
  const isOfValue = ({ arguments: [first, second], filter, orderBy }: AggregateCall) =>
    first &&
    !(second || filter || orderBy[0]) &&
    structuralKey(first) === structuralKey(expression);
  if (!calls.every(isOfValue)) return undefined;
  const divider = dividerOfRows(newColumn);
  const others = relation.aggregates.filter(({ distinct }) => !distinct);
  const results = complete(others.map((call) => divider.divide(call)));
  if (results === undefined) return undefined;
  const column = newColumn(expression.type);
  const keys = [...relation.keys, column];
  const values: Relation = {
    kind: 'aggregate',
    input: extended(relation.input, [{ column, expression }]),
    keys,
    sets: [keys.map(({ id }) => id)],
    aggregates: divider.within,
    groupings: [],
  };
  const ofValues = calls.map((call) => ({
    ...call,
    distinct: false,
    arguments: [columnOf(column)],
  }));
  return extended(secondPhase(relation, values, [...ofValues, ...divider.above]), results);
}
