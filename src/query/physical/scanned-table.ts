/**
 * Resolves a planned scan for its readers: column names become catalog ids, and sources become
 * descriptors of tiles, objects and overlaps.
 */

import { assertDefined, assertNever } from '../../base/assert.ts';
import type { Nanos } from '../../base/brand.ts';
import { noOtherFields } from '../../base/fast-paths.ts';
import { ALL_TIMES } from '../../base/types.ts';
import type { SchemaColumn, TableEntry } from '../../catalog/api.ts';
import type { MagneticStore } from '../../magnetic/api.ts';
import type { SnapshotRequest } from '../../memory/api.ts';
import {
  type CachedObject,
  coversObject,
  decodableObject,
  dividesBins,
  isDivisible,
  isSummable,
  type KernelColumn,
  type MemorySource,
  mapColumns,
  needsLastRowsOnly,
  type ObjectSource,
  type Overlap,
  type OverlapSource,
  type RowsColumn,
  type RowsFragment,
  type ScanFilters,
  type ScanKernel,
  type SizeThresholds,
  type TileSource,
  type TileSources,
  withinRetention,
  withKnownCodes,
} from '../../scan/api.ts';
import type { TileObject } from '../../tiles/api.ts';
import type { ColumnRef } from '../analyse/api.ts';
import type { DirectRows, ScanPlan } from '../plan/api.ts';
import { type CatalogLookup, SCHEMALESS_COLUMNS } from '../resolve/catalog-lookup.ts';

export class ScannedTable {
  readonly plan: ScanPlan;
  readonly table: TableEntry;
  /** The requested rows. Rows past the retention period are excluded even if still stored. */
  readonly request: SnapshotRequest;
  /** As in TableRead. */
  readonly seesUncommitted: boolean;
  #measures: CachedObject['columns'] | undefined;
  #kernel: ScanKernel | undefined;

  constructor(plan: ScanPlan, lookup: CatalogLookup, nowNanos: bigint) {
    this.plan = plan;
    this.table = assertDefined(lookup.entry(plan.table), 'the table of a scan');
    this.request = requestOf(plan, this.table, nowNanos);
    this.seesUncommitted = lookup.stepOn === this.table.id;
  }

