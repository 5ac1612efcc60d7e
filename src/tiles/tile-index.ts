/**
 * An immutable in-memory index of the tiles of all tables, which finds the tiles that can hold rows
 * for a predicate. It is part of the catalog's state and changes only by applying metadata records.
 * Looking up or changing one tile costs O(log tiles).
 */
import { assert, assertDefined } from '../base/assert.ts';
import type { GenerationId, TableId, TileId } from '../base/brand.ts';
import { PersistentMap } from '../base/persistent-map.ts';
import {
  generationsOf,
  overlap,
  type Rectangle,
  storedIn,
  type Tile,
  WHOLE_PLANE,
} from './tile.ts';
import {
  cutParts,
  dividedParts,
  type GenerationFrozen,
  type GenerationOpened,
  merged,
  sealed,
  type TileCut,
  type TileDivided,
  type TileMerge,
  type TileSealed,
  withGenerationFrozen,
  withGenerationOpened,
} from './tile-changes.ts';
import {
  joined,
  leaf,
  mergeNeighbours,
  type Neighbours,
  neighbourAbove,
  partitioned,
  replaceLeaf,
  type TileTree,
  tileAt,
  visitTiles,
} from './tile-tree.ts';

/** Totals over the objects of all tiles. */
interface ObjectTotals {
  readonly objects: number;
  readonly bytes: number;
}

export class TileIndex {
  readonly #trees: PersistentMap<TableId, TileTree>;
  readonly #tiles: PersistentMap<TileId, Tile>;
  /** Maintained incrementally, because there may be hundreds of thousands of objects. */
  readonly totals: ObjectTotals;

  private constructor(
    trees: PersistentMap<TableId, TileTree>,
    tiles: PersistentMap<TileId, Tile>,
    totals: ObjectTotals,
  ) {
    this.#trees = trees;
    this.#tiles = tiles;
    this.totals = totals;
  }

  /** Not a static field, because TypeScript 6.0 emits a reference to the class before it exists. */
  static get empty(): TileIndex {
    return EMPTY;
  }

  static fromTrees(trees: Iterable<readonly [TableId, TileTree]>): TileIndex {
    const all = PersistentMap.of(trees);
    const tiles: (readonly [TileId, Tile])[] = [];
    for (const tree of all.values()) {
      visitTiles(tree, WHOLE_PLANE, (tile) => tiles.push([tile.id, tile]));
    }
    const totals = totalsOf(tiles.map(([, tile]) => tile));
    return new TileIndex(all, PersistentMap.of(tiles), totals);
  }

  get trees(): ReadonlyMap<TableId, TileTree> {
    return this.#trees;
  }

  get tileCount(): number {
    return this.#tiles.size;
  }

  tile(id: TileId): Tile | undefined {
    return this.#tiles.get(id);
  }

  /** Returns the tile of the table that holds the point, or undefined for an unknown table. */
  at(table: TableId, space: bigint, time: bigint): Tile | undefined {
    const tree = this.#trees.get(table);
    return tree === undefined ? undefined : tileAt(tree, space, time);
  }

  /**
   * Returns the table's tiles that intersect the range, or all of them without a range. They are in
   * tree order: at every cut, the lower side comes first. The tiles of one series therefore ascend
   * in time; across series they ascend in time or in space, depending on how the table was cut.
   */
  within(table: TableId, range: Partial<Rectangle> = {}): readonly Tile[] {
    const tiles: Tile[] = [];
    const tree = this.#trees.get(table);
    const whole = { ...WHOLE_PLANE, ...range };
    if (tree === undefined || !overlap(whole, WHOLE_PLANE)) return tiles;
    visitTiles(tree, whole, (tile) => tiles.push(tile));
    return tiles;
  }

