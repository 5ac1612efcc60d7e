/**
 * Encodes lists of integers and a text so that each list can be decoded alone:
 *
 *     number of lists │ values and bytes of each list │ the lists │ the text in UTF-8
 *
 * The numbers at the start have four bytes, little-endian. Values are zigzag varints. Pure.
 */

import { assert } from '../../base/assert.ts';
import { sumOf } from '../../base/numbers/arithmetic.ts';

const VARINT_BYTES_MAX = 5;

export function encodeLists(lists: readonly Int32Array[], text = ''): Uint8Array {
  let at = 4 + 8 * lists.length;
  const values = sumOf(lists, ({ length }) => length);
  const bytes = Buffer.alloc(at + values * VARINT_BYTES_MAX + Buffer.byteLength(text));
  bytes.writeUInt32LE(lists.length, 0);
  for (const [number, list] of lists.entries()) {
    const from = at;
    for (const value of list) {
      let rest = ((value << 1) ^ (value >> 31)) >>> 0;
      for (; rest > 0x7f; rest >>>= 7) bytes[at++] = rest | 0x80;
      bytes[at++] = rest;
    }
    bytes.writeUInt32LE(list.length, 4 + 8 * number);
    bytes.writeUInt32LE(at - from, 8 + 8 * number);
  }
  return bytes.subarray(0, at + bytes.write(text, at));
}

export class IntegerLists {
  readonly count: number;
  readonly #bytes: Buffer;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.count = bytes.readUInt32LE(0);
  }

  lengthOf(number: number): number {
    const length = this.#bytes.readUInt32LE(4 + 8 * number);
    assert(length <= this.#bytes.length, 'each value of a list takes a byte');
    return length;
  }

  list(number: number): Int32Array {
    const bytes = this.#bytes;
    const list = new Int32Array(this.lengthOf(number));
    for (let at = this.#startOf(number), filled = 0; filled < list.length; filled++) {
      let value = 0;
      for (let shift = 0, byte = 0x80; byte > 0x7f; shift += 7) {
        byte = bytes[at++]!;
        value |= (byte & 0x7f) << shift;
      }
      list[filled] = (value >>> 1) ^ -(value & 1);
    }
    return list;
  }

  text(): string {
    return this.#bytes.toString('utf8', this.#startOf(this.count));
  }

  #startOf(number: number): number {
    let start = 4 + 8 * this.count;
    for (let each = 0; each < number; each++) start += this.#bytes.readUInt32LE(8 + 8 * each);
    return start;
  }
}
