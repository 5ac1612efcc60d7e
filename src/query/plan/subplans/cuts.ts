/**
 * Finds the ways in which several workers can share a query over a large scan. A *cut* divides the
 * logical plan in two. The *part* runs once for each share of the scan's rows, as a subplan in a
 * worker. The *rest* runs once, in the member (the process that has received the query), over the
 * rows of all parts. physical/subplans/choose-cut.ts chooses among the cuts.
 *
 * The rows are divided either in any way, or by a *key*, which is a dimension or the measure name.
 * spread.ts finds how much of the plan can be in the part. A grouping, DISTINCT or a limited sort
 * just above that runs in two phases, one on each side (phases.ts):
 *
 *     aggregate  max(step)                   rest   aggregate  max(m)
 *       window  step := … BY device    ──►            scan 1
 *         scan 1                             part   aggregate  m := max(step)
 *                                                     window  step := … BY device
 *                                                       scan 1
 *
 * If the rest begins with a grouping and then reduces its groups, for example by HAVING, it is cut
 * once more. Workers then also *merge* the groups, each those of one hash partition.
 */
import { conjunction, literal } from '../../analyse/build.ts';
import {
  anyWithin,
  inputsOf,
  mapInputs,
  ownColumnsOf,
  refersTo,
  walk,
} from '../../analyse/tree.ts';
import type {
  Column,
  Expression,
  Relation,
  Scan,
  ScanColumn,
  ScanId,
} from '../../analyse/typed.ts';
import { BOOLEAN, physicalType } from '../../analyse/types.ts';
import { KernelInput } from '../kernel-input.ts';
import { columnOf, operationOf } from '../new-expressions.ts';
import type { PlanContext } from '../plan-context.ts';
import { type QueryPlan, sqlPlan, undecidedCondition } from '../plan-query.ts';
import { scansOf } from '../scan-plan.ts';
import { groupedDistincts } from './grouped-distincts.ts';
import { phasesOf } from './phases.ts';
import {
  type IsSmall,
  isRepeatable,
  keysOf,
  pathFrom,
  type Spread,
  spreadsAbove,
  spreadsAlong,
} from './spread.ts';

export interface Cut extends Pick<Spread, 'keys'> {
  readonly part: Relation;
  /** The columns that the part returns. */
  readonly columns: readonly Column[];
  /**
   * The rest of the query. In place of the part, it has a scan without columns, whose id is that of
   * the divided scan.
   */
  readonly rest: Relation;
  readonly lastColumn: number;
  /**
   * The kinds of the part's relations that return fewer rows than they get, from the scan up. The
   * last is `files` if the part is the whole query of an UNLOAD, and so returns no rows at all.
   */
  readonly reductions: readonly (Relation['kind'] | 'files')[];
  readonly merge?: Merge | undefined;
}

/**
 * A second cut, of the rest. Its part finishes the groups, and is correct for any division of the
 * first parts' rows that keeps rows with equal `keys` together.
 */
export interface Merge extends Pick<Cut, 'part' | 'columns' | 'rest' | 'lastColumn'> {
  readonly keys: readonly Column[];
}

/** The values of a key from `from` up to, not including, `until`. NULL is a range by itself. */
export type KeyInterval = { readonly from: string; readonly until: string | undefined } | null;

/** The DuckDB types that a part may return, each with the type in which it is sent. */
export const SENT_TYPES = new Map<string, 'boolean' | 'bigint' | 'double' | 'varchar'>([
  ['BOOLEAN', 'boolean'],
  ['INTEGER', 'bigint'],
  ['BIGINT', 'bigint'],
  ['DOUBLE', 'double'],
  ['VARCHAR', 'varchar'],
]);

/**
 * Returns the possible cuts above the scan `id`: one for any division of its rows, and one for the
 * division by each of its keys. Each has as much of the plan in its part as possible.
 */
