/**
 * Decodes a column chunk of a user's Parquet file. hyparquet trusts the sizes and counts in a file,
 * so all pages are checked and decompressed here before it decodes their values.
 */
import type { ColumnMetaData, PageHeader, ParquetParsers, SchemaTree } from 'hyparquet';
import { parquetHeader, readColumn } from 'hyparquet/src/column.js';
import {
  getMaxDefinitionLevel,
  getMaxRepetitionLevel,
  isFlatColumn,
} from 'hyparquet/src/schema.js';
import type { AsyncPages } from 'hyparquet/src/types.js';
import type { StoredFile } from '../../../base/bytes/bytes.ts';
import { readRange } from '../../../base/bytes/bytes.ts';
import { PARQUET_PAGE_BYTES_MAX } from '../../../base/limits/formats.ts';
import { sumOf } from '../../../base/numbers/arithmetic.ts';
import { STRUCTURE, ThriftReader } from '../thrift-reader.ts';
import { decompressPage } from './codecs.ts';
import { crc32 } from './crc32.ts';
import { decimalScale } from './decimals.ts';
import {
  type DictionaryPage,
  type FlatVector,
  flatVector,
  type PageValues,
} from './flat-vector.ts';
import {
  bitWidth,
  checkLevels,
  checkRuns,
  checkValues,
  countDefined,
  levelsOf,
  pageTooLarge,
  readerOf,
} from './page-values.ts';

export interface ColumnChunk {
  readonly metadata: ColumnMetaData;
  /** The nodes of the schema from its root to the column. */
  readonly schemaPath: SchemaTree[];
  /** The number of rows in the row group. */
  readonly rows: number;
}

/** Returns the values of a flat column, or the values and levels of a leaf of a nested one. */
export async function readChunk(
  file: StoredFile,
  chunk: ColumnChunk,
  parsers: ParquetParsers,
): Promise<AsyncPages | FlatVector> {
  const { metadata, schemaPath, rows } = chunk;
  const from = Number(metadata.dictionary_page_offset || metadata.data_page_offset);
  const length = Number(metadata.total_compressed_size);
  if (!(from >= 0 && from < file.size && length >= 0)) throw new Error('it is outside the file');
  const bytes = await readRange(file, from, Math.min(from + length, file.size));
  const { decompressed, end, pages, dictionary } = new CheckedPages(bytes, chunk);
  const { element } = schemaPath.at(-1)!;
  const isTopLevel = schemaPath.length === 2 && element.repetition_type !== 'REPEATED';
  const vector =
    isTopLevel && element.type === metadata.type && flatVector(element, pages, dictionary);
  if (vector && vector.cells.length >= 2 * rows) return vector;
  // Top-level decimals are read unscaled, and formatted by decimals.ts.
  const isDecimal = isTopLevel && decimalScale(element) !== undefined;
  const { converted_type: _, logical_type: __, ...unscaled } = element;
  const decoded = readColumn(
    readerOf(bytes.subarray(0, end)),
    { groupStart: 0, groupRows: rows, selectStart: 0, selectEnd: rows },
    {
      pathInSchema: metadata.path_in_schema,
      type: metadata.type,
      codec: metadata.codec,
      element: isDecimal ? unscaled : element,
      utf8: !isDecimal,
      schemaPath,
      parsers,
      compressors: { [metadata.codec]: (page: Uint8Array) => decompressed.get(page.byteOffset) },
    },
  );
  const decodedRows = decoded.numRows ?? sumOf(decoded.data, (page) => page.length);
  if (decodedRows < rows) throw new Error('it has fewer values than rows');
  return decoded;
}

/** Visits the same pages as hyparquet does. The constructor throws if one of them is damaged. */
class CheckedPages {
  /** The contents of the pages, by the offsets of their compressed bytes. */
  readonly decompressed = new Map<number, Uint8Array>();
  readonly pages: PageValues[] = [];
  dictionary: DictionaryPage = { view: new DataView(new ArrayBuffer(0)), count: 0 };
  /** The offset after the last page. */
  readonly end: number;
  readonly #metadata: ColumnMetaData;
  readonly #repetitionMax: number;
  readonly #definitionMax: number;
  #valuesLeft: number;

