/**
 * One column of a batch that is being written (column-format.ts). The next value is put into the
 * cell at index `count`, and becomes part of the column only with `commit()`. A row that turns out
 * to be invalid therefore needs no cleanup.
 */
import { COLUMN_BATCH_NAME_BYTES_MAX } from '../../base/limits/batch-load.ts';
import { STRING_BYTES_MAX } from '../../base/limits/write.ts';
import { COLUMN_TYPES, VALUE_BYTES, type ValueType } from './column-format.ts';

const CELLS_MIN = 64;
/** Integers with up to this many characters fit in 64 bits. */
const SAFE_CHARS = 18;
/** A UTF-16 code unit takes at most this many bytes in UTF-8. */
const UNIT_BYTES_MAX = 3;

const encoder = new TextEncoder();

export class ValueColumn {
  readonly name: string;
  readonly type: ValueType;
  readonly hasLongName: boolean;
  /** The number of committed values. */
  count = 0;
  /** The oldest version of the format that can hold them. */
  version = 1;
  /** Three views of the same 8-byte cells. */
  f64 = new Float64Array(CELLS_MIN);
  i32 = new Int32Array(this.f64.buffer);
  i64 = new BigInt64Array(this.f64.buffer);
  /** The row of each value. */
  #rows = new Uint16Array(CELLS_MIN);
  readonly #nameBytes: Uint8Array;
  readonly #isText: boolean;
  #text = '';
  readonly #dictionary = new Map<string, number>();

  constructor(name: string, type: ValueType) {
    this.name = name;
    this.type = type;
    this.#nameBytes = encoder.encode(name);
    this.hasLongName = this.#nameBytes.length > COLUMN_BATCH_NAME_BYTES_MAX;
    this.#isText = type === 'VARCHAR';
  }

  /** Sets the next value from its WriteRecords notation. Returns an error phrase if it is unfit. */
  set(value: string): string | undefined {
    const { count, type } = this;
    if (type === 'DOUBLE') {
      this.f64[count] = Number(value);
      if (Number.isFinite(this.f64[count])) return undefined;
      if (value !== String(this.f64[count])) return 'is too large a number';
      this.version = 2;
      return undefined;
    }
    if (type === 'VARCHAR') {
      this.#text = value;
      const fits =
        value.length * UNIT_BYTES_MAX <= STRING_BYTES_MAX ||
        encoder.encode(value).length <= STRING_BYTES_MAX;
      return fits ? undefined : `is longer than ${STRING_BYTES_MAX} bytes`;
    }
    if (type === 'BOOLEAN') {
      this.i32[count * 2] = value === 'true' ? 1 : 0;
      return undefined;
    }
    const integer = BigInt(value);
    this.i64[count] = integer;
    if (value.length <= SAFE_CHARS || this.i64[count] === integer) return undefined;
    return type === 'BIGINT'
      ? 'is not a whole number of 64 bits'
      : 'is outside the range of timestamps, which is from 1677 to 2262';
  }

  /** The size of the next value if it is a string, in UTF-8. */
  get textBytes(): number {
    return encoder.encode(this.#text).length;
  }

  get textLength(): number {
    return this.#text.length;
  }

  /** Adds the next value, and returns an upper bound of the bytes that it adds to the batch. */
  commit(row: number): number {
    const { count } = this;
    let bytes = count === 0 ? 16 + this.#nameBytes.length : 8;
    if (this.#isText) {
      let code = this.#dictionary.get(this.#text);
      if (code === undefined) {
        code = this.#dictionary.size;
        this.#dictionary.set(this.#text, code);
        bytes += this.#text.length * UNIT_BYTES_MAX;
        if (bytes > 0xffff) this.version = 2;
      }
      this.i32[count * 2] = code;
    }
    this.#rows[count] = row;
    this.count = count + 1;
    if (this.count === this.#rows.length) this.#grow();
    return bytes;
  }

  /** Writes the whole column, and empties it. */
  writeTo(output: ByteOutput, rows: number, version: number): void {
    const { count } = this;
    output.sized(this.#nameBytes);
    output.u8(COLUMN_TYPES.indexOf(this.type) + 1);
    output.u8(count === rows ? 0 : 1);
    if (count < rows) {
      const bitmap = new Uint8Array(Math.ceil(rows / 8));
      for (const row of this.#rows.subarray(0, count)) bitmap[row >> 3]! |= 1 << (row & 7);
      output.raw(bitmap);
    }
    if (this.#isText) {
      output.u16(this.#dictionary.size);
      for (const text of this.#dictionary.keys()) output.string(text, version === 1 ? 2 : 4);
      this.#dictionary.clear();
    }
    this.writeValuesTo(output);
  }

  /** Writes only the values, and empties the column. */
  writeValuesTo(output: ByteOutput): void {
    const { count, i32 } = this;
    const size = VALUE_BYTES[this.type];
    // Typed arrays are little-endian on all supported platforms.
    if (size === 8) output.raw(new Uint8Array(i32.buffer, 0, count * 8));
    else if (size === 2) for (let at = 0; at < count; at++) output.u16(i32[at * 2]!);
    else for (let at = 0; at < count; at++) output.u8(i32[at * 2]!);
    this.count = 0;
    this.version = 1;
  }

  #grow(): void {
    const { i32, count } = this;
    this.f64 = new Float64Array(2 * count);
    this.i32 = new Int32Array(this.f64.buffer);
    this.i64 = new BigInt64Array(this.f64.buffer);
    this.i32.set(i32);
    const rows = new Uint16Array(2 * count);
    rows.set(this.#rows);
    this.#rows = rows;
  }
}

/** Writes the primitives of the format into a buffer that is known to be large enough. */
export class ByteOutput {
  readonly #bytes: Uint8Array<ArrayBuffer>;
  #at = 0;

  constructor(bytesMax: number) {
    this.#bytes = new Uint8Array(bytesMax);
  }

  get written(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#at);
  }

  u8(value: number): void {
    this.#bytes[this.#at++] = value;
  }

  u16(value: number): void {
    this.u8(value & 0xff);
    this.u8(value >>> 8);
  }

  raw(bytes: Uint8Array): void {
    this.#bytes.set(bytes, this.#at);
    this.#at += bytes.length;
  }

  sized(bytes: Uint8Array, lengthBytes: 2 | 4 = 2): void {
    this.u16(bytes.length);
    if (lengthBytes === 4) this.u16(bytes.length >>> 16);
    this.raw(bytes);
  }

  string(text: string, lengthBytes: 2 | 4 = 2): void {
    const { written } = encoder.encodeInto(text, this.#bytes.subarray(this.#at + lengthBytes));
    this.u16(written);
    if (lengthBytes === 4) this.u16(written >>> 16);
    this.#at += written;
  }
}
