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

import { copyBytes, dataViewOf } from '../../base/bytes/byte-ranges.ts';

const LENGTH_BYTES_MAX = 5;
/** Tag values from 60 to 63 mean that the literal's length is in the next one to four bytes. */
const LONG_LITERAL = 60;
const STRIDE_BYTES = 8;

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
  // This tells the compiler that both are integers.
  let at = state.at | 0;
  let written = state.written | 0;
  while (at < end) {
    const tag = input[at++]!;
    const kind = tag & 3;
    if (kind === 0) {
      let size = (tag >>> 2) + 1;
      if (size > LONG_LITERAL) {
        const bytes = size - LONG_LITERAL;
        size = (littleEndian(input, at, bytes) + 1) | 0;
        at += bytes;
      }
      if (size <= 0 || size > input.length - at || size > length - written) return false;
      // Near an end, copyBytes() would lose its optimized code.
      if (2 * size > Math.min(input.length - at, length - written))
        output.set(input.subarray(at, at + size), written);
      else copyBytes(source, at, target, written, size);
      at += size;
      written += size;
      continue;
    }
    const size = kind === 1 ? ((tag >>> 2) & 7) + 4 : (tag >>> 2) + 1;
    const bytes = kind === 3 ? 4 : kind;
    if (at + bytes > input.length) return false;
    const offset = littleEndian(input, at, bytes) + (kind === 1 ? (tag >>> 5) << 8 : 0);
    at += bytes;
    if (offset <= 0 || offset > written || written + size > length) return false;
    if (offset >= 4 && written + size + STRIDE_BYTES <= length)
      copyAhead(target, written, offset, size);
    else for (let to = written; to < written + size; to++) output[to] = output[to - offset]!;
    written += size;
  }
  state.at = at;
  state.written = written;
  return at < input.length || written === length;
}

/**
 * Copies earlier output, and a few bytes more that later elements overwrite. The range may reach
 * into the copy itself, which then repeats it.
 */
function copyAhead(output: DataView, first: number, offset: number, size: number): void {
  for (
    let to = first, from = first - offset;
    to < first + size;
    to += STRIDE_BYTES, from += STRIDE_BYTES
  ) {
    output.setInt32(to, output.getInt32(from, true), true);
    output.setInt32(to + 4, output.getInt32(from + 4, true), true);
  }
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

/** The result is signed. Bytes beyond the input count as zeros. */
function littleEndian(input: Uint8Array, at: number, bytes: number): number {
  if (bytes === 1) return input[at]! | 0;
  const low = input[at]! | (input[at + 1]! << 8);
  return bytes === 2 ? low : low | (littleEndian(input, at + 2, bytes - 2) << 16);
}
