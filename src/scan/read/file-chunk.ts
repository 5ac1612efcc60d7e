/** Reads and decodes the values of one column in one row group of a file. */
import {
  type ChunkLocation,
  type Decompress,
  decodeChunk,
  ROW_BYTES,
  type RowRange,
} from '../../codecs/parquet/api.ts';
import type { BlockingFile } from '../../host/blocking-file.ts';
import type { ColumnChunk, ColumnDictionary, VectorCells } from '../kernel/rows/open-tile.ts';
import { NO_BYTES, NO_DICTIONARY } from '../kernel/rows/stored-cells.ts';

/** Buffers are reused within a thread, because touching fresh memory takes as long as decoding. */
const spareBuffers: ArrayBuffer[] = [];
const SPARE_BYTES_MAX = 24 * 1024 * 1024;
const BUFFER_BYTES_MIN = 64 * 1024;
let spareBytes = 0;

/** Sizes are rounded up to a power of two. The surplus takes no memory until it is used. */
function takeBuffer(bytes: number): ArrayBuffer {
  if (bytes < BUFFER_BYTES_MIN) return new ArrayBuffer(bytes);
  const size = 2 ** Math.ceil(Math.log2(bytes));
  const at = spareBuffers.findLastIndex(({ byteLength }) => byteLength === size);
  if (at < 0) return new ArrayBuffer(size);
  spareBytes -= size;
  return spareBuffers.splice(at, 1)[0]!;
}

function returnBuffer(buffer: ArrayBuffer): void {
  if (buffer.byteLength < BUFFER_BYTES_MIN) return;
  spareBuffers.push(buffer);
  spareBytes += buffer.byteLength;
  while (spareBytes > SPARE_BYTES_MAX) spareBytes -= spareBuffers.shift()!.byteLength;
}

export class FileChunk implements ColumnChunk {
  readonly dictionary: ColumnDictionary;
  readonly #buffers: ArrayBuffer[] = [];
  readonly #doubles: Float64Array;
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
    const allocate = (size: number): ArrayBuffer => {
      this.#buffers.push(takeBuffer(size));
      return this.#buffers.at(-1)!;
    };
    const memory = allocate(rows * ROW_BYTES);
    const bytes = new Uint8Array(takeBuffer(location.bytes), 0, location.bytes);
    file.read(bytes, location.offset);
    const values = decodeChunk(location, { bytes, rows, memory, needed, allocate }, decompress);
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

  /** Only the dictionary may be read afterwards, and release() must not follow. */
  releaseValues(): void {
    returnBuffer(this.#buffers[0]!);
  }

  /** Neither the values nor the dictionary may be read afterwards. */
  release(): void {
    for (const buffer of this.#buffers) returnBuffer(buffer);
  }
}
