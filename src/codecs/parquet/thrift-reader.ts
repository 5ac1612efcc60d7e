/**
 * Reads Thrift's compact protocol, in which Parquet stores page headers and footers.
 *
 *     field    field id delta (4 bits) │ type (4 bits) │ value
 *              0 │ type │ field id │ value            for larger deltas
 *     end      0
 *
 * Integers are zigzag varints. Corrupt input throws, after time linear in its length, and nothing
 * is allocated for a declared length.
 */
import { THRIFT_DEPTH_MAX } from '../../base/limits/formats.ts';

const [BYTE, DOUBLE, BINARY, LIST, SET, MAP] = [3, 7, 8, 9, 10, 11] as const;
export const STRUCTURE = 12;
/** A varint of 64 bits has at most this many bytes. */
const VARINT_BYTES = 10;

/** Whether this is the type of integers with 16, 32 or 64 bits. */
export function isInteger(type: number): boolean {
  return type >= 4 && type <= 6;
}

/** `true` and `false` are types, and have no value besides. */
function isBoolean(type: number): boolean {
  return type === 1 || type === 2;
}

export class ThriftReader {
  readonly #bytes: Uint8Array;
  readonly #errorOf: (problem: string) => Error;
  #depth = 0;
  at: number;

  /** `errorOf` creates the error for corrupt input, from a phrase such as "is truncated". */
  constructor(bytes: Uint8Array, at: number, errorOf: (problem: string) => Error) {
    this.#errorOf = errorOf;
    this.#bytes = bytes;
    this.at = at;
  }

  /** Calls back for each field of a structure, which has to read or to skip its value. */
  fields(read: (id: number, type: number) => void): void {
    let id = 0;
    for (let head = this.#byte(); head !== 0; head = this.#byte()) {
      const step = head >> 4;
      id = step === 0 ? this.integer() : id + step;
      read(id, head & 15);
    }
  }

  /** Calls back for each element of a list, which has to read or to skip it. */
  list(read: (at: number, type: number) => void): void {
    const head = this.#byte();
    const length = head >> 4 === 15 ? this.#varint() : head >> 4;
    for (let at = 0; at < length; at++) read(at, head & 15);
  }

  /** Reads a structure, and returns those of its fields that are integers. */
  integers(): Map<number, number> {
    const found = new Map<number, number>();
    this.fields((id, type) => {
      if (isInteger(type)) found.set(id, this.integer());
      else this.skip(type);
    });
    return found;
  }

  integer(): number {
    const value = this.#varint();
    return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  }

  skip(type: number): void {
    if (isBoolean(type)) return;
    if (type === BYTE) this.#advance(1);
    else if (type === DOUBLE) this.#advance(8);
    else if (type === BINARY) this.skipBinary();
    else if (isInteger(type)) this.#varint();
    else this.#skipContainer(type);
  }

  /** Returns the length of the value, which ends at `at`. */
  skipBinary(): number {
    const length = this.#varint();
    this.#advance(length);
    return length;
  }

  #skipContainer(type: number): void {
    this.#depth++;
    if (this.#depth > THRIFT_DEPTH_MAX) throw this.#errorOf('is nested too deeply');
    if (type === LIST || type === SET) this.list(this.#skipListed);
    else if (type === MAP) this.#skipMap();
    else {
      if (type !== STRUCTURE) throw this.#errorOf(`has a field of the unknown type ${type}`);
      this.fields(this.#skipField);
    }
    this.#depth--;
  }

  #advance(bytes: number): void {
    this.at += bytes;
    if (this.at > this.#bytes.length) throw this.#errorOf('is truncated');
  }

  readonly #skipListed = (_at: number, type: number): void => this.#skipElement(type);
  readonly #skipField = (_id: number, type: number): void => this.skip(type);

  #skipMap(): void {
    const length = this.#varint();
    const types = length === 0 ? 0 : this.#byte();
    for (let i = 0; i < length; i++) {
      this.#skipElement(types >> 4);
      this.#skipElement(types & 15);
    }
  }

  /** A boolean in a list takes a byte. */
  #skipElement(type: number): void {
    this.skip(isBoolean(type) ? BYTE : type);
  }

  /** Numbers of more than 53 bits are only skipped. */
  #varint(): number {
    let value = 0;
    for (let length = 0, scale = 1; ; length++, scale *= 128) {
      if (length === VARINT_BYTES) throw this.#errorOf('has a varint of more than 64 bits');
      const byte = this.#byte();
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }

  /** Throws past the end of the input, so that every loop terminates on corrupt input. */
  #byte(): number {
    const byte = this.#bytes[this.at++];
    if (byte === undefined) throw this.#errorOf('is truncated');
    return byte;
  }
}
