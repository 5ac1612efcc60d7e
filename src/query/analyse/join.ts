/**
 * Joins two analysed relations: ON, USING, and the columns of the result.
 *
 * USING merges a column of each side into one, which comes first and has no qualifier. Its value is
 * that of the left side, in a RIGHT join that of the right side, and in a FULL join that of the
 * side that has one. In an ASOF join, the last column of USING is compared by `>=`.
 */

import { assertNever } from '../../base/assert.ts';
import type * as ast from '../parse/ast.ts';
import type { Analysis } from './analysis.ts';
import { asofJoin } from './asof-join.ts';
import { coerce, conjunction, literal } from './build.ts';
import { commonSuperType } from './coercion.ts';
import { type AnalysedRelation, columnExpression, type QueryScope } from './environment.ts';
import { analysisError } from './errors.ts';
import { operation } from './operators.ts';
import { isCorrelated, namedRelation } from './outer-columns.ts';
import { type Field, resolveField, type Scope, sameName } from './scope.ts';
import { anyWithin, mapOperands, subqueryOf, usesAny } from './tree.ts';
import type { Column, ColumnId, ComputedColumn, Cte, Expression, Relation } from './typed.ts';
import { BOOLEAN } from './types.ts';

export interface JoinOptions {
  readonly node: ast.Join;
  readonly left: AnalysedRelation;
  readonly right: AnalysedRelation;
  readonly lateral: boolean;
  readonly analysis: Analysis;
  /** The columns of enclosing queries. */
  readonly outer?: Scope;
}

interface Condition {
  readonly condition: Expression;
}

/** Analyses the condition over the fields of both sides. */
type ConditionOf = (left: AnalysedRelation, right: AnalysedRelation) => Expression;

export function join(
  options: JoinOptions,
  analyse: (node: ast.Expression, ...sides: Parameters<ConditionOf>) => Expression,
): AnalysedRelation {
  const { left, right, node } = options;
  const { criteria } = node;
  if (criteria === undefined) return plain(options, undefined);
  switch (criteria.kind) {
    case 'on': {
      const conditionOf: ConditionOf = (...sides) => analyse(criteria.condition, ...sides);
      const condition = conditionOf(left, right);
      if (node.asof) return asofJoin(options, condition);
      if (node.type === 'inner' || options.lateral) return plain(options, condition);
      return outerJoin(options, condition, conditionOf);
    }
    case 'using':
      return using(options, criteria);
    case 'natural':
      throw analysisError(criteria.at, 'Natural join not supported');
    default:
      return assertNever(criteria, 'join criteria');
  }
}