  /** Returns the tile right above this one in time, if withMerge() would merge the two. */
  mergeable(a: TileId): TileId | undefined {
    const low = this.#known(a);
    if (generationsOf(low).length > 0) return undefined;
    const high = neighbourAbove(this.#treeOf(low), low, 'time')?.high;
    return high && generationsOf(high).length === 0 ? high.id : undefined;
  }

  /**
   * Adds a table with one tile over the whole plane. The tile's first generation has the same
   * number.
   */
  withTable(table: TableId, id: TileId): TileIndex {
    assert(!this.#trees.has(table), `table ${table} has tiles already`);
    assert(!this.#tiles.has(id), `tile ${id} exists already`);
    const active = id as number as GenerationId;
    const tile: Tile = { id, table, rectangle: WHOLE_PLANE, frozen: [], active, objects: [] };
    const trees = this.#trees.with(table, leaf(tile));
    return new TileIndex(trees, this.#tiles.with(id, tile), this.totals);
  }

  /** Adds a table with all tiles of this tree. */
  withTree(table: TableId, tree: TileTree): TileIndex {
    assert(!this.#trees.has(table), `table ${table} has tiles already`);
    const tiles: Tile[] = [];
    visitTiles(tree, WHOLE_PLANE, (tile) => tiles.push(tile));
    for (const { id } of tiles) assert(!this.#tiles.has(id), `tile ${id} exists already`);
    return new TileIndex(
      this.#trees.with(table, tree),
      this.#tiles.withAll(tiles.map((tile) => [tile.id, tile] as const)),
      changed(this.totals, [], tiles),
    );
  }

  withoutTable(table: TableId): TileIndex {
    const tiles = this.within(table);
    return new TileIndex(
      this.#trees.without(table),
      this.#tiles.withoutAll(tiles.map(({ id }) => id)),
      changed(this.totals, tiles, []),
    );
  }

  withGeneration({ tile: id, generation }: GenerationOpened): TileIndex {
    const tile = this.#known(id);
    return this.#withTile(withGenerationOpened(tile, generation));
  }

  withFrozen({ tile: id }: GenerationFrozen): TileIndex {
    return this.#withTile(withGenerationFrozen(this.#known(id)));
  }

  withSealed(change: TileSealed): TileIndex {
    return this.#withTile(sealed(this.#known(change.tile), change));
  }

  withCut(change: TileCut): TileIndex {
    const tile = this.#known(change.tile);
    const [below, above] = cutParts(tile, change);
    const upper = partitioned('space', change.spaceCuts, above.map(leaf));
    return this.#withParts(joined({ axis: 'time', at: change.at }, leaf(below), upper), [
      below,
      ...above,
    ]);
  }

  withDivided(change: TileDivided): TileIndex {
    const parts = dividedParts(this.#known(change.tile), change);
    return this.#withParts(partitioned('time', change.cuts, parts.map(leaf)), parts);
  }

  /**
   * Returns undefined if either tile has generations, or if the two are not adjacent in one run of
   * cuts, in which case their union is not a rectangle of the tree.
   */
  withMerge(change: TileMerge): TileIndex | undefined {
    const a = this.#known(change.a);
    const b = this.#known(change.b);
    if (generationsOf(a).length + generationsOf(b).length > 0) return undefined;
    const neighbours = this.#neighbours(a, b);
    if (neighbours === undefined) return undefined;
    const union = merged(a, b);
    return new TileIndex(
      this.#trees.with(a.table, mergeNeighbours(neighbours, union)),
      this.#tiles.without(b.id).with(a.id, union),
      this.totals,
    );
  }

  #neighbours(a: Tile, b: Tile): Neighbours | undefined {
    if (a.table !== b.table) return undefined;
    const axis = a.rectangle.spaceLo === b.rectangle.spaceLo ? 'time' : 'space';
    const lo = axis === 'time' ? 'timeLo' : 'spaceLo';
    const [low, high] = a.rectangle[lo] < b.rectangle[lo] ? [a, b] : [b, a];
    const neighbours = neighbourAbove(this.#treeOf(low), low, axis);
    return neighbours?.high.id === high.id ? neighbours : undefined;
  }

  #withTile(tile: Tile): TileIndex {
    return this.#replaced(this.#known(tile.id), leaf(tile), [tile]);
  }

  /** Replaces a tile by its parts. The first part has the id of the tile. */
  #withParts(tree: TileTree, parts: readonly Tile[]): TileIndex {
    const [kept, ...added] = parts;
    const ids = new Set(parts.map(({ id }) => id));
    assert(ids.size === parts.length, 'new tiles have ids of their own');
    for (const { id } of added) assert(!this.#tiles.has(id), `tile ${id} exists already`);
    return this.#replaced(this.#known(kept!.id), tree, parts);
  }

  #replaced(tile: Tile, replacement: TileTree, tiles: readonly Tile[]): TileIndex {
    return new TileIndex(
      this.#trees.with(tile.table, replaceLeaf(this.#treeOf(tile), tile, replacement)),
      this.#tiles.withAll(tiles.map((part) => [part.id, part] as const)),
      changed(this.totals, [tile], tiles),
    );
  }

  #known(id: TileId): Tile {
    return assertDefined(this.#tiles.get(id), `tile ${id}`);
  }

  #treeOf({ table }: Tile): TileTree {
    return assertDefined(this.#trees.get(table), `the tiles of table ${table}`);
  }
}

function totalsOf(tiles: readonly Tile[]): ObjectTotals {
  return changed({ objects: 0, bytes: 0 }, [], tiles);
}

function changed(
  totals: ObjectTotals,
  removed: readonly Tile[],
  added: readonly Tile[],
): ObjectTotals {
  let { objects, bytes } = totals;
  for (const object of removed.flatMap(storedIn)) {
    objects -= 1;
    bytes -= object.bytes;
  }
  for (const object of added.flatMap(storedIn)) {
    objects += 1;
    bytes += object.bytes;
  }
  return { objects, bytes };
}

const EMPTY = TileIndex.fromTrees([]);
