/**
 * The tiles of one table, as a tree of cuts:
 *
 *        cut: space at s                     ┌──────┬───────────────┐
 *        ├─ below: tile 1                    │      │    tile 2     │
 *        └─ above: cut: time at t     =      │  1   ├───────────────┤ t
 *                  ├─ below: tile 2          │      │    tile 3     │
 *                  └─ above: tile 3          └──────┴───────────────┘
 *                                                   s
 *
 * A leaf is a tile, or a manifest (manifest.ts) that stands for the tiles of its rectangle.
 *
 * Invariants, by construction:
 *   - The leaves cover the plane and do not overlap: a leaf is only ever replaced by a partition of
 *     its own rectangle, or two neighbours by their union.
 *   - Consecutive cuts on one axis form a run, which is an AVL tree. Otherwise a table that is only
 *     ever cut above its newest row would degenerate into a list. Rotating two cuts of the same
 *     axis changes neither the leaves nor their order.
 *
 * The length of a path is therefore its number of axis changes times the logarithm of a run's size.
 * Nothing here recurses deeper than one run. Trees are immutable: a change copies the path from the
 * root.
 */
import { assert } from '../base/assert.ts';
import type { Manifest } from './manifest.ts';
import {
  type Axis,
  above as aboveCut,
  below as belowCut,
  type Cut,
  type Rectangle,
  type Tile,
  WHOLE_PLANE,
} from './tile.ts';

export interface TileLeaf {
  readonly kind: 'leaf';
  readonly tile: Tile;
}

export interface TileFork extends Cut {
  readonly kind: 'fork';
  readonly below: TileTree;
  readonly above: TileTree;
  /** The height of the run that starts here, in cuts of its own axis. */
  readonly height: number;
  /** The numbers of tiles and objects in both parts, including those in manifests. */
  readonly tiles: number;
  readonly objects: number;
}

/** Stands for the tree of the manifest's rectangle. */
export interface ManifestLeaf {
  readonly kind: 'manifest';
  readonly manifest: Manifest;
}

export type TileTree = TileLeaf | ManifestLeaf | TileFork;

export function tilesIn(tree: TileTree): number {
  if (tree.kind === 'leaf') return 1;
  return tree.kind === 'fork' ? tree.tiles : tree.manifest.totals.tiles;
}

export function objectsIn(tree: TileTree): number {
  if (tree.kind === 'leaf') return tree.tile.objects.length;
  return tree.kind === 'fork' ? tree.objects : tree.manifest.totals.objects;
}

export function leaf(tile: Tile): TileLeaf {
  return { kind: 'leaf', tile };
}

/**
 * Joins the trees of both parts of a rectangle. This takes time in proportion to the difference of
 * their runs' heights.
 */
export function joined(cut: Cut, below: TileTree, above: TileTree): TileTree {
  const lower = heightAlong(cut.axis, below);
  const upper = heightAlong(cut.axis, above);
  if (below.kind === 'fork' && lower > upper + 1) {
    return rebalanced(below, below.below, joined(cut, below.above, above));
  }
  if (above.kind === 'fork' && upper > lower + 1) {
    return rebalanced(above, joined(cut, below, above.below), above.above);
  }
  return fork(cut, below, above);
}

/** Returns the tree of a rectangle that `cuts`, which ascend on one axis, divide into `parts`. */
export function partitioned(
  axis: Axis,
  cuts: readonly bigint[],
  parts: readonly TileTree[],
): TileTree {
  assert(parts.length === cuts.length + 1, 'a partition has one part more than cuts');
  const middle = cuts.length >> 1;
  const at = cuts[middle];
  if (at === undefined) return parts[0]!;
  return joined(
    { axis, at },
    partitioned(axis, cuts.slice(0, middle), parts.slice(0, middle + 1)),
    partitioned(axis, cuts.slice(middle + 1), parts.slice(middle + 1)),
  );
}

/** Returns the leaf that holds the point. */
export function leafAt(tree: TileTree, space: bigint, time: bigint): TileLeaf | ManifestLeaf {
  let node = tree;
  while (node.kind === 'fork') {
    const coordinate = node.axis === 'space' ? space : time;
    node = coordinate < node.at ? node.below : node.above;
  }
  return node;
}

