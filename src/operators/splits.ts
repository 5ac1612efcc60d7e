/**
 * Defines the *splits*, the inputs of a scan. A split is plain data, so that another thread can
 * open it. The planner makes them (query/physical/scan-splits.ts), and scan/execute/ reads them.
 *
 *     tile         rows in this process's memory: recent (hot) rows, or a decoded object
 *     object       a Parquet file of sealed rows
 *     overlap      tiles and objects that may hold versions of the same row
 *     generation   hot rows that another member of the cluster holds
 *
 * The parts of an overlap must be read together, so that only the newest version of each row is
 * kept. Apart from that, splits can be read by any thread and in any order.
 */

import type { GenerationId, LogIndex, ShardId, TableId } from '../base/brand.ts';
import type { RowBounds } from '../base/types.ts';
import type { SnapshotDescriptor, SnapshotStatistics, TileImage } from '../memory/api.ts';
import type { ColumnsInCache, DecodableObject } from './cached-object.ts';
export type Split = TileSplit | ObjectSplit | OverlapSplit | GenerationSplit;

/** One of several equal parts of some work: number `nth`, counted from 0, out of `of`. */
export interface Share {
  readonly nth: number;
  readonly of: number;
}

export const WHOLE_SHARE: Share = { nth: 0, of: 1 };

export function sharesOf(threads: number): readonly Share[] {
  return Array.from({ length: threads }, (_, nth) => ({ nth, of: threads }));
}

/** Rows in this process's memory. All of them are read. */
export interface TileSplit {
  readonly kind: 'tile';
  readonly tile: SnapshotDescriptor;
  /** The position among all splits of the scan. It breaks ties between equal timestamps. */
  readonly place: number;
  /** Present if the rows are sent to another process: the ids of the measures to include. */
  readonly sent?: readonly number[];
  /** A copy of the rows while the split travels to another process, where `tile` is not valid. */
  readonly image?: TileImage;
}

/** A Parquet file. The path in `resident` is valid only in the process that planned the scan. */
export interface ObjectSplit extends DecodableObject {
  readonly kind: 'object';
  readonly place: number;
  /** The requested rows. */
  readonly rows: RowBounds;
  /**
   * Set if the object's summary (its precomputed aggregates) may be read instead of its rows, which
   * requires that all its times are requested.
   */
  readonly usesSummary?: boolean;
  /**
   * The cache in which the process that receives this split looks for the object: its object cache
   * (`series`) or its column cache (`columns`).
   */
  readonly cache?: 'series' | 'columns' | undefined;
  /** Whether the scan's filter leaves out whole row groups, so that no column is fetched ahead. */
  readonly isNarrowed?: boolean;
  /** The requested rows, if they are in memory. */
  readonly tile?: SnapshotDescriptor;
  /** The object's columns in this process's column cache. They are not sent to other processes. */
  readonly cached?: ColumnsInCache;
  /** Whether `cached` has all columns that the scan needs. It is not sent either. */
  readonly isCached?: boolean;
  /**
   * Rows that were written after the object. The scan skips the object's rows with the same series
   * and time, and an overlap deduplicates those. Present only if the columns are cached.
   */
  readonly late?: readonly SnapshotDescriptor[];
  /** Present if several threads divide its row groups: which of how many pieces this one is. */
  readonly piece?: Share;
}

/** Sources that may hold versions of the same rows and need deduplication, in write order. */
export interface OverlapSplit {
  readonly kind: 'overlap';
  readonly objects: readonly ObjectSplit[];
  /**
   * Objects that are scanned as separate splits, with `late` set. Only the rows that those scans
   * skip belong to this overlap.
   */
  readonly scanned?: readonly ObjectSplit[] | undefined;
  readonly tiles: readonly TileSplit[];
}

/** Hot rows that another member holds. */
export interface GenerationSplit {
  readonly kind: 'generation';
  readonly generation: GenerationId;
  readonly shard: ShardId;
  /** The requested rows. */
  readonly rows: RowBounds;
  /** Ids of the measures to include if raw rows are sent. */
  readonly columns: readonly number[];
  /**
   * Time ranges in which other sources overlap, and so may hold versions of the same rows. If the
   * generation has rows there, it sends raw rows instead of groups.
   */
  readonly overlaps: readonly TimeSpan[];
  /**
   * If present, rows are left out if the statement that wrote them to this table had not committed
   * at this position of the metadata log.
   */
  readonly asOf?: { readonly table: TableId; readonly position: LogIndex };
}

/** A range of times that includes both ends. */
export interface TimeSpan {
  readonly from: bigint;
  readonly to: bigint;
}

/** Returns whether other sources may have versions of some of these rows. */
export function hasOverlaps(rows: SnapshotStatistics, overlaps: readonly TimeSpan[]): boolean {
  const { minTime, maxTime } = rows;
  if (minTime === undefined || maxTime === undefined) return false;
  return overlaps.some(({ from, to }) => from <= maxTime && minTime <= to);
}

/** Whether the rows are in this process's memory, and so come by series and in order of time. */
export function isInMemory(source: Split): boolean {
  switch (source.kind) {
    case 'tile':
      return true;
    case 'object':
      return source.tile !== undefined && source.usesSummary !== true;
    case 'overlap':
      return source.objects.length === 0;
    case 'generation':
      return false;
  }
}

/** Replaces the tiles and the objects among some splits, including those of overlaps. */
export function mapSplits(
  splits: readonly Split[],
  map: {
    readonly tile?: (split: TileSplit) => TileSplit;
    readonly object?: (split: ObjectSplit) => ObjectSplit;
  },
): readonly Split[] {
  const { tile = (same) => same, object = (same) => same } = map;
  return splits.map((split) => {
    if (split.kind === 'tile') return tile(split);
    if (split.kind !== 'overlap') return split.kind === 'object' ? object(split) : split;
    return { ...split, objects: split.objects.map(object), tiles: split.tiles.map(tile) };
  });
}

export function tileSplitsIn(splits: readonly Split[]): readonly TileSplit[] {
  return splits
    .flatMap((split): readonly Split[] => (split.kind === 'overlap' ? split.tiles : [split]))
    .filter((split) => split.kind === 'tile');
}
