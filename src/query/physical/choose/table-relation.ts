/**
 * Generates the SQL by which DuckDB reads one table scan whose rows are in several places.
 * scan-choices.ts calls it if a scan has more than plain rows in memory:
 *
 *     SELECT time AS c1, d0 AS c2 FROM (SELECT time, d0 FROM <scan 4>)            rows in memory
 *     UNION ALL
 *     SELECT time AS c1, d0 AS c2 FROM (SELECT … FROM read_parquet([…]) …)        objects
 *     UNION ALL
 *     SELECT time AS c1, d0 AS c2 FROM (… highest version of each key …)          overlaps
 *
 * `<scan 4>` is a *slot*: a placeholder for the rows of a scan operator. *Objects* are Parquet
 * files, and an *overlap* is a set of sources that may hold versions of the same row.
 *
 * If all sources of the overlaps are in memory, the caller passes a scan that deduplicates them
 * (`decided`), and they become a branch like the first. If the objects are to be fetched one by one
 * (`streamed`), a scan operator takes the place of read_parquet().
 *
 * Inside the branches, columns have the names that they have in objects. The relation's output
 * columns have the names that the rest of the generated SQL uses.
 */

import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { type SqlTemplate, scanSlot, sqlTemplate } from '../../../base/text/sql-template.ts';
import type { RowBounds } from '../../../base/types.ts';
import type { TableEntry } from '../../../catalog/api.ts';
import {
  boundedRelation,
  type ColumnContent,
  type FileRead,
  type MagneticStore,
  mergedRelation,
  objectColumn,
} from '../../../magnetic/api.ts';
import type { TileSnapshot } from '../../../memory/api.ts';
import {
  contentOf,
  NO_FILTER,
  type OutputColumn,
  type Scan,
  scanColumnOf,
} from '../../../operators/api.ts';
import { type Overlap, type TileSources, withKnownCodes } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { requestedRows } from '../rules/requested-rows.ts';
import type { ScanSplits } from '../scan-splits.ts';

export interface TableRelation {
  /** The relation, in parentheses. */
  readonly sql: SqlTemplate;
  /** The scans that its slots refer to. */
  readonly inputs: readonly Scan[];
  /** What its read_parquet() may read. */
  readonly files: readonly FileRead[];
}

export interface RelationRequest {
  readonly table: TableEntry;
  /** The columns of the relation, in order; at least one. */
  readonly columns: readonly OutputColumn[];
  readonly sources: TileSources;
  /**
   * Scans of further rows that need no deduplication in SQL, such as the results of a search. They
   * have the relation's columns, and scan ids of their own.
   */
  readonly decided?: readonly Scan[];
  /** The requested times and series. */
  readonly rows: RowBounds;
  /**
   * A filter and a limit for scan operators. They are not applied inside overlaps, where a row that
   * fails the filter may still replace one that passes.
   */
  readonly narrowing?: Pick<Scan, 'filter' | 'top'>;
  /** Whether deduplication finishes, and frees its memory, before its rows are passed on. */
  readonly isStaged?: boolean;
  /** Present if the objects are fetched one by one while SQL runs. */
  readonly streamed?: ScanSplits | undefined;
  /** Whether the statement ends after its first rows. */
  readonly isLimited?: boolean;
  /** Whether the statement joins nothing. */
  readonly isUnjoined?: boolean;
  readonly magnetic: Pick<MagneticStore, 'readable'>;
  /** Returns an unused id for the scan operator of a branch. */
  readonly newScanId: () => number;
}

export function tableRelation(request: RelationRequest): TableRelation {
  const builder = new RelationBuilder(request);
  const sql = sqlTemplate(`(${builder.branches().join(' UNION ALL ')})`);
  return { sql, inputs: builder.inputs, files: builder.files };
}

class RelationBuilder {
  readonly inputs: Scan[] = [];
  readonly files: FileRead[] = [];
  readonly #request: RelationRequest;
  /** What each output column holds, in the terms of the magnetic store. */
  readonly #held: readonly ColumnContent[];

  constructor(request: RelationRequest) {
    this.#request = request;
    this.#held = request.columns.map(({ source }) => contentOf(source));
  }

