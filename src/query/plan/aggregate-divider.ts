/**
 * Rewrites aggregate calls for two-phase aggregation. The first phase computes *partial* aggregates
 * over subsets of each group's rows, and the second phase, in SQL, combines them into the results.
 *
 * It has two users. In divided-grouping.ts the first phase is a kernel, a loop that filters and
 * aggregates the rows of a scan without DuckDB. In subplans/ it is SQL that several workers run,
 * each on some of the rows.
 */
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
 * Splits the calls of one grouping into partial aggregates and the final aggregates that combine
 * them:
 *
 *     the call           is computed from the partial groups as
 *     count(x)           the sum of the counts, or 0
 *     avg(x)             the sum of the sums / the sum of the counts
 *     max_by(x, time)    the x of the partial group with the latest time
 *     count(DISTINCT d)  count(DISTINCT d), where d is a key of the partial groups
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
    /** Rewrites an expression over rows into one over the keys of the partial groups. */
    readonly groups: Pick<GroupReader, 'read'>;
    /** Whether a kernel can evaluate the condition for each row. */
    readonly isOfKernel: (condition: Expression) => boolean;
    readonly newColumn: NewColumn;
  }) {
    this.#groups = options.groups;
    this.#isOfKernel = options.isOfKernel;
    this.#newColumn = options.newColumn;
  }

  /**
   * Adds the call's aggregates to `within` and `above`, and returns the expression that computes
   * its result from the final ones. Returns undefined if the call cannot be split.
   */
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
   * Moves the whole call into the final phase. That is correct if the call ignores duplicates, and
   * its arguments and filter have one value in each partial group.
   */
  #whole(call: AggregateCall): Expression | undefined {
    if (!call.distinct && !IGNORING_DUPLICATES.has(call.overload.id)) return undefined;
    if (call.arguments.length === 0) return undefined;
    // A measure may become a key of the partial groups only if a kernel could not aggregate it: for
    // DISTINCT, strings and booleans.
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

  /** Splits a call whose result can be combined from partial results. */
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

  /**
   * Splits min_by() or max_by() whose key is a timestamp. Each partial group also returns the time
   * of the row that it chose, so that the final phase can choose among the groups. In append-only
   * tables, the arrival time of the row breaks ties, and is returned as well.
   */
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

  /**
   * Adds `calls` as partial aggregates, and combines their results with the aggregate `name`. A
   * FILTER clause goes to the first phase if that can evaluate it, and otherwise to the second.
   */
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
