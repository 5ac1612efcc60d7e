/** Applies the operations that stage changes and that commit them (staged-changes.ts). */
import { assert } from '../../base/assert.ts';
import type { TableId } from '../../base/brand.ts';
import { liesIn, storedIn } from '../../tiles/api.ts';
import type { CatalogState } from '../catalog-state.ts';
import type { ChangesStaged, MutationCommitted, TileDifference } from '../operations.ts';
import { objectsIn } from '../tiles/stored-objects.ts';
import { CommitConflict } from '../tiles/tile-commit.ts';
import { lengthOf, type StagedChanges } from './staged-changes.ts';

export function foldStaged(state: CatalogState, operation: ChangesStaged): CatalogState {
  const { id, table, member } = operation;
  if (!state.tables.has(table)) throw new CommitConflict(`table ${table} is gone`);
  const before = state.staged.get(id);
  assert(before === undefined || before.table === table, `${id} is staged for another table`);
  const tiles = new Map(before?.tiles);
  for (const { offset, ...part } of operation.tiles) {
    if (offset !== undefined) tiles.set(part.tile, continued(tiles.get(part.tile), offset, part));
    else if (lengthOf(part) > 0) tiles.set(part.tile, part);
    else tiles.delete(part.tile);
  }
  return { ...state, staged: new Map(state.staged).set(id, { id, table, member, tiles }) };
}

function continued(
  start: TileDifference | undefined,
  offset: number,
  part: TileDifference,
): TileDifference {
  if (start === undefined || lengthOf(start) !== offset)
    throw new CommitConflict(`the earlier parts for tile ${part.tile} are gone`);
  return {
    tile: part.tile,
    removed: [...start.removed, ...part.removed],
    added: [...start.added, ...part.added],
    deleted: [...(start.deleted ?? []), ...(part.deleted ?? [])],
    remainderOf: { ...start.remainderOf, ...part.remainderOf },
  };
}

/**
 * Returns the commit with all the differences that it applies, whether they are staged or its own.
 * Throws CommitConflict if the staged entry is gone.
 */
export function wholeCommit(state: CatalogState, commit: MutationCommitted): MutationCommitted {
  if (commit.staged === undefined) return commit;
  const staged = state.staged.get(commit.staged);
  if (staged === undefined) throw new CommitConflict(`${commit.staged} is not staged`);
  const tiles = new Map(staged.tiles);
  for (const difference of commit.tiles) tiles.set(difference.tile, difference);
  return { ...commit, tiles: [...tiles.values()].filter((each) => lengthOf(each) > 0) };
}

/**
 * Removes the entry that a whole commit applies. The read set has no versions of staged tiles, so
 * this throws CommitConflict for a difference that does not fit its tile.
 */
export function withoutCommitted(state: CatalogState, whole: MutationCommitted): CatalogState {
  const staged = whole.staged === undefined ? undefined : state.staged.get(whole.staged);
  if (staged === undefined) return state;
  const outdated = whole.tiles.find((difference) => !applies(state, staged.table, difference));
  if (outdated !== undefined) throw new CommitConflict(`tile ${outdated.tile} has changed`);
  return withoutStaged(state, ({ id }) => id === staged.id);
}

export function withoutStaged(
  state: CatalogState,
  isRemoved: (staged: StagedChanges) => boolean,
): CatalogState {
  if (state.staged.size === 0) return state;
  return { ...state, staged: new Map([...state.staged].filter(([, each]) => !isRemoved(each))) };
}

/**
 * Empties the staged entries of a table whose commits have been fenced. Their authors have to write
 * their objects again. An erasure relies on this, because the old ones may have erased rows.
 */
export function withStagedEmptied(state: CatalogState, table: TableId): CatalogState {
  const entries = [...state.staged].map(([id, each]): [string, StagedChanges] => [
    id,
    each.table === table ? { ...each, tiles: new Map() } : each,
  ]);
  return { ...state, staged: new Map(entries) };
}

/** Whether the tile is resident, has all that the difference removes, and covers what it adds. */
function applies({ tiles }: CatalogState, table: TableId, difference: TileDifference): boolean {
  const tile = tiles.tile(difference.tile);
  if (tile?.table !== table) return false;
  const keys = new Set(storedIn(tile).map(({ key }) => key));
  return (
    difference.removed.every((key) => keys.has(key)) &&
    objectsIn(difference).every((object) => liesIn(object, tile.rectangle))
  );
}