export function cutsOf(
  plan: QueryPlan,
  context: PlanContext,
  id: ScanId,
  isSmall: IsSmall,
): readonly Cut[] {
  const path = pathFrom(id, sqlPlan(plan, context).relation);
  const [scan] = path;
  if (scan?.kind !== 'scan' || endsEarly(path)) return [];
  const query = { plan, context, path, scan, isSmall, writesFiles: context.unload !== undefined };
  const ofDistincts = withGroupedDistincts(query);
  // The rewrite of DISTINCT aggregates is used only if workers can then merge the groups.
  const merged = ofDistincts && cutBy(undefined, ofDistincts);
  const byObjects = merged?.merge ? merged : cutBy(undefined, query);
  return [byObjects, ...keysOf(scan).map((key) => cutBy(key, query))].flatMap((cut) => cut ?? []);
}

function cutBy(key: ScanColumn | undefined, query: Query): Cut | undefined {
  const cut = highestCut(spreadsAlong(query.path, key, query.isSmall), query);
  return cut && { ...cut, merge: mergeOf(cut, query) };
}

function highestCut(spreads: readonly Spread[], query: Query): Cut | undefined {
  for (const spread of spreads.toReversed()) {
    const cut = cutAbove(spread, query);
    if (cut !== undefined) return cut;
  }
  return undefined;
}

/** Cuts the rest once more, if it begins with a grouping whose groups are reduced further. */
function mergeOf({ rest, lastColumn }: Cut, whole: Query): Merge | undefined {
  const path = pathFrom(whole.scan.scan, rest);
  const [, grouping, ...above] = path;
  const keys = grouping ? keysOfGroups(grouping) : [];
  if (!grouping || keys.length === 0 || !isRepeatable(grouping, isNeverSmall)) return undefined;
  const groups: Spread = { relation: grouping, keys: new Map(), columns: new Set() };
  const query = { ...whole, plan: { ...whole.plan, lastColumn }, path, writesFiles: false };
  const cut = highestCut(spreadsAbove(groups, above, isNeverSmall), query);
  // The grouping itself is one reduction. Without another, the member would receive every group
  // anyway.
  const isWorthIt = cut && cut.reductions.length > 1 && scansOf(cut.part).length === 1;
  return isWorthIt ? { ...cut, keys } : undefined;
}

/** Counts no scan as small, so that a merge never includes a read of a table. */
const isNeverSmall: IsSmall = () => false;

function keysOfGroups(relation: Relation): readonly Column[] {
  if (relation.kind === 'distinct') return relation.columns;
  return relation.kind === 'aggregate' && relation.sets.length === 1 ? relation.keys : [];
}

/**
 * Returns the query with the DISTINCT aggregates of the first grouping above the scan turned into
 * two groupings (grouped-distincts.ts), or undefined if that is not possible.
 */
function withGroupedDistincts(query: Query): Query | undefined {
  const { plan, path, scan } = query;
  let { lastColumn } = plan;
  const grouping = path.find(({ kind }) => kind === 'aggregate');
  const grouped = grouping && groupedDistincts(grouping, (type) => ({ id: ++lastColumn, type }));
  const root = grouped && replaced(path.at(-1)!, grouping, grouped);
  return root && { ...query, plan: { ...plan, lastColumn }, path: pathFrom(scan.scan, root) };
}

function replaced(root: Relation, relation: Relation, replacement: Relation): Relation {
  const replace = (each: Relation): Relation =>
    each === relation ? replacement : mapInputs(each, replace);
  return replace(root);
}

/** Whether a LIMIT can be reached before all rows are read. */
function endsEarly(path: readonly Relation[]): boolean {
  const first = path.find(({ kind }) => kind === 'sort' || kind === 'aggregate');
  return first?.kind === 'sort' && first.keys.length === 0;
}

/** A query that is being cut. `path` has its relations from the divided scan up to the root. */
interface Query {
  readonly plan: QueryPlan;
  readonly context: PlanContext;
  readonly path: readonly Relation[];
  readonly scan: Scan;
  readonly isSmall: IsSmall;
  /** Whether a part that is the whole query writes the files of an UNLOAD. */
  readonly writesFiles: boolean;
}

