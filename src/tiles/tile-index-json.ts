/**
 * The tile index as a JSON value, for metadata snapshots (version 5):
 *
 *     index        { v: 5, numbers: [list, …], texts: [list, …],
 *                    tables: [[table id, [node, …]], …] }
 *     node         in preorder: a cut, what is below it, what is above it
 *       cut        "s" or "t" for the axis, then the coordinate as decimal text, in one string
 *       tile       its id, when its one generation has the same number and it has no objects;
 *                  else [id, [frozen generation, …], active generation or null, object, …,
 *                  deleted, …]
 *       deleted    [time in milliseconds, object, optional mutation id]: rows deleted at that time
 *       manifest   manifest-json.ts
 *     object       tile-object-json.ts; its lists by their number in `numbers` and `texts`
 *
 * The nodes are one flat list, so that no reader recurses. Rectangles are not written: they follow
 * from the cuts above a tile, so a snapshot cannot hold tiles that overlap or leave a gap.
 *
 * An index without manifests is written as version 4, which earlier releases read. Version 3 has
 * no deletion lists, and version 2 no deleted rows either. Version 1 is read too. It is
 * [[table id, tree], …], where a tree is ["space" | "time", "coordinate", below, above] or a tile
 * [id, state]. In that version a tile had no objects, and one generation with the tile's number.
 */
import { assert, assertDefined } from '../base/assert.ts';
import type { GenerationId, TableId, TileId } from '../base/brand.ts';
import { type Lazy, LazyArray } from '../base/text/lazy-json.ts';
import type { Manifest } from './manifest.ts';
import { type ManifestJson, manifestFromJson, manifestToJson } from './manifest-json.ts';
import { SharedLists } from './shared-lists.ts';
import {
  above,
  below,
  type Cut,
  type DeletedRows,
  divides,
  type Rectangle,
  storedIn,
  type Tile,
  WHOLE_PLANE,
} from './tile.ts';
import { TileIndex } from './tile-index.ts';
import type { TileObject } from './tile-object.ts';
import {
  type DeletedRowsJson,
  deletedRowsFromJson,
  deletedRowsToJson,
  type ListReader,
  type ListWriter,
  objectFromJson,
  objectToJson,
  type TileObjectJson,
} from './tile-object-json.ts';
import { joined, leaf, type ManifestLeaf, type TileLeaf, type TileTree } from './tile-tree.ts';

type TileJson = readonly [
  id: number,
  frozen: readonly number[],
  active: number | null,
  ...objects: (TileObjectJson | DeletedRowsJson)[],
];
/** The position of the first object in a TileJson. */
const STORED_AT = 3;
type LeafJson = number | TileJson | ManifestJson;
type NodeJson = string | LeafJson;

interface ListsJson {
  readonly numbers: readonly (readonly number[])[];
  readonly texts: readonly (readonly string[])[];
}

export interface TileIndexJson extends ListsJson {
  readonly v: 2 | 3 | 4 | 5;
  readonly tables: readonly (readonly [table: number, nodes: readonly NodeJson[]])[];
}

// @format manifest
export interface ManifestContents extends ListsJson {
  readonly v: 1;
  readonly nodes: readonly NodeJson[];
}

type TreeJsonV1 =
  | readonly [id: number, state: string]
  | readonly [axis: Cut['axis'], at: string, below: TreeJsonV1, above: TreeJsonV1];
export type TileIndexJsonV1 = readonly (readonly [table: number, tree: TreeJsonV1])[];

export function tileIndexToJson(index: TileIndex): Lazy<TileIndexJson> {
  const { numbers, texts, toNode } = newNodeWriter();
  const tables = LazyArray.of(
    index.trees,
    ([table, tree]) => [table, new LazyArray(nodesOf(tree, toNode))] as const,
  );
  // The lists are complete once the tables have been written.
  const v = index.manifests.size > 0 ? 5 : 4;
  return { v, tables, numbers: new LazyArray(numbers), texts: new LazyArray(texts) };
}

