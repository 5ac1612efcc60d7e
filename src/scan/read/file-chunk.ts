/** Reads and decodes the values of one column in one row group of a file. */
import {
  type Decompress,
  decodeChunk,
  ROW_BYTES,
  type RowRange,
} from '../../codecs/parquet/api.ts';
import type { BlockingFile } from '../../host/blocking-file.ts';
import type { ChunkLocation } from '../../magnetic/api.ts';
import type { ColumnChunk, ColumnDictionary, VectorCells } from '../kernel/rows/open-tile.ts';
import { NO_BYTES, NO_DICTIONARY } from '../kernel/rows/stored-cells.ts';

/** Buffers are reused within a thread, because touching fresh memory takes as long as decoding. */
const spareBuffers: ArrayBuffer[] = [];
const SPARE_BUFFERS_MAX = 12;
const SPARE_BYTES_MAX = 1024 * 1024;

function takeBuffer(bytes: number): ArrayBuffer {
  const spare = spareBuffers.pop();
  if (spare !== undefined && spare.byteLength >= bytes) return spare;
  return new ArrayBuffer(bytes > SPARE_BYTES_MAX ? bytes : 2 ** Math.ceil(Math.log2(bytes)));
}

function returnBuffer(buffer: ArrayBuffer): void {
  if (spareBuffers.length < SPARE_BUFFERS_MAX && buffer.byteLength <= SPARE_BYTES_MAX)
    spareBuffers.push(buffer);
}

export class FileChunk implements ColumnChunk {
  readonly dictionary: ColumnDictionary;
  readonly #doubles: Float64Array<ArrayBuffer>;
  readonly #ints: Int32Array;
  readonly #bytes: Uint8Array;
  readonly #validBits: Uint8Array | undefined;

  /** Only the `needed` rows may be read. */
  constructor(
    file: BlockingFile,
    location: ChunkLocation,
    { rows, needed }: { readonly rows: number; readonly needed: RowRange },
    decompress: Decompress,
  ) {
    const memory = takeBuffer(rows * ROW_BYTES);
    const bytes = new Uint8Array(takeBuffer(location.bytes), 0, location.bytes);
    file.read(bytes, location.offset);
    const values = decodeChunk(location, { bytes, rows, memory, needed }, decompress);
    returnBuffer(bytes.buffer);
    this.#doubles = new Float64Array(memory, 0, rows);
    this.#ints = new Int32Array(memory, 0, 2 * rows);
    this.#bytes = values.kind === 'boolean' ? values.bytes : NO_BYTES;
    this.#validBits = values.bits ?? undefined;
    this.dictionary = values.encoded ?? NO_DICTIONARY;
  }

  locate(first: number, cells: VectorCells): boolean {
    cells.doubles = this.#doubles;
    cells.ints = this.#ints;
    cells.bytes = this.#bytes;
    cells.base = first;
    cells.bits = this.#validBits;
    cells.firstBit = first;
    return true;
  }

  /** The dictionary stays valid. */
  release(): void {
    returnBuffer(this.#doubles.buffer);
  }
}
