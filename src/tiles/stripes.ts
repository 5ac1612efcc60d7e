/**
 * A *stripe* is one of the parts into which a busy tile was divided in space, with all the tiles
 * that have been cut from it since. When the writes no longer need several owners, the stripes end
 * at a common time, and one tile follows them:
 *
 *        ┌─────┬─────┬─────┐          ┌─────┬─────┬─────┐
 *   time ├─────┤     ├─────┤          ├─────┤     ├─────┤
 *     │  │     ├─────┤     │    ─►    │     ├─────┤     │
 *     ▼  │     │     │     │          ├─────┴─────┴─────┤ at
 *        ╵     ╵     ╵     ╵          ╵                 ╵
 *
 * The *last tile* of a stripe is the one without an end in time. Stripes can end only while their
 * last tiles have no generations, because only then does the index know all their rows.
 */
import { assert } from '../base/assert.ts';
import type { Nanos, TileId } from '../base/brand.ts';
import { generationsOf, storedIn, type Tile, WHOLE_PLANE } from './tile.ts';
import { grafted, joined, leaf, pathTo, replaceLeaf, type TileTree } from './tile-tree.ts';

export interface StripesEnd {
  /** The last tiles of all the stripes of one division, in ascending order of space. */
  readonly tiles: readonly TileId[];
  readonly at: Nanos;
  /** The id of the tile that follows them. */
  readonly above: TileId;
}

/**
 * Returns the last tiles of the stripes that lie side by side with this one, including it. The
 * entry for a stripe that is divided again, or that ends in a manifest, is undefined. The list is
 * empty unless the tile is the last of a stripe.
 */
export function stripesBeside(tree: TileTree, tile: Tile): readonly (Tile | undefined)[] {
  if (tile.rectangle.timeHi !== WHOLE_PLANE.timeHi) return [];
  const division = divisionOf(tree, tile);
  return division ? partsOf(division.root).map(lastTileOf) : [];
}

/** Returns the first time at which stripes with these last tiles can end, or undefined for none. */
export function earliestEndOf(tiles: readonly (Tile | undefined)[]): Nanos | undefined {
  let newest: bigint = WHOLE_PLANE.timeLo;
  for (const tile of tiles) {
    if (tile === undefined || generationsOf(tile).length > 0) return undefined;
    for (const time of [tile.rectangle.timeLo, ...storedIn(tile).map(({ maxTime }) => maxTime)])
      if (time > newest) newest = time;
  }
  return tiles.length > 0 && newest + 1n < WHOLE_PLANE.timeHi
    ? ((newest + 1n) as Nanos)
    : undefined;
}

/** Returns the new tree, and in it the shortened last tiles and the one that follows them. */
export function withStripesEnded(
  tree: TileTree,
  tiles: readonly Tile[],
  { at, above: id }: StripesEnd,
): { readonly tree: TileTree; readonly tiles: readonly Tile[] } {
  const [first, last] = [tiles[0]!, tiles.at(-1)!];
  const found = stripesBeside(tree, first);
  const areAll = found.length === tiles.length && found.every((tile, i) => tile === tiles[i]);
  assert(areAll, 'stripes end together with all those beside them');
  assert(at >= (earliestEndOf(tiles) ?? WHOLE_PLANE.timeHi), 'stripes end above all their rows');
  const ended = tiles.map((tile) => ({ ...tile, rectangle: { ...tile.rectangle, timeHi: at } }));
  const rectangle = { ...first.rectangle, spaceHi: last.rectangle.spaceHi, timeLo: at };
  const above = { id, table: first.table, rectangle, frozen: [], active: undefined, objects: [] };
  const { path, root } = divisionOf(tree, first)!;
  const below = ended.reduce((all, tile) => replaceLeaf(all, tile, leaf(tile)), root);
  const both = joined({ axis: 'time', at }, below, leaf(above));
  return { tree: grafted(path, first, both), tiles: [...ended, above] };
}

/** Returns the innermost run of cuts in space that contains the tile, and the path to it. */
function divisionOf(tree: TileTree, tile: Tile) {
  const path = pathTo(tree, tile);
  let start = path.findLastIndex(({ axis }) => axis === 'space');
  if (start < 0) return undefined;
  while (path[start - 1]?.axis === 'space') start--;
  return { path: path.slice(0, start), root: path[start] as TileTree };
}

function partsOf(tree: TileTree): readonly TileTree[] {
  const isDivided = tree.kind === 'fork' && tree.axis === 'space';
  return isDivided ? [...partsOf(tree.below), ...partsOf(tree.above)] : [tree];
}

function lastTileOf(stripe: TileTree): Tile | undefined {
  let node = stripe;
  while (node.kind === 'fork' && node.axis === 'time') node = node.above;
  return node.kind === 'leaf' ? node.tile : undefined;
}
