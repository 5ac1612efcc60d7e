/**
 * Speeds up queries that join rows with a time series, and interpolate that series at one time for
 * each row. DuckDB would copy the whole series into every joined row. plan-query.ts applies this
 * rewrite, which avoids the copies.
 *
 * The rows with the series are numbered, and the join passes on only that number. Each series is
 * cut into *pieces* of two adjacent points. An ASOF join then finds the piece around each row's
 * time, and the function is called on that piece:
 *
 *     interpolate_linear(curve, time)            interpolate_linear(piece, time)
 *       join                             ──►       asof join  by number, time >= start
 *         events                                     join  events, numbered curves
 *         curves                                     pieces of the numbered curves
 */
import { conjunction } from '../analyse/build.ts';
import { scalars, sql } from '../analyse/functions/define.ts';
import {
  anyWithin,
  isVolatileCall,
  mapInputs,
  mapOperands,
  ownColumnsOf,
  subqueryOf,
} from '../analyse/tree.ts';
import type {
  Column,
  ColumnId,
  Cte,
  CteId,
  Expression,
  ExpressionOf,
  Relation,
  RelationOf,
} from '../analyse/typed.ts';
import { BIGINT, type SqlType, TIMESTAMP } from '../analyse/types.ts';
import { aggregateOf, columnOf, type NewColumn, operationOf, unnested } from './new-expressions.ts';
import type { PlanContext } from './plan-context.ts';

/** The functions that need only the two points around the time. A spline needs all points. */
const LOCAL: ReadonlySet<string> = new Set([
  'interpolate_linear',
  'interpolate_locf',
  'interpolate_fill',
]);

/** The ids of the added CTEs start here, above those of the statement's own CTEs. */
const CTE_BASE = 1_000_000;

/**
 * An internal SQL function that cuts a series into pieces, each with the time at which it starts.
 */
const [PIECES] = scalars({
  'pieces<T>(timeseries(T)) -> array(row(start timestamp, piece timeseries(T)))': {
    doc: 'An empty piece for the times before the first point, and each point with the next one.',
    lower: sql(([series]) => {
      const points = `list_filter(${series}, lambda p: p."value" IS NOT NULL)`;
      const zipped = `list_zip(${points}, list_slice(${points}, 2, -1))`;
      // Points with the same time as the next one are dropped. list_zip() pads the last pair with
      // NULL, which is tested explicitly because its `time` field can read as that of another
      // point.
      const pairs = `list_filter(${zipped}, lambda p: p[2] IS NULL OR p[1]."time" <> p[2]."time")`;
      const piece = `CASE WHEN p[2] IS NULL THEN [p[1]] ELSE [p[1], p[2]] END`;
      const pieces = `list_transform(${pairs}, lambda p: {'start': p[1]."time", 'piece': ${piece}})`;
      const first = `{'start': ${-(2n ** 63n)}, 'piece': list_slice(${series}, 1, 0)}`;
      return `list_concat([${first}], ${pieces})`;
    }),
  },
});

type Call = ExpressionOf<'call'>;

/**
 * Rewrites the calls described above. Returns the same relation if it has none. Sub-queries are
 * left as they are.
 */
export function withPointInterpolation(
  root: Relation,
  { fastPaths }: PlanContext,
  newColumn: NewColumn,
): Relation {
  if (!fastPaths.allows('point_interpolation')) return root;
  let hasChanged = false;
  const rewrite = (relation: Relation): Relation => {
    if (relation.kind === 'join' && relation.lateral)
      return { ...relation, left: rewrite(relation.left) };
    const own = new Pieces(newColumn, rewrite);
    const result = own.rewrite(relation);
    if (own.ctes.length === 0) return result;
    hasChanged = true;
    return { kind: 'with', ctes: own.ctes, input: result };
  };
  const rewritten = rewrite(root);
  if (!hasChanged) return root;
  fastPaths.recordUse('point_interpolation');
  return rewritten;
}

/** Rewrites one SELECT, from its aggregates down to its joins. */
class Pieces {
  readonly ctes: Cte[] = [];
  readonly #newColumn: NewColumn;
  readonly #rewriteOther: (relation: Relation) => Relation;
  /**
   * For each series column that was moved into a CTE: that CTE, the column with the row number, and
   * a copy of the series, from which the pieces are cut.
   */
  readonly #numbered = new Map<ColumnId, { cte: CteId; number: Column; copy: Column }>();

  constructor(newColumn: NewColumn, rewriteOther: (relation: Relation) => Relation) {
    this.#newColumn = newColumn;
    this.#rewriteOther = rewriteOther;
  }

