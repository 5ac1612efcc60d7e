/**
 * Recognises *direct* queries, which run without DuckDB and so avoid its fixed cost. plan-query.ts
 * records them in the plan, and execute/run/direct-stream.ts produces their results.
 *
 * directResult() accepts a query that returns the groups of one kernel, a loop that filters and
 * aggregates the rows of a scan without DuckDB. The query may select and rename columns, compute
 * doubles from them, and sort and limit the groups:
 *
 *     sort t desc, limit 5                     computed  3 := round(2, 1)
 *       extend t := bin#3                      outputs   1, 3
 *              a := round(avg#4, 1)   ──►      order     column 1, descending
 *         scan 1   (kernel)                    limit     5
 *
 * directRows() accepts a query that returns stored columns of one table, with filters that a scan
 * can evaluate. The rows are either unordered, or sorted with the time as the first key:
 *
 *     sort time desc, limit 10                 outputs   host, cpu, time
 *       filter cpu > 90               ──►      filters   rows: cpu > 90
 *         scan 1                               order     time descending, limit 10
 */

import { noOtherFields } from '../../base/fast-paths.ts';
import { type Computed, isTopByTime, type ResultRef } from '../../operators/api.ts';
import type { ColumnRef } from '../analyse/schema-lookup.ts';
import type { Column, ColumnId, Expression, Relation, RelationOf } from '../analyse/typed.ts';
import type { SqlType } from '../analyse/types.ts';
import type { Kernels } from './choose-kernels.ts';
import { type Filters, readFilters } from './kernel-filter.ts';
import { addDefinitions, KernelInput, resolved } from './kernel-input.ts';
import { columnOf } from './new-expressions.ts';
import type { PlanContext } from './plan-context.ts';
import type { ScanPlan } from './scan-plan.ts';
import { listsDimensions } from './scan-plan.ts';
import { ValueReader } from './value-reader.ts';

/** What remains to be done with the output of a kernel or a scan to get the query's result. */
export interface DirectResult {
  /** Derived columns, numbered after the kernel's. Each may read only the kernel's columns. */
  readonly computed: readonly Computed<ResultRef>[];
  /**
   * The source column index of each result column. Keys are numbered first, then aggregates, then
   * derived columns.
   */
  readonly outputs: readonly number[];
  /** Sort keys, most significant first. */
  readonly order: readonly DirectOrder[];
  readonly limit: bigint | undefined;
  readonly offset: bigint | undefined;
  /**
   * Whether a limited result that is sorted by time bin may be computed from only the newest or
   * oldest bins (physical/near-bins.ts).
   */
  readonly mayReadTopBins: boolean;
}

interface DirectOrder {
  /** The index of a kernel column or a derived column. */
  readonly column: number;
  readonly descending: boolean;
  readonly nullsFirst: boolean;
}

/** Types whose values have the same physical form in kernels and in results of DuckDB. */
const TYPES: ReadonlySet<string> = new Set(['double', 'bigint', 'varchar', 'boolean', 'timestamp']);

/**
 * Returns undefined unless the relation only computes columns from a kernel's groups, and sorts and
 * limits them.
 */
export function directResult(
  relation: Relation,
  outputs: readonly Column[],
  { context, kernels }: { readonly context: PlanContext; readonly kernels: Kernels },
): DirectResult | undefined {
  if (!context.fastPaths.allows('direct_groups')) return undefined;
  const definitions = new Map<ColumnId, Expression>();
  let sort: RelationOf<'sort'> | undefined;
  let at = relation;
  while (at.kind !== 'scan') {
    if (at.kind === 'sort' && sort === undefined) sort = at;
    else if (at.kind === 'project' || at.kind === 'extend') addDefinitions(at, definitions);
    else return undefined;
    at = at.input;
  }
  const planned = kernels.get(at.scan);
  if (planned === undefined) return undefined;
  const columns = new ResultColumns(planned.columns, definitions);
  const result = resultOf({ outputs, sort }, (each) =>
    each.kind === 'column' ? columns.numberOf(each.column) : undefined,
  );
  if (result === undefined) return undefined;
  const mayReadTopBins = context.fastPaths.allows('top_bins');
  return { ...result, computed: columns.computedColumns, mayReadTopBins };
}

/** Assigns indexes to the kernel's columns and to the columns derived from them. */
class ResultColumns extends ValueReader<ResultRef> {
  readonly computedColumns: Computed<ResultRef>[] = [];
  readonly #kernel: ReadonlyMap<ColumnId, { readonly at: number; readonly type: SqlType }>;
  readonly #definitions: ReadonlyMap<ColumnId, Expression>;
  /** The indexes of derived columns. */
  readonly #computed = new Map<Expression, number>();

