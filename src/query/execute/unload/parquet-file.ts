/**
 * Writes rows as Parquet:
 *
 *     PAR1 │ row group │ row group │ … │ metadata │ its length │ PAR1
 *              └ a chunk of each leaf column: dictionary, pages
 *
 * A row group is kept in memory, compressed, until it is complete. DuckDB writes Parquet, too, but
 * no INT96, which the service has for timestamps (see docs/decisions), and only whole results.
 */
import { ByteWriter } from 'hyparquet-writer';
import { writeMetadata } from 'hyparquet-writer/src/metadata.js';
import { assertDefined } from '../../../base/assert.ts';
import type { ResultChunk, VectorView } from '../../../engine/api.ts';
import type { ResultColumn } from '../../analyse/api.ts';
import type { FileEncoder, FileFormat } from './files-task.ts';
import { type EncodedColumn, ParquetColumn } from './parquet-column.ts';
import {
  type FileMetadata,
  type Leaf,
  type ParquetSchema,
  parquetSchema,
  type SchemaNode,
} from './parquet-schema.ts';

type RowGroup = FileMetadata['row_groups'][number];
type ColumnChunk = RowGroup['columns'][number];
type Bound = readonly VectorView[];

const MAGIC = Buffer.from('PAR1');
/** Readers that use several threads give each some row groups. */
const ROW_GROUP_ROWS = 1_000_000;
const ROW_GROUP_BYTES = 64 * 1024 * 1024;
/** Readers expect the form `name version x.y.z`. */
const CREATED_BY = 'tessera version 1.0.0';

export class ParquetFormat implements FileFormat<Bound> {
  readonly #columns: number;
  readonly #schema: ParquetSchema;
  readonly #isCompressed: boolean;

  constructor(columns: readonly ResultColumn[], isCompressed: boolean) {
    this.#columns = columns.length;
    this.#schema = parquetSchema(columns);
    this.#isCompressed = isCompressed;
  }

  bind(chunk: ResultChunk): Bound {
    return Array.from({ length: this.#columns }, (_, at) => chunk.column(at));
  }

  open(): FileEncoder<Bound> {
    return new ParquetFile(this.#schema, this.#isCompressed);
  }
}

class ParquetFile implements FileEncoder<Bound> {
  readonly #schema: ParquetSchema;
  readonly #isCompressed: boolean;
  readonly #leaves: readonly ParquetColumn[];
  readonly #groups: RowGroup[] = [];
  #ready: Uint8Array[] = [MAGIC];
  #offset = MAGIC.length;
  #rowsInGroup = 0;

  constructor(schema: ParquetSchema, isCompressed: boolean) {
    this.#schema = schema;
    this.#isCompressed = isCompressed;
    this.#leaves = schema.leaves.map((leaf) => new ParquetColumn(leaf, isCompressed));
  }

  get heldBytes(): number {
    return this.#leaves.reduce((sum, leaf) => sum + leaf.heldBytes, 0);
  }

  add(views: Bound, from: number, until: number): void {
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
    this.#rowsInGroup += until - from;
    if (this.#rowsInGroup >= ROW_GROUP_ROWS || this.heldBytes >= ROW_GROUP_BYTES) this.flush();
  }

  flush(): void {
    if (this.#rowsInGroup === 0) return;
    const columns = this.#leaves.map((leaf, at) => {
      const chunk = leaf.take();
      const offset = this.#offset;
      this.#ready.push(...chunk.bytes);
      this.#offset += chunk.compressedBytes;
      return this.#stored(assertDefined(this.#schema.leaves[at], 'a leaf'), chunk, offset);
    });
    this.#groups.push({
      columns,
      total_byte_size: sumOf(columns, 'total_uncompressed_size'),
      num_rows: BigInt(this.#rowsInGroup),
      file_offset: assertDefined(columns[0], 'a column').file_offset,
      total_compressed_size: sumOf(columns, 'total_compressed_size'),
    });
    this.#rowsInGroup = 0;
  }

  take(): readonly Uint8Array[] {
    const ready = this.#ready;
    this.#ready = [];
    return ready;
  }

  end(): void {
    this.flush();
    const groups = this.#groups;
    const writer = new ByteWriter();
    writeMetadata(writer, {
      version: 1,
      schema: this.#schema.elements,
      num_rows: groups.reduce((sum, { num_rows: rows }) => sum + rows, 0n),
      row_groups: groups,
      created_by: CREATED_BY,
      metadata_length: 0,
    });
    this.#ready.push(writer.getBytes(), MAGIC);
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

  #stored({ physical, path }: Leaf, column: EncodedColumn, offset: number): ColumnChunk {
    const { dictionaryBytes, isPlain, values, compressedBytes, uncompressedBytes } = column;
    const hasDictionary = dictionaryBytes > 0;
    return {
      file_offset: BigInt(offset),
      meta_data: {
        type: physical,
        encodings: [
          'RLE',
          ...(isPlain || hasDictionary ? (['PLAIN'] as const) : []),
          ...(hasDictionary ? (['RLE_DICTIONARY'] as const) : []),
        ],
        path_in_schema: path,
        codec: this.#isCompressed ? 'GZIP' : 'UNCOMPRESSED',
        num_values: BigInt(values),
        total_uncompressed_size: BigInt(uncompressedBytes),
        total_compressed_size: BigInt(compressedBytes),
        data_page_offset: BigInt(offset + dictionaryBytes),
        ...(hasDictionary && { dictionary_page_offset: BigInt(offset) }),
      },
    };
  }
}

function sumOf(
  columns: readonly ColumnChunk[],
  size: 'total_uncompressed_size' | 'total_compressed_size',
): bigint {
  return columns.reduce((sum, { meta_data: about }) => sum + (about?.[size] ?? 0n), 0n);
}
