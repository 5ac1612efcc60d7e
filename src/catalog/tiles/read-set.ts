/** The read set of a change to the tile index. tile-commit.ts validates it. */
import type { ShardId, TableId, TileId } from '../../base/brand.ts';

export interface ReadSet {
  readonly table: TableId;
  /** The version of each tile that the record changes. */
  readonly tiles: readonly (readonly [TileId, version: string])[];
  /**
   * The schema version, which is the number of dimensions and of multi-measure attributes. Ids are
   * only ever appended, so a newer schema is no conflict unless the replaced objects use it.
   */
  readonly schema: readonly [dimensions: number, attributes: number];
  /** The epochs that must be unchanged; null for an epoch that has never been raised. */
  readonly epochs: readonly (readonly [EpochKey, number | null])[];
}

/**
 * An epoch fences off the commits that began before it was raised. A shard's epoch is raised by
 * each new owner. A table's epoch is raised before unreferenced objects are deleted, because they
 * could be the uploads of a commit in progress.
 */
export type EpochKey = `shard ${ShardId}` | `table ${TableId}`;
