/**
 * Lets a mutation of any size commit atomically, although a record has a limited size. Its
 * differences are first *staged*: they are kept in the catalog, where no query sees them.
 *
 *     changes-staged ─► changes-staged ─► … ─┬─► mutation-committed   all of them are applied
 *                                            └─► transaction-ended    they are discarded
 *
 * Staging locks nothing, so background work may change a tile afterwards. The author therefore
 * computes the whole mutation for the state to which it commits, as it would for a small one. The
 * functions here reduce it to what the staged entry lacks. fold-staged.ts applies the operations.
 */
import type { TableId, TileId } from '../../base/brand.ts';
import { STAGING_RECORD_BYTES } from '../../base/limits/substrate.ts';
import type {
  ChangesStaged,
  MutationCommitted,
  StagedDifference,
  TileDifference,
} from '../operations.ts';
import { utf8Length } from '../tables/column-names.ts';

export interface StagedChanges {
  /** The id of the transaction's part that changes this table. */
  readonly id: string;
  readonly table: TableId;
  /** The process that runs the transaction. */
  readonly member: string;
  /** A difference that needs several records may be incomplete. */
  readonly tiles: ReadonlyMap<TileId, TileDifference>;
}

/** An upper bound for the size of a staged difference without its keys and objects. */
const EMPTY_DIFFERENCE_BYTES = 100;

/**
 * Takes a commit that lists all its tiles, and returns the equivalent one that lists only those
 * which differ from the staged entry. Call it inside the `decide` function of Catalog.commit(),
 * with the entry of that state: the result is wrong for any other.
 */
export function withStaged(commit: MutationCommitted, staged: StagedChanges): MutationCommitted {
  const tiles = unstagedIn(commit, staged);
  const reduced = { ...commit, tiles, staged: staged.id };
  if (commit.read === undefined) return reduced;
  const omitted = new Set(commit.tiles.map(({ tile }) => tile));
  for (const { tile } of tiles) omitted.delete(tile);
  const versions = commit.read.tiles.filter(([tile]) => !omitted.has(tile));
  return { ...reduced, read: { ...commit.read, tiles: versions } };
}

/**
 * Returns the operations after which the entry has exactly the differences of the commit. They must
 * be committed one by one, in order. Without an entry there is at least one, which creates it.
 */
export function stagingOperations(
  commit: MutationCommitted,
  { id, table, member, atMs }: Pick<ChangesStaged, 'id' | 'table' | 'member' | 'atMs'>,
  staged: StagedChanges | undefined,
): readonly ChangesStaged[] {
  const groups: StagedDifference[][] = staged === undefined ? [[]] : [];
  let room = staged === undefined ? STAGING_RECORD_BYTES : 0;
  for (const difference of unstagedIn(commit, staged)) {
    for (const { part, bytes } of partsOf(difference)) {
      if (bytes > room) {
        groups.push([]);
        room = STAGING_RECORD_BYTES;
      }
      groups.at(-1)!.push(part);
      room -= bytes;
    }
  }
  // The read set makes staging fail once the table's epoch has been raised (tiles/read-set.ts). The
  // new objects may then have been deleted as orphans, or may contain rows that have been erased.
  const read = commit.read && { read: { ...commit.read, tiles: [] } };
  return groups.map((tiles) => ({
    kind: 'changes-staged',
    id,
    table,
    member,
    atMs,
    tiles,
    ...read,
  }));
}

/** The number of keys and objects that a difference lists. */
export function lengthOf({ removed, added, deleted = [] }: TileDifference): number {
  return removed.length + added.length + deleted.length;
}

/** Returns the differences that are not staged as they are, and empty ones for surplus tiles. */
function unstagedIn(
  { tiles }: MutationCommitted,
  staged: StagedChanges | undefined,
): readonly TileDifference[] {
  const surplus = new Set(staged?.tiles.keys());
  const unstaged = tiles.filter((difference) => {
    const known = staged?.tiles.get(difference.tile);
    surplus.delete(difference.tile);
    return known === undefined || contentOf(known) !== contentOf(difference);
  });
  return [...unstaged, ...[...surplus].map((tile) => ({ tile, removed: [], added: [] }))];
}

/** Returns a text that is the same for differences with the same effect. */
function contentOf({ removed, added, deleted = [], remainderOf = {} }: TileDifference): string {
  const origins = deleted.map(([, [, key]]) => remainderOf[key]);
  return JSON.stringify([removed, added, deleted, origins]);
}

/** Divides a difference into parts that each fit a record. The removed keys come first. */
function* partsOf(
  difference: TileDifference,
): Generator<{ readonly part: StagedDifference; readonly bytes: number }> {
  const { removed, added, deleted = [], remainderOf = {} } = difference;
  const withOrigins = deleted.map((rows) => {
    const [, key] = rows[1];
    return key in remainderOf ? [rows, key, remainderOf[key]] : rows;
  });
  const sizes = [...removed, ...added, ...withOrigins].map(
    (item) => utf8Length(JSON.stringify(item)) + 1,
  );
  let [from, bytes] = [0, EMPTY_DIFFERENCE_BYTES];
  for (const [at, size] of sizes.entries()) {
    if (at > from && bytes + size > STAGING_RECORD_BYTES) {
      yield { part: sliceOf(difference, from, at), bytes };
      [from, bytes] = [at, EMPTY_DIFFERENCE_BYTES];
    }
    bytes += size;
  }
  yield { part: sliceOf(difference, from, sizes.length), bytes };
}

/** The positions count through the removed keys, the added objects and the deleted rows. */
function sliceOf(whole: TileDifference, from: number, until: number): StagedDifference {
  const { tile, removed, added, remainderOf = {} } = whole;
  const slice = <Item>(items: readonly Item[], start: number): readonly Item[] =>
    items.slice(Math.max(0, from - start), Math.max(0, until - start));
  const deleted = slice(whole.deleted ?? [], removed.length + added.length);
  const origins = deleted.flatMap(([, [, key]]) =>
    key in remainderOf ? [[key, remainderOf[key]!] as const] : [],
  );
  return {
    tile,
    removed: slice(removed, 0),
    added: slice(added, removed.length),
    ...(deleted.length > 0 && { deleted }),
    ...(origins.length > 0 && { remainderOf: Object.fromEntries(origins) }),
    ...(from > 0 && { offset: from }),
  };
}
