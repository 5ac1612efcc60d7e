/**
 * Finds the spans of a table's tree that can become manifests. A span is a sequence of consecutive
 * parts of one run of time cuts (tile-tree.ts), so it is a rectangle. It may include small
 * manifests, which its own then replaces.
 */
import type { Steps } from '../base/concurrency/steps.ts';
import { isOffloadable, type Manifest } from './manifest.ts';
import { type Axis, above, below, type Rectangle, type Tile, WHOLE_PLANE } from './tile.ts';
import { tileObjectToJson } from './tile-object-json.ts';
import { entriesOf, type TileTree, tilesIn } from './tile-tree.ts';

export interface TileSpan {
  readonly rectangle: Rectangle;
  /** The resident tiles. */
  readonly tiles: readonly Tile[];
  readonly manifests: readonly Manifest[];
}

export interface SpanRules {
  /** Whether a tile without hot or deleted rows may be offloaded now. */
  readonly isCold: (tile: Tile) => boolean;
  readonly tilesMax: number;
  /** The approximate maximum length of a manifest's JSON. */
  readonly charsMax: number;
}

interface Part {
  readonly tree: TileTree;
  readonly rectangle: Rectangle;
}

interface MeasuredSpan extends TileSpan {
  /** The number of tiles, including those in manifests. */
  readonly count: number;
  readonly chars: number;
}

/** The JSON of a tile without its objects, and that of the cut before it. */
const TILE_CHARS = 64;
const PARTS_PER_STEP = 256;

const CHARS = new WeakMap<Tile, number>();

/** Returns the spans whose offloading would reduce the number of entries in the index. */
export function* offloadableSpans(tree: TileTree, rules: SpanRules): Steps<readonly TileSpan[]> {
  const spans: TileSpan[] = [];
  const runs: Part[] = [{ tree, rectangle: WHOLE_PLANE }];
  let visited = 0;
  for (let run = runs.pop(); run !== undefined; run = runs.pop()) {
    let open: MeasuredSpan | undefined;
    const close = (): void => {
      if (open !== undefined && isWorthwhile(open)) spans.push(open);
    };
    for (const part of partsOf(run, 'time')) {
      if (++visited % PARTS_PER_STEP === 0) yield;
      const span = spanOf(part, rules);
      const extended = open && span && union(open, span, rules);
      if (extended === undefined) close();
      open = extended ?? span;
      if (span === undefined && part.tree.kind === 'fork') runs.push(...partsOf(part, 'space'));
    }
    close();
  }
  return spans;
}

function isWorthwhile({ tiles, manifests }: TileSpan): boolean {
  return tiles.length > 0 && tiles.length + manifests.length > 1;
}

/** Yields the parts of the run along the axis, in ascending order. */
function* partsOf(run: Part, axis: Axis): Generator<Part> {
  const waiting = [run];
  for (let part = waiting.pop(); part !== undefined; part = waiting.pop()) {
    const { tree, rectangle } = part;
    if (tree.kind !== 'fork' || tree.axis !== axis) yield part;
    else {
      waiting.push(
        { tree: tree.above, rectangle: above(rectangle, tree) },
        { tree: tree.below, rectangle: below(rectangle, tree) },
      );
    }
  }
}

/** Returns undefined unless the whole part may be in one manifest. */
function spanOf({ tree, rectangle }: Part, rules: SpanRules): MeasuredSpan | undefined {
  const count = tilesIn(tree);
  if (count > rules.tilesMax) return undefined;
  const { tiles, manifests } = entriesOf(tree);
  if (!tiles.every((tile) => isOffloadable(tile) && rules.isCold(tile))) return undefined;
  let chars = 0;
  for (const tile of tiles) chars += charsOf(tile);
  for (const { bytes } of manifests) chars += bytes;
  return chars > rules.charsMax ? undefined : { rectangle, tiles, manifests, count, chars };
}

/** Returns undefined if the two are too large for one manifest. */
function union(low: MeasuredSpan, high: MeasuredSpan, rules: SpanRules): MeasuredSpan | undefined {
  const [count, chars] = [low.count + high.count, low.chars + high.chars];
  if (count > rules.tilesMax || chars > rules.charsMax) return undefined;
  return {
    rectangle: { ...low.rectangle, timeHi: high.rectangle.timeHi },
    tiles: low.tiles.concat(high.tiles),
    manifests: low.manifests.concat(high.manifests),
    count,
    chars,
  };
}

/** Returns the approximate length of the tile's JSON. */
export function charsOf(tile: Tile): number {
  let chars = CHARS.get(tile);
  if (chars === undefined) {
    chars = TILE_CHARS + JSON.stringify(tile.objects.map(tileObjectToJson)).length;
    CHARS.set(tile, chars);
  }
  return chars;
}
