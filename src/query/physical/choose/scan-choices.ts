/**
 * Chooses the operators that read each table scan of one statement. choose-plan.ts creates one
 * ScanChoices for the statement, and calls the method that matches what consumes each scan:
 *
 *     method        consumer                    result
 *     aggregate()   a GROUP BY without SQL      an aggregate (choose-aggregate.ts)
 *     rows()        the client, without SQL     a scan, perhaps with a search (choose-search.ts)
 *     bySeries()    windows and ASOF joins      ordered operators (choose-by-series.ts)
 *     series()      PromQL and remote read      a scan that is read one series at a time
 *     forSql()      DuckDB                      a scan, or a SQL relation (table-relation.ts)
 *
 * The first three may decline by returning undefined, and the caller then falls back to forSql().
 * Along the way, the class collects what the plan reads (`scans`, `bytes`) and what has to be
 * pinned or should be cached (`needs`).
 *
 * The *sources* of a scan are what pruning has left of its table: rows in memory (recent, *hot*
 * rows and cached objects), uncached *objects* (Parquet files), and *overlaps*, which are sets of
 * sources that may hold versions of the same row. A *split* is a source in the form that an
 * operator reads. A *kernel* is a filter with a GROUP BY that runs in one pass. A *search* has
 * other threads find the few rows that a scan needs, and an *exchange* is the operator that
 * collects their results.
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

/** A scan with its sources, and with counts for EXPLAIN that its operators do not show. */
export interface ChosenScan extends OpenScan {
  /** Cached objects that SQL reads from their files, because it needs most of their rows. */
  readonly asFiles?: number;
  /** Objects for which an index or a summary replaces the rows. */
  readonly unread?: number;
}

/** Facts about the whole statement that affect how SQL should read a scan. */
export interface StatementShape {
  /** Whether it sorts all its rows. */
  readonly isSorted: boolean;
  /** Whether it ends after the first rows of its only scan. */
  readonly isLimited: boolean;
  /** Whether its SQL is certain to join nothing. */
  readonly isUnjoined: boolean;
}

/**
 * Collects the inputs of a statement's SQL, other than aggregates, and the estimates of their size.
 * ScanChoices.forSql() adds to it, and choose-sql.ts builds the `sql` operator from it.
 */
export class SqlInputs {
  readonly operators: SqlInput[] = [];
  /** The SQL that replaces each scan which has objects or overlaps, by scan id. */
  readonly relations = new Map<number, SqlTemplate>();
  /** An upper bound on the rows of all inputs, which decides whether SQL uses all cores. */
  rows = 0;
  /** The estimated rows of each scan, by scan id. */
  readonly requestedRows = new Map<number, number>();
  /** The hot rows that SQL has to deduplicate against other sources. */
  rewrittenRows = 0;
  /** The memory that one thread of DuckDB needs to read the largest row group. */
  rowGroupBytes = 0;

  /** Adds the result of windows or ASOF joins that run outside of SQL. */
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
  /** The scans that have been opened, by scan id. */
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

  /**
   * Returns the aggregate that runs the scan's kernel, or undefined if SQL should read the rows.
   * `direct` is present if the groups can go to the client without SQL.
   */
  aggregate(scanned: ScannedTable, direct?: DirectResult): Aggregate | undefined {
    const choice = this.#aggregate(scanned, chooseAggregate, direct);
    return choice && this.#accept(choice);
  }

  /**
   * Like aggregate(), inside a subplan (one process's portion of a query), where there are no
   * exchanges. Returns undefined if the scan has no kernel that can run on a portion of its rows.
   */
  undivided(scanned: ScannedTable): Aggregate | undefined {
    return scanned.divisibleKernel && this.#aggregate(scanned, undividedAggregate)?.operator;
  }