/** Returns the tiles and the manifests that intersect `range`, each in tree order. */
export function entriesOf(
  tree: TileTree,
  range = WHOLE_PLANE,
): { readonly tiles: readonly Tile[]; readonly manifests: readonly Manifest[] } {
  const tiles: Tile[] = [];
  const manifests: Manifest[] = [];
  visitLeaves(tree, range, (node) => {
    if (node.kind === 'leaf') tiles.push(node.tile);
    else manifests.push(node.manifest);
  });
  return { tiles, manifests };
}

/** Calls `visit` for every leaf that intersects `range`, the lower side of each cut first. */
export function visitLeaves(
  tree: TileTree,
  range: Rectangle,
  visit: (node: TileLeaf | ManifestLeaf) => void,
): void {
  someLeaf(tree, range, (node) => {
    visit(node);
    return false;
  });
}

/** Tests the leaves in the order of visitLeaves(), and stops at the first that passes. */
export function someLeaf(
  tree: TileTree,
  range: Rectangle,
  passes: (node: TileLeaf | ManifestLeaf) => boolean,
): boolean {
  const { spaceLo, spaceHi, timeLo, timeHi } = range;
  if (spaceLo >= spaceHi || timeLo >= timeHi) return false;
  const waiting: TileTree[] = [tree];
  for (let node = waiting.pop(); node !== undefined; node = waiting.pop()) {
    if (node.kind !== 'fork') {
      if (passes(node)) return true;
      continue;
    }
    const alongSpace = node.axis === 'space';
    if ((alongSpace ? spaceHi : timeHi) > node.at) waiting.push(node.above);
    if ((alongSpace ? spaceLo : timeLo) < node.at) waiting.push(node.below);
  }
  return false;
}

/** Puts `replacement`, a tree of the same rectangle, where the leaf of `tile` is. */
export function replaceLeaf(tree: TileTree, tile: Tile, replacement: TileTree): TileTree {
  return grafted(pathTo(tree, tile), tile, replacement);
}

/** The part of a tree that covers one rectangle. */
export interface Subtree {
  readonly tree: TileTree;
  /** Returns the whole tree with another tree of the same rectangle in place of this one. */
  replacedBy(replacement: TileTree): TileTree;
}

/** Returns undefined unless the rectangle consists of consecutive parts of a run of time cuts. */
export function subtreeOf(tree: TileTree, rectangle: Rectangle): Subtree | undefined {
  const path: TileFork[] = [];
  let [node, outer] = [tree, WHOLE_PLANE];
  while (node.kind === 'fork') {
    const isLower = isBelow({ rectangle }, node);
    if (isLower && rectangle[node.axis === 'space' ? 'spaceHi' : 'timeHi'] > node.at) break;
    path.push(node);
    outer = isLower ? belowCut(outer, node) : aboveCut(outer, node);
    node = isLower ? node.below : node.above;
  }
  if (outer.spaceLo !== rectangle.spaceLo || outer.spaceHi !== rectangle.spaceHi) return undefined;
  const start = { axis: 'time', at: rectangle.timeLo } as const;
  const end = { axis: 'time', at: rectangle.timeHi } as const;
  const [earlier, rest] = start.at === outer.timeLo ? [undefined, node] : split(node, start.at);
  if (rest === undefined) return undefined;
  const [inner, later] = end.at === outer.timeHi ? [rest, undefined] : split(rest, end.at);
  if (inner === undefined) return undefined;
  return {
    tree: inner,
    replacedBy(replacement) {
      const upper = later === undefined ? replacement : joined(end, replacement, later);
      return grafted(path, { rectangle }, earlier ? joined(start, earlier, upper) : upper);
    },
  };
}

/** Returns the two sides of a cut in the run of time cuts, or nothing if the run lacks that cut. */
function split(tree: TileTree, at: bigint): readonly [TileTree, TileTree] | readonly [] {
  if (tree.kind !== 'fork' || tree.axis !== 'time') return [];
  if (at === tree.at) return [tree.below, tree.above];
  const [low, high] = split(at < tree.at ? tree.below : tree.above, at);
  if (low === undefined || high === undefined) return [];
  return at < tree.at
    ? [low, joined(tree, high, tree.above)]
    : [joined(tree, tree.below, low), high];
}

/** Two adjacent leaves of one run, and the paths to them. */
export interface Neighbours {
  readonly low: Tile;
  readonly high: Tile;
  /** The forks from the root to the one whose cut lies between the two, without it. */
  readonly root: readonly TileFork[];
  /** The forks from the part below that cut to the low leaf. Every step goes above. */
  readonly lowSide: readonly TileFork[];
  /** The forks from the part above that cut to the high leaf. Every step goes below. */
  readonly highSide: readonly TileFork[];
}

