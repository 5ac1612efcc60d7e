/**
 * Defines the inputs and the side results of physical planning (choose-plan.ts):
 *
 *     LogicalQuery   what to compute
 *     Statistics     the data that the statement's snapshot has for each scan
 *     Resources      the memory, caches, threads and other processes that are available
 *     Needs          what the caller has to pin for the plan, and what it should have cached
 *
 * An *object* is a Parquet file of sealed rows, and *hot rows* are the recent ones in memory. A
 * *fragment* is a part of a plan that another thread or process runs, below an *exchange* operator.
 * A *subplan* is a fragment that runs SQL or PromQL on a portion of the rows.
 */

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
  /** Its PromQL queries or remote reads. Their scans are also among those of `plan`. */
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
   * Present only if the query may have subplans. If these divide the rows by a key column, it has
   * the values of that column in evenly spaced rows. It is empty if no sample is needed or
   * available.
   */
  readonly keySample?: readonly string[] | undefined;
  /** Present for UNLOAD. The id differs for each run. */
  readonly unload?: { readonly files: FilesTask; readonly id: string } | undefined;
}

/** A scan with the sources that pruning has left of its table. */
export interface OpenScan {
  readonly scanned: ScannedTable;
  readonly sources: TileSources;
  /**
   * Present if the last-value cache, which has the newest row of each series, is read instead of
   * objects. Returns whether the given object is one of them.
   */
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
  /**
   * Present while the operators of a subplan are chosen. shareOf() estimates the share of an
   * object's rows that the subplan reads, given the object's key in the store.
   */
  readonly subplan?: { shareOf(key: string): number };
  /** Whether an operator of an earlier plan for this statement has exceeded a limit at run time. */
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
  /** The files that DuckDB reads itself. They must be on the local disk before it starts. */
  readonly pinned: FileRead[];
  /** Whether the plan may hold addresses of cached columns, whose memory must then be pinned. */
  readsColumns: boolean;
  /** The columns that each scan requests from the column cache, for later statements. */
  readonly wantedColumns: (readonly ColumnRequest[])[];
  /** The objects that each scan requests from the object cache, which decodes them by series. */
  readonly wantedSeries: {
    readonly scanned: ScannedTable;
    readonly objects: readonly TileObject[];
    /** Whether the objects are wanted only if nothing has to be evicted or downloaded for them. */
    readonly isOptional?: boolean;
  }[];
  readonly wantedLastValues: LastValuesRequest[];
}

/** Asks the last-value cache to keep the last row of each series in these objects. */
export interface LastValuesRequest {
  readonly table: TableId;
  readonly objects: readonly TileObject[];
  readonly measures: ScannedTable['measures'];
}