  /** The columns that the scan has in SQL. */
  get columns(): readonly RowsColumn[] {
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

  /** The kernel, if other members may run it on their rows. */
  get divisibleKernel(): ScanKernel | undefined {
    const planned = this.plan.kernel?.isSubquery ? undefined : this.kernel;
    return planned && isDivisible(planned) ? planned : undefined;
  }

  /** Filters that leave out rows before SQL reads them. */
  get earlyFilters(): ScanFilters | undefined {
    return this.plan.filters && this.filtersOf(this.plan.filters);
  }

  /** The rows of tiles that SQL needs. */
  get narrowing(): Pick<RowsFragment, 'filters' | 'top'> {
    const filters = this.earlyFilters;
    return filters === undefined ? {} : { filters, top: this.top };
  }

  get top(): RowsFragment['top'] {
    const { top } = this.plan;
    return top && { ...top, column: this.sourceOf(top.column) };
  }

  /** The columns of a statement that returns stored rows without SQL. */
  directColumns({ columns }: DirectRows): readonly RowsColumn[] {
    return columns.map((column, at) => ({ name: `r${at}`, source: this.sourceOf(column) }));
  }

  filtersOf(filters: DirectRows['filters']): ScanFilters {
    return mapColumns({ ...filters, keys: [], aggregates: [] }, (column) => this.sourceOf(column));
  }

  /** `column` is one that the catalog has given to the analyser. */
  sourceOf({ name }: ColumnRef): KernelColumn {
    const column =
      this.table.schema.column(name) ?? SCHEMALESS_COLUMNS.find((one) => one.name === name);
    return sourceOf(assertDefined(column, `column ${name}`));
  }
}

function requestOf(plan: ScanPlan, table: TableEntry, nowNanos: bigint): SnapshotRequest {
  const { time, measureNames, dimensionEquals, ...others } = plan;
  // The reader of the rows applies these fields.
  const {
    columns: _columns,
    filters: _filters,
    top: _top,
    lastRows: _lastRows,
    kernel: _kernel,
    seriesFilters: _seriesFilters,
    ...names
  } = others;
  const { scan: _id, table: _table, input: _input, ...rest } = names;
  noOtherFields(rest);
  const { from = ALL_TIMES.fromTime, until = ALL_TIMES.untilTime } = time;
  const request = {
    fromTime: from as Nanos,
    untilTime: until as Nanos,
    ...(measureNames && { measureNames }),
    dimensions: new Map(
      dimensionEquals.map(({ dimension, values }) => [
        assertDefined(table.schema.dimensionId(dimension), `dimension ${dimension}`),
        values,
      ]),
    ),
  };
  return plan.table.includesExpired ? request : withinRetention(request, table, nowNanos);
}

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

/** The summary span that is assumed for objects that do not record theirs. */
const USUAL_SPAN_NANOS = 3_600_000_000_000n;

/** Separates generations from objects, whether cached or not. */
export function kindsOf(sources: TileSources) {
  const inMemory = hotOf(sources);
  return {
    hot: inMemory.filter(({ object }) => object === undefined),
    objects: [...inMemory.flatMap(({ object = [] }) => object), ...objectsOf(sources)],
  };
}

export function hotOf({ hot, overlaps }: TileSources): readonly MemorySource[] {
  return overlaps.length === 0 ? hot : [...hot, ...overlaps.flatMap((overlap) => overlap.hot)];
}

/** Returns the objects that are not cached. */
export function objectsOf({ objects, overlaps }: TileSources): readonly TileObject[] {
  if (overlaps.length === 0) return objects;
  return [...objects, ...overlaps.flatMap((overlap) => overlap.objects)];
}

/** Removes the given objects, cached or not, from the sources. */
export function without(sources: TileSources, removed: ReadonlySet<TileObject>): TileSources {
  const restOf = ({ hot, objects }: Overlap): Overlap => ({
    hot: hot.filter(({ object }) => object === undefined || !removed.has(object)),
    objects: objects.filter((object) => !removed.has(object)),
  });
  return { ...sources, ...restOf(sources), overlaps: sources.overlaps.map(restOf) };
}

/** Treats cached objects, which need no deduplication, as uncached. */
export function asFiles(sources: TileSources, cached: readonly TileObject[]): TileSources {
  const rest = without(sources, new Set(cached));
  return { ...rest, objects: [...rest.objects, ...cached] };
}

/** Returns the objects that the request covers fully and whose summaries may replace their rows. */
export function summable(
  { request, plan }: ScannedTable,
  kernel: ScanKernel,
  objects: readonly TileObject[],
  { summaryRowsMin }: SizeThresholds,
): readonly TileObject[] {
  if (!isSummable(kernel)) return [];
  // For a selective query on a small object, SQL is as fast as the summary.
  const rowsMin = plan.dimensionEquals.length > 0 ? summaryRowsMin : 0;
  return objects.filter(
    (object) =>
      object.rows >= rowsMin &&
      coversObject(object, request, kernel.time) &&
      dividesBins(object.summarySpanNanos ?? USUAL_SPAN_NANOS, kernel),
  );
}

/** Returns the cached objects that take longer to scan than their summaries take to read. */
export function largeObjects(
  hot: readonly MemorySource[],
  { summaryRowsMin }: SizeThresholds,
): readonly TileObject[] {
  return hot.flatMap(({ object }) => (object && object.rows >= summaryRowsMin ? object : []));
}

/** Builds the source descriptors of one scan, and numbers them in call order. */
export class DescribedSources {
  readonly #scanned: ScannedTable;
  readonly #table: TableEntry;
  readonly #magnetic: MagneticStore;
  #ordinal = 0;

  /** `table` is the entry at the time of the snapshot. */
  constructor(scanned: ScannedTable, table: TableEntry, magnetic: MagneticStore) {
    this.#table = table;
    this.#scanned = scanned;
    this.#magnetic = magnetic;
  }

  /** Pass the filters only for tiles whose rows need no deduplication. */
  tiles(
    hot: readonly MemorySource[],
    filters?: Pick<ScanFilters, 'rowFilters'>,
  ): readonly TileSource[] {
    return withKnownCodes(hot, filters?.rowFilters).map(({ descriptor: tile }) => ({
      kind: 'tile',
      tile,
      place: this.#ordinal++,
    }));
  }

  overlaps(overlaps: readonly Overlap[]): readonly OverlapSource[] {
    return overlaps.map(({ objects, hot, scanned }) => {
      return {
        kind: 'contest',
        objects: this.objects(objects, 'kept'),
        tiles: this.tiles(hot),
        ...(scanned && { scanned }),
      };
    });
  }

  objects(
    objects: readonly TileObject[],
    reading: ObjectSource['reading'] = 'decoded',
  ): readonly ObjectSource[] {
    const { measures: columns, request: rows } = this.#scanned;
    const table = this.#table;
    return objects.map((object) => {
      const decodable = decodableObject(object, { table, columns, magnetic: this.#magnetic });
      return { kind: 'object', ...decodable, rows, reading, place: this.#ordinal++ };
    });
  }

  /** Describes objects whose summaries may be used. `hot` has the rows of the cached ones. */
  summed(objects: readonly TileObject[], hot: readonly MemorySource[]): readonly ObjectSource[] {
    const decoded = new Map(hot.map((source) => [source.object, source.descriptor]));
    return this.objects(objects, 'kept').map((source, at) => {
      const tile = decoded.get(objects[at]);
      return { ...source, isWhole: true, ...(tile && { tile }) };
    });
  }
}
