/**
 * Handles conditions with thousands of operands, which programs generate from lists. The time that
 * DuckDB takes to plan a chain of AND or OR grows with the square of its length.
 */
import { MUTATION_CONDITIONS_MAX, PLAN_CACHE_CONSTANTS_MAX } from '../../../base/limits/query.ts';
import { analysisError, type Location } from '../errors.ts';
import { operandsOf } from '../tree.ts';
import type { Expression } from '../typed.ts';
import { BOOLEAN } from '../types.ts';

/**
 * Returns the operands of a long OR as an IN list, if all compare the same string column with a
 * literal. Chains that are short enough for the plan cache keep their form.
 */
export function asInList(operands: readonly Expression[]): Expression | undefined {
  if (operands.length <= PLAN_CACHE_CONSTANTS_MAX) return undefined;
  let value: Extract<Expression, { kind: 'column' }> | undefined;
  const options: Expression[] = [];
  for (const operand of operands) {
    if (operand.kind !== 'operation' || operand.operator !== '=') return undefined;
    const [left, right] = operand.operands;
    if (left?.kind !== 'column' || left.type.kind !== 'varchar') return undefined;
    if (right?.kind !== 'literal' || typeof right.value !== 'string') return undefined;
    value ??= left;
    if (left.column !== value.column) return undefined;
    options.push(right);
  }
  return value && { kind: 'in-list', type: BOOLEAN, value, options };
}

/** Throws ValidationException if the condition of a statement that changes rows is too long. */
export function checkMutationCondition(condition: Expression, verb: string, at: Location): void {
  if (connectivesIn(condition) < MUTATION_CONDITIONS_MAX) return;
  throw analysisError(
    at,
    `${verb} cannot have more than ${MUTATION_CONDITIONS_MAX} conditions joined by AND and OR; ` +
      'use IN, or split the statement',
  );
}

function connectivesIn(expression: Expression): number {
  const operands = operandsOf(expression);
  let count = expression.kind === 'and' || expression.kind === 'or' ? operands.length - 1 : 0;
  for (const operand of operands) count += connectivesIn(operand);
  return count;
}