  branches(): readonly string[] {
    const { inMemory, objects, overlaps } = this.#request.sources;
    const branches = overlaps.length === 0 ? [] : [this.#named(this.#merged(overlaps))];
    for (const scan of this.#request.decided ?? []) {
      this.inputs.push(scan);
      branches.push(scanRelation(scan, scanSlot(scan.scanId)));
    }
    const stored = this.#objects(objects, this.#held);
    if (stored !== undefined) branches.push(this.#named(stored));
    // At least one branch is needed, for the types of the columns.
    if (inMemory.length > 0 || branches.length === 0) {
      branches.push(this.#named(this.#hot(inMemory, this.#held, this.#request.narrowing)));
    }
    return branches;
  }

  /** Wraps a branch in a SELECT that renames its columns to those of the relation. */
  #named(relation: string): string {
    const items = this.#request.columns.map(
      ({ name }, at) => `${objectColumn(this.#held[at] as ColumnContent).name} AS ${name}`,
    );
    return `SELECT ${items.join(', ')} FROM (${relation})`;
  }

  /**
   * Returns the branch that keeps the newest version of each row of the overlaps.
   *
   * It deduplicates all overlaps together, because each join has buffers that DuckDB cannot spill.
   * That is possible because a row belongs to one tile (a partition of the table), and is in at
   * most one object. So all objects form the first input of the join, and the n-th generations
   * (memtables) of all tiles form one further input.
   */
  #merged(overlaps: readonly Overlap[]): string {
    const dimensions = this.#request.table.schema.dimensions.map(
      (_, dimensionId): ColumnContent => ({ kind: 'dimension', dimensionId }),
    );
    const measures = distinctMeasures(this.#held);
    const held: readonly ColumnContent[] = [
      ...dimensions,
      { kind: 'measure-name' },
      { kind: 'time' },
      { kind: 'version' },
      ...measures,
    ];
    // DuckDB builds its hash table on the side that it estimates to be smaller: the late rows.
    const files = this.#objects(
      overlaps.flatMap(({ objects }) => objects),
      held,
      true,
    );
    const cached = overlaps.flatMap(({ inMemory }) => inMemory.filter(isSealed));
    const stored = [
      ...(files === undefined ? [] : [files]),
      ...(cached.length === 0 ? [] : [this.#hot(cached, held)]),
    ];
    const nameOf = (holds: ColumnContent): string => objectColumn(holds).name;
    const merged = mergedRelation({
      sources: [
        ...(stored.length === 0 ? [] : [stored.join(' UNION ALL ')]),
        ...generationsByAge(overlaps).map((snapshots) => this.#hot(snapshots, held)),
      ],
      dimensions: dimensions.map(nameOf),
      measures: measures.map(nameOf),
    });
    if (!this.#request.isStaged) return merged;
    return `WITH newest AS MATERIALIZED (${merged}) SELECT * FROM newest`;
  }

  /** Adds a scan operator for rows in memory, and returns the SELECT that reads it. */
  #hot(
    snapshots: readonly TileSnapshot[],
    held: readonly ColumnContent[],
    narrowing?: RelationRequest['narrowing'],
  ): string {
    const read = withKnownCodes(snapshots, narrowing?.filter.rowFilters);
    const scan = hotScan(held, read, this.#request.newScanId());
    this.inputs.push({ ...scan, ...narrowing });
    return scanRelation(scan, scanSlot(scan.scanId));
  }

  /** Adds a scan operator that fetches the objects one by one, and returns its SELECT. */
  #streamed(
    objects: readonly TileObject[],
    held: readonly ColumnContent[],
    { splits, isMerged }: { readonly splits: ScanSplits; readonly isMerged: boolean },
  ): string {
    const { rows, narrowing, isLimited, newScanId } = this.#request;
    const scan: Scan = {
      ...hotScan(held, [], newScanId()),
      splits: splits.objects(objects),
      // A row that fails the filter may still replace one that passes.
      filter: (isMerged ? undefined : narrowing?.filter) ?? NO_FILTER,
      streamedRows: sumOf(objects, (one) => (isMerged ? one.rows : requestedRows(one, rows))),
      isLimited,
    };
    this.inputs.push(scan);
    return scanRelation(scan, scanSlot(scan.scanId));
  }

  /**
   * Returns the SELECT that reads uncached objects, or undefined if there are none. `expectsAll` is
   * set if they are an input of the deduplicating join.
   */
  #objects(
    objects: readonly TileObject[],
    columns: readonly ColumnContent[],
    expectsAll = false,
  ): string | undefined {
    const { rows, magnetic, streamed: splits } = this.#request;
    if (objects.length === 0) return undefined;
    if (splits) return this.#streamed(objects, columns, { splits, isMerged: expectsAll });
    const bounded = objects.map((file) => {
      const { minTime, maxTime, measureNames } = file;
      return Object.assign(magnetic.readable(file), { file, minTime, maxTime, measureNames });
    });
    const isUnjoined = !expectsAll && this.#request.isUnjoined === true;
    const read = { columns, expectsAll, isUnjoined, where: rows };
    const { sql, files } = boundedRelation(bounded, read);
    for (const file of files) this.files.push(file);
    return sql;
  }
}

/** Returns the oldest generation of each overlap, then the second oldest of each, and so on. */
function generationsByAge(overlaps: readonly Overlap[]): readonly (readonly TileSnapshot[])[] {
  const byAge: TileSnapshot[][] = [];
  for (const { inMemory } of overlaps) {
    for (const [age, snapshot] of inMemory.filter((source) => !isSealed(source)).entries()) {
      byAge[age] ??= [];
      byAge[age].push(snapshot);
    }
  }
  return byAge;
}

function distinctMeasures(held: readonly ColumnContent[]): readonly ColumnContent[] {
  const byName = new Map<string, ColumnContent>();
  for (const holds of held) {
    if (holds.kind === 'measure') byName.set(objectColumn(holds).name, holds);
  }
  return [...byName.values()];
}

/** Whether these rows in memory come from an object, and not from a generation. */
function isSealed({ object, isLookedUp }: Overlap['inMemory'][number]): boolean {
  return object !== undefined || isLookedUp === true;
}

/**
 * Returns a scan of hot rows whose columns have the same names as in objects, for statements
 * that read both.
 */
export function hotScan(
  held: readonly ColumnContent[],
  snapshots: readonly TileSnapshot[],
  scanId: number,
): Scan {
  const columns = held.map((holds) => ({
    name: objectColumn(holds).name,
    source: scanColumnOf(holds),
  }));
  const splits = snapshots.map(({ descriptor: tile }, place) => {
    return { kind: 'tile', tile, place } as const;
  });
  return { kind: 'scan', scanId, splits, filter: NO_FILTER, columns };
}

/** Returns a SELECT of the scan's columns. `table` is the FROM item that reads the scan. */
export function scanRelation({ columns }: Scan, table: string): string {
  return `SELECT ${columns.map(({ name }) => name).join(', ')} FROM ${table}`;
}
