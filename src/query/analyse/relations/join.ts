/**
 * Joins two analysed relations: ON, USING, and the columns of the result.
 *
 * USING merges a column of each side into one, which comes first and has no qualifier. Its value is
 * that of the left side, in a RIGHT join that of the right side, and in a FULL join that of the
 * side that has one. In an ASOF join, the last column of USING is compared by `>=`.
 */

import { assertNever } from '../../../base/assert.ts';
import type * as ast from '../../parse/ast.ts';
import type { Analysis } from '../analysis.ts';
import { coerce, conjunction } from '../build.ts';
import { type AnalysedRelation, columnExpression } from '../environment.ts';
import { analysisError } from '../errors.ts';
import { commonSuperType } from '../expressions/coercion.ts';
import { operation } from '../expressions/operators.ts';
import { type Field, resolveField, type Scope, sameName } from '../scope.ts';
import { anyWithin, subqueryOf } from '../tree.ts';
import type { ComputedColumn, Expression, Relation } from '../typed.ts';
import { BOOLEAN, TIMESTAMP } from '../types.ts';
import { arrivalOrNull } from './arrival-order.ts';
import { asofJoin } from './asof-join.ts';

export interface JoinOptions {
  readonly node: ast.Join;
  readonly left: AnalysedRelation;
  readonly right: AnalysedRelation;
  readonly lateral: boolean;
  readonly analysis: Analysis;
  /** The columns of enclosing queries. */
  readonly outer?: Scope;
}

export function join(
  options: JoinOptions,
  analyse: (node: ast.Expression) => Expression,
): AnalysedRelation {
  const { node } = options;
  const { criteria } = node;
  if (criteria === undefined) return plain(options, undefined);
  switch (criteria.kind) {
    case 'on':
      return (node.asof ? asofJoin : plain)(options, analyse(criteria.condition));
    case 'using':
      return using(options, criteria);
    case 'natural':
      throw analysisError(criteria.at, 'Natural join not supported');
    default:
      return assertNever(criteria, 'join criteria');
  }
}

function plain(options: JoinOptions, condition?: Expression): AnalysedRelation {
  const { node, left, right, lateral } = options;
  const isTrue = condition?.kind === 'literal' && condition.value === true;
  if (node.type === 'inner' && condition && holdsSubquery(condition)) {
    const conditions = condition.kind === 'and' ? condition.operands : [condition];
    const others = conjunction(conditions.filter((each) => !holdsSubquery(each)));
    const { relation, fields } = plain(options, others);
    const filtered = (input: Relation, each: Expression): Relation => ({
      kind: 'filter',
      input,
      condition: each,
    });
    return { relation: conditions.filter(holdsSubquery).reduce(filtered, relation), fields };
  }
  const relation: Relation = {
    kind: 'join',
    type: node.type === 'cross' ? 'inner' : node.type,
    left: left.relation,
    right: right.relation,
    lateral,
    ...(condition && !(isTrue && node.type === 'inner') && { condition }),
  };
  return { relation, fields: [...left.fields, ...right.fields] };
}

function using(options: JoinOptions, criteria: ast.JoinUsing): AnalysedRelation {
  const { analysis, node } = options;
  checkRepeats(criteria);
  const isAsof = node.asof === true;
  const pairs = criteria.columns.map(({ name, at }, index) => {
    const [a, b] = [side(options.left, name, at, 'left'), side(options.right, name, at, 'right')];
    const operator = isAsof && index === criteria.columns.length - 1 ? '>=' : '=';
    const equal = operation(operator, [columnExpression(a.column), columnExpression(b.column)], at);
    return { name, a, b, equal };
  });
  const condition = conjunction(pairs.map(({ equal }) => equal)) as Expression;
  const { relation, fields } = (isAsof ? asofJoin : plain)(options, condition);

  const additions: ComputedColumn[] = [];
  const merged = pairs.map(({ name, a, b }): Field => {
    if (node.type !== 'full') {
      const [own, other] = node.type === 'right' ? [b, a] : [a, b];
      const arrival = own.arrival ?? (isAsof ? undefined : other.arrival);
      return { ...own, name, qualifier: [], ...(arrival && { arrival }) };
    }
    const type = commonSuperType(a.column.type, b.column.type) ?? a.column.type;
    const values = [a, b].map((field) => coerce(columnExpression(field.column), type));
    const column = analysis.column(type);
    additions.push({ column, expression: { kind: 'coalesce', type, values } });
    if ((a.arrival ?? b.arrival) === undefined) return { name, qualifier: [], column };
    const arrival = analysis.column(TIMESTAMP);
    additions.push({ column: arrival, expression: arrivalOfEither(a, b) });
    return { name, qualifier: [], column, arrival };
  });
  const others = fields.filter(
    (field) => !criteria.columns.some(({ name }) => sameName(name, field.name ?? '')),
  );
  return {
    relation: additions.length === 0 ? relation : { kind: 'extend', input: relation, additions },
    fields: [...merged, ...others],
  };
}

/** The arrival of a merged column in a FULL join. That of the left side takes precedence. */
function arrivalOfEither(a: Field, b: Field): Expression {
  if (!(a.arrival && b.arrival)) return arrivalOrNull(a.arrival ? a : b);
  const when: Expression = { kind: 'is-null', type: BOOLEAN, value: columnExpression(a.column) };
  const branches = [{ when, result: arrivalOrNull(b) }];
  return { kind: 'case', type: TIMESTAMP, branches, otherwise: arrivalOrNull(a) };
}

function checkRepeats({ columns }: ast.JoinUsing): void {
  const repeated = columns.find(({ name }, at) =>
    columns.slice(0, at).some((other) => sameName(other.name, name)),
  );
  if (repeated === undefined) return;
  throw analysisError(repeated.at, `Column '${repeated.name}' appears multiple times in USING`);
}

function holdsSubquery(condition: Expression): boolean {
  return anyWithin(condition, (each) => subqueryOf(each) !== undefined);
}

function side(
  { fields }: AnalysedRelation,
  name: string,
  at: ast.Position,
  which: 'left' | 'right',
): Field {
  const field = resolveField({ fields }, [name], at);
  if (field) return field;
  throw analysisError(at, `Column '${name}' is missing from ${which} side of join`);
}
