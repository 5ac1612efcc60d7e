/**
 * Describes what a scan reads. Splits that may hold versions of the same row form one overlap, and
 * are merged by version. All others can be read anywhere and in any order.
 */

import type { GenerationId, LogIndex, ShardId, TableId } from '../base/brand.ts';
import type { RowBounds } from '../base/types.ts';
import type { SnapshotDescriptor, SnapshotStatistics, TileImage } from '../memory/api.ts';
import type { ColumnsInCache, DecodableObject } from './cached-object.ts';
export type Split = TileSplit | ObjectSplit | OverlapSplit | GenerationSplit;

/** Which of how many parts a thread takes. */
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
  /** The ordinal among all splits of the scan. It breaks ties between equal timestamps. */
  readonly place: number;
  /** Present if the rows are sent to another process: the ids of the measures to include. */
  readonly sent?: readonly number[];
  /** The rows of a subplan on their way to another process, in which `tile` is not valid. */
  readonly image?: TileImage;
}

/** The object's path is valid only in the process that planned the statement. */
export interface ObjectSplit extends DecodableObject {
  readonly kind: 'object';
  readonly place: number;
  /** The requested rows. */
  readonly rows: RowBounds;
  /** Whether all rows are requested, so that the object's summary can stand in for them. */
  readonly usesSummary?: boolean;
  /** The cache of its own in which the process that runs its fragment looks for it. */
  readonly cache?: 'series' | 'columns' | undefined;
  /** Whether the scan's filter leaves out whole row groups, so that no column is fetched ahead. */
  readonly isNarrowed?: boolean;
  /** The requested rows, if they are in memory. */
  readonly tile?: SnapshotDescriptor;
  /** Its columns in this process's cache, and whether the scan needs no others. Neither is sent. */
  readonly cached?: ColumnsInCache;
  readonly isCached?: boolean;
  /** Only for cached columns: late rows, whose versions in the object a scan skips. */
  readonly late?: readonly SnapshotDescriptor[];
  /** Present if several threads divide its row groups: which of how many pieces this one is. */
  readonly piece?: Share;
}

/** Sources that may hold versions of the same rows and need deduplication, in write order. */
export interface OverlapSplit {
  readonly kind: 'overlap';
  readonly objects: readonly ObjectSplit[];
  /** Objects that are splits of their own. Only the rows that their scans skip belong here. */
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
  /** If present, the table's statements that had not committed at this position are left out. */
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
