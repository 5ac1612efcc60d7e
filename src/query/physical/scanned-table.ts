/**
 * Binds one scan of the logical plan to its table in the catalog. The logical plan refers to
 * columns by name, and operators refer to them by id. ScannedTable offers the scan's columns,
 * filters and *kernel* (a filter with a GROUP BY that runs without SQL) in terms of ids. Physical
 * planning and query/execute/prepare/ work with one instance for each scan.
 */

import { assertDefined, assertNever } from '../../base/assert.ts';
import { noFieldsLeft } from '../../base/fast-paths.ts';
import type { RowBounds } from '../../base/types.ts';
import type { SchemaColumn, TableEntry } from '../../catalog/api.ts';
import {
  boundsOf,
  type CachedObject,
  type Filter,
  isDivisible,
  isOfSeriesOnly,
  type KernelColumn,
  keysOnly,
  mapColumns,
  mapFilter,
  NO_FILTER,
  needsLastRowsOnly,
  type OutputColumn,
  type Scan,
  type ScanKernel,
} from '../../operators/api.ts';
import { withinRetention } from '../../scan/api.ts';
import type { ColumnRef } from '../analyse/api.ts';
import type { DirectRows, ScanPlan } from '../plan/api.ts';
import { type CatalogLookup, SCHEMALESS_COLUMNS } from '../resolve/catalog-lookup.ts';

export class ScannedTable {
  readonly plan: ScanPlan;
  readonly table: TableEntry;
  /** The requested rows. Rows past the retention period are excluded even if still stored. */
  readonly request: RowBounds;
  /** Whether the scan sees the rows of unfinished INSERTs, as only the server's own reads do. */
  readonly seesUncommitted: boolean;
  #measures: CachedObject['columns'] | undefined;
  #kernel: ScanKernel | undefined;

  constructor(plan: ScanPlan, lookup: CatalogLookup, nowNanos: bigint) {
    this.plan = plan;
    this.table = assertDefined(lookup.entry(plan.table), 'the table of a scan');
    // This fails to compile if ScanPlan gets a field that nobody has decided how to handle.
    noFieldsLeft<Omit<ScanPlan, OfOperators | 'pruning' | 'scan' | 'table' | 'input'>>();
    const bounds = boundsOf(plan.pruning, (column) => this.sourceOf(column));
    this.request = plan.table.includesExpired
      ? bounds
      : withinRetention(bounds, this.table, nowNanos);
    this.seesUncommitted = lookup.showsUncommitted;
  }

  /** The columns that the scan has in SQL. */
  get columns(): readonly OutputColumn[] {
    return this.plan.columns.map(({ name, source }) => ({ name, source: this.sourceOf(source) }));
  }

  /** The measures that the statement reads, whether a kernel or SQL does. */
  get measures(): CachedObject['columns'] {
    if (this.#measures !== undefined) return this.#measures;
    const measures = new Map<number, CachedObject['columns'][number]>();
    for (const { source } of this.columns) {
      if (source.kind !== 'measure') continue;
      measures.set(source.columnId, { id: source.columnId, type: source.type });
    }
    this.#measures = [...measures.values()];
    return this.#measures;
  }

  get kernel(): ScanKernel | undefined {
    const { kernel } = this.plan;
    this.#kernel ??= kernel && mapColumns(kernel.kernel, (column) => this.sourceOf(column));
    return this.#kernel;
  }

  /** Whether the statement has the same result from only the last requested row of each series. */
  get needsLastRowsOnly(): boolean {
    const { kernel } = this;
    return kernel ? needsLastRowsOnly(kernel, this.request) : this.plan.lastRows === true;
  }

  /** Like needsLastRowsOnly, but also true if any one row of each series would do. */
  get lastRowsSuffice(): boolean {
    const { kernel } = this;
    if (kernel && keysOnly(kernel) && isOfSeriesOnly(kernel)) return true;
    return this.needsLastRowsOnly;
  }

  /**
   * The kernel, if other processes may run it on some of the rows and the results can be merged.
   */
  get divisibleKernel(): ScanKernel | undefined {
    const planned = this.plan.kernel?.isSubquery ? undefined : this.kernel;
    return planned && isDivisible(planned) ? planned : undefined;
  }

  /** Filters that leave out rows before SQL reads them. */
  get earlyFilters(): Filter | undefined {
    return this.plan.filters && this.filtersOf(this.plan.filters);
  }

  /** The filter and the limit that a scan operator applies before it passes rows to SQL. */
  get narrowing(): Pick<Scan, 'filter' | 'top'> {
    const filter = this.earlyFilters;
    return filter === undefined ? { filter: NO_FILTER } : { filter, top: this.top };
  }

  /** Present if only the first rows in some order are needed, as for ORDER BY … LIMIT. */
  get top(): Scan['top'] {
    const { top } = this.plan;
    return top && { ...top, column: this.sourceOf(top.column) };
  }

  /** The columns of a statement that returns stored rows without SQL. */
  directColumns({ columns }: DirectRows): readonly OutputColumn[] {
    return columns.map((column, at) => ({ name: `r${at}`, source: this.sourceOf(column) }));
  }

  filtersOf(filters: DirectRows['filters']): Filter {
    return mapFilter(filters, (column) => this.sourceOf(column));
  }

  /** Translates a column's name into its id. The column must exist, as the analyser has checked. */
  sourceOf({ name }: ColumnRef): KernelColumn {
    const column =
      this.table.schema.column(name) ?? SCHEMALESS_COLUMNS.find((one) => one.name === name);
    return sourceOf(assertDefined(column, `column ${name}`));
  }
}

/** The fields of a scan's plan that its operators apply. */
type OfOperators = 'columns' | 'filters' | 'top' | 'lastRows' | 'kernel' | 'seriesFilters';

function sourceOf(column: SchemaColumn): KernelColumn {
  switch (column.kind) {
    case 'time':
    case 'measure_name':
      return { kind: column.kind };
    case 'dimension':
      return { kind: 'dimension', dimensionId: column.dimensionId };
    case 'measure_value':
    case 'multi':
      return { kind: 'measure', columnId: column.columnId, type: column.type };
    default:
      return assertNever(column, 'column');
  }
}
