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
import { Validity, type VectorView } from '../../base/rows/vector-view.ts';
import {
  isOneRun,
  uniteBytes,
  unpackBits,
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

/** Holds the definition levels of one page. */
let scratchLevels = new Int32Array(0);

/** Holds the lengths of the strings of one page. */
let scratchLengths = new Int32Array(0);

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
  /** Provides at least so much memory for strings. It need not be zeroed. */
  readonly allocate?: Allocate;
}

type Allocate = (bytes: number) => ArrayBuffer;

const allocateNew: Allocate = (bytes) => new ArrayBuffer(bytes);

/** Numbers and the codes of strings begin at the start of the output buffer. */
export type DecodedChunk = VectorView & Validity & { readonly encoded?: PageTexts };

export function decodeChunk(
  { type, codec }: Pick<ColumnMetaData, 'type' | 'codec'>,
  { bytes, rows, memory, needed = { from: 0, until: rows }, allocate = allocateNew }: Pages,
  decompress: Decompress,
): DecodedChunk {
  assert(codec === 'ZSTD' || codec === 'UNCOMPRESSED', `objects are not compressed by ${codec}`);
  const chunk = chunkOf(type, rows, memory, allocate);
  for (let at = 0; chunk.filled < needed.until;) {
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
    const buffer = (): Uint8Array => bufferFor(chunk, header, allocate);
    const page = isStored ? buffer() : decompress(packed, length, buffer);
    if (isStored) page.set(packed);
    decodePage(chunk, page, header, needed);
  }
  return chunk.view();
}

/** Returns memory for a page. Strings stay in their pages. */
function bufferFor(
  chunk: Chunk,
  { kind, encoding, length: bytes }: PageHeader,
  allocate: Allocate,
): Uint8Array {
  const hasIndexes = kind === 'data' && encoding.endsWith('_DICTIONARY');
  if (bytes > SCRATCH_BYTES_MAX || (chunk instanceof TextChunk && !hasIndexes)) {
    return new Uint8Array(allocate(bytes), 0, bytes);
  }
  if (scratch.length < bytes) scratch = new Uint8Array(2 ** Math.ceil(Math.log2(bytes)));
  return scratch.subarray(0, bytes);
}

/** Some bounds are checked only by the runtime. */
function decodePage(chunk: Chunk, page: Uint8Array, header: PageHeader, needed: RowRange): void {
  try {
    if (header.kind === 'dictionary') chunk.setDictionary(page, header.values);
    else chunk.addPage(page, header, needed);
  } catch (cause) {
    if (!(cause instanceof RangeError || cause instanceof TypeError)) throw cause;
    throw new Error('a page of an object is damaged', { cause });
  }
}

