/**
 * A trie of the field lists seen so far. Each path is a sequence of names and types.
 *
 *   root ──usage_user=──► DOUBLE ──usage_system=──► DOUBLE ── …
 *
 * A node represents a prefix of a line's fields, and has their MeasureShape. Clients repeat a
 * measurement's field names byte for byte and in the same order, so a field costs only a name
 * comparison and parsing its value.
 */

import { isSame } from '../../base/bytes/byte-ranges.ts';
import type { CacheAccount, CacheBudget } from '../../base/collections/cache-budget.ts';
import {
  ATTRIBUTES_PER_TABLE_MAX,
  ELEMENT_TEMPLATES_MAX,
  MEASURE_TRIE_NODES_MAX,
} from '../../base/limits/write.ts';
import { attributeNameError } from '../../catalog/api.ts';
import { ABSENT, MeasureShape, NO_MEASURES, VARCHAR } from '../../ingest/api.ts';

/** Heap memory of a FieldName apart from its bytes, and of a FieldNode with its lists of names. */
const NAME_BYTES = 450;
const NODE_BYTES = 450;

/** A trie node: the raw bytes of a field name, including its equals sign. */
export class FieldName {
  readonly name: string;
  readonly view: DataView;
  readonly offset = 0;
  readonly length: number;
  /** Child nodes, by the value's type code. */
  readonly children: (FieldNode | undefined)[] = new Array(VARCHAR + 2).fill(undefined);

  constructor(spelling: Uint8Array, name: string) {
    const kept = Uint8Array.from(spelling);
    this.name = name;
    this.view = new DataView(kept.buffer);
    this.length = kept.length;
  }
}

export class FieldNode {
  readonly parent: FieldNode | undefined;
  readonly name: string;
  readonly type: number;
  readonly depth: number;
  /** Zero-based position of an earlier field with this name and type. The last value wins. */
  readonly repeats: number | undefined;
  /** The reason why no line with these fields can be stored, if there is one. */
  readonly error: string | undefined;
  /** Names seen after this node, most recently matched first. */
  readonly recent: FieldName[] = [];
  #next: Map<string, FieldName> | undefined;
  /** The shape of lines that end at this node, once there has been one. */
  shape: MeasureShape | undefined = undefined;

  constructor(parent?: FieldNode, name = '', type = ABSENT) {
    this.parent = parent;
    this.name = name;
    this.type = type;
    this.depth = parent === undefined ? 0 : parent.depth + 1;
    this.repeats = repeatedBy(this);
    this.error = parent && (parent.error ?? errorOf(this));
  }

  /** Returns the name at offset `at`, if it was recently seen at this node. */
  match(view: DataView, at: number): FieldName | undefined {
    const { recent } = this;
    for (let i = 0; i < recent.length; i++) {
      const next = recent[i]!;
      if (!isSame(next, view, at)) continue;
      if (i > 0) {
        recent[i] = recent[0]!;
        recent[0] = next;
      }
      return next;
    }
    return undefined;
  }

  named(name: string): FieldName | undefined {
    return this.#next?.get(name);
  }

  learn(next: FieldName): void {
    this.#next ??= new Map();
    this.#next.set(next.name, next);
  }

  /** Moves a name to the front, so that it is tried first next time. */
  recall(next: FieldName): void {
    if (this.recent.length === ELEMENT_TEMPLATES_MAX) this.recent.pop();
    this.recent.unshift(next);
  }

  makeShape(): MeasureShape {
    const names: string[] = [];
    const types: number[] = [];
    for (let node: FieldNode = this; node.parent !== undefined; node = node.parent) {
      names.unshift(node.name);
      types.unshift(node.type);
    }
    return names.length === 0 ? NO_MEASURES : new MeasureShape(names, types);
  }
}

function errorOf(node: FieldNode): string | undefined {
  if (node.depth > ATTRIBUTES_PER_TABLE_MAX) return `more than ${ATTRIBUTES_PER_TABLE_MAX} fields`;
  const other = namesake(node);
  if (other !== undefined && other.type !== node.type) {
    return `field '${node.name}' twice, with different types`;
  }
  return attributeNameError(node.name, 'store');
}

function namesake(node: FieldNode): FieldNode | undefined {
  let other = node.parent;
  while (other !== undefined && (other.depth === 0 || other.name !== node.name)) {
    other = other.parent;
  }
  return other;
}

function repeatedBy(node: FieldNode): number | undefined {
  const other = namesake(node);
  return other?.type === node.type ? other.depth - 1 : undefined;
}

export class FieldTrie {
  #root = new FieldNode();
  #nodes = 0;
  readonly #account: CacheAccount;

  constructor(budget: CacheBudget) {
    this.#account = budget.open(() => {
      this.#root = new FieldNode();
      this.#nodes = 0;
    });
  }

  /** Returns the root, after resetting the trie if it has grown too large. */
  root(): FieldNode {
    if (this.#nodes > MEASURE_TRIE_NODES_MAX) this.#account.clear();
    return this.#root;
  }

  /** The shape of a line whose last field is the node. */
  shapeOf(node: FieldNode): MeasureShape {
    if (node.shape === undefined) {
      node.shape = node.makeShape();
      this.#account.charge(node.shape.heapBytes());
    }
    return node.shape;
  }

  /** Finds or creates the name with this spelling after the node. */
  name(node: FieldNode, spelling: Uint8Array, name: string): FieldName {
    let next = node.named(name);
    if (next === undefined) {
      next = new FieldName(spelling, name);
      node.learn(next);
      this.#nodes++;
      this.#account.charge(NAME_BYTES + 2 * spelling.length);
    }
    node.recall(next);
    return next;
  }

  child(parent: FieldNode, name: FieldName, type: number): FieldNode {
    const known = name.children[type];
    if (known !== undefined) return known;
    const node = new FieldNode(parent, name.name, type);
    name.children[type] = node;
    this.#nodes++;
    this.#account.charge(NODE_BYTES);
    return node;
  }
}
