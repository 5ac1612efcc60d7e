/**
 * ASOF JOIN, which joins each left row with the nearest right row that satisfies the condition.
 *
 * The condition must be equalities and one inequality between the two sides. Operands that are
 * expressions become columns of their side, so that later stages see only comparisons of columns.
 *
 * Of several appended rows with the nearest time, the nearest is the last to arrive if the join
 * looks back, and the first if it looks ahead. The others are removed from the right side.
 */
import { assertDefined } from '../../../base/assert.ts';
import type * as ast from '../../parse/ast.ts';
import type { Analysis } from '../analysis.ts';
import { conjunction, literal } from '../build.ts';
import { type AnalysedRelation, columnExpression } from '../environment.ts';
import { analysisError } from '../errors.ts';
import { conjunctsOf, isComparison, MIRRORED } from '../expressions/conditions.ts';
import { operation } from '../expressions/operators.ts';
import { isCorrelated } from '../expressions/outer-columns.ts';
import { overloadsOf } from '../functions/registry.ts';
import { usesAny } from '../tree.ts';
import type { Comparison, ComputedColumn, Expression, Relation, SortKey } from '../typed.ts';
import { BIGINT, displayType, innerTypes } from '../types.ts';
import { arrivalKey, arrivalOf } from './arrival-order.ts';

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
  const compared = [...equalities, ...inequalities].map(({ operator, operands }) => ({
    operator,
    columns: operands.map(asColumn),
  }));
  const ofColumns = compared.map(({ operator, columns }) => operation(operator, columns, at));
  const rightColumns = compared.map(({ columns }) => columns[1]!);
  const candidates = extended(right.relation, additions[1]);
  const { operator, operands } = inequalities[0]!;
  const arrival = arrivalOf(operands[1]!, right.fields);
  const order = arrival && arrivalKey(arrival, operator === '>' || operator === '>=');
  const relation: Relation = {
    kind: 'join',
    type: node.type === 'left' ? 'left' : 'inner',
    left: extended(left.relation, additions[0]),
    right: order ? firstOfEachKey(candidates, rightColumns, order, sides) : candidates,
    condition: conjunction(ofColumns) as Expression,
    lateral: false,
    asof: true,
  };
  if (isCorrelated(relation, sides)) {
    throw analysisError(at, 'ASOF JOIN cannot refer to columns of an enclosing query');
  }
  return { relation, fields: [...left.fields, ...right.fields] };
}

/** Keeps the first row in `order` of those with equal keys. plan/by-series recognises this form. */
function firstOfEachKey(
  input: Relation,
  keys: readonly Expression[],
  order: SortKey,
  { node, analysis }: Sides,
): Relation {
  const column = analysis.column(BIGINT);
  const overload = assertDefined(overloadsOf('row_number')[0], 'row_number()');
  const call = { column, overload, arguments: [], distinct: false, ignoreNulls: false };
  return {
    kind: 'filter',
    input: { kind: 'window', input, calls: [{ ...call, partitionBy: keys, orderBy: [order] }] },
    condition: operation('=', [columnExpression(column), literal(1n, BIGINT)], node.at),
  };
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
