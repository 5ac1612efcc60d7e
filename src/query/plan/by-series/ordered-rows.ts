/**
 * Represents the rows that a tree of *ordered operators* produces, while read-ordered.ts builds
 * that tree from the scan up. These operators compute windows and ASOF joins without DuckDB, on
 * partitions of whole series whose rows are in order of time (operators/by-series.ts).
 *
 * The planner's rules for filters and aggregates expect the scan of a table. So that they can be
 * reused, the operators' output is presented as the scan of a virtual table. Its time is that of
 * the leftmost real scan, and every other column is a measure whose name is the column's id.
 */
import { FastPaths } from '../../../base/fast-paths.ts';
import { ARRIVAL_COLUMN_NAME } from '../../../base/rows/hidden-columns.ts';
import type { StoredType } from '../../../base/types.ts';
import {
  type KernelColumn,
  mapFilter,
  mapOperand,
  NO_FILTER,
  type Operand,
  type Ordered,
  orderedColumn,
  partitionsIn,
} from '../../../operators/api.ts';
import type { ColumnRef } from '../../analyse/schema-lookup.ts';
import type {
  Column,
  ColumnId,
  ComputedColumn,
  Expression,
  Relation,
  Scan,
} from '../../analyse/typed.ts';
import { type Filters, RowReader, readFilters } from '../kernel-filter.ts';
import { belongsToSeries, complete, KernelInput } from '../kernel-input.ts';
import type { PlanContext } from '../plan-context.ts';
import { sourcesOf } from '../predicate.ts';
import { keyTextOf } from '../typed-keys.ts';

/** A scan at a leaf of the tree, with its conditions and the filters that implement them. */
export interface FilteredScan {
  readonly scan: Scan;
  readonly conditions: readonly Expression[];
  readonly filters: Filters;
}

interface Parts {
  readonly tree: Ordered<FilteredScan>;
  /** The columns that the operators return. */
  readonly columns: readonly Column[];
  /**
   * Computed columns that the operators do not return, with one list for each `extend` relation. An
   * operator that needs one evaluates its definition, and SQL computes the ones that remain.
   */
  readonly deferred: readonly (readonly ComputedColumn[])[];
}

const STORED: ReadonlySet<string> = new Set([
  'double',
  'bigint',
  'timestamp',
  'varchar',
  'boolean',
]);

/** Whether the column has a type that tables can store. The operators support only those. */
export function isStored({ type }: Column): boolean {
  return STORED.has(type.kind);
}

/** Translates a column of the virtual table into the reference that operators use for it. */
export function addressOf({ kind, name, type }: ColumnRef): KernelColumn {
  return kind === 'time' ? { kind } : orderedColumn(Number(name), type.kind as StoredType);
}

/** An immutable tree of ordered operators. Adding an operator returns a new instance. */
export class OrderedRows {
  readonly parts: Parts;
  /**
   * A context in which pruning is disabled. Otherwise the planner would assume that the scan
   * enforces conditions on the time and dimensions, and would build no filters for them.
   */
  readonly context: PlanContext;
  /** The columns by which the rows are partitioned. */
  readonly keys: readonly ColumnId[];
  /** The scan of the virtual table. It has the id of the leftmost real scan. */
  readonly scan: Scan;
  readonly #input: KernelInput;

  private constructor(parts: Parts, context: PlanContext) {
    const { input, keys } = partitionsIn(parts.tree)[0]!;
    const sources = sourcesOf(input.scan);
    const columns = parts.columns.map((column) => {
      const kind = sources.get(column.id)?.kind === 'time' ? 'time' : 'multi';
      return { column, source: { kind, name: `${column.id}`, type: column.type } as const };
    });
    this.parts = parts;
    this.context = context;
    this.keys = keys;
    this.scan = { ...input.scan, columns };
    this.#input = KernelInput.of(this.relation)!;
  }

