/**
 * Decompresses the Snappy block format, which Prometheus's protocols use for request bodies.
 * Responses are compressed by hyparquet-writer.
 *
 *   varint length   then elements, tagged by the two low bits of their first byte:
 *     00  literal   length in the upper bits, or in 1 to 4 bytes that follow
 *     01  copy      4 to 11 bytes from up to 2 KB back
 *     10  copy      1 to 64 bytes, offset in 2 bytes
 *     11  copy      1 to 64 bytes, offset in 4 bytes
 *
 * hyparquet's decompressor is not safe for request bodies: it reads a 4-byte literal length as a
 * signed number, so a malformed block of 7 bytes makes it loop forever. Using it would save only 2%
 * of the CPU time of a remote write (snappy.bench.ts).
 */
import { ServiceError } from '../../base/errors.ts';
import { BODY_BYTES_PER_TURN } from '../../base/limits/requests.ts';
import { nextTurn } from '../../host/timers.ts';

const LENGTH_BYTES_MAX = 5;
/** Tag values from 60 to 63 mean that the literal's length is in the next one to four bytes. */
const LONG_LITERAL = 60;

interface Decompression {
  readonly input: Uint8Array;
  readonly output: Buffer;
  /** The offsets up to which the input has been read and the output has been written. */
  at: number;
  written: number;
}

/** Throws MalformedHttpRequestException or RequestEntityTooLargeException. */
export function decompressSnappy(input: Uint8Array, bytesMax: number): Buffer {
  const state = begin(input, bytesMax);
  advance(state, input.length);
  return state.output;
}

/** Like decompressSnappy, but yields to the event loop between slices of a large input. */
export async function decompressSnappyInSlices(
  input: Uint8Array,
  bytesMax: number,
): Promise<Buffer> {
  const state = begin(input, bytesMax);
  while (!advance(state, state.at + BODY_BYTES_PER_TURN)) await nextTurn();
  return state.output;
}

function begin(input: Uint8Array, bytesMax: number): Decompression {
  const { length, end } = readLength(input);
  if (length > bytesMax) {
    throw new ServiceError(
      'RequestEntityTooLargeException',
      `The request body is larger than ${bytesMax} bytes when decompressed.`,
    );
  }
  return { input, output: Buffer.allocUnsafe(length), at: end, written: 0 };
}

/** Decodes the elements that start before the offset `until`. Returns whether none is left. */
function advance(state: Decompression, until: number): boolean {
  const { input, output } = state;
  const { length } = output;
  const end = Math.min(until, input.length);
  let { at, written } = state;
  while (at < end) {
    const tag = input[at++]!;
    const kind = tag & 3;
    if (kind === 0) {
      let size = tag >>> 2;
      if (size >= LONG_LITERAL) {
        const bytes = size - LONG_LITERAL + 1;
        size = littleEndian(input, at, bytes);
        at += bytes;
      }
      size++;
      if (at + size > input.length || written + size > length) throw malformed();
      output.set(input.subarray(at, at + size), written);
      at += size;
      written += size;
      continue;
    }
    const size = kind === 1 ? ((tag >>> 2) & 7) + 4 : (tag >>> 2) + 1;
    const bytes = kind === 3 ? 4 : kind;
    const offset = littleEndian(input, at, bytes) + (kind === 1 ? (tag >>> 5) << 8 : 0);
    at += bytes;
    if (offset === 0 || offset > written || written + size > length) throw malformed();
    copy(output, { written, offset, size });
    written += size;
  }
  state.at = at;
  state.written = written;
  if (at < input.length) return false;
  if (written !== length) throw malformed();
  return true;
}

/** Copies earlier output. The range may reach into the copy itself, which then repeats it. */
function copy(
  output: Buffer,
  {
    written,
    offset,
    size,
  }: { readonly written: number; readonly offset: number; readonly size: number },
): void {
  for (let i = 0; i < size; i++) output[written + i] = output[written - offset + i]!;
}

function readLength(input: Uint8Array): { readonly length: number; readonly end: number } {
  let length = 0;
  for (let at = 0; at < LENGTH_BYTES_MAX; at++) {
    const byte = input[at];
    if (byte === undefined) break;
    length += (byte & 0x7f) * 2 ** (7 * at);
    if (byte < 0x80) return { length, end: at + 1 };
  }
  throw malformed();
}

function littleEndian(input: Uint8Array, at: number, bytes: number): number {
  if (at + bytes > input.length) throw malformed();
  let value = 0;
  for (let i = bytes - 1; i >= 0; i--) value = value * 256 + input[at + i]!;
  return value;
}

function malformed(): ServiceError {
  return new ServiceError(
    'MalformedHttpRequestException',
    'The request body is not in the block format of Snappy.',
  );
}
