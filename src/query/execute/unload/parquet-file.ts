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
import { type ChunkSizes, type RowGroupSizes, RowGroupWriter } from './parquet-row-group.ts';
import {
  type FileMetadata,
  type Leaf,
  type ParquetSchema,
  parquetSchema,
} from './parquet-schema.ts';

type RowGroup = FileMetadata['row_groups'][number];
type ColumnChunk = RowGroup['columns'][number];
type Bound = readonly VectorView[];

export const MAGIC = Buffer.from('PAR1');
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
    this.#schema = parquetSchema(columns, 'INT96');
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
  readonly #group: RowGroupWriter;
  readonly #footer: ParquetFooter;
  #ready: Uint8Array[] = [MAGIC];

  constructor(schema: ParquetSchema, isCompressed: boolean) {
    this.#group = new RowGroupWriter(schema, isCompressed);
    this.#footer = new ParquetFooter(schema, isCompressed);
  }

  get heldBytes(): number {
    return this.#group.heldBytes;
  }

  add(views: Bound, from: number, until: number): void {
    this.#group.add(views, from, until);
    if (this.#group.rows >= ROW_GROUP_ROWS || this.heldBytes >= ROW_GROUP_BYTES) this.flush();
  }

  flush(): void {
    if (this.#group.rows === 0) return;
    const { bytes, sizes } = this.#group.take();
    this.#ready = this.#ready.concat(bytes);
    this.#footer.add(sizes);
  }

  take(): readonly Uint8Array[] {
    const ready = this.#ready;
    this.#ready = [];
    return ready;
  }

  end(): void {
    this.flush();
    this.#ready.push(...this.#footer.bytes());
  }
}

/** The end of a file. It lists the row groups, which must be added in the order of the file. */
export class ParquetFooter {
  readonly #schema: ParquetSchema;
  readonly #isCompressed: boolean;
  readonly #groups: RowGroup[] = [];
  #offset = MAGIC.length;

  constructor(schema: ParquetSchema, isCompressed: boolean) {
    this.#schema = schema;
    this.#isCompressed = isCompressed;
  }

  add({ rows, chunks }: RowGroupSizes): void {
    const columns = chunks.map((chunk, at) => {
      const offset = this.#offset;
      this.#offset += chunk.compressedBytes;
      return this.#stored(assertDefined(this.#schema.leaves[at], 'a leaf'), chunk, offset);
    });
    this.#groups.push({
      columns,
      total_byte_size: sumOf(columns, 'total_uncompressed_size'),
      num_rows: BigInt(rows),
      file_offset: assertDefined(columns[0], 'a column').file_offset,
      total_compressed_size: sumOf(columns, 'total_compressed_size'),
    });
  }

  bytes(): readonly Uint8Array[] {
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
    return [writer.getBytes(), MAGIC];
  }

  #stored({ physical, path }: Leaf, column: ChunkSizes, offset: number): ColumnChunk {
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
