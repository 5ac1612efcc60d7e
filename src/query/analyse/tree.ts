/** Walks and rebuilds typed trees. */
import { assertNever } from '../../base/assert.ts';
import type {
  AggregateCall,
  Column,
  ColumnId,
  Expression,
  Frame,
  FrameBound,
  Relation,
  Subquery,
  WindowCall,
} from './typed.ts';

type ExpressionMap = (expression: Expression) => Expression;
type RelationMap = (relation: Relation) => Relation;

/** The operands in order, without those inside sub-queries. */
export function operandsOf(expression: Expression): readonly Expression[] {
  // The most frequent kinds avoid the copy that mapOperands() makes.
  switch (expression.kind) {
    case 'literal':
    case 'column':
      return NO_OPERANDS;
    case 'and':
    case 'or':
    case 'operation':
      return expression.operands;
    case 'call':
      return expression.arguments;
    case 'cast':
      return [expression.value];
    default:
      return childrenOf((visit) => mapOperands(expression, visit));
  }
}

const NO_OPERANDS: readonly Expression[] = [];

export function inputsOf(relation: Relation): readonly Relation[] {
  return childrenOf((visit) => mapInputs(relation, visit, (each) => each));
}

/** The expressions that a relation itself evaluates, without those of its inputs. */
export function expressionsOf(relation: Relation): readonly Expression[] {
  return childrenOf((visit) => mapInputs(relation, (each) => each, visit));
}

/** Collects the nodes that `map` passes to its callback. */
function childrenOf<Child>(map: (visit: (child: Child) => Child) => unknown): readonly Child[] {
  const children: Child[] = [];
  map((child) => {
    children.push(child);
    return child;
  });
  return children;
}

/** The same expression with other operands. */
export function mapOperands(expression: Expression, map: ExpressionMap): Expression {
  switch (expression.kind) {
    case 'literal':
    case 'column':
    case 'argument':
    case 'parameter':
    case 'scalar-subquery':
    case 'exists':
      return expression;
    case 'call':
      return { ...expression, arguments: expression.arguments.map(map) };
    case 'cast':
    case 'not':
    case 'is-null':
    case 'try':
    case 'field':
    case 'quantified':
      return { ...expression, value: map(expression.value) };
    case 'between': {
      const { value, low, high } = expression;
      return { ...expression, value: map(value), low: map(low), high: map(high) };
    }
    case 'and':
    case 'or':
    case 'operation':
      return { ...expression, operands: expression.operands.map(map) };
    case 'in-list': {
      const { value, options } = expression;
      return { ...expression, value: map(value), options: options.map(map) };
    }
    case 'case': {
      const branches = expression.branches.map((b) => ({
        when: map(b.when),
        result: map(b.result),
      }));
      return { ...expression, branches, otherwise: map(expression.otherwise) };
    }
    case 'coalesce':
    case 'row':
      return { ...expression, values: expression.values.map(map) };
    case 'null-if':
      return { ...expression, value: map(expression.value), equal: map(expression.equal) };
    case 'array':
      return { ...expression, elements: expression.elements.map(map) };
    case 'lambda':
      return { ...expression, body: map(expression.body) };
    default:
      return assertNever(expression, 'expression');
  }
}

export function subqueryOf(expression: Expression): Subquery | undefined {
  const { kind } = expression;
  const hasQuery = kind === 'scalar-subquery' || kind === 'exists' || kind === 'quantified';
  return hasQuery ? expression.query : undefined;
}

/**
 * Whether the predicate is true for the expression or anything within it, except in sub-queries.
 */
export function anyWithin(
  expression: Expression,
  predicate: (expression: Expression) => boolean,
): boolean {
  if (predicate(expression)) return true;
  return operandsOf(expression).some((operand) => anyWithin(operand, predicate));
}

/** Whether the expression itself is a call whose result may differ each time. */
export function isVolatileCall(expression: Expression): boolean {
  return expression.kind === 'call' && expression.overload.volatility === 'volatile';
}

/** Whether an expression has the same value wherever the statement evaluates it. */
export function isConstant(expression: Expression): boolean {
  return !anyWithin(
    expression,
    (each) => each.kind === 'column' || subqueryOf(each) !== undefined || isVolatileCall(each),
  );
}

// --- relations ---

/** The same relation with other inputs. `expression` maps the expressions that it evaluates. */
export function mapInputs(
  relation: Relation,
  map: RelationMap,
  expression: ExpressionMap = (each) => mapSubqueries(each, map),
): Relation {
  switch (relation.kind) {
    case 'scan':
    case 'single-row':
    case 'promql':
    case 'cte-scan':
      return relation;
    case 'values':
      return { ...relation, rows: relation.rows.map((row) => row.map(expression)) };
    case 'unnest': {
      const arrays = relation.arrays.map((each) => ({ ...each, array: expression(each.array) }));
      return { ...relation, arrays };
    }
    case 'with': {
      const ctes = relation.ctes.map((cte) => ({ ...cte, relation: map(cte.relation) }));
      return { ...relation, ctes, input: map(relation.input) };
    }
    case 'filter':
      return {
        ...relation,
        condition: expression(relation.condition),
        input: map(relation.input),
      };
    case 'project':
    case 'distinct':
      return { ...relation, input: map(relation.input) };
    case 'extend': {
      const additions = relation.additions.map((each) => mapExpressionIn(each, expression));
      return { ...relation, additions, input: map(relation.input) };
    }
    case 'aggregate': {
      const aggregates = relation.aggregates.map((call) => mapAggregate(call, expression));
      return { ...relation, aggregates, input: map(relation.input) };
    }
    case 'window': {
      const calls = relation.calls.map((call) => mapWindow(call, expression));
      return { ...relation, calls, input: map(relation.input) };
    }
    case 'sort': {
      const keys = relation.keys.map((key) => mapExpressionIn(key, expression));
      return { ...relation, keys, input: map(relation.input) };
    }
    case 'join': {
      const { condition } = relation;
      const both = { ...relation, left: map(relation.left), right: map(relation.right) };
      return condition === undefined ? both : { ...both, condition: expression(condition) };
    }
    case 'set':
      return { ...relation, left: map(relation.left), right: map(relation.right) };
    default:
      return assertNever(relation, 'relation');
  }
}

