/**
 * Encodes protobuf messages (protobuf-cursor.ts decodes them). A nested message is length-prefixed,
 * so it is first encoded by a separate writer.
 */
import { BYTES, FIXED64, VARINT } from './protobuf-cursor.ts';

const SIZE_FIRST = 1024;

export class ProtobufWriter {
  #bytes = Buffer.allocUnsafe(SIZE_FIRST);
  #length = 0;

  get length(): number {
    return this.#length;
  }

  /** The message, which is valid until the writer is used again. */
  get written(): Buffer {
    return this.#bytes.subarray(0, this.#length);
  }

  clear(): void {
    this.#length = 0;
  }

  /** Adds whole fields of another message as they are. */
  raw(bytes: Uint8Array): void {
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  bytes(field: number, content: Uint8Array): void {
    this.#varint(field * 8 + BYTES);
    this.#varint(content.length);
    this.raw(content);
  }

  text(field: number, content: string): void {
    this.bytes(field, Buffer.from(content));
  }

  double(field: number, value: number): void {
    this.#varint(field * 8 + FIXED64);
    this.#reserve(8);
    this.#length = this.#bytes.writeDoubleLE(value, this.#length);
  }

  /** Adds a fixed64 or an sfixed64. */
  fixed64(field: number, value: bigint): void {
    this.#varint(field * 8 + FIXED64);
    this.#reserve(8);
    this.#length = this.#bytes.writeBigUInt64LE(BigInt.asUintN(64, value), this.#length);
  }

  int64(field: number, value: bigint): void {
    this.#varint(field * 8 + VARINT);
    let rest = BigInt.asUintN(64, value);
    for (; rest > 0x7fn; rest >>= 7n) this.#byte(Number(rest & 0x7fn) | 0x80);
    this.#byte(Number(rest));
  }

  #varint(value: number): void {
    let rest = value;
    for (; rest > 0x7f; rest >>>= 7) this.#byte((rest & 0x7f) | 0x80);
    this.#byte(rest);
  }

  #byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#bytes.length) return;
    const grown = Buffer.allocUnsafe(Math.max(needed, this.#bytes.length * 2));
    grown.set(this.written);
    this.#bytes = grown;
  }
}
