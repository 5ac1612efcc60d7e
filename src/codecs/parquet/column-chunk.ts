/**
 * Decodes a Parquet column chunk: the values of one column in one row group.
 *
 *     dictionary page   the distinct values, unless there are too many
 *     data pages        definition levels, then the values: dictionary indexes, or the values
 *                       themselves in one of several encodings
 *
 * DuckDB writes the objects and could read them too, but the values would be copied several times
 * on their way to shared memory and create a lot of garbage. Pure.
 */
import type { ColumnMetaData, Encoding } from 'hyparquet';
import { assert } from '../../base/assert.ts';
import { Validity, type VectorView } from '../../base/vector-view.ts';
import {
  BYTES_BEHIND,
  isOneRun,
  uniteBytes,
  unpackDeltas,
  unpackNumbered,
  unpackRuns,
} from './packed-integers.ts';
import { type PageHeader, readPageHeader } from './page-header.ts';
import { PageTexts } from './page-texts.ts';
import type { Decompress } from './zstd.ts';

/** Buffer bytes per row, for any column type. */
export const ROW_BYTES = 8;

/** Enough for a page that has a whole row group of numbers. */
const SCRATCH_BYTES_MAX = 1024 * 1024;

/** Holds each page whose bytes are not needed after it has been decoded. */
let scratch = new Uint8Array(0);

/** A half-open range of rows. */
export interface RowRange {
  readonly from: number;
  readonly until: number;
}

/** The pages of a column, from its first one on. */
interface Pages {
  readonly bytes: Uint8Array;
  /** The number of rows that the row group has. */
  readonly rows: number;
  /** The output buffer. The returned view is valid until it is overwritten. */
  readonly memory: ArrayBuffer;
  /**
   * The rows that will be read, by default all. The values of other rows are undefined, and pages
   * without any of these rows are not decompressed.
   */
  readonly needed?: RowRange | undefined;
}

export function decodeChunk(
  { type, codec }: Pick<ColumnMetaData, 'type' | 'codec'>,
  { bytes, rows, memory, needed = { from: 0, until: rows } }: Pages,
  decompress: Decompress,
): VectorView {
  assert(codec === 'ZSTD' || codec === 'UNCOMPRESSED', `objects are not compressed by ${codec}`);
  const chunk = chunkOf(type, rows, memory);
  for (let at = 0; chunk.filled < needed.until; ) {
    const header = readPageHeader(bytes, at);
    const { length, values, kind } = header;
    at = header.end + header.compressedLength;
    // A dictionary value takes at least four bytes.
    const valuesMax = kind === 'dictionary' ? length / 4 : rows - chunk.filled;
    assert(values <= valuesMax, 'a page of an object has too many values');
    if (kind === 'data' && chunk.filled + values <= needed.from) {
      chunk.filled += values;
      continue;
    }
    const packed = bytes.subarray(header.end, at);
    const isStored = codec === 'UNCOMPRESSED';
    assert(!isStored || packed.length === length, 'a page of an object has its length');
    const allocate = (): Uint8Array => bufferFor(chunk, header);
    const page = isStored ? allocate() : decompress(packed, length, allocate);
    if (isStored) page.set(packed);
    decodePage(chunk, page, header, needed);
  }
  return chunk.view();
}

/** Returns memory for a page and its padding. Strings stay in their pages, which are not reused. */
function bufferFor(chunk: Chunk, { kind, encoding, length }: PageHeader): Uint8Array {
  const bytes = length + BYTES_BEHIND;
  const hasIndexes = kind === 'data' && encoding.endsWith('_DICTIONARY');
  if (bytes > SCRATCH_BYTES_MAX || (chunk instanceof TextChunk && !hasIndexes)) {
    return new Uint8Array(bytes);
  }
  if (scratch.length < bytes) scratch = new Uint8Array(2 ** Math.ceil(Math.log2(bytes)));
  return scratch.subarray(0, bytes).fill(0, length);
}

