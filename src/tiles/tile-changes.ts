/**
 * The changes that can be applied to a tile. The catalog's operations are these changes plus a
 * kind; times and coordinates are decimal strings there and bigints here.
 *
 *     generation opened   new writes go to a new generation; the previous one is frozen
 *     generation frozen   the same, but the next write must open a generation first
 *     sealed              generations and objects are replaced by other objects; deleted rows are
 *                         kept separately, or dropped
 *     cut                 in time, above every row; the upper part is then split in space
 *     divided             in time, between objects
 *     merged              two adjacent tiles become one
 *
 * No change moves a row to another tile. A change that violates an invariant throws, and is never
 * committed. tile-index.ts tracks which tiles exist.
 */
import { assert } from '../base/assert.ts';
import type { GenerationId, Nanos, TileId } from '../base/brand.ts';
import {
  above,
  below,
  type DeletedRows,
  divides,
  generationsOf,
  type Rectangle,
  storedIn,
  type Tile,
} from './tile.ts';
import type { TileObject } from './tile-object.ts';

export interface GenerationOpened {
  readonly tile: TileId;
  readonly generation: GenerationId;
}

export interface GenerationFrozen {
  readonly tile: TileId;
}

export interface TileCut {
  readonly tile: TileId;
  /**
   * The time of the cut, which is later than every row of the tile. The lower part keeps the id,
   * the generations and the objects.
   */
  readonly at: Nanos;
  /** Coordinates at which the part above is divided in space, in ascending order. */
  readonly spaceCuts: readonly bigint[];
  /**
   * The ids of the new tiles, in ascending order of space. There is one more than there are cuts.
   */
  readonly above: readonly TileId[];
}

export interface TileSealed {
  readonly tile: TileId;
  /**
   * Generations that leave the tile. The active one may leave it only if nothing is written into it
   * any more.
   */
  readonly generations: readonly GenerationId[];
  /** Keys of objects that leave the tile, those of deleted rows among them. */
  readonly removed: readonly string[];
  readonly added: readonly TileObject[];
  /**
   * Newly deleted rows. If all rows of an object are deleted, this may be the tile's former object.
   */
  readonly deleted?: readonly DeletedRows[];
  /**
   * Maps keys in `deleted` to keys in `removed`. What is left of earlier deleted rows keeps their
   * position in the order of deletion; all other entries of `deleted` are appended.
   */
  readonly remainderOf?: Readonly<Record<string, string>>;
}

export interface TileDivided {
  readonly tile: TileId;
  /** The times of the cuts in ascending order. No object has rows on both sides of one. */
  readonly cuts: readonly Nanos[];
  /** The ids of the tiles above the cuts. The lowest part keeps the id of the tile. */
  readonly above: readonly TileId[];
}

export interface TileMerge {
  /** The tile that keeps its id. */
  readonly a: TileId;
  readonly b: TileId;
  /**
   * Whether `a` may have an active generation. It is frozen, because a reader that does not know of
   * the merge yet would not deduplicate its further rows against the objects of `b`.
   */
  readonly freezes?: boolean;
}

export function withGenerationOpened(tile: Tile, generation: GenerationId): Tile {
  const frozen = generationsOf(tile);
  assert(!frozen.includes(generation), `tile ${tile.id} has generation ${generation} already`);
  return { ...tile, frozen, active: generation };
}

export function withGenerationFrozen(tile: Tile): Tile {
  assert(tile.active !== undefined, `tile ${tile.id} has no active generation`);
  return { ...tile, frozen: generationsOf(tile), active: undefined };
}

export function sealed(
  tile: Tile,
  { generations, removed, added, deleted = [], remainderOf = {} }: Omit<TileSealed, 'tile'>,
): Tile {
  for (const id of generations) {
    assert(generationsOf(tile).includes(id), `tile ${tile.id} has no generation ${id}`);
  }
  const keys = new Set(storedIn(tile).map(({ key }) => key));
  for (const key of removed) assert(keys.delete(key), `tile ${tile.id} has no object ${key}`);
  for (const object of [...added, ...deleted.map((rows) => rows.object)]) {
    assert(!keys.has(object.key), `tile ${tile.id} has object ${object.key} already`);
    assert(liesIn(object, tile.rectangle), `object ${object.key} is not inside tile ${tile.id}`);
    keys.add(object.key);
  }
  const isSealed = (id: GenerationId | undefined) => generations.some((one) => one === id);
  const gone = new Set(removed);
  const kept = tile.objects.filter(({ key }) => !gone.has(key));
  const remainders = new Map<string, readonly DeletedRows[]>();
  for (const rows of deleted) {
    const origin = remainderOf[rows.object.key];
    if (origin !== undefined) remainders.set(origin, [...(remainders.get(origin) ?? []), rows]);
  }
  const earlier = (tile.deleted ?? []).flatMap((rows) => {
    const { key } = rows.object;
    return gone.has(key) ? (remainders.get(key) ?? []) : rows;
  });
  return {
    ...withDeleted(tile, [...new Set([...earlier, ...deleted])]),
    frozen: tile.frozen.filter((id) => !isSealed(id)),
    active: isSealed(tile.active) ? undefined : tile.active,
    objects: inOrder([...kept, ...added]),
  };
}

