/**
 * An immutable in-memory index of the tiles of all tables, which finds the tiles that can hold rows
 * for a predicate. It is part of the catalog's state and changes only by applying metadata records.
 * Looking up or changing one tile costs O(log tiles).
 *
 * Cold tiles may have been offloaded to manifests (manifest.ts). within() returns all requested
 * tiles or throws, so no reader can overlook them. All other methods know only the resident tiles.
 */
import { assert, assertDefined } from '../base/assert.ts';
import type { GenerationId, TableId, TileId } from '../base/brand.ts';
import { PersistentMap } from '../base/collections/persistent-map.ts';
import { isOffloadable, type Manifest, ManifestsNeeded } from './manifest.ts';
import { type StripesEnd, stripesBeside, withStripesEnded } from './stripes.ts';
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
  entriesOf,
  joined,
  leaf,
  leafAt,
  mergeNeighbours,
  type Neighbours,
  neighbourAbove,
  objectsIn,
  partitioned,
  replaceLeaf,
  someLeaf,
  subtreeOf,
  type TileTree,
  tilesIn,
  visitLeaves,
} from './tile-tree.ts';

/** Totals over all tiles, including those in manifests. */
interface IndexTotals {
  readonly tiles: number;
  readonly objects: number;
  /** The size of the objects. */
  readonly bytes: number;
}

/** Resident tiles, and manifests. */
export interface IndexEntries {
  readonly tiles: readonly Tile[];
  readonly manifests: readonly Manifest[];
}

/** Returns the tree of a manifest if it has been loaded. */
export type LoadedManifests = (manifest: Manifest) => TileTree | undefined;

interface IndexState {
  readonly trees: PersistentMap<TableId, TileTree>;
  readonly tiles: PersistentMap<TileId, Tile>;
  readonly manifests: PersistentMap<string, Manifest>;
  readonly totals: IndexTotals;
}

const NO_ENTRIES: IndexEntries = { tiles: [], manifests: [] };
const NO_TOTALS: IndexTotals = { tiles: 0, objects: 0, bytes: 0 };

export class TileIndex {
  readonly #trees: IndexState['trees'];
  readonly #tiles: IndexState['tiles'];
  readonly #manifests: IndexState['manifests'];
  readonly #loaded: LoadedManifests | undefined;
  /** Maintained incrementally, because there may be millions of objects. */
  readonly totals: IndexTotals;

  private constructor({ trees, tiles, manifests, totals }: IndexState, loaded?: LoadedManifests) {
    this.#trees = trees;
    this.#tiles = tiles;
    this.#manifests = manifests;
    this.#loaded = loaded;
    this.totals = totals;
  }

  /** Not a static field, because TypeScript 6.0 emits a reference to the class before it exists. */
  static get empty(): TileIndex {
    return EMPTY;
  }

  static fromTrees(trees: Iterable<readonly [TableId, TileTree]>): TileIndex {
    const all = PersistentMap.of(trees);
    const entries = [...all.values()].map((tree) => entriesOf(tree));
    const tiles = entries.flatMap((each) => each.tiles);
    const manifests = entries.flatMap((each) => each.manifests);
    return new TileIndex({
      trees: all,
      tiles: PersistentMap.of(tiles.map((tile) => [tile.id, tile] as const)),
      manifests: PersistentMap.of(manifests.map((manifest) => [manifest.key, manifest] as const)),
      totals: withEntries(NO_TOTALS, { tiles, manifests }, 1),
    });
  }

  get trees(): ReadonlyMap<TableId, TileTree> {
    return this.#trees;
  }

  /** The number of all tiles, including those in manifests. */
  get tileCount(): number {
    return this.totals.tiles;
  }

  /** The tiles that are not in manifests, by id. */
  get residentTiles(): ReadonlyMap<TileId, Tile> {
    return this.#tiles;
  }

