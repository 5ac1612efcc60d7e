/**
 * Connects the planning of one statement to the two caches of objects (Parquet files):
 *
 *     column cache   single columns of an object, for scans that read most of its rows
 *     object cache   an object decoded by series, for scans that need few series or times
 *
 * It looks up the columns that are cached, and decides which cache should load each object for
 * later statements. It loads nothing itself, but records the requests in `Needs`, which
 * query/execute/prepare/claim-needs.ts passes on to the caches.
 */

import type { FastPaths } from '../../../base/fast-paths.ts';
import { type columnRequest, isDecodable, type ObjectSplit } from '../../../operators/api.ts';
import type { TileSources } from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { prefersColumns } from '../rules/object-reading.ts';
import { hotAndSealed } from '../rules/sources.ts';
import type { ScanSplits } from '../scan-splits.ts';
import type { ScannedTable } from '../scanned-table.ts';
import type { Needs, Resources } from './statistics.ts';

/** A scan that can use the column cache. */
export interface ColumnScan {
  readonly scanned: ScannedTable;
  readonly splitter: ScanSplits;
  /** Lists the columns that the scan needs of an object. */
  readonly columnsOf: ReturnType<typeof columnRequest>;
  /** Whether it needs only the newest or oldest rows of each series. */
  readonly isByTime: boolean;
}

export class ScanCaches {
  readonly #resources: Resources;
  readonly #needs: Needs;
  readonly #fastPaths: FastPaths;

  constructor(resources: Resources, needs: Needs, fastPaths: FastPaths) {
    this.#resources = resources;
    this.#needs = needs;
    this.#fastPaths = fastPaths;
  }

  /**
   * Returns a split (the scan's input) for each object, with those of its columns that are cached.
   */
  sources(objects: readonly TileObject[], scan: ColumnScan): readonly ObjectSplit[] {
    const sources = scan.splitter.objects(objects);
    const cache = this.#columns;
    if (cache === undefined || objects.length === 0) return sources;
    this.#needs.readsColumns = true;
    return objects.map((object, at) => {
      const { columns, hasAll: isCached } = cache.find(scan.columnsOf(object));
      return columns.size === 0 ? sources[at]! : { ...sources[at]!, cached: columns, isCached };
    });
  }

  /** Records, for EXPLAIN, whether these splits are read from the column cache or from files. */
  recordUse(sources: readonly ObjectSplit[]): void {
    if (sources.some(({ cached }) => cached)) this.#fastPaths.recordUse('column_cache');
    if (sources.some(({ isCached }) => !isCached)) this.#fastPaths.recordUse('file_kernels');
  }

  /**
   * Requests each object from the cache that suits the scan. An object that needs deduplication
   * goes to the object cache, because that is done series by series. It goes to the column cache
   * only if it cannot be decoded by series, or is `suitable` for late-objects.ts.
   */
  request(scan: ColumnScan, sources: TileSources, suitable: readonly TileObject[]): void {
    const { scanned, isByTime } = scan;
    if (this.#hasRequested(scanned)) return;
    const { thresholds } = this.#resources;
    const late = sources.overlaps.flatMap(({ objects }) => objects);
    const byColumns = new Set(
      this.#columns && [
        ...sources.objects.filter((each) => prefersColumns(each, scanned, thresholds, isByTime)),
        ...suitable,
        ...late.filter((object) => !isDecodable(object, [])),
      ],
    );
    if (this.#columns !== undefined)
      this.#needs.wantedColumns.push(
        [...byColumns].map((each) =>
          scan.columnsOf(each, { hasLateRows: suitable.includes(each) }),
        ),
      );
    this.requestSeries(
      scanned,
      hotAndSealed(sources).objects.filter((each) => !byColumns.has(each)),
    );
  }

  /** Requests objects from the object cache. */
  requestSeries(scanned: ScannedTable, objects: readonly TileObject[], isOptional = false): void {
    if (this.#resources.objectCache === undefined || this.#hasRequested(scanned)) return;
    this.#needs.wantedSeries.push({ scanned, objects, isOptional });
  }

  /**
   * Whether this scan has been counted. The caches load what is requested repeatedly, so a scan
   * that is planned a second time, for SQL or after an operator gave up, must not count twice.
   */
  #hasRequested({ plan }: ScannedTable): boolean {
    const { wantedSeries } = this.#needs;
    const isCounted = wantedSeries.some(({ scanned }) => scanned.plan.scan === plan.scan);
    return this.#resources.hasGivenUp === true || isCounted;
  }

  /** The column cache, or undefined if this statement cannot use it. */
  get #columns() {
    const { objectCache, readsFragments } = this.#resources;
    return readsFragments && this.#fastPaths.allows('column_cache')
      ? objectCache?.columns
      : undefined;
  }
}
