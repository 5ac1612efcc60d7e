/**
 * Plans a statement's scans: which columns each must read, and which rows it can skip (predicate
 * pushdown). plan-query.ts calls pushDown() on the whole tree, and then planScan() for each scan. A
 * *predicate* is a range or a list of values for one column (predicate.ts).
 *
 * A column has the same id in all relations, so a predicate applies to every relation that has the
 * column. It can be pushed through these relations:
 *
 *     filter, sort without limit, distinct, project, extend     always
 *     aggregate        on a key of all grouping sets, because it removes whole groups
 *     window           on a column that every call partitions by: it removes whole partitions
 *     join             to both sides. A predicate never holds for NULL, so it also removes the rows
 *                      that an outer join fills up with NULL. The condition of ON prunes only a
 *                      side that the join does not preserve. For ASOF, see asof-pruning.ts
 *     set              to both branches, with their own column numbers
 *     cte              if it follows from the predicates of all uses
 *
 * A range on a computed `bin(t, width)` also restricts `t` to the whole bins that start in it.
 *
 * A condition `a.k = b.k` applies the predicates on either column to the other as well. If all
 * values of one column are known, they restrict the other (join-keys.ts). A condition that limits
 * the distance between two times carries a range on one of them over to the other (time-bands.ts).
 *
 * Other conditions are pushed down unchanged, but not as far, because they may be true for NULL:
 * through filters, projections, DISTINCT, inner joins, and to the preserved side of an outer join.
 *
 * This file does not change the tree. sqlPlan() in plan-query.ts later removes the conditions that
 * a scan enforces.
 */

import { assertNever } from '../../base/assert.ts';
import { noOtherFields } from '../../base/fast-paths.ts';
import {
  isAmong,
  listedBy,
  NO_FILTER,
  narrowed,
  type SeriesFilter,
  type TimeRange,
  type TopRows,
} from '../../operators/api.ts';
import type { ColumnRef, TableRef } from '../analyse/schema-lookup.ts';
import { expressionsOf, operandsOf, subqueryOf, walk } from '../analyse/tree.ts';
import type {
  Column,
  ColumnId,
  CteId,
  Expression,
  Relation,
  RelationOf,
  Scan,
  ScanId,
} from '../analyse/typed.ts';
import { candidatePredicates } from './asof-pruning.ts';
import { binnedRanges } from './binned-ranges.ts';
import type { ChosenKernel } from './choose-kernels.ts';
import { KnownKeys } from './join-keys.ts';
import type { Filters } from './kernel-filter.ts';
import { addDefinitions, belongsToSeries, KernelInput } from './kernel-input.ts';
import type { PlanContext } from './plan-context.ts';
import {
  type ColumnEquality,
  conjunctsOf,
  equalityOf,
  isDecided,
  isMeasure,
  isNever,
  mergePredicates,
  predicatesOf,
  type SimplePredicate,
  sourcesOf,
  union,
} from './predicate.ts';
import { bandRanges, bandsOf } from './time-bands.ts';
import { keyTexts } from './typed-keys.ts';

export interface ScanColumnPlan {
  /** The column's name in the generated SQL. */
  readonly name: string;
  readonly column: Column;
  readonly source: ColumnRef;
}

/**
 * What a scan has to read. Every row that the statement needs satisfies all conditions here. The
 * scan need not apply all of them, so it may return other rows, too.
 */
export interface ScanPlan {
  readonly scan: ScanId;
  readonly table: TableRef;
  readonly columns: readonly ScanColumnPlan[];
  /**
   * The time range, and the values of dimensions and of the measure name, to which the scan is
   * limited.
   */
  readonly pruning: Filters;
  /** The row conditions, from which `filters` are derived if SQL reads the rows. */
  readonly input?: KernelInput | undefined;
  /** Conditions that the scan also evaluates, where that is faster than leaving them to SQL. */
  readonly filters?: Filters;
  /**
   * Present if a sort with a LIMIT needs only the first rows in this order, among those that
   * satisfy all conditions.
   */
  readonly top?: TopRows<ColumnRef> | undefined;
  /** Present if a window needs only the last row of each series (newest-ranks.ts). */
  readonly lastRows?: true;
  /** Present if a kernel aggregates the rows without SQL. The scan then returns its groups. */
  readonly kernel?: ChosenKernel;
  /**
   * Present if PromQL reads the scan, series by series. The scan may omit the series that fail one
   * of these filters.
   */
  readonly seriesFilters?: readonly SeriesFilter[];
}

/** The name of a column in the generated SQL. */
export function columnName(column: number): string {
  return `c${column}`;
}