/** `loaded` returns the trees of the manifests in the span, whose tiles become part of it. */
export function manifestContentsOf(
  span: TileTree,
  loaded: (manifest: Manifest) => TileTree,
): ManifestContents {
  const { numbers, texts, toNode } = newNodeWriter();
  const expanded = (node: TileLeaf | ManifestLeaf) =>
    node.kind === 'leaf' ? [toNode(node)] : [...nodesOf(loaded(node.manifest), toNode)];
  const nodes = [...nodesOf(span, expanded)].flat();
  return { v: 1, numbers, texts, nodes };
}

export function manifestTreeOf(
  json: ManifestContents,
  { table, rectangle }: Pick<Manifest, 'table' | 'rectangle'>,
): TileTree {
  assert(json.v === 1, `a manifest is written in version ${json.v}`);
  const lists = SharedLists.reader(json.numbers, json.texts);
  return treeFromNodes(json.nodes, rectangle, (node, part) =>
    leafFromJson(node, { table, rectangle: part, lists }),
  );
}

/** An object or a manifest in the object store. */
export type NamedFile = Pick<Manifest, 'key' | 'bytes' | 'crc32'>;

/**
 * Yields the files that an encoded index or manifest names directly. That is several times faster
 * than building its tree.
 */
export function* filesNamedIn(
  json: TileIndexJson | TileIndexJsonV1 | ManifestContents,
): Generator<NamedFile> {
  if (isVersion1(json)) return;
  for (const nodes of 'nodes' in json ? [json.nodes] : json.tables.map(([, each]) => each)) {
    for (const node of nodes) {
      if (typeof node !== 'object') continue;
      if ('m' in node) yield { key: node.m[0], bytes: node.m[1], crc32: node.m[2] };
      else {
        const [, , , ...stored] = node;
        for (const each of stored) yield* filesOfObject(isDeleted(each) ? each[1] : each);
      }
    }
  }
}

function filesOfObject(json: TileObjectJson): readonly NamedFile[] {
  const file = { key: json[1], bytes: json[3], crc32: json[4] };
  return json[0] === 2 ? [file, ...filesOfObject(json[5])] : [file];
}

function newNodeWriter() {
  const numbers = new SharedLists<number>();
  const texts = new SharedLists<string>();
  const lists = {
    numbers: (list: readonly number[]) => numbers.numberOf(list),
    texts: (list: readonly string[]) => texts.numberOf(list),
  };
  const toNode = (node: TileLeaf | ManifestLeaf): NodeJson =>
    node.kind === 'leaf' ? tileToJson(node.tile, lists) : manifestToJson(node.manifest);
  return { numbers: numbers.all, texts: texts.all, toNode };
}

/** The shape of a table's tree: its nodes as above, with null for each tile. */
export type TileCuts = readonly (string | null)[];

/** The table must have no manifests. */
export function cutsOf(index: TileIndex, table: TableId): TileCuts {
  assert(index.entries(table).manifests.length === 0, `table ${table} has manifests`);
  const tree = assertDefined(index.trees.get(table), `the tiles of table ${table}`);
  return [...nodesOf(tree, () => null)];
}

/** Returns a tree of this shape, whose tiles have consecutive ids, and neither rows nor generations. */
export function emptyTree(
  cuts: TileCuts,
  { table, first }: { readonly table: TableId; readonly first: TileId },
): TileTree {
  let next: number = first;
  const nodes = cuts.map((cut) => cut ?? next++);
  return treeFromNodes(nodes, WHOLE_PLANE, (id, rectangle) =>
    leaf({ id: id as TileId, table, rectangle, frozen: [], active: undefined, objects: [] }),
  );
}

function* nodesOf<T>(
  tree: TileTree,
  toNode: (node: TileLeaf | ManifestLeaf) => T,
): Generator<string | T> {
  const waiting = [tree];
  for (let node = waiting.pop(); node !== undefined; node = waiting.pop()) {
    if (node.kind === 'fork') {
      yield `${node.axis === 'space' ? 's' : 't'}${node.at}`;
      waiting.push(node.above, node.below);
    } else {
      yield toNode(node);
    }
  }
}

export function tileIndexFromJson(json: TileIndexJson | TileIndexJsonV1): TileIndex {
  if (isVersion1(json)) {
    return treesFromNodes(
      json.map(([table, tree]) => [table, nodesOfV1(tree)]),
      SharedLists.reader([], []),
    );
  }
  assert([2, 3, 4, 5].includes(json.v), `the tile index is written in version ${json.v}`);
  return treesFromNodes(json.tables, SharedLists.reader(json.numbers, json.texts));
}