  constructor(kernel: readonly Column[], definitions: ReadonlyMap<ColumnId, Expression>) {
    super((expression) => resolved(expression, definitions), false);
    this.#kernel = new Map(kernel.map(({ id, type }, at) => [id, { at, type }]));
    this.#definitions = definitions;
  }

  /**
   * Returns the index of a column, and adds it to `computedColumns` if it is derived. Returns
   * undefined if only SQL can compute it.
   */
  numberOf(id: ColumnId): number | undefined {
    const definition = this.#definitions.get(id);
    if (definition === undefined) return this.#kernel.get(id)?.at;
    if (definition.kind === 'column') return this.numberOf(definition.column);
    const found = this.#computed.get(definition);
    if (found !== undefined) return found;
    const computed = this.computed(definition);
    if (computed?.type !== 'double') return undefined;
    const number = this.#kernel.size + this.computedColumns.length;
    this.computedColumns.push(computed);
    this.#computed.set(definition, number);
    return number;
  }

  protected override columnOf(expression: Expression) {
    const known = expression.kind === 'column' ? this.#kernel.get(expression.column) : undefined;
    if (known === undefined) return undefined;
    return { column: { kind: 'result', column: known.at } as const, type: known.type };
  }

  /** CASE, coalesce and NULLIF over a kernel's results are left to SQL. */
  protected override choice(): undefined {
    return undefined;
  }
}

const UNSORTED: Partial<RelationOf<'sort'>> = {};

/**
 * Translates the output columns and sort keys into column indexes. `numberOf` gives the index of an
 * expression, or undefined if only SQL can compute it, and the result is then undefined too.
 */
function resultOf(
  {
    outputs,
    sort,
  }: { readonly outputs: readonly Column[]; readonly sort: RelationOf<'sort'> | undefined },
  numberOf: (expression: Expression) => number | undefined,
): DirectResult | undefined {
  const { kind: _kind, input: _input, keys = [], limit, offset, ...rest } = sort ?? UNSORTED;
  noOtherFields(rest);
  const all = [...outputs.map(columnOf), ...keys.map(({ expression }) => expression)];
  const numbers = all.flatMap((each) => (TYPES.has(each.type.kind) ? (numberOf(each) ?? []) : []));
  if (numbers.length < all.length) return undefined;
  const order = keys.map(({ expression: _numbered, descending, nullsFirst, ...restOfKey }, at) => {
    noOtherFields(restOfKey);
    return { column: numbers[outputs.length + at]!, descending, nullsFirst };
  });
  return {
    computed: [],
    outputs: numbers.slice(0, outputs.length),
    order,
    limit,
    offset,
    mayReadTopBins: false,
  };
}

/** A query that returns stored columns of one scan, without SQL. */
export interface DirectRows {
  readonly input: KernelInput;
  /** The columns that are returned or sorted by. */
  readonly columns: readonly ColumnRef[];
  readonly filters: Filters;
  readonly result: DirectResult;
}

/**
 * Returns undefined if the query needs SQL. A sort is accepted in two cases, in which the rows are
 * probably few: the scan searches for the earliest or latest rows up to a LIMIT, or the query names
 * values of a dimension and sorts only by time. In the second case, the physical planner still
 * chooses SQL if the rows turn out to be many.
 */
export function directRows(
  relation: Relation,
  outputs: readonly Column[],
  { context, scans }: { readonly context: PlanContext; readonly scans: readonly ScanPlan[] },
): DirectRows | undefined {
  if (!context.fastPaths.allows('direct_rows')) return undefined;
  const { sort, input: below } = withoutSort(relation);
  const input = KernelInput.of(below);
  const filters = input && readFilters(input, context);
  if (input === undefined || filters === undefined || outputs.length === 0) return undefined;
  const scan = scans.find((each) => each.scan === input.scan.scan);
  const [key, ...otherKeys] = sort?.keys ?? [];
  if (key !== undefined && !isTopByTime(scan?.top)) {
    const isByTime = otherKeys.length === 0 && input.sourceOf(key.expression)?.kind === 'time';
    if (!(isByTime && scan && listsDimensions(scan))) return undefined;
  }
  const columns: ColumnRef[] = [];
  const numberOf = (expression: Expression): number | undefined => {
    const source = input.sourceOf(expression);
    return (
      source && (columns.includes(source) ? columns.indexOf(source) : columns.push(source) - 1)
    );
  };
  const result = resultOf({ outputs, sort }, numberOf);
  return result && { input, columns, filters, result };
}

/** Returns the topmost sort and its input. Relations above it may only choose columns. */
function withoutSort(relation: Relation): {
  readonly sort: RelationOf<'sort'> | undefined;
  readonly input: Relation;
} {
  if (relation.kind === 'sort') return { sort: relation, input: relation.input };
  if (relation.kind === 'project') return withoutSort(relation.input);
  return { sort: undefined, input: relation };
}
