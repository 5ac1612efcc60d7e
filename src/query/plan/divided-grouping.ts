/**
 * Two-phase aggregation, for a grouping that no kernel can compute directly. A kernel groups the
 * rows by dimensions, time bins and measure values. SQL then aggregates these partial groups, which
 * are far fewer than the rows:
 *
 *     aggregate [hour]  avg(cpu)              aggregate [hour]  sum(s) / sum(n)
 *       extend hour := hour(time)    ──►        extend hour := hour(start)
 *         filter day_of_week(time) < 6            filter day_of_week(start) < 6
 *           scan                                    aggregate [start]  s := sum(cpu), n := …
 *                                                     extend start := bin(time, 1h)
 *                                                       scan
 *
 * This requires keys and conditions that are constant within each partial group (group-reader.ts),
 * and aggregates that can be combined from partial aggregates (AggregateDivider).
 */

import { noOtherFields } from '../../base/fast-paths.ts';
import { conjunction, literal } from '../analyse/build.ts';
import { columnsMadeIn } from '../analyse/tree.ts';
import type {
  AggregateCall,
  Column,
  ComputedColumn,
  Expression,
  Relation,
  RelationOf,
} from '../analyse/typed.ts';
import { BIGINT, BOOLEAN, INTERVAL_DAY_SECOND, TIMESTAMP } from '../analyse/types.ts';
import { GroupReader } from './group-reader.ts';
import { KERNEL_AGGREGATES } from './kernel-aggregates.ts';
import { readFilters } from './kernel-filter.ts';
import { complete, KernelInput } from './kernel-input.ts';
import { groupingOf, kernelOf, type PlannedKernel } from './kernel-rule.ts';
import type { LiftedJoin } from './lookup-joins.ts';
import { aggregateOf, callOf, columnOf, type NewColumn, operationOf } from './new-expressions.ts';
import type { PlanContext } from './plan-context.ts';
import { conjunctsOf } from './predicate.ts';
import { trim } from './trim.ts';

type Grouping = RelationOf<'aggregate'>;

export interface DividedGrouping {
  readonly kernel: PlannedKernel;
  /** Builds the final aggregation over the kernel's output, and the other sides of its joins. */
  readonly above: (groups: Relation, others?: readonly Relation[]) => Relation;
}

/** With shorter bins there are hardly fewer groups than rows. */
const SPAN_NANOS_MIN = 60_000_000_000n;

/** `joins` have been taken out of the grouping's input. */
export function dividedGrouping(
  relation: Relation,
  context: PlanContext,
  newColumn: NewColumn,
  joins: readonly LiftedJoin[] = [],
): DividedGrouping | undefined {
  const grouping = groupingOf(relation);
  if (grouping === undefined || !context.fastPaths.allows('two_phase_aggregation'))
    return undefined;
  const input = KernelInput.of(grouping.input);
  if (input === undefined) return undefined;
  const start = newColumn(TIMESTAMP);
  const joined = new Set(joins.flatMap(({ other }) => [...columnsMadeIn(other)]));
  const groups = new GroupReader(input, context, { start, newColumn, joined });
  const joinedWith = joinsOver(groups, joins);
  if (joinedWith === undefined) return undefined;
  const isOfKernel = (condition: Expression): boolean =>
    readFilters(input.with([condition]), context, false) !== undefined;
  const isWhole = joins.length === 0 && readFilters(input, context) !== undefined;
  const left = isWhole ? [] : input.conditions.filter((condition) => !isOfKernel(condition));
  const conditions = complete(left.map((condition) => groups.read(condition, 'rows')));
  const keys = complete(
    grouping.keys.map((column) => {
      const expression = groups.read(input.column(column), 'rows');
      return expression && { column, expression };
    }),
  );
  const divider = new AggregateDivider({ groups, isOfKernel, newColumn });
  const results = complete(grouping.aggregates.map((call) => divider.divide(call)));
  if (!conditions || !keys || !results) return undefined;
  if (groups.span > 0n && groups.span < SPAN_NANOS_MIN) return undefined;
  const within = {
    start,
    input: without(grouping.input, new Set(left)),
    aggregates: divider.within,
  };
  const smaller = partialGroups(groups, input, within);
  const columns = [...smaller.keys, ...smaller.aggregates.map(({ column }) => column)];
  const kernel = kernelOf(
    trim(
      smaller,
      columns.map(({ id }) => id),
    ),
    context,
    isWhole,
  );
  // A grouping without keys would return one group even for empty input.
  if (kernel === undefined || kernel.kernel.keys.length === 0) return undefined;
  const above = (partial: Relation, others: readonly Relation[] = []): Relation => {
    const scan = joinedWith(partial, others);
    const condition = conjunction(conditions);
    const filtered: Relation =
      condition === undefined ? scan : { kind: 'filter', input: scan, condition };
    const computed = keys.filter(({ column, expression }) => !isColumn(expression, column));
    return extended(secondPhase(grouping, extended(filtered, computed), divider.above), results);
  };
  return { kernel, above };
}