function mapExpressionIn<T extends { readonly expression: Expression }>(
  each: T,
  map: ExpressionMap,
): T {
  return { ...each, expression: map(each.expression) };
}

/** Returns the expression with other relations in its sub-queries. */
function mapSubqueries(expression: Expression, map: RelationMap): Expression {
  const mapped = mapOperands(expression, (operand) => mapSubqueries(operand, map));
  return withSubquery(mapped, map);
}

/** Maps the expression's own sub-query, if it has one, but not those of its operands. */
export function withSubquery(expression: Expression, map: RelationMap): Expression {
  const query = subqueryOf(expression);
  if (query === undefined) return expression;
  return { ...expression, query: { ...query, relation: map(query.relation) } } as Expression;
}

export function mapAggregate(call: AggregateCall, map: ExpressionMap): AggregateCall {
  const { filter, ...rest } = call;
  return {
    ...rest,
    arguments: call.arguments.map(map),
    orderBy: call.orderBy.map((key) => mapExpressionIn(key, map)),
    ...(filter === undefined ? {} : { filter: map(filter) }),
  };
}

export function mapWindow(call: WindowCall, map: ExpressionMap): WindowCall {
  const { frame, ...rest } = call;
  const bound = (edge: FrameBound): FrameBound =>
    'offset' in edge ? { ...edge, offset: map(edge.offset) } : edge;
  return {
    ...rest,
    ...mapAggregate(call, map),
    partitionBy: call.partitionBy.map(map),
    ...(frame && { frame: { ...frame, start: bound(frame.start), end: bound(frame.end) } }),
  };
}

export function frameOffsets(frame: Frame | undefined): readonly Expression[] {
  if (frame === undefined) return [];
  return [frame.start, frame.end].flatMap((bound) => ('offset' in bound ? [bound.offset] : []));
}

interface Visitor {
  relation?(relation: Relation): void;
  expression?(expression: Expression): void;
}

/** Visits every node of a relation, inputs first, including sub-queries. */
export function walk(relation: Relation, visitor: Visitor): void {
  for (const input of inputsOf(relation)) walk(input, visitor);
  for (const expression of expressionsOf(relation)) walkExpression(expression, visitor);
  visitor.relation?.(relation);
}

export function walkExpression(expression: Expression, visitor: Visitor): void {
  visitor.expression?.(expression);
  if (expression.kind === 'literal' || expression.kind === 'column') return;
  for (const operand of operandsOf(expression)) walkExpression(operand, visitor);
  const query = subqueryOf(expression);
  if (query !== undefined) walk(query.relation, visitor);
}

/** The columns that a relation itself produces, as opposed to those of its inputs. */
export function ownColumnsOf(relation: Relation): readonly Column[] {
  const columnsIn = (all: readonly { column: Column }[]) => all.map(({ column }) => column);
  switch (relation.kind) {
    case 'scan':
    case 'cte-scan':
      return columnsIn(relation.columns);
    case 'values':
    case 'promql':
    case 'set':
      return relation.columns;
    case 'extend':
      return columnsIn(relation.additions);
    case 'window':
      return columnsIn(relation.calls);
    case 'aggregate':
      return columnsIn([...relation.aggregates, ...relation.groupings]);
    case 'unnest':
      return relation.arrays.flatMap(({ columns }) => columns).concat(relation.ordinality ?? []);
    default:
      return [];
  }
}

/** The ids of all columns that a relation or anything within it produces. */
export function columnsMadeIn(root: Relation): Set<ColumnId> {
  const made = new Set<ColumnId>();
  walk(root, {
    relation(each) {
      for (const { id } of ownColumnsOf(each)) made.add(id);
    },
  });
  return made;
}

/**
 * Whether the relation refers to one of the columns or passes it through, including in sub-queries.
 */
export function refersTo(relation: Relation, matches: (column: ColumnId) => boolean): boolean {
  return [...columnsUsedIn(relation)].some(matches);
}

/** The columns that a relation refers to or passes through, including in sub-queries. */
export function columnsUsedIn(relation: Relation): ReadonlySet<ColumnId> {
  const columns = new Set<ColumnId>();
  walk(relation, {
    relation(each) {
      for (const column of columnsHandedOn(each)) columns.add(column);
    },
    expression(each) {
      if (each.kind === 'column') columns.add(each.column);
      if ('query' in each) columns.add(each.query.column.id);
    },
  });
  return columns;
}

/** Whether the expression refers to one of the columns, including in sub-queries. */
export function usesAny(condition: Expression, columns: ReadonlySet<ColumnId>): boolean {
  const input = { kind: 'single-row' } as const;
  return refersTo({ kind: 'filter', condition, input }, (each) => columns.has(each));
}

/**
 * Columns that a relation refers to without an expression. They may come from outside, as in
 * `(SELECT t.x)`.
 */
function columnsHandedOn(relation: Relation): readonly ColumnId[] {
  switch (relation.kind) {
    case 'project':
    case 'distinct':
      return relation.columns.map(({ id }) => id);
    case 'aggregate':
      return relation.keys.map(({ id }) => id);
    case 'set':
      return [...relation.leftColumns, ...relation.rightColumns];
    case 'cte-scan':
      return relation.columns.map(({ source }) => source);
    default:
      return [];
  }
}