export function planScan(
  scan: Scan,
  { predicates = [], input, top }: Partial<ScanDemand> = {},
): ScanPlan {
  const columns = scanColumns(scan);
  return {
    scan: scan.scan,
    table: scan.table,
    columns,
    input,
    top,
    pruning: pruning(sourcesOf(scan), predicates),
  };
}

export function scanColumns({ columns }: Scan): readonly ScanColumnPlan[] {
  return columns.map(({ column, source }) => ({ name: columnName(column.id), column, source }));
}

/** Returns the conditions by which the scan can skip rows. */
function pruning(sources: KernelInput['sources'], predicates: readonly SimplePredicate[]): Filters {
  let time: TimeRange = {};
  const seriesFilters: SeriesFilter<ColumnRef>[] = [];
  for (const predicate of predicates) {
    const source = sources.get(predicate.column);
    if (source === undefined) continue;
    if (isNever(predicate)) return { ...NO_FILTER, time: { from: 0n, until: 0n } };
    if (predicate.kind === 'range') {
      if (source.kind === 'time') time = narrowed(predicate, {});
    } else if (belongsToSeries(source)) seriesFilters.push(isAmong(source, predicate.values));
  }
  return { time, seriesFilters, rowFilters: NO_FILTER.rowFilters };
}

/** Whether the scan requests only some values of a dimension. */
export function listsDimensions({ pruning }: ScanPlan): boolean {
  return pruning.seriesFilters.some((filter) => listedBy(filter)?.column.kind === 'dimension');
}

/** The constraints on the rows that are needed from a relation. */
interface Demand {
  readonly predicates: readonly SimplePredicate[];
  readonly equalities: readonly ColumnEquality[];
  /** Conditions that are all true, and the definitions of computed columns in them. */
  readonly conditions: readonly Expression[];
  readonly definitions: ReadonlyMap<ColumnId, Expression>;
}

/** Maximum limit of a sort for which the scan searches the first rows. */
const TOP_ROWS_MAX = 100_000n;
/**
 * The types of measures by which a scan can search for the first rows. It compares them as doubles,
 * which keeps their order, although distinct values may become equal.
 */
const RANKED_TYPES: ReadonlySet<string> = new Set(['double', 'bigint', 'timestamp']);

/** The demand without constraints: all rows are needed. */
const EVERYTHING: Demand = {
  predicates: [],
  equalities: [],
  conditions: [],
  definitions: new Map(),
};

/** The constraints on the rows that are needed from a scan. */
export interface ScanDemand {
  readonly predicates: readonly SimplePredicate[];
  readonly input: KernelInput;
  readonly top?: TopRows<ColumnRef>;
}

/** Returns, for each scan, the constraints that the relations above it put on its rows. */
export function pushDown(
  relation: Relation,
  context: PlanContext,
): ReadonlyMap<ScanId, ScanDemand> {
  const pusher = new Pusher(context, new KnownKeys(relation, context));
  pusher.push(relation, EVERYTHING);
  return pusher.scans;
}

/** Walks from the root to the scans, and passes each relation the demand on its rows. */
class Pusher {
  readonly scans = new Map<ScanId, ScanDemand>();
  readonly #context: PlanContext;
  readonly #keys: KnownKeys;
  /** The predicates of each use of a CTE, on the CTE's own columns. */
  readonly #uses = new Map<CteId, (readonly SimplePredicate[])[]>();

  constructor(context: PlanContext, keys: KnownKeys) {
    this.#keys = keys;
    this.#context = context;
  }

