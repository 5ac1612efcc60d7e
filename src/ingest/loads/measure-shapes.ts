/**
 * A binary trie of the record shapes of one mapping, branching on whether each value is present.
 * Most rows follow the same path and share its shape.
 */

import { MEASURE_TRIE_NODES_MAX } from '../../base/limits/write.ts';
import { MeasureShape, NO_MEASURES } from '../batch/measure-shape.ts';

interface NamedValue {
  readonly name: string;
  readonly type: number;
}

export class ShapeNode {
  /** The nodes that follow if the next value is there, and if it is missing. */
  with: ShapeNode | undefined = undefined;
  without: ShapeNode | undefined = undefined;
  readonly depth: number;
  readonly #parent: ShapeNode | undefined;
  /** The value that this node adds to those of its parent; undefined if it is missing. */
  readonly #value: NamedValue | undefined;
  #shape: MeasureShape | undefined;

  constructor(parent?: ShapeNode, value?: NamedValue) {
    this.#parent = parent;
    this.#value = value;
    this.depth = parent === undefined ? 0 : parent.depth + 1;
  }

  get shape(): MeasureShape {
    this.#shape ??= this.#newShape();
    return this.#shape;
  }

  #newShape(): MeasureShape {
    const present: NamedValue[] = [];
    for (let node: ShapeNode | undefined = this; node !== undefined; node = node.#parent) {
      if (node.#value !== undefined) present.push(node.#value);
    }
    if (present.length === 0) return NO_MEASURES;
    present.reverse();
    return new MeasureShape(
      present.map(({ name }) => name),
      present.map(({ type }) => type),
    );
  }
}

export class MeasureShapes {
  readonly #values: readonly NamedValue[];
  #root = new ShapeNode();
  #nodes = 0;

  constructor(values: readonly NamedValue[]) {
    this.#values = values;
  }

  /** The node at which every row starts. A tree that has grown too large is dropped here. */
  root(): ShapeNode {
    if (this.#nodes > MEASURE_TRIE_NODES_MAX) {
      this.#root = new ShapeNode();
      this.#nodes = 0;
    }
    return this.#root;
  }

  /** Leaves out the values that are NULL. */
  present<Value>(all: readonly (Value | null)[]): { shape: MeasureShape; values: Value[] } {
    let node = this.root();
    for (const value of all)
      node = (value === null ? node.without : node.with) ?? this.extend(node, value !== null);
    return { shape: node.shape, values: all.filter((value) => value !== null) };
  }

  extend(node: ShapeNode, isPresent: boolean): ShapeNode {
    const child = new ShapeNode(node, isPresent ? this.#values[node.depth] : undefined);
    if (isPresent) node.with = child;
    else node.without = child;
    this.#nodes++;
    return child;
  }
}
