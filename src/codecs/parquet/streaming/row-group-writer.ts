/** Collects the rows of a Parquet row group, compressed, in a chunk for each leaf column. */
import { assertDefined } from '../../../base/assert.ts';
import type { VectorView } from '../../../base/rows/vector-view.ts';
import { type EncodedColumn, ParquetColumn } from './column-writer.ts';
import type { ParquetSchema, SchemaNode } from './schema.ts';

export type ChunkSizes = Omit<EncodedColumn, 'bytes'>;

/** What the footer of a file needs to know about a row group. */
export interface RowGroupSizes {
  readonly rows: number;
  readonly chunks: readonly ChunkSizes[];
}

export class RowGroupWriter {
  rows = 0;
  readonly #schema: ParquetSchema;
  readonly #leaves: readonly ParquetColumn[];

  constructor(schema: ParquetSchema, isCompressed: boolean) {
    this.#schema = schema;
    this.#leaves = schema.leaves.map((leaf) => new ParquetColumn(leaf, isCompressed));
  }

  get heldBytes(): number {
    return this.#leaves.reduce((sum, leaf) => sum + leaf.heldBytes, 0);
  }

  add(views: readonly VectorView[], from: number, until: number): void {
    for (const [at, view] of views.entries()) {
      const node = assertDefined(this.#schema.columns[at], 'a column of the schema');
      if (node.kind === 'leaf') this.#leafOf(node).addRows(view, from, until);
      else {
        for (let row = from; row < until; row++) {
          this.#addNested(node, { view, row, repetition: 0, definition: 0 });
        }
      }
    }
    for (const leaf of this.#leaves) leaf.endRow();
    this.rows += until - from;
  }

  /** Returns the row group that ends here, and begins the next one. */
  take(): { readonly bytes: readonly Uint8Array[]; readonly sizes: RowGroupSizes } {
    const columns = this.#leaves.map((leaf) => leaf.take());
    const sizes = { rows: this.rows, chunks: columns.map(({ bytes: _, ...chunk }) => chunk) };
    this.rows = 0;
    return { bytes: columns.flatMap(({ bytes }) => bytes), sizes };
  }

  #leafOf({ leaves: [first] }: SchemaNode): ParquetColumn {
    return assertDefined(this.#leaves[first ?? -1], 'a leaf');
  }

  /** `definition` is the definition level of the parent. Each non-null path element adds one. */
  #addNested(
    node: SchemaNode,
    at: {
      readonly view: VectorView;
      readonly row: number;
      readonly repetition: number;
      readonly definition: number;
    },
  ): void {
    const { view, row, repetition, definition } = at;
    const isEmpty = view.kind === 'list' && !view.isNull(row) && view.length(row) === 0;
    if (view.isNull(row) || isEmpty) {
      const levels = { repetition, definition: definition + (isEmpty ? 1 : 0) };
      for (const leaf of node.leaves) assertDefined(this.#leaves[leaf], 'a leaf').addValue(levels);
    } else if (node.kind === 'leaf') {
      const leaf = this.#leafOf(node);
      leaf.addValue({ repetition, definition: definition + 1 });
      leaf.addNested(view, row);
    } else if (node.kind === 'group') {
      const fields = view.kind === 'struct' ? view.fields : [];
      for (const [i, field] of node.fields.entries()) {
        const own = assertDefined(fields[i], 'a field');
        this.#addNested(field, { view: own, row, repetition, definition: definition + 1 });
      }
    } else if (view.kind === 'list') {
      const first = view.offset(row);
      for (let i = 0; i < view.length(row); i++) {
        this.#addNested(node.element, {
          view: view.child,
          row: first + i,
          repetition: i === 0 ? repetition : node.repetition,
          definition: definition + 2,
        });
      }
    }
  }
}