function tileToJson(tile: Tile, lists: ListWriter): NodeJson {
  const { id, frozen, active, objects, deleted = [] } = tile;
  const isNew = storedIn(tile).length === 0 && frozen.length === 0 && Number(active) === id;
  if (isNew) return id;
  const gone = deleted.map((rows) => deletedRowsToJson(rows, lists));
  const there = objects.map((object) => objectToJson(object, lists));
  return [id, frozen, active ?? null, ...there, ...gone];
}

function treesFromNodes(tables: TileIndexJson['tables'], lists: ListReader): TileIndex {
  return TileIndex.fromTrees(
    tables.map(([table, nodes]) => [
      table as TableId,
      treeFromNodes(nodes, WHOLE_PLANE, (json, rectangle) =>
        leafFromJson(json, { table: table as TableId, rectangle, lists }),
      ),
    ]),
  );
}

/**
 * Walks down once to learn the rectangles of the tiles, and up again to join the parts of each cut.
 */
function treeFromNodes(
  nodes: readonly NodeJson[],
  whole: Rectangle,
  toLeaf: (json: LeafJson, rectangle: Rectangle) => TileLeaf | ManifestLeaf,
): TileTree {
  const rectangles = [whole];
  const parsed = nodes.map((node) => {
    const rectangle = rectangles.pop();
    assert(rectangle !== undefined, 'a tile tree has trailing nodes');
    if (typeof node !== 'string') return toLeaf(node, rectangle);
    const cut: Cut = { axis: node[0] === 's' ? 'space' : 'time', at: BigInt(node.slice(1)) };
    assert(divides(rectangle, cut), 'a cut lies outside its rectangle');
    rectangles.push(above(rectangle, cut), below(rectangle, cut));
    return cut;
  });
  assert(rectangles.length === 0, 'a tree of tiles lacks its end');
  const parts: TileTree[] = [];
  for (const node of parsed.reverse()) {
    parts.push('axis' in node ? joined(node, parts.pop()!, parts.pop()!) : node);
  }
  return parts[0]!;
}

type LeafContext = Pick<Tile, 'table' | 'rectangle'> & { readonly lists: ListReader };

function leafFromJson(json: LeafJson, context: LeafContext): TileLeaf | ManifestLeaf {
  if (typeof json === 'number' || !('m' in json)) return leaf(tileFromJson(json, context));
  return { kind: 'manifest', manifest: manifestFromJson(json, context) };
}

function tileFromJson(json: number | TileJson, { table, rectangle, lists }: LeafContext): Tile {
  if (typeof json === 'number') {
    const id = json as TileId;
    return { id, table, rectangle, frozen: [], active: json as GenerationId, objects: [] };
  }
  const stored = json.slice(STORED_AT) as (TileObjectJson | DeletedRowsJson)[];
  const objects: TileObject[] = [];
  const deleted: DeletedRows[] = [];
  for (const each of stored) {
    if (isDeleted(each)) deleted.push(deletedRowsFromJson(each, lists));
    else objects.push(objectFromJson(each, lists));
  }
  const tile: Tile = {
    id: json[0] as TileId,
    table,
    rectangle,
    frozen: json[1] as readonly GenerationId[],
    active: (json[2] ?? undefined) as GenerationId | undefined,
    // The copy has no spare capacity.
    objects: objects.slice(),
  };
  return deleted.length > 0 ? { ...tile, deleted } : tile;
}

function isDeleted(json: TileObjectJson | DeletedRowsJson): json is DeletedRowsJson {
  return Array.isArray(json[1]);
}

function isVersion1(json: object): json is TileIndexJsonV1 {
  return Array.isArray(json);
}

function nodesOfV1(tree: TreeJsonV1): readonly NodeJson[] {
  const nodes: NodeJson[] = [];
  const waiting = [tree];
  for (let node = waiting.pop(); node !== undefined; node = waiting.pop()) {
    if (node.length === 2) {
      nodes.push(node[0]);
    } else {
      nodes.push(`${node[0] === 'space' ? 's' : 't'}${node[1]}`);
      waiting.push(node[3], node[2]);
    }
  }
  return nodes;
}
