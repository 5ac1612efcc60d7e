/**
 * A step of normalize.ts that turns a correlated sub-query for the nearest row in time into an ASOF
 * join. As a sub-query, it would compare each outer row with all earlier rows of its key. These
 * forms are recognised, as a scalar sub-query and as the right side of a LATERAL join:
 *
 *     SELECT level FROM r WHERE r.host = e.host AND r.time <= e.time ORDER BY r.time DESC LIMIT 1
 *     SELECT max(r.time), max_by(level, r.time) FROM r WHERE r.host = e.host AND r.time <= e.time
 *
 * So are their mirror images, which look for the first later row. A limit on the distance, such as
 * `r.time > e.time - 5m`, is tested after the join: if the nearest row is too far away, all are.
 */
import { conjunction, isNull, literal, not } from '../../analyse/build.ts';
import { MIRRORED } from '../../analyse/expressions/conditions.ts';
import { arrivalKey, splitKey } from '../../analyse/relations/arrival-order.ts';
import {
  anyWithin,
  columnsMadeIn,
  columnsUsedIn,
  isVolatileCall,
  mapInputs,
  mapOperands,
  subqueryOf,
  usesAny,
  walk,
} from '../../analyse/tree.ts';
import type {
  Column,
  ColumnId,
  Comparison,
  ComputedColumn,
  Expression,
  Relation,
  RelationOf,
  SortKey,
} from '../../analyse/typed.ts';
import { BIGINT, innerTypes } from '../../analyse/types.ts';
import {
  aggregateOf,
  columnOf,
  extended,
  type NewColumn,
  operationOf,
} from '../new-expressions.ts';
import type { PlanContext } from '../plan-context.ts';
import { conjunctsOf } from '../predicate.ts';
import { bandsOf } from '../time-bands.ts';
import { withRenamedColumns } from './renamed-columns.ts';
import { comparisonsOf } from './time-arithmetic.ts';

/** A sub-query that returns values of the row with the largest or the smallest time. */
interface Nearest {
  /** The relation below its WHERE clause, and the conditions of that clause. */
  readonly rows: Relation;
  readonly conditions: readonly Expression[];
  readonly time: Expression;
  readonly isLatest: boolean;
  /** Further sort keys, which choose among rows with the same time. */
  readonly ties: readonly SortKey[];
  /** The definitions of the columns that it computes above the WHERE clause. */
  readonly definitions: ReadonlyMap<ColumnId, Expression>;
  /** Present if it is an aggregation: its calls, each with the value that it takes from the row. */
  readonly aggregates?: ReadonlyMap<ColumnId, Expression>;
}

/** The ASOF join that replaces a sub-query. */
interface Joined {
  readonly join: RelationOf<'join'>;
  /**
   * The condition that the join has found a row, and that this row is within the distance limits.
   */
  readonly isFound: Expression;
  /** Whether the sub-query has a row even if it finds none, as an aggregation has. */
  readonly hasRow: boolean;
  /** Returns the value of one of the sub-query's columns, or NULL if it has no row. */
  valueOf(column: Column): Expression;
}

/** Returns the same relation if it has no such sub-query. */
export function withAsofJoins(
  root: Relation,
  context: PlanContext,
  newColumn: NewColumn,
): Relation {
  // Count the copies of each sub-query. The analyser repeats some operands, and a repeated
  // sub-query is not rewritten, because its scan can be joined only once.
  const copies = new Map<ColumnId, number>();
  let hasLateral = false;
  walk(root, {
    relation(each) {
      hasLateral ||= each.kind === 'join' && each.lateral;
    },
    expression(each) {
      if (each.kind !== 'scalar-subquery') return;
      copies.set(each.query.column.id, (copies.get(each.query.column.id) ?? 0) + 1);
    },
  });
  if (copies.size === 0 && !hasLateral) return root;
  const rewriter = new Rewriter(context, newColumn, copies);
  const rewritten = rewriter.rewrite(root);
  return rewriter.hasChanged ? rewritten : root;
}

/**
 * Replaces the sub-queries of a tree. It does not look for further ones inside sub-queries, because
 * an ASOF join cannot refer to an enclosing query.
 */
class Rewriter {
  hasChanged = false;
  readonly #context: PlanContext;
  readonly #newColumn: NewColumn;
  readonly #copies: ReadonlyMap<ColumnId, number>;

