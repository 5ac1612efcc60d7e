/** What the choice of a physical plan may know, and what the plan then needs. */

import type { TableId } from '../../../base/brand.ts';
import type { TableEntry } from '../../../catalog/api.ts';
import type { FileRead, MagneticStore } from '../../../magnetic/api.ts';
import type { MemoryStore } from '../../../memory/api.ts';
import type { ColumnRequest, Thresholds } from '../../../operators/api.ts';
import type {
  Lookups,
  ObjectCache,
  SeriesLookups,
  Sharing,
  TileSources,
} from '../../../scan/api.ts';
import type { TileObject } from '../../../tiles/api.ts';
import type { PlanContext, QueryPlan } from '../../plan/api.ts';
import type { CatalogLookup } from '../../resolve/catalog-lookup.ts';
import type { FilesTask } from '../../results/files/files-task.ts';
import type { PlannedMetrics } from '../plan-metrics.ts';
import type { ScannedTable } from '../scanned-table.ts';

export interface LogicalQuery extends PlanContext {
  readonly plan: QueryPlan;
  readonly lookup: CatalogLookup;
  /** Its reads by series, whose scans are also among those of the plan. */
  readonly metrics?: readonly PlannedMetrics[];
}

/** The snapshot of a statement. */
export interface Statistics {
  /** Returns the hot rows and objects of a scan. It is called once for each. */
  sourcesOf(scanned: ScannedTable): OpenScan;
  /** Returns the table's entry at the time of the snapshot. */
  table(id: TableId): TableEntry;
  /** Returns the groups that other members have sent instead of their hot rows. */
  remoteGroups(scanId: number): readonly Uint8Array[] | undefined;
  /**
   * Present if the query may have subplans. If they are divided by a key, it may have the values of
   * that key in evenly spaced rows.
   */
  readonly keySample?: readonly string[] | undefined;
  /** The id differs for each run of an UNLOAD. */
  readonly unload?: { readonly files: FilesTask; readonly id: string } | undefined;
}

export interface OpenScan {
  readonly scanned: ScannedTable;
  readonly sources: TileSources;
  /** Present if the last-value cache replaces objects. Returns whether it replaces this one. */
  readonly isReplaced?: ((object: TileObject) => boolean) | undefined;
  /** Present if the last-value cache could have replaced objects, but does not have their rows. */
  readonly wantedLastValues?: LastValuesRequest | undefined;
  /** Present if series indexes have been read for the scan. */
  readonly lookups?: Lookups | undefined;
}

/** The stores, caches and threads of the process. The choice only looks at them. */
export interface Resources {
  readonly thresholds: Thresholds;
  readonly memory: Pick<MemoryStore, 'slabs'>;
  readonly magnetic: Pick<MagneticStore, 'readable' | 'fits' | 'hasBeenRead' | 'isRemote'>;
  /** Without an object cache, SQL reads all objects from their files. */
  readonly objectCache?: Pick<ObjectCache, 'bytesMax' | 'textBytesMax' | 'areRequestedOften'> & {
    readonly columns: Pick<ObjectCache['columns'], 'find'>;
  };
  readonly seriesLookups?: Pick<SeriesLookups, 'hasManySeries'>;
  /** The memory limit of a query worker's engine. Without it, any amount is assumed to fit. */
  readonly engineBytesMax?: number;
  /** How several processes share the reading of objects; absent if there is only one. */
  readonly sharing?: Sharing;
  /** Whether exchanges can run, and the summaries of objects be read. */
  readonly readsFragments?: boolean;
  /** Query workers that read fragments in parallel. Without them, one thread reads everything. */
  readonly readers?: LocalReaders | undefined;
  /** Present while a subplan is chosen. It reads about this share of the object with a key. */
  readonly subplan?: { shareOf(key: string): number };
  /** Whether an operator of an earlier plan has given up. */
  readonly hasGivenUp?: boolean;
}

export interface LocalReaders {
  /** How many query workers there are. */
  readonly threads: number;
  /** Maximum size of one fragment's encoded groups. Larger results need SQL, which can spill. */
  readonly groupsBytesMax: number;
}

/**
 * What a plan needs besides the splits of its operators, and what would make the next such plan
 * cheaper.
 */
export interface Needs {
  /** What DuckDB reads itself, which must be readable before it starts. */
  readonly pinned: FileRead[];
  /** Whether it has the addresses of cached columns. */
  readsColumns: boolean;
  /** What each scan would have liked to find in the column cache, and in the object cache. */
  readonly wantedColumns: (readonly ColumnRequest[])[];
  readonly wantedSeries: {
    readonly scanned: ScannedTable;
    readonly objects: readonly TileObject[];
  }[];
  readonly wantedLastValues: LastValuesRequest[];
}

/** Asks the last-value cache to keep the last row of each series in these objects. */
export interface LastValuesRequest {
  readonly table: TableId;
  readonly objects: readonly TileObject[];
  readonly measures: ScannedTable['measures'];
}