/** The loops over values have no bounds checks of their own, and rely on those of the runtime. */
function decodePage(chunk: Chunk, page: Uint8Array, header: PageHeader, needed: RowRange): void {
  try {
    if (header.kind === 'dictionary') chunk.setDictionary(page, header.values);
    else chunk.addPage(page, header, needed);
  } catch (cause) {
    if (!(cause instanceof RangeError || cause instanceof TypeError)) throw cause;
    throw new Error('a page of an object is damaged', { cause });
  }
}

function chunkOf(type: ColumnMetaData['type'], rows: number, memory: ArrayBuffer): Chunk {
  switch (type) {
    case 'DOUBLE':
    case 'INT64':
      return new NumberChunk(type, rows, new BigInt64Array(memory, 0, rows));
    case 'BOOLEAN':
      return new BooleanChunk(rows, new Int32Array(memory, 0, rows));
    default:
      return new TextChunk(rows, new Int32Array(memory, 0, rows));
  }
}

abstract class Chunk<A extends BigInt64Array | Int32Array = BigInt64Array | Int32Array> {
  /** How many rows have been read. */
  filled = 0;
  protected readonly rows: number;
  protected readonly cells: A;
  /** A bit for each row, 1 if it has a value; null if all have one. */
  protected valid: Uint8Array | null = null;

  constructor(rows: number, cells: A) {
    this.rows = rows;
    this.cells = cells;
  }

  abstract setDictionary(page: Uint8Array, count: number): void;
  abstract view(): VectorView;
  /** Fills at least the range `needed` of `into`, or all of it if there is no range. */
  protected abstract read(page: Uint8Array, encoding: Encoding, into: A, needed?: RowRange): void;

  addPage(page: Uint8Array, { values: count, encoding }: PageHeader, needed: RowRange): void {
    const first = this.filled;
    const values = page.subarray(4 + littleEndian(page, 0));
    if (isOneRun(page, { from: 4, value: 1, count })) {
      this.read(values, encoding, this.cells.subarray(first, first + count) as A, {
        from: Math.max(0, needed.from - first),
        until: Math.min(count, needed.until - first),
      });
    } else {
      const levels = new Int32Array(count);
      unpackRuns(page, { from: 4, bits: 1 }, levels);
      const present = levels.reduce((sum, level) => sum + level, 0);
      this.read(values, encoding, this.cells.subarray(first, first + present) as A);
      this.#spread(levels, first + present);
    }
    this.filled += count;
  }

  /** Moves the values before `end` to the rows that have one, from the last to the first. */
  #spread(levels: Int32Array, end: number): void {
    const { cells, filled: first } = this;
    this.valid ??= new Uint8Array((this.rows + 7) >> 3).fill(0xff);
    let value = end;
    for (let row = first + levels.length - 1; row >= first; row--) {
      if (levels[row - first] === 1) cells[row] = cells[--value]!;
      else this.valid[row >> 3]! &= ~(1 << (row & 7));
    }
  }
}

class NumberChunk extends Chunk<BigInt64Array<ArrayBuffer>> {
  readonly #type: 'DOUBLE' | 'INT64';
  #dictionary = new BigInt64Array(0);

  constructor(type: 'DOUBLE' | 'INT64', rows: number, cells: BigInt64Array<ArrayBuffer>) {
    super(rows, cells);
    this.#type = type;
  }

