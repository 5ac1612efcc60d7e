/**
 * Defines the fragment: a unit of work for one scan of a statement. It is read by the statement's
 * own thread, by another thread, or by another process.
 *
 *     sources   tiles in this process's memory · objects · generations that another member holds
 *     output    columns of the rows, or the groups that a kernel computes from them
 *
 * Sources that may hold versions of the same row form one overlap and are deduplicated together.
 * All others can be read anywhere and in any order, so a large fragment is split
 * (split-fragment.ts). A fragment is plain data and names no database or table. A process that
 * receives one opens its sources as in-memory tiles and passes it to a thread.
 *
 * Property names and tags are part of the wire format between releases. In them, `part` means
 * fragment, `contest` overlap, `place` source ordinal, and `resident` the object to decode.
 */

import { deserialize, serialize } from 'node:v8';
import type { GenerationId, LogIndex, ShardId, TableId } from '../../base/brand.ts';
import { movable } from '../../host/thread-messages.ts';
import type {
  SnapshotDescriptor,
  SnapshotRequest,
  SnapshotStatistics,
  TileImage,
} from '../../memory/api.ts';
import type { ColumnsInCache } from '../column-cache/packed-format.ts';
import type { PartialGroups } from '../kernel/groups/partial-groups.ts';
import type { ScanFilters } from '../kernel/rows/row-selection.ts';
import type { KernelColumn, ScanKernel } from '../kernel/scan-kernel.ts';
import type { DecodableObject } from '../object-cache/cached-object.ts';

/**
 * Version of the wire format of requests and responses, including kernels and their aggregate
 * states. Processes exchange fragments only if their versions match, so increment it whenever the
 * format or its meaning changes. fragment-format.test.ts detects most such changes.
 */
export const FRAGMENT_FORMAT = 18;

export type Fragment = RowsFragment | GroupsFragment;

interface FragmentBase {
  readonly kind: 'part';
  /** The id of the scan, by which the slots of a SQL template refer to it. */
  readonly scanId: number;
  readonly sources: readonly FragmentSource[];
}

/** A fragment that returns rows, in columnar form. */
export interface RowsFragment extends FragmentBase {
  readonly columns: readonly RowsColumn[];
  /** Pushed-down filters. Absent if SQL needs all rows of the sources. */
  readonly filters?: ScanFilters;
  /** Present if only the first rows in this order are needed, among those that pass the filters. */
  readonly top?: TopRows | undefined;
  /** The size of the rows in objects at which a search gives up, in favour of SQL. */
  readonly foundBytesMax?: number;
  /** Further rows, which searches have found in objects (search/found-rows.ts). */
  readonly found?: readonly Uint8Array[];
}

export interface TopRows<C = KernelColumn> {
  /** The first sort key: the time, or a measure of type double, bigint or timestamp. */
  readonly column: C;
  /** The limit plus the offset. */
  readonly count: number;
  readonly descending: boolean;
  readonly nullsFirst: boolean;
}

/** Whether only the newest or the oldest rows are needed. */
export function isTopByTime(top: TopRows<{ readonly kind: string }> | undefined): boolean {
  return top?.column.kind === 'time';
}

/** An output column, with its name in the generated SQL. */
export interface RowsColumn {
  readonly name: string;
  readonly source: KernelColumn | { readonly kind: 'version' };
}

/** A fragment that returns the groups that a kernel computes from its rows. */
export interface GroupsFragment extends FragmentBase {
  readonly kernel: ScanKernel;
  /** The names of the output columns: keys, then aggregates. */
  readonly names: readonly string[];
  /**
   * Encoded partial groups to merge with those of the sources. They come from other threads and
   * processes, or from the tile index. Absent if there are none.
   */
  readonly groups?: readonly Uint8Array[];
  /**
   * Maximum size of the encoded groups to send. Above it, the requesting process is better off
   * running the statement alone.
   */
  readonly groupsBytesMax?: number;
  /**
   * Maximum memory of all blocks of groups before they are merged. It is set if their number is
   * unknown. Above it, the keys are so nearly unique that SQL is faster.
   */
  readonly blockBytesMax?: number;
  /** Set if merging would cost more than reading, so that one thread reads all. It is never sent. */
  readonly hasManyTexts?: true;
  /** The scans to which semi-joins of such a kernel refer. */
  readonly subqueries?: readonly GroupsFragment[];
}

export type FragmentSource = TileSource | ObjectSource | OverlapSource | GenerationSource;

/** Rows in this process's memory. All of them are read. */
export interface TileSource {
  readonly kind: 'tile';
  readonly tile: SnapshotDescriptor;
  /** The ordinal among all sources of the scan. It breaks ties between equal timestamps. */
  readonly place: number;
  /** Present if the rows are sent to another process: the ids of the measures to include. */
  readonly sent?: readonly number[];
}

