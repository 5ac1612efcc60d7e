/**
 * Lets *ordered operators* compute window functions and ASOF joins instead of DuckDB. These
 * operators process partitions of whole series in order of time, so they need not sort or hash the
 * rows (operators/by-series.ts). physical/choose/choose-sql.ts calls this file.
 *
 * Each subtree that they can compute (read-ordered.ts) is replaced with a scan of their output. An
 * aggregation directly above it is included if a kernel, a loop that aggregates rows without
 * DuckDB, can compute it:
 *
 *     sort                                        sort
 *       aggregate max(peak - bid)        ──►        scan 1     (groups of the window's rows)
 *         window peak := max(bid)
 *           scan 1
 */
import {
  mapColumns,
  type Ordered,
  type SeriesGroups,
  type SeriesRows,
} from '../../../operators/api.ts';
import { mapInputs, walk } from '../../analyse/tree.ts';
import type { Relation, RelationOf, ScanId } from '../../analyse/typed.ts';
import type { ChosenKernel } from '../choose-kernels.ts';
import { directResult } from '../direct.ts';
import { dividedGrouping } from '../divided-grouping.ts';
import { groupingOf, kernelOf } from '../kernel-rule.ts';
import type { NewColumn } from '../new-expressions.ts';
import type { PlanContext } from '../plan-context.ts';
import { type QueryPlan, rewritten } from '../plan-query.ts';
import { columnName } from '../scan-plan.ts';
import { addressOf, type FilteredScan, type OrderedRows } from './ordered-rows.ts';
import { OrderedReader } from './read-ordered.ts';

/** A tree of ordered operators, and whether it returns rows or aggregated groups. */
export interface PlannedBySeries {
  readonly tree: Ordered<FilteredScan>;
  readonly output: SeriesRows | Omit<SeriesGroups, 'statesBytesMax'>;
}

/**
 * Lets the physical planner decide whether a tree of operators will run. If it returns false,
 * smaller subtrees are offered next.
 */
type Accept = (planned: PlannedBySeries) => boolean;

/**
 * Returns the plan with the accepted subtrees replaced. It has `direct` if what remains needs no
 * SQL.
 */
export function planBySeries(plan: QueryPlan, context: PlanContext, accept: Accept): QueryPlan {
  if (!isOrdered(plan.relation)) return plan;
  const reader = new OrderedReader(context);
  const kernels = new Map<ScanId, ChosenKernel>();
  const rest = rewritten(plan, (root, newColumn) =>
    new Replacer({ reader, accept, newColumn, kernels }).replace(root),
  );
  const direct = directResult(rest.relation, rest.outputs, { context, kernels });
  return direct ? { ...rest, direct } : rest;
}

/** Whether the tree has a window or an ASOF join. */
function isOrdered(root: Relation): boolean {
  let isFound = false;
  walk(root, {
    relation(each) {
      isFound ||= each.kind === 'window' || (each.kind === 'join' && each.asof === true);
    },
  });
  return isFound;
}

interface ReplacerOptions {
  readonly reader: OrderedReader;
  readonly accept: Accept;
  readonly newColumn: NewColumn;
  /** Receives the kernels of the accepted groupings. */
  readonly kernels: Map<ScanId, ChosenKernel>;
}

class Replacer {
  readonly #options: ReplacerOptions;

  constructor(options: ReplacerOptions) {
    this.#options = options;
  }

  readonly replace = (relation: Relation): Relation => {
    const grouping = groupingOf(relation);
    const rows = this.#options.reader.read(grouping?.input ?? relation);
    return (rows && this.#replacement(rows, grouping)) ?? mapInputs(relation, this.replace, kept);
  };

  /**
   * Offers the operators, with the grouping above them if there is one. Returns the relation that
   * stands for their output, or undefined if they will not run.
   */
  #replacement(rows: OrderedRows, grouping: RelationOf<'aggregate'> | undefined) {
    const { accept, newColumn, kernels } = this.#options;
    const { scan, context, relation: input } = rows;
    const { tree } = rows.parts;
    if (grouping === undefined) {
      const columns = scan.columns.map(({ column, source }) => ({
        name: columnName(column.id),
        source: addressOf(source),
      }));
      return accept({ tree, output: { kind: 'rows', columns } }) ? input : undefined;
    }
    if (!context.fastPaths.allows('kernels')) return undefined;
    const whole = kernelOf({ ...grouping, input }, context);
    const divided = whole ? undefined : dividedGrouping({ ...grouping, input }, context, newColumn);
    const planned = whole ?? divided?.kernel;
    if (planned === undefined) return undefined;
    const kernel = mapColumns(planned.kernel, addressOf);
    const names = planned.columns.map(({ id }) => columnName(id));
    if (!accept({ tree, output: { kind: 'groups', kernel, names } })) return undefined;
    const groups = { ...scan, columns: [] };
    const replacement = divided?.above(groups) ?? groups;
    kernels.set(scan.scan, { ...planned, replacement });
    return replacement;
  }
}

/**
 * Leaves expressions unchanged, so that their sub-queries stay with SQL. A statement may have
 * several copies of one sub-query.
 */
function kept<T>(expression: T): T {
  return expression;
}
