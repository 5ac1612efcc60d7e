/**
 * Converts a subtree of the logical plan into *ordered operators*, which compute windows and ASOF
 * joins without DuckDB (operators/by-series.ts). plan-by-series.ts calls it.
 *
 * That is possible if the windows and joins are ordered by time, and are partitioned by dimensions
 * or the measure name, so that each partition consists of whole series. The topmost window or join
 * determines the partition keys, and all below it must have the same. Filters, projections and
 * computed columns may lie between them.
 */
import { noOtherFields } from '../../../base/fast-paths.ts';
import { anyWithin, subqueryOf } from '../../analyse/tree.ts';
import type { Expression, Relation, RelationOf } from '../../analyse/typed.ts';
import { complete } from '../kernel-input.ts';
import type { PlanContext } from '../plan-context.ts';
import { conjunctsOf } from '../predicate.ts';
import { keyTextOf } from '../typed-keys.ts';
import { isStored, OrderedRows } from './ordered-rows.ts';
import { windowFunctionOf } from './window-calls.ts';

/** The partition keys that an operator above requires, or undefined if there is none above. */
type Keys = readonly Expression[] | undefined;

export class OrderedReader {
  readonly #context: PlanContext;

  constructor(context: PlanContext) {
    this.#context = context;
  }

  /** Returns undefined if SQL has to compute some of the relation's rows. */
  read(relation: Relation, keys?: Keys): OrderedRows | undefined {
    switch (relation.kind) {
      case 'scan': {
        const ids = keys?.flatMap((key) => (key.kind === 'column' ? key.column : []));
        // A scan without columns stands for a result that is already aggregated
        // (choose-kernels.ts).
        const isPlain = ids?.length === keys?.length && relation.columns.length > 0;
        return ids && isPlain ? OrderedRows.of(relation, ids, this.#context) : undefined;
      }
      case 'project':
        return this.read(relation.input, keys);
      case 'filter':
        return this.read(relation.input, keys)?.filtered(conjunctsOf(relation.condition));
      case 'extend':
        return this.#extend(relation, keys);
      case 'window':
        return this.#window(relation, keys);
      case 'join':
        return this.#join(relation, keys);
      default:
        return undefined;
    }
  }

  /** Translates the keys into columns of the input, and defers the computed columns. */
  #extend({ kind: _kind, input, additions, ...rest }: RelationOf<'extend'>, keys: Keys) {
    noOtherFields(rest);
    const isFixed = (each: Expression): boolean =>
      subqueryOf(each) !== undefined ||
      (each.kind === 'call' && each.overload.volatility === 'volatile');
    if (additions.some(({ expression }) => anyWithin(expression, isFixed))) return undefined;
    const below = keys?.map((key) => {
      const defined = additions.find(
        ({ column }) => key.kind === 'column' && key.column === column.id,
      );
      return defined ? keyTextOf(defined.expression) : key;
    });
    return this.read(input, below)?.below({ deferred: [additions] });
  }

  #window({ kind: _kind, input, calls, ...rest }: RelationOf<'window'>, keys: Keys) {
    noOtherFields(rest);
    if (!this.#context.fastPaths.allows('series_windows')) return undefined;
    const rows = this.read(input, keys ?? calls[0]?.partitionBy);
    if (rows === undefined) return undefined;
    const converted = complete(
      calls.map((call) => {
        const isFit = isStored(call.column) && rows.hasKeys(call.partitionBy);
        const own = isFit ? windowFunctionOf(call, rows) : undefined;
        return own && { ...own, id: call.column.id };
      }),
    );
    if (converted === undefined) return undefined;
    const tree = { kind: 'window', input: rows.parts.tree, calls: converted } as const;
    return rows.below({ tree, columns: calls.map(({ column }) => column) });
  }

  /**
   * Converts an ASOF join. Its condition has the equalities of the keys, followed by one inequality
   * of the times.
   */
  #join(join: RelationOf<'join'>, keys: Keys) {
    const { kind: _kind, lateral: _lateral, type, condition, asof, ...sides } = join;
    const { left: leftSide, right: rightSide, ...rest } = sides;
    noOtherFields(rest);
    if (!asof || !condition || !this.#context.fastPaths.allows('series_joins')) return undefined;
    const equalities = conjunctsOf(condition).filter((each) => each.kind === 'operation');
    const { operator, operands: times } = equalities.pop()!;
    const leftKeys = equalities.map(({ operands }) => operands[0]!);
    const left = this.read(leftSide, keys ?? leftKeys);
    if (!left?.hasKeys(leftKeys) || !left.isTime(times[0]!)) return undefined;
    const matched = left.keys.map(
      (key) => equalities.find(({ operands }) => left.keyOf(operands[0]!) === key)!,
    );
    if (new Set(matched).size < equalities.length) return undefined;
    const ties = tieBreakOf(rightSide, equalities.length + 1, operator);
    const right = this.read(
      ties?.input ?? rightSide,
      matched.map(({ operands }) => operands[1]!),
    );
    if (!right?.isTime(times[1]!)) return undefined;
    // The tie-breaking window can be dropped only if it orders by arrival. The join operator has
    // the rows in that order, so it picks the same one.
    if (ties && !right.isArrival(ties.arrival)) return undefined;
    const keepsUnmatched = type === 'left';
    // In a LEFT join, all right columns must be NULL in a row without a match. Deferred columns are
    // computed after the join, so each must be NULL if its inputs are.
    const definitions = right.parts.deferred.flat().map(({ expression }) => expression);
    if (keepsUnmatched && !definitions.every(isStrict)) return undefined;
    if (operator !== '<' && operator !== '<=' && operator !== '>' && operator !== '>=')
      return undefined;
    const inputs = { input: left.parts.tree, right: right.parts.tree };
    const tree = { kind: 'asof-join', ...inputs, operator, keepsUnmatched } as const;
    return left.below({ ...right.parts, tree });
  }
}

/**
 * Recognises the filter that leaves one of the appended rows with equal keys and times on the right
 * side of an ASOF join: `row_number() OVER (PARTITION BY keys, time ORDER BY arrival) = 1`. The
 * analyser and the normalization add it. A window of the statement itself is below a projection.
 */
function tieBreakOf(right: Relation, keys: number, operator: string) {
  if (right.kind !== 'filter' || right.input.kind !== 'window') return undefined;
  const { input, calls } = right.input;
  const { partitionBy, orderBy } = calls[0]!;
  const isNearestFirst = orderBy[0]?.descending === operator.startsWith('>');
  return isNearestFirst && partitionBy.length === keys
    ? { input, arrival: orderBy[0]!.expression }
    : undefined;
}

/** Whether the expression is known to be NULL if all columns are. */
function isStrict(expression: Expression): boolean {
  if (expression.kind !== 'operation') return keyTextOf(expression).kind === 'column';
  return ['+', '-', '*', '/'].includes(expression.operator) && expression.operands.some(isStrict);
}