/**
 * Returns the leaf that follows `low` in its run along the axis, or undefined if the next node is
 * cut further or is a manifest.
 */
export function neighbourAbove(tree: TileTree, low: Tile, axis: Axis): Neighbours | undefined {
  const path = pathTo(tree, low);
  const border = axis === 'space' ? low.rectangle.spaceHi : low.rectangle.timeHi;
  let start = path.length - 1;
  while (start >= 0 && path[start]!.axis === axis && path[start]!.at !== border) start--;
  const parting = path[start];
  if (parting === undefined || parting.axis !== axis) return undefined;
  const highSide: TileFork[] = [];
  let node = parting.above;
  for (; node.kind === 'fork' && node.axis === axis; node = node.below) highSide.push(node);
  if (node.kind !== 'leaf') return undefined;
  const root = path.slice(0, start);
  return { low, high: node.tile, root, lowSide: path.slice(start + 1), highSide };
}

/** Returns the whole tree with the two leaves replaced by `union`. */
export function mergeNeighbours(neighbours: Neighbours, union: Tile): TileTree {
  const { root, lowSide, highSide } = neighbours;
  const lower = lowSide.reduceRight<TileTree>(
    (part, node) => joined(node, node.below, part),
    leaf(union),
  );
  const last = highSide.at(-1);
  if (last === undefined) return grafted(root, union, lower);
  const upper = highSide
    .slice(0, -1)
    .reduceRight<TileTree>((part, node) => joined(node, part, node.above), last.above);
  return grafted(root, union, joined(last, lower, upper));
}

/** Returns the forks from the root to the leaf of the tile. */
export function pathTo(tree: TileTree, tile: Tile): readonly TileFork[] {
  const path: TileFork[] = [];
  let node = tree;
  while (node.kind === 'fork') {
    path.push(node);
    node = isBelow(tile, node) ? node.below : node.above;
  }
  const isThere = node.kind === 'leaf' && node.tile.id === tile.id;
  assert(isThere, `tile ${tile.id} is not where its rectangle says`);
  return path;
}

/** Copies the forks of `path`, which leads to the tile, and attaches `part` at its end. */
export function grafted(
  path: readonly TileFork[],
  tile: Pick<Tile, 'rectangle'>,
  part: TileTree,
): TileTree {
  return path.reduceRight(
    (grown, node) =>
      isBelow(tile, node) ? joined(node, grown, node.above) : joined(node, node.below, grown),
    part,
  );
}

function isBelow(tile: Pick<Tile, 'rectangle'>, { axis, at }: Cut): boolean {
  return (axis === 'space' ? tile.rectangle.spaceLo : tile.rectangle.timeLo) < at;
}

/**
 * Returns the height of the run along the axis. A part that is cut along the other axis counts as a
 * leaf.
 */
function heightAlong(axis: Axis, tree: TileTree): number {
  return tree.kind === 'fork' && tree.axis === axis ? tree.height : 0;
}

function fork({ axis, at }: Cut, below: TileTree, above: TileTree): TileFork {
  const height = 1 + Math.max(heightAlong(axis, below), heightAlong(axis, above));
  const tiles = tilesIn(below) + tilesIn(above);
  const objects = objectsIn(below) + objectsIn(above);
  return { kind: 'fork', axis, at, below, above, height, tiles, objects };
}

/** Returns a balanced fork for parts whose heights differ by two at most. */
function rebalanced(cut: Cut, below: TileTree, above: TileTree): TileFork {
  const { axis } = cut;
  const lower = heightAlong(axis, below);
  const upper = heightAlong(axis, above);
  if (below.kind === 'fork' && lower > upper + 1) {
    const inner = below.above;
    if (inner.kind !== 'fork' || heightAlong(axis, inner) <= heightAlong(axis, below.below)) {
      return fork(below, below.below, fork(cut, inner, above));
    }
    return fork(inner, fork(below, below.below, inner.below), fork(cut, inner.above, above));
  }
  if (above.kind === 'fork' && upper > lower + 1) {
    const inner = above.below;
    if (inner.kind !== 'fork' || heightAlong(axis, inner) <= heightAlong(axis, above.above)) {
      return fork(above, fork(cut, below, inner), above.above);
    }
    return fork(inner, fork(cut, below, inner.below), fork(above, inner.above, above.above));
  }
  return fork(cut, below, above);
}
