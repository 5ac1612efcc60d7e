/**
 * Opens the scans of one statement: determines the sources of each scan and describes them as
 * fragments for the thread that runs the statement. All sources come from one table snapshot
 * (scan/table-snapshot.ts), which holds them until the statement ends.
 *
 *     ScannedTable ─► sources ─┬ for a kernel ─► a fragment, plus object fragments read first
 *                              ├ in memory ────► a fragment, for SQL or for direct rows
 *                              ├ few rows ─────► the same, plus searches of objects made first
 *                              └ objects too ──► a relation of several branches, for SQL
 */

import { sumOf } from '../../../base/arithmetic.ts';
import { assertDefined } from '../../../base/assert.ts';
import type { FastPaths } from '../../../base/fast-paths.ts';
import { DIRECT_SORT_ROWS_MAX } from '../../../base/limits/query.ts';
import type { SqlTemplate } from '../../../base/sql-template.ts';
import type { ObjectPin, PinObject } from '../../../magnetic/api.ts';
import type { MetricMapping, SeriesScan } from '../../../promql/api.ts';
import {
  type Fragment,
  type GroupsFragment,
  hasShortSeries,
  isInOrder,
  isQuickerAsFile,
  isTopByTime,
  type Lookups,
  openTile,
  type RowsFragment,
  readersOf,
  requestedRows,
  rowGroupBytes,
  rowsOf,
  type ScanKernel,
  SIZE_THRESHOLDS,
  type SizeThresholds,
  type StreamedScan,
  type TableSnapshot,
  TileDictionaries,
  type TileSources,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { isLargeJoin } from '../../lower/api.ts';
import type { ScannedTable } from '../../physical/scanned-table.ts';
import {
  asFiles,
  DescribedSources,
  hotOf,
  kindsOf,
  objectsOf,
} from '../../physical/scanned-table.ts';
import type { DirectResult, DirectRows } from '../../plan/api.ts';
import { reportOf, type ScanReport } from './explain.ts';
import type { KernelWork } from './kernel-sources.ts';
import { kernelWork } from './kernel-work.ts';
import type { TableScan } from './object-fragments.ts';
import { joinWork } from './one-thread-work.ts';
import { isCheapToOrder } from './ordering-cost.ts';
import { ScanCaches } from './scan-caches.ts';
import { type OpenScan, openScan, type ScanDeps, withoutDisabled } from './scan-sources.ts';
import { type RequestedRows, searchWork } from './search-work.ts';
import { tableRelation } from './table-relation.ts';

/** Scans that are added for the branches of a relation get ids above this value. */
const PLANNED_SCANS_MAX = 2 ** 20;

export class OpenScans {
  /** Upper bound on the rows that SQL reads, excluding those read by kernels. */
  sqlRows = 0;
  /** The number of hot rows that SQL deduplicates against other sources. */
  rewrittenRows = 0;
  /** The memory in which one thread of the engine reads the largest row group. */
  rowGroupBytes = 0;
  /** The estimated number of rows that each scan passes to SQL, by scan id. */
  readonly requestedRows = new Map<number, number>();
  readonly engineBytesMax: number | undefined;
  /** Bytes that the statement reads at most. */
  bytes = 0;
  /** Fragments of tiles that SQL reads. */
  readonly tasks: RowsFragment[] = [];
  /** Scans of the objects that SQL reads, if the disk cache has no room to pin them. */
  readonly streams: StreamedScan[] = [];
  /** Object fragments that are read, locally or remotely, before the statement runs. */
  readonly parts: Fragment[] = [];
  /** The same for objects whose files this process scans. */
  readonly localParts: Fragment[] = [];
  /** The SQL relations of the scans that also read objects, by scan id. */
  readonly relations = new Map<number, SqlTemplate>();
  readonly #deps: ScanDeps;
  readonly #snapshot: TableSnapshot;
  readonly #fastPaths: FastPaths;
  readonly #thresholds: SizeThresholds;
  readonly #lookups: ReadonlyMap<number, Lookups> | undefined;
  /** Objects that SQL reads, to be pinned by pinObjects(). */
  readonly #objects: TileObject[] = [];
  readonly #streamed: TileObject[] = [];
  readonly #scans = new Map<number, OpenScan>();
  /** Number of objects that need not be read, by scan id. */
  readonly #unread = new Map<number, number>();
  /** Number of cached objects that SQL reads from their files, by scan id. */
  readonly #asFiles = new Map<number, number>();
  readonly #caches: ScanCaches;
  #lastScanId = PLANNED_SCANS_MAX;

  constructor(
    deps: ScanDeps,
    snapshot: TableSnapshot,
    fastPaths: FastPaths,
    lookups?: ReadonlyMap<number, Lookups>,
  ) {
    this.#lookups = lookups;
    this.#deps = fastPaths.disabled.length === 0 ? deps : withoutDisabled(deps, fastPaths);
    this.#fastPaths = fastPaths;
    this.#thresholds = deps.thresholds ?? SIZE_THRESHOLDS;
    this.#snapshot = snapshot;
    this.#caches = new ScanCaches(this.#deps, snapshot, fastPaths);
    this.engineBytesMax = deps.engineBytesMax;
  }

  /**
   * Adds a scan whose rows SQL reads. Returns false if other members have sent aggregated groups
   * instead of some of the rows.
   */
  add(scanned: ScannedTable, { isSorted }: { readonly isSorted: boolean }): boolean {
    const { scan: scanId, top, filters } = scanned.plan;
    if (this.#snapshot.remoteGroups(scanId) !== undefined) return false;
    const scan = this.#open(scanned);
    const requested = { columns: scanned.columns, ...scanned.narrowing };
    const left = this.#searched(scan, requested, { hasSql: true });
    const sources = left ?? this.#withFiles(scan);
    if (filters && (left || hotOf(sources).length > 0))
      this.#fastPaths.recordUse(top ? 'top_rows' : 'scan_filters');
    const hot = isTopByTime(top) ? [] : hotOf(sources).map(({ statistics }) => statistics);
    this.sqlRows += rowsOf([...hot, ...objectsOf(sources)]);
    const stored = sumOf(objectsOf(sources), (object) => requestedRows(object, scanned.request));
    this.requestedRows.set(scanId, rowsOf(hot) + stored);
    if (sources.objects.length === 0 && sources.overlaps.length === 0) {
      this.tasks.push(this.#rowsFragment(scanned, sources, requested));
    } else {
      const found = left && this.#rowsFragment(scanned, { ...left, overlaps: [] }, requested);
      this.#addRelation(scanned, sources, { isSorted, found });
    }
    return true;
  }

  /** Has fragments search the scan, if that pays off. Returns the sources that they leave. */
  #searched(
    { scanned, sources }: OpenScan,
    requested: RequestedRows,
    { hasSql }: { readonly hasSql: boolean },
  ): TileSources | undefined {
    if (objectsOf(sources).length === 0) return undefined;
    const work = searchWork(sources, requested, { ...this.#tableScan(scanned), hasSql });
    if (work === undefined) return undefined;
    this.localParts.push(...work.parts);
    this.#objects.push(...work.pinned);
    return { ...sources, hot: [], objects: [], overlaps: work.overlaps };
  }

  /** Returns the sources for SQL, which reads some cached objects faster from their files. */
  #withFiles(scan: OpenScan): TileSources {
    const { scanned, sources: found } = scan;
    const { scan: scanId, top } = scanned.plan;
    const isFile = (object: TileObject): boolean =>
      top === undefined && isQuickerAsFile(object, scanned, this.#thresholds);
    // Cached objects that may overlap hot rows are deduplicated in memory.
    const files = found.hot.flatMap((source) => {
      const { object } = source;
      if (object === undefined || top || !this.#deps.magnetic.isAvailableLocally(object)) return [];
      const isShort = hasShortSeries(source, scanned.earlyFilters, this.#thresholds);
      return isShort || isFile(object) ? object : [];
    });
    const sources = asFiles(found, files);
    const others = found.objects.filter((object) => !isFile(object));
    if (others.length > 0) this.#caches.requestSeries(scanned, others);
    this.#scans.set(scanId, { ...scan, sources });
    this.#asFiles.set(scanId, files.length);
    return sources;
  }

  /** Returns the fragment for the scan's kernel, or undefined if the kernel cannot run. */
  kernel(scanned: ScannedTable, direct?: DirectResult): GroupsFragment | undefined {
    const work = this.#kernelWork(scanned, kernelWork, direct);
    return work && this.#accept(work);
  }

  /** The same for a kernel with semi-joins, which runs only if those of its sub-queries do. */
  joined(scanned: ScannedTable, subqueries: readonly ScannedTable[]): GroupsFragment | undefined {
    const works = [scanned, ...subqueries].flatMap(
      (each) => this.#kernelWork(each, joinWork) ?? [],
    );
    if (works.length <= subqueries.length || !this.#fits(works.flatMap(({ pinned }) => pinned)))
      return undefined;
    const [outer, ...inner] = works.map((work) => this.#accept(work));
    this.#fastPaths.recordUse('semi_joins');
    return { ...outer!, subqueries: inner };
  }

  #kernelWork(
    scanned: ScannedTable,
    workOf: typeof kernelWork,
    direct?: DirectResult,
  ): KernelWork | undefined {
    const { scan: scanId } = scanned.plan;
    const kernel = assertDefined(scanned.kernel, 'a kernel');
    const scan = this.#open(scanned);
    if (!this.#mayRead(scan.sources)) return undefined;
    if (kernel.window !== undefined && !this.#isInOrder(scan, kernel)) return undefined;
    const first = direct?.limit === undefined ? undefined : direct.order[0];
    return workOf(scan, {
      ...this.#tableScan(scanned),
      kernel,
      remoteGroups: this.#snapshot.remoteGroups(scanId) ?? [],
      hasTopBins: first !== undefined && kernel.keys[first.column]?.kind === 'bin',
    });
  }

  #accept(work: KernelWork): GroupsFragment {
    this.#unread.set(work.fragment.scanId, work.unread.size);
    for (const { bytes } of work.unread) this.bytes -= bytes;
    this.#objects.push(...work.pinned);
    if (work.held.length > 0) this.#snapshot.hold(work.held);
    this.parts.push(...work.parts);
    this.localParts.push(...work.localParts);
    return work.fragment;
  }

  /**
   * Returns the fragment for a statement that returns stored rows directly, or undefined if some of
   * the rows need SQL, or if too many would have to be sorted.
   */
  rows(scanned: ScannedTable, direct: DirectRows): RowsFragment | undefined {
    const scan = this.#open(scanned);
    const { sources } = scan;
    const { top } = scanned;
    if (!this.#mayRead(sources)) return undefined;
    const columns = scanned.directColumns(direct);
    const requested = { columns, filters: scanned.filtersOf(direct.filters), top };
    const isSorted = direct.result.order.length > 0 && top === undefined;
    const left = isSorted ? undefined : this.#searched(scan, requested, { hasSql: false });
    if (left === undefined && !this.#isInMemory(scan)) return undefined;
    const rows = isSorted ? rowsOf(hotOf(sources).map(({ statistics }) => statistics)) : 0;
    if (rows > DIRECT_SORT_ROWS_MAX) return undefined;
    return this.#rowsFragment(scanned, left ?? sources, requested);
  }

  /** Returns the sources of a scan that is read by series. */
  series(scanned: ScannedTable): Omit<SeriesScan, keyof MetricMapping> {
    const { sources } = this.#open(scanned);
    const files = objectsOf(sources);
    if (files.length > 0 && !scanned.needsLastRowsOnly)
      this.#caches.requestSeries(scanned, kindsOf(sources).objects);
    const isStreamed = !this.#fits(files);
    (isStreamed ? this.#streamed : this.#objects).push(...files);
    const described = this.#described(scanned);
    return {
      dimensions: this.#snapshot.table(scanned.table.id).schema.dimensions,
      sources: [
        ...described.tiles(sources.hot),
        ...described.objects(sources.objects, 'kept'),
        ...described.overlaps(sources.overlaps),
      ],
      seriesFilters: scanned.plan.seriesFilters ?? [],
      isStreamed,
    };
  }

  /**
   * Pins the objects that SQL reads; to be called once, after the last scan. Returns a function
   * that copies them to this machine or checks them, if that is necessary.
   */
  pinObjects(): ObjectPin['fetch'] {
    return this.#objects.length === 0 ? undefined : this.#snapshot.pin(this.#objects).fetch;
  }

  /** Returns the function with which `streams` pin their objects, if there are any. */
  pinInTurn(): PinObject | undefined {
    if (this.#streamed.length === 0) return undefined;
    return this.#snapshot.hold(this.#streamed).pinInTurn(this.#streamed);
  }

  /** Whether the statement can pin these objects too. */
  #fits(objects: readonly TileObject[]): boolean {
    return objects.length === 0 || this.#deps.magnetic.fits([...this.#objects, ...objects]);
  }

  /** Opens a scan only once, so a fallback from a kernel to SQL reads the same sources. */
  #open(scanned: ScannedTable): OpenScan {
    const earlier = this.#scans.get(scanned.plan.scan);
    if (earlier !== undefined) return { ...earlier, scanned };
    const lookups = this.#lookups?.get(scanned.plan.scan);
    const scan = openScan({ scanned, lookups }, this.#deps, this.#snapshot, this.#fastPaths);
    const { sources } = scan;
    this.#scans.set(scanned.plan.scan, scan);
    for (const { object, statistics } of hotOf(sources)) this.bytes += (object ?? statistics).bytes;
    for (const { bytes } of objectsOf(sources)) this.bytes += bytes;
    // Objects with few series are looked up only because they are remote and not cached yet.
    const lookedUp = [...(scan.lookups?.rows.keys() ?? [])];
    const isFleet = lookedUp.some((object) => this.#deps.seriesLookups?.hasManySeries(object));
    if (lookedUp.length > 0 && !isFleet)
      this.#caches.requestSeries(scanned, [...lookedUp, ...kindsOf(sources).objects]);
    return scan;
  }

  /** Whether a thread may read the sources itself, which includes deduplicating their rows. */
  #mayRead({ overlaps }: TileSources): boolean {
    return overlaps.length === 0 || this.#fastPaths.allows('memory_deduplication');
  }

  #tableScan(scanned: ScannedTable): TableScan {
    return {
      scanned,
      deps: this.#deps,
      thresholds: this.#thresholds,
      fastPaths: this.#fastPaths,
      described: this.#described(scanned),
      caches: this.#caches,
      fits: (objects) => this.#fits(objects),
    };
  }

  #described(scanned: ScannedTable): DescribedSources {
    return new DescribedSources(
      scanned,
      this.#snapshot.table(scanned.table.id),
      this.#deps.magnetic,
    );
  }

  /** Whether all sources are in memory. If not, requests the missing objects from the cache. */
  #isInMemory({ scanned, sources }: OpenScan): boolean {
    if (objectsOf(sources).length === 0) return true;
    this.#caches.requestSeries(scanned, kindsOf(sources).objects);
    return false;
  }

  /** Whether a kernel that reads values of previous rows can run without sorting many. */
  #isInOrder(scan: OpenScan, kernel: ScanKernel): boolean {
    if (!this.#isInMemory(scan) || !isCheapToOrder(scan.sources)) return false;
    const hot = hotOf(scan.sources);
    const thread = { slabs: this.#deps.memory.slabs, dictionaries: new TileDictionaries() };
    const tiles = this.#described(scan.scanned).tiles(hot);
    return tiles.every((tile) => isInOrder(kernel, openTile(thread, tile)));
  }

  /** `found` receives the rows of searches. */
  #addRelation(
    scanned: ScannedTable,
    sources: TileSources,
    { isSorted, found }: { readonly isSorted: boolean; readonly found: RowsFragment | undefined },
  ): void {
    const { magnetic } = this.#deps;
    const decided = this.#deduplicated(scanned, sources);
    const read = decided === undefined ? sources : { ...sources, overlaps: [] };
    const isStreamed = !this.#fits(objectsOf(read));
    (isStreamed ? this.#streamed : this.#objects).push(...objectsOf(read));
    const rewritten = rowsOf(kindsOf({ ...read, hot: [] }).hot.map(({ statistics }) => statistics));
    this.rewrittenRows += rewritten;
    for (const object of objectsOf(read)) {
      this.rowGroupBytes = Math.max(this.rowGroupBytes, rowGroupBytes(object, scanned.measures));
    }
    const { sql, scans, streams } = tableRelation({
      table: this.#snapshot.table(scanned.table.id),
      columns: scanned.columns,
      sources: read,
      decided: [found, decided && { ...decided, scanId: ++this.#lastScanId }].flatMap(
        (scan) => scan ?? [],
      ),
      narrowing: scanned.narrowing,
      isStreamed,
      rows: scanned.request,
      isStaged: isSorted && isLargeJoin(scanned.plan, rewritten, this.engineBytesMax),
      magnetic,
      newScanId: () => ++this.#lastScanId,
    });
    this.tasks.push(...scans);
    this.streams.push(...streams);
    this.relations.set(scanned.plan.scan, sql);
  }

  /**
   * Returns a scan of the rows that exist in several versions, if all of their sources are in
   * memory. The thread that opens the tiles then finds the newest versions, far faster than SQL.
   */
  #deduplicated(scanned: ScannedTable, all: TileSources): RowsFragment | undefined {
    if (all.overlaps.length === 0 || !this.#mayRead(all)) return undefined;
    const sources = { ...all, hot: [], objects: [] };
    if (!this.#isInMemory({ scanned, sources })) return undefined;
    return this.#rowsFragment(scanned, sources, { columns: scanned.columns, ...scanned.narrowing });
  }

  #rowsFragment(
    scanned: ScannedTable,
    { hot, overlaps }: TileSources,
    requested: RequestedRows,
  ): RowsFragment {
    if (overlaps.length > 0) this.#fastPaths.recordUse('memory_deduplication');
    const described = this.#described(scanned);
    const sources = [...described.tiles(hot, requested.filters), ...described.overlaps(overlaps)];
    return { kind: 'part', scanId: scanned.plan.scan, sources, ...requested };
  }

  /**
   * Reports are built on demand, because they visit all tiles of the tables. `own` holds the
   * fragments that local query workers read.
   */
  reports(own: readonly Fragment[]): readonly ScanReport[] {
    const { sharing } = this.#deps;
    return [...this.#scans.values()].map((scan) => {
      const { scan: id } = scan.scanned.plan;
      const parts = this.parts.filter(({ scanId }) => scanId === id);
      return reportOf(scan, this.#snapshot.tiles, {
        asFiles: this.#asFiles.get(id) ?? 0,
        unread: this.#unread.get(id) ?? 0,
        parts: parts.length,
        processes: readersOf(parts, sharing?.readers() ?? []).size,
        localFragments: own.filter(({ scanId }) => scanId === id).length,
      });
    });
  }
}
