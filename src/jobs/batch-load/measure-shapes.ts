/**
 * A binary trie of the record shapes of one mapping, branching on whether each value is present.
 * Most rows follow the same path and share its shape.
 */
import { MEASURE_TRIE_NODES_MAX } from '../../base/limits/write.ts';
import { MeasureShape, NO_MEASURES, VARCHAR, valueBytes } from '../../ingest/api.ts';

interface NamedValue {
  readonly name: string;
  readonly type: number;
}

export class ShapeNode {
  /** The nodes that follow if the next value is there, and if it is missing. */
  with: ShapeNode | undefined = undefined;
  without: ShapeNode | undefined = undefined;
  readonly present: readonly NamedValue[];
  readonly depth: number;
  /** Size of all values but texts, as the service counts it. */
  readonly fixedBytes: number;
  #shape: MeasureShape | undefined;

  constructor(present: readonly NamedValue[], depth: number) {
    this.present = present;
    this.depth = depth;
    this.fixedBytes = present.reduce((sum, { type }) => {
      return type === VARCHAR ? sum : sum + valueBytes(type);
    }, 0);
  }

  get shape(): MeasureShape {
    const { present } = this;
    if (present.length === 0) return NO_MEASURES;
    this.#shape ??= new MeasureShape(
      present.map(({ name }) => name),
      present.map(({ type }) => type),
    );
    return this.#shape;
  }
}

export class MeasureShapes {
  readonly #values: readonly NamedValue[];
  #root = new ShapeNode([], 0);
  #nodes = 0;

  constructor(values: readonly NamedValue[]) {
    this.#values = values;
  }

  /** The node at which every row starts. A tree that has grown too large is dropped here. */
  root(): ShapeNode {
    if (this.#nodes > MEASURE_TRIE_NODES_MAX) {
      this.#root = new ShapeNode([], 0);
      this.#nodes = 0;
    }
    return this.#root;
  }

  extend(node: ShapeNode, isPresent: boolean): ShapeNode {
    const { present, depth } = node;
    const next = isPresent ? [...present, this.#values[depth]!] : present;
    const child = new ShapeNode(next, depth + 1);
    if (isPresent) node.with = child;
    else node.without = child;
    this.#nodes++;
    return child;
  }
}
