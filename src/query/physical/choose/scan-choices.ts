/**
 * Chooses the operators that read each scan of one statement.
 *
 *     sources ─┬ for a kernel ─► an aggregate (choose-aggregate.ts)
 *              ├ in memory ────► a scan, for SQL or for the output
 *              ├ few rows ─────► the same, with an exchange that searches the objects
 *              └ objects too ──► a relation of several branches, for SQL (table-relation.ts)
 */

import { assertDefined } from '../../../base/assert.ts';
import type { FastPaths } from '../../../base/fast-paths.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import type { SqlTemplate } from '../../../base/text/sql-template.ts';
import {
  type Aggregate,
  type BySeries,
  COSTS,
  type Exchange,
  extentsOf,
  isTopByTime,
  NO_FILTER,
  rowsOf,
  type Scan,
  scanOf,
} from '../../../operators/api.ts';
import type { MetricMapping, SeriesScan } from '../../../promql/api.ts';
import type { TileSources } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { isLargeJoin } from '../../lower/api.ts';
import type { DirectResult, DirectRows, PlannedBySeries } from '../../plan/api.ts';
import { BRANCH_STEP, type SqlInput } from '../physical-plan.ts';
import { hasShortSeries, isQuickerAsFile, rowGroupBytes } from '../rules/object-reading.ts';
import { requestedRows } from '../rules/requested-rows.ts';
import { asFiles, hotAndSealed, inMemoryOf, uncachedOf } from '../rules/sources.ts';
import { ScanSplits } from '../scan-splits.ts';
import type { ScannedTable } from '../scanned-table.ts';
import type { StatementScan } from './aggregate-sources.ts';
import {
  type AggregateChoice,
  chooseAggregate,
  joinedAggregate,
  undividedAggregate,
} from './choose-aggregate.ts';
import { chooseBySeries } from './choose-by-series.ts';
import { chooseSearch, type RequestedRows } from './choose-search.ts';
import { ScanCaches } from './scan-caches.ts';
import type { Needs, OpenScan, Resources, Statistics } from './statistics.ts';
import { tableRelation } from './table-relation.ts';
import type { TableScan } from './table-scan.ts';

/** DuckDB may read this many files itself, however little memory it has. */
const SQL_FILES_MIN = 1000;

/** A scan, with the figures of its choice that the operators do not show. */
export interface ChosenScan extends OpenScan {
  /** Cached objects that SQL reads from their files, because it needs most of their rows. */
  readonly asFiles?: number;
  /** Objects for which an index or a summary replaces the rows. */
  readonly unread?: number;
}

export interface StatementShape {
  /** Whether it sorts all its rows. */
  readonly isSorted: boolean;
  /** Whether it ends after the first rows of its only scan. */
  readonly isLimited: boolean;
  /** Whether its SQL is certain to join nothing. */
  readonly isUnjoined: boolean;
}

/** What SQL reads, apart from the groups of aggregates. */
export class SqlInputs {
  readonly operators: SqlInput[] = [];
  /** The relations of the scans that also read objects, by scan id. */
  readonly relations = new Map<number, SqlTemplate>();
  /** An upper bound on all rows, and the estimated rows of each scan. */
  rows = 0;
  readonly requestedRows = new Map<number, number>();
  /** The hot rows that it deduplicates against other sources. */
  rewrittenRows = 0;
  /** The memory in which one thread of the engine reads the largest row group. */
  rowGroupBytes = 0;

  addOrdered(operator: BySeries): void {
    this.operators.push(operator);
    if (operator.output.kind === 'groups') return;
    const { scanId, splits } = scanOf(operator);
    this.rows += rowsOf(extentsOf(splits));
    this.requestedRows.set(scanId, rowsOf(extentsOf(splits)));
  }
}

export class ScanChoices {
  /** Bytes that the statement reads at most. */
  bytes = 0;
  readonly scans = new Map<number, ChosenScan>();
  readonly needs: Needs = {
    pinned: [],
    readsColumns: false,
    wantedColumns: [],
    wantedSeries: [],
    wantedLastValues: [],
  };
  readonly #statistics: Statistics;
  readonly #resources: Resources;
  readonly #fastPaths: FastPaths;
  readonly #caches: ScanCaches;

  constructor(statistics: Statistics, resources: Resources, fastPaths: FastPaths) {
    this.#statistics = statistics;
    this.#resources = resources;
    this.#fastPaths = fastPaths;
    this.#caches = new ScanCaches(resources, this.needs, fastPaths);
  }

  /** Returns undefined if SQL should read the rows instead. */
  aggregate(scanned: ScannedTable, direct?: DirectResult): Aggregate | undefined {
    const choice = this.#aggregate(scanned, chooseAggregate, direct);
    return choice && this.#accept(choice);
  }