  /**
   * Like aggregate(), for a kernel with `IN (SELECT …)` conditions, whose scans are `subqueries`.
   * Returns undefined unless the kernel and all its sub-queries can run as aggregates.
   */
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
    // Without a limit that the scan can apply (`top`), an ORDER BY has to sort all rows.
    const isSorted = direct.result.order.length > 0 && top === undefined;
    const search = isSorted ? undefined : this.#search(scan, requested, { hasSql: false });
    if (search === undefined && !this.#isInMemory(scan)) return undefined;
    const rows = isSorted ? rowsOf(inMemoryOf(sources).map(({ statistics }) => statistics)) : 0;
    if (rows > this.#resources.thresholds.directSortRowsMax) return undefined;
    return this.#scan(scanned, search?.left ?? sources, requested, search?.exchanges);
  }

  /**
   * Returns the operator for windows and ASOF joins, or undefined if SQL should compute them.
   * `tables` are the scans of the planned tree, from left to right.
   */
  bySeries(planned: PlannedBySeries, tables: readonly ScannedTable[]): BySeries | undefined {
    const scans = tables.map((each) => ({ ...this.#tableScan(each), ...this.open(each) }));
    if (!scans.every(({ sources }) => this.#mayRead(sources))) return undefined;
    // This is called for its side effect: it requests the uncached objects from the cache.
    for (const scan of scans) this.#isInMemory(scan);
    const operator = chooseBySeries(planned, scans, this.#resources);
    if (operator?.gathered) this.#fastPaths.recordUse('parallel_scan');
    if (operator && scans.some(({ sources }) => sources.overlaps.length > 0))
      this.#fastPaths.recordUse('memory_deduplication');
    return operator;
  }

  /** Returns the scan of a PromQL or remote-read selector, which is read one series at a time. */
  series(scanned: ScannedTable): Omit<SeriesScan, keyof MetricMapping> {
    const { sources, lookups } = this.open(scanned);
    const { scan: scanId, seriesFilters = [] } = scanned.plan;
    const files = uncachedOf(sources);
    if (files.length > 0 && !scanned.needsLastRowsOnly)
      this.#caches.requestSeries(scanned, hotAndSealed(sources).objects);
    // Dashboards ask for the same metrics again and again, and a lookup decodes their pages each time.
    const lookedUp = [...(lookups?.rows.keys() ?? [])];
    const { cachedSeriesRowsMin } = this.#resources.thresholds;
    const isLong = ({ rows, series }: TileObject) =>
      rows >= cachedSeriesRowsMin * (series?.count ?? 0);
    if (lookedUp.length > 0 && lookedUp.every(isLong) && !scanned.needsLastRowsOnly)
      this.#caches.requestSeries(scanned, lookedUp, true);
    // Files are fetched ahead in the order in which they will be read.
    const objects = sources.objects.toSorted((a, b) => Number(a.minTime - b.minTime));
    const splits = this.#splits(scanned).all({ ...sources, objects });
    return {
      dimensions: this.#statistics.table(scanned.table.id).schema.dimensions,
      input: { kind: 'scan', scanId, splits, filter: { ...NO_FILTER, seriesFilters }, columns: [] },
    };
  }

  /**
   * Adds the inputs by which SQL reads the rows of a scan to `sql`. Returns false if that is
   * impossible, because other members of the cluster have sent groups instead of their rows.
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
    // A scan for the newest or oldest rows passes on so few from memory that they are not counted.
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

  /**
   * Returns the sources of a scan. The first call takes them from the snapshot and adds their size
   * to `bytes`. Later calls, as in a fallback to SQL, return the same sources.
   */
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
    // Some objects were read through their series indexes. If all have few series, that was done
    // only because they are remote and not cached yet, so the cache should load them.
    const lookedUp = [...lookups.rows.keys()];
    if (!lookedUp.some((object) => this.#resources.seriesLookups?.hasManySeries(object)))
      this.#caches.requestSeries(scanned, [...lookedUp, ...hotAndSealed(sources).objects]);
    return scan;
  }

  /** Opens the scan, and calls `choose`, one of the functions of choose-aggregate.ts. */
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

  /** Commits to an aggregate: the objects that it does not read are taken out of `bytes`. */
  #accept<Mode>({ operator, unread }: AggregateChoice<Mode>): Aggregate<Mode> {
    const { scanId } = operator.input;
    if (unread.size > 0)
      this.scans.set(scanId, { ...this.scans.get(scanId)!, unread: unread.size });
    for (const { bytes } of unread) this.bytes -= bytes;
    return operator;
  }

  /**
   * Returns the exchanges that search the scan, and the sources that they leave to the caller,
   * which are overlaps only. Returns undefined if a search is not worthwhile.
   */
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

  /**
   * Returns the sources as SQL should read them. A cached object is treated as uncached if DuckDB
   * reads its file faster than it could receive the rows from memory. Uncached objects for which
   * the opposite holds are requested from the cache.
   */
  #withFiles(scan: OpenScan): TileSources {
    const { scanned, sources: found } = scan;
    const { scan: scanId, top } = scanned.plan;
    const { thresholds, magnetic } = this.#resources;
    const isFile = (object: TileObject): boolean =>
      top === undefined && isQuickerAsFile(object, scanned, thresholds);
    // Cached objects inside overlaps are not considered, because they are deduplicated in memory.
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

  /**
   * Adds a scan that has objects or overlaps. It becomes a UNION ALL with one branch for each kind
   * of source. `found` is the scan that returns the rows of a search, if there is one.
   */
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
   * Returns a scan that deduplicates the overlaps, if all their sources are in memory. It finds the
   * newest versions far faster than SQL's join, which is used otherwise.
   */
  #mergedVersions(scanned: ScannedTable, all: TileSources): Scan | undefined {
    if (all.overlaps.length === 0 || !this.#mayRead(all)) return undefined;
    const sources = { ...all, inMemory: [], objects: [] };
    if (!this.#isInMemory({ scanned, sources })) return undefined;
    return this.#scan(scanned, sources, { columns: scanned.columns, ...scanned.narrowing });
  }

  /** Builds a scan operator. It does not read uncached `objects`, which the caller has to cover. */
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
   * Whether a scan operator should fetch the objects one by one and pass their rows to SQL. The
   * alternative, DuckDB's read_parquet(), needs all files on the local disk before it starts. So
   * objects are streamed in these cases:
   *
   * - The SQL is a subplan, which may run in another process and cannot name local files.
   * - The files are too many. DuckDB needs memory for each, which it cannot spill.
   * - A LIMIT will probably end the scan before the remote files are needed.
   * - The disk cache cannot hold all files of the statement at once.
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

  /**
   * Whether an operator may read the sources. It may not if they need deduplication, and a hint has
   * reserved that for SQL.
   */
  #mayRead({ overlaps }: TileSources): boolean {
    return overlaps.length === 0 || this.#fastPaths.allows('memory_deduplication');
  }

  /** Whether all sources are in memory. If not, requests the missing objects from the cache. */
  #isInMemory({ scanned, sources }: OpenScan): boolean {
    if (uncachedOf(sources).length === 0) return true;
    this.#caches.requestSeries(scanned, hotAndSealed(sources).objects);
    return false;
  }

  /** Bundles what the other files of this directory need to know about one scan. */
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
