/**
 * Lets conditions on an integer key use the optimisations for dimensions, such as pruning and
 * indexes. A *typed key* is a key column that is no string, such as `device_id bigint`. The table
 * stores it as text in a dimension, and the analyser puts a cast of that text above the scan. A
 * condition on the cast would prune nothing, so it is turned into one on the text:
 *
 *     device_id = 7                  ──►    text IN ('7')
 *     device_id BETWEEN 7 AND 9      ──►    the predicate "text is one of '7', '8', '9'"
 *
 * plan-query.ts applies the first rewrite, and scan-plan.ts derives the predicates.
 */

import { literal } from '../analyse/build.ts';
import { mapInputs, mapOperands } from '../analyse/tree.ts';
import type {
  ColumnId,
  ComputedColumn,
  Expression,
  Relation,
  RelationOf,
} from '../analyse/typed.ts';
import { VARCHAR } from '../analyse/types.ts';
import type { SimplePredicate } from './predicate.ts';

/** A range with up to this many integer keys is turned into a list of their texts. */
const RANGE_KEYS_MAX = 1000n;

/**
 * If the expression is the cast of a typed key other than a double, returns the dimension that
 * stores the key's text. Two rows have equal keys exactly if they have equal texts. Any other
 * expression is returned as it is.
 */
export function keyTextOf(expression: Expression): Expression {
  const isKey = expression.kind === 'cast' && expression.isKey && expression.type.kind !== 'double';
  return isKey ? expression.value : expression;
}

/** Returns the dimension from which the relation computes the integer key, if it does. */
function textOf(relation: Relation, key: ColumnId) {
  if (relation.kind !== 'extend') return undefined;
  const cast = relation.additions.find(({ column }) => column.id === key)?.expression;
  if (cast?.kind !== 'cast' || !cast.isKey || cast.type.kind !== 'bigint') return undefined;
  return cast.value.kind === 'column' ? cast.value : undefined;
}

/** Rewrites `=` and IN on integer keys, in the filters that lie directly above the keys' casts. */
export function withTextKeys(relation: Relation): Relation {
  if (relation.kind !== 'filter' || relation.input.kind !== 'extend')
    return mapInputs(relation, withTextKeys);
  const rewrite = (condition: Expression): Expression => {
    const { kind } = condition;
    if (kind === 'and' || kind === 'or' || kind === 'not') return mapOperands(condition, rewrite);
    const [key, ...options] = comparedIn(condition);
    const text = key?.kind === 'column' && textOf(relation.input, key.column);
    const values = text ? options.map((option) => option.kind === 'literal' && option.value) : [];
    if (!text || !values.every((value) => typeof value === 'bigint')) return condition;
    const texts = values.map((value) => literal(String(value), VARCHAR));
    return { kind: 'in-list', type: condition.type, value: text, options: texts };
  };
  const filter = { ...relation, condition: rewrite(relation.condition) };
  return mapInputs(filter, withTextKeys);
}

/** For `=` or IN, returns the tested value followed by those with which it is compared. */
function comparedIn(condition: Expression): readonly Expression[] {
  if (condition.kind === 'in-list') return [condition.value, ...condition.options];
  return condition.kind === 'operation' && condition.operator === '=' ? condition.operands : [];
}

/**
 * Translates predicates on the integer keys that the relation computes into predicates on their
 * texts. `predicates` is called only if the relation computes a typed key.
 */
export function keyTexts(
  relation: RelationOf<'project' | 'extend'>,
  predicates: () => readonly SimplePredicate[],
): readonly SimplePredicate[] {
  const isCast = ({ expression }: ComputedColumn) => keyTextOf(expression) !== expression;
  if (relation.kind !== 'extend' || !relation.additions.some(isCast)) return [];
  return predicates().flatMap((predicate): SimplePredicate | [] => {
    const column = textOf(relation, predicate.column)?.column;
    if (column === undefined) return [];
    if (predicate.kind === 'one-of') return { ...predicate, column };
    const { from, until } = predicate;
    if (from === undefined || until === undefined || until - from > RANGE_KEYS_MAX) return [];
    const length = Math.max(0, Number(until - from));
    const values = Array.from({ length }, (_, at) => String(from + BigInt(at)));
    return { kind: 'one-of', column, values };
  });
}
