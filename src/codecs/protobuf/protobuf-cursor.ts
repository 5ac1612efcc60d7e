/**
 * A cursor over a protobuf message, which reads values without allocating objects:
 *
 *   message  =  (tag, value) …      tag  =  varint of field number × 8 + wire type
 *
 * Throws MalformedHttpRequestException for truncated or malformed input.
 */
import { ServiceError } from '../../base/errors.ts';

export const VARINT = 0;
export const FIXED64 = 1;
export const BYTES = 2;
const FIXED32 = 5;

export const VARINT_BYTES_MAX = 10;
const BITS_LOW = 28;

export class ProtobufCursor {
  readonly bytes: Buffer;
  readonly view: DataView;
  at = 0;
  /** The offset of the value that field() has passed, after its length if it has one. */
  from = 0;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  /** Reads a tag: field number × 8 + wire type. */
  tag(end: number): number {
    return this.small(end);
  }

  /** Moves past a whole field, and returns its tag. */
  field(end: number): number {
    const tag = this.small(end);
    // No field has the number 0. Without this check, a body of zeros would be an empty message.
    if (tag < 8) throw malformed();
    const until = (tag & 7) === BYTES ? this.valueEnd(end) : -1;
    this.from = this.at;
    if (until < 0) this.skip(tag, end);
    else this.at = until;
    return tag;
  }

  /** A view of the value that field() has passed. */
  value(): Buffer {
    return this.bytes.subarray(this.from, this.at);
  }

  /** Reads the length of a value of wire type BYTES, and returns where the value ends. */
  valueEnd(end: number): number {
    const length = this.small(end);
    if (this.at + length > end) throw malformed();
    return this.at + length;
  }

  /** Reads a 64-bit two's complement integer as two halves. */
  int64(end: number, halves: Int32Array, cell: number): void {
    let low = 0;
    let high = 0;
    for (let i = 0; i < VARINT_BYTES_MAX; i++) {
      if (this.at >= end) throw malformed();
      const byte = this.bytes[this.at++]!;
      const bits = byte & 0x7f;
      const shift = 7 * i;
      if (shift < BITS_LOW) low |= bits << shift;
      else if (shift === BITS_LOW) {
        low |= bits << shift;
        high |= bits >>> 4;
      } else high |= bits << (shift - 32);
      if (byte < 0x80) {
        halves[cell * 2] = low;
        halves[cell * 2 + 1] = high;
        return;
      }
    }
    throw malformed();
  }

  double(end: number): number {
    if (this.at + 8 > end) throw malformed();
    const value = this.view.getFloat64(this.at, true);
    this.at += 8;
    return value;
  }

  /** Skips a field's value. */
  skip(tag: number, end: number): void {
    switch (tag & 7) {
      case VARINT:
        while (this.at < end && this.bytes[this.at]! >= 0x80) this.at++;
        this.at++;
        break;
      case FIXED64:
        this.at += 8;
        break;
      case BYTES:
        this.at = this.valueEnd(end);
        break;
      case FIXED32:
        this.at += 4;
        break;
      default:
        throw malformed();
    }
    if (this.at > end) throw malformed();
  }

  /** Reads a varint below 2^32, as all tags and lengths are. */
  small(end: number): number {
    return this.at < end && this.bytes[this.at]! < 0x80
      ? this.bytes[this.at++]!
      : this.#longer(end);
  }

  #longer(end: number): number {
    let value = 0;
    for (let i = 0; i < VARINT_BYTES_MAX / 2; i++) {
      if (this.at >= end) throw malformed();
      const byte = this.bytes[this.at++]!;
      value += (byte & 0x7f) * (1 << (7 * i));
      if (byte < 0x80) return value;
    }
    throw malformed();
  }
}

export function malformed(): ServiceError {
  return new ServiceError(
    'MalformedHttpRequestException',
    'The request body is not the protobuf message that belongs to this address.',
  );
}
