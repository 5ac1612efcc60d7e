/**
 * The commit protocol of the tile index: optimistic concurrency control. Seals, cuts, compactions
 * and mutations take no locks, and their record declares their read set:
 *
 *     read set ─► objects are written ─► record ─► validated ─► appended ─► validated and applied
 *        ▲                                             │ conflict
 *        └─────────────────────────────────────────────┘
 *
 * Tile and schema versions are computed from the state itself. All processes therefore agree on
 * them, whichever snapshot they started from and whichever release wrote it.
 */
import type { ShardId, TableId, TileId } from '../../base/brand.ts';
import { isHiddenColumn } from '../../base/rows/hidden-columns.ts';
import { storedIn, type TileObject, tileVersion } from '../../tiles/api.ts';
import { type CatalogState, tableOf } from '../catalog-state.ts';
import type {
  ChangesStaged,
  SingleOperation,
  TableOperation,
  TileDifference,
  TileOperation,
  TransactionEnded,
} from '../operations.ts';
import { ATTRIBUTE_COLUMN_FIRST } from '../tables/schema-columns.ts';
import { isSpanUnchanged } from './offloading.ts';
import type { EpochKey, ReadSet } from './read-set.ts';

/** Thrown for an operation whose read set is stale. The writer retries from the new state. */
export class CommitConflict extends Error {
  override readonly name = 'CommitConflict';
}

/** Pass `shard` for work that only the shard's owner may do. */
export function readSetOf(
  state: CatalogState,
  read: { readonly table: TableId; readonly tiles: readonly TileId[]; readonly shard?: ShardId },
): ReadSet {
  const { table, shard } = read;
  const { dimensions, attributes } = tableOf(state, table).schema;
  const keys: EpochKey[] = [`table ${table}`];
  if (shard !== undefined) keys.push(`shard ${shard}`);
  return {
    table,
    tiles: read.tiles.map((id) => [id, versionOf(state, id)]),
    schema: [dimensions.length, attributes.length],
    epochs: keys.map((key) => [key, state.epochs.get(key) ?? null]),
  };
}

function versionOf({ tiles }: CatalogState, id: TileId): string {
  const tile = tiles.tile(id);
  return tile === undefined ? 'gone' : tileVersion(tile);
}

/** Returns the tiles whose objects or generations the operation changes. */
export function tilesOf(operation: TableOperation): readonly TileId[] {
  switch (operation.kind) {
    case 'generation-opened':
    case 'generation-frozen':
    case 'tile-cut':
    case 'tile-divided':
      return [operation.tile];
    case 'stripes-ended':
      return operation.tiles;
    case 'tiles-merged':
      return [operation.a, operation.b];
    case 'tiles-offloaded':
      return operation.read.tiles.map(([id]) => id);
    default:
      return differencesIn(operation).map(({ tile }) => tile);
  }
}

/** Returns how the operation replaces objects, if it does. */
export function differencesIn(operation: SingleOperation): readonly TileDifference[] {
  if (operation.kind === 'tile-sealed') return [operation];
  const hasTiles = operation.kind === 'mutation-committed' || operation.kind === 'objects-added';
  return hasTiles ? operation.tiles : [];
}

/** Returns whether no epoch of the read set has been raised since. */
export function areEpochsCurrent(
  state: CatalogState,
  { epochs }: Pick<ReadSet, 'epochs'>,
): boolean {
  return epochs.every(([key, epoch]) => (state.epochs.get(key) ?? null) === epoch);
}

/**
 * Throws CommitConflict unless the operation's read set still holds. Records of releases before the
 * commit protocol have none.
 *
 * Snapshots that such a release has written lack the epochs. So only epochs that both the author
 * and this process know are compared here, and the author calls areEpochsCurrent() as well.
 */
export function checkReadSet(
  state: CatalogState,
  operation: TileOperation | ChangesStaged | TransactionEnded,
): void {
  const { read } = operation;
  if (read === undefined) return;
  if (!state.tables.has(read.table)) throw new CommitConflict(`table ${read.table} is gone`);
  for (const [key, epoch] of read.epochs) {
    const current = state.epochs.get(key) ?? epoch;
    if (epoch !== null && epoch !== current) throw new CommitConflict(`${key} has a newer epoch`);
  }
  for (const [id, version] of read.tiles) {
    if (versionOf(state, id) !== version) throw new CommitConflict(`tile ${id} has changed`);
  }
  if (operation.kind === 'tiles-offloaded' && !isSpanUnchanged(state.tiles, operation)) {
    throw new CommitConflict('the tiles to be offloaded have changed');
  }
  if (operation.kind === 'tiles-offloaded' && hasStagedChanges(state, read.table)) {
    throw new CommitConflict('the table has staged changes');
  }
  for (const object of removedBy(state, operation)) {
    if (!isWithinSchema(object, read.schema)) {
      throw new CommitConflict(`object ${object.key} has columns of a newer schema`);
    }
  }
}

/** The tiles of such a table are not offloaded, because a commit changes only resident ones. */
export function hasStagedChanges({ staged }: CatalogState, table: TableId): boolean {
  return [...staged.values()].some((each) => each.table === table);
}

function removedBy({ tiles }: CatalogState, operation: TableOperation): readonly TileObject[] {
  return differencesIn(operation).flatMap(({ tile: id, removed }) => {
    const [tile, keys] = [tiles.tile(id), new Set(removed)];
    return tile === undefined ? [] : storedIn(tile).filter(({ key }) => keys.has(key));
  });
}

export function isWithinSchema(
  object: TileObject,
  [dimensions, attributes]: ReadSet['schema'],
): boolean {
  return (
    object.dimensions.every((id) => id < dimensions) &&
    object.columns.every((id) => id < ATTRIBUTE_COLUMN_FIRST + attributes || isHiddenColumn(id))
  );
}