/** Returns undefined if rows of one partial group might match different rows. */
function joinsOver(groups: GroupReader, joins: readonly LiftedJoin[]) {
  const conditions = complete(
    joins.map(({ condition = literal(true, BOOLEAN) }) => groups.read(condition, 'rows')),
  );
  if (conditions === undefined) return undefined;
  return (partial: Relation, others: readonly Relation[]): Relation =>
    joins.reduce<Relation>((left, { type }, at) => {
      return {
        kind: 'join',
        type,
        lateral: false,
        left,
        right: others[at]!,
        condition: conditions[at]!,
      };
    }, partial);
}

/** Returns the statement's grouping, with its keys and grouping sets, over the kernel's groups. */
function secondPhase(
  { kind, keys, sets, groupings, input: _rows, aggregates: _ofRows, ...rest }: Grouping,
  input: Relation,
  aggregates: readonly AggregateCall[],
): Grouping {
  noOtherFields(rest);
  return { kind, input, keys, sets, aggregates, groupings };
}

function isColumn(expression: Expression, { id }: Column): boolean {
  return expression.kind === 'column' && expression.column === id;
}

/** The kernel's partial groups: one per combination of series, relevant value and bin. */
function partialGroups(
  { columns, computed, span }: GroupReader,
  { scan }: KernelInput,
  { start, input, aggregates }: Pick<Grouping, 'input' | 'aggregates'> & { readonly start: Column },
): Grouping {
  const time = scan.columns.find(({ source }) => source.kind === 'time');
  const bin = time && callOf('bin', [columnOf(time.column), literal(span, INTERVAL_DAY_SECOND)]);
  const isBinned = span > 0n && bin !== undefined;
  const keys = isBinned ? [...columns.values(), start] : [...columns.values()];
  return {
    kind: 'aggregate',
    input: extended(input, [
      ...computed,
      ...(isBinned ? [{ column: start, expression: bin }] : []),
    ]),
    keys,
    sets: [keys.map(({ id }) => id)],
    aggregates,
    groupings: [],
  };
}

function extended(input: Relation, additions: readonly ComputedColumn[]): Relation {
  return additions.length === 0 ? input : { kind: 'extend', input, additions };
}

/** Returns the relation without these conditions of its filters. */
export function without(relation: Relation, conditions: ReadonlySet<Expression>): Relation {
  switch (relation.kind) {
    case 'filter': {
      const input = without(relation.input, conditions);
      const kept = conjunctsOf(relation.condition).filter((each) => !conditions.has(each));
      const condition = conjunction(kept);
      return condition === undefined ? input : { kind: 'filter', input, condition };
    }
    case 'extend':
    case 'project':
      return { ...relation, input: without(relation.input, conditions) };
    default:
      return relation;
  }
}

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
 *     max_by(x, time)    x at the latest of the latest times
 *     count(DISTINCT d)  the same, if d has one value in each small group
 *
 * Percentiles, standard deviations and the like are not supported, because they cannot be combined
 * from partial results.
 */
class AggregateDivider {
  /** The partial aggregates, which a kernel computes. */
  readonly within: AggregateCall[] = [];
  /** The final aggregates, which SQL computes. */
  readonly above: AggregateCall[] = [];
  readonly #groups: GroupReader;
  readonly #isOfKernel: (condition: Expression) => boolean;
  readonly #newColumn: NewColumn;

  constructor(options: {
    readonly groups: GroupReader;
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
      case 'last': {
        const [, time] = call.arguments;
        if (time?.type.kind !== 'timestamp') return undefined;
        const edge = this.#aggregate(kind === 'last' ? 'max' : 'min', [time]);
        return this.#combined(call.overload.name, call, [call, edge]);
      }
      default:
        return undefined;
    }
  }

  #aggregate(name: string, args: readonly Expression[]): AggregateCall {
    return aggregateOf(name, args, this.#newColumn);
  }

  /** Adds `calls` as partial aggregates, and combines their results with the aggregate `name`. */
  #combined(
    name: string,
    { filter }: AggregateCall,
    calls: readonly AggregateCall[],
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
    const combining = this.#aggregate(name, values);
    this.above.push({ ...combining, ...(outside && { filter: outside }) });
    return columnOf(combining.column);
  }
}