  /** The same inside a subplan. The scan need not have a kernel. */
  undivided(scanned: ScannedTable): Aggregate | undefined {
    return scanned.divisibleKernel && this.#aggregate(scanned, undividedAggregate)?.operator;
  }

  /** The same for a kernel with semi-joins, which runs only if those of its sub-queries do. */
  joined(scanned: ScannedTable, subqueries: readonly ScannedTable[]): Aggregate | undefined {
    const choices = [scanned, ...subqueries].flatMap(
      (each) => this.#aggregate(each, joinedAggregate) ?? [],
    );
    if (choices.length <= subqueries.length) return undefined;
    const [outer, ...inner] = choices.map((choice) => this.#accept(choice));
    this.#fastPaths.recordUse('semi_joins');
    return { ...outer!, mode: { ...outer!.mode, subqueries: inner } };
  }

  /**
   * Returns the scan of a statement that returns stored rows, or undefined if some of them need
   * SQL, or if too many would have to be sorted.
   */
  rows(scanned: ScannedTable, direct: DirectRows): Scan | undefined {
    const scan = this.open(scanned);
    const { sources } = scan;
    const { top } = scanned;
    if (!this.#mayRead(sources)) return undefined;
    const columns = scanned.directColumns(direct);
    const requested = { columns, filter: scanned.filtersOf(direct.filters), top };
    const isSorted = direct.result.order.length > 0 && top === undefined;
    const search = isSorted ? undefined : this.#search(scan, requested, { hasSql: false });
    if (search === undefined && !this.#isInMemory(scan)) return undefined;
    const rows = isSorted ? rowsOf(inMemoryOf(sources).map(({ statistics }) => statistics)) : 0;
    if (rows > this.#resources.thresholds.directSortRowsMax) return undefined;
    return this.#scan(scanned, search?.left ?? sources, requested, search?.exchanges);
  }

  /** `tables` are those of the planned tree. Returns undefined if SQL should read their rows. */
  bySeries(planned: PlannedBySeries, tables: readonly ScannedTable[]): BySeries | undefined {
    const scans = tables.map((each) => ({ ...this.#tableScan(each), ...this.open(each) }));
    if (!scans.every(({ sources }) => this.#mayRead(sources))) return undefined;
    for (const scan of scans) this.#isInMemory(scan);
    const operator = chooseBySeries(planned, scans, this.#resources);
    if (operator?.gathered) this.#fastPaths.recordUse('parallel_scan');
    if (operator && scans.some(({ sources }) => sources.overlaps.length > 0))
      this.#fastPaths.recordUse('memory_deduplication');
    return operator;
  }

  /** Returns a scan that is read by series. */
  series(scanned: ScannedTable): Omit<SeriesScan, keyof MetricMapping> {
    const { sources } = this.open(scanned);
    const { scan: scanId, seriesFilters = [] } = scanned.plan;
    const files = uncachedOf(sources);
    if (files.length > 0 && !scanned.needsLastRowsOnly)
      this.#caches.requestSeries(scanned, hotAndSealed(sources).objects);
    // Files are fetched ahead in the order in which they will be read.
    const objects = sources.objects.toSorted((a, b) => Number(a.minTime - b.minTime));
    const splits = this.#splits(scanned).all({ ...sources, objects });
    return {
      dimensions: this.#statistics.table(scanned.table.id).schema.dimensions,
      input: { kind: 'scan', scanId, splits, filter: { ...NO_FILTER, seriesFilters }, columns: [] },
    };
  }

  /**
   * Adds a scan whose rows SQL reads. Returns false if other members have sent groups instead of
   * some of the rows.
   */
  forSql(scanned: ScannedTable, sql: SqlInputs, shape: StatementShape): boolean {
    const { scan: scanId, top, filters } = scanned.plan;
    if (this.#statistics.remoteGroups(scanId) !== undefined) return false;
    const scan = this.open(scanned);
    const requested = { columns: scanned.columns, ...scanned.narrowing };
    const search = this.#search(scan, requested, { hasSql: true });
    const sources = search?.left ?? this.#withFiles(scan);
    if (filters && (search || inMemoryOf(sources).length > 0))
      this.#fastPaths.recordUse(top ? 'top_rows' : 'scan_filters');
    const hot = isTopByTime(top) ? [] : inMemoryOf(sources).map(({ statistics }) => statistics);
    sql.rows += rowsOf([...hot, ...uncachedOf(sources)]);
    const stored = sumOf(uncachedOf(sources), (object) => requestedRows(object, scanned.request));
    sql.requestedRows.set(scanId, rowsOf(hot) + stored);
    if (sources.objects.length === 0 && sources.overlaps.length === 0) {
      sql.operators.push(this.#scan(scanned, sources, requested, search?.exchanges));
    } else {
      const found =
        search && this.#scan(scanned, { ...sources, overlaps: [] }, requested, search.exchanges);
      this.#addRelation({ scanned, sources }, sql, { ...shape, found });
    }
    return true;
  }

  /** A scan has the same sources if SQL reads it after all. */
  open(scanned: ScannedTable): OpenScan {
    const earlier = this.scans.get(scanned.plan.scan);
    if (earlier !== undefined) return { ...earlier, scanned };
    const scan = this.#statistics.sourcesOf(scanned);
    const { sources, lookups } = scan;
    this.scans.set(scanned.plan.scan, scan);
    if (scan.wantedLastValues) this.needs.wantedLastValues.push(scan.wantedLastValues);
    for (const { object, statistics } of inMemoryOf(sources))
      this.bytes += (object ?? statistics).bytes;
    for (const { bytes } of uncachedOf(sources)) this.bytes += bytes;
    if (lookups === undefined || lookups.rows.size === 0) return scan;
    // Objects with few series are looked up only because they are remote and not cached yet.
    const lookedUp = [...lookups.rows.keys()];
    if (!lookedUp.some((object) => this.#resources.seriesLookups?.hasManySeries(object)))
      this.#caches.requestSeries(scanned, [...lookedUp, ...hotAndSealed(sources).objects]);
    return scan;
  }

  #aggregate<Mode>(
    scanned: ScannedTable,
    choose: (open: OpenScan, scan: StatementScan) => AggregateChoice<Mode> | undefined,
    direct?: DirectResult,
  ): AggregateChoice<Mode> | undefined {
    const kernel = assertDefined(scanned.kernel, 'a kernel');
    const scan = this.open(scanned);
    if (!this.#mayRead(scan.sources)) return undefined;
    const first = direct?.limit === undefined ? undefined : direct.order[0];
    return choose(scan, {
      ...this.#tableScan(scanned),
      kernel,
      remoteGroups: this.#statistics.remoteGroups(scanned.plan.scan) ?? [],
      hasTopBins: first !== undefined && kernel.keys[first.column]?.kind === 'bin',
    });
  }

  #accept<Mode>({ operator, unread }: AggregateChoice<Mode>): Aggregate<Mode> {
    const { scanId } = operator.input;
    if (unread.size > 0)
      this.scans.set(scanId, { ...this.scans.get(scanId)!, unread: unread.size });
    for (const { bytes } of unread) this.bytes -= bytes;
    return operator;
  }

  /** Returns exchanges that search the scan, if that pays off, and the sources that remain. */
  #search(
    { scanned, sources }: OpenScan,
    requested: RequestedRows,
    { hasSql }: { readonly hasSql: boolean },
  ): { readonly exchanges: readonly Exchange[]; readonly left: TileSources } | undefined {
    if (uncachedOf(sources).length === 0) return undefined;
    const search = chooseSearch(sources, requested, { ...this.#tableScan(scanned), hasSql });
    if (search === undefined) return undefined;
    const { exchanges, overlaps } = search;
    return { exchanges, left: { ...sources, inMemory: [], objects: [], overlaps } };
  }

  /** Returns the sources for SQL, which reads some cached objects faster from their files. */
  #withFiles(scan: OpenScan): TileSources {
    const { scanned, sources: found } = scan;
    const { scan: scanId, top } = scanned.plan;
    const { thresholds, magnetic } = this.#resources;
    const isFile = (object: TileObject): boolean =>
      top === undefined && isQuickerAsFile(object, scanned, thresholds);
    // Cached objects that may overlap hot rows are deduplicated in memory.
    const files = found.inMemory.flatMap((source) => {
      const { object } = source;
      if (object === undefined || top || !magnetic.hasBeenRead(object)) return [];
      const isShort = hasShortSeries(source, scanned.earlyFilters, thresholds);
      return isShort || isFile(object) ? object : [];
    });
    const sources = asFiles(found, files);
    const others = found.objects.filter((object) => !isFile(object));
    if (others.length > 0) this.#caches.requestSeries(scanned, others);
    this.scans.set(scanId, { ...scan, sources, asFiles: files.length });
    return sources;
  }

  /** `found` receives the rows of searches. */
  #addRelation(
    { scanned, sources }: OpenScan,
    sql: SqlInputs,
    {
      isSorted,
      isLimited,
      isUnjoined,
      found,
    }: StatementShape & { readonly found: Scan | undefined },
  ): void {
    const { magnetic, engineBytesMax } = this.#resources;
    const { scan: scanId } = scanned.plan;
    let branches = 0;
    const newScanId = () => scanId + ++branches * BRANCH_STEP;
    const merged = this.#mergedVersions(scanned, sources);
    const read = merged === undefined ? sources : { ...sources, overlaps: [] };
    const objects = uncachedOf(read);
    const isStreamed = this.#streams(objects, isLimited && read.overlaps.length === 0);
    const rewritten = rowsOf(
      hotAndSealed({ ...read, inMemory: [] }).hot.map(({ statistics }) => statistics),
    );
    sql.rewrittenRows += rewritten;
    for (const object of objects)
      sql.rowGroupBytes = Math.max(sql.rowGroupBytes, rowGroupBytes(object, scanned.measures));
    const relation = tableRelation({
      table: this.#statistics.table(scanned.table.id),
      columns: scanned.columns,
      sources: read,
      decided: [found, merged && { ...merged, scanId: newScanId() }].flatMap((scan) => scan ?? []),
      narrowing: scanned.narrowing,
      streamed: isStreamed ? this.#splits(scanned) : undefined,
      isLimited,
      isUnjoined,
      rows: scanned.request,
      isStaged: isSorted && isLargeJoin(scanned.plan, rewritten, engineBytesMax),
      magnetic,
      newScanId,
    });
    sql.relations.set(scanId, relation.sql);
    sql.operators.push(...relation.inputs);
    for (const file of relation.files) this.needs.pinned.push(file);
    if (isStreamed || objects.length === 0) return;
    const size = { rows: rowsOf(objects), bytes: sumOf(objects, ({ bytes }) => bytes) };
    const isJoined = read.overlaps.length > 0;
    sql.operators.push({ kind: 'parquet-scan', scanId, files: objects.length, ...size, isJoined });
  }

  /**
   * Returns a scan of the rows that exist in several versions, if all of their sources are in
   * memory. It finds the newest versions far faster than SQL.
   */
  #mergedVersions(scanned: ScannedTable, all: TileSources): Scan | undefined {
    if (all.overlaps.length === 0 || !this.#mayRead(all)) return undefined;
    const sources = { ...all, inMemory: [], objects: [] };
    if (!this.#isInMemory({ scanned, sources })) return undefined;
    return this.#scan(scanned, sources, { columns: scanned.columns, ...scanned.narrowing });
  }

  #scan(
    scanned: ScannedTable,
    { inMemory, overlaps }: TileSources,
    { columns, filter, top }: RequestedRows,
    gathered?: readonly Exchange[],
  ): Scan {
    if (overlaps.length > 0) this.#fastPaths.recordUse('memory_deduplication');
    const splitter = this.#splits(scanned);
    const splits = [...splitter.tiles(inMemory, filter), ...splitter.overlaps(overlaps)];
    const scan: Scan = { kind: 'scan', scanId: scanned.plan.scan, splits, filter, columns, top };
    return gathered ? { ...scan, gathered } : scan;
  }

  /**
   * DuckDB reads files itself only if it needs them all or has them, and they can be pinned
   * together. It also needs memory for each file, which it cannot spill.
   */
  #streams(objects: readonly TileObject[], isLimited: boolean): boolean {
    const { magnetic, subplan, engineBytesMax = Infinity } = this.#resources;
    if (objects.length === 0) return false;
    const files = sumOf(objects, ({ base }) => (base === undefined ? 1 : 2));
    const filesMax = Math.max(SQL_FILES_MIN, engineBytesMax / 2 / COSTS.sqlFileBytes);
    if (subplan || files > filesMax) return true;
    if (isLimited && objects.some((object) => magnetic.isRemote(object))) return true;
    return !magnetic.fits([...this.needs.pinned.map(({ object }) => object), ...objects]);
  }

  /** Whether a thread may read the sources itself, which includes deduplicating their rows. */
  #mayRead({ overlaps }: TileSources): boolean {
    return overlaps.length === 0 || this.#fastPaths.allows('memory_deduplication');
  }

  /** Whether all sources are in memory. If not, requests the missing objects from the cache. */
  #isInMemory({ scanned, sources }: OpenScan): boolean {
    if (uncachedOf(sources).length === 0) return true;
    this.#caches.requestSeries(scanned, hotAndSealed(sources).objects);
    return false;
  }

  #tableScan(scanned: ScannedTable): TableScan {
    const resources = this.#resources;
    return {
      scanned,
      resources,
      thresholds: resources.thresholds,
      textBytesMax: resources.objectCache?.textBytesMax ?? 0,
      engineBytesMax: resources.engineBytesMax,
      fastPaths: this.#fastPaths,
      splitter: this.#splits(scanned),
      caches: this.#caches,
    };
  }

  #splits(scanned: ScannedTable): ScanSplits {
    return new ScanSplits(
      scanned,
      this.#statistics.table(scanned.table.id),
      this.#resources.magnetic,
    );
  }
}