  constructor(bytes: Uint8Array, { metadata, schemaPath, rows }: ColumnChunk) {
    this.#metadata = metadata;
    this.#repetitionMax = getMaxRepetitionLevel(schemaPath);
    this.#definitionMax = getMaxDefinitionLevel(schemaPath);
    const isFlat = isFlatColumn(schemaPath);
    const values = Math.max(rows, Number(metadata.num_values));
    this.#valuesLeft = values;
    let end = 0;
    while (end < bytes.length - 1 && !(isFlat && values - this.#valuesLeft >= rows)) {
      new ThriftReader(bytes, end, damagedHeader).skip(STRUCTURE);
      const reader = readerOf(bytes, end);
      const header = parquetHeader(reader);
      end = reader.offset + count(header.compressed_page_size, bytes.length - reader.offset);
      this.#check(header, bytes.subarray(reader.offset, end));
    }
    this.end = end;
  }

  #check(header: PageHeader, body: Uint8Array): void {
    const length = count(header.uncompressed_page_size, Number.POSITIVE_INFINITY);
    if (length > PARQUET_PAGE_BYTES_MAX) throw pageTooLarge();
    if (header.crc !== undefined && header.crc !== crc32(body))
      throw new Error('a page is damaged, as its checksum shows');
    const { type, dictionary_page_header: dictionary } = header;
    const { data_page_header: version1, data_page_header_v2: version2 } = header;
    if (type === 'DICTIONARY_PAGE' && dictionary) {
      const bitsPerValue = this.#metadata.type === 'BOOLEAN' ? 1 : 8;
      const { view } = readerOf(this.#decompress(body, length));
      this.dictionary = {
        view,
        count: count(dictionary.num_values, (view.byteLength * 8) / bitsPerValue),
      };
    } else if (type === 'DATA_PAGE' && version1) this.#checkVersion1(version1, body, length);
    else if (type === 'DATA_PAGE_V2' && version2) this.#checkVersion2(version2, body, length);
    else throw damagedHeader('has an unsupported type');
  }

  #checkVersion1(
    header: NonNullable<PageHeader['data_page_header']>,
    body: Uint8Array,
    length: number,
  ): void {
    const values = this.#take(header.num_values);
    const page = this.#decompress(body, length);
    const definitions = readerOf(page, checkLevels(readerOf(page), this.#repetitionMax, values));
    const levels = () =>
      levelsOf({ ...definitions, offset: definitions.offset + 4 }, this.#definitionMax, values);
    this.#addValues(
      { count: values, levels },
      readerOf(page, checkLevels(definitions, this.#definitionMax, values)),
      {
        encoding: header.encoding,
        isBoolean: this.#metadata.type === 'BOOLEAN',
        count: values,
        defined: () => countDefined(definitions, this.#definitionMax, values),
      },
    );
  }

  /** In version 2, the levels are not compressed, and the header has their lengths. */
  #checkVersion2(
    header: NonNullable<PageHeader['data_page_header_v2']>,
    body: Uint8Array,
    length: number,
  ): void {
    const values = this.#take(header.num_values);
    const defined = values - count(header.num_nulls, values);
    const definitionsAt = count(header.repetition_levels_byte_length, body.length);
    const levelsEnd =
      definitionsAt + count(header.definition_levels_byte_length, body.length - definitionsAt);
    if (this.#repetitionMax > 0) checkRuns(readerOf(body), bitWidth(this.#repetitionMax), values);
    if (this.#definitionMax > 0) {
      checkRuns(readerOf(body, definitionsAt), bitWidth(this.#definitionMax), values);
    }
    const rest = body.subarray(this.#definitionMax > 0 ? levelsEnd : definitionsAt);
    const isCompressed = header.is_compressed !== false && length !== levelsEnd;
    const levels = () =>
      levelsOf(readerOf(body.subarray(0, levelsEnd), definitionsAt), this.#definitionMax, values);
    this.#addValues(
      { count: values, levels },
      readerOf(isCompressed ? this.#decompress(rest, length - levelsEnd) : rest),
      {
        encoding: header.encoding,
        isBoolean: header.encoding === 'RLE',
        count: defined,
        defined: () => defined,
      },
    );
  }

  #addValues(
    rows: Pick<PageValues, 'count' | 'levels'>,
    ...[reader, values]: Parameters<typeof checkValues>
  ): void {
    checkValues(reader, values);
    this.pages.push({ ...reader, ...rows, encoding: values.encoding });
  }

  #take(values: number): number {
    this.#valuesLeft -= count(values, this.#valuesLeft);
    return values;
  }

  #decompress(body: Uint8Array, length: number): Uint8Array {
    const page = decompressPage(this.#metadata.codec, body, length);
    this.decompressed.set(body.byteOffset, page);
    return page;
  }
}

function count(value: number, max: number): number {
  if (Number.isInteger(value) && value >= 0 && value <= max) return value;
  throw damagedHeader('has an impossible size or count');
}

function damagedHeader(problem: string): Error {
  return new Error(`a page header ${problem}`);
}
