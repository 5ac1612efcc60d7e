/**
 * A relation that ordered operators compute. To the relations above, it is the scan of a table in
 * which all columns but the time are measures, followed by the columns that SQL computes of these.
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

export interface FilteredScan {
  readonly scan: Scan;
  readonly conditions: readonly Expression[];
  readonly filters: Filters;
}

interface Parts {
  readonly tree: Ordered<FilteredScan>;
  /** The columns that the operators have. */
  readonly columns: readonly Column[];
  /** Further columns, in stages. An operator that needs one evaluates its definition. */
  readonly deferred: readonly (readonly ComputedColumn[])[];
}

const STORED: ReadonlySet<string> = new Set([
  'double',
  'bigint',
  'timestamp',
  'varchar',
  'boolean',
]);

export function isStored({ type }: Column): boolean {
  return STORED.has(type.kind);
}

/** Returns how operators address a column of the table that stands for them. */
export function addressOf({ kind, name, type }: ColumnRef): KernelColumn {
  return kind === 'time' ? { kind } : orderedColumn(Number(name), type.kind as StoredType);
}

export class OrderedRows {
  readonly parts: Parts;
  /** It has no pruning, so that no condition counts as enforced by a scan. */
  readonly context: PlanContext;
  readonly keys: readonly ColumnId[];
  /** The scan that stands for the operators. It has the id of the leftmost one. */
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

  /** Returns undefined unless the keys belong to the scan's series. */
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

  get relation(): Relation {
    return this.#over(this.scan);
  }

  /** Returns the rows of an operator above these, which may add columns. */
  below({ tree = this.parts.tree, columns = [], deferred = [] }: Partial<Parts>): OrderedRows {
    const own = this.parts;
    return new OrderedRows(
      { tree, columns: [...own.columns, ...columns], deferred: [...own.deferred, ...deferred] },
      this.context,
    );
  }

  /** Returns undefined if only SQL can evaluate a condition. */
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
   * Returns undefined if only SQL can evaluate the expression. An `infallible` operand is evaluated
   * for more rows than SQL would, so it must not be able to fail. For `summand`, see ValueReader.
   */
  operand(expression: Expression, as: 'exact' | 'infallible' | 'summand'): Operand | undefined {
    const reader = new RowReader(this.#input, this.context, as !== 'infallible');
    const operand =
      this.#input.sourceOf(expression) ??
      (as === 'summand' ? reader.summand(expression) : reader.computed(expression));
    return operand && mapOperand(operand, addressOf);
  }

  /** Returns the column of the operators that has equal values wherever the expression has. */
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