  /**
   * Starts a tree with a scan that is partitioned by `keys`. Returns undefined unless each key is a
   * dimension or the measure name.
   */
  static of(scan: Scan, keys: readonly ColumnId[], context: PlanContext): OrderedRows | undefined {
    const sources = sourcesOf(scan);
    const columns = scan.columns.map(({ column }) => column);
    if (!complete(keys.map((id) => sources.get(id)))?.every(belongsToSeries)) return undefined;
    const arrival = scan.columns.find(({ source }) => source.name === ARRIVAL_COLUMN_NAME);
    const input = { scan, conditions: [], filters: NO_FILTER };
    const ids = columns.map(({ id }) => id);
    const tree = { kind: 'partition', input, ids, keys, arrival: arrival?.column.id } as const;
    const fastPaths = new FastPaths([...context.fastPaths.disabled, 'pruning']);
    return new OrderedRows({ tree, columns, deferred: [] }, { ...context, fastPaths });
  }

  /** The scan of the virtual table, with the deferred columns computed above it. */
  get relation(): Relation {
    return this.#over(this.scan);
  }

  /** Returns these rows with `tree` as the new root, if it is given, and with further columns. */
  below({ tree = this.parts.tree, columns = [], deferred = [] }: Partial<Parts>): OrderedRows {
    const own = this.parts;
    return new OrderedRows(
      { tree, columns: [...own.columns, ...columns], deferred: [...own.deferred, ...deferred] },
      this.context,
    );
  }

  /**
   * Adds conditions: to the scan if no operator is above it yet, and otherwise as a `select`
   * operator. Returns undefined if only SQL can evaluate one of them.
   */
  filtered(added: readonly Expression[]): OrderedRows | undefined {
    const { tree } = this.parts;
    if (tree.kind === 'partition') {
      const { scan } = tree.input;
      const conditions = [...tree.input.conditions, ...added];
      const filters = readFilters(KernelInput.of(this.#over(scan))!.with(conditions), this.context);
      return filters && this.below({ tree: { ...tree, input: { scan, conditions, filters } } });
    }
    const reader = new RowReader(this.#input, this.context);
    const rowFilters = complete(added.map((condition) => reader.filter(condition)));
    const filters = rowFilters && mapFilter({ ...NO_FILTER, rowFilters }, addressOf).rowFilters;
    return filters && this.below({ tree: { kind: 'select', input: tree, filters } });
  }

  /**
   * Converts an expression for use by an operator. Returns undefined if only SQL can evaluate it.
   *
   *     exact        it has exactly the value that SQL would compute
   *     infallible   it also cannot fail, because it is evaluated for more rows than in SQL
   *     summand      it is only added up, so its last bit may differ from SQL's
   */
  operand(expression: Expression, as: 'exact' | 'infallible' | 'summand'): Operand | undefined {
    const reader = new RowReader(this.#input, this.context, as !== 'infallible');
    const operand =
      this.#input.sourceOf(expression) ??
      (as === 'summand' ? reader.summand(expression) : reader.computed(expression));
    return operand && mapOperand(operand, addressOf);
  }

  /**
   * Returns the column that partitions the rows as the expression does: the column that it names,
   * or for a typed key the dimension with its text (typed-keys.ts).
   */
  keyOf(expression: Expression): ColumnId | undefined {
    const key = keyTextOf(this.#input.resolve(expression));
    return key.kind === 'column' ? key.column : undefined;
  }

  /** Whether these expressions divide the rows into the partitions that they already have. */
  hasKeys(expressions: readonly Expression[]): boolean {
    const [own, others] = [new Set(this.keys), new Set(expressions.map((key) => this.keyOf(key)))];
    return own.size === others.size && this.keys.every((key) => others.has(key));
  }

  isTime(expression: Expression): boolean {
    return this.#input.sourceOf(expression)?.kind === 'time';
  }

  /**
   * Whether the expression is the arrival time, which orders rows with equal times in an
   * append-only table.
   */
  isArrival(expression: Expression): boolean {
    const { arrival } = partitionsIn(this.parts.tree)[0]!;
    return arrival !== undefined && this.keyOf(expression) === arrival;
  }

  #over(scan: Scan): Relation {
    return this.parts.deferred.reduce<Relation>(
      (input, additions) => ({ kind: 'extend', input, additions }),
      scan,
    );
  }
}