  constructor(context: PlanContext, newColumn: NewColumn, copies: ReadonlyMap<ColumnId, number>) {
    this.#context = context;
    this.#newColumn = newColumn;
    this.#copies = copies;
  }

  readonly rewrite = (whole: Relation): Relation => {
    if (whole.kind === 'join' && whole.lateral) {
      const join = { ...whole, left: this.rewrite(whole.left) };
      return this.#lateral(join) ?? join;
    }
    const relation = mapInputs(whole, this.rewrite, (same) => same);
    if (relation.kind === 'join') return this.#scalars(relation, 'left');
    return 'input' in relation ? this.#scalars(relation, 'input') : relation;
  };

  /** Replaces the scalar sub-queries that a relation evaluates, by joining them to one input. */
  #scalars<Side extends 'input' | 'left'>(
    relation: Relation & Record<Side, Relation>,
    side: Side,
  ): Relation {
    let input: Relation = relation[side];
    const replace = (each: Expression): Expression => {
      if (each.kind !== 'scalar-subquery') return mapOperands(each, replace);
      const { relation: query, column } = each.query;
      const joined = this.#copies.get(column.id) === 1 ? this.#joined(input, query) : undefined;
      if (joined === undefined) return each;
      input = joined.join;
      return joined.valueOf(column);
    };
    const replaced = mapInputs(relation, (same) => same, replace);
    return { ...replaced, [side]: input };
  }

  /** Returns the replacement of a LATERAL join, or undefined if it does not have the pattern. */
  #lateral({ type, left, right, condition }: RelationOf<'join'>): Relation | undefined {
    const isAlways = !condition || (condition.kind === 'literal' && condition.value === true);
    if (right.kind !== 'project' || !(type === 'inner' || (type === 'left' && isAlways)))
      return undefined;
    const made = columnsMadeIn(right);
    if (!right.columns.every(({ id }) => made.has(id))) return undefined;
    // The result columns are computed again above the join, so those below it need other ids.
    const inner = new Map(right.columns.map(({ id, type: of }) => [id, this.#newColumn(of).id]));
    const joined = this.#joined(left, withRenamedColumns(right, inner));
    if (joined === undefined) return undefined;
    const { join, isFound, hasRow } = joined;
    const dropsRows = type === 'inner' && !hasRow;
    const rows: Relation = dropsRows
      ? { kind: 'filter', input: { ...join, type: 'inner' }, condition: isFound }
      : join;
    const additions = [...new Map(right.columns.map((each) => [each.id, each])).values()].map(
      (column) => ({
        column,
        expression: joined.valueOf({ ...column, id: inner.get(column.id)! }),
      }),
    );
    const input = extended(rows, additions);
    return isAlways ? input : { kind: 'filter', input, condition };
  }

  /** Returns undefined unless the sub-query finds the row that is nearest to a time of `left`. */
  #joined(left: Relation, query: Relation): Joined | undefined {
    const nearest = nearestIn(query);
    if (nearest === undefined) return undefined;
    const { rows, time, ties, definitions, aggregates } = nearest;
    const [own, outer] = [columnsMadeIn(rows), columnsMadeIn(left)];
    const made = columnsMadeIn(query);
    const isVisible = [...columnsUsedIn(query)].every((id) => made.has(id) || outer.has(id));
    const isCorrelated = (id: ColumnId) => !own.has(id);
    if (!isVisible || [...columnsUsedIn(rows)].some(isCorrelated)) return undefined;
    if (ties.some(({ expression }) => usesAny(expression, outer))) return undefined;
    const sorted = sortConditions(nearest, { own, outer }, this.#context);
    if (sorted === undefined) return undefined;
    const { compared, filters, limits } = sorted;
    // An ASOF join compares plain columns, so other operands are computed below it, on their side.
    const additions: readonly [ComputedColumn[], ComputedColumn[]] = [[], []];
    const operands = compared.map((each) =>
      each.operands.map((expression, side) => {
        if (expression.kind === 'column') return expression;
        const column = this.#newColumn(expression.type);
        additions[side]!.push({ column, expression });
        return columnOf(column);
      }),
    );
    const candidates = extended(filtered(rows, filters), additions[1]);
    const keys = operands.map(([, right]) => right!);
    const join: RelationOf<'join'> = {
      kind: 'join',
      type: 'left',
      asof: true,
      lateral: false,
      left: extended(left, additions[0]),
      right: this.#firstOfEach(candidates, keys, ties),
      condition: conjunction(
        compared.map(({ operator }, at) => operationOf(operator, ...operands[at]!)),
      )!,
    };
    const isFound = conjunction([not(isNull(time)), ...limits])!;
    const ifFound = (result: Expression): Expression => {
      // The join itself makes the columns NULL where it finds no row.
      if (limits.length === 0 && result.kind === 'column' && own.has(result.column)) return result;
      const otherwise = literal(null, result.type);
      return { kind: 'case', type: result.type, branches: [{ when: isFound, result }], otherwise };
    };
    const results = [...(aggregates ?? [])].map(([id, value]) => [id, ifFound(value)] as const);
    const all = new Map([...definitions, ...results]);
    this.hasChanged = true;
    return {
      join,
      isFound,
      hasRow: aggregates !== undefined,
      valueOf: (column) =>
        (aggregates ? (same: Expression) => same : ifFound)(expanded(columnOf(column), all)),
    };
  }

  /**
   * Keeps the first of the rows with equal keys, in the order `orderBy`. The analyser builds the
   * same shape for an ASOF join of its own, and by-series/read-ordered.ts recognises it.
   */
  #firstOfEach(rows: Relation, keys: readonly Expression[], orderBy: readonly SortKey[]): Relation {
    if (orderBy.length === 0) return rows;
    const rank = aggregateOf('row_number', [], this.#newColumn);
    const calls = [{ ...rank, ignoreNulls: false, partitionBy: keys, orderBy }];
    const condition = operationOf('=', columnOf(rank.column), literal(1n, BIGINT));
    return { kind: 'filter', input: { kind: 'window', input: rows, calls }, condition };
  }
}

/** Returns undefined unless the sub-query picks one row by its time, above a WHERE clause. */
function nearestIn(query: Relation): Nearest | undefined {
  const definitions = new Map<ColumnId, Expression>();
  let choosing: RelationOf<'sort' | 'aggregate'> | undefined;
  let at = query;
  for (; at.kind !== 'filter'; at = at.input) {
    if ((at.kind === 'sort' || at.kind === 'aggregate') && !choosing) choosing = at;
    else if (at.kind === 'extend')
      for (const { column, expression } of at.additions) definitions.set(column.id, expression);
    else if (at.kind !== 'project') return undefined;
  }
  const choice = choosing && choiceOf(choosing, (each) => expanded(each, definitions));
  if (choice === undefined) return undefined;
  const { time, ties, aggregates } = choice;
  // These expressions are moved, and some are evaluated for other rows than before.
  const moved = [
    at.condition,
    ...definitions.values(),
    ...ties.map(({ expression }) => expression),
    ...(aggregates?.values() ?? []),
  ];
  const isFixed = (each: Expression) => isVolatileCall(each) || subqueryOf(each) !== undefined;
  if (time.kind !== 'column' || time.type.kind === 'double') return undefined;
  if (moved.some((each) => anyWithin(each, isFixed))) return undefined;
  return { ...choice, rows: at.input, conditions: conjunctsOf(at.condition), definitions };
}

/** Recognises ORDER BY … LIMIT 1, and aggregates that all take their value from the same row. */
function choiceOf(
  relation: RelationOf<'sort' | 'aggregate'>,
  expand: (expression: Expression) => Expression,
): Pick<Nearest, 'time' | 'isLatest' | 'ties' | 'aggregates'> | undefined {
  if (relation.kind === 'sort') {
    const [first, ...ties] = relation.keys.map((key) => ({
      ...key,
      expression: expand(key.expression),
    }));
    if (first === undefined || relation.limit !== 1n || relation.offset) return undefined;
    return { time: first.expression, isLatest: first.descending, ties };
  }
  const { keys, sets, aggregates: calls } = relation;
  const found = calls.map(({ column, overload: { name }, arguments: args, filter, distinct }) => {
    const isEdge = args.length === (name.endsWith('_by') ? 2 : 1) && /^(min|max)(_by)?$/.test(name);
    if (!isEdge || filter || distinct) return undefined;
    const [time, arrival] = splitKey(expand(args.at(-1)!));
    return {
      id: column.id,
      value: expand(args[0]!),
      time,
      arrival,
      isLatest: name.startsWith('max'),
    };
  });
  const [first] = found;
  if (first?.time.kind !== 'column' || keys.length > 0 || sets.length !== 1) return undefined;
  const { time, isLatest } = first;
  const isAlike = (each: (typeof found)[number]): each is typeof first =>
    each?.isLatest === isLatest && each.time.kind === 'column' && each.time.column === time.column;
  if (!found.every(isAlike)) return undefined;
  const arrival = found.find((each) => each.arrival)?.arrival;
  const aggregates = new Map(found.map(({ id, value }) => [id, value]));
  return { time, isLatest, ties: arrival ? [arrivalKey(arrival, isLatest)] : [], aggregates };
}

/** A comparison whose first operand belongs to the outer rows, and the second to the sub-query. */
interface Compared {
  readonly operator: Comparison;
  readonly operands: readonly [Expression, Expression];
}

/** The columns that the sub-query's rows have, and those that the outer rows have. */
interface Sides {
  readonly own: ReadonlySet<ColumnId>;
  readonly outer: ReadonlySet<ColumnId>;
}

/**
 * Classifies the sub-query's conditions, and returns undefined if one fits no class:
 *
 *     compared   the join condition: equalities with the outer row, then one inequality of times
 *     filters    conditions on the sub-query's own rows
 *     limits     limits on the distance, which are tested after the join
 */
function sortConditions(
  { conditions, time, isLatest }: Nearest,
  sides: Sides,
  context: PlanContext,
) {
  const [filters, limits]: [Expression[], Expression[]] = [[], []];
  const [equalities, inequalities]: [Compared[], Compared[]] = [[], []];
  const isTime = (each: Expression | ColumnId): boolean =>
    time.kind === 'column' &&
    time.column === (typeof each === 'number' ? each : each.kind === 'column' && each.column);
  const separate = (each: Expression) =>
    each.kind === 'between' ? comparisonsOf(each).map((parts) => operationOf(...parts)) : each;
  for (const condition of conditions.flatMap(separate)) {
    const compared = comparedIn(condition, sides);
    const isLimit = bandsOf([condition], context).some(
      ({ column, from, until }) => isTime(column) && (isLatest ? until : from) === undefined,
    );
    if (!usesAny(condition, sides.outer)) filters.push(condition);
    else if (isLimit) limits.push(condition);
    else if (compared?.operator === '=') equalities.push(compared);
    else if (compared && isTime(compared.operands[1])) inequalities.push(compared);
    else return undefined;
  }
  const [inequality, other] = inequalities;
  if (other || inequality?.operator[0] !== (isLatest ? '>' : '<')) return undefined;
  return { compared: [...equalities, inequality], filters, limits };
}

/** Returns the condition as a comparison of an outer value with an inner one, if it is one. */
function comparedIn(condition: Expression, { own, outer }: Sides): Compared | undefined {
  const [[operator, a, b] = []] = comparisonsOf(condition);
  if (!operator || !a || !b || operator === '<>' || innerTypes(a.type).length > 0) return undefined;
  if (anyWithin(a, mayFail) || anyWithin(b, mayFail)) return undefined;
  if (!usesAny(a, own) && !usesAny(b, outer)) return { operator, operands: [a, b] };
  const isMirrored = !usesAny(b, own) && !usesAny(a, outer);
  return isMirrored ? { operator: MIRRORED[operator], operands: [b, a] } : undefined;
}

/**
 * Whether evaluating this node could raise an error. Operands of the join must not, because they
 * are computed for all rows, even where a CASE would skip the sub-query.
 */
function mayFail(each: Expression): boolean {
  if (each.kind === 'cast') return each.mode !== 'coerce' || each.type.kind === 'timestamp';
  if (each.kind === 'operation') return each.type.kind !== 'timestamp';
  return each.kind !== 'column' && each.kind !== 'literal';
}

/** Replaces computed columns by their definitions, at any depth. */
function expanded(
  expression: Expression,
  definitions: ReadonlyMap<ColumnId, Expression>,
): Expression {
  const definition = expression.kind === 'column' ? definitions.get(expression.column) : undefined;
  if (definition !== undefined) return expanded(definition, definitions);
  return mapOperands(expression, (operand) => expanded(operand, definitions));
}

function filtered(input: Relation, conditions: readonly Expression[]): Relation {
  const condition = conjunction(conditions);
  return condition ? { kind: 'filter', input, condition } : input;
}
