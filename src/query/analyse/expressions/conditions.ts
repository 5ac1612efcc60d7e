/** Takes conditions apart into their conjuncts and comparisons. */
import type { Comparison, Expression } from '../typed.ts';

/** The operands of nested ANDs. */
export function conjunctsOf(expression: Expression): readonly Expression[] {
  return expression.kind === 'and' ? expression.operands.flatMap(conjunctsOf) : [expression];
}

/** A comparison of an expression with a constant. */
export interface Compared {
  readonly operator: Comparison;
  readonly value: Expression;
  readonly constant: Expression;
}

/** Returns the condition as a conjunction of comparisons with constants, if it is one. */
export function comparisonsIn(
  condition: Expression,
  isConstant: (side: Expression) => boolean,
): readonly Compared[] | undefined {
  if (condition.kind === 'between') {
    const { value, low, high } = condition;
    return [
      { operator: '>=', value, constant: low },
      { operator: '<=', value, constant: high },
    ];
  }
  if (condition.kind !== 'operation' || !isComparison(condition.operator)) return undefined;
  const [left, right] = condition.operands;
  if (!left || !right || isConstant(left) === isConstant(right)) return undefined;
  const { operator } = condition;
  return isConstant(left)
    ? [{ operator: MIRRORED[operator], value: right, constant: left }]
    : [{ operator, value: left, constant: right }];
}

/** The operator that gives the same result if the operands are swapped. */
export const MIRRORED: Readonly<Record<Comparison, Comparison>> = {
  '=': '=',
  '<>': '<>',
  '<': '>',
  '<=': '>=',
  '>': '<',
  '>=': '<=',
};

export function isComparison(operator: string): operator is Comparison {
  return operator in MIRRORED;
}