  rewrite(relation: Relation): Relation {
    const isStep = keepsColumns(relation) || relation.kind === 'aggregate';
    if (!isStep) return mapInputs(relation, this.#rewriteOther, (each) => each);
    let input = keepsColumns(relation.input)
      ? this.rewrite(relation.input)
      : this.#rewriteOther(relation.input);
    const replace = (whole: Expression, isGuarded = false): Expression => {
      const call = mapOperands(whole, (each) => replace(each, isGuarded || !EAGER.has(whole.kind)));
      const joined = isAtOneTime(call, isGuarded) && this.#joined(input, call);
      if (!joined) return call;
      input = joined.input;
      return { ...call, arguments: call.arguments.with(0, joined.piece) };
    };
    const hasFilter =
      relation.kind === 'aggregate' && relation.aggregates.some(({ filter }) => filter);
    const isGuarded = hasFilter || relation.kind === 'window';
    const replaced = mapInputs(
      relation,
      (each) => each,
      (each) => replace(each, isGuarded),
    ) as typeof relation;
    return { ...replaced, input };
  }

  /**
   * Adds the ASOF join that finds the call's piece to `whole`. Returns the join and the column with
   * the piece, or undefined if the series does not come from a side of a join.
   */
  #joined(whole: Relation, { arguments: [series, time] }: Call) {
    if (series?.kind !== 'column') return undefined;
    const input = this.#numbered.has(series.column) ? whole : this.#number(whole, series.column);
    const known = this.#numbered.get(series.column);
    if (known === undefined) return undefined;
    const add = this.#newColumn;
    const [number, curve, piece] = [add(BIGINT), add(series.type), add(series.type)];
    const [start, wanted] = [add(TIMESTAMP), add(TIMESTAMP)];
    const columns = [
      { column: number, source: known.number.id },
      { column: curve, source: known.copy.id },
    ];
    const fields = [
      { name: 'start', type: TIMESTAMP },
      { name: 'piece', type: series.type },
    ];
    const type: SqlType = { kind: 'array', element: { kind: 'row', fields } };
    const array: Call = { kind: 'call', type, overload: PIECES!, arguments: [columnOf(curve)] };
    const curves = { kind: 'cte-scan', cte: known.cte, columns } as const;
    const pieces = unnested(curves, { array, columns: [start, piece], expandsRows: true });
    const join: Relation = {
      kind: 'join',
      type: 'left',
      asof: true,
      lateral: false,
      left: { kind: 'extend', input, additions: [{ column: wanted, expression: time! }] },
      right: { kind: 'project', input: pieces, columns: [number, start, piece] },
      condition: conjunction([
        operationOf('=', columnOf(known.number), columnOf(number)),
        operationOf('>=', columnOf(wanted), columnOf(start)),
      ])!,
    };
    return { input: join, piece: columnOf(piece) };
  }

  /**
   * Moves the side of a join that produces the series into a CTE, whose rows are numbered.
   * `isJoined` says whether the recursion has passed a join. If it finds no such side, nothing is
   * added to `#numbered`.
   */
  #number(relation: Relation, series: ColumnId, isJoined = false): Relation {
    const outputs = isJoined ? outputsOf(relation) : undefined;
    if (!outputs?.some(({ id }) => id === series)) {
      if (keepsColumns(relation))
        return { ...relation, input: this.#number(relation.input, series, isJoined) };
      if (relation.kind === 'project' && !isJoined) {
        const input = this.#number(relation.input, series);
        const number = this.#numbered.get(series)?.number;
        return number ? { ...relation, input, columns: [...relation.columns, number] } : relation;
      }
      if (relation.kind !== 'join') return relation;
      const right = relation.lateral ? relation.right : this.#number(relation.right, series, true);
      return { ...relation, left: this.#number(relation.left, series, true), right };
    }
    const call = { ...aggregateOf('row_number', [], this.#newColumn), ignoreNulls: false };
    const [number, cte] = [call.column, CTE_BASE + call.column.id];
    const additions = outputs
      .filter(({ type }) => type.kind === 'timeseries')
      .map((each) => {
        const copy = this.#newColumn(each.type);
        this.#numbered.set(each.id, { cte, number, copy });
        return { column: copy, expression: columnOf(each) };
      });
    const input = { kind: 'extend', input: relation, additions } as const;
    this.ctes.push({
      cte,
      relation: { kind: 'window', input, calls: [{ ...call, partitionBy: [] }] },
      columns: [...outputs, number, ...additions.map(({ column }) => column)],
      correlated: false,
      isMaterialized: true,
    });
    const columns = [...outputs, number].map((column) => ({ column, source: column.id }));
    return { kind: 'cte-scan', cte, columns };
  }
}

/** Whether the relation passes on all columns of its input. */
function keepsColumns(relation: Relation): relation is RelationOf<'filter' | 'extend' | 'window'> {
  return relation.kind === 'filter' || relation.kind === 'extend' || relation.kind === 'window';
}

/** The kinds of expressions that evaluate all their operands in every row. */
const EAGER: ReadonlySet<Expression['kind']> = new Set([
  'call',
  'cast',
  'operation',
  'is-null',
  'not',
]);

/**
 * Whether the call interpolates at a single time that can be computed ahead of the call.
 * `isGuarded` says that a CASE or the like may skip the call in some rows.
 */
function isAtOneTime(call: Expression, isGuarded: boolean): call is Call {
  if (call.kind !== 'call' || !LOCAL.has(call.overload.name)) return false;
  const time = call.arguments[1]!;
  // The rewrite computes the time for all rows, so it must not fail in those that skip the call.
  const mayFail = (each: Expression): boolean =>
    each.kind === 'operation'
      ? each.type.kind !== 'timestamp'
      : each.kind !== 'column' && each.kind !== 'literal';
  const isFixed = (each: Expression) => isVolatileCall(each) || subqueryOf(each) !== undefined;
  return time.type.kind === 'timestamp' && !anyWithin(time, isGuarded ? mayFail : isFixed);
}

/**
 * Returns the columns of the relation. Returns undefined if they come straight from a join, a scan
 * or the like, rather than from a projection, grouping, set operation or CTE.
 */
function outputsOf(relation: Relation): readonly Column[] | undefined {
  if (relation.kind === 'project' || relation.kind === 'distinct') return relation.columns;
  if (relation.kind === 'cte-scan' || relation.kind === 'set') return ownColumnsOf(relation);
  if (relation.kind === 'aggregate') return [...relation.keys, ...ownColumnsOf(relation)];
  const below = 'input' in relation ? outputsOf(relation.input) : undefined;
  return below && [...below, ...ownColumnsOf(relation)];
}