/**
 * Cuts the plan above `relation`, or between the phases of its parent if that can be split. Returns
 * undefined unless the part reduces its rows, its columns can be sent, and no large scan is left in
 * the rest.
 */
function cutAbove({ relation, keys }: Spread, query: Query): Cut | undefined {
  const { plan, context, path, scan, isSmall, writesFiles } = query;
  let { lastColumn } = plan;
  const rows = { ...scan, columns: [] };
  const height = path.indexOf(relation) + 1;
  const parent = path[height];
  const phases =
    parent && isRepeatable(parent, isSmall)
      ? phasesOf(parent, rows, (type) => ({ id: ++lastColumn, type }))
      : undefined;
  const below = path.slice(0, phases ? height + 1 : height);
  const [part, replacement] = phases ?? [relation, rows];
  const rest = replaced(path.at(-1)!, below.at(-1)!, replacement);
  const columns = columnsBetween(part, rest, plan);
  const kinds = below.filter((each) => reduces(each, context)).map(({ kind }) => kind);
  const reductions = writesFiles && !parent ? [...kinds, 'files' as const] : kinds;
  const isSent = ({ type }: Column) =>
    type.kind !== 'unknown' && SENT_TYPES.has(physicalType(type));
  if (reductions.length === 0 || columns.length === 0 || !columns.every(isSent)) return undefined;
  const hasAll = scansOf(rest).every((each) => each.columns.length === 0 || isSmall(each.scan));
  return hasAll ? { keys, part, columns, rest, lastColumn, reductions } : undefined;
}

/** Whether the relation probably returns far fewer rows than it reads. */
function reduces(relation: Relation, context: PlanContext): boolean {
  if (relation.kind === 'filter') {
    // Conditions on the time have pruned the objects already, so most rows pass them.
    const condition = undecidedCondition(relation, context);
    const isTime = (id: number) => KernelInput.of(relation)?.sources.get(id)?.kind === 'time';
    return (
      condition !== undefined &&
      anyWithin(condition, (each) => each.kind === 'column' && !isTime(each.column))
    );
  }
  return relation.kind === 'aggregate' || relation.kind === 'distinct' || relation.kind === 'sort';
}

/** Returns the columns of the part that the rest or the query's result uses. */
function columnsBetween(part: Relation, rest: Relation, { outputs }: QueryPlan): readonly Column[] {
  const used = new Set(outputs.map(({ id }) => id));
  // The callback always returns false. It only collects the ids.
  refersTo(rest, (id) => !used.add(id));
  walk(rest, {
    relation(each) {
      const named = each.kind === 'with' ? each.ctes.flatMap(({ columns }) => columns) : [];
      for (const { id } of each.kind === 'aggregate' ? each.keys : named) used.add(id);
    },
  });
  return outputsOf(part).filter(({ id }) => used.delete(id));
}

function outputsOf(relation: Relation): readonly Column[] {
  if ('columns' in relation && relation.kind !== 'scan' && relation.kind !== 'cte-scan')
    return relation.columns;
  const passed =
    relation.kind === 'aggregate' ? relation.keys : inputsOf(relation).flatMap(outputsOf);
  return [...passed, ...ownColumnsOf(relation)];
}

/** Returns the part with a filter on each divided scan, which keeps the keys in one interval. */
export function partWithin({ part, keys }: Cut, interval: KeyInterval): Relation {
  const narrow = (each: Relation): Relation => {
    const key = each.kind === 'scan' ? keys.get(each.scan) : undefined;
    if (key === undefined) return mapInputs(each, narrow);
    return { kind: 'filter', input: each, condition: isWithin(columnOf(key.column), interval) };
  };
  return narrow(part);
}

function isWithin(value: Expression, interval: KeyInterval): Expression {
  if (interval === null) return { kind: 'is-null', type: BOOLEAN, value };
  const { from, until } = interval;
  const below = until === undefined ? [] : [operationOf('<', value, literal(until, value.type))];
  return conjunction([operationOf('>=', value, literal(from, value.type)), ...below])!;
}
