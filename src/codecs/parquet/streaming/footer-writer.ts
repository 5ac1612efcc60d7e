/** Collects the footer of a file whose row groups are written as a stream. */
import { assertDefined } from '../../../base/assert.ts';
import { footerBytes, MAGIC } from '../footer.ts';
import type { ChunkSizes, RowGroupSizes } from './row-group-writer.ts';
import type { FileMetadata, Leaf, ParquetSchema } from './schema.ts';

type RowGroup = FileMetadata['row_groups'][number];
type ColumnChunk = RowGroup['columns'][number];

/** Readers expect the form `name version x.y.z`. */
const CREATED_BY = 'tessera version 1.0.0';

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
    return footerBytes({
      version: 1,
      schema: this.#schema.elements,
      num_rows: groups.reduce((sum, { num_rows: rows }) => sum + rows, 0n),
      row_groups: groups,
      created_by: CREATED_BY,
      metadata_length: 0,
    });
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
