/**
 * Lowers the condition of an ASOF join, which compares columns of the left side with columns of the
 * right side. DuckDB would match NaN like a number, so it becomes NULL, which matches nothing.
 */
import { assert } from '../../base/assert.ts';
import { NAN } from '../analyse/functions/sql-text.ts';
import type { Expression } from '../analyse/typed.ts';
import { conjunctsOf } from '../plan/api.ts';

export function asofConditionText(
  condition: Expression,
  text: (operand: Expression) => string,
): string {
  const sideText = (side: Expression): string =>
    side.type.kind === 'double' ? `nullif(${text(side)}, ${NAN})` : text(side);
  const comparisons = conjunctsOf(condition).map((each) => {
    assert(each.kind === 'operation', 'an ASOF join has only comparisons');
    return each.operands.map(sideText).join(` ${each.operator} `);
  });
  return comparisons.join(' AND ');
}