  push(relation: Relation, demand: Demand): void {
    for (const expression of expressionsOf(relation)) this.#subqueries(expression);
    switch (relation.kind) {
      case 'scan':
        this.scans.set(relation.scan, {
          predicates: closed(demand),
          input: new KernelInput(relation, demand.conditions, demand.definitions),
        });
        return;
      case 'cte-scan':
        this.#useCte(relation, demand);
        return;
      case 'with':
        this.push(relation.input, demand);
        // A CTE can be used by later ones, so all its uses are known only after those.
        for (const { cte, relation: body } of relation.ctes.toReversed()) {
          this.push(body, { ...EVERYTHING, predicates: union(this.#uses.get(cte) ?? []) });
        }
        return;
      case 'filter':
        this.#filter(relation, demand);
        return;
      case 'project':
      case 'extend': {
        const definitions = new Map(demand.definitions);
        addDefinitions(relation, definitions);
        const predicates = [
          ...demand.predicates,
          ...binnedRanges(relation, demand.predicates, this.#context),
          ...keyTexts(relation, () => closed(demand)),
        ];
        this.push(relation.input, { ...demand, predicates, definitions });
        return;
      }
      case 'distinct':
        this.#distinct(relation, demand);
        return;
      case 'sort':
        this.#sort(relation, demand);
        return;
      case 'aggregate':
        this.push(relation.input, onlyOn(demand, keysOfAllSets(relation)));
        return;
      case 'window':
        this.push(relation.input, onlyOn(demand, partitionColumns(relation)));
        return;
      case 'join':
        this.#join(relation, demand);
        return;
      case 'set':
        this.#set(relation, demand);
        return;
      case 'single-row':
      case 'promql':
      case 'values':
      case 'unnest':
        return;
      default:
        assertNever(relation, 'relation');
    }
  }

  #filter({ kind: _kind, input, condition, ...rest }: RelationOf<'filter'>, demand: Demand): void {
    noOtherFields(rest);
    this.push(input, this.#and(demand, condition));
  }

  #distinct(distinct: RelationOf<'distinct'>, demand: Demand): void {
    const { kind: _kind, input, columns: _columns, ...rest } = distinct;
    noOtherFields(rest);
    this.push(input, demand);
  }

  /** Whatever the operator is, a row of the result depends only on equal rows of the branches. */
  #set(set: RelationOf<'set'>, demand: Demand): void {
    const { columns, left, leftColumns, right, rightColumns, ...others } = set;
    const { kind: _kind, operator: _operator, all: _all, ...rest } = others;
    noOtherFields(rest);
    this.push(left, renamed(demand, columns, leftColumns));
    this.push(right, renamed(demand, columns, rightColumns));
  }

  /**
   * Conditions above a LIMIT or OFFSET must not be pushed below it. But if a limited sort reads one
   * scan, and its first key is the time or a number, the scan needs only its first few rows.
   */
  #sort(sort: RelationOf<'sort'>, demand: Demand): void {
    const { kind: _kind, input, keys, limit, offset, ...rest } = sort;
    noOtherFields(rest);
    this.push(input, limit === undefined && offset === undefined ? demand : EVERYTHING);
    const [first] = keys;
    if (first === undefined || limit === undefined) return;
    const count = limit + (offset ?? 0n);
    const below = count > TOP_ROWS_MAX ? undefined : KernelInput.of(input);
    const { expression, descending, nullsFirst, ...restOfKey } = first;
    noOtherFields(restOfKey);
    const column = below?.sourceOf(expression);
    if (below === undefined || column === undefined) return;
    const { fastPaths } = this.#context;
    const { scan } = below.scan;
    const isRanked =
      column.kind === 'time' || (isMeasure(column) && RANKED_TYPES.has(column.type.kind));
    if (isRanked && fastPaths.allows('top_rows')) {
      const top = { column, count: Number(count), descending, nullsFirst };
      this.scans.set(scan, { ...this.scans.get(scan)!, top });
    }
  }

  /** Returns the demand with a further condition, and with the predicates that follow from it. */
  #and(demand: Demand, condition: Expression): Demand {
    const conjuncts = conjunctsOf(condition);
    return {
      ...demand,
      conditions: [...conjuncts, ...demand.conditions],
      predicates: [
        ...demand.predicates,
        ...conjuncts.flatMap((conjunct) => predicatesOf(conjunct, this.#context)),
        ...conjuncts.flatMap((conjunct) => this.#keys.predicatesOf(conjunct)),
      ],
      equalities: [
        ...demand.equalities,
        ...conjuncts.flatMap((conjunct) => equalityOf(conjunct) ?? []),
      ],
    };
  }

  #join(join: RelationOf<'join'>, demand: Demand): void {
    // A lateral join prunes like any other: its right side only uses the values of left rows.
    const { kind: _kind, lateral: _lateral, type, left, right, condition, asof, ...rest } = join;
    noOtherFields(rest);
    const all = condition === undefined ? demand : this.#and(demand, condition);
    const both = asof ? all : this.#withBands(all);
    const leftPreserved = type === 'left' || type === 'full';
    const rightPreserved = type === 'right' || type === 'full';
    const on = condition === undefined ? [] : conjunctsOf(condition);
    // Conditions from above the join may be true for NULL, so they must not reach a side that the
    // join fills with NULL. Those of ON must not reach a side whose rows it preserves.
    const conditionsOf = (isPreserved: boolean, isOtherPreserved: boolean) => {
      if (isPreserved) return isOtherPreserved ? [] : demand.conditions;
      return isOtherPreserved ? on : both.conditions;
    };
    this.push(left, {
      ...(leftPreserved ? demand : both),
      conditions: conditionsOf(leftPreserved, rightPreserved),
    });
    if (asof && condition) {
      this.push(right, { ...EVERYTHING, predicates: candidatePredicates(condition, closed(both)) });
      return;
    }
    this.push(right, {
      ...(rightPreserved ? demand : both),
      conditions: conditionsOf(rightPreserved, leftPreserved),
    });
  }

  /** Adds the time ranges that follow from conditions such as `b BETWEEN a - 5m AND a`. */
  #withBands(demand: Demand): Demand {
    if (!this.#context.fastPaths.allows('band_joins')) return demand;
    const ranges = bandRanges(bandsOf(demand.conditions, this.#context), closed(demand));
    return { ...demand, predicates: [...demand.predicates, ...ranges] };
  }

  #useCte(use: RelationOf<'cte-scan'>, demand: Demand): void {
    const sources = new Map(use.columns.map(({ column, source }) => [column.id, source]));
    const needed = closed(demand).flatMap((predicate) => {
      const source = sources.get(predicate.column);
      return source === undefined ? [] : [{ ...predicate, column: source }];
    });
    const uses = this.#uses.get(use.cte);
    if (uses) uses.push(needed);
    else this.#uses.set(use.cte, [needed]);
  }

  #subqueries(expression: Expression): void {
    const query = subqueryOf(expression);
    if (query) this.push(query.relation, EVERYTHING);
    for (const operand of operandsOf(expression)) this.#subqueries(operand);
  }
}

/**
 * Returns the filters by which a scan skips rows, and the conditions that these do not enforce. The
 * plan cache uses this to plan a scan again with other constants.
 */
export function pruningAndRest(
  { conditions, sources }: KernelInput,
  context: PlanContext,
): { readonly skipped: Filters; readonly rest: readonly Expression[] } {
  const predicates: SimplePredicate[] = [];
  const equalities: ColumnEquality[] = [];
  const rest: Expression[] = [];
  for (const condition of conditions) {
    const own = predicatesOf(condition, context);
    for (const predicate of own) predicates.push(predicate);
    const equality = equalityOf(condition);
    if (equality !== undefined) equalities.push(equality);
    if (!isDecided(condition, own, sources)) rest.push(condition);
  }
  return { skipped: pruning(sources, closed({ predicates, equalities })), rest };
}

/**
 * Returns the predicates together with those that the equalities of columns imply (their transitive
 * closure), merged into one for each column and kind.
 */
function closed({
  predicates,
  equalities,
}: Pick<Demand, 'predicates' | 'equalities'>): readonly SimplePredicate[] {
  if (equalities.length === 0) return mergePredicates(predicates);
  const classes = new Map<ColumnId, Set<ColumnId>>();
  for (const { left, right } of equalities) {
    const joined = new Set([...(classes.get(left) ?? [left]), ...(classes.get(right) ?? [right])]);
    for (const column of joined) classes.set(column, joined);
  }
  const all: SimplePredicate[] = [];
  for (const each of predicates) {
    for (const column of classes.get(each.column) ?? [each.column]) all.push({ ...each, column });
  }
  return mergePredicates(all);
}

/** Returns a demand that has only the predicates on these columns. */
function onlyOn(demand: Demand, columns: ReadonlySet<ColumnId>): Demand {
  const predicates = closed(demand).filter((predicate) => columns.has(predicate.column));
  return { ...EVERYTHING, predicates };
}

function keysOfAllSets(aggregate: RelationOf<'aggregate'>): ReadonlySet<ColumnId> {
  const { kind: _kind, input: _input, keys: _keys, sets, ...calls } = aggregate;
  // Aggregates and grouping() depend only on the rows of their own group.
  const { aggregates: _aggregates, groupings: _groupings, ...rest } = calls;
  noOtherFields(rest);
  // A set without keys has a row even if its input is empty, so its input must not be pruned.
  const [first = [], ...others] = sets;
  return new Set(first.filter((key) => others.every((set) => set.includes(key))));
}

function partitionColumns(window: RelationOf<'window'>): ReadonlySet<ColumnId> {
  const { kind: _kind, input: _input, calls, ...rest } = window;
  noOtherFields(rest);
  const [first = [], ...others] = calls.map((call) =>
    call.partitionBy.flatMap((key) => (key.kind === 'column' ? [key.column] : [])),
  );
  return new Set(first.filter((key) => others.every((keys) => keys.includes(key))));
}

/** Translates the predicates on the columns of a set operation to the columns of one branch. */
function renamed(demand: Demand, columns: readonly Column[], branch: readonly ColumnId[]): Demand {
  const predicates = closed(demand).flatMap((predicate) => {
    const at = columns.findIndex((column) => column.id === predicate.column);
    const column = branch[at];
    return column === undefined ? [] : [{ ...predicate, column }];
  });
  return { ...EVERYTHING, predicates };
}

/** Returns all scans of the tree, including those of sub-queries. */
export function scansOf(relation: Relation): readonly RelationOf<'scan'>[] {
  const scans: RelationOf<'scan'>[] = [];
  walk(relation, { relation: (each) => each.kind === 'scan' && scans.push(each) });
  return scans;
}
