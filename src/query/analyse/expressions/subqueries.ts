/** Queries inside expressions: scalar sub-queries, EXISTS, IN, and comparisons with ALL or ANY. */
import { assertDefined } from '../../../base/assert.ts';
import type * as ast from '../../parse/ast.ts';
import { coerce } from '../build.ts';
import {
  type AnalysedRelation,
  columnExpression,
  type Environment,
  subqueryScope,
} from '../environment.ts';
import { analysisError } from '../errors.ts';
import { operatorMismatchText } from '../functions/operators.ts';
import type { Column, Comparison, Expression, Subquery } from '../typed.ts';
import { BOOLEAN, hasTrait, rowOf, type SqlType, TIMESTAMP } from '../types.ts';
import { commonSuperType } from './coercion.ts';
import { instantOf } from './instants.ts';
import { isCorrelated } from './outer-columns.ts';

export function scalarQuery(node: ast.Subquery, env: Environment): Expression {
  rejectInLambda(node.at, env);
  const { relation, fields } = env.analyseQuery(node.query, subqueryScope(env));
  const [field] = fields;
  if (field === undefined || fields.length > 1) {
    const text = 'Multiple columns returned by subquery are not yet supported.';
    throw analysisError(node.at, `${text} Found ${fields.length}`);
  }
  const query = { relation, column: field.column };
  return { kind: 'scalar-subquery', type: field.column.type, query };
}

function rejectInLambda(at: ast.Position, { lambda }: Environment): void {
  if (lambda) throw analysisError(at, 'Lambda expression cannot contain subqueries');
}

export function existsQuery(node: ast.Subquery, env: Environment): Expression {
  rejectInLambda(node.at, env);
  const { relation, fields } = env.analyseQuery(node.query, subqueryScope(env));
  const { column } = assertDefined(fields[0], 'a column of EXISTS');
  return { kind: 'exists', type: BOOLEAN, query: { relation, column } };
}

interface Quantified {
  readonly operator: Comparison;
  readonly quantifier: 'all' | 'any';
  readonly query: ast.Query;
  readonly at: ast.Position;
}

/** `value operator ALL|ANY (query)`. A row is compared with all columns of the query. */
export function quantifiedQuery(node: Quantified, value: Expression, env: Environment): Expression {
  const { operator, quantifier, at } = node;
  rejectInLambda(at, env);
  const analysed = env.analyseQuery(node.query, subqueryScope(env));
  const single = singleColumn(analysed, value.type, env);
  const type = commonSuperType(value.type, single.column.type);
  const trait = operator === '=' || operator === '<>' ? 'comparable' : 'orderable';
  if (type === undefined || !hasTrait(type, trait)) {
    throw analysisError(at, operatorMismatchText(operator, [value.type, single.column.type]));
  }
  const compared = type.kind === 'timestamptz' ? TIMESTAMP : type;
  return {
    kind: 'quantified',
    type: BOOLEAN,
    operator,
    quantifier,
    value: coerce(instantOf(value), compared),
    query: coercedQuery(single, compared, env),
    isCorrelated: isCorrelated(analysed.relation, subqueryScope(env)),
  };
}

function singleColumn(
  { relation, fields }: AnalysedRelation,
  compared: SqlType,
  { analysis }: Environment,
): Subquery {
  const [field] = fields;
  const wantsRow = compared.kind === 'row' && field?.column.type.kind !== 'row';
  if (field && fields.length === 1 && !wantsRow) return { relation, column: field.column };
  const values = fields.map((each) => columnExpression(each.column));
  const type = rowOf(values.map((each) => ({ type: each.type })));
  const column = analysis.column(type);
  const additions = [{ column, expression: { kind: 'row' as const, type, values } }];
  return { relation: { kind: 'extend', input: relation, additions }, column };
}

function coercedQuery(query: Subquery, type: SqlType, { analysis }: Environment): Subquery {
  const expression = coerce(instantOf(columnExpression(query.column)), type);
  if (expression.kind === 'column') return query;
  const column: Column = analysis.column(type);
  const additions = [{ column, expression }];
  return { ...query, relation: { kind: 'extend', input: query.relation, additions }, column };
}
