/**
 * ASOF JOIN, which joins each left row with the nearest right row that satisfies the condition.
 *
 * The condition must be equalities and one inequality between the two sides. Operands that are
 * expressions become columns of their side, so that later stages see only comparisons of columns.
 */
import type * as ast from '../parse/ast.ts';
import type { Analysis } from './analysis.ts';
import { conjunction } from './build.ts';
import { conjunctsOf, isComparison, MIRRORED } from './conditions.ts';
import { type AnalysedRelation, columnExpression } from './environment.ts';
import { analysisError } from './errors.ts';
import { operation } from './operators.ts';
import { isCorrelated } from './outer-columns.ts';
import { usesAny } from './tree.ts';
import type { Comparison, ComputedColumn, Expression, Relation } from './typed.ts';
import { displayType, innerTypes } from './types.ts';

interface Sides {
  readonly node: ast.Join;
  readonly left: AnalysedRelation;
  readonly right: AnalysedRelation;
  readonly lateral: boolean;
  readonly analysis: Analysis;
}

export function asofJoin(sides: Sides, condition: Expression): AnalysedRelation {
  const { node, left, right, analysis } = sides;
  const at = node.criteria?.at ?? node.at;
  if (sides.lateral) throw analysisError(at, 'ASOF JOIN cannot be used with UNNEST or LATERAL');
  const comparisons = conjunctsOf(condition).map((each) => oriented(each, sides, at));
  const equalities = comparisons.filter(({ operator }) => operator === '=');
  const inequalities = comparisons.filter(({ operator }) => operator !== '=');
  if (inequalities.length !== 1) {
    const text = 'ASOF JOIN requires exactly one inequality, such as a.time >= b.time';
    throw analysisError(at, `${text}, but the condition has ${inequalities.length}`);
  }
  const additions: readonly [ComputedColumn[], ComputedColumn[]] = [[], []];
  const asColumn = (expression: Expression, side: number): Expression => {
    if (expression.kind === 'column') return expression;
    const column = analysis.column(expression.type);
    additions[side]?.push({ column, expression });
    return columnExpression(column);
  };
  const ofColumns = [...equalities, ...inequalities].map(({ operator, operands }) =>
    operation(operator, operands.map(asColumn), at),
  );
  const relation: Relation = {
    kind: 'join',
    type: node.type === 'left' ? 'left' : 'inner',
    left: extended(left.relation, additions[0]),
    right: extended(right.relation, additions[1]),
    condition: conjunction(ofColumns) as Expression,
    lateral: false,
    asof: true,
  };
  if (isCorrelated(relation, sides)) {
    throw analysisError(at, 'ASOF JOIN cannot refer to columns of an enclosing query');
  }
  return { relation, fields: [...left.fields, ...right.fields] };
}

/** Returns a comparison between the two sides, with the operand of the left side first. */
function oriented(
  condition: Expression,
  { left, right }: Sides,
  at: ast.Position,
): { readonly operator: Comparison; readonly operands: readonly Expression[] } {
  if (condition.kind === 'operation') {
    const { operator, operands } = condition;
    const sides = [left, right].map(({ fields }) => new Set(fields.map(({ column }) => column.id)));
    const [first, second] = operands.map((operand) => {
      const used = sides.filter((columns) => usesAny(operand, columns));
      return used.length === 1 ? used[0] : undefined;
    });
    if (isComparison(operator) && operator !== '<>' && first && second && first !== second) {
      const nested = operands.find(({ type }) => innerTypes(type).length > 0);
      if (nested) {
        throw analysisError(
          at,
          `ASOF JOIN cannot compare values of type ${displayType(nested.type)}`,
        );
      }
      if (first === sides[0]) return { operator, operands };
      return { operator: MIRRORED[operator], operands: operands.toReversed() };
    }
  }
  throw analysisError(
    at,
    'Each condition of ASOF JOIN must compare the left side with the right side by =, <, <=, > or >=. ' +
      'Move other conditions to WHERE or into a sub-query',
  );
}

function extended(input: Relation, additions: readonly ComputedColumn[]): Relation {
  return additions.length === 0 ? input : { kind: 'extend', input, additions };
}
