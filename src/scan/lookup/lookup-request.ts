/** What a scan asks of the series indexes of its objects, and what it gets. */

import type { RowBounds } from '../../base/types.ts';
import type { TableEntry } from '../../catalog/api.ts';
import type { StoreTraffic } from '../../magnetic/api.ts';
import type { SharedTile } from '../../memory/api.ts';
import type { CachedObject, ScanKernel, SeriesFilter } from '../../operators/api.ts';
import type { TileObject } from '../../tiles/api.ts';

export interface LookupRequest {
  readonly table: TableEntry;
  readonly rows: RowBounds;
  readonly measures: CachedObject['columns'];
  /** Series that fail one of these are left out, like those that `rows` does not request. */
  readonly seriesFilters: readonly SeriesFilter[];
  /** Present if only the first or the last requested rows of each series are needed. */
  readonly perSeries?: { readonly count: number; readonly isNewestFirst: boolean } | undefined;
  /** Whether even of those only the nearest `perSeries.count` of all series are needed. */
  readonly isTopN?: boolean | undefined;
  /** As in SourcesDeps. The objects that the snapshot then leaves out are not looked up. */
  readonly lastRowsSuffice?: boolean | undefined;
  /** Present if a kernel reads the scan. */
  readonly kernel?: ScanKernel | undefined;
}

/** The result of the lookups of one scan. Objects that it does not mention have to be scanned. */
export interface Lookups {
  /** The needed rows of objects, which are undefined if there are none. */
  readonly rows: ReadonlyMap<TileObject, SharedTile | undefined>;
  /**
   * Present if rows were left out because these objects have nearer ones. The result is then valid
   * only as long as the table has them all.
   */
  readonly nearer?: Iterable<TileObject> | undefined;
  /** Present if the terms of indexes give the kernel's groups for some objects. */
  readonly groups?: { readonly encoded: Uint8Array; readonly objects: readonly TileObject[] };
  /** The series that were read, counted once for each object. */
  readonly series: number;
  /** The bytes that the block cache lacked. */
  readonly bytesRead: number;
  readonly traffic: StoreTraffic;
}

export function dropLookups(lookups: Pick<Lookups, 'rows'> | undefined): void {
  for (const tile of lookups?.rows.values() ?? []) tile?.drop();
}
