/**
 * The elements of MeasureValues lists that have been seen so far, and the shapes that they form.
 *
 *   start ──► (usage_user, DOUBLE) ──► (usage_system, DOUBLE) ──► …
 *
 * There is one node per name and type. An edge is a template: the exact bytes before and after the
 * value of an element that has followed (`, {"Name": "usage_user", "Value": "` and
 * `", "Type": "DOUBLE"}`). Clients repeat them byte for byte, so a record costs only comparisons
 * and value parsing. The graph grows with the number of names, not of their combinations.
 */

import type { CacheAccount } from '../../../base/collections/cache-budget.ts';
import { ELEMENT_TEMPLATES_MAX } from '../../../base/limits/write.ts';
import { seriesCaches } from '../../../host/memory/series-cache-limits.ts';
import { MeasureShape, NO_MEASURES } from '../../../ingest/api.ts';
import type { ByteTemplate } from './byte-template.ts';

/** Heap memory of a node, of a template apart from its bytes, and of the entry of a shape. */
const NODE_BYTES = 500;
const TEMPLATE_BYTES = 700;
const SHAPE_ENTRY_BYTES = 100;

export interface ElementTemplate {
  /** The bytes from the end of the last element (or the opening bracket) to the value. */
  readonly before: ByteTemplate;
  /** The bytes from the value's closing quote to the element's closing brace. */
  readonly after: ByteTemplate;
  readonly node: MeasureNode;
}

export interface MeasureNode {
  readonly id: number;
  readonly name: string;
  readonly type: number;
  /** The ways in which clients have written this element. */
  readonly spellings: ElementTemplate[];
  /** Spellings of the elements that have followed this one. The most recent comes first. */
  readonly successors: ElementTemplate[];
}

interface ShapeEntry {
  readonly shape: MeasureShape;
  /** The next shape with the same hash. */
  readonly next: ShapeEntry | undefined;
}

export class MeasureGraph {
  start = newNode(0, '', 0);
  /** By type, then by name. */
  #nodes: Map<string, MeasureNode>[] = [];
  #nextId = 1;
  #shapes = new Map<number, ShapeEntry>();
  readonly #account: CacheAccount = seriesCaches.open(() => {
    this.start = newNode(0, '', 0);
    this.#nodes = [];
    this.#nextId = 1;
    this.#shapes = new Map();
  });

  nodeOf(name: string, type: number): MeasureNode {
    this.#nodes[type] ??= new Map();
    const byName = this.#nodes[type];
    let node = byName.get(name);
    if (node === undefined) {
      node = newNode(this.#nextId++, name, type);
      byName.set(name, node);
      this.#account.charge(NODE_BYTES + name.length);
    }
    return node;
  }

  addSpelling(template: ElementTemplate): void {
    if (!addFirst(template.node.spellings, template)) return;
    this.#account.charge(TEMPLATE_BYTES + template.before.length + template.after.length);
  }

  addSuccessor(node: MeasureNode, template: ElementTemplate): void {
    addFirst(node.successors, template);
  }

  /** The shape of the first `length` nodes. Equal lists usually get the same object. */
  shapeOf(path: readonly MeasureNode[], length: number): MeasureShape {
    if (length === 0) return NO_MEASURES;
    let hash = length;
    for (let at = 0; at < length; at++) hash = Math.imul(hash ^ path[at]!.id, 0x0100_0193);
    // V8 stores integers of 30 bits without allocating.
    hash &= 0x3fff_ffff;
    const first = this.#shapes.get(hash);
    for (let entry = first; entry !== undefined; entry = entry.next) {
      if (hasElements(entry.shape, path, length)) return entry.shape;
    }
    const nodes = path.slice(0, length);
    const shape = new MeasureShape(
      nodes.map(({ name }) => name),
      nodes.map(({ type }) => type),
    );
    this.#shapes.set(hash, { shape, next: first });
    this.#account.charge(SHAPE_ENTRY_BYTES + shape.heapBytes());
    return shape;
  }
}

function newNode(id: number, name: string, type: number): MeasureNode {
  return { id, name, type, spellings: [], successors: [] };
}

/** Returns false if the list was full, so that its last template was dropped. */
function addFirst(templates: ElementTemplate[], template: ElementTemplate): boolean {
  const isFull = templates.length === ELEMENT_TEMPLATES_MAX;
  if (isFull) templates.pop();
  templates.unshift(template);
  return !isFull;
}

function hasElements(shape: MeasureShape, path: readonly MeasureNode[], length: number): boolean {
  const { names, types } = shape;
  if (names.length !== length) return false;
  for (let at = 0; at < length; at++) {
    const { name, type } = path[at]!;
    if (names[at] !== name || types[at] !== type) return false;
  }
  return true;
}