  /** The manifests of all tables, by key. */
  get manifests(): ReadonlyMap<string, Manifest> {
    return this.#manifests;
  }

  tile(id: TileId): Tile | undefined {
    return this.#tiles.get(id);
  }

  /** Returns the resident tile of the table that holds the point, if there is one. */
  at(table: TableId, space: bigint, time: bigint): Tile | undefined {
    const tree = this.#trees.get(table);
    const node = tree && leafAt(tree, space, time);
    return node?.kind === 'leaf' ? node.tile : undefined;
  }

  /** Returns the manifest of the table that holds the point, if there is one. */
  manifestAt(table: TableId, space: bigint, time: bigint): Manifest | undefined {
    const tree = this.#trees.get(table);
    const node = tree && leafAt(tree, space, time);
    return node?.kind === 'manifest' ? node.manifest : undefined;
  }

  /** Returns the numbers of a table's tiles and objects, including those in manifests. */
  sizeOf(table: TableId): { readonly tiles: number; readonly objects: number } {
    const tree = this.#trees.get(table);
    return { tiles: tree ? tilesIn(tree) : 0, objects: tree ? objectsIn(tree) : 0 };
  }

  /**
   * Returns the table's tiles that intersect the range, or all of them without a range. They are in
   * tree order: at every cut, the lower side comes first. The tiles of one series therefore ascend
   * in time; across series they ascend in time or in space, depending on how the table was cut.
   *
   * Throws ManifestsNeeded if some are in manifests that this view has not loaded.
   */
  within(table: TableId, range: Partial<Rectangle> = {}): readonly Tile[] {
    const tiles: Tile[] = [];
    const tree = this.#trees.get(table);
    const whole = { ...WHOLE_PLANE, ...range };
    if (tree === undefined || !overlap(whole, WHOLE_PLANE)) return tiles;
    visitLeaves(tree, whole, (node) => {
      if (node.kind === 'leaf') return void tiles.push(node.tile);
      const loaded = this.#loaded?.(node.manifest);
      if (loaded === undefined) throw new ManifestsNeeded(entriesOf(tree, whole).manifests);
      tiles.push(...entriesOf(loaded, whole).tiles);
    });
    return tiles;
  }

  /** Whether within() can return the tiles of the manifest. If so, this view keeps them. */
  hasLoaded(manifest: Manifest): boolean {
    return this.#loaded?.(manifest) !== undefined;
  }

  /** Like within(), but returns manifests instead of the tiles in them. */
  entries(table: TableId, range: Partial<Rectangle> = {}): IndexEntries {
    const tree = this.#trees.get(table);
    const whole = { ...WHOLE_PLANE, ...range };
    return tree !== undefined && overlap(whole, WHOLE_PLANE) ? entriesOf(tree, whole) : NO_ENTRIES;
  }

  /** Whether one of the entries() passes the test. It looks no further than the first that does. */
  hasEntry(
    table: TableId,
    range: Partial<Rectangle>,
    passes: (entry: Tile | Manifest) => boolean,
  ): boolean {
    const tree = this.#trees.get(table);
    const whole = { ...WHOLE_PLANE, ...range };
    if (tree === undefined || !overlap(whole, WHOLE_PLANE)) return false;
    return someLeaf(tree, whole, (node) =>
      passes(node.kind === 'leaf' ? node.tile : node.manifest),
    );
  }

  /** Like within(), but without the tiles in manifests, which have neither hot nor deleted rows. */
  resident(table: TableId, range?: Partial<Rectangle>): readonly Tile[] {
    return this.entries(table, range).tiles;
  }

