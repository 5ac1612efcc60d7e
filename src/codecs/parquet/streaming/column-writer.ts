/**
 * Writes one leaf column of a row group: a dictionary if it has strings, and pages.
 *
 *     header │ lengths and levels, if they are needed │ values         the last two compressed
 */
import { gzipSync } from 'node:zlib';
import { ByteWriter } from 'hyparquet-writer';
import { writePageHeader } from 'hyparquet-writer/src/datapage.js';
import { writeRleBitPackedHybrid } from 'hyparquet-writer/src/encoding.js';
import type { VectorView } from '../../../base/rows/vector-view.ts';
import { GrowingBytes, type PageValues, TextValues } from './page-values.ts';
import type { Leaf } from './schema.ts';

type PageHeader = Parameters<typeof writePageHeader>[1];

/** Half the time of zlib's default level, for files that are about 5 % larger. */
const COMPRESSION_LEVEL = 4;
/** Values of a page: 256 KB of doubles. */
const PAGE_VALUES_MAX = 32 * 1024;
const PAGE_BYTES_MAX = 1024 * 1024;

export interface EncodedColumn {
  readonly bytes: readonly Uint8Array[];
  readonly compressedBytes: number;
  readonly uncompressedBytes: number;
  readonly values: number;
  /** Length of the dictionary's page, with which the chunk begins; 0 if it has none. */
  readonly dictionaryBytes: number;
  readonly isPlain: boolean;
}

export class ParquetColumn {
  readonly #leaf: Leaf;
  readonly #isCompressed: boolean;
  readonly #values: PageValues;
  readonly #definitions = new GrowingBytes();
  readonly #repetitions = new GrowingBytes();
  #pages: Uint8Array[] = [];
  #pageBytes = 0;
  #uncompressedBytes = 0;
  #count = 0;
  #hasPlainPages = false;

  constructor(leaf: Leaf, isCompressed: boolean) {
    this.#leaf = leaf;
    this.#isCompressed = isCompressed;
    this.#values = leaf.values();
  }

  get heldBytes(): number {
    const levels = this.#definitions.bytes.length + this.#repetitions.bytes.length;
    return this.#pageBytes + levels + this.#values.heldBytes;
  }

  /** Adds rows of a column that is in no list or group. */
  addRows(view: VectorView, from: number, until: number): void {
    if (view.allValid) {
      this.#definitions.fill(1, until - from);
      this.#values.add(view, from, until);
      return;
    }
    for (let row = from; row < until;) {
      const isNull = view.isNull(row);
      const first = row;
      do row += 1;
      while (row < until && view.isNull(row) === isNull);
      this.#definitions.fill(isNull ? 0 : 1, row - first);
      if (!isNull) this.#values.add(view, first, row);
    }
  }

  /** Adds one value with its levels, or only the levels if a part of its path does not exist. */
  addValue(levels: { readonly repetition: number; readonly definition: number }): void {
    this.#repetitions.fill(levels.repetition, 1);
    this.#definitions.fill(levels.definition, 1);
  }

  addNested(view: VectorView, row: number): void {
    this.#values.add(view, row, row + 1);
  }

  /** To be called between rows: ends the page if it is large enough. */
  endRow(): void {
    if (this.#definitions.at < PAGE_VALUES_MAX && this.#values.pageBytes < PAGE_BYTES_MAX) return;
    this.#endPage();
  }

  /** Returns the column of the row group that ends here. */
  take(): EncodedColumn {
    this.#endPage();
    const pages = this.#pages;
    this.#pages = [];
    let dictionaryBytes = 0;
    if (this.#values instanceof TextValues) {
      const { bytes, count } = this.#values.takeDictionary();
      // Readers require the dictionary even if it is empty, because all values are NULL.
      const before = this.#pageBytes;
      const header = { num_values: count, encoding: 'PLAIN' } as const;
      this.#addPage(bytes, { type: 'DICTIONARY_PAGE', dictionary_page_header: header });
      dictionaryBytes = this.#pageBytes - before;
    }
    const chunk = {
      bytes: [...this.#pages, ...pages],
      compressedBytes: this.#pageBytes,
      uncompressedBytes: this.#uncompressedBytes,
      values: this.#count,
      dictionaryBytes,
      isPlain: this.#hasPlainPages,
    };
    this.#pages = [];
    this.#pageBytes = 0;
    this.#uncompressedBytes = 0;
    this.#count = 0;
    this.#hasPlainPages = false;
    return chunk;
  }

  #endPage(): void {
    const count = this.#definitions.at;
    if (count === 0) return;
    const { definitionMax, repetitionMax } = this.#leaf;
    const { encoding } = this.#values;
    const parts: Uint8Array[] = [];
    if (repetitionMax > 0) parts.push(levelBytes(this.#repetitions, repetitionMax));
    parts.push(levelBytes(this.#definitions, definitionMax), this.#values.takePage());
    const levels = { definition_level_encoding: 'RLE', repetition_level_encoding: 'RLE' } as const;
    const header = { num_values: count, encoding, ...levels };
    this.#addPage(Buffer.concat(parts), { type: 'DATA_PAGE', data_page_header: header });
    this.#count += count;
    this.#hasPlainPages ||= encoding === 'PLAIN';
  }

  #addPage(body: Uint8Array, page: Omit<PageHeader, `${string}_size`>): void {
    const stored = this.#isCompressed ? gzipSync(body, { level: COMPRESSION_LEVEL }) : body;
    const sizes = { uncompressed_page_size: body.length, compressed_page_size: stored.length };
    const writer = new ByteWriter();
    writePageHeader(writer, { ...page, ...sizes });
    const header = writer.getBytes();
    this.#pages.push(header, stored);
    this.#pageBytes += header.length + stored.length;
    this.#uncompressedBytes += header.length + body.length;
  }
}

/** Returns the levels of a page with their length before them, and begins the next page. */
function levelBytes(levels: GrowingBytes, most: number): Uint8Array {
  const out = new ByteWriter();
  out.appendUint32(0);
  const length = writeRleBitPackedHybrid(out, levels.written, 32 - Math.clz32(most));
  out.view.setUint32(0, length, true);
  levels.at = 0;
  return out.getBytes();
}
