/**
 * Lowers the condition of an ASOF join, which compares columns of the left side with columns of the
 * right side.
 *
 * DuckDB 1.5 ignores NULLs only in the first comparison of such a join, and matches them like
 * values in the others. It also matches NaN. So the condition begins with an equality that holds
 * only if neither row has such a value.
 */
import { assert, assertDefined } from '../../base/assert.ts';
import type { Expression } from '../analyse/typed.ts';
import { conjunctsOf } from '../plan/api.ts';

export function asofConditionText(
  condition: Expression,
  text: (operand: Expression) => string,
): string {
  const comparisons = conjunctsOf(condition).map((each) => {
    assert(each.kind === 'operation', 'an ASOF join has only comparisons');
    return each;
  });
  const marker = (side: number): string => {
    const tests = comparisons.map(({ operands }) => {
      const operand = assertDefined(operands[side], 'an operand');
      const isDouble = operand.type.kind === 'double';
      return isDouble ? `NOT isnan(${text(operand)})` : `${text(operand)} IS NOT NULL`;
    });
    return `(CASE WHEN ${tests.join(' AND ')} THEN 0 ELSE ${side + 1} END)`;
  };
  const texts = comparisons.map(({ operator, operands }) =>
    operands.map(text).join(` ${operator} `),
  );
  return [`${marker(0)} = ${marker(1)}`, ...texts].join(' AND ');
}
