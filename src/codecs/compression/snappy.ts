/**
 * Decompresses the Snappy block format, which Prometheus's protocols and Parquet files use.
 *
 *   varint length   then elements, tagged by the two low bits of their first byte:
 *     00  literal   length in the upper bits, or in 1 to 4 bytes that follow
 *     01  copy      4 to 11 bytes from up to 2 KB back
 *     10  copy      1 to 64 bytes, offset in 2 bytes
 *     11  copy      1 to 64 bytes, offset in 4 bytes
 *
 * hyparquet's decompressor is not safe for untrusted input: it reads a 4-byte literal length as a
 * signed number, so a malformed block of 7 bytes makes it loop forever.
 */

import { copyBytes, dataViewOf } from '../../base/byte-ranges.ts';

const LENGTH_BYTES_MAX = 5;
/** Tag values from 60 to 63 mean that the literal's length is in the next one to four bytes. */
const LONG_LITERAL = 60;

export interface SnappyState {
  readonly input: Uint8Array;
  readonly output: Uint8Array;
  /** The offsets up to which the input has been read and the output has been written. */
  at: number;
  written: number;
}

/** Fills `output`, which must have the declared length. Returns false if the block is malformed. */
export function decodeSnappy(input: Uint8Array, output: Uint8Array): boolean {
  const header = readSnappyHeader(input);
  if (header?.length !== output.length) return false;
  return advanceSnappy({ input, output, at: header.end, written: 0 }, input.length);
}

/** Decodes the elements that start before the offset `until`. Returns false if malformed. */
export function advanceSnappy(state: SnappyState, until: number): boolean {
  const { input, output } = state;
  const { length } = output;
  const end = Math.min(until, input.length);
  const [source, target] = [dataViewOf(input), dataViewOf(output)];
  let { at, written } = state;
  while (at < end) {
    const tag = input[at++]!;
    const kind = tag & 3;
    if (kind === 0) {
      let size = tag >>> 2;
      if (size >= LONG_LITERAL) {
        const bytes = size - LONG_LITERAL + 1;
        if (at + bytes > input.length) return false;
        size = littleEndian(input, at, bytes);
        at += bytes;
      }
      size++;
      if (at + size > input.length || written + size > length) return false;
      copyBytes(source, at, target, written, size);
      at += size;
      written += size;
      continue;
    }
    const size = kind === 1 ? ((tag >>> 2) & 7) + 4 : (tag >>> 2) + 1;
    const bytes = kind === 3 ? 4 : kind;
    if (at + bytes > input.length) return false;
    const offset = littleEndian(input, at, bytes) + (kind === 1 ? (tag >>> 5) << 8 : 0);
    at += bytes;
    if (offset === 0 || offset > written || written + size > length) return false;
    copy(target, written, offset, size);
    written += size;
  }
  state.at = at;
  state.written = written;
  return at < input.length || written === length;
}

/** Copies earlier output. The range may reach into the copy itself, which then repeats it. */
function copy(output: DataView, to: number, offset: number, size: number): void {
  if (offset >= size) copyBytes(output, to - offset, output, to, size);
  else for (let at = to; at < to + size; at++) output.setUint8(at, output.getUint8(at - offset));
}

/** Returns the declared length and the offset after it, or undefined if it is malformed. */
export function readSnappyHeader(
  input: Uint8Array,
): { readonly length: number; readonly end: number } | undefined {
  let length = 0;
  for (let at = 0; at < LENGTH_BYTES_MAX; at++) {
    const byte = input[at];
    if (byte === undefined) break;
    length += (byte & 0x7f) * 2 ** (7 * at);
    if (byte < 0x80) return { length, end: at + 1 };
  }
  return undefined;
}

function littleEndian(input: Uint8Array, at: number, bytes: number): number {
  let value = 0;
  for (let i = bytes - 1; i >= 0; i--) value = value * 256 + input[at + i]!;
  return value;
}
