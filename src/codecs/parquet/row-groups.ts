/**
 * Reads the locations of the column chunks from the footer of an object. An object with large
 * strings has thousands of chunks, so the fields that no scan needs are skipped.
 */
import type { CompressionCodec, ParquetType } from 'hyparquet';
import { CompressionCodecs, ParquetTypes } from 'hyparquet/src/constants.js';
import { AssertionError, assertDefined } from '../../base/assert.ts';
import { dataViewOf } from '../../base/bytes/byte-ranges.ts';
import { isInteger, ThriftReader } from './thrift-reader.ts';

export interface RowGroup {
  /** Its rows among those of the object. */
  readonly from: number;
  readonly until: number;
  /** Its columns by their field ids. A column without one, as in a deletion list, has 0. */
  readonly columns: ReadonlyMap<number, ChunkLocation>;
}

export interface ChunkLocation {
  readonly type: ParquetType;
  readonly codec: CompressionCodec;
  readonly offset: number;
  readonly bytes: number;
  readonly uncompressedBytes: number;
  /** False if all values are NULL. */
  readonly hasValues: boolean;
  /** The smallest and the largest value, if doubles hold them exactly. A chunk with NaN has none. */
  readonly bounds: readonly [number, number] | undefined;
  readonly bloomFilter: { readonly offset: number; readonly length: number } | undefined;
}

/** The field numbers of the structures in parquet.thrift. */
const FILE = { schema: 2, rowGroups: 4 } as const;
const ELEMENT = { type: 1, fieldId: 9 } as const;
const GROUP = { columns: 1, rows: 3 } as const;
const CHUNK_METADATA = 3;
const METADATA = {
  type: 1,
  codec: 4,
  values: 5,
  uncompressedBytes: 6,
  bytes: 7,
  dataOffset: 9,
  dictionaryOffset: 11,
  statistics: 12,
  filterOffset: 14,
  filterLength: 15,
} as const;
const STATISTICS = { nulls: 3, max: 5, min: 6 } as const;
const NUMBER_BYTES = 8;

/** Throws AssertionError if the footer is damaged. */
export function readRowGroups(footer: Uint8Array): readonly RowGroup[] {
  return new FooterReader(footer).read();
}

class FooterReader {
  readonly #thrift: ThriftReader;
  readonly #view: DataView;
  /** The field ids of the columns, in the order of their chunks. */
  readonly #ids: number[] = [];
  readonly #groups: RowGroup[] = [];
  /** The integers of the current chunk's metadata by field number. Absent ones are NaN. */
  readonly #metadata = new Float64Array(METADATA.filterLength + 1);
  /** The same for its statistics, with the offsets of the bounds that have eight bytes. */
  readonly #statistics = new Float64Array(STATISTICS.min + 1);

  constructor(footer: Uint8Array) {
    this.#thrift = new ThriftReader(footer, 0, (text) => new AssertionError(`a footer ${text}`));
    this.#view = dataViewOf(footer);
  }

  read(): readonly RowGroup[] {
    const thrift = this.#thrift;
    thrift.fields((id, type) => {
      if (id === FILE.schema) thrift.list(() => this.#readElement());
      else if (id === FILE.rowGroups) thrift.list(() => this.#readGroup());
      else thrift.skip(type);
    });
    return this.#groups;
  }

  #readElement(): void {
    const element = this.#thrift.integers();
    if (element.has(ELEMENT.type)) this.#ids.push(element.get(ELEMENT.fieldId) ?? 0);
  }

  #readGroup(): void {
    const thrift = this.#thrift;
    const from = this.#groups.at(-1)?.until ?? 0;
    const columns = new Map<number, ChunkLocation>();
    let rows = 0;
    const readChunk = (at: number) =>
      thrift.fields((id, type) => {
        if (id !== CHUNK_METADATA) thrift.skip(type);
        else
          columns.set(assertDefined(this.#ids[at], 'the column of a chunk'), this.#readLocation());
      });
    thrift.fields((id, type) => {
      if (id === GROUP.columns) thrift.list(readChunk);
      else if (id === GROUP.rows) rows = thrift.integer();
      else thrift.skip(type);
    });
    this.#groups.push({ from, until: from + rows, columns });
  }

  #readLocation(): ChunkLocation {
    const metadata = this.#metadata.fill(Number.NaN);
    const statistics = this.#statistics.fill(Number.NaN);
    this.#thrift.fields(this.#readMetadataField);
    const type = assertDefined(ParquetTypes[metadata[METADATA.type]!], 'the type of a chunk');
    const min = this.#boundAt(statistics[STATISTICS.min]!, type);
    const max = this.#boundAt(statistics[STATISTICS.max]!, type);
    const offset = metadata[METADATA.filterOffset];
    const length = metadata[METADATA.filterLength];
    return {
      type,
      codec: assertDefined(CompressionCodecs[metadata[METADATA.codec]!], 'the codec of a chunk'),
      offset: metadata[METADATA.dictionaryOffset] || metadata[METADATA.dataOffset]!,
      bytes: metadata[METADATA.bytes]!,
      uncompressedBytes: metadata[METADATA.uncompressedBytes]!,
      hasValues: metadata[METADATA.values]! > (statistics[STATISTICS.nulls] || 0),
      bounds: Number.isFinite(min) && Number.isFinite(max) ? [min, max] : undefined,
      bloomFilter: offset && length ? { offset, length } : undefined,
    };
  }

  readonly #readMetadataField = (id: number, type: number): void => {
    const thrift = this.#thrift;
    if (id === METADATA.statistics) thrift.fields(this.#readStatistic);
    else if (isInteger(type)) this.#metadata[id] = thrift.integer();
    else thrift.skip(type);
  };

  readonly #readStatistic = (id: number, type: number): void => {
    const thrift = this.#thrift;
    if (id === STATISTICS.nulls) this.#statistics[id] = thrift.integer();
    else if (id !== STATISTICS.min && id !== STATISTICS.max) thrift.skip(type);
    else if (thrift.skipBinary() === NUMBER_BYTES) this.#statistics[id] = thrift.at - NUMBER_BYTES;
  };

  /** Returns NaN unless a double holds the value exactly. */
  #boundAt(offset: number, type: ParquetType): number {
    if (Number.isNaN(offset)) return Number.NaN;
    if (type === 'DOUBLE') return this.#view.getFloat64(offset, true);
    const value = type === 'INT64' ? Number(this.#view.getBigInt64(offset, true)) : Number.NaN;
    return Number.isSafeInteger(value) ? value : Number.NaN;
  }
}
