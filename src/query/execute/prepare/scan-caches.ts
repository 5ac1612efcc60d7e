/** Finds the objects of one scan in the column cache, and requests what is missing from both caches. */
import { assertDefined } from '../../../base/assert.ts';
import type { FastPaths } from '../../../base/fast-paths.ts';
import {
  type CachedObject,
  type columnRequest,
  columnsIn,
  isDecodable,
  measuresOf,
  type ObjectSource,
  prefersColumns,
  SIZE_THRESHOLDS,
  type TableSnapshot,
  type TileSources,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import { DescribedSources, kindsOf, type ScannedTable } from '../../physical/scanned-table.ts';
import type { ScanDeps } from './scan-sources.ts';

/** A scan that can read columns. */
export interface ColumnScan {
  readonly scanned: ScannedTable;
  readonly described: DescribedSources;
  readonly columnsOf: ReturnType<typeof columnRequest>;
  /** Whether it needs only the newest or oldest rows of each series. */
  readonly isByTime: boolean;
}

export class ScanCaches {
  readonly #deps: ScanDeps;
  readonly #snapshot: TableSnapshot;
  readonly #fastPaths: FastPaths;
  /** Ids of the scans that have made their request. A fallback to SQL must not count again. */
  readonly #requesting = new Set<number>();

  constructor(deps: ScanDeps, snapshot: TableSnapshot, fastPaths: FastPaths) {
    this.#deps = deps;
    this.#snapshot = snapshot;
    this.#fastPaths = fastPaths;
  }

  /** Describes objects that the statement pins, with the columns that are cached. */
  sources(objects: readonly TileObject[], scan: ColumnScan): readonly ObjectSource[] {
    const sources = scan.described.objects(objects, 'kept');
    const cache = this.#columns;
    if (cache === undefined || objects.length === 0) return sources;
    this.#snapshot.adopt(this.#deps.memory.blocks.pin());
    return objects.map((object, at) => {
      const { columns, hasAll } = cache.find(scan.columnsOf(object));
      const isCached = hasAll && this.#deps.magnetic.isAvailableLocally(object);
      return columns.size === 0 ? sources[at]! : { ...sources[at]!, cached: columns, isCached };
    });
  }

  /** Records the fast paths of sources that are going to be scanned. */
  recordUse(sources: readonly ObjectSource[]): void {
    if (sources.some(({ cached }) => cached)) this.#fastPaths.recordUse('column_cache');
    if (sources.some(({ isCached }) => !isCached)) this.#fastPaths.recordUse('file_kernels');
  }

  /**
   * Requests each object from the cache that suits it. Those with late rows are deduplicated by
   * series, unless they have too many to be decoded, or are `suitable` for late-objects.ts.
   */
  request(scan: ColumnScan, sources: TileSources, suitable: readonly TileObject[]): void {
    const { scanned, isByTime } = scan;
    if (this.#hasRequested(scanned)) return;
    const { fileRowsMin } = this.#deps.thresholds ?? SIZE_THRESHOLDS;
    const late = sources.overlaps.flatMap(({ objects }) => objects);
    const byColumns = new Set(
      this.#columns && [
        ...sources.objects.filter((each) =>
          prefersColumns(each, scanned, { fileRowsMin, isByTime }),
        ),
        ...suitable,
        ...late.filter((object) => !isDecodable(object, [])),
      ],
    );
    this.#columns?.want(
      [...byColumns].map((each) => scan.columnsOf(each, { hasLateRows: suitable.includes(each) })),
    );
    this.requestSeries(
      scanned,
      kindsOf(sources).objects.filter((each) => !byColumns.has(each)),
    );
  }

  /** Requests objects from the object cache. Large columns are decoded only if they are named. */
  requestSeries(scanned: ScannedTable, requested: readonly TileObject[]): void {
    const { objectCache, sharing, magnetic } = this.#deps;
    if (objectCache === undefined || this.#hasRequested(scanned)) return;
    this.#requesting.add(scanned.plan.scan);
    const objects = requested.filter((object) =>
      isDecodable(object, scanned.measures, objectCache.textBytesMax),
    );
    // With more cells, other processes would share the reading.
    const cellsMax = sharing?.readers().length ? sharing.cellsMax : undefined;
    const byKey = new Map(objects.map((object) => [object.key, object]));
    const described = new DescribedSources(
      scanned,
      this.#snapshot.table(scanned.table.id),
      magnetic,
    );
    objectCache.want(described.objects(objects), cellsMax, ({ file, resident }) => {
      const object = assertDefined(byKey.get(file.key), 'a requested object');
      const isKept = ({ id, textBytes }: CachedObject['columns'][number]): boolean =>
        textBytes === undefined || resident.columns.some((column) => column.id === id);
      return { ...resident, columns: columnsIn(object, measuresOf(scanned.table)).filter(isKept) };
    });
  }

  #hasRequested({ plan }: ScannedTable): boolean {
    return this.#deps.hasManyGroups === true || this.#requesting.has(plan.scan);
  }

  get #columns() {
    const { objectCache, readsFragments } = this.#deps;
    return readsFragments && this.#fastPaths.allows('column_cache')
      ? objectCache?.columns
      : undefined;
  }
}