/** An outer join with an arbitrary condition. */
function outerJoin(
  options: JoinOptions,
  condition: Expression,
  conditionOf: ConditionOf,
): AnalysedRelation {
  const { node, analysis } = options;
  const hoisted = withoutSubqueries(options, condition);
  const joined = hoisted && plain(hoisted, hoisted.condition);
  if (node.type !== 'full') return joined ?? filteredSide(options, condition);
  if (joined && !isCorrelated(joined.relation, options)) return joined;
  analysis.repetitions.add(condition, 2, node.at);
  const leftJoin = (left: AnalysedRelation, right: AnalysedRelation) => {
    const sides = { ...options, left, right, node: { ...node, type: 'left' as const } };
    return outerJoin(sides, conditionOf(left, right), conditionOf);
  };
  return divided({ ...options, scope: options, leftJoin, condition: conditionOf });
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
  if (lateral && condition && !isTrue && node.type === 'left') {
    return filteredSide(options, condition);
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
  const pairsOf = (left: AnalysedRelation, right: AnalysedRelation) =>
    criteria.columns.map(({ name, at }, index) => {
      const [a, b] = [side(left, name, at, 'left'), side(right, name, at, 'right')];
      const operator = isAsof && index === criteria.columns.length - 1 ? '>=' : '=';
      const equal = operation(
        operator,
        [columnExpression(a.column), columnExpression(b.column)],
        at,
      );
      return { name, a, b, equal };
    });
  const conditionOf = (left: AnalysedRelation, right: AnalysedRelation) =>
    conjunction(pairsOf(left, right).map(({ equal }) => equal)) as Expression;
  const condition = conditionOf(options.left, options.right);
  const { relation, fields } =
    node.type === 'full'
      ? outerJoin(options, condition, conditionOf)
      : (isAsof ? asofJoin : plain)(options, condition);

  const count = options.left.fields.length;
  const left = { relation, fields: fields.slice(0, count) };
  const right = { relation, fields: fields.slice(count) };
  const additions: ComputedColumn[] = [];
  const merged = pairsOf(left, right).map(({ name, a, b }): Field => {
    if (node.type !== 'full') return { ...(node.type === 'right' ? b : a), name, qualifier: [] };
    const type = commonSuperType(a.column.type, b.column.type) ?? a.column.type;
    const values = [a, b].map((field) => coerce(columnExpression(field.column), type));
    const column = analysis.column(type);
    additions.push({ column, expression: { kind: 'coalesce', type, values } });
    return { name, qualifier: [], column };
  });
  const others = fields.filter(
    (field) => !criteria.columns.some(({ name }) => sameName(name, field.name ?? '')),
  );
  return {
    relation: additions.length === 0 ? relation : { kind: 'extend', input: relation, additions },
    fields: [...merged, ...others],
  };
}

function checkRepeats({ columns }: ast.JoinUsing): void {
  const repeated = columns.find(({ name }, at) =>
    columns.slice(0, at).some((other) => sameName(other.name, name)),
  );
  if (repeated === undefined) return;
  throw analysisError(repeated.at, `Column '${repeated.name}' appears multiple times in USING`);
}

/**
 * Rewrites `left LEFT JOIN right ON condition` as `left LEFT JOIN LATERAL (right WHERE condition)`,
 * which allows conditions that DuckDB rejects in an outer join. A RIGHT join is a LEFT join with
 * its sides swapped.
 */
function filteredSide({ node, left, right }: JoinOptions, condition: Expression): AnalysedRelation {
  const [kept, optional] = node.type === 'right' ? [right, left] : [left, right];
  const filtered: Relation = { kind: 'filter', input: optional.relation, condition };
  const sides = { left: kept.relation, right: filtered };
  return {
    relation: { kind: 'join', type: 'left', ...sides, lateral: true },
    fields: [...left.fields, ...right.fields],
  };
}

/**
 * DuckDB accepts neither sub-queries nor columns of an enclosing query in the condition of an outer
 * join. What depends on one side only is computed before the join, as a column of that side. The
 * result is undefined if a sub-query depends on both sides.
 */
function withoutSubqueries(
  options: JoinOptions,
  condition: Expression,
): (JoinOptions & Condition) | undefined {
  const { left, right, analysis } = options;
  const sides = [left, right].map(({ fields }) => new Set(fields.map(({ column }) => column.id)));
  const additions: readonly ComputedColumn[][] = [[], []];
  let dependsOnBoth = false;
  const hoist = (expression: Expression): Expression => {
    const isOperand = expression.kind === 'column' || subqueryOf(expression) !== undefined;
    if (!isOperand) return mapOperands(expression, hoist);
    const uses = sides.map((columns) => usesAny(expression, columns));
    if (expression.kind === 'column' && uses.includes(true)) return expression;
    if (uses[0] && uses[1]) dependsOnBoth = true;
    const column = analysis.column(expression.type);
    additions[uses[1] ? 1 : 0]?.push({ column, expression });
    return columnExpression(column);
  };
  const hoisted = hoist(condition);
  if (dependsOnBoth) return undefined;
  const extended = (side: AnalysedRelation, more: readonly ComputedColumn[] = []) => {
    if (more.length === 0) return side;
    const relation: Relation = { kind: 'extend', input: side.relation, additions: more };
    return { ...side, relation };
  };
  return {
    ...options,
    left: extended(left, additions[0]),
    right: extended(right, additions[1]),
    condition: hoisted,
  };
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

/**
 * FULL JOIN as a LEFT join and the rows that it leaves out:
 *
 *     WITH l AS (left), r AS (right)
 *     SELECT l.*, r.* FROM l LEFT JOIN r ON condition
 *     UNION ALL
 *     SELECT NULL, …, r.* FROM r WHERE NOT EXISTS (SELECT 1 FROM l WHERE condition)
 *
 * DuckDB has no FULL join whose sides or condition refer to columns of an enclosing query, and none
 * whose condition has a sub-query over both sides. All others stay what they are (join.ts).
 */
export interface FullJoin {
  readonly scope: Pick<QueryScope, 'analysis' | 'outer'>;
  readonly left: AnalysedRelation;
  readonly right: AnalysedRelation;
  readonly leftJoin: (left: AnalysedRelation, right: AnalysedRelation) => AnalysedRelation;
  readonly condition: (left: AnalysedRelation, right: AnalysedRelation) => Expression;
}

/** The join, whose fields are those of the left side and then those of the right side. */
export function divided({ scope, left, right, ...join }: FullJoin): AnalysedRelation {
  const { analysis } = scope;
  const [l, r] = [namedRelation(left, scope), namedRelation(right, scope)];
  const matched = join.leftJoin(scanOf(l, left, analysis), scanOf(r, right, analysis));

  const [candidates, others] = [scanOf(l, left, analysis), scanOf(r, right, analysis)];
  const condition = join.condition(candidates, others);
  const candidate: Relation = { kind: 'filter', input: candidates.relation, condition };
  const column = analysis.column(BOOLEAN);
  const exists: Expression = {
    kind: 'exists',
    type: BOOLEAN,
    query: { relation: candidate, column },
  };
  const unmatched: Relation = {
    kind: 'filter',
    input: others.relation,
    condition: { kind: 'not', type: BOOLEAN, value: exists },
  };
  const absent = left.fields.map(({ column: { type } }) => ({
    column: analysis.column(type),
    expression: literal(null, type),
  }));

  const fields = [...left.fields, ...right.fields].map((field) => ({
    ...field,
    column: analysis.column(field.column.type),
  }));
  const union: Relation = {
    kind: 'set',
    operator: 'union',
    all: true,
    columns: fields.map((field) => field.column),
    left: matched.relation,
    leftColumns: idsOf(matched.fields),
    right: { kind: 'extend', input: unmatched, additions: absent },
    rightColumns: [...idsOf(absent), ...idsOf(others.fields)],
  };
  return { relation: { kind: 'with', ctes: [l, r], input: union }, fields };
}

function idsOf(list: readonly { readonly column: Column }[]): readonly ColumnId[] {
  return list.map(({ column }) => column.id);
}

/** Reads the named side. The columns get new numbers, and keep their names. */
function scanOf(
  { cte, columns }: Cte,
  { fields }: AnalysedRelation,
  analysis: Analysis,
): AnalysedRelation {
  const scanned = new Map(columns.map(({ id, type }) => [id, analysis.column(type)]));
  return {
    relation: {
      kind: 'cte-scan',
      cte,
      columns: [...scanned].map(([source, column]) => ({ column, source })),
    },
    fields: fields.map((field) => ({
      ...field,
      column: scanned.get(field.column.id) ?? field.column,
    })),
  };
}