/** The object's path is valid only in the process that planned the statement. */
export interface ObjectSource extends DecodableObject {
  readonly kind: 'object';
  readonly place: number;
  /** The requested rows. */
  readonly rows: SnapshotRequest;
  /** Whether all rows are requested, so that the object's summary can stand in for them. */
  readonly isWhole?: boolean;
  /**
   * How a thread gets the rows if it needs them. With `kept` and `brought`, it decodes only the
   * requested rows, from a file that the statement has pinned locally (`kept`) or that is fetched
   * for this fragment (`brought`). With `decoded`, the object is first loaded into the object
   * cache.
   */
  readonly reading: 'kept' | 'brought' | 'decoded';
  /** The requested rows, if they are in memory. */
  readonly tile?: SnapshotDescriptor;
  /** Its columns in this process's cache, and whether the scan needs no others. Neither is sent. */
  readonly cached?: ColumnsInCache;
  readonly isCached?: boolean;
  /** Only for cached columns: late rows, whose versions in the object a scan skips. */
  readonly late?: readonly SnapshotDescriptor[];
  /** Present if several threads divide its row groups: which of how many pieces this one is. */
  readonly piece?: { readonly nth: number; readonly of: number };
}

/** Sources that may hold versions of the same rows and need deduplication, in write order. */
export interface OverlapSource {
  readonly kind: 'contest';
  readonly objects: readonly ObjectSource[];
  /** Objects that are sources of their own. Only the rows that their scans skip belong here. */
  readonly scanned?: readonly ObjectSource[] | undefined;
  readonly tiles: readonly TileSource[];
}

/** Hot rows that another member holds. */
export interface GenerationSource {
  readonly kind: 'generation';
  readonly generation: GenerationId;
  readonly shard: ShardId;
  /** The requested rows. */
  readonly rows: SnapshotRequest;
  /** Ids of the measures to include if raw rows are sent. */
  readonly columns: readonly number[];
  /**
   * Time ranges in which other sources overlap, and so may hold versions of the same rows. If the
   * generation has rows there, it sends raw rows instead of groups.
   */
  readonly rivals: readonly TimeSpan[];
  /** If present, the table's statements that had not committed at this position are left out. */
  readonly asOf?: { readonly table: TableId; readonly position: LogIndex };
}

/** A range of times that includes both ends. */
export interface TimeSpan {
  readonly from: bigint;
  readonly to: bigint;
}

/** Returns whether other sources may have versions of some of these rows. */
export function hasOverlaps(rows: SnapshotStatistics, rivals: readonly TimeSpan[]): boolean {
  const { minTime, maxTime } = rows;
  if (minTime === undefined || maxTime === undefined) return false;
  return rivals.some(({ from, to }) => from <= maxTime && minTime <= to);
}

/** The result of a fragment: groups, rows, or some of both. */
export interface FragmentResult {
  /** Blocks of groups or of found rows, each encoded by encodeGroups(). */
  readonly groups: readonly Uint8Array[];
  /** One entry for each generation or object whose rows were read, in any order. */
  readonly tiles: readonly FragmentTile[];
  /** Who read the fragment: the name of a process, or the names of local query workers. */
  readonly readers?: readonly string[];
}

export interface FragmentTile {
  readonly generation: GenerationId;
  readonly statistics: SnapshotStatistics;
  /** The rows; absent if they were aggregated into the groups. */
  readonly image?: TileImage;
  /** The tile without the chunks in which a search found no matching row. */
  readonly found?: SnapshotDescriptor;
}

/**
 * The read barrier: the WAL index of each shard that a query must see. It covers all entries that
 * were acknowledged before the query began.
 */
export type DueRows = ReadonlyMap<ShardId, LogIndex>;

// @format fragment-request
/**
 * Fragments that one process reads for another. Their hot rows come from one consistent snapshot.
 */
export interface FragmentsRequest {
  /** The requesting account. Requests without one share a single queue. */
  readonly account?: string | undefined;
  /** The WAL index that the shard of each generation must have applied. */
  readonly due: DueRows;
  readonly parts: readonly Fragment[];
}

// @format fragment-response
export type FragmentsResponse =
  | { readonly kind: 'read'; readonly parts: readonly FragmentResult[] }
  /** A generation has been sealed, its table has been deleted, or the position is too old. */
  | { readonly kind: 'gone' }
  /**
   * The process does not hold the rows, or lags behind the read barrier. Another member may have
   * them.
   */
  | { readonly kind: 'missing' }
  /** The rows or groups exceed the size limit of a response. */
  | { readonly kind: 'too-many' }
  /** The rows caused a user error, which would occur on any process. */
  | { readonly kind: 'refused'; readonly text: string };

/**
 * Encodes groups in V8's serialization format, which stores typed arrays verbatim. Only processes
 * with the same FRAGMENT_FORMAT exchange groups.
 */
export function encodeGroups(groups: PartialGroups): Uint8Array {
  return movable(serialize(groups));
}

/** Decodes groups without copying: their arrays are views of `bytes`. */
export function decodeGroups(bytes: Uint8Array): PartialGroups {
  return deserialize(bytes) as PartialGroups;
}