function withDeleted({ deleted: _, ...tile }: Tile, deleted: readonly DeletedRows[]): Tile {
  return deleted.length === 0 ? tile : { ...tile, deleted };
}

/** Returns the tile below the cut, and the tiles above it in ascending order of space. */
export function cutParts(tile: Tile, cut: Omit<TileCut, 'tile'>): [Tile, Tile[]] {
  const { at, spaceCuts, above: ids } = cut;
  const line = { axis: 'time', at } as const;
  assert(divides(tile.rectangle, line), `a cut misses tile ${tile.id}`);
  assert(ids.length === spaceCuts.length + 1, `a cut of tile ${tile.id} lacks ids`);
  assert(
    storedIn(tile).every(({ maxTime }) => maxTime < at),
    `tile ${tile.id} has rows above its cut`,
  );
  let rest = above(tile.rectangle, line);
  const parts = ids.map((id, i) => {
    const [part, beyond] = partedAt(rest, 'space', spaceCuts[i]);
    rest = beyond;
    const active = id as number as GenerationId;
    return { id, table: tile.table, rectangle: part, frozen: [], active, objects: [] };
  });
  return [{ ...tile, rectangle: below(tile.rectangle, line) }, parts];
}

/** Returns the parts of a divided tile in ascending order of time. */
export function dividedParts(tile: Tile, { cuts, above: ids }: Omit<TileDivided, 'tile'>): Tile[] {
  assert(generationsOf(tile).length === 0, `tile ${tile.id} has hot rows`);
  assert(tile.deleted === undefined, `tile ${tile.id} has deleted rows`);
  assert(ids.length === cuts.length, `a division of tile ${tile.id} lacks ids`);
  let rest = tile.rectangle;
  let objects = tile.objects;
  const parts = [tile.id, ...ids].map((id, i) => {
    const [part, beyond] = partedAt(rest, 'time', cuts[i]);
    rest = beyond;
    const mine = objects.filter((object) => liesIn(object, part));
    objects = objects.filter((object) => !mine.includes(object));
    return { ...tile, id, rectangle: part, objects: mine };
  });
  assert(objects.length === 0, `a division of tile ${tile.id} parts an object`);
  return parts;
}

/** Returns the union of two tiles, with the id of `a`. The caller knows that it is a rectangle. */
export function merged(a: Tile, b: Tile): Tile {
  const low = (x: bigint, y: bigint) => (x < y ? x : y);
  const high = (x: bigint, y: bigint) => (x > y ? x : y);
  return {
    ...withDeleted(a, [...(a.deleted ?? []), ...(b.deleted ?? [])]),
    frozen: generationsOf(a),
    active: undefined,
    rectangle: {
      spaceLo: low(a.rectangle.spaceLo, b.rectangle.spaceLo),
      spaceHi: high(a.rectangle.spaceHi, b.rectangle.spaceHi),
      timeLo: low(a.rectangle.timeLo, b.rectangle.timeLo) as Nanos,
      timeHi: high(a.rectangle.timeHi, b.rectangle.timeHi) as Nanos,
    },
    objects: inOrder([...a.objects, ...b.objects]),
  };
}

/** Returns the part below the cut and the rest. Without a cut both are the whole rectangle. */
function partedAt(
  rectangle: Rectangle,
  axis: 'space' | 'time',
  at: bigint | undefined,
): [Rectangle, Rectangle] {
  if (at === undefined) return [rectangle, rectangle];
  const cut = { axis, at };
  assert(divides(rectangle, cut), 'the cuts of a tile ascend and lie inside it');
  return [below(rectangle, cut), above(rectangle, cut)];
}

export function liesIn({ minTime, maxTime }: TileObject, { timeLo, timeHi }: Rectangle): boolean {
  return timeLo <= minTime && maxTime < timeHi;
}

/** Sorts objects by their first time. */
function inOrder(objects: TileObject[]): readonly TileObject[] {
  return objects.sort((a, b) => (a.minTime < b.minTime ? -1 : a.minTime > b.minTime ? 1 : 0));
}
