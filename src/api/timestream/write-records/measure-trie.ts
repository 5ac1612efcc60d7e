/**
 * A trie of the MeasureValues lists seen so far. Each path is a sequence of (name, type).
 *
 *   root ──(usage_user, DOUBLE)──► node ──(usage_system, DOUBLE)──► node …
 *
 * A node represents a prefix of a record's MeasureValues, and has its MeasureShape. Besides its
 * children it holds templates: the exact bytes around the value of an element that led to a child
 * (`, {"Name": "usage_user", "Value": "` and `", "Type": "DOUBLE"}`). Clients repeat them byte for
 * byte, so a record costs only comparisons and value parsing.
 */

import type { CacheAccount } from '../../../base/cache-budget.ts';
import { ELEMENT_TEMPLATES_MAX, MEASURE_TRIE_NODES_MAX } from '../../../base/limits/write.ts';
import { seriesCaches } from '../../../host/series-cache-limits.ts';
import { MeasureShape, NO_MEASURES } from '../../../ingest/api.ts';
import type { ByteTemplate } from './byte-template.ts';

/** Heap memory of a node with its Map of children, and of a template apart from its bytes. */
const NODE_BYTES = 600;
const TEMPLATE_BYTES = 700;

export interface ElementTemplate {
  /** The bytes from the end of the last element (or the opening bracket) to the value. */
  readonly before: ByteTemplate;
  /** The bytes from the value's closing quote to the element's closing brace. */
  readonly after: ByteTemplate;
  readonly child: MeasureNode;
}

export class MeasureNode {
  readonly parent: MeasureNode | undefined;
  readonly name: string;
  readonly type: number;
  /** The template that matched last comes first. */
  readonly templates: ElementTemplate[] = [];
  children: Map<string, MeasureNode>[] | undefined = undefined;
  #shape: MeasureShape | undefined;
  readonly #account: CacheAccount;

  constructor(account: CacheAccount, parent?: MeasureNode, name = '', type = 0) {
    this.#account = account;
    this.parent = parent;
    this.name = name;
    this.type = type;
    if (parent === undefined) this.#shape = NO_MEASURES;
  }

  get shape(): MeasureShape {
    this.#shape ??= this.#makeShape();
    return this.#shape;
  }

  learn(template: ElementTemplate): void {
    if (this.templates.length === ELEMENT_TEMPLATES_MAX) this.templates.pop();
    else this.#account.charge(TEMPLATE_BYTES + template.before.length + template.after.length);
    this.templates.unshift(template);
  }

  #makeShape(): MeasureShape {
    const names: string[] = [];
    const types: number[] = [];
    for (let node: MeasureNode = this; node.parent !== undefined; node = node.parent) {
      names.unshift(node.name);
      types.unshift(node.type);
    }
    const shape = new MeasureShape(names, types);
    this.#account.charge(shape.heapBytes());
    return shape;
  }
}

export class MeasureTrie {
  readonly #account: CacheAccount = seriesCaches.open(() => {
    this.#root = new MeasureNode(this.#account);
    this.#nodes = 0;
  });
  #root = new MeasureNode(this.#account);
  #nodes = 0;

  /** Returns the root, after resetting the trie if it has grown too large. */
  root(): MeasureNode {
    if (this.#nodes > MEASURE_TRIE_NODES_MAX) this.#account.clear();
    return this.#root;
  }

  child(parent: MeasureNode, name: string, type: number): MeasureNode {
    parent.children ??= [];
    parent.children[type] ??= new Map();
    const siblings = parent.children[type];
    let node = siblings.get(name);
    if (node === undefined) {
      node = new MeasureNode(this.#account, parent, name, type);
      siblings.set(name, node);
      this.#nodes++;
      this.#account.charge(NODE_BYTES + name.length);
    }
    return node;
  }
}
