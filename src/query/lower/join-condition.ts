/**
 * Lowers the condition of a join.
 *
 * DuckDB chooses the algorithm by the comparisons between the two sides: a hash join for an
 * equality, and otherwise a range join (IEJoin) for two inequalities. All other conjuncts are
 * tested for the pairs that the algorithm finds. Two kinds of conjunct are therefore written in a
 * form that DuckDB can only test for pairs, which leaves it the same algorithm:
 *
 *   - Conjuncts that must not be evaluated for the rows of one side alone (evaluation-order.ts).
 *   - In an outer join, all comparisons but the equalities and the first two inequalities. If
 *     DuckDB 2.0.0 has a third comparison and any other conjunct in a range join, it marks the
 *     wrong rows as matched, and so pads the wrong rows with NULL.
 */

import { isRandom } from '../analyse/expressions/random-operands.ts';
import { sql } from '../analyse/functions/define.ts';
import { NAN } from '../analyse/functions/sql-text.ts';
import { anyWithin, columnsMadeIn, isConstant, mapOperands, subqueryOf } from '../analyse/tree.ts';
import type { ColumnId, Expression, Relation, RelationOf } from '../analyse/typed.ts';
import { conjunctsOf, operationOf } from '../plan/api.ts';
import { columnsIn, type EvaluationOrder, opaqueText } from './evaluation-order.ts';

type Join = RelationOf<'join'>;

export function joinConditionText(
  join: Join,
  order: EvaluationOrder,
  text: (expression: Expression) => string,
): string {
  if (join.condition === undefined) return 'true';
  const sides = new Sides(join);
  const all = conjunctsOf(join.condition);
  const driving = sides.driving(all, [], order);
  // The pinned conjuncts get a copy of one that refers to both sides, so DuckDB cannot move them to
  // one.
  const anchor = all.find((each) => sides.spans(each) && isRepeatable(each) && isEarly(each));
  function isEarly(conjunct: Expression): boolean {
    return driving.includes(conjunct) || !order.pinsCondition(conjunct, all.length > 1);
  }
  const pinned = anchor === undefined ? [] : all.filter((each) => !isEarly(each));
  const early = all.filter((each) => !pinned.includes(each));
  const { shown, hidden } =
    join.type === 'inner' ? { shown: early, hidden: [] } : withTwoRanges(early, sides);
  const textsOf = (conjuncts: readonly Expression[]) => conjuncts.map(asJoinCondition).map(text);
  const texts = textsOf(shown);
  if (anchor !== undefined && pinned.length > 0)
    texts.push(opaqueText(textsOf([...hidden, anchor]), opaqueText(textsOf(pinned))));
  else if (hidden.length > 0) texts.push(opaqueText(textsOf(hidden)));
  return texts.length === 1 ? texts[0]! : `(${texts.join(' AND ')})`;
}

/**
 * Returns the conjuncts of a filter without which a join below it, as in `FROM a, b WHERE …`, would
 * compare all pairs of rows.
 */
export function joiningConjuncts(
  conjuncts: readonly Expression[],
  input: Relation,
  order: EvaluationOrder,
): readonly Expression[] {
  if (input.kind === 'filter' || input.kind === 'project' || input.kind === 'extend')
    return joiningConjuncts(conjuncts, input.input, order);
  if (input.kind !== 'join') return [];
  const own = input.condition ? conjunctsOf(input.condition) : [];
  const driving = input.lateral ? [] : new Sides(input).driving(conjuncts, own, order);
  const below = [input.left, input.right].flatMap((side) =>
    joiningConjuncts(conjuncts, side, order),
  );
  return [...driving, ...below];
}

/** Tells which sides of a join an expression refers to. */
class Sides {
  readonly #sides: readonly ReadonlySet<ColumnId>[];

  constructor({ left, right }: Join) {
    this.#sides = [columnsMadeIn(left), columnsMadeIn(right)];
  }

  /**
   * Whether the expression may refer to both sides. The tree does not tell on which side the
   * columns are that an operator outside DuckDB computes, so they count for either.
   */
  spans(expression: Expression): boolean {
    const columns = columnsIn(expression);
    const isOneSided = this.#sides.some((side) => columns.every((column) => side.has(column)));
    return columns.length > 1 && !isOneSided;
  }

  /** Whether the conjunct may compare a value of one side with a value of the other. */
  compares(conjunct: Expression, operators: RegExp): boolean {
    if (conjunct.kind !== 'operation' || !operators.test(conjunct.operator)) return false;
    const isMixed = (operand: Expression) =>
      this.#sides.every((side) => columnsIn(operand).some((column) => side.has(column)));
    return (
      this.spans(conjunct) && !conjunct.operands.some((each) => isConstant(each) || isMixed(each))
    );
  }

  isEquality(conjunct: Expression): boolean {
    return conjunct.kind === 'not'
      ? this.compares(conjunct.value, /^is distinct from$/)
      : this.compares(conjunct, /^=$/);
  }

  isInequality(conjunct: Expression): boolean {
    return this.compares(conjunct, /^[<>]=?$/);
  }

  /**
   * Returns the conjuncts that the algorithm needs even if they would be pinned: the comparisons
   * between the sides, unless one of the conjuncts or the `others` is an equality that is not
   * pinned.
   */
  driving(conjuncts: readonly Expression[], others: readonly Expression[], order: EvaluationOrder) {
    const isKey = (each: Expression) => this.isEquality(each) && !order.pinsCondition(each, true);
    const isComparison = (each: Expression) => this.isEquality(each) || this.isInequality(each);
    if (conjuncts.some(isKey) || others.some(isKey)) return [];
    return conjuncts.filter((each) => boundsOf(each).some(isComparison));
  }
}

/** If there are two inequalities, hides all further conjuncts over both sides except equalities. */
function withTwoRanges(conjuncts: readonly Expression[], sides: Sides) {
  const parts = conjuncts.flatMap(boundsOf);
  const ranges = parts.filter((each) => sides.isInequality(each)).slice(0, 2);
  const hidden = parts.filter(
    (each) => sides.spans(each) && !sides.isEquality(each) && !ranges.includes(each),
  );
  if (ranges.length < 2 || hidden.length === 0) return { shown: conjuncts, hidden: [] };
  return { shown: parts.filter((each) => !hidden.includes(each)), hidden };
}

/** Returns the two comparisons of BETWEEN, and any other conjunct as it is. */
function boundsOf(conjunct: Expression): readonly Expression[] {
  if (conjunct.kind !== 'between') return [conjunct];
  const { value, low, high } = conjunct;
  return [operationOf('>=', value, low), operationOf('>=', high, value)];
}

function isRepeatable(conjunct: Expression): boolean {
  return !isRandom(conjunct) && !anyWithin(conjunct, (each) => subqueryOf(each) !== undefined);
}

/**
 * Returns the condition of a join with plain comparisons of doubles, in which NaN is NULL. With the
 * usual call of isnan() beside a comparison, DuckDB would try all pairs of rows for an outer join.
 */
export function asJoinCondition(condition: Expression): Expression {
  if (condition.kind === 'and') return mapOperands(condition, asJoinCondition);
  if (condition.kind !== 'operation' || condition.operands[0]?.type.kind !== 'double')
    return condition;
  const { operator, overload } = condition;
  if (!/^(=|[<>]=?)$/.test(operator)) return condition;
  const lower = sql(
    (sides) => `(${sides.map((x) => `nullif(${x}, ${NAN})`).join(` ${operator} `)})`,
  );
  return { ...condition, overload: { ...overload, lower } };
}