  /** Returns a view of this index in which within() finds the tiles of loaded manifests. */
  reading(loaded: LoadedManifests): TileIndex {
    if (this.#manifests.size === 0) return this;
    const [trees, tiles, manifests] = [this.#trees, this.#tiles, this.#manifests];
    return new TileIndex({ trees, tiles, manifests, totals: this.totals }, loaded);
  }

  /** Returns the tree of a span (tile-spans.ts), or undefined if the rectangle is no span. */
  spanAt(table: TableId, rectangle: Rectangle): TileTree | undefined {
    const tree = this.#trees.get(table);
    return tree && subtreeOf(tree, rectangle)?.tree;
  }

  /** Returns the resident tile right above this one in time, if it has the same range of space. */
  above(tile: Tile): Tile | undefined {
    return neighbourAbove(this.#treeOf(tile), tile, 'time')?.high;
  }

  /** Returns the tile for which above() returns this one. */
  below(tile: Tile): Tile | undefined {
    const low = this.at(tile.table, tile.rectangle.spaceLo, tile.rectangle.timeLo - 1n);
    return low && this.above(low)?.id === tile.id ? low : undefined;
  }

  /** Returns the tile right above this one in time, if neither of them has generations. */
  mergeable(a: TileId): TileId | undefined {
    const low = this.#known(a);
    if (generationsOf(low).length > 0) return undefined;
    const high = this.above(low);
    return high && generationsOf(high).length === 0 ? high.id : undefined;
  }

  /**
   * Adds a table with one tile over the whole plane. The tile's first generation has the same
   * number.
   */
  withTable(table: TableId, id: TileId): TileIndex {
    const active = id as number as GenerationId;
    const tile: Tile = { id, table, rectangle: WHOLE_PLANE, frozen: [], active, objects: [] };
    return this.withTree(table, leaf(tile));
  }

  /** Adds a table with all tiles of this tree. */
  withTree(table: TableId, tree: TileTree): TileIndex {
    assert(!this.#trees.has(table), `table ${table} has tiles already`);
    return this.#changed(this.#trees.with(table, tree), NO_ENTRIES, entriesOf(tree));
  }

  withoutTable(table: TableId): TileIndex {
    return this.#changed(this.#trees.without(table), this.entries(table), NO_ENTRIES);
  }

  /** Replaces the tiles and manifests in the manifest's rectangle, which must be a span. */
  withOffloaded(manifest: Manifest): TileIndex {
    return this.#withSpan(manifest, { kind: 'manifest', manifest });
  }

  /** Replaces a manifest by its tree. */
  withInlined(key: string, tree: TileTree): TileIndex {
    return this.#withSpan(assertDefined(this.#manifests.get(key), `manifest ${key}`), tree);
  }

  /** Replaces a manifest, with all its rows, by an empty tile. */
  withoutManifest(key: string, id: TileId): TileIndex {
    const manifest = assertDefined(this.#manifests.get(key), `manifest ${key}`);
    const { table, rectangle } = manifest;
    const empty = leaf({ id, table, rectangle, frozen: [], active: undefined, objects: [] });
    return this.#withReplaced(manifest, empty);
  }

  #withReplaced({ table, rectangle }: Manifest, replacement: TileTree): TileIndex {
    const span = assertDefined(subtreeOf(this.#treeOf({ table }), rectangle), 'a span of tiles');
    const removed = entriesOf(span.tree);
    assert(removed.tiles.every(isOffloadable), 'a tile with hot or deleted rows stays resident');
    const trees = this.#trees.with(table, span.replacedBy(replacement));
    return this.#changed(trees, removed, entriesOf(replacement));
  }

  #withSpan(manifest: Manifest, replacement: TileTree): TileIndex {
    const after = this.#withReplaced(manifest, replacement);
    const { tiles, objects, bytes } = after.totals;
    const { totals } = this;
    const isSame = tiles === totals.tiles && objects === totals.objects && bytes === totals.bytes;
    assert(isSame, 'a manifest has exactly the tiles and objects of its rectangle');
    return after;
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

  withStripesEnded(change: StripesEnd): TileIndex {
    const before = change.tiles.map((id) => this.#known(id));
    const { table } = assertDefined(before[0], 'a stripe');
    const { tree, tiles } = withStripesEnded(this.#treeOf({ table }), before, change);
    const trees = this.#trees.with(table, tree);
    return this.#changed(trees, { tiles: before, manifests: [] }, { tiles, manifests: [] });
  }

  /** See stripesBeside(). */
  stripesBeside(tile: Tile): readonly (Tile | undefined)[] {
    return stripesBeside(this.#treeOf(tile), tile);
  }

  /** Returns the next tile in space, if the union of both is a rectangle of the tree. */
  beside(tile: Tile): Tile | undefined {
    return neighbourAbove(this.#treeOf(tile), tile, 'space')?.high;
  }

  withDivided(change: TileDivided): TileIndex {
    const parts = dividedParts(this.#known(change.tile), change);
    return this.#withParts(partitioned('time', change.cuts, parts.map(leaf)), parts);
  }

  /**
   * Returns undefined if either tile has generations, other than one that the change freezes, or if
   * the two are not adjacent in one run of cuts, so that their union is no rectangle of the tree.
   */
  withMerge(change: TileMerge): TileIndex | undefined {
    const a = this.#known(change.a);
    const b = this.#known(change.b);
    const blocking = [...(change.freezes ? a.frozen : generationsOf(a)), ...generationsOf(b)];
    if (blocking.length > 0) return undefined;
    const neighbours = this.#neighbours(a, b);
    if (neighbours === undefined) return undefined;
    const union = merged(a, b);
    const trees = this.#trees.with(a.table, mergeNeighbours(neighbours, union));
    return this.#changed(
      trees,
      { tiles: [a, b], manifests: [] },
      { tiles: [union], manifests: [] },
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
    return this.#replaced(this.#known(parts[0]!.id), tree, parts);
  }

  #replaced(tile: Tile, replacement: TileTree, tiles: readonly Tile[]): TileIndex {
    const trees = this.#trees.with(tile.table, replaceLeaf(this.#treeOf(tile), tile, replacement));
    return this.#changed(trees, { tiles: [tile], manifests: [] }, { tiles, manifests: [] });
  }

  #changed(trees: IndexState['trees'], removed: IndexEntries, added: IndexEntries): TileIndex {
    const others = this.#tiles.withoutAll(removed.tiles.map(({ id }) => id));
    for (const { id } of added.tiles) assert(!others.has(id), `tile ${id} exists already`);
    const tiles = others.withAll(added.tiles.map((tile) => [tile.id, tile] as const));
    assert(tiles.size === others.size + added.tiles.length, 'new tiles have ids of their own');
    const manifests = this.#manifests
      .withoutAll(removed.manifests.map(({ key }) => key))
      .withAll(added.manifests.map((manifest) => [manifest.key, manifest] as const));
    const totals = withEntries(withEntries(this.totals, removed, -1), added, 1);
    return new TileIndex({ trees, tiles, manifests, totals });
  }

  #known(id: TileId): Tile {
    return assertDefined(this.#tiles.get(id), `tile ${id}`);
  }

  #treeOf({ table }: Pick<Tile, 'table'>): TileTree {
    return assertDefined(this.#trees.get(table), `the tiles of table ${table}`);
  }
}

/** Adds the entries to the totals, or subtracts them. */
function withEntries(totals: IndexTotals, entries: IndexEntries, sign: 1 | -1): IndexTotals {
  let { tiles, objects, bytes } = totals;
  tiles += sign * entries.tiles.length;
  for (const object of entries.tiles.flatMap(storedIn)) {
    objects += sign;
    bytes += sign * object.bytes;
  }
  for (const manifest of entries.manifests) {
    tiles += sign * manifest.totals.tiles;
    objects += sign * manifest.totals.objects;
    bytes += sign * manifest.totals.bytes;
  }
  return { tiles, objects, bytes };
}

const EMPTY = TileIndex.fromTrees([]);
