/**
 * Defines the part: what is read for one scan of a statement, by the thread that runs it, by
 * another thread, or by another process.
 *
 *     sources   tiles in this process's memory · objects · generations that another member holds
 *     wanted    columns of the rows, or the groups that a kernel makes of them
 *
 * Sources that may have versions of the same row are in one contest. All others may be read
 * anywhere and in any order, so a large part is divided into several (split-fragment.ts). A part is
 * plain data and names no database and no table. A process that gets one from another opens its
 * sources, which makes them tiles in memory, and hands it on to a thread.
 */
import { deserialize, serialize } from 'node:v8';
import type { GenerationId, LogIndex, ShardId } from '../../base/brand.ts';
import { movable } from '../../host/thread-messages.ts';
import type {
  SnapshotDescriptor,
  SnapshotRequest,
  SnapshotStatistics,
  TileImage,
} from '../../memory/api.ts';
import type { PartialGroups } from '../kernel/groups/partial-groups.ts';
import type { ScanFilters } from '../kernel/rows/row-selection.ts';
import type { KernelColumn, ScanKernel } from '../kernel/scan-kernel.ts';
import type { DecodableObject } from '../object-cache/cached-object.ts';

/**
 * The number of the form that requests and answers have, including kernels and the states of their
 * groups. Processes exchange parts only if they know the same number, so raise it with every change
 * of the form or its meaning. fragment-format.test.ts notices most of them.
 */
export const FRAGMENT_FORMAT = 11;

export type Fragment = RowsFragment | GroupsFragment;

interface PartOfScan {
  readonly kind: 'part';
  /** The number of the scan, which the SQL text reads as `tile_scan(<scanId>)`. */
  readonly scanId: number;
  readonly sources: readonly Source[];
}

/** A part of which the rows are wanted, in columns. */
export interface RowsFragment extends PartOfScan {
  readonly columns: readonly RowsColumn[];
  /** Leaves out rows that SQL would leave out. Absent if it needs all rows of the sources. */
  readonly filters?: ScanFilters;
  /** Present if of the rows that pass the filters only those at one end of time are needed. */
  readonly nearest?: NearestRows | undefined;
}

export interface NearestRows {
  readonly count: number;
  readonly isNewestFirst: boolean;
}

/** A column of rows, with the name that it has in the SQL text. */
export interface RowsColumn {
  readonly name: string;
  readonly source: KernelColumn | { readonly kind: 'version' };
}

/** A part of which the groups are wanted that a kernel makes of the rows. */
export interface GroupsFragment extends PartOfScan {
  readonly kernel: ScanKernel;
  /** The names of the columns that the groups have: keys, then aggregates. */
  readonly names: readonly string[];
  /**
   * Encoded groups that are added to those of the sources. They come from other threads and
   * processes, or from the tile index. Absent if there are none.
   */
  readonly groups?: readonly Uint8Array[];
  /**
   * The most bytes of encoded groups that are sent. With more it is better that the process that
   * asks runs the statement alone.
   */
  readonly groupsBytesMax?: number;
}

export type Source = TileSource | ObjectSource | OverlapSource | GenerationSource;

/** Rows in this process's memory. All of them are wanted. */
export interface TileSource {
  readonly kind: 'tile';
  readonly tile: SnapshotDescriptor;
  /** The position among all sources of the scan. It decides between equal times. */
  readonly place: number;
  /** Present if the rows are sent to another process: the ids of the measures that they have. */
  readonly sent?: readonly number[];
}

/** The object's path is valid only in the process that planned the statement. */
export interface ObjectSource extends DecodableObject {
  readonly kind: 'object';
  readonly place: number;
  /** The wanted rows. */
  readonly rows: SnapshotRequest;
  /** Whether all rows are wanted, so that the object's summary may answer for them. */
  readonly isWhole?: boolean;
  /**
   * How a thread gets the rows, if it needs them: it decodes the wanted ones for this part alone,
   * from a file that the statement keeps on this machine (`kept`) or that is brought for the part
   * (`brought`). Or the object is decoded before, for later statements as well (`decoded`).
   */
  readonly reading: 'kept' | 'brought' | 'decoded';
  /** The wanted rows, if they are in memory. */
  readonly tile?: SnapshotDescriptor;
}

/** Sources that may have versions of the same rows, in the order in which their rows came. */
export interface OverlapSource {
  readonly kind: 'contest';
  readonly objects: readonly ObjectSource[];
  readonly tiles: readonly TileSource[];
}

/** Hot rows that another member holds. */
export interface GenerationSource {
  readonly kind: 'generation';
  readonly generation: GenerationId;
  readonly shard: ShardId;
  /** The wanted rows. */
  readonly rows: SnapshotRequest;
  /** Ids of the measures that the rows have if they are sent as they are. */
  readonly columns: readonly number[];
  /**
   * Times at which other sources may have versions of the same rows. If the generation has rows
   * there, they are sent as they are, not as groups.
   */
  readonly rivals: readonly TimeSpan[];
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

/** The answer to a part: its groups, its rows, or some of both. */
export interface FragmentResult {
  /** Blocks of groups, each encoded by encodeGroups(). */
  readonly groups: readonly Uint8Array[];
  /** One entry for each generation or object whose rows were read, in any order. */
  readonly tiles: readonly FragmentTile[];
  /** Who has read it: the name of a process, or those of this process's query workers. */
  readonly readers?: readonly string[];
}

export interface FragmentTile {
  readonly generation: GenerationId;
  readonly statistics: SnapshotStatistics;
  /** The rows; absent if they are in the groups. */
  readonly image?: TileImage;
  /** The tile without the chunks in which a search has found no row. */
  readonly found?: SnapshotDescriptor;
}

/**
 * How much of each shard's log a query has to see: all entries that were acknowledged before the
 * query began.
 */
export type DueRows = ReadonlyMap<ShardId, LogIndex>;

// @format fragment-request
/** Parts that one process reads for another. All their hot rows are read at one moment. */
export interface FragmentsRequest {
  /** The account that asks. Absent, the request competes with all others that have none. */
  readonly account?: string | undefined;
  /** How much of their logs the shards of the generations must have applied. */
  readonly due: DueRows;
  readonly parts: readonly Fragment[];
}

// @format fragment-response
export type FragmentsResponse =
  | { readonly kind: 'read'; readonly parts: readonly FragmentResult[] }
  /** A generation has been sealed, or its table has been deleted. */
  | { readonly kind: 'gone' }
  /**
   * The process does not hold the rows, or lacks some that the query has to see. Another member may
   * have them.
   */
  | { readonly kind: 'missing' }
  /** There are more rows or groups than may be sent. */
  | { readonly kind: 'too-many' }
  /** The rows show a mistake in the statement. That is so wherever they are read. */
  | { readonly kind: 'refused'; readonly text: string };

/**
 * Returns the groups as bytes, in V8's own format for plain data, which contains typed arrays as
 * they are. Only processes of the same FRAGMENT_FORMAT exchange groups.
 */
export function encodeGroups(groups: PartialGroups): Uint8Array {
  return movable(serialize(groups));
}

/** Returns groups that lie in the memory of the bytes. */
export function decodeGroups(bytes: Uint8Array): PartialGroups {
  return deserialize(bytes) as PartialGroups;
}
