/**
 * Plans two-phase aggregation, for a grouping that a kernel cannot compute by itself, or only
 * slowly. A kernel is a loop that filters and aggregates the rows of a scan without DuckDB. It
 * groups the rows by dimensions, time bins and measure values. SQL then aggregates these *partial
 * groups*, which are far fewer than the rows:
 *
 *     aggregate [hour]  avg(cpu)              aggregate [hour]  sum(s) / sum(n)
 *       extend hour := hour(time)    ──►        extend hour := hour(start)
 *         filter day_of_week(time) < 6            filter day_of_week(start) < 6
 *           scan                                    aggregate [start]  s := sum(cpu), n := …
 *                                                     extend start := bin(time, 1h)
 *                                                       scan
 *
 * This requires keys and conditions that are constant within each partial group (group-reader.ts),
 * and aggregates that can be combined from partial aggregates (aggregate-divider.ts). The callers
 * are choose-kernels.ts and by-series/plan-by-series.ts.
 */

import { noOtherFields } from '../../base/fast-paths.ts';
import { conjunction, literal } from '../analyse/build.ts';
import { columnsMadeIn } from '../analyse/tree.ts';
import type { AggregateCall, Column, Expression, Relation, RelationOf } from '../analyse/typed.ts';
import { BOOLEAN, INTERVAL_DAY_SECOND, TIMESTAMP } from '../analyse/types.ts';
import { AggregateDivider } from './aggregate-divider.ts';
import { GroupReader } from './group-reader.ts';
import { readFilters } from './kernel-filter.ts';
import { complete, KernelInput } from './kernel-input.ts';
import { groupingOf, kernelOf, type PlannedKernel } from './kernel-rule.ts';
import type { LiftedJoin } from './lookup-joins.ts';
import { callOf, columnOf, extended, type NewColumn } from './new-expressions.ts';
import type { PlanContext } from './plan-context.ts';
import { conjunctsOf } from './predicate.ts';
import { trim } from './trim.ts';

type Grouping = RelationOf<'aggregate'>;

export interface DividedGrouping {
  readonly kernel: PlannedKernel;
  /**
   * Builds the second phase over `groups`, the kernel's output. If joins were taken out of the
   * input, `others` has the other side of each.
   */
  readonly above: (groups: Relation, others?: readonly Relation[]) => Relation;
}

/**
 * The shortest bin of the partial groups. With shorter ones, there would be hardly fewer groups
 * than rows.
 */
const SPAN_NANOS_MIN = 60_000_000_000n;

/**
 * Returns undefined if the relation is no grouping that can be split. `joins` are those that
 * lookup-joins.ts has taken out of its input. They are applied between the two phases.
 */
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
  // If the kernel applies all conditions and no join follows, it reads only rows that the query
  // needs, so it may raise errors. Otherwise it must not. The conditions that are `left` are
  // evaluated by SQL, on the partial groups.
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

/**
 * Returns a function that applies the joins to the partial groups. Returns undefined if the rows of
 * one partial group might match different rows of another side.
 */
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

/** Returns the statement's grouping, with its keys and grouping sets, over partial groups. */
export function secondPhase(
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

/**
 * Builds the first phase. Its keys are the columns that the GroupReader has collected, and the
 * start of a time bin if an expression depends on the time.
 */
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
