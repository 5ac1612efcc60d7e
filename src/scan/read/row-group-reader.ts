/**
 * Presents the row groups of an object to a kernel, one after the other. A column is read and
 * decoded when the kernel first asks for it, so a row group in which no row passes a filter costs
 * only that filter's column. The memory is that of one row group of the columns that are read.
 */
import {
  type Decompress,
  decodeChunk,
  ROW_BYTES,
  type RowRange,
} from '../../codecs/parquet/api.ts';
import { BlockingFile } from '../../host/blocking-file.ts';
import { type ChunkLocation, objectColumn, type RowGroup } from '../../magnetic/api.ts';
import type { ColumnChunk, OpenRowGroup } from '../kernel/rows/open-tile.ts';
import { NO_BYTES, NO_DICTIONARY } from '../kernel/rows/stored-cells.ts';
import type { KernelColumn } from '../kernel/scan-kernel.ts';
import type { CachedObject } from '../object-cache/cached-object.ts';

/** Buffers are reused within a thread, because touching fresh memory takes as long as decoding. */
const spareBuffers: ArrayBuffer[] = [];
const SPARE_BUFFERS_MAX = 8;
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

interface Field {
  /** Undefined if the object does not have the column. */
  readonly id: number | undefined;
  memory: ArrayBuffer | undefined;
  /** The row group whose values `chunk` has. */
  group: RowGroup | undefined;
  chunk: ColumnChunk | undefined;
}

export class RowGroupReader implements OpenRowGroup {
  readonly index = 0;
  readonly reader = undefined;
  readonly place: number;
  readonly minTime: bigint;
  readonly maxTime: bigint;
  readonly #object: CachedObject;
  readonly #decompress: Decompress;
  readonly #file: BlockingFile;
  readonly #byId = new Map<number | undefined, Field>();
  /** A kernel may describe one column by several objects. */
  readonly #byColumn = new Map<KernelColumn, Field>();
  #group: RowGroup | undefined;
  #needed: RowRange | undefined;

  constructor(object: CachedObject, place: number, decompress: Decompress) {
    this.place = place;
    this.minTime = object.minTime;
    this.maxTime = object.maxTime;
    this.#object = object;
    this.#decompress = decompress;
    this.#file = new BlockingFile((object.base ?? object).path);
  }

  /** Only the `needed` rows of the group may be read. */
  moveTo(group: RowGroup, needed: RowRange): void {
    this.#group = group;
    this.#needed = needed;
  }

  chunkOf(column: KernelColumn): ColumnChunk | undefined {
    const field = this.#fieldOf(column);
    if (field.group !== this.#group) {
      const location = this.#locationOf(field);
      field.chunk = location?.hasValues ? this.#decode(field, location) : undefined;
      field.group = this.#group;
    }
    return field.chunk;
  }

  boundsOf(column: KernelColumn): ChunkLocation['bounds'] {
    return this.#locationOf(this.#fieldOf(column))?.bounds;
  }

  close(): void {
    for (const { memory } of this.#byId.values()) if (memory) returnBuffer(memory);
    this.#file.close();
  }

  #locationOf({ id }: Field): ChunkLocation | undefined {
    return id === undefined ? undefined : this.#group!.columns.get(id);
  }

  #fieldOf(column: KernelColumn): Field {
    let field = this.#byColumn.get(column);
    if (field === undefined) {
      const id = fieldIdOf(column, this.#object);
      field = this.#byId.get(id) ?? { id, memory: undefined, group: undefined, chunk: undefined };
      this.#byId.set(id, field);
      this.#byColumn.set(column, field);
    }
    return field;
  }

  #decode(field: Field, location: ChunkLocation): ColumnChunk {
    const rows = this.#group!.until - this.#group!.from;
    if (field.memory === undefined || field.memory.byteLength < rows * ROW_BYTES)
      field.memory = takeBuffer(rows * ROW_BYTES);
    const { memory } = field;
    const bytes = new Uint8Array(takeBuffer(location.bytes), 0, location.bytes);
    this.#file.read(bytes, location.offset);
    const pages = { bytes, rows, memory, needed: this.#needed };
    const values = decodeChunk(location, pages, this.#decompress);
    returnBuffer(bytes.buffer);
    return {
      doubles: new Float64Array(memory, 0, rows),
      ints: new Int32Array(memory, 0, 2 * rows),
      bytes: values.kind === 'boolean' ? values.bytes : NO_BYTES,
      validBits: values.bits ?? undefined,
      dictionary: values.encoded ?? NO_DICTIONARY,
    };
  }
}

function fieldIdOf(column: KernelColumn, object: CachedObject): number | undefined {
  if (column.kind === 'measure_name') return objectColumn({ kind: 'measure-name' }).fieldId;
  const isStored =
    column.kind === 'time' ||
    (column.kind === 'measure'
      ? object.columns.some(({ id }) => id === column.columnId)
      : object.dimensions.some(({ id }) => id === column.dimensionId));
  return isStored ? objectColumn(column).fieldId : undefined;
}