function chunkOf(
  type: ColumnMetaData['type'],
  rows: number,
  memory: ArrayBuffer,
  allocate: Allocate,
): Chunk {
  switch (type) {
    case 'DOUBLE':
    case 'INT64':
      return new NumberChunk(type, rows, new BigInt64Array(memory, 0, rows));
    case 'BOOLEAN':
      return new BooleanChunk(rows, new Int32Array(memory, 0, rows));
    default:
      return new TextChunk(rows, new Int32Array(memory, 0, rows), allocate);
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
  abstract view(): DecodedChunk;
  /** Fills at least the range `needed` of `into`, or all of it if there is no range. */
  protected abstract read(page: Uint8Array, encoding: Encoding, into: A, needed?: RowRange): void;

  addPage(page: Uint8Array, { values: count, encoding }: PageHeader, needed: RowRange): void {
    const first = this.filled;
    const valuesAt = 4 + littleEndian(page, 0);
    const values = page.subarray(valuesAt);
    if (isOneRun(page, { from: 4, value: 1, count })) {
      this.read(values, encoding, this.cells.subarray(first, first + count) as A, {
        from: Math.max(0, needed.from - first),
        until: Math.min(count, needed.until - first),
      });
    } else {
      if (scratchLevels.length < count) scratchLevels = new Int32Array(count);
      const levels = scratchLevels.subarray(0, count);
      unpackRuns(page.subarray(0, valuesAt), { from: 4, bits: 1 }, levels);
      this.valid ??= new Uint8Array((this.rows + 7) >> 3).fill(0xff);
      const present = markNulls(levels, this.valid, first);
      if (present > 0)
        this.read(values, encoding, this.cells.subarray(first, first + present) as A);
      const cells = this.cells.subarray(first, first + count);
      if (cells instanceof Int32Array) spreadCodes(cells, levels, present);
      else spreadNumbers(cells, levels, present);
    }
    this.filled += count;
  }
}

/** Clears the bits of the rows from `first` on that have level 0. Returns the number of others. */
function markNulls(levels: Int32Array, valid: Uint8Array, first: number): number {
  let present = 0;
  for (let at = 0; at < levels.length;) {
    const byte = (first + at) >> 3;
    let nulls = 0;
    for (let bit = (first + at) & 7; bit < 8 && at < levels.length; bit++, at++) {
      const level = levels[at]! & 1;
      present += level;
      nulls |= (level ^ 1) << bit;
    }
    valid[byte]! &= ~nulls;
  }
  return present;
}

/**
 * Moves the first `present` cells to the rows that have a value, from the last to the first. Other
 * rows get any value, which saves a branch. Each type of array has a function, to keep it fast.
 */
function spreadNumbers(cells: BigInt64Array, levels: Int32Array, present: number): void {
  for (let row = levels.length - 1, value = present - 1; value >= 0 && row > value; row--) {
    cells[row] = cells[value]!;
    value -= levels[row]! & 1;
  }
}

function spreadCodes(cells: Int32Array, levels: Int32Array, present: number): void {
  for (let row = levels.length - 1, value = present - 1; value >= 0 && row > value; row--) {
    cells[row] = cells[value]!;
    value -= levels[row]! & 1;
  }
}

class NumberChunk extends Chunk<BigInt64Array<ArrayBuffer>> {
  readonly #type: 'DOUBLE' | 'INT64';
  #dictionary = new Int32Array(0);

  constructor(type: 'DOUBLE' | 'INT64', rows: number, cells: BigInt64Array<ArrayBuffer>) {
    super(rows, cells);
    this.#type = type;
  }

  setDictionary(page: Uint8Array, count: number): void {
    this.#dictionary = new Int32Array(count * 2);
    copyBytes(page, this.#dictionary);
  }

  view(): DecodedChunk {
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
        unpackNumbered(
          page,
          runs,
          { dictionary: this.#dictionary, into: halvesOf(into) },
          needed.from,
        );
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

  view(): DecodedChunk {
    const base = new Validity(this.rows, this.valid);
    return Object.assign(base, { kind: 'boolean' as const, bytes: new Uint8Array(this.cells) });
  }

  protected read(page: Uint8Array, encoding: Encoding, into: Int32Array): void {
    if (encoding === 'RLE') unpackRuns(page, { from: 4, bits: 1 }, into);
    else if (encoding === 'PLAIN') unpackBits(page, into);
    else throw unknownEncoding(encoding);
  }
}

/** Its cells index a list of strings that starts with the dictionary's. */
class TextChunk extends Chunk<Int32Array<ArrayBuffer>> {
  readonly #texts: PageTexts;

  constructor(rows: number, cells: Int32Array<ArrayBuffer>, allocate: Allocate) {
    super(rows, cells);
    this.#texts = new PageTexts(cells, allocate);
  }

  setDictionary(page: Uint8Array, count: number): void {
    this.#texts.add(page, 0, new Int32Array(count));
  }

  view(): DecodedChunk {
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
        this.#texts.add(page, 0, into);
        return;
      case 'DELTA_LENGTH_BYTE_ARRAY': {
        if (scratchLengths.length < 2 * into.length)
          scratchLengths = new Int32Array(2 * into.length);
        const lengths = scratchLengths.subarray(0, 2 * into.length);
        this.#texts.add(page, unpackDeltas(page, 0, lengths), into, lengths);
        return;
      }
      default:
        throw unknownEncoding(encoding);
    }
  }
}

function copyBytes(page: Uint8Array, { buffer, byteOffset, byteLength }: ArrayBufferView): void {
  assert(page.length >= byteLength, 'a page of an object has all its values');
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
