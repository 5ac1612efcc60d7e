/**
 * Encodes the series dictionary of a column batch (column-format.ts). In a large fleet, nearly all
 * rows of a batch belong to different series. Adding a series therefore must not allocate memory.
 */
import { copyBytes, dataViewOf } from '../../base/bytes/byte-ranges.ts';
import { COLUMN_BATCH_SERIES_BYTES_MAX } from '../../base/limits/batch-load.ts';
import type { BuiltRecord } from './built-record.ts';

const ASCII_MAX = 0x7f;
/** Encoded series share memory in chunks of this size. A chunk lives as long as any of them. */
const CHUNK_BYTES = 8192;
/**
 * Unused bytes at the end of a list's buffer. Two hold the length prefix of the next series. The
 * others keep copyBytes() away from the end, where V8 would stop optimizing it.
 */
const SPARE_BYTES = 256;
const encoder = new TextEncoder();

/** The number of dictionaries that this thread has begun. */
let dictionaries = 0;

/** Builds a series dictionary. It may list a series more than once. */
export class SeriesList {
  count = 0;
  /** The total bytes of all series that have been closed. */
  size = 0;
  #id = ++dictionaries;
  #bytes = new Uint8Array(1024);
  #view = dataViewOf(this.#bytes);
  #end = 2;

  /** The encoded dictionary. It is overwritten after clear(). */
  get bytes(): Uint8Array {
    return this.#bytes.subarray(0, this.size);
  }

  /** The size of the strings that have been added to the current series. */
  get openBytes(): number {
    return this.#end - this.size - 2;
  }

  /** Begins another dictionary in the same memory. */
  clear(): void {
    this.count = this.size = 0;
    this.#end = 2;
    this.#id = ++dictionaries;
  }

  /** Adds the measure name, or the name or the value of a dimension, to the current series. */
  addText(text: string): void {
    this.#reserve(2 + 3 * text.length);
    const bytes = this.#bytes;
    const start = this.#end + 2;
    let length = 0;
    while (length < text.length && text.charCodeAt(length) <= ASCII_MAX)
      bytes[start + length] = text.charCodeAt(length++);
    if (length < text.length) length = encoder.encodeInto(text, bytes.subarray(start)).written;
    this.#view.setUint16(this.#end, length, true);
    this.#end = start + length;
  }

  /** Completes the current series, and returns its index. */
  close(): number {
    this.#view.setUint16(this.size, this.openBytes, true);
    this.size = this.#end;
    this.#end += 2;
    return this.count++;
  }

  /** Returns the index of the series, and adds it if it is new. The caller checks `isTooLarge`. */
  indexOf(series: EncodedSeries): number {
    if (series.dictionary === this.#id) return series.index;
    this.#reserve(series.length);
    copyBytes(series.chunk, series.offset, this.#view, this.#end, series.length);
    this.#end += series.length;
    series.dictionary = this.#id;
    series.index = this.close();
    return series.index;
  }

  #reserve(more: number): void {
    if (this.#end + more + SPARE_BYTES <= this.#bytes.length) return;
    const larger = new Uint8Array(2 * (this.#end + more + SPARE_BYTES));
    larger.set(this.#bytes);
    this.#bytes = larger;
    this.#view = dataViewOf(larger);
  }
}

/** The list in which new series are encoded, and the chunk to which they are then copied. */
const scratch = new SeriesList();
const open = { chunk: new DataView(new ArrayBuffer(0)), used: 0 };

/** A measure name with dimensions. All rows of a series should share one object. */
export class EncodedSeries {
  /** Its encoding is `length` bytes at `offset` in `chunk`. A length of 0 means it is too large. */
  readonly chunk: DataView = open.chunk;
  readonly offset: number = 0;
  readonly length: number = 0;
  /** The id of the dictionary that it was last added to, and its index there. */
  dictionary = 0;
  index = 0;

  constructor(measureName: string, dimensions: BuiltRecord['Dimensions']) {
    let chars = measureName.length;
    for (const { Name, Value } of dimensions) chars += Name.length + Value.length;
    if (chars > COLUMN_BATCH_SERIES_BYTES_MAX) return;
    scratch.clear();
    scratch.addText(measureName);
    for (const { Name, Value } of dimensions) {
      scratch.addText(Name);
      scratch.addText(Value);
    }
    const length = scratch.openBytes;
    if (length > COLUMN_BATCH_SERIES_BYTES_MAX) return;
    scratch.close();
    if (open.used + length > open.chunk.byteLength)
      [open.chunk, open.used] = [new DataView(new ArrayBuffer(Math.max(CHUNK_BYTES, length))), 0];
    new Uint8Array(open.chunk.buffer).set(scratch.bytes.subarray(2), open.used);
    [this.chunk, this.offset, this.length] = [open.chunk, open.used, length];
    open.used += length;
  }

  get isTooLarge(): boolean {
    return this.length === 0;
  }
}