  setDictionary(page: Uint8Array, count: number): void {
    this.#dictionary = new BigInt64Array(count);
    copyBytes(page, this.#dictionary);
  }

  view(): VectorView {
    const { rows, cells } = this;
    const base = new Validity(rows, this.valid);
    if (this.#type === 'DOUBLE') {
      const doubles = new Float64Array(cells.buffer, 0, rows);
      return Object.assign(base, { kind: 'double' as const, doubles });
    }
    const cells32 = new Int32Array(cells.buffer, 0, rows * 2);
    return Object.assign(base, { kind: 'bigint' as const, bigints: cells, cells32 });
  }

  protected read(
    page: Uint8Array,
    encoding: Encoding,
    all: BigInt64Array,
    needed: RowRange = { from: 0, until: all.length },
  ): void {
    const into = all.subarray(0, needed.until);
    switch (encoding) {
      case 'RLE_DICTIONARY':
      case 'PLAIN_DICTIONARY': {
        const runs = { from: 1, bits: page[0] ?? 0 };
        unpackNumbered(page, runs, { dictionary: this.#dictionary, into }, needed.from);
        return;
      }
      case 'PLAIN':
        copyBytes(page.subarray(needed.from * 8), into.subarray(needed.from));
        return;
      case 'BYTE_STREAM_SPLIT':
        uniteBytes(page, 8, halvesOf(all), needed);
        return;
      case 'DELTA_BINARY_PACKED':
        unpackDeltas(page, 0, halvesOf(into));
        return;
      default:
        throw unknownEncoding(encoding);
    }
  }
}

/** Its cells are 0 or 1. */
class BooleanChunk extends Chunk<Int32Array<ArrayBuffer>> {
  setDictionary(): void {
    throw unknownEncoding('a dictionary of booleans');
  }

  view(): VectorView {
    const base = new Validity(this.rows, this.valid);
    return Object.assign(base, { kind: 'boolean' as const, bytes: Uint8Array.from(this.cells) });
  }

  protected read(page: Uint8Array, encoding: Encoding, into: Int32Array): void {
    if (encoding === 'RLE') unpackRuns(page, { from: 4, bits: 1 }, into);
    else if (encoding === 'PLAIN') {
      for (let row = 0; row < into.length; row++) into[row] = (page[row >> 3]! >> (row & 7)) & 1;
    } else throw unknownEncoding(encoding);
  }
}

/** Its cells index a list of strings that starts with the dictionary's. */
class TextChunk extends Chunk<Int32Array<ArrayBuffer>> {
  readonly #texts = new PageTexts(this.cells);

  setDictionary(page: Uint8Array, count: number): void {
    this.#readPlain(page, new Int32Array(count));
  }

  view(): VectorView {
    const base = new Validity(this.rows, this.valid);
    const text = (row: number): string =>
      base.isNull(row) ? '' : this.#texts.text(this.cells[row]!);
    return Object.assign(base, { kind: 'varchar' as const, text, encoded: this.#texts });
  }

  protected read(page: Uint8Array, encoding: Encoding, into: Int32Array): void {
    switch (encoding) {
      case 'RLE_DICTIONARY':
      case 'PLAIN_DICTIONARY':
        unpackRuns(page, { from: 1, bits: page[0] ?? 0 }, into);
        return;
      case 'PLAIN':
        this.#readPlain(page, into);
        return;
      case 'DELTA_LENGTH_BYTE_ARRAY': {
        const lengths = new Int32Array(into.length * 2);
        let at = unpackDeltas(page, 0, lengths);
        for (let row = 0; row < into.length; row++) {
          const length = lengths[row * 2]!;
          into[row] = this.#texts.add(page, at, length);
          at += length;
        }
        return;
      }
      default:
        throw unknownEncoding(encoding);
    }
  }

  #readPlain(page: Uint8Array, into: Int32Array): void {
    for (let row = 0, at = 0; row < into.length; row++) {
      const length = littleEndian(page, at);
      into[row] = this.#texts.add(page, at + 4, length);
      at += 4 + length;
    }
  }
}

function copyBytes(page: Uint8Array, { buffer, byteOffset, byteLength }: BigInt64Array): void {
  new Uint8Array(buffer, byteOffset, byteLength).set(page.subarray(0, byteLength));
}

function halvesOf({ buffer, byteOffset, length }: BigInt64Array): Int32Array {
  return new Int32Array(buffer, byteOffset, length * 2);
}

function littleEndian(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}

function unknownEncoding(name: string): Error {
  return new Error(`objects have no such values: ${name}`);
}
