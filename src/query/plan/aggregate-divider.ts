/** Splits aggregates into two phases. */
import { noOtherFields } from '../../base/fast-paths.ts';
import { literal } from '../analyse/build.ts';
import { keyWithArrival, splitKey } from '../analyse/relations/arrival-order.ts';
import type { AggregateCall, ComputedColumn, Expression } from '../analyse/typed.ts';
import { BIGINT } from '../analyse/types.ts';
import type { GroupReader } from './group-reader.ts';
import { KERNEL_AGGREGATES } from './kernel-aggregates.ts';
import { aggregateOf, columnOf, type NewColumn, operationOf } from './new-expressions.ts';

/** The overloads whose result does not depend on how often a value occurs. */
export const IGNORING_DUPLICATES: ReadonlySet<string> = new Set([
  'min<T orderable>(T) -> T',
  'max<T orderable>(T) -> T',
  'approx_distinct<T comparable>(T) -> bigint',
  'approx_distinct<T comparable>(T, double) -> bigint',
  'bool_and(boolean) -> boolean',
  'every(boolean) -> boolean',
  'bool_or(boolean) -> boolean',
]);

/**
 * Splits aggregates into partial aggregates and the final aggregates that combine them:
 *
 *     count(x)           sum of the counts, or 0
 *     avg(x)             sum of the sums / sum of the counts
 *     max_by(x, time)    x at the latest of the latest times, and of their arrivals
 *     count(DISTINCT d)  the same, if d has one value in each small group
 *
 * Percentiles, standard deviations and the like are not supported, because they cannot be combined
 * from partial results.
 */
export class AggregateDivider {
  /** The partial aggregates, which a kernel or a subplan computes. */
  readonly within: AggregateCall[] = [];
  /** The final aggregates, which SQL computes. */
  readonly above: AggregateCall[] = [];
  readonly #groups: Pick<GroupReader, 'read'>;
  readonly #isOfKernel: (condition: Expression) => boolean;
  readonly #newColumn: NewColumn;

  constructor(options: {
    readonly groups: Pick<GroupReader, 'read'>;
    /** Whether a kernel can evaluate the condition for each row. */
    readonly isOfKernel: (condition: Expression) => boolean;
    readonly newColumn: NewColumn;
  }) {
    this.#groups = options.groups;
    this.#isOfKernel = options.isOfKernel;
    this.#newColumn = options.newColumn;
  }

  /** Returns how the call's result is computed from the final aggregates. */
  divide(call: AggregateCall): ComputedColumn | undefined {
    const { column, orderBy, ...others } = call;
    // Both ways of dividing a call read these fields.
    const {
      overload: _overload,
      arguments: _args,
      distinct: _distinct,
      filter: _filter,
      ...rest
    } = others;
    noOtherFields(rest);
    if (orderBy.length > 0) return undefined;
    const expression = this.#whole(call) ?? this.#divided(call);
    return expression && { column, expression };
  }

  /**
   * Runs the call unsplit in the final phase, if its inputs are constant within a partial group.
   */
  #whole(call: AggregateCall): Expression | undefined {
    if (!call.distinct && !IGNORING_DUPLICATES.has(call.overload.id)) return undefined;
    if (call.arguments.length === 0) return undefined;
    // Kernels aggregate numbers themselves, but not strings or distinct values.
    const args = call.arguments.map((each) => {
      const isGrouped = call.distinct || /varchar|boolean/.test(each.type.kind);
      return this.#groups.read(each, isGrouped ? 'rows' : 'series');
    });
    const filter = call.filter && this.#groups.read(call.filter);
    const known = args.filter((each) => each !== undefined);
    if (known.length < args.length || (call.filter && filter === undefined)) return undefined;
    const column = this.#newColumn(call.column.type);
    this.above.push({ ...call, column, arguments: known, ...(filter && { filter }) });
    return columnOf(column);
  }

  #divided(call: AggregateCall): Expression | undefined {
    if (call.distinct) return undefined;
    const kind = KERNEL_AGGREGATES.get(call.overload.id);
    switch (kind) {
      case 'count-rows':
      case 'count':
      case 'count-if': {
        const sum = this.#combined('sum', call, [call]);
        if (sum === undefined) return undefined;
        return { kind: 'coalesce', type: BIGINT, values: [sum, literal(0n, BIGINT)] };
      }
      case 'sum':
      case 'sum-integer':
        return this.#combined('sum', call, [call]);
      case 'min':
      case 'max':
        return this.#combined(kind, call, [call]);
      case 'avg': {
        const sum = this.#combined('sum', call, [this.#aggregate('sum', call.arguments)]);
        const count = this.#combined('sum', call, [this.#aggregate('count', call.arguments)]);
        return sum && count && operationOf('/', sum, count);
      }
      case 'first':
      case 'last':
        return this.#edge(call, kind === 'last' ? 'max' : 'min');
      default:
        return undefined;
    }
  }

  #edge(call: AggregateCall, extreme: 'min' | 'max'): Expression | undefined {
    const { name } = call.overload;
    const key = call.arguments[1]!;
    const [time, arrival] = splitKey(key);
    if (time.type.kind !== 'timestamp') return undefined;
    const parts = [call, this.#aggregate(extreme, [time])];
    if (arrival === undefined) return this.#combined(name, call, parts);
    parts.push(this.#aggregate(name, [arrival, key]));
    return this.#combined(name, call, parts, ([value, itsTime, itsArrival]) => [
      value!,
      keyWithArrival(itsTime!, itsArrival!),
    ]);
  }

  #aggregate(name: string, args: readonly Expression[]): AggregateCall {
    return aggregateOf(name, args, this.#newColumn);
  }

  /** Adds `calls` as partial aggregates, and combines their results with the aggregate `name`. */
  #combined(
    name: string,
    { filter }: AggregateCall,
    calls: readonly AggregateCall[],
    argumentsOf = (results: readonly Expression[]) => results,
  ): Expression | undefined {
    const isWithin = filter !== undefined && this.#isOfKernel(filter);
    const outside = isWithin || filter === undefined ? undefined : this.#groups.read(filter);
    if (filter !== undefined && !isWithin && outside === undefined) return undefined;
    const parts = calls.map(({ filter: _, ...call }) => ({
      ...call,
      column: this.#newColumn(call.column.type),
      ...(isWithin && { filter }),
    }));
    this.within.push(...parts);
    const values = parts.map(({ column }) => columnOf(column));
    const combining = this.#aggregate(name, argumentsOf(values));
    this.above.push({ ...combining, ...(outside && { filter: outside }) });
    return columnOf(combining.column);
  }
}
